// SPDX-License-Identifier: Apache-2.0
/* snapshots/machine.c - see machine.h. Conditions, labels and annotations: kubevirt.io/api v1.6, core/v1/types.go. */
#include "snapshots/machine.h"

#include <string.h>

#define NOTE_DOMAIN  "kubevirt.io/domain" /* on the pod of a machine: its name         */
#define LABEL_APP    "kubevirt.io"
#define HOTPLUG_PODS "hotplug-disk" /* that attach volumes to a machine that runs */

static bool indicate(json_t *status, const char *indication, const char *message)
{
    return dc_json_append(status, "sourceIndications",
                          json_pack("{ss ss}", "indication", indication, "message", message));
}

static bool add_hook(json_t *status, const char *member, const json_t *machine,
                     int64_t timeout_s)
{
    return dc_json_append(status, member,
                          json_pack("{ss sI}", "virtualMachineName",
                                    dc_json_text_or_empty(machine, "metadata.name"),
                                    "timeoutSeconds", (json_int_t)timeout_s));
}

bool dc_ws_add_machine(json_t *status, const json_t *machine, const json_t *instance,
                       int64_t timeout_s)
{
    if (!instance)
        return indicate(status, "Stopped", "the virtual machine was off: its data is complete");
    if (dc_json_has_condition(instance, "Paused"))
        return indicate(status, "Paused",
                        "the virtual machine was paused, and could not write what it had in "
                        "memory: each volume is as after a power failure");
    if (!dc_json_has_condition(instance, "AgentConnected"))
        return indicate(
            status, "NoGuestAgent",
            dc_json_bool(status, "volumeGroupSnapshot.used")
                ? "the virtual machine ran without a guest agent: each volume is as after a "
                  "power failure. Install qemu-guest-agent in it"
                : "the virtual machine ran without a guest agent: each volume is as after a "
                  "power failure, and they were taken one after the other. Install "
                  "qemu-guest-agent in it");
    return indicate(status, "GuestAgent",
                    "the guest agent holds the file systems while the volumes are taken") &&
           add_hook(status, "preHooks", machine, timeout_s) &&
           add_hook(status, "postHooks", machine, timeout_s);
}

static bool is_of_machine(const json_t *pod, const char *machine)
{
    const char *domain = dc_json_annotation(pod, NOTE_DOMAIN);
    const char *app = dc_json_label(pod, LABEL_APP);

    return (domain && strcmp(domain, machine) == 0) || (app && strcmp(app, HOTPLUG_PODS) == 0);
}

json_t *dc_ws_pods_beside(const json_t *pods, const json_t *machine)
{
    const char *name = dc_json_text_or_empty(machine, "metadata.name");
    dc_autojson json_t *others = json_array();
    json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        if ((!machine || !is_of_machine(pod, name)) && json_array_append(others, pod) != 0)
            return NULL;
    return dc_steal(others);
}

json_t *dc_ws_freeze_body(int64_t timeout_s)
{
    return json_pack("{so}", "unfreezeTimeout", json_sprintf("%llds", (long long)timeout_s));
}
