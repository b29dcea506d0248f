// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/copies/stop.c - gathers the facts for stop_plan.c, and applies its plan. Workloads
 * and pods are read from the API server, because a stale cache could hide a writer.
 */
#include "snapshots/copies/stop.h"

#include <stdio.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "runtime/frame/cached_pod.h"
#include "snapshots/copies/copied_volume.h"
#include "snapshots/copies/destination_check.h"
#include "snapshots/copies/stop_plan.h"
#include "snapshots/initial_status.h"
#include "workloads/fence.h"
#include "workloads/field_managers.h"
#include "workloads/groups.h"
#include "workloads/lock.h"
#include "workloads/restart_trial.h"
#include "workloads/stopped.h"
#include "workloads/turns.h"

/* Workloads are not watched, so a waiting snapshot reads them at this interval. */
#define POLL_MS 10000

enum { READING = 1, CHECKING, WRITING };

struct stop_state {
    uint64_t read_hash; /* The result of hash_caches() when the last read began. */
    bool passed_dry_run;
    unsigned releases; /* How often release_fields() has added requests. */
    char rejection[DC_WS_TEXT_SIZE];
    struct dc_fence fence;
    struct dc_restart_trial trial;
};

/* --- Facts --- */

/*
 * The hash changes with the snapshot, and when a pod of its PVCs appears, ends or is deleted.
 */
static uint64_t hash_caches(struct dc_view *v, const json_t *snapshot)
{
    uint64_t hash =
        dc_hash_add_field(0, dc_json_text_or_empty(snapshot, "metadata.resourceVersion"));
    const json_t *volume, *pod;
    size_t i, j;

    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, volume) {
        const json_t *pods = dc_view_find(v, &dc_pods_by_claim, dc_namespace(snapshot),
                                          dc_json_text_or_empty(volume, "claimName"));

        json_array_foreach (pods, j, pod)
            hash = dc_hash_add_field(dc_hash_add_field(hash, dc_uid(pod)),
                                     dc_json_text_or_empty(pod, "status.phase"));
    }
    return hash;
}

static void record_responses(const struct dc_view *v, const json_t *snapshot,
                             struct stop_state *m)
{
    m->passed_dry_run = v->step == CHECKING;
    m->rejection[0] = '\0';
    for (size_t i = 0; i < v->n_answers; i++) {
        const struct dc_answer *a = &v->answers[i];

        m->passed_dry_run &= a->answer == DC_KUBE_DONE;
        if (a->answer == DC_KUBE_DENIED || a->answer == DC_KUBE_INVALID ||
            a->answer == DC_KUBE_EXISTS)
            dc_ws_describe_rejection(v, snapshot, a, m->rejection);
    }
}

static void observe_caches(struct dc_view *v, struct dc_ws_stop_facts *f)
{
    const json_t *each;
    size_t i;

    f->conflict = dc_lock_find_cached_conflict(v, f->snapshot, DC_KUBE_WORKLOADRESTORE);
    if (!f->conflict)
        f->conflict = dc_lock_find_cached_conflict(v, f->snapshot, DC_KUBE_WORKLOADSNAPSHOT);
    f->lost_node =
        dc_stop_find_lost_node(dc_stop_get_status(&f->stop), dc_view_all(v, DC_KUBE_NODE));
    if (f->stop.pods)
        dc_stop_check(v, &f->stop, NULL, &f->verdict);
    else if (dc_turn_is_queued(f->snapshot) && dc_turn_must_wait(v, f->snapshot))
        f->verdict.result = DC_STOP_QUEUE;
    f->are_copies_provisioned = true;
    if (dc_json_bool(f->snapshot, "status.stopped"))
        return;
    dc_ws_check_destinations(v, f->snapshot, &f->verdict);
    json_array_foreach (dc_json_at(f->snapshot, "status.volumes"), i, each)
        if (dc_ws_is_copied(each) &&
            dc_group_get_turn(dc_stop_get_status(&f->stop), each) != DC_GROUP_DONE &&
            !dc_ws_observe_copy(v, f->snapshot, each).is_provisioned)
            f->are_copies_provisioned = false;
}

/* --- Applying the plan --- */

/* Applies to a snapshot with status.stopped. */
static bool ends_stop(const struct dc_ws_stop_plan *plan)
{
    return plan->phase == DC_WS_COPY_FINISHED || plan->phase == DC_WS_COPY_PROVISIONING;
}

/* The snapshot may have waited for a rollout, so the pods' revision is recorded again. */
static void begin_stop(json_t *status, const struct dc_view *v,
                       const struct dc_ws_stop_facts *f)
{
    const json_t *workload = dc_json_find(f->stop.workloads, "metadata.uid",
                                          dc_json_text_or_empty(status, "sourceUID"));

    if (dc_group_get_current(status) == 0)
        dc_ws_record_running_template(status, workload, f->stop.pods, f->stop.related);
    dc_stop_begin(status, &f->stop, f->verdict.message, v->now);
}

/* A pod may go to another node while the copies are being provisioned. */
static void record_stop(json_t *status, const struct dc_view *v,
                        const struct dc_ws_stop_facts *f, const struct dc_ws_stop_plan *plan)
{
    if (dc_json_bool(status, "stopped")) {
        if (ends_stop(plan))
            dc_stop_end(status, v->now);
        return;
    }
    dc_stop_add_nodes(status, f->stop.pods);
    dc_turn_set_queued(status, plan->is_queued, v->wall_ms);
    if (plan->phase == DC_WS_COPY_STOPPING)
        begin_stop(status, v, f);
    else
        (void)dc_json_put(status, "stopped", json_false());
}

static json_t *build_status(const struct dc_view *v, const struct dc_ws_stop_facts *f,
                            const struct dc_ws_stop_plan *plan)
{
    dc_autojson json_t *status = json_deep_copy(json_object_get(f->snapshot, "status"));
    json_t *copy = json_object_get(status, "copy");
    const bool has_ended = plan->phase == DC_WS_COPY_FINISHED || plan->advances_group;
    const bool starts_copying =
        plan->phase == DC_WS_COPY_COPYING && !json_object_get(copy, "startTime");
    /* The cause of a failure is kept. */
    const bool has_message = plan->message[0] && !json_object_get(copy, "failure");

    (void)dc_json_put(copy, "phase", json_string(dc_ws_copy_phase_name(plan->phase)));
    record_stop(status, v, f, plan);
    if (has_message && !dc_json_put(copy, "message", json_string(plan->message)))
        return NULL;
    if (starts_copying)
        (void)dc_json_put(copy, "startTime", json_string(v->now));
    if (has_ended)
        (void)dc_json_put(copy, "endTime", json_string(v->now));
    if (plan->failure)
        (void)dc_json_put(copy, "failure", json_string(plan->failure));
    if (plan->advances_group) {
        dc_group_advance(status);
        (void)json_object_del(copy, "startTime");
    }
    if (plan->phase == DC_WS_COPY_FINISHED && !json_object_get(copy, "failure"))
        (void)json_object_del(copy, "message");
    return dc_steal(status);
}

static void add_phase_event(const struct dc_ws_stop_facts *f,
                            const struct dc_ws_stop_plan *plan, struct dc_outcome *out)
{
    if (!dc_json_at(f->snapshot, "status.copy.workloads"))
        return;
    if (plan->phase == DC_WS_COPY_STOPPING)
        dc_add_event(out, DC_KUBE_NORMAL, "WorkloadStopping",
                     "stopping the pods that use the PVCs");
    else if (ends_stop(plan) && dc_json_bool(f->snapshot, "status.stopped"))
        dc_add_event(out, DC_KUBE_NORMAL, "WorkloadStarted",
                     "the pods may start again after %lld s",
                     (long long)(f->now_s - dc_time_s(f->snapshot, "status.copy.stopTime")));
}

static void send_dry_run(struct dc_view *v, const struct dc_ws_stop_facts *f,
                         struct stop_state *m, struct dc_outcome *out)
{
    const json_t *volume;
    size_t i;

    dc_stop_workloads(&f->stop, out);
    json_array_foreach (dc_json_at(f->snapshot, "status.volumes"), i, volume) {
        /* A snapshot that has begun again may already have its copies. */
        if (!dc_ws_is_copied(volume) ||
            dc_is_owned_by(dc_view_get(v, DC_KUBE_CLONE, dc_namespace(f->snapshot),
                                       dc_json_str(volume, "copyName")),
                           f->snapshot))
            continue;
        dc_ws_create_clone(f->snapshot, volume, out);
        dc_ws_create_copy(v, f->snapshot, volume, out);
    }
    for (i = 0; i < out->n_requests; i++)
        out->requests[i].dry_run = true;
    out->step = CHECKING;
    m->passed_dry_run = out->n_requests == 0;
    if (m->passed_dry_run)
        dc_wake_in(out, 1);
}

static void apply_action(struct dc_view *v, const struct dc_ws_stop_facts *f,
                         enum dc_ws_stop_action action, struct stop_state *m,
                         struct dc_outcome *out)
{
    switch (action) {
    case DC_WS_STOP_WAIT:
        dc_wake_in(out, POLL_MS);
        dc_wake_in(out,
                   (uint64_t)DC_MAX(dc_ws_get_stop_deadline(f->snapshot) - f->now_s, 1) * 1000);
        break;
    case DC_WS_STOP_READ:
        m->read_hash = hash_caches(v, f->snapshot);
        out->step = READING;
        dc_stop_read(f->snapshot, out);
        break;
    case DC_WS_STOP_BEGIN_AGAIN:
        m->passed_dry_run = false;
        dc_set_status(
            out, json_pack("{sO*}", "schedule", dc_json_at(f->snapshot, "status.schedule")));
        break;
    case DC_WS_STOP_ADD_FINALIZER:
        out->finalizer = DC_FINALIZER_ADD;
        break;
    case DC_WS_STOP_DRY_RUN:
        send_dry_run(v, f, m, out);
        break;
    case DC_WS_STOP_WORKLOADS:
        out->step = WRITING;
        dc_stop_workloads(&f->stop, out);
        break;
    case DC_WS_START_WORKLOADS:
        out->step = WRITING;
        dc_stop_start_workloads(&f->stop, out);
        break;
    case DC_WS_STOP_REMOVE_FINALIZER:
        out->finalizer = DC_FINALIZER_REMOVE;
        break;
    }
}

/* Returns true if it has added requests, which must be sent before the stop ends. */
static bool release_fields(const struct dc_ws_stop_facts *f, struct stop_state *m,
                           struct dc_outcome *out)
{
    if (dc_json_bool(f->snapshot, "status.stopped") && m->releases < DC_FIELD_RELEASES_MAX)
        dc_stop_release_fields(&f->stop, out);
    if (out->n_requests == 0)
        return false;
    m->releases++;
    return true;
}

static void reconcile_stop(struct dc_view *v, const json_t *snapshot, void *state,
                           struct dc_outcome *out)
{
    struct dc_ws_stop_facts f = {
        .snapshot = snapshot, .now_s = v->wall_ms / 1000, .stop.operation = snapshot};
    struct stop_state *m = state;
    struct dc_ws_stop_plan plan;

    if (hash_caches(v, snapshot) == m->read_hash && v->step == READING)
        dc_stop_take_responses(v, &f.stop);
    if (v->step == CHECKING || v->step == WRITING)
        record_responses(v, snapshot, m);
    dc_restart_trial_record(v, &m->trial);
    if (!dc_fence_sync(v, snapshot, &m->fence, out))
        return;
    f.passed_dry_run = m->passed_dry_run;
    f.rejection = m->fence.problem[0] ? m->fence.problem
                  : m->rejection[0]   ? m->rejection
                                      : NULL;
    observe_caches(v, &f);
    dc_restart_trial_judge(&m->trial, &f.verdict);
    dc_ws_plan_stop(&f, &plan);
    if (plan.phase == DC_WS_COPY_FINISHED && release_fields(&f, m, out))
        return;
    if (f.stop.pods && !dc_restart_trial_permits(&f.stop,
                                                 plan.phase == DC_WS_COPY_STOPPING &&
                                                     !dc_json_bool(snapshot, "status.stopped"),
                                                 &m->trial, out))
        return;

    const bool advances = plan.phase != dc_ws_get_copy_phase(snapshot);
    if (advances || plan.message[0])
        dc_set_status(out, build_status(v, &f, &plan));
    if (advances)
        add_phase_event(&f, &plan, out);
    apply_action(v, &f, plan.action, m, out);
}

static bool is_active(const struct dc_runtime_config *config, const json_t *snapshot)
{
    const enum dc_ws_copy_phase phase = dc_ws_get_copy_phase(snapshot);

    (void)config;
    return (phase != DC_WS_COPY_NONE && phase < DC_WS_COPY_FINISHED) ||
           dc_kube_has_finalizer(snapshot, DC_WS_START_FINALIZER);
}

const struct dc_reconciler dc_ws_stop_reconciler = {
    .kind = DC_KUBE_WORKLOADSNAPSHOT,
    .selects = is_active,
    .finalizer = DC_WS_START_FINALIZER,
    .log_key = "snapshot",
    .failure_event = "RequestFailed",
    .state_size = sizeof(struct stop_state),
    .reconcile = reconcile_stop,
};

/* --- The metric --- */

/* A restore or move has no timeout, but counts as overdue after this much downtime. */
#define RESTORE_DOWNTIME_S 1800

/* Older releases did not record stopTime. */
static int64_t get_restore_deadline(const json_t *restore)
{
    return DC_MAX(dc_time_s(restore, "status.stopTime"),
                  dc_time_s(restore, "status.startTime")) +
           RESTORE_DOWNTIME_S;
}

static void keep_earliest_deadline(json_t *deadlines, const json_t *operation,
                                   int64_t deadline_s)
{
    const json_t *known = json_object_get(deadlines, dc_namespace(operation));

    if (known)
        deadline_s = DC_MIN(deadline_s, json_integer_value(known));
    (void)dc_json_put(deadlines, dc_namespace(operation), json_integer(deadline_s));
}

json_t *dc_ws_find_restart_deadlines(struct dc_view *v)
{
    const json_t *snapshots = dc_list_stopping_operations(v, DC_KUBE_WORKLOADSNAPSHOT);
    const json_t *restores = dc_list_stopping_operations(v, DC_KUBE_WORKLOADRESTORE), *each;
    json_t *deadlines = json_object();
    size_t i;

    json_array_foreach (snapshots, i, each)
        keep_earliest_deadline(deadlines, each, dc_ws_get_stop_deadline(each));
    json_array_foreach (restores, i, each)
        keep_earliest_deadline(deadlines, each, get_restore_deadline(each));
    return deadlines;
}
