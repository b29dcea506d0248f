// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/find_hooks.c - finds how to quiesce a workload for a snapshot: with commands in its
 * pods, or through a VM's guest agent.
 *
 * The VM conditions are from kubevirt.io/api v1.6, core/v1/types.go.
 */
#include "snapshots/initial_status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/duration.h"
#include "kube/object.h"
#include "snapshots/storage_indications.h"
#include "workloads/vm_checks.h"
#include "workloads/workload.h"

/* --- Pods --- */

#define TIMEOUT_S     30
#define TIMEOUT_MAX_S 3600

int64_t dc_ws_parse_hook_timeout(const char *text)
{
    uint64_t timeout_s;

    return dc_duration_parse(text, &timeout_s) ? (int64_t)timeout_s : 0;
}

static const char *get_hook_annotation(const json_t *pod, const char *when, const char *what)
{
    char key[64];

    (void)snprintf(key, sizeof key, "%s.hook.backup.velero.io/%s", when, what);
    return dc_json_annotation(pod, key);
}

/* Parses a JSON array of strings. Any other text is treated as a command without arguments. */
static json_t *parse_command(const char *text)
{
    dc_autojson json_t *command = NULL;
    struct dc_err ignored = {0};
    const json_t *word;
    size_t i;

    if (text[0] != '[' || dc_json_parse(text, strlen(text), &command, &ignored) != 0)
        return json_pack("[s]", text);
    json_array_foreach (command, i, word)
        if (!json_is_string(word))
            return json_pack("[s]", text);
    return json_array_size(command) > 0 ? dc_steal(command) : json_pack("[s]", text);
}

static json_t *make_hook(const json_t *pod, const char *when, const char *command)
{
    const char *container = get_hook_annotation(pod, when, "container");
    const char *on_error = get_hook_annotation(pod, when, "on-error");
    const char *timeout = get_hook_annotation(pod, when, "timeout");
    int64_t timeout_s = timeout ? dc_ws_parse_hook_timeout(timeout) : 0;

    if (!container)
        container = dc_json_text_or_empty(json_array_get(dc_json_at(pod, "spec.containers"), 0),
                                          "name");
    return json_pack(
        "{ss ss so ss sI}", "podName", dc_name(pod), "containerName", container, "command",
        parse_command(command), "onError",
        on_error && strcmp(on_error, "Continue") == 0 ? "Continue" : "Fail", "timeoutSeconds",
        (json_int_t)(timeout_s > 0 && timeout_s <= TIMEOUT_MAX_S ? timeout_s : TIMEOUT_S));
}

static const char *const lists[] = {"preHooks", "postHooks"};

static bool has_hook_for_same_target(const json_t *status, const json_t *hook)
{
    const char *pod = dc_json_str(hook, "podName");
    const char *vm = dc_json_str(hook, "virtualMachineName");
    bool has = false;

    for (size_t i = 0; i < DC_LEN(lists); i++) {
        const json_t *hooks = json_object_get(status, lists[i]);

        has = has || (pod && dc_json_find(hooks, "podName", pod)) ||
              (vm && dc_json_find(hooks, "virtualMachineName", vm));
    }
    return has;
}

bool dc_ws_share_hooks(const json_t *status, const json_t *other)
{
    const json_t *hook;
    size_t j;

    for (size_t i = 0; i < DC_LEN(lists); i++)
        json_array_foreach (json_object_get(status, lists[i]), j, hook)
            if (has_hook_for_same_target(other, hook))
                return true;
    return false;
}

static bool uses_any_volume(const json_t *pod, const json_t *volumes)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (volumes, i, volume)
        if (dc_workload_pod_uses_pvc(pod, dc_json_text_or_empty(volume, "claimName")))
            return true;
    return false;
}

json_t *dc_ws_find_hooks(const json_t *pods, const json_t *volumes, const char *when)
{
    json_t *hooks = json_array();
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod) {
        const char *command = get_hook_annotation(pod, when, "command");

        if (command && command[0] && dc_json_text_is(pod, "status.phase", "Running") &&
            uses_any_volume(pod, volumes))
            (void)json_array_append_new(hooks, make_hook(pod, when, command));
    }
    return hooks;
}

/* --- Virtual machines --- */

static void add_source_indication(json_t *status, const char *indication, const char *message)
{
    (void)dc_json_append(status, "sourceIndications",
                         json_pack("{ss ss}", "indication", indication, "message", message));
}

static void add_hook(json_t *status, const char *member, const json_t *vm, int64_t timeout_s)
{
    (void)dc_json_append(status, member,
                         json_pack("{ss sI}", "virtualMachineName", dc_name(vm),
                                   "timeoutSeconds", (json_int_t)timeout_s));
}

void dc_ws_add_vm_hooks(json_t *status, const json_t *vm, const json_t *instance,
                        int64_t timeout_s)
{
    char text[DC_WS_TEXT_SIZE];

    /* The disks of a VM that is off may be in use elsewhere, such as in a rescue VM. */
    if (!dc_vm_instance_is_active(instance)) {
        if (!dc_json_find(json_object_get(status, "sourceIndications"), "indication", "Online"))
            add_source_indication(status, "Stopped",
                                  "the VM was off, so its data is consistent");
    } else if (dc_json_has_condition(instance, "Paused")) {
        (void)snprintf(text, sizeof text,
                       "the VM was paused, and could not flush its caches: %s",
                       dc_ws_describe_consistency(status));
        add_source_indication(status, "Paused", text);
    } else if (!dc_json_has_condition(instance, "AgentConnected")) {
        (void)snprintf(text, sizeof text,
                       "the VM ran without a guest agent: %s%s. Install qemu-guest-agent in it",
                       dc_ws_describe_consistency(status),
                       dc_json_bool(status, "volumeGroupSnapshot.used")
                           ? ""
                           : ", and their snapshots were taken one after the other");
        add_source_indication(status, "NoGuestAgent", text);
    } else {
        add_source_indication(
            status, "GuestAgent",
            "the guest agent freezes the file systems while the snapshots are taken");
        add_hook(status, "preHooks", vm, timeout_s);
        add_hook(status, "postHooks", vm, timeout_s);
    }
}
