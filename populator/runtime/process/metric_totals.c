// SPDX-License-Identifier: Apache-2.0
/* runtime/process/metric_totals.c - counts the series of named metrics that show a problem. */
#include "runtime/process/metric_totals.h"

#define AT_LEAST(n) .least = (n), .most = UINT64_MAX

/* The thresholds of the alert DecantKeptVolumesPileUp. */
#define MANY_KEPT_VOLUMES 10
#define MANY_KEPT_BYTES   (1ull << 40)

void dc_update_metric_totals(struct dc_metrics *all, struct dc_family *totals, uint64_t now_s)
{
    const uint64_t past_s = now_s - 1;
    const struct {
        const char *problem;
        struct dc_series_filter filter;
    } rows[] = {
        {"backup_overdue", {"decant_backup_deadline_timestamp_seconds", .most = past_s}},
        {"backup_damaged", {"decant_backup_damaged", AT_LEAST(1)}},
        {"backup_degraded", {"decant_backup_degraded", AT_LEAST(1)}},
        {"backup_ambiguous", {"decant_backup_ambiguous", AT_LEAST(1)}},
        {"backup_hidden_change", {"decant_backup_hidden_changes", AT_LEAST(1)}},
        {"backup_lost", {"decant_backup_lost", AT_LEAST(1)}},
        {"backup_unreadable", {"decant_backup_unreadable", AT_LEAST(1)}},
        {"drill_overdue", {"decant_backup_drill_deadline_timestamp_seconds", .most = past_s}},
        {"no_backup", {"decant_pvc_last_backup_timestamp_seconds", .most = 0}},
        {"snapshot_overdue",
         {"decant_snapshot_schedule_deadline_timestamp_seconds", .most = past_s,
          .unless_metric = "decant_snapshot_schedule_suspended"}},
        {"snapshot_failed", {"decant_snapshot_schedule_last_failed", AT_LEAST(1)}},
        {"upgrade_exception", {"decant_schedule_upgrade_exception", AT_LEAST(1)}},
        {"workload_not_ready", {"decant_workload_not_ready", AT_LEAST(1)}},
        {"workload_failing",
         {"decant_workload_not_ready", AT_LEAST(1), .unless_last_label = "PodsStarting"}},
        {"many_kept_volumes", {"decant_namespace_kept_volumes", AT_LEAST(MANY_KEPT_VOLUMES)}},
        {"many_kept_bytes", {"decant_namespace_kept_bytes", AT_LEAST(MANY_KEPT_BYTES)}},
        {"image_outdated", {"kubevirt_cdi_dataimportcron_outdated", AT_LEAST(1)}},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++)
        dc_series_set(dc_series_of(totals, rows[i].problem),
                      dc_metrics_count_series(all, &rows[i].filter));
}
