// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/schedules/expiring_snapshots.c - the snapshots that a lower --keep would delete.
 */
#include "cli/protect/schedules/expiring_snapshots.h"

#include "base/system/required_memory.h"
#include "base/time/retention.h"
#include "cli/common/confirm.h"
#include "cli/common/wait.h"
#include "kube/object.h"
#include "runtime/schedule/schedule.h"
#include "schedules/scheduled_snapshot.h"
#include "schedules/snapshot_losses.h"

static bool is_succeeded_member(const json_t *schedule, const json_t *snapshot)
{
    return dc_scheduled_is_member(schedule, snapshot) &&
           dc_json_text_is(snapshot, "status.phase", "Succeeded");
}

/*
 * The controller also spares a snapshot that is being read or has the last copy of a PVC, but
 * only for as long as that lasts.
 */
int cli_confirm_expiring_snapshots(struct cli_session *s, const json_t *schedule, size_t keep,
                                   struct dc_err *err)
{
    const struct dc_kube_request list = {
        .ref = {.kind = DC_KUBE_WORKLOADSNAPSHOT, .ns = s->ns}};
    struct dc_zone zone = {0};
    struct dc_retention rules = dc_schedule_retention(schedule, &zone);
    dc_autojson json_t *all = NULL;
    const json_t *snapshot;
    size_t i, n = 0;
    char text[64];

    if (dc_retention_has_rule(&rules) && keep >= rules.last)
        return 0;
    if (cli_list(s, &list, &all, err) != DC_KUBE_DONE)
        return -1;
    dc_autojson json_t *members = dc_scheduled_select(all, is_succeeded_member, schedule);
    dc_autofree struct dc_retained *series =
        dc_xcalloc(json_array_size(members), sizeof *series);

    json_array_foreach (members, i, snapshot)
        series[i] =
            (struct dc_retained){.time_s = dc_retention_parse_name_time(dc_name(snapshot)),
                                 .partial = !dc_snapshot_is_complete(snapshot),
                                 .degraded = dc_snapshot_losses(snapshot) != 0,
                                 .held = dc_json_bool(snapshot, "spec.hold")};
    /* If this computer lacks the time zone, the periods begin at midnight UTC. */
    (void)dc_zone_load(dc_json_text_or_empty(schedule, "spec.timeZone"), &zone,
                       &(struct dc_err){0});
    rules.last = keep;
    dc_retention_apply(&rules, series, json_array_size(members));
    json_array_foreach (members, i, snapshot) {
        if (series[i].kept)
            continue;
        cli_notify(s, "snapshot %s would be deleted", dc_name(snapshot));
        n++;
    }
    (void)snprintf(text, sizeof text, "this deletes %zu snapshot%s", n, n == 1 ? "" : "s");
    return n > 0 ? cli_confirm(s->settings, text, err) : 0;
}
