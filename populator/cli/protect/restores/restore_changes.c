// SPDX-License-Identifier: Apache-2.0
/* cli/protect/restores/restore_changes.c - tells the user what a restore is about to do. */
#include "cli/protect/operation.h"

#include "base/num.h"
#include "base/time/clock.h"
#include "chain/manifests_header.h"
#include "cli/common/text_output.h"
#include "kube/object.h"
#include "schedules/live_backup.h"
#include "schedules/snapshot_losses.h"

static void print_data_age(const struct cli_session *s, const json_t *status)
{
    const char *time = dc_json_str(status, "dataTime");
    char age[CLI_AGE_TEXT];
    int64_t ms;

    if (time && dc_clock_parse(time, &ms))
        cli_notify(s, "restoring the data of %s (%s ago)", time,
                   cli_age_text(DC_MAX(dc_clock_wall_ms() - ms, 0) / 1000, age));
}

static void print_source_losses(const struct cli_session *s, const json_t *status)
{
    const unsigned losses = dc_losses_from_json(json_object_get(status, "sourceLosses"));
    char names[DC_LOSSES_TEXT];

    if (losses != 0)
        cli_notify(s, "warning: that data is Degraded (%s), so check it after the restore",
                   dc_losses_format(losses, names));
}

static void print_volume(const struct cli_session *s, const json_t *volume)
{
    const char *original = dc_json_str(volume, "originalName");

    cli_notify(s, "PVC %s will be %s%s%s", dc_json_text_or_empty(volume, "claimName"),
               dc_json_at(volume, "replacedUID") ? "replaced" : "created",
               original ? " from " : "", original ? original : "");
}

static void print_workload(const struct cli_session *s, const json_t *status)
{
    const char *kind = dc_json_str(status, "workload.kind");
    const char *name = dc_json_text_or_empty(status, "workload.metadata.name");

    if (kind && !dc_json_at(status, "targetUID")) {
        cli_notify(s, "%s %s will be created, but not started", kind, name);
        if (dc_json_at(status, "workload.spec.replicas"))
            cli_notify(s,
                       "to start it afterwards, run: kubectl scale %s %s --replicas=COUNT %s",
                       kind, name, s->kubectl_options);
    } else if (kind && !dc_json_at(status, "operation")) {
        cli_notify(s, "%s %s will get its earlier definition back", kind, name);
    }
}

void cli_print_restore_changes(const struct cli_session *s, const json_t *restore)
{
    const json_t *status = json_object_get(restore, "status"), *volume;
    size_t i;

    print_data_age(s, status);
    print_source_losses(s, status);
    if (dc_json_bool(status, "sourceLiveFiles"))
        cli_notify(s, "that data is not crash-consistent: " DC_LIVE_TEXT);
    if (dc_json_bool(status, "sourceRolling"))
        cli_notify(s, "that data is from a rolling snapshot: " DC_ROLLING_TEXT);
    json_array_foreach (json_object_get(status, "volumes"), i, volume)
        print_volume(s, volume);
    json_array_foreach (json_object_get(status, "withoutData"), i, volume)
        if (json_object_get(volume, "claim"))
            cli_notify(s, "PVC %s had no volume, and will be created without data",
                       dc_json_text_or_empty(volume, "name"));
    json_array_foreach (json_object_get(status, "unchanged"), i, volume)
        cli_notify(s, "PVC %s stays unchanged, because %s",
                   dc_json_text_or_empty(volume, "name"),
                   dc_json_text_or_empty(volume, "message"));
    print_workload(s, status);
}
