// SPDX-License-Identifier: Apache-2.0
/* snapshots/copies/destination_check.c - checks a schedule's buckets before a stop. */
#include "snapshots/copies/destination_check.h"

#include <stdio.h>

#include "runtime/names.h"
#include "schedules/scheduled_snapshot.h"
#include "snapshots/expiry.h"

/* A snapshot that its schedule has just created is not a member yet. */
static bool is_destination_of(struct dc_view *v, const json_t *export, const json_t *snapshot)
{
    const json_t *schedule = dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(export),
                                         dc_json_str(export, "spec.source.name"));

    return dc_json_text_is(export, "spec.source.kind", "WorkloadSnapshot") &&
           dc_json_at(export, "spec.destination") && !dc_json_is_deleting(export) &&
           (dc_scheduled_is_member(schedule, snapshot) ||
            dc_json_text_is(schedule, "status.startingSnapshot", dc_name(snapshot)));
}

void dc_ws_check_destinations(struct dc_view *v, const json_t *snapshot,
                              struct dc_stop_verdict *verdict)
{
    const json_t *exports = dc_ws_list_exports_of(v, dc_namespace(snapshot),
                                                  dc_json_label(snapshot, DC_LABEL_SCHEDULE));
    const json_t *export, *failing = NULL;
    bool is_final = true;
    size_t i;

    json_array_foreach (exports, i, export) {
        if (!is_destination_of(v, export, snapshot))
            continue;
        if (!dc_json_at(export, "status.writeError"))
            return;
        failing = export;
        is_final &=
            dc_json_has_condition(export, "Stalled") &&
            dc_json_text_is(export, "status.writeError.snapshotName", dc_name(snapshot));
    }
    const char *error = dc_json_text_or_empty(failing, "status.writeError.message");

    if (!failing || verdict->result == DC_STOP_REFUSE)
        return;
    if (is_final) {
        *verdict = (struct dc_stop_verdict){.result = DC_STOP_REFUSE,
                                            .reason = "DestinationNotWritable"};
        (void)snprintf(verdict->message, sizeof verdict->message,
                       "the workload was not stopped, because VolumeExport %.63s cannot store "
                       "the backup: %.450s",
                       dc_name(failing), error);
    } else if (verdict->result == DC_STOP_PROCEED) {
        *verdict = (struct dc_stop_verdict){.result = DC_STOP_WAIT};
        (void)snprintf(verdict->message, sizeof verdict->message,
                       "waiting until VolumeExport %.63s can store the backup: %.450s",
                       dc_name(failing), error);
    }
}
