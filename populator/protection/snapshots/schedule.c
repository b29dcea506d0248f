// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/schedule.c - reconciles a WorkloadSnapshot that has a schedule. It observes the
 * schedule's snapshots and their readers, and applies the plan from schedule_plan.c. Field
 * names are defined in deploy/crds.
 */
#include "snapshots/controller.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "runtime/frame/restored_objects.h"
#include "schedules/live_backup.h"
#include "schedules/pvc_outcome.h"
#include "schedules/scheduled_snapshot.h"
#include "shared/volumes/upgrade_exception.h"
#include "snapshots/expiry.h"
#include "snapshots/loss_policy.h"
#include "snapshots/schedule_check.h"
#include "snapshots/schedule_plan.h"
#include "snapshots/snapshot_limit.h"
#include "snapshots/tracking_bases.h"
#include "snapshots/uncaptured_pvcs.h"
#include "workloads/groups.h"

/* Values of view->step. */
enum { RECORDING_BASE = DC_WS_READING_VOLUMES + 1, STARTING, REMOVING };

struct schedule_state {
    struct dc_ws_check check;
    /* The due time and name of the snapshot that is being started. */
    int64_t due_s;
    char starting[DC_SCHEDULED_NAME_SIZE];
    /* The API server's error for the starting snapshot, or "". */
    char refusal[DC_WS_TEXT_SIZE];
    char removing[DC_SCHEDULED_NAME_SIZE]; /* The last snapshot that we tried to delete. */
    char refused[DC_SCHEDULED_NAME_SIZE];  /* The last snapshot whose deletion was rejected. */
    /* The first snapshot whose deletion was rejected, and the error. */
    char undeleted[DC_SCHEDULED_NAME_SIZE], why_undeleted[DC_WS_TEXT_SIZE];
    bool is_default_limit_confirmed;
};

/* --- The snapshot that is starting --- */

static const json_t *get_snapshot_by_name(struct dc_view *v, const json_t *schedule,
                                          const char *name)
{
    return dc_view_get(v, DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(schedule), name);
}

/* Returns the backupRequest for which the named snapshot is taken, or NULL. */
static const char *find_request(const json_t *schedule, const char *name)
{
    return dc_json_text_is(schedule, "status.lastRequest.snapshotName", name)
               ? dc_json_str(schedule, "status.lastRequest.name")
               : NULL;
}

/*
 * An older CRD prunes both startingSnapshot and adoptedUntil from the status. In that case, use
 * the name kept in memory.
 */
static enum dc_ws_starting observe_starting_snapshot(struct dc_view *v,
                                                     struct schedule_state *m,
                                                     const json_t *schedule, int64_t last_s)
{
    if (!dc_json_at(schedule, "status.phase") || dc_json_str(schedule, "status.adoptedUntil") ||
        m->due_s != last_s)
        (void)snprintf(m->starting, sizeof m->starting, "%s",
                       dc_json_text_or_empty(schedule, "status.startingSnapshot"));
    if (!m->starting[0])
        return DC_WS_STARTING_NONE;
    const json_t *snapshot = get_snapshot_by_name(v, schedule, m->starting);
    if (!snapshot)
        return DC_WS_STARTING_ABSENT;
    return dc_scheduled_lacks_membership(schedule, snapshot,
                                         find_request(schedule, m->starting))
               ? DC_WS_STARTING_UNMARKED
               : DC_WS_STARTING_NONE;
}

/* Names the snapshot after its due time. If that name exists, tries the following seconds. */
static void choose_name(struct dc_view *v, struct schedule_state *m, const json_t *schedule,
                        int64_t due_s)
{
    m->due_s = due_s;
    while (get_snapshot_by_name(v, schedule,
                                dc_scheduled_name(dc_name(schedule), due_s, m->starting)))
        due_s++;
}

json_t *dc_ws_build_scheduled_snapshot(const json_t *schedule, const char *name)
{
    static const char *const own[] = {"schedule",          "timeZone",  "suspend",
                                      "snapshotsToKeep",   "retention", "backupRequest",
                                      "lastCopyTTLSeconds"};
    dc_autojson json_t *spec = json_deep_copy(json_object_get(schedule, "spec"));
    char label[DC_LABEL_SIZE];

    for (size_t i = 0; i < DC_LEN(own); i++)
        (void)json_object_del(spec, own[i]); /* May be absent. */
    json_t *metadata =
        json_pack("{ss ss s{ss}}", "name", name, "namespace", dc_namespace(schedule), "labels",
                  DC_LABEL_SCHEDULE, dc_label_value(dc_name(schedule), label));

    return dc_assemble_object(DC_KUBE_WORKLOADSNAPSHOT, metadata, dc_steal(spec));
}

/* `place` is a {uid, number} as in status.schedule. Returns 0 if it is another schedule's. */
static json_int_t get_number(const json_t *schedule, const json_t *place)
{
    return dc_json_text_is(place, "uid", dc_uid(schedule)) ? dc_json_int(place, "number") : 0;
}

/*
 * Exports remember the numbers of deleted snapshots, and would take a new snapshot with such a
 * number for one that they have stored or abandoned.
 */
static json_int_t choose_number(struct dc_view *v, const json_t *schedule,
                                const json_t *members)
{
    const json_t *exports = dc_ws_list_exports_of(v, dc_namespace(schedule), dc_name(schedule));
    const json_t *last = json_array_get(members, json_array_size(members) - 1);
    json_int_t used = dc_json_int(last, "status.schedule.number");
    const json_t *export, *backup;
    size_t i, j;

    json_array_foreach (exports, i, export) {
        used = DC_MAX(used, get_number(schedule, dc_json_at(export, "status.givenUp")));
        used =
            DC_MAX(used, get_number(schedule, dc_json_at(export, "status.storing.schedule")));
        json_array_foreach (dc_json_at(export, "status.snapshots"), j, backup)
            used = DC_MAX(used, get_number(schedule, dc_json_at(backup, "schedule")));
    }
    return used + 1;
}

/*
 * Records the schedule in the snapshot's status.schedule. The snapshot's own reconciler may be
 * writing its initial status at the same time.
 */
static void record_membership(const json_t *schedule, json_int_t number, const json_t *snapshot,
                              struct dc_outcome *out)
{
    const bool has_status = json_object_get(snapshot, "status") != NULL;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_JSON_PATCH,
        .ref = {DC_KUBE_WORKLOADSNAPSHOT, dc_namespace(snapshot), dc_name(snapshot), "status"}};
    DC_AUTO(dc_kube_patch_done) struct dc_kube_patch p = dc_kube_patch();
    json_t *body = NULL;

    dc_kube_patch_test_identity(&p, snapshot, !has_status);
    if (!has_status)
        dc_kube_patch_add(&p, json_object(), "status");
    dc_kube_patch_add(&p,
                      json_pack("{ss sI ss*}", "uid", dc_uid(schedule), "number", number,
                                "request", find_request(schedule, dc_name(snapshot))),
                      "status", "schedule");
    if (dc_kube_patch_take(&p, &body, &out->failure) == 0)
        dc_add_request(out, &request, body);
}

/*
 * Records the last response. A failed deletion clears the creation error, so that creation is
 * retried next.
 */
static void record_response(const struct dc_view *v, struct schedule_state *m)
{
    if (v->n_answers == 0 || v->step < STARTING)
        return;
    const enum dc_kube_answer a = v->answers[0].answer;
    const bool is_done = a == DC_KUBE_DONE || a == DC_KUBE_EXISTS || a == DC_KUBE_CONFLICT;
    if (v->step == STARTING)
        (void)snprintf(m->refusal, sizeof m->refusal, "%s",
                       is_done ? "" : v->answers[0].err.msg);
    else if (!is_done && a != DC_KUBE_NOT_FOUND)
        m->refusal[0] = '\0';
}

/* --- Rejected deletions --- */

static void record_rejected_deletion(const struct dc_view *v, struct schedule_state *m)
{
    if (v->n_answers == 0 || v->step != REMOVING || !dc_is_refusal(v, v->answers))
        return;
    memcpy(m->refused, m->removing, sizeof m->refused);
    if (m->undeleted[0])
        return;
    memcpy(m->undeleted, m->removing, sizeof m->undeleted);
    (void)snprintf(m->why_undeleted, sizeof m->why_undeleted, "%s", v->answers[0].err.msg);
}

/*
 * Keeps reporting the same undeletable snapshot until it is gone, so that the status does not
 * change with every attempt.
 */
static void observe_undeletable_snapshot(struct schedule_state *m, struct dc_ws_member *taken,
                                         struct dc_ws_scheduled *o)
{
    bool was_tried = false;

    for (size_t i = o->n_taken; i-- > 0;) {
        was_tried |= strcmp(taken[i].name, m->refused) == 0;
        taken[i].was_tried = was_tried;
        if (strcmp(taken[i].name, m->undeleted) == 0 && !taken[i].held)
            o->undeleted = m->undeleted;
    }
    o->why_undeleted = m->why_undeleted;
    if (!o->undeleted)
        m->undeleted[0] = '\0';
}

/* --- On-demand snapshots --- */

/* Returns spec.backupRequest if the status does not record it yet, or NULL. */
static const char *find_new_request(const json_t *schedule)
{
    const char *request = dc_json_str(schedule, "spec.backupRequest");

    return request && !dc_json_text_is(schedule, "status.lastRequest.name", request) ? request
                                                                                     : NULL;
}

/*
 * The backupRequest of a restored schedule is stale, and its PVCs may not have their data yet.
 * `backups recover` creates schedules suspended.
 */
static bool may_be_from_backup(const json_t *schedule)
{
    if (!dc_json_at(schedule, "status.phase") && dc_is_restored_object(schedule))
        return true;
    return dc_json_int(schedule, "metadata.generation") == 1 &&
           dc_json_bool(schedule, "spec.suspend");
}

/*
 * Builds status.lastRequest, or returns NULL if there was no request. `taken` is the name of
 * the snapshot being started, or NULL.
 */
static json_t *make_request(const json_t *schedule, const char *taken)
{
    const char *request = find_new_request(schedule);

    if (request && (taken || may_be_from_backup(schedule)))
        return json_pack("{ss ss*}", "name", request, "snapshotName", taken);
    return json_incref(dc_json_at(schedule, "status.lastRequest"));
}

/* --- A namespace without data --- */

static bool is_of_namespace(const json_t *schedule)
{
    const json_t *selector = dc_json_at(schedule, "spec.source.selector");

    return selector && json_object_size(json_object_get(selector, "matchLabels")) == 0 &&
           json_array_size(json_object_get(selector, "matchExpressions")) == 0;
}

/* A schedule that comes from a backup had data in its earlier life. */
static bool had_volumes(struct dc_view *v, const json_t *schedule)
{
    if (dc_json_bool(schedule, "status.hadVolumes") || dc_is_restored_object(schedule) ||
        dc_json_annotation(schedule, DC_ANNOTATION_RECOVERED_FROM))
        return true;
    dc_autojson json_t *earlier = dc_ws_list_earlier_pvcs(v, schedule);

    return json_array_size(earlier) > 0;
}

static bool has_data(struct dc_view *v, const char *ns)
{
    const json_t *claims = dc_view_in_namespace(v, DC_KUBE_PVC, ns), *claim;
    size_t i;

    json_array_foreach (claims, i, claim) {
        const enum dc_pvc_outcome outcome =
            dc_judge_pvc(&(struct dc_pvc_facts){.claim = claim}).outcome;

        if (outcome == DC_PVC_CAPTURED || outcome == DC_PVC_MISSING)
            return true;
    }
    return false;
}

/* --- The status --- */

static bool is_manual(const json_t *schedule)
{
    return dc_json_text_is(schedule, "spec.schedule", DC_SCHEDULE_MANUAL);
}

static json_t *make_status(const json_t *schedule, const json_t *members, const char *starting,
                           const struct dc_ws_schedule_plan *plan)
{
    const bool takes = plan->action == DC_WS_SCHEDULE_TAKE;
    const bool skips = plan->action == DC_WS_SCHEDULE_SKIP;

    return json_pack(
        "{ss sb so* so* ss* so* so so sO* sO* so*}", "phase", "Scheduled", "readyToUse", false,
        "lastRequest", make_request(schedule, takes ? starting : NULL), "lastScheduleTime",
        skips || (takes && plan->is_due)
            ? dc_time_to_json(plan->due_s)
            : json_incref(dc_json_at(schedule, "status.lastScheduleTime")),
        "startingSnapshot", starting[0] ? starting : NULL, "lastSuccessfulTime",
        dc_time_to_json(plan->success_s), "overdueTime", dc_time_to_json(plan->overdue_s),
        "adoptedUntil", dc_time_to_json(dc_scheduled_find_adopted_until(schedule, members)),
        "lastEviction", dc_json_at(schedule, "status.lastEviction"), "skippedUntil",
        dc_json_at(schedule, "status.skippedUntil"), "emptyUntil",
        skips ? dc_time_to_json(plan->due_s)
              : json_incref(dc_json_at(schedule, "status.emptyUntil")));
}

/* Builds status.timing, from the fields that decide when the schedule runs. */
static json_t *make_timing(const json_t *schedule)
{
    return json_pack("{sO sO* sb}", "schedule", dc_json_at(schedule, "spec.schedule"),
                     "timeZone", dc_json_at(schedule, "spec.timeZone"), "suspend",
                     dc_json_bool(schedule, "spec.suspend"));
}

/*
 * An edit can put a run into the past. Catching up would stop the workload at a time that
 * nobody chose, and a schedule that was manual has missed nothing.
 */
static bool should_skip_past_runs(const json_t *schedule)
{
    const json_t *recorded = dc_json_at(schedule, "status.timing");
    dc_autojson json_t *timing = make_timing(schedule);
    const bool would_stop = recorded && !json_equal(recorded, timing) &&
                            dc_snapshot_stops_pods(schedule) &&
                            !dc_json_bool(schedule, "spec.suspend");

    return !is_manual(schedule) && (would_stop || dc_json_bool(schedule, "status.manual"));
}

/*
 * Returns how long a snapshot may take. A rolling one has that time for each of its groups,
 * whose number only the snapshots know.
 */
static int64_t find_allowed_duration(const json_t *schedule, const json_t *members)
{
    const json_t *member;
    int64_t groups = 1;
    size_t i;

    json_array_foreach (dc_json_bool(schedule, "spec.copy.rolling") ? members : NULL, i, member)
        groups = DC_MAX(groups, dc_group_count(json_object_get(member, "status")));
    return groups * (dc_json_int(schedule, "spec.deadlineSeconds") +
                     dc_json_int(schedule, "spec.copy.timeoutSeconds"));
}

/* --- The reconciler --- */

static void report_exceptions(struct dc_view *v, const json_t *schedule, const json_t *members,
                              struct dc_outcome *out)
{
    struct dc_exception_findings findings = {0};

    for (size_t i = json_array_size(members); i-- > 0 && !findings.run;) {
        const json_t *snapshot = json_array_get(members, i);

        if (dc_json_text_is(snapshot, "status.phase", "Succeeded"))
            findings.run = snapshot;
    }
    findings.volumes = dc_json_at(findings.run, "status.volumes");
    /* The PVC that is missing may be the one that needs the exception. */
    if (dc_snapshot_missing_claim(findings.run))
        findings.run = NULL;
    dc_report_upgrade_exceptions(v, schedule, &findings, out);
}

static void report_plan(struct dc_view *v, const json_t *schedule, const json_t *members,
                        struct schedule_state *m, const struct dc_ws_schedule_plan *plan,
                        struct dc_outcome *out)
{
    if (plan->action == DC_WS_SCHEDULE_TAKE)
        choose_name(v, m, schedule, plan->due_s);
    else if (!plan->is_starting)
        m->starting[0] = '\0';
    dc_set_status(out, make_status(schedule, members, m->starting, plan));
    (void)dc_json_put(out->status, "timing", make_timing(schedule));
    if (dc_ws_refuses_losses(v, schedule))
        (void)dc_json_put(out->status, "refusesLosses", json_true());
    if (is_manual(schedule))
        (void)dc_json_put(out->status, "manual", json_true());
    dc_set_condition(out, v, schedule, "Scheduled", plan->condition.is, plan->condition.reason,
                     plan->condition.message);
    report_exceptions(v, schedule, members, out);
    if (plan->action == DC_WS_SCHEDULE_TAKE && find_new_request(schedule))
        dc_add_event(out, DC_KUBE_NORMAL, "BackupRequested", "snapshot %s is taken on request",
                     m->starting);
}

static void report_check(const json_t *schedule, const struct dc_ws_check *check,
                         struct dc_outcome *out)
{
    if (check->problem[0])
        dc_ws_record_losses(out->status, check->losses);
    if (!check->has_result &&
        (!dc_json_at(schedule, "status.phase") || dc_json_at(schedule, "status.losses") ||
         dc_json_bool(schedule, "status.checkingSource")))
        (void)dc_json_put(out->status, "checkingSource", json_true());
}

/* Handles a volume at its snapshot limit. Returns true if the plan's action has to wait. */
static bool handle_snapshot_limit(struct dc_view *v, const json_t *schedule,
                                  const struct dc_ws_scheduled *o, struct schedule_state *m,
                                  enum dc_ws_schedule_action action, struct dc_outcome *out)
{
    const struct dc_ws_limit_check check = {
        .schedule = schedule,
        .taken = o->taken,
        .n_taken = o->n_taken,
        .starting = action == DC_WS_SCHEDULE_CREATE ? m->starting : NULL,
        .is_default_confirmed = &m->is_default_limit_confirmed};

    return (check.starting || action == DC_WS_SCHEDULE_NO_ACTION) &&
           dc_ws_evict_if_at_limit(v, &check, out);
}

static void apply_plan(struct dc_view *v, const json_t *schedule, const json_t *members,
                       struct schedule_state *m, const struct dc_ws_schedule_plan *plan,
                       struct dc_outcome *out)
{
    if (plan->victim)
        (void)snprintf(m->removing, sizeof m->removing, "%s", plan->victim->name);
    out->step = plan->action == DC_WS_SCHEDULE_REMOVE ? REMOVING : STARTING;
    if (plan->action == DC_WS_SCHEDULE_CREATE)
        dc_create(out, DC_KUBE_WORKLOADSNAPSHOT,
                  dc_ws_build_scheduled_snapshot(schedule, m->starting));
    else if (plan->action == DC_WS_SCHEDULE_MARK)
        record_membership(schedule, choose_number(v, schedule, members),
                          get_snapshot_by_name(v, schedule, m->starting), out);
    else if (plan->action == DC_WS_SCHEDULE_REMOVE)
        dc_ws_delete_member(out, schedule, plan->victim->object);
    else if (plan->wake_s != DC_SCHEDULE_NEVER)
        dc_wake_in(out, (uint64_t)DC_MAX(plan->wake_s - v->wall_ms / 1000, 1) * 1000);
}

static void reconcile_schedule(struct dc_view *v, const json_t *schedule, void *state,
                               struct dc_outcome *out)
{
    const json_t *members = dc_scheduled_members(v, schedule);
    dc_autofree struct dc_ws_member *taken = dc_ws_observe_members(v, members);
    const int64_t created_s = dc_time_s(schedule, "metadata.creationTimestamp");
    const bool skips_past_runs = should_skip_past_runs(schedule);
    const int64_t last_s =
        skips_past_runs ? v->wall_ms / 1000 : dc_time_s(schedule, "status.lastScheduleTime");
    struct schedule_state *m = state;
    struct dc_err problem = {0};
    struct dc_ws_scheduled o = {.now_s = v->wall_ms / 1000,
                                .created_s = created_s,
                                .last_s = last_s > 0 ? last_s : created_s,
                                .deadline_s = find_allowed_duration(schedule, members),
                                .problem = problem.msg,
                                .suspended = dc_json_bool(schedule, "spec.suspend"),
                                .taken = taken,
                                .n_taken = json_array_size(members),
                                .keep = dc_schedule_retention(schedule, &o.schedule.zone),
                                .requested =
                                    find_new_request(schedule) && !may_be_from_backup(schedule),
                                .refusal = m->refusal};
    struct dc_ws_schedule_plan plan;

    if (dc_ws_check_continue(v, schedule, &m->check, out))
        return;
    dc_ws_check_follow_spec(schedule, &m->check);
    /* Retention depends on the time zone, so keep all snapshots if the schedule is invalid. */
    if (dc_schedule_read(schedule, o.now_s, &o.schedule, &problem) != 0 &&
        dc_json_at(schedule, "spec.retention"))
        o.keep = (struct dc_retention){0};
    if (skips_past_runs)
        o.schedule.skipped_until_s = o.now_s;
    record_response(v, m);
    record_rejected_deletion(v, m);
    observe_undeletable_snapshot(m, taken, &o);
    o.starting = observe_starting_snapshot(v, m, schedule, o.last_s);
    o.starts_request =
        dc_json_str(schedule, "spec.backupRequest") && find_request(schedule, m->starting);
    if (o.starting == DC_WS_STARTING_NONE)
        m->refusal[0] = '\0';
    const bool had_data = is_of_namespace(schedule) && had_volumes(v, schedule);
    o.is_empty = is_of_namespace(schedule) && !had_data && !has_data(v, dc_namespace(schedule));
    const bool is_untried = o.n_taken == 0 && o.starting == DC_WS_STARTING_NONE &&
                            !o.requested && !o.suspended && !o.is_empty;
    o.obstacle = is_untried && m->check.problem[0] ? m->check.problem : NULL;
    o.warning =
        is_untried && m->check.has_result && m->check.warning[0] ? m->check.warning : NULL;
    dc_ws_keep_tracking_bases(v, taken, o.n_taken, &o.keep);
    dc_ws_plan_schedule(&o, &plan);
    report_plan(v, schedule, members, m, &plan, out);
    if (skips_past_runs) {
        (void)dc_json_put(out->status, "skippedUntil", json_string(v->now));
        (void)dc_json_put(out->status, "lastScheduleTime", json_string(v->now));
    }
    if (had_data)
        (void)dc_json_put(out->status, "hadVolumes", json_true());
    if (is_untried)
        report_check(schedule, &m->check, out);
    if (!handle_snapshot_limit(v, schedule, &o, m, plan.action, out))
        apply_plan(v, schedule, members, m, &plan, out);
    if (is_untried && plan.action == DC_WS_SCHEDULE_NO_ACTION)
        dc_ws_check_start(v, schedule, &m->check, out);
    if (out->n_requests == 0 && dc_ws_record_tracking_bases(taken, o.n_taken, out))
        out->step = RECORDING_BASE;
}

static void clear_memory(void *context, void *state)
{
    (void)context;
    dc_ws_source_reads_done(&((struct schedule_state *)state)->check.source);
}

static bool is_schedule(const struct dc_runtime_config *config, const json_t *snapshot)
{
    (void)config;
    return dc_json_str(snapshot, "spec.schedule") && !dc_json_is_deleting(snapshot);
}

const struct dc_reconciler dc_ws_schedule_reconciler = {
    .kind = DC_KUBE_WORKLOADSNAPSHOT,
    .selects = is_schedule,
    .log_key = "snapshot",
    .state_size = sizeof(struct schedule_state),
    .clear = clear_memory,
    .reconcile = reconcile_schedule,
};
