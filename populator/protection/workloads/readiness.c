// SPDX-License-Identifier: Apache-2.0
/* workloads/readiness.c - the reconciler of the condition WorkloadReady. */
#include "workloads/readiness.h"

#include <stdio.h>

#include "base/num.h"
#include "runtime/condition.h"
#include "runtime/frame/cached_pod.h"
#include "runtime/stop_names.h"
#include "workloads/groups.h"
#include "workloads/lock.h"
#include "workloads/run_state.h"
#include "workloads/stop.h"
#include "workloads/workload.h"

/*
 * A container without a readiness probe is Ready until it crashes, so the pods must stay Ready
 * for a while. The longer time applies if a container has restarted.
 */
#define STABLE_MS           5000
#define STABLE_RESTARTED_MS 30000
/* Workloads are not watched. They are polled less often as time passes. */
#define POLL_MIN_MS 2000
#define POLL_MAX_MS 300000
/* A starting pod changes many times, and each read lists the pods of the namespace. */
#define READ_GAP_MS 1000

enum { READING = 1 };

struct readiness_state {
    /* When the pods will have been Ready for long enough, or 0 while they are not Ready. */
    int64_t stable_ms;
    /* When another operation was last seen to have stopped the workloads, or 0. */
    int64_t stopped_s;
    /* The monotonic time before which no further read starts. */
    uint64_t next_read_ms;
};

struct readiness_problem {
    const char *reason; /* NULL if there is no problem. */
    const char *kind, *name, *detail;
};

struct findings {
    int64_t now_s, since_s;
    /* How many pods should be Ready, and how many of those are not. */
    int64_t wanted, missing;
    int64_t restarts, min_ready_s;
    struct readiness_problem problem;
};

static void index_if_not_ready(const json_t *operation, struct dc_keys *ret)
{
    if (dc_readiness_find_unmet(operation))
        dc_keys_add(ret, NULL, "unmet");
}

const json_t *dc_readiness_list_unmet(struct dc_view *v, enum dc_kube_kind kind)
{
    static const struct dc_index restores = {DC_KUBE_WORKLOADRESTORE, index_if_not_ready};
    static const struct dc_index snapshots = {DC_KUBE_WORKLOADSNAPSHOT, index_if_not_ready};

    return dc_view_find(v, kind == DC_KUBE_WORKLOADRESTORE ? &restores : &snapshots, NULL,
                        "unmet");
}

/* --- Pods --- */

static void observe_containers(const json_t *containers, struct findings *f,
                               struct readiness_problem *p)
{
    const json_t *container;
    size_t i;

    json_array_foreach (containers, i, container) {
        f->restarts += dc_json_int(container, "restartCount");
        if (!p->reason)
            p->reason = dc_workload_find_container_problem(container);
    }
}

static struct readiness_problem observe_pod(const json_t *pod, struct findings *f)
{
    const json_t *unschedulable =
        dc_json_find(dc_json_at(pod, "status.conditions"), "reason", "Unschedulable");
    struct readiness_problem p = {dc_json_str(unschedulable, "reason"), "pod", dc_name(pod),
                                  unschedulable
                                      ? dc_json_text_or_empty(unschedulable, "message")
                                      : "check its events and logs"};

    observe_containers(dc_json_at(pod, "status.initContainerStatuses"), f, &p);
    observe_containers(dc_json_at(pod, "status.containerStatuses"), f, &p);
    if (f->now_s < dc_time_s(pod, "metadata.creationTimestamp") + DC_WORKLOAD_FAILING_S)
        p.reason = NULL;
    return p;
}

/* A failing pod does not count while enough others are Ready or starting. */
static void observe_workload(const struct dc_stop *stop, const json_t *workload, int64_t wanted,
                             struct findings *f)
{
    struct readiness_problem problem = {0};
    const int64_t ready = dc_stop_count_ready_pods(stop, workload);
    int64_t healthy = 0, changed_s = f->since_s;
    const json_t *pod;
    size_t i;

    json_array_foreach (stop->pods, i, pod) {
        if (!dc_workload_pod_is_replica(pod, workload))
            continue;
        const struct readiness_problem own = observe_pod(pod, f);

        changed_s = DC_MAX(changed_s, dc_workload_get_readiness_time(pod));
        if (own.reason)
            problem = own;
        else
            healthy++;
    }
    /* A StatefulSet may create each pod only once the previous one is available. */
    if (!problem.reason && healthy == ready &&
        f->now_s >=
            changed_s + dc_json_int(workload, "spec.minReadySeconds") + DC_WORKLOAD_FAILING_S)
        problem = (struct readiness_problem){"NoPods", dc_json_text_or_empty(workload, "kind"),
                                             dc_name(workload), "check its events"};
    if (problem.reason && healthy < wanted)
        f->problem = problem;
    f->wanted += wanted;
    f->missing += wanted - DC_MIN(wanted, ready);
}

/* Workloads are matched by name, because users recreate a StatefulSet after a move. */
static const json_t *find_workload(const struct dc_stop *stop, const json_t *reference)
{
    const json_t *workload;
    size_t i;

    json_array_foreach (stop->workloads, i, workload)
        if (dc_json_text_is(reference, "name", dc_name(workload)) &&
            dc_json_text_is(reference, "kind", dc_json_text_or_empty(workload, "kind")))
            return workload;
    return NULL;
}

static void observe_workloads(const struct dc_stop *stop, struct findings *f)
{
    dc_stop_foreach_record (dc_stop_get_status(stop), record) {
        const json_t *workload =
            find_workload(stop, dc_stop_get_reference(stop->operation, record));

        f->min_ready_s = DC_MAX(f->min_ready_s, dc_json_int(workload, "spec.minReadySeconds"));
        observe_workload(
            stop, workload,
            DC_MIN(dc_json_int(record, "readyReplicas"), dc_workload_count_replicas(workload)),
            f);
    }
}

/* --- The condition --- */

#define TEXT_SIZE    512
#define MESSAGE_SIZE 2048

/* Says what has happened to the data. The result may point into `buffer`. */
static const char *describe_volume_state(const json_t *operation, char buffer[TEXT_SIZE])
{
    if (!dc_json_bool(operation, "status.replacing") &&
        dc_json_int(operation, "status.group") == 0)
        return "Decant has not changed its volumes";
    if (!dc_json_text_is(operation, "status.undo.phase", "Ready"))
        return "Its volumes are restored, and there is no undo snapshot";
    (void)snprintf(buffer, TEXT_SIZE,
                   "Its volumes are %s, and the old ones are kept. To go back to them, run: "
                   "kubectl decant undo %s --stop -n %s",
                   dc_json_at(operation, "spec.move") ? "moved" : "restored",
                   dc_name(operation), dc_namespace(operation));
    return buffer;
}

static void report_problem(const struct dc_view *v, const json_t *operation,
                           const struct readiness_problem *p, struct dc_outcome *out)
{
    char data[TEXT_SIZE], message[MESSAGE_SIZE];

    if (dc_json_text_is(dc_readiness_find_unmet(operation), "reason", p->reason))
        return;
    (void)snprintf(message, sizeof message, "%s %s does not start (%s: %.1000s). %s", p->kind,
                   p->name, p->reason, p->detail, describe_volume_state(operation, data));
    dc_set_condition(out, v, operation, DC_WORKLOAD_READY, false, p->reason, message);
    dc_add_event(out, DC_KUBE_WARNING, "WorkloadNotReady", "%s", message);
}

static void await_stable_pods(const struct dc_view *v, const json_t *operation,
                              const struct findings *f, struct readiness_state *m,
                              struct dc_outcome *out)
{
    const int64_t usual_ms = f->restarts > 0 ? STABLE_RESTARTED_MS : STABLE_MS;
    /* Like a rolling update, the next group waits for minReadySeconds. */
    const bool continues = dc_json_text_is(operation, "status.phase", "InProgress") &&
                           dc_group_get_current(json_object_get(operation, "status")) > 0;

    if (m->stable_ms == 0)
        m->stable_ms =
            v->wall_ms + (continues ? DC_MAX(usual_ms, f->min_ready_s * 1000) : usual_ms);
    if (v->wall_ms < m->stable_ms)
        dc_wake_in(out, (uint64_t)(m->stable_ms - v->wall_ms));
    else
        dc_set_condition(out, v, operation, DC_WORKLOAD_READY, true, "PodsReady",
                         "all pods that were Ready before the stop are Ready again");
}

static bool is_stopped_by(struct dc_view *v, const json_t *operation, enum dc_kube_kind kind)
{
    return dc_json_bool(dc_lock_find_cached_conflict(v, operation, kind), "status.stopped");
}

static void report_findings(const struct dc_view *v, const json_t *operation,
                            const struct findings *f, struct readiness_state *m,
                            struct dc_outcome *out)
{
    const bool is_ready = f->wanted > 0 && f->missing == 0;

    if (!is_ready)
        m->stable_ms = 0;
    if (is_ready) {
        await_stable_pods(v, operation, f, m, out);
    } else if (f->problem.reason) {
        report_problem(v, operation, &f->problem, out);
    } else if (f->wanted == 0 &&
               dc_json_text_is(dc_readiness_find_unmet(operation), "status", "Unknown")) {
        /* The user has stopped or deleted the workloads. That does not clear a failure. */
        dc_set_status(out, json_deep_copy(json_object_get(operation, "status")));
        dc_condition_remove(out->status, DC_WORKLOAD_READY);
    }
}

/* --- The reconciler --- */

/* The cached pods lack their conditions, but a change to one triggers another read. */
static void watch_pods(struct dc_view *v, const json_t *operation)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(operation, "status.volumes"), i, volume)
        (void)dc_view_find(v, &dc_pods_by_claim, dc_namespace(operation),
                           dc_json_text_or_empty(volume, "claimName"));
}

static void read_when_due(const struct dc_view *v, const json_t *operation,
                          struct readiness_state *m, struct dc_outcome *out)
{
    if (v->now_ms < m->next_read_ms) {
        dc_wake_in(out, m->next_read_ms - v->now_ms);
        return;
    }
    m->next_read_ms = v->now_ms + READ_GAP_MS;
    out->step = READING;
    dc_stop_read(operation, out);
}

static void reconcile_readiness(struct dc_view *v, const json_t *operation, void *state,
                                struct dc_outcome *out)
{
    struct readiness_state *m = state;
    const int64_t since_s = dc_time_s(dc_readiness_find_unmet(operation), "lastTransitionTime");
    struct findings f = {.now_s = v->wall_ms / 1000, .since_s = DC_MAX(since_s, m->stopped_s)};
    struct dc_stop stop = {.operation = operation};

    watch_pods(v, operation);
    if (is_stopped_by(v, operation, DC_KUBE_WORKLOADRESTORE) ||
        is_stopped_by(v, operation, DC_KUBE_WORKLOADSNAPSHOT)) {
        m->stable_ms = 0;
        m->stopped_s = f.now_s;
        dc_wake_in(out, POLL_MIN_MS);
        return;
    }
    if (v->step == READING)
        dc_stop_take_responses(v, &stop);
    if (!stop.pods) {
        read_when_due(v, operation, m, out);
        return;
    }
    observe_workloads(&stop, &f);
    dc_wake_in(
        out, (uint64_t)DC_MIN(POLL_MIN_MS + DC_MAX(f.now_s - f.since_s, 0) * 100, POLL_MAX_MS));
    report_findings(v, operation, &f, m, out);
}

static bool needs_readiness_check(const struct dc_runtime_config *config,
                                  const json_t *operation)
{
    const json_t *unmet = dc_readiness_find_unmet(operation);

    (void)config;
    /* Frozen pods can be Ready. snapshots/failed_thaw.c follows them. */
    return unmet && !dc_json_text_is(unmet, "reason", DC_POST_HOOK_FAILED);
}

const struct dc_reconciler dc_snapshot_readiness_reconciler = {
    .kind = DC_KUBE_WORKLOADSNAPSHOT,
    .selects = needs_readiness_check,
    .log_key = "snapshot",
    .state_size = sizeof(struct readiness_state),
    .reconcile = reconcile_readiness,
};

const struct dc_reconciler dc_restore_readiness_reconciler = {
    .kind = DC_KUBE_WORKLOADRESTORE,
    .selects = needs_readiness_check,
    .log_key = "restore",
    .state_size = sizeof(struct readiness_state),
    .reconcile = reconcile_readiness,
};
