// SPDX-License-Identifier: Apache-2.0
/* snapshots/live/live_status.c - records the volumes and the phase of a live snapshot. */
#include "snapshots/live/live_status.h"

#include "chain/manifests_header.h"
#include "kube/object.h"
#include "runtime/planned_condition.h"

#define SELINUX_LEVEL "spec.securityContext.seLinuxOptions.level"

/* The files are not relabelled, so the reader pod needs the level of the pods that use them. */
static const char *find_selinux_level(const json_t *pods, const char *claim)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (pods, i, pod)
        if (dc_workload_pod_uses_pvc(pod, claim) && dc_json_str(pod, SELINUX_LEVEL))
            return dc_json_str(pod, SELINUX_LEVEL);
    return NULL;
}

void dc_ws_add_live_volume(json_t *status, const json_t *claim, json_t *record,
                           const json_t *pods)
{
    (void)dc_json_append(status, "volumes",
                         json_pack("{ss ss ss* sb so}", "claimName", dc_name(claim), "claimUID",
                                   dc_uid(claim), "seLinuxLevel",
                                   find_selinux_level(pods, dc_name(claim)), "readyToUse",
                                   false, "claim", record));
}

static void set_phase(json_t *status, enum dc_live_phase phase)
{
    (void)dc_json_put(status, "live", json_pack("{ss}", "phase", dc_live_phase_name(phase)));
}

bool dc_ws_begin_live(json_t *status, const struct dc_ws_findings *f,
                      struct dc_ws_refusal *refusal)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (json_object_get(status, "volumes"), i, volume) {
        const char *name = dc_json_text_or_empty(volume, "claimName");
        const char *why =
            dc_explain_no_live_backup(dc_json_find(f->claims, "metadata.name", name));

        if (!why)
            continue;
        dc_set_reason(refusal, "LiveNotSupported", "PVC %s cannot be backed up live: %s", name,
                      why);
        return false;
    }
    set_phase(status, DC_LIVE_PREPARING);
    (void)dc_json_append(
        status, "sourceIndications",
        json_pack("{ss ss}", "indication", DC_INDICATION_LIVE_FILES, "message", DC_LIVE_TEXT));
    return true;
}

void dc_ws_record_live_action(json_t *status, enum dc_ws_action action, const char *now)
{
    json_t *volume;
    size_t i;

    if (action == DC_WS_END_LIVE)
        set_phase(status, DC_LIVE_READ);
    if (action != DC_WS_READ_LIVE)
        return;
    set_phase(status, DC_LIVE_READING);
    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        (void)dc_json_put(volume, "creationTime", json_string(now));
}
