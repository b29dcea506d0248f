// SPDX-License-Identifier: Apache-2.0
/* snapshots/controller.c - the definition and metrics of the WorkloadSnapshot controller. */
#include "snapshots/controller.h"

#include "base/num.h"
#include "runtime/frame/restored_objects.h"
#include "runtime/process/runtime.h"
#include "schedules/live_backup.h"
#include "shared/volumes/node_selection.h"
#include "shared/volumes/upgrade_exception.h"
#include "snapshots/copies/stop.h"
#include "snapshots/holds.h"
#include "snapshots/lineage.h"
#include "workloads/readiness.h"

/* --- Metrics --- */

static const struct dc_metric finished = {
    .name = "decant_controller_snapshots_total",
    .help = "Snapshots of workloads that were completed, or were refused or failed.",
    .kind = DC_METRIC_COUNTER,
    .labels = {"result"},
};

static const struct dc_metric restart_deadline = {
    .name = "decant_workload_restart_deadline_timestamp_seconds",
    .help = "The earliest time by which Decant should start a workload that it has stopped; "
            "0 if none is stopped.",
    .kind = DC_METRIC_GAUGE,
};

static const struct dc_metric namespace_deadlines = {
    .name = "decant_namespace_restart_deadline_timestamp_seconds",
    .help = "The earliest time by which Decant should start a workload that it has stopped in "
            "a namespace; 0 for a while after the last one was started.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace"},
    .series_max = DC_NAMESPACE_SERIES_MAX,
};

/*
 * DecantWorkloadStopped remembers a namespace's last deadline, so the series reports 0 for this
 * long before it disappears. That lets every scraper see the 0, even after failed scrapes.
 */
#define ZERO_DEADLINE_MS 600000

/* Schedules beyond this number share one metric series. */
#define SERIES_MAX 10000

static const struct dc_metric not_ready = {
    .name = "decant_workload_not_ready",
    .help = "1 for each snapshot or restore whose workload has not become Ready again, by the "
            "reason of its WorkloadReady condition.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "kind", "name", "reason"},
    .series_max = SERIES_MAX,
};

static const struct dc_metric exceptions = {
    .name = "decant_schedule_upgrade_exception",
    .help = "1 for each schedule that works only because it did before an upgrade, by its "
            "condition: RouteKept or DestinationKept.",
    .kind = DC_METRIC_GAUGE,
    .labels = {"namespace", "kind", "name", "reason"},
    .series_max = SERIES_MAX,
};

static const struct dc_metric gauges[DC_WS_GAUGES] = {
    [DC_WS_LAST_SUCCESS] = {.name = "decant_snapshot_schedule_last_success_timestamp_seconds",
                            .help =
                                "When the latest complete snapshot of a schedule was taken; 0 "
                                "if there is none.",
                            .kind = DC_METRIC_GAUGE,
                            .labels = {"namespace", "name"},
                            .series_max = SERIES_MAX},
    [DC_WS_DEADLINE] = {.name = "decant_snapshot_schedule_deadline_timestamp_seconds",
                        .help = "When the next complete snapshot of a schedule is overdue.",
                        .kind = DC_METRIC_GAUGE,
                        .labels = {"namespace", "name"},
                        .series_max = SERIES_MAX},
    [DC_WS_SUSPENDED] = {.name = "decant_snapshot_schedule_suspended",
                         .help = "1 if a schedule of snapshots is suspended, else 0.",
                         .kind = DC_METRIC_GAUGE,
                         .labels = {"namespace", "name"},
                         .series_max = SERIES_MAX},
    [DC_WS_LAST_FAILED] =
        {.name = "decant_snapshot_schedule_last_failed",
         .help = "1 if the latest snapshot of a schedule was refused or has failed, else 0.",
         .kind = DC_METRIC_GAUGE,
         .labels = {"namespace", "name"},
         .series_max = SERIES_MAX},
};

static void index_if_schedule(const json_t *snapshot, struct dc_keys *ret)
{
    if (dc_json_str(snapshot, "spec.schedule"))
        dc_keys_add(ret, NULL, "schedule");
}

static const struct dc_index schedules = {DC_KUBE_WORKLOADSNAPSHOT, index_if_schedule};

static void measure_readiness(struct dc_view *v, struct dc_family *family,
                              enum dc_kube_kind kind)
{
    const json_t *all = dc_readiness_list_unmet(v, kind), *each;
    size_t i;

    json_array_foreach (all, i, each)
        dc_series_set(
            dc_series_of(family, dc_namespace(each), dc_kube_resource(kind)->kind,
                         dc_name(each),
                         dc_json_text_or_empty(dc_readiness_find_unmet(each), "reason")),
            1);
}

static const char *const exception_types[] = {DC_EXCEPTION_CONDITIONS};

static void index_by_exception(const json_t *schedule, struct dc_keys *ret)
{
    for (size_t i = 0; i < DC_LEN(exception_types); i++)
        if (dc_json_has_condition(schedule, exception_types[i]))
            dc_keys_add(ret, NULL, exception_types[i]);
}

static void measure_exceptions(struct dc_view *v, struct dc_family *family,
                               enum dc_kube_kind kind)
{
    const struct dc_index index = {kind, index_by_exception};
    const json_t *schedule;
    size_t i;

    for (size_t k = 0; k < DC_LEN(exception_types); k++) {
        const json_t *all = dc_view_find(v, &index, NULL, exception_types[k]);

        json_array_foreach (all, i, schedule)
            dc_series_set(dc_series_of(family, dc_namespace(schedule),
                                       dc_kube_resource(kind)->kind, dc_name(schedule),
                                       exception_types[k]),
                          1);
    }
}

static void measure_restart_deadlines(const struct dc_ws_context *c, struct dc_view *v)
{
    dc_autojson json_t *deadlines = dc_ws_find_restart_deadlines(v);
    const json_int_t now_ms = (json_int_t)v->now_ms;
    uint64_t earliest_s = 0;
    const char *ns;
    json_t *value;
    void *next;

    dc_family_clear(c->namespace_deadlines);
    json_object_foreach (deadlines, ns, value) {
        const uint64_t deadline_s = (uint64_t)json_integer_value(value);

        earliest_s = earliest_s > 0 ? DC_MIN(earliest_s, deadline_s) : deadline_s;
        dc_series_set(dc_series_of(c->namespace_deadlines, ns), deadline_s);
        (void)dc_json_put(c->restart_times, ns, json_null());
    }
    dc_series_set(dc_series_of(c->restart_deadline), earliest_s);
    json_object_foreach_safe (c->restart_times, next, ns, value) {
        const json_int_t since_ms = json_is_null(value) ? now_ms : json_integer_value(value);

        if (json_object_get(deadlines, ns))
            continue;
        if (now_ms - since_ms > ZERO_DEADLINE_MS) {
            (void)json_object_del(c->restart_times, ns);
            continue;
        }
        (void)dc_json_put(c->restart_times, ns, json_integer(since_ms));
        dc_series_set(dc_series_of(c->namespace_deadlines, ns), 0);
    }
}

/*
 * Computes the gauges from each schedule's status, so that a standby controller reports the
 * same values. A schedule without a status appears overdue.
 */
static void measure_schedules(void *context)
{
    const struct dc_ws_context *c = context;
    struct dc_view v = dc_work_view(c->work);
    const json_t *all = dc_view_find(&v, &schedules, NULL, "schedule"), *schedule;
    size_t i;

    for (i = 0; i < DC_WS_GAUGES; i++)
        dc_family_clear(c->gauges[i]);
    json_array_foreach (all, i, schedule) {
        const int64_t values[DC_WS_GAUGES] = {
            [DC_WS_LAST_SUCCESS] = dc_time_s(schedule, "status.lastSuccessfulTime"),
            [DC_WS_DEADLINE] = dc_time_s(schedule, "status.overdueTime"),
            [DC_WS_SUSPENDED] = dc_json_bool(schedule, "spec.suspend"),
            [DC_WS_LAST_FAILED] = dc_json_find(dc_json_at(schedule, "status.conditions"),
                                               "reason", "LastFailed") != NULL};

        for (size_t g = 0; g < DC_WS_GAUGES; g++)
            dc_series_set(dc_series_of(c->gauges[g], dc_namespace(schedule), dc_name(schedule)),
                          (uint64_t)DC_MAX(values[g], 0));
    }
    measure_restart_deadlines(c, &v);
    dc_family_clear(c->not_ready);
    measure_readiness(&v, c->not_ready, DC_KUBE_WORKLOADSNAPSHOT);
    measure_readiness(&v, c->not_ready, DC_KUBE_WORKLOADRESTORE);
    dc_family_clear(c->exceptions);
    measure_exceptions(&v, c->exceptions, DC_KUBE_WORKLOADSNAPSHOT);
    measure_exceptions(&v, c->exceptions, DC_KUBE_VOLUMEEXPORT);
    dc_view_close(&v);
}

/* --- Controller definition --- */

static void on_hooks(void *arg, const char *uid)
{
    const struct dc_ws_context *c = arg;

    dc_wake(c->work, &dc_ws_snapshot_reconciler, uid);
    dc_wake_topic(c->work, DC_WS_TOPIC_HOOKS);
}

static int open_context(void *context, struct dc_work *work, const void *settings,
                        struct dc_err *err)
{
    const struct dc_runtime *rt = dc_work_runtime(work);
    struct dc_ws_context *c = context;

    (void)settings;
    c->work = work;
    c->restart_times = json_object();
    c->runner = (struct dc_ws_runner){
        .loop = rt->loop, .kube = rt->kube, .changed = on_hooks, .arg = c};
    if (dc_metrics_add(rt->metrics->all, &finished, &c->finished, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &restart_deadline, &c->restart_deadline, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &namespace_deadlines, &c->namespace_deadlines, err) !=
            0 ||
        dc_metrics_add(rt->metrics->all, &not_ready, &c->not_ready, err) != 0 ||
        dc_metrics_add(rt->metrics->all, &exceptions, &c->exceptions, err) != 0 ||
        dc_metrics_add_all(rt->metrics->all, gauges, DC_WS_GAUGES, c->gauges, err) != 0)
        return -1;
    (void)dc_series_of(c->finished, "succeeded"); /* Export both series with the value 0. */
    (void)dc_series_of(c->finished, "failed");
    return 0;
}

static void close_context(void *context)
{
    struct dc_ws_context *c = context;

    dc_ws_runner_done(&c->runner);
    json_decref(c->restart_times);
}

/*
 * Retention only needs to know whether a restore or export has ended, so other changes are
 * ignored.
 */
static bool has_other_phase(const json_t *old, const json_t *now)
{
    return !dc_json_text_is(old, "status.phase", dc_json_text_or_empty(now, "status.phase"));
}

/*
 * A stored backup can release the last copy of a PVC, and a write error delays a stop. The
 * other fields decide whether a snapshot is kept for changed block tracking.
 */
static bool export_change_is_relevant(const json_t *old, const json_t *now)
{
    const json_t *backups = dc_json_at(now, "status.snapshots");

    return has_other_phase(old, now) || dc_export_is_live(now) ||
           dc_json_at(old, "status.writeError") || dc_json_is_deleting(now) ||
           dc_json_at(now, "status.hiddenChanges") ||
           !dc_json_at(old, "status.storing") != !dc_json_at(now, "status.storing") ||
           dc_json_int(old, "spec.fullEvery") != dc_json_int(now, "spec.fullEvery") ||
           dc_json_has_condition(old, "Intact") != dc_json_has_condition(now, "Intact") ||
           (backups && !json_equal(backups, dc_json_at(old, "status.snapshots")));
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_WORKLOADSNAPSHOT};
static const struct dc_reconciler *const reconcilers[] = {
    &dc_ws_snapshot_reconciler, &dc_ws_schedule_reconciler, &dc_ws_vm_state_reconciler,
    &dc_snapshot_guard,         &dc_ws_stop_reconciler,     &dc_snapshot_readiness_reconciler,
    &dc_ws_hold_reconciler};
static const struct dc_watch watches[] = {
    {.kind = DC_KUBE_SNAPSHOT},
    {.kind = DC_KUBE_GROUPSNAPSHOT},
    {.kind = DC_KUBE_SNAPSHOTCONTENT},
    {.kind = DC_KUBE_CLONE},
    {.kind = DC_KUBE_IMPORT},
    {.kind = DC_KUBE_DATASOURCE},
    {.kind = DC_KUBE_PVC},
    {.kind = DC_KUBE_PV},
    {.kind = DC_KUBE_POPULATION},
    {.kind = DC_KUBE_POD},
    {.kind = DC_KUBE_NODE, .matters = dc_node_change_is_relevant},
    {.kind = DC_KUBE_NAMESPACE},
    {.kind = DC_KUBE_STORAGECLASS},
    {.kind = DC_KUBE_CSIDRIVER},
    {.kind = DC_KUBE_WORKLOADRESTORE, .matters = has_other_phase},
    {.kind = DC_KUBE_VOLUMEEXPORT, .matters = export_change_is_relevant},
};

const struct dc_controller dc_snapshots_controller = {
    .name = "snapshots",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_WORKLOADSNAPSHOT,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
    .context_size = sizeof(struct dc_ws_context),
    .open = open_context,
    .close = close_context,
    .measure = measure_schedules,
};
