// SPDX-License-Identifier: Apache-2.0
/*
 * restores/controller.c - the WorkloadRestore reconciler.
 *
 * After a cache change or a completed action, it reads all related objects from the API server.
 * It then writes the status if that changed, and otherwise takes one action.
 *
 * A restore deletes data irreversibly, so no decision is based on a cache, which may be stale.
 * The caches only trigger reads.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "kube/response_status.h"
#include "restores/backup.h"
#include "restores/definition.h"
#include "restores/metadata_loss.h"
#include "restores/mixed_ages.h"
#include "restores/objects.h"
#include "restores/old_volumes.h"
#include "restores/repeats.h"
#include "restores/restores.h"
#include "runtime/condition.h"
#include "runtime/frame/health.h"
#include "runtime/frame/restored_objects.h"
#include "runtime/process/runtime.h"
#include "runtime/progress_state.h"
#include "shared/volumes/node_selection.h"
#include "workloads/fence.h"
#include "workloads/field_managers.h"
#include "workloads/paused_copy.h"
#include "workloads/readiness.h"
#include "workloads/restart_trial.h"
#include "workloads/turns.h"

/*
 * Workloads are not watched, so a waiting restore polls its target with exponential backoff.
 * Most changes are noticed sooner through the pods.
 */
#define TARGET_FIRST_MS 2000
#define TARGET_LAST_MS  120000
/* The interval at which a move that waits for a check reads everything again. */
#define CHECKS_MS 5000
/* The retry delay after a conflict with a concurrent change. */
#define CONFLICT_RETRY_MS 1000
/*
 * The interval between attempts to stop a workload that keeps being restarted, once the restore
 * is too far along to be cancelled.
 */
#define STOP_AGAIN_MS 60000
/* How long a new restore waits for a RoleBinding that is applied together with it. */
#define ROLE_WAIT_S 20
/* How long a move waits for its checks while none of its pods is stopped. */
#define MOVE_WAIT_MS 1800000

enum restore_step { WOKEN, READ_NAMESPACE, READ_REFERENCED, READ_TARGET, ACTED };

struct restore_context {
    struct dc_family *finished;
};

struct restore_state {
    /* The results of the first round of reads, kept during the second. */
    struct dc_wr_related related;
    struct dc_wr_memory memory;
    struct dc_fence fence;
    struct dc_restart_trial trial;
    enum dc_wr_action action; /* The action in progress. */
    size_t n_surplus;         /* The result of dc_wr_add_requests() for `action`. */
    uint64_t stopped_ms;      /* When the workload was last stopped. */
    unsigned releases;        /* How often dc_wr_release_fields() has added requests. */
    int64_t grace_s;          /* How long the pods may take to terminate. */
    /*
     * Hashes of the cached objects at the start of the last read, and of the workload that was
     * read.
     */
    uint64_t cached, target;
    bool waits; /* The last read found nothing to do. */
    bool awaits_checks;
    /*
     * The polling interval for the workload (0 disables polling), and the time of the next
     * poll.
     */
    uint64_t target_ms, target_due_ms;
};

/* --- When to read --- */

static void begin_read(const json_t *restore, uint64_t cached, struct restore_state *s,
                       struct dc_outcome *out)
{
    s->cached = cached;
    s->waits = false;
    out->step = READ_NAMESPACE;
    out->tolerates_4xx = true;
    dc_wr_read_namespace(out, restore);
}

/* A move also waits for objects that are not watched, such as a PodDisruptionBudget. */
static void watch_target(const struct dc_view *v, const json_t *restore,
                         struct restore_state *s, struct dc_outcome *out)
{
    enum dc_kube_kind kind = DC_KUBE_STATEFULSET;

    if (s->target_ms == 0 || !(s->awaits_checks || dc_wr_get_workload_kind(restore, &kind)))
        return;
    if (v->now_ms < s->target_due_ms) {
        dc_wake_in(out, s->target_due_ms - v->now_ms);
        return;
    }
    if (s->awaits_checks) {
        begin_read(restore, s->cached, s, out);
        return;
    }
    s->target_ms = DC_MIN(2 * s->target_ms, (uint64_t)TARGET_LAST_MS);
    s->target_due_ms = v->now_ms + s->target_ms;
    out->step = READ_TARGET;
    dc_read(out, kind, dc_namespace(restore),
            dc_json_text_or_empty(restore, "spec.target.name"));
}

static const char *get_warning_reason(const json_t *before)
{
    /* Only the warning about a copied VM is in the initial status. */
    return dc_json_at(before, "phase") ? "MoveReverted" : "StateNotCopied";
}

/* --- The status --- */

static void set_status(const struct dc_view *v, const json_t *restore, json_t *status,
                       struct dc_outcome *out)
{
    const struct restore_context *c = v->context;
    const json_t *before = json_object_get(restore, "status");
    const json_t *was = dc_json_status_condition(before, "Complete");
    const json_t *is = dc_json_status_condition(status, "Complete");
    const char *reason = dc_json_text_or_empty(is, "reason");
    const char *phase = dc_json_text_or_empty(status, "phase");
    const bool failed = dc_wr_parse_phase(phase) == DC_WR_FAILED;
    char event[DC_KUBE_EVENT_REASON];

    dc_set_status(out, status);
    if (json_object_get(status, "claimsNotRestored") &&
        !json_object_get(before, "claimsNotRestored"))
        dc_add_event(out, DC_KUBE_WARNING, "ClaimsNotRestored",
                     "the workload has PVCs that are not in the snapshot and are left "
                     "unchanged; see status.claimsNotRestored");
    if (json_object_get(status, "sourceLosses") && !json_object_get(before, "sourceLosses"))
        dc_add_event(out, DC_KUBE_WARNING, "SourceDegraded",
                     "the snapshot or backup is Degraded; see status.sourceLosses");
    if (dc_json_str(status, "warning") && !dc_json_str(before, "warning"))
        dc_add_event(out, DC_KUBE_WARNING, get_warning_reason(before), "%s",
                     dc_json_str(status, "warning"));
    if (dc_json_str(status, "undo.message") && !dc_json_str(before, "undo.message"))
        dc_add_event(out, DC_KUBE_WARNING, "UndoSkipped",
                     "the restore continues, but only an administrator can undo it: %s",
                     dc_json_str(status, "undo.message"));
    if (dc_json_text_is(was, "reason", reason) && dc_json_text_is(before, "phase", phase))
        return;
    (void)snprintf(event, sizeof event, "%s%s", failed ? "" : "Restore", reason);
    dc_add_event(
        out, failed || strcmp(reason, "CopyStalled") == 0 ? DC_KUBE_WARNING : DC_KUBE_NORMAL,
        event, "%s", dc_json_text_or_empty(is, "message"));
    if (failed || dc_wr_parse_phase(phase) == DC_WR_SUCCEEDED)
        out->status_counter = dc_series_of(c->finished, failed ? "failed" : "succeeded");
}

/* --- Acting on the objects that were read --- */

/* Reports that a restore has not begun, because it does not know the backup's contents. */
static void await_listing(const struct dc_view *v, const json_t *restore, const char *error,
                          struct restore_state *s, struct dc_outcome *out)
{
    dc_autojson json_t *status = json_deep_copy(json_object_get(restore, "status"));
    char message[DC_WS_TEXT_SIZE];

    (void)snprintf(message, sizeof message, "reading the list of volumes in backup %s%s%s",
                   dc_json_str(restore, "spec.backup.name"), error ? "; retrying: " : "",
                   error ? error : "");
    if (!status)
        status = json_object();
    out->incomplete |=
        !dc_condition_put(status, "Complete", "False", "Copying", message, v->now);
    if (dc_status_is_stored(restore, status))
        s->waits = true;
    else
        set_status(v, restore, dc_steal(status), out);
}

/* Creates the listing, or sets the refusal if the API server has rejected it for good. */
static void create_listing(const json_t *restore, const struct dc_wr_findings *f,
                           struct restore_state *s, struct dc_ws_refusal *r,
                           struct dc_outcome *out)
{
    const struct dc_wr_memory *m = &s->memory;

    if (m->role == DC_WR_ROLE_MISSING) {
        (void)dc_ws_refuse(r, "PermissionDenied", DC_WR_NOTHING_CHANGED "%s", m->refusal);
    } else if (m->role == DC_WR_ROLE_UNKNOWN && m->verdict != DC_WR_UNTRIED) {
        (void)dc_ws_refuse(r, "Refused", DC_WR_NOTHING_CHANGED "%s", m->refusal);
    } else {
        s->action = DC_WR_BEGIN;
        out->step = ACTED;
        dc_create(out, DC_KUBE_IMPORT, dc_wr_build_listing(restore, f));
    }
}

static void begin_restore(struct dc_view *v, const json_t *restore,
                          const struct dc_wr_related *related, struct restore_state *s,
                          struct dc_outcome *out)
{
    const bool is_move = dc_json_at(restore, "spec.move") != NULL;
    const struct dc_wr_findings f = {
        .snapshot = related->snapshot,
        .workload = related->workload,
        .claims = related->claims,
        .pods = related->pods,
        .missing = related->missing_references,
        .restores = related->restores,
        .data_volumes = related->data_volumes,
        .imports = related->imports,
        .exports = related->exports,
        .stateful_sets = related->stateful_sets,
        .deployments = related->deployments,
        .volumes = related->volumes,
        .classes = dc_view_all(v, DC_KUBE_STORAGECLASS),
        .csi_drivers = dc_view_all(v, DC_KUBE_CSIDRIVER),
        .nodes = is_move ? dc_view_all(v, DC_KUBE_NODE) : NULL,
        .csi_nodes = is_move ? dc_view_all(v, DC_KUBE_CSINODE) : NULL,
        .services = related->services,
        .network_policies = related->network_policies,
        .lacks_network_objects = !related->services || !related->network_policies,
        .lacks_fence_policy = !related->has_fence_policy,
    };
    struct dc_ws_refusal refusal = {0};
    const enum dc_wr_listing listing =
        dc_json_at(restore, "spec.backup")
            ? dc_wr_check_listing(restore, &f, s->memory.has_stuck_copy, &refusal)
            : DC_WR_LISTING_READY;
    json_t *status = NULL;

    s->memory.was_begun_here = true;
    if (listing == DC_WR_LISTING_MISSING)
        create_listing(restore, &f, s, &refusal, out);
    else if (listing == DC_WR_LISTING_AWAITED)
        await_listing(v, restore,
                      dc_wr_get_listing_error(dc_wr_find_listing(restore, f.imports)), s, out);
    else if (listing == DC_WR_LISTING_READY)
        status = dc_wr_build_initial_status(restore, &f, v->now, &refusal);
    if (status || refusal.reason)
        set_status(v, restore, dc_wr_finish_initial_status(status, &refusal, v->now), out);
    else if (listing == DC_WR_LISTING_READY || listing == DC_WR_LISTING_REFUSED)
        out->incomplete = true;
}

static void begin_wait(const struct dc_view *v, const struct dc_wr_observation *seen,
                       const struct dc_wr_plan *plan, struct restore_state *s)
{
    /* The results of earlier requests, including a dry run, are stale after a wait. */
    s->memory.verdict = DC_WR_UNTRIED;
    s->memory.refusal[0] = '\0';
    s->waits = true;
    s->target = dc_wr_hash_version(0, seen->workload);
    s->awaits_checks = seen->observed.is_move && seen->observed.checks.result == DC_STOP_WAIT;
    s->target_ms = !plan->polls ? 0 : s->awaits_checks ? CHECKS_MS : TARGET_FIRST_MS;
    s->target_due_ms = v->now_ms + s->target_ms;
}

/*
 * Plans the next step. An action is taken only if the status was already stored when the read
 * began; the locking described in workloads/lock.h depends on this.
 */
static void continue_restore(struct dc_view *v, const json_t *restore,
                             const struct dc_wr_related *related, struct restore_state *s,
                             struct dc_outcome *out)
{
    DC_AUTO(dc_wr_observation_done) struct dc_wr_observation seen;
    struct dc_wr_plan plan;

    dc_wr_observe(restore, related, &s->memory, &seen);
    seen.view = v;
    out->incomplete |= !dc_wr_check_swap(&seen) || !dc_wr_check_ages(&seen);
    dc_wr_check_metadata_loss(&seen);
    dc_restart_trial_judge(&s->trial, &seen.observed.checks);
    if (s->fence.problem[0])
        (void)dc_ws_refuse(&seen.observed.objection, "Refused", "%s", s->fence.problem);
    if (!seen.observed.stopped)
        s->memory.stops = 0;
    dc_wr_plan_next(&seen.observed, &plan);
    if (!dc_restart_trial_permits(&seen.stop, plan.fenced && !seen.observed.fenced, &s->trial,
                                  out))
        return;
    if (s->releases < DC_FIELD_RELEASES_MAX)
        dc_wr_release_fields(out, &seen, &plan);
    if (out->n_requests > 0) {
        s->releases++;
        return;
    }
    s->releases = 0;
    s->grace_s = seen.observed.state.grace_s;
    if (s->memory.has_stuck_copy && strcmp(plan.reason, "Copying") == 0)
        plan.reason = "CopyStalled";

    dc_autojson json_t *status = dc_wr_build_status(&seen, &plan, v->now);
    dc_turn_set_queued(status, plan.queued, v->wall_ms);
    if (!dc_status_is_stored(restore, status)) {
        out->is_failing = s->memory.verdict == DC_WR_DENIED;
        set_status(v, restore, dc_steal(status), out);
    } else if (plan.action == DC_WR_ADD_FINALIZER || plan.action == DC_WR_REMOVE_FINALIZER) {
        out->finalizer =
            plan.action == DC_WR_ADD_FINALIZER ? DC_FINALIZER_ADD : DC_FINALIZER_REMOVE;
    } else if (plan.action == DC_WR_NO_ACTION) {
        begin_wait(v, &seen, &plan, s);
    } else {
        s->action = plan.action;
        s->n_surplus = dc_wr_add_requests(out, &seen, &plan);
        out->step = ACTED;
        out->tolerates_4xx = plan.action == DC_WR_DRY_RUN;
        if (out->n_requests == 0 && plan.action == DC_WR_DRY_RUN)
            s->memory.verdict = DC_WR_PASSED;
        if (out->n_requests == 0)
            dc_wake_in(out, CONFLICT_RETRY_MS);
    }
}

/* Returns the PV that the populator has provisioned for a copy and not yet bound, or NULL. */
static const json_t *find_pending_volume(struct dc_view *v, const char *ns, const char *copy)
{
    char name[DC_TEMPORARY_PVC_NAME_SIZE];
    const json_t *holder =
        dc_view_get(v, DC_KUBE_PVC, v->config->volumes_ns,
                    dc_temporary_pvc_name(dc_uid(dc_view_get(v, DC_KUBE_PVC, ns, copy)), name));

    return dc_view_get(v, DC_KUBE_PV, NULL, dc_json_str(holder, "spec.volumeName"));
}

static void add_cached_objects(struct dc_view *v, const json_t *restore,
                               struct dc_wr_related *related)
{
    const json_t *volume;
    size_t i;

    related->pending_volumes = json_object();
    json_array_foreach (dc_json_at(restore, "status.volumes"), i, volume) {
        const char *copy = dc_json_text_or_empty(volume, "copyName");
        const json_t *pv = find_pending_volume(v, dc_namespace(restore), copy);

        if (pv)
            (void)dc_json_put(related->pending_volumes, copy, json_pack("O", pv));
    }
    related->classes = dc_view_all(v, DC_KUBE_STORAGECLASS);
    related->csi_drivers = dc_view_all(v, DC_KUBE_CSIDRIVER);
    related->nodes = dc_view_all(v, DC_KUBE_NODE);
    related->copying_snapshot =
        dc_lock_find_cached_conflict(v, restore, DC_KUBE_WORKLOADSNAPSHOT);
}

static void move_related(struct dc_wr_related *to, struct dc_wr_related *from)
{
    dc_wr_related_done(to);
    *to = *from;
    *from = (struct dc_wr_related){0};
}

/*
 * Handles the responses to a round of reads. Returns true if `out` is complete, or false if the
 * restore should wait or be read again.
 */
static bool handle_read_responses(struct dc_view *v, const json_t *restore,
                                  struct restore_state *s, struct dc_outcome *out)
{
    DC_AUTO(dc_wr_related_done) struct dc_wr_related related = {0};
    const json_t *listed;

    if (v->step == READ_REFERENCED)
        move_related(&related, &s->related);
    /*
     * After a request with an unknown result, read again. The runtime has already backed off.
     */
    for (size_t i = 0; i < v->n_answers; i++)
        if (v->answers[i].answer == DC_KUBE_UNKNOWN)
            return false;
    if ((v->step == READ_REFERENCED
             ? dc_wr_store_referenced_responses(&related, restore, v, &out->failure)
             : dc_wr_store_namespace_responses(&related, restore, v, &out->failure)) != 0)
        return true;

    /*
     * The cached restore must match the listed one. If the cache is stale, its next update
     * triggers another reconcile.
     */
    listed = dc_wr_find_by_name(related.restores, dc_name(restore));
    if (dc_wr_hash_version(0, listed) != dc_wr_hash_version(0, restore))
        return !dc_kube_is_older_version(dc_json_str(listed, "metadata.resourceVersion"),
                                         dc_json_str(restore, "metadata.resourceVersion"));
    if (v->step == READ_NAMESPACE)
        dc_wr_read_referenced_objects(out, restore, &related);
    if (out->n_requests > 0) {
        move_related(&s->related, &related);
        out->step = READ_REFERENCED;
        out->tolerates_4xx = true;
    } else if (dc_json_at(restore, "status.phase")) {
        add_cached_objects(v, restore, &related);
        continue_restore(v, restore, &related, s, out);
    } else {
        begin_restore(v, restore, &related, s, out);
    }
    return !s->waits;
}

/* --- Handling the responses to an action --- */

/*
 * Returns true if the request lost a race, so that reading again is enough. A 404 without an
 * object name is different: it means that the kind is not installed. So is the 429 with which a
 * budget or a webhook refuses an eviction.
 */
static bool has_lost_race(const struct dc_answer *reply)
{
    return reply->answer == DC_KUBE_EXISTS ||
           (reply->answer == DC_KUBE_CONFLICT && dc_json_int(reply->body, "code") != 429) ||
           (reply->answer == DC_KUBE_NOT_FOUND && dc_json_str(reply->body, "details.name"));
}

/*
 * Returns true if the response counts as success. A `surplus` dry-run request may exceed the
 * quota. workloads/stop_checks.c computes whether the real request will.
 */
static bool is_accepted(const struct restore_state *s, const struct dc_answer *reply,
                        bool surplus)
{
    /* Not our text: the API server's quota plugin has no reason of its own. */
    if (reply->answer == DC_KUBE_DENIED)
        return surplus &&
               strstr(dc_json_text_or_empty(reply->body, "message"), "exceeded quota");
    return reply->answer == DC_KUBE_DONE ||
           (reply->answer == DC_KUBE_EXISTS && s->action == DC_WR_DRY_RUN);
}

/* Records a failed request for the status message. The log has the untruncated error. */
static void record_rejection(struct dc_view *v, struct dc_wr_memory *m,
                             const struct dc_answer *reply)
{
    if (reply->answer == DC_KUBE_INVALID)
        m->verdict = DC_WR_INVALID;
    else if (reply->answer == DC_KUBE_DENIED || reply->answer == DC_KUBE_NOT_FOUND)
        m->verdict = DC_WR_DENIED;
    if (reply->answer == DC_KUBE_DENIED && dc_kube_status_is_rbac_denial(reply->body)) {
        const json_t *restore = dc_view_by_uid(v, DC_KUBE_WORKLOADRESTORE, v->key);
        const char *start = dc_json_at(restore, "status.startTime")
                                ? "status.startTime"
                                : "metadata.creationTimestamp";

        m->role = v->wall_ms / 1000 < dc_time_s(restore, start) + ROLE_WAIT_S
                      ? DC_WR_ROLE_AWAITED
                      : DC_WR_ROLE_MISSING;
        (void)snprintf(m->refusal, sizeof m->refusal,
                       "Decant lacks permissions in this namespace. To grant them, run: "
                       "kubectl create rolebinding decant-restores -n %s "
                       "--clusterrole=decant-restores --serviceaccount=%s:decant-controller",
                       dc_namespace(restore), v->config->ns);
    } else if (m->role == DC_WR_ROLE_UNKNOWN) {
        (void)snprintf(m->refusal, sizeof m->refusal, "latest error: %s", reply->err.msg);
    }
}

static void record_success(const struct dc_view *v, struct restore_state *s)
{
    if (s->action == DC_WR_DRY_RUN) {
        s->memory.verdict = DC_WR_PASSED;
    } else if (s->action == DC_WR_STOP) {
        s->memory.stops++;
        s->stopped_ms = v->now_ms;
    } else if (s->action == DC_WR_UPDATE_WORKLOAD || s->action == DC_WR_CREATE_WORKLOAD) {
        s->memory.updated = true;
    }
}

/*
 * Records a rejected request for the undo snapshot separately, because it need not fail the
 * restore.
 */
static void record_undo_response(struct dc_view *v, struct dc_wr_memory *m)
{
    const struct dc_answer *reply = v->answers;

    if (reply->answer == DC_KUBE_DENIED || reply->answer == DC_KUBE_INVALID)
        (void)snprintf(m->undo_refusal, sizeof m->undo_refusal, "%s", reply->err.msg);
    else if (reply->answer == DC_KUBE_UNKNOWN)
        record_rejection(v, m, reply);
}

/*
 * Records the responses to an action. Returns true if the restore must wait before it retries.
 * Only a rejected dry run needs this; the runtime has already backed off after other failures.
 */
static bool record_responses(struct dc_view *v, struct restore_state *s, struct dc_outcome *out)
{
    const struct dc_answer *failed = NULL;
    bool done = true;

    s->memory.refusal[0] = '\0';
    s->memory.verdict = DC_WR_UNTRIED;
    s->memory.role = DC_WR_ROLE_UNKNOWN;
    if (s->action == DC_WR_TAKE_UNDO || s->action == DC_WR_DROP_UNDO) {
        record_undo_response(v, &s->memory);
        return false;
    }
    for (size_t i = 0; i < v->n_answers && s->memory.verdict != DC_WR_INVALID; i++) {
        if (is_accepted(s, &v->answers[i], v->n_answers - i <= s->n_surplus))
            continue;
        done = false;
        if (!has_lost_race(&v->answers[i])) {
            failed = &v->answers[i];
            record_rejection(v, &s->memory, failed);
        }
    }
    if (done)
        record_success(v, s);
    if (done || s->action != DC_WR_DRY_RUN || (failed && failed->answer == DC_KUBE_UNKNOWN))
        return false;
    if (failed)
        out->failure = failed->err;
    else
        dc_wake_in(out, CONFLICT_RETRY_MS);
    return true;
}

/* --- The reconciler --- */

static bool is_restore_active(const struct dc_runtime_config *config, const json_t *restore)
{
    (void)config;
    return dc_wr_is_active(restore);
}

/* A restore is stuck for as long as its listing or one of its temporary PVCs is. */
static void watch_stuck_copies(struct dc_view *v, const json_t *restore,
                               struct restore_state *s, struct dc_outcome *out)
{
    bool is_stuck = dc_wr_get_listing_error(dc_wr_get_cached_listing(v, restore)) &&
                    dc_is_overdue(out, v, "backup", DC_STUCK_MS);
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(restore, "status.volumes"), i, volume) {
        const json_t *population = dc_view_get(v, DC_KUBE_POPULATION, dc_namespace(restore),
                                               dc_json_str(volume, "copyName"));
        const struct dc_activity a = dc_activity_of(population);
        const int64_t limit_ms = dc_copy_get_failure_limit_ms(restore, population);

        if (dc_state_at(&a, v->wall_ms, limit_ms) == DC_STATE_STUCK)
            is_stuck = true;
        else if (a.failing_ms > 0)
            dc_wake_in(out, (uint64_t)(a.failing_ms + limit_ms - v->wall_ms));
    }
    if (is_stuck != s->memory.has_stuck_copy)
        s->waits = false;
    s->memory.has_stuck_copy = is_stuck;
}

static bool has_reason(const json_t *restore, const char *reason)
{
    return dc_json_find(dc_json_at(restore, "status.conditions"), "reason", reason) != NULL;
}

/* Returns 0 while the restore makes progress, or waits for a person without a fence (I16). */
static uint64_t get_wait_limit_ms(const json_t *restore, const struct dc_wr_memory *m)
{
    const bool is_in_use = has_reason(restore, "InUse");

    if (dc_json_bool(restore, "status.stopped") || dc_stop_is_held(restore))
        return is_in_use || has_reason(restore, "Stopping") || m->refusal[0] ? DC_STUCK_MS : 0;
    return is_in_use && dc_json_at(restore, "spec.move") ? MOVE_WAIT_MS : 0;
}

static void watch_deadline(const struct dc_view *v, const json_t *restore,
                           struct restore_state *s, struct dc_outcome *out)
{
    const uint64_t limit_ms = get_wait_limit_ms(restore, &s->memory);
    const bool is_overdue =
        limit_ms > 0 && dc_is_overdue(out, v, "stop", limit_ms + (uint64_t)s->grace_s * 1000);

    if (is_overdue != s->memory.is_overdue)
        s->waits = false;
    s->memory.is_overdue = is_overdue;
}

static void reconcile_restore(struct dc_view *v, const json_t *restore, void *state,
                              struct dc_outcome *out)
{
    const uint64_t cached = dc_wr_hash_caches(v, restore);
    struct restore_state *s = state;

    watch_stuck_copies(v, restore, s, out);
    watch_deadline(v, restore, s, out);
    if (dc_json_bool(restore, "status.replacing") && s->memory.stops >= DC_WR_STOPS_MAX &&
        v->now_ms - s->stopped_ms > STOP_AGAIN_MS) {
        s->memory.stops = DC_WR_STOPS_MAX - 1;
        s->waits = false;
    }
    if (v->step == READ_TARGET &&
        s->target != dc_wr_hash_version(
                         0, v->answers[0].answer == DC_KUBE_DONE ? v->answers[0].body : NULL))
        s->waits = false;
    if (v->step == ACTED && record_responses(v, s, out))
        return;
    dc_restart_trial_record(v, &s->trial);
    if (!dc_fence_sync(v, restore, &s->fence, out)) {
        s->waits = false;
        return;
    }
    if ((v->step == READ_NAMESPACE || v->step == READ_REFERENCED) &&
        handle_read_responses(v, restore, s, out))
        return;
    if (s->waits && s->cached == cached)
        watch_target(v, restore, s, out);
    else
        begin_read(restore, cached, s, out);
}

static void clear_state(void *context, void *state)
{
    (void)context;
    dc_wr_related_done(&((struct restore_state *)state)->related);
}

static int open_context(void *context, struct dc_work *work, const void *settings,
                        struct dc_err *err)
{
    static const struct dc_metric finished = {
        .name = "decant_controller_restores_total",
        .help = "Restores of workloads that were completed, or were refused or failed.",
        .kind = DC_METRIC_COUNTER,
        .labels = {"result"},
    };
    struct restore_context *c = context;

    (void)settings;
    if (dc_metrics_add(dc_work_runtime(work)->metrics->all, &finished, &c->finished, err) != 0)
        return -1;
    (void)dc_series_of(c->finished, "succeeded"); /* Export both series with the value 0. */
    (void)dc_series_of(c->finished, "failed");
    return 0;
}

static const struct dc_reconciler restores = {
    .kind = DC_KUBE_WORKLOADRESTORE,
    .selects = is_restore_active,
    .finalizer = DC_WR_FINALIZER,
    .log_key = "restore",
    .failure_event = "RequestFailed",
    .state_size = sizeof(struct restore_state),
    .clear = clear_state,
    .reconcile = reconcile_restore,
};

static bool needs_health_refresh(const struct dc_runtime_config *config, const json_t *restore)
{
    (void)config;
    return dc_json_at(restore, "status.phase") &&
           dc_health_is_stale(DC_KUBE_WORKLOADRESTORE, restore);
}

static const struct dc_reconciler health = {
    .kind = DC_KUBE_WORKLOADRESTORE,
    .selects = needs_health_refresh,
    .log_key = "restore",
    .reconcile = dc_health_refresh,
};

static const struct dc_reconciler *const reconcilers[] = {&restores,
                                                          &health,
                                                          &dc_wr_listing_reconciler,
                                                          &dc_wr_applied_manifest_reconciler,
                                                          &dc_wr_protected_owners_reconciler,
                                                          &dc_wr_earlier_restore_reconciler,
                                                          &dc_wr_undo_snapshot_reconciler,
                                                          &dc_fence_namespace_reconciler,
                                                          &dc_wr_abandoned_volume_reconciler,
                                                          &dc_wr_backup_exclusion_reconciler,
                                                          &dc_wr_unpin_reconciler,
                                                          &dc_restore_readiness_reconciler,
                                                          &dc_restore_guard};
static const struct dc_watch watches[] = {
    {.kind = DC_KUBE_WORKLOADSNAPSHOT},
    {.kind = DC_KUBE_PVC},
    {.kind = DC_KUBE_PV},
    {.kind = DC_KUBE_NAMESPACE},
    {.kind = DC_KUBE_STORAGECLASS},
    {.kind = DC_KUBE_POD},
    {.kind = DC_KUBE_CLONE},
    {.kind = DC_KUBE_DATASOURCE},
    {.kind = DC_KUBE_IMPORT},
    {.kind = DC_KUBE_VOLUMEEXPORT},
    {.kind = DC_KUBE_NODE, .matters = dc_node_change_is_relevant},
    {.kind = DC_KUBE_CSINODE},
    {.kind = DC_KUBE_POPULATION},
    {.kind = DC_KUBE_DATAVOLUME},
    {.kind = DC_KUBE_SNAPSHOTCONTENT},
    {.kind = DC_KUBE_SNAPSHOT},
    {.kind = DC_KUBE_CSIDRIVER},
    {.kind = DC_KUBE_RESOURCEQUOTA, .sync_optional = true},
};
static const enum dc_kube_kind kinds[] = {DC_KUBE_WORKLOADRESTORE, DC_KUBE_WORKLOADSNAPSHOT,
                                          DC_KUBE_CLONE};

const struct dc_controller dc_restores_controller = {
    .name = "restores",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_WORKLOADRESTORE,
    .reconcilers = reconcilers,
    .n_reconcilers = DC_LEN(reconcilers),
    .watches = watches,
    .n_watches = DC_LEN(watches),
    .context_size = sizeof(struct restore_context),
    .open = open_context,
};
