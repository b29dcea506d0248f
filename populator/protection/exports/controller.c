// SPDX-License-Identifier: Apache-2.0
/* exports/controller.c - the VolumeExport controller's definition, pod watch and metrics. */
#include "exports/controller.h"

#include <string.h>

#include "base/num.h"
#include "exports/backups/backup_list.h"
#include "exports/backups/bucket_status.h"
#include "exports/backups/schedule.h"
#include "exports/bucket_layout.h"
#include "exports/coverage_metrics.h"
#include "exports/delta_reports.h"
#include "exports/drills/drill_record.h"
#include "exports/reader/volume.h"
#include "exports/transfer/bucket_pods.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/frame/restored_objects.h"
#include "runtime/process/runtime.h"
#include "schedules/backup_coverage.h"
#include "shared/agent_client/connection_watches.h"
#include "shared/volumes/node_selection.h"

/* --- Pods that use an exported PVC --- */

static void list_claims(const json_t *export, struct dc_keys *ret)
{
    char id[DC_EX_ID_SIZE];

    /* A worker pod may get its copy of the first volume before the status lists that. */
    for (unsigned i = 0; i == 0 || dc_ex_get_server_status(export, i); i++) {
        dc_keys_add(ret, dc_namespace(export), dc_ex_claim_name(export, i, id));
        dc_keys_add(ret, dc_namespace(export), DC_ANY_CLAIM);
    }
}

static const struct dc_index by_claim = {DC_KUBE_VOLUMEEXPORT, list_claims};

static void record_pvc_use(const struct dc_ex_context *c, const json_t *export,
                           const char *claim)
{
    const struct dc_reconciler *r =
        dc_ex_destination(export) ? &dc_ex_push_reconciler : &dc_ex_serve_reconciler;
    struct dc_ex_memories *volumes = dc_work_state(c->work, r, dc_uid(export));
    char id[DC_EX_ID_SIZE];

    for (unsigned i = 0; volumes && i < volumes->n; i++)
        if (strcmp(claim, DC_ANY_CLAIM) == 0 ||
            strcmp(dc_ex_claim_name(export, i, id), claim) == 0)
            volumes->all[i].may_be_written = true;
    dc_wake(c->work, r, dc_uid(export));
}

/*
 * Records PVC use directly from pod events, because a pod may start, write and exit between two
 * reconciles.
 */
static void on_pod_changed(void *context, const json_t *old, const json_t *now)
{
    const struct dc_ex_context *c = context;
    const json_t *pod = now ? now : old, *export;
    const char *claim;
    size_t at = 0, i;

    if (!dc_work_is_active(c->work) || dc_get_reader_anchor(pod))
        return;
    struct dc_view v = dc_work_view(c->work);
    if (dc_may_be_agent(v.config, pod) || dc_is_worker(v.config, pod))
        dc_agents_close_stale_clients(c->agents, &v);
    while (dc_pod_runs(old) != dc_pod_runs(now) && (claim = dc_next_pod_claim(pod, &at))) {
        const json_t *exports = dc_view_find(&v, &by_claim, dc_namespace(pod), claim);

        json_array_foreach (exports, i, export)
            record_pvc_use(c, export, claim);
    }
    dc_view_close(&v);
}

/* --- Metrics --- */

static const struct dc_metric schedules = {
    .name = "decant_controller_export_schedules",
    .help = "Exports of scheduled snapshots, by whether the latest snapshot can be stored.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"state"},
};

/* Enough metric series for the scheduled exports of a large cluster. */
#define SCHEDULES_MAX 10000

static const struct dc_metric failing_exports = {
    .name = "decant_backup_failing",
    .help = "1 if a VolumeExport of a schedule has a reason other than OnSchedule, else 0.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};

static const struct dc_metric last_backups = {
    .name = "decant_backup_last_success_timestamp_seconds",
    .help = "When a VolumeExport of a schedule last stored a complete backup; 0: never.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};

static const struct dc_metric last_captures = {
    .name = "decant_backup_last_capture_timestamp_seconds",
    .help = "When the data of a VolumeExport's last complete backup was captured; 0: never.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};

static const struct dc_metric deadlines = {
    .name = "decant_backup_deadline_timestamp_seconds",
    .help = "When the next complete backup of a VolumeExport of a schedule is overdue.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};

static const struct dc_metric last_restores = {
    .name = "decant_backup_last_restore_timestamp_seconds",
    .help = "When a drill last restored the latest backup of a VolumeExport; 0: never.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};

static const struct dc_metric drill_deadlines = {
    .name = "decant_backup_drill_deadline_timestamp_seconds",
    .help = "When the next complete drill of a VolumeExport is overdue.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};

static const struct dc_metric damaged = {
    .name = "decant_backup_damaged",
    .help = "Backups of a VolumeExport that are damaged, unless acknowledged.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};
static const struct dc_metric lost = {
    .name = "decant_backup_lost",
    .help =
        "Backups of a VolumeExport that have vanished from its bucket, unless acknowledged.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};
static const struct dc_metric unreadable = {
    .name = "decant_backup_unreadable",
    .help = "Backups of a VolumeExport that cannot be read with its key or credentials, unless "
            "acknowledged.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};

static const struct dc_metric ambiguous = {
    .name = "decant_backup_ambiguous",
    .help = "1 if a lost PVC would not get the latest backup of a VolumeExport, else 0.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};
static const struct dc_metric degraded = {
    .name = "decant_backup_degraded",
    .help = "1 if the latest backup of a VolumeExport has a loss that is not accepted, else 0.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};
static const struct dc_metric last_copy_bytes = {
    .name = "decant_backup_last_copy_bytes",
    .help = "Size of a VolumeExport's earlier backups that contain the last copy of a volume.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};

static const struct dc_metric read_bytes = {
    .name = "decant_backup_last_read_bytes",
    .help = "Size of the data that a VolumeExport's last backup had to read.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};
static const struct dc_metric skipped_bytes = {
    .name = "decant_backup_last_skipped_bytes",
    .help = "Size of the data that a VolumeExport's last backup knew to be unchanged.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};
static const struct dc_metric tracking_failed = {
    .name = "decant_backup_tracking_failed",
    .help = "1 if a VolumeExport's last backup could not use changed block tracking.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};
static const struct dc_metric hidden_changes = {
    .name = "decant_backup_hidden_changes",
    .help = "Changes in data that seemed unchanged, unless acknowledged.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "name"},
    .series_max = SCHEDULES_MAX,
};

static void measure_reads(const struct dc_ex_context *c, const json_t *export)
{
    const json_t *reads = dc_json_at(export, "status.lastReads");
    const size_t hidden = json_array_size(dc_json_at(export, "status.hiddenChanges"));
    const char *ns = dc_namespace(export), *name = dc_name(export);

    if (reads || hidden > 0)
        dc_series_set(dc_series_of(c->hidden_changes, ns, name), hidden);
    if (!reads)
        return;
    dc_series_set(dc_series_of(c->read_bytes, ns, name),
                  (uint64_t)dc_json_int(reads, "readBytes"));
    dc_series_set(dc_series_of(c->skipped_bytes, ns, name),
                  (uint64_t)dc_json_int(reads, "skippedBytes"));
    dc_series_set(dc_series_of(c->tracking_failed, ns, name),
                  dc_json_str(reads, "trackingError") != NULL);
}

static void measure_histories(const struct dc_ex_context *c, const json_t *export)
{
    const json_t *list = dc_json_at(export, "status.snapshots");
    const json_t *condition = dc_json_condition(export, "Unambiguous");
    const char *ns = dc_namespace(export), *name = dc_name(export);
    uint64_t bytes = 0;

    for (size_t i = 0; i + 1 < json_array_size(list); i++)
        if (json_object_get(json_array_get(list, i), "lastCopyOf"))
            bytes += (uint64_t)dc_json_int(json_array_get(list, i), "storedBytes");
    dc_series_set(dc_series_of(c->last_copy_bytes, ns, name), bytes);
    dc_series_set(dc_series_of(c->ambiguous, ns, name),
                  dc_json_text_is(condition, "status", "False"));
}

static size_t count_backups_with_problem(const json_t *export, enum dc_ex_harm harm)
{
    const char *unused;

    return dc_ex_count_backups_with_problem(export, json_object_get(export, "status"), harm,
                                            &unused);
}

static void measure_drills(const struct dc_ex_context *c, const json_t *export)
{
    const char *ns = dc_namespace(export), *name = dc_name(export);

    if (!dc_json_at(export, "status.drill"))
        return;
    dc_series_set(dc_series_of(c->last_restores, ns, name),
                  (uint64_t)dc_time_s(export, "status.lastRestoreTime"));
    dc_series_set(dc_series_of(c->drill_deadlines, ns, name),
                  (uint64_t)dc_time_s(export, "status.drill.deadline"));
}

static void measure_backups(const struct dc_ex_context *c, const json_t *export)
{
    const json_t *list = dc_json_at(export, "status.snapshots");
    const char *ns = dc_namespace(export), *name = dc_name(export);

    dc_series_set(dc_series_of(c->last_backups, ns, name),
                  (uint64_t)dc_ex_last_backup(export, list));
    dc_series_set(dc_series_of(c->last_captures, ns, name),
                  (uint64_t)dc_get_last_capture_time(export, list));
    dc_series_set(dc_series_of(c->deadlines, ns, name), (uint64_t)dc_ex_known_deadline(export));
    dc_series_set(dc_series_of(c->degraded, ns, name),
                  dc_json_at(json_array_get(list, json_array_size(list) - 1), "losses") !=
                      NULL);
    dc_series_set(dc_series_of(c->damaged, ns, name),
                  count_backups_with_problem(export, DC_EX_HARM_DAMAGE));
    dc_series_set(dc_series_of(c->lost, ns, name),
                  count_backups_with_problem(export, DC_EX_HARM_LOSS));
    dc_series_set(dc_series_of(c->unreadable, ns, name),
                  count_backups_with_problem(export, DC_EX_HARM_KEY) +
                      count_backups_with_problem(export, DC_EX_HARM_REFUSAL));
}

static void measure_schedules(void *context)
{
    struct dc_ex_context *c = context;
    struct dc_view v = dc_work_view(c->work);
    const json_t *all = dc_view_all(&v, DC_KUBE_VOLUMEEXPORT), *export;
    uint64_t good = 0, failing = 0;
    size_t i;

    dc_measure_coverage(&c->coverage, c->work);
    dc_family_clear(c->last_backups);
    dc_family_clear(c->last_captures);
    dc_family_clear(c->deadlines);
    dc_family_clear(c->last_restores);
    dc_family_clear(c->drill_deadlines);
    dc_family_clear(c->damaged);
    dc_family_clear(c->degraded);
    dc_family_clear(c->lost);
    dc_family_clear(c->ambiguous);
    dc_family_clear(c->last_copy_bytes);
    dc_family_clear(c->unreadable);
    dc_family_clear(c->failing);
    dc_family_clear(c->read_bytes);
    dc_family_clear(c->skipped_bytes);
    dc_family_clear(c->tracking_failed);
    dc_family_clear(c->hidden_changes);
    json_array_foreach (all, i, export) {
        const bool is_on_schedule =
            dc_json_text_is(dc_json_condition(export, "Ready"), "reason", DC_EX_ON_SCHEDULE);

        measure_reads(c, export);
        if (dc_json_is_deleting(export) || !dc_ex_expects_schedule(export))
            continue;
        measure_backups(c, export);
        measure_drills(c, export);
        measure_histories(c, export);
        if (!dc_ex_is_scheduled(export))
            continue;
        *(is_on_schedule ? &good : &failing) += 1;
        dc_series_set(dc_series_of(c->failing, dc_namespace(export), dc_name(export)),
                      !is_on_schedule);
    }
    dc_series_set(dc_series_of(c->schedules, "good"), good);
    dc_series_set(dc_series_of(c->schedules, "failing"), failing);
    dc_view_close(&v);
}

/* --- Controller definition --- */

static int open_context(void *context, struct dc_work *work, const void *settings,
                        struct dc_err *err)
{
    struct dc_runtime *rt = dc_work_runtime(work);
    struct dc_ex_context *c = context;

    c->work = work;
    c->settings = settings;
    dc_token_exchanges_init(&c->credentials, rt, &c->settings->token_services);
    if (dc_metrics_add(rt->metrics->all, &schedules, &c->schedules, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &failing_exports, &c->failing, err) != 0 ||
        dc_coverage_metrics_init(&c->coverage, rt->metrics->all, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &last_backups, &c->last_backups, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &last_captures, &c->last_captures, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &last_restores, &c->last_restores, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &drill_deadlines, &c->drill_deadlines, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &damaged, &c->damaged, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &degraded, &c->degraded, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &lost, &c->lost, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &ambiguous, &c->ambiguous, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &last_copy_bytes, &c->last_copy_bytes, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &unreadable, &c->unreadable, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &read_bytes, &c->read_bytes, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &skipped_bytes, &c->skipped_bytes, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &tracking_failed, &c->tracking_failed, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &hidden_changes, &c->hidden_changes, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &deadlines, &c->deadlines, err) != 0)
        return -1;
    c->agents = dc_agents_new(rt);
    dc_ex_job_watches_init(c);
    return dc_connection_watches_start(c->agents, err);
}

static void close_context(void *context)
{
    struct dc_ex_context *c = context;

    dc_job_streams_done(&c->job_streams);
    dc_connection_watches_stop(c->agents);
    dc_agents_free(c->agents);
    dc_token_exchanges_done(&c->credentials);
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_VOLUMEEXPORT};

static const struct dc_reconciler *const reconcilers[] = {
    &dc_ex_serve_reconciler,    &dc_ex_push_reconciler,        &dc_ex_schedule_reconciler,
    &dc_ex_leftover_reconciler, &dc_ex_orphan_reconciler,      &dc_ex_bucket_pod_reconciler,
    &dc_export_guard,           &dc_ex_delta_report_reconciler};

static const struct dc_watch watches[] = {
    {.kind = DC_KUBE_POD, .changed = on_pod_changed},
    {.kind = DC_KUBE_NODE, .matters = dc_node_change_is_relevant},
    {.kind = DC_KUBE_CSINODE},
    {.kind = DC_KUBE_CSIDRIVER},
    {.kind = DC_KUBE_STORAGECLASS},
    {.kind = DC_KUBE_PODTEMPLATE},
    {.kind = DC_KUBE_CDICONFIG},
    {.kind = DC_KUBE_NAMESPACE, .sync_optional = true},
    {.kind = DC_KUBE_EVENT, .sync_optional = true},
    {.kind = DC_KUBE_CLONE},
    {.kind = DC_KUBE_IMPORT},
    {.kind = DC_KUBE_POPULATION},
    {.kind = DC_KUBE_SNAPSHOT},
    {.kind = DC_KUBE_SNAPSHOTCLASS},
    {.kind = DC_KUBE_SNAPSHOTCONTENT},
    {.kind = DC_KUBE_VOLUMEATTACHMENT},
    {.kind = DC_KUBE_WORKLOADSNAPSHOT},
    {.kind = DC_KUBE_WORKLOADRESTORE},
    {.kind = DC_KUBE_RESOURCEQUOTA, .sync_optional = true},
};

const struct dc_controller dc_exports_controller = {
    .name = "exports",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .role_kind = DC_KUBE_VOLUMEEXPORT,
    .optional = true, /* The populator-only RBAC roles lack the permissions. */
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
    .context_size = sizeof(struct dc_ex_context),
    .open = open_context,
    .close = close_context,
    .measure = measure_schedules,
};
