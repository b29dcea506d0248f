// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/snapshot.c - reconciles a single WorkloadSnapshot: observes it, calls plan.c, and
 * turns the plan into API requests and hook commands.
 */
#include "snapshots/controller.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "runtime/process/runtime.h"
#include "runtime/schedule/schedule.h"
#include "runtime/stop_names.h"
#include "snapshots/copies/copied_volume.h"
#include "snapshots/expiry.h"
#include "snapshots/failed_thaw.h"
#include "snapshots/live/live_status.h"
#include "snapshots/loss_policy.h"
#include "snapshots/objects.h"
#include "snapshots/source_volumes.h"
#include "snapshots/storage_indications.h"
#include "snapshots/tracking_bases.h"
#include "snapshots/uncaptured_pvcs.h"
#include "workloads/groups.h"
#include "workloads/paused_copy.h"

/* The default of spec.readyTimeoutSeconds: some storage copies terabytes first. */
#define READY_TIMEOUT_S 86400
/*
 * How long to wait for a ready group's VolumeSnapshots, which may report readiness slightly
 * later.
 */
#define MEMBERS_MS 60000

/* A command from the reconciler to the hook runner. */
enum hook_command {
    ORDER_NONE,
    ORDER_RESERVE, /* frozenSince is being written. */
    ORDER_FOLLOW,  /* Pick up frozenSince or pendingThaws from the status. */
    /* Like ORDER_FOLLOW, but a previous controller's pre hooks may be running. */
    ORDER_FOLLOW_IN_DOUBT,
    ORDER_FREEZE,
    ORDER_THAW,
    ORDER_THAW_EARLY, /* Thaw before all volume snapshots are taken. */
    ORDER_END,
};

/* State that is kept only in this process. */
struct snapshot_state {
    struct dc_ws_source_reads source;
    int64_t began_ms; /* The wall time of the first attempt to read the source, or 0. */
    /* The API server's error for a VolumeSnapshot or group request, or "". */
    char refusal[DC_WS_TEXT_SIZE];
    bool is_refusal_final;
    bool marked; /* This process has tried to write status.frozenSince. */
    /* Whether the group label was added to the PVCs, and removed again. */
    bool labelled, cleaned;
    /* The hook state, from the first freeze until everything is thawed. */
    struct dc_ws_runs *runs;
    enum hook_command order;
};

/* The plan's input and the objects behind it, which are borrowed from the view. */
struct observation {
    struct dc_ws_observed observed;
    const json_t *snapshot;
    const json_t *group; /* The VolumeGroupSnapshot, or NULL. */
    /* status.volumes with the names of the group's members, or NULL until all are known. */
    const json_t *named;
    bool lacks_member; /* A member of the ready group has not appeared in time. */
    /* These arrays are in the order of status.volumes. */
    const json_t *volume_snapshots[DC_WORKLOAD_VOLUMES]; /* NULL if missing. */
    struct dc_ws_copy copies[DC_WORKLOAD_VOLUMES];
    bool is_name_taken[DC_WORKLOAD_VOLUMES];
    struct dc_ws_volume volumes[DC_WORKLOAD_VOLUMES];
};

/* --- Responses --- */

/*
 * Returns the last permanent error if `final` is set, and otherwise the last transient one.
 * Returns NULL if there is none.
 */
static const struct dc_err *find_failure(const struct dc_view *v, bool final)
{
    const struct dc_err *found = NULL;

    for (size_t i = 0; i < v->n_answers; i++) {
        const enum dc_kube_answer a = v->answers[i].answer;
        const bool is_final =
            a == DC_KUBE_NOT_FOUND || a == DC_KUBE_DENIED || a == DC_KUBE_INVALID;

        if (a != DC_KUBE_DONE && a != DC_KUBE_EXISTS && is_final == final)
            found = &v->answers[i].err;
    }
    return found;
}

static void record_rejection(struct snapshot_state *m, const struct dc_err *err)
{
    (void)snprintf(m->refusal, sizeof m->refusal, "%s", err ? err->msg : "");
}

/*
 * Records the responses. If the group snapshot or its label is rejected, the plan falls back to
 * VolumeSnapshots.
 */
static void record_responses(const struct dc_view *v, struct snapshot_state *m)
{
    const struct dc_err *passing = find_failure(v, false), *final = find_failure(v, true);

    if (v->step == DC_WS_CHANGING_VOLUMES || v->step == DC_WS_CREATING_GROUP) {
        record_rejection(m, final ? final : passing);
        m->is_refusal_final = final != NULL;
    } else if (v->step == DC_WS_LABELLING && !passing) {
        record_rejection(m, final);
        m->labelled = !final;
    } else if (v->step == DC_WS_UNLABELLING && !passing) {
        m->cleaned = true; /* Even if a PVC is gone or the patch was denied. */
    }
}

/* --- Observe --- */

static void observe_volume(const json_t *volume, const json_t *snapshot,
                           struct dc_ws_volume *ret)
{
    *ret = (struct dc_ws_volume){
        .name = dc_json_text_or_empty(volume, "volumeSnapshotName"),
        .exists = snapshot != NULL,
        .deleting = dc_json_is_deleting(snapshot),
        .was_cut = dc_json_str(volume, "creationTime") != NULL,
        .cut = dc_json_str(snapshot, "status.creationTime") != NULL,
        .ready = dc_json_bool(snapshot, "status.readyToUse"),
        .error = dc_json_text_or_empty(snapshot, "status.error.message"),
    };
}

/*
 * Returns the seconds from the freeze to the latest volume snapshot. This shows whether
 * KubeVirt's timer thawed the VM first, even while the controller was down.
 */
static int64_t get_seconds_until_last_snapshot(const struct observation *s, int64_t since_ms)
{
    int64_t last_s = 0, cut_ms;

    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (dc_clock_parse(dc_json_text_or_empty(s->volume_snapshots[i], "status.creationTime"),
                           &cut_ms))
            last_s = DC_MAX(last_s, (cut_ms - since_ms) / 1000);
    return last_s;
}

static void observe_freeze(const json_t *snapshot, int64_t now_ms,
                           const struct snapshot_state *m, struct dc_ws_freeze *ret)
{
    const json_t *status = json_object_get(snapshot, "status");
    const char *since = dc_json_text_or_empty(status, "frozenSince");
    const json_t *indications = json_object_get(status, "sourceIndications");
    int64_t since_ms;

    *ret = (struct dc_ws_freeze){
        .has_hooks = json_array_size(json_object_get(status, "preHooks")) +
                         json_array_size(json_object_get(status, "postHooks")) >
                     0,
        .is_vm = json_object_get(json_array_get(json_object_get(status, "preHooks"), 0),
                                 "virtualMachineName") != NULL,
        .holder = "",
        .has_finalizer = dc_kube_has_finalizer(snapshot, DC_WS_FINALIZER),
        .frozen = since[0] != '\0',
        .frozen_by_this_process = since[0] && m->marked,
        .thawed = json_object_get(status, "frozenSeconds") != NULL,
        .limit_s = dc_json_int(snapshot, "spec.freezeTimeoutSeconds"),
        .pre_indicated = dc_json_find(indications, "indication", "PreHookFailed") != NULL,
        .post_indicated = dc_json_find(indications, "indication", DC_POST_HOOK_FAILED) != NULL,
        .timeout_indicated = dc_json_find(indications, "indication", "QuiesceTimeout") != NULL,
    };
    if (dc_clock_parse(since, &since_ms))
        ret->frozen_s = (now_ms - since_ms) / 1000;
}

static void observe_group(const json_t *snapshot, const json_t *group, int64_t now_ms,
                          const struct snapshot_state *m, struct dc_ws_group *ret)
{
    const json_t *status = dc_json_at(snapshot, "status.volumeGroupSnapshot");
    int64_t since_ms;

    *ret = (struct dc_ws_group){
        .used = dc_json_bool(status, "used"),
        .tried = dc_json_str(status, "name") != NULL,
        .labelled = m->labelled,
        .cleaned = m->cleaned,
        .exists = group != NULL,
        .deleting = dc_json_is_deleting(group),
        .ready = dc_json_bool(group, "status.readyToUse"),
        .named = dc_ws_group_has_all_members(dc_json_at(snapshot, "status.volumes")),
        .error = dc_json_text_or_empty(group, "status.error.message"),
    };
    if (dc_clock_parse(dc_json_text_or_empty(group, "metadata.creationTimestamp"), &since_ms))
        ret->age_s = (now_ms - since_ms) / 1000;
    if (dc_clock_parse(dc_json_text_or_empty(group, "status.error.time"), &since_ms))
        ret->error_s = (now_ms - since_ms) / 1000;
}

/*
 * Returns the object if it has our label, or NULL. A matching name alone does not make it ours.
 */
static const json_t *filter_by_our_label(const json_t *object)
{
    return dc_json_label(object, DC_WS_LABEL_UID) ? object : NULL;
}

/* With a group snapshot, every volume takes its state from the VolumeGroupSnapshot. */
static void observe_volumes(struct dc_view *v, const json_t *snapshot, struct observation *ret)
{
    const json_t *volumes = dc_json_at(snapshot, "status.volumes");
    const struct dc_ws_group *g = &ret->observed.group;

    ret->observed.volumes = ret->volumes;
    ret->observed.n_volumes = DC_MIN(json_array_size(volumes), (size_t)DC_WORKLOAD_VOLUMES);
    for (size_t i = 0; i < ret->observed.n_volumes; i++) {
        const json_t *volume = json_array_get(volumes, i);
        const json_t *object = g->used
                                   ? ret->group
                                   : dc_view_get(v, DC_KUBE_SNAPSHOT, dc_namespace(snapshot),
                                                 dc_json_str(volume, "volumeSnapshotName"));

        ret->is_name_taken[i] = object != NULL;
        ret->volume_snapshots[i] = dc_ws_is_own_volume_snapshot(snapshot, volume, object)
                                       ? filter_by_our_label(object)
                                       : NULL;
        observe_volume(volume, ret->volume_snapshots[i], &ret->volumes[i]);
        if (object && !ret->volume_snapshots[i])
            ret->volumes[i].error = "an unrelated object has the name of its snapshot";
        if (!g->used)
            continue;
        ret->volumes[i].name =
            dc_json_text_or_empty(snapshot, "status.volumeGroupSnapshot.name");
        ret->volumes[i].ready = ret->volumes[i].ready && g->named;
    }
}

/* Whether volume i may be captured. A rolling snapshot captures one group at a time. */
static bool is_due(const struct observation *s, size_t i)
{
    const json_t *status = json_object_get(s->snapshot, "status");

    return dc_group_get_turn(status, json_array_get(json_object_get(status, "volumes"), i)) ==
           DC_GROUP_CURRENT;
}

/* Replaces the state of the volumes that are copied, and adds that of the stopped workloads. */
static void observe_copies(struct dc_view *v, const struct snapshot_state *m,
                           struct observation *s, struct dc_outcome *out)
{
    struct dc_ws_observed *o = &s->observed;
    bool has_copies = false;

    o->copy.phase = dc_ws_get_copy_phase(s->snapshot);
    o->copy.was_live = dc_snapshot_is_live(s->snapshot);
    o->copy.failure =
        m->is_refusal_final ? "CopyFailed" : dc_json_str(s->snapshot, "status.copy.failure");
    (void)snprintf(o->copy.message, sizeof o->copy.message, "%s",
                   m->is_refusal_final
                       ? m->refusal
                       : dc_json_text_or_empty(s->snapshot, "status.copy.message"));
    o->deadline_s = INT32_MAX; /* stop_plan.c enforces the deadlines. */
    for (size_t i = 0; i < o->n_volumes; i++) {
        const json_t *volume = json_array_get(dc_json_at(s->snapshot, "status.volumes"), i);
        const struct dc_ws_copy *copy = &s->copies[i];

        if (!dc_ws_is_copied(volume))
            continue;
        has_copies = true;
        s->copies[i] = dc_ws_observe_copy(v, s->snapshot, volume);
        s->volumes[i] = (struct dc_ws_volume){.name = dc_json_text_or_empty(volume, "copyName"),
                                              .is_copy = true,
                                              .exists = copy->claim != NULL,
                                              .deleting = dc_json_is_deleting(copy->claim),
                                              .was_cut = dc_json_str(volume, "copyUID") != NULL,
                                              .cut = copy->is_complete,
                                              .ready = copy->is_complete,
                                              .error = ""};
        o->copy.has_paused_copy |= copy->is_paused && is_due(s, i);
        dc_wake_in(out, copy->wait_ms);
        if (copy->is_complete && copy->has_become_empty)
            dc_add_event(out, DC_KUBE_WARNING, "VolumeEmptied",
                         "PVC %s has become empty. Check that its disk is mounted",
                         dc_json_text_or_empty(volume, "claimName"));
        if (!copy->failure || o->copy.failure)
            continue;
        o->copy.failure = "CopyFailed";
        (void)snprintf(o->copy.message, sizeof o->copy.message, "PVC %s cannot be copied: %s",
                       dc_json_text_or_empty(volume, "claimName"), copy->failure);
    }
    o->copy.is_dispensable = has_copies && dc_json_bool(s->snapshot, "status.readyToUse") &&
                             dc_ws_are_copies_stored(v, s->snapshot) &&
                             !dc_ws_is_held_or_read(v, s->snapshot);
}

static void observe_members(struct dc_view *v, struct observation *s, struct dc_outcome *out)
{
    const struct dc_ws_group *g = &s->observed.group;

    if (!g->used || !g->ready || g->named || s->observed.phase != DC_WS_IN_PROGRESS)
        return;
    json_t *volumes = json_deep_copy(dc_json_at(s->snapshot, "status.volumes"));
    (void)dc_view_hold(v, volumes);
    dc_ws_group_find_members(volumes, s->group, dc_view_owned(v, DC_KUBE_SNAPSHOT, s->group));
    s->observed.refusal = "";
    if (dc_ws_group_has_all_members(volumes))
        s->named = volumes;
    else
        s->lacks_member = dc_is_overdue(out, v, "the VolumeSnapshots of the group", MEMBERS_MS);
    if (s->lacks_member)
        s->observed.refusal =
            "the VolumeGroupSnapshot has no readable VolumeSnapshot for one of the PVCs";
}

static void index_if_frozen(const json_t *snapshot, struct dc_keys *ret)
{
    if (dc_json_str(snapshot, "status.frozenSince"))
        dc_keys_add(ret, dc_namespace(snapshot), "frozen");
}

static const struct dc_index frozen_snapshots = {DC_KUBE_WORKLOADSNAPSHOT, index_if_frozen};

static bool is_about_to_freeze(const struct observation *s)
{
    const struct dc_ws_freeze *f = &s->observed.freeze;

    return s->observed.phase == DC_WS_IN_PROGRESS && f->has_hooks && !f->frozen && !f->thawed &&
           !dc_json_is_deleting(s->snapshot);
}

static void count_freezing_snapshot(const json_t *other, struct observation *s)
{
    if (dc_json_is_same_object(other, s->snapshot))
        return;
    s->observed.freeze.others++;
    if (dc_ws_share_hooks(json_object_get(s->snapshot, "status"),
                          json_object_get(other, "status")))
        s->observed.freeze.holder = dc_name(other);
}

/*
 * Finds the other snapshots that are freezing this or another workload. Checks the hook runner
 * too, because a status may lag behind it.
 */
static void observe_freezing_snapshots(struct dc_view *v, struct observation *s)
{
    const struct dc_ws_context *c = v->context;
    const char *ns = dc_namespace(s->snapshot);
    const json_t *frozen = dc_view_find(v, &frozen_snapshots, ns, "frozen"), *other;
    const json_t *busy = dc_view_hold(v, dc_ws_runner_find_busy(&c->runner, ns));
    size_t i;

    json_array_foreach (frozen, i, other)
        count_freezing_snapshot(other, s);
    json_array_foreach (busy, i, other)
        if (!dc_json_find(frozen, "metadata.uid", dc_uid(other)))
            count_freezing_snapshot(other, s);
    if (json_array_size(busy) > 0)
        dc_view_subscribe(v, DC_WS_TOPIC_HOOKS);
}

static void observe_denied_hooks(struct dc_view *v, const json_t *snapshot,
                                 struct dc_ws_freeze *ret)
{
    const unsigned losses =
        dc_snapshot_judge(json_object_get(snapshot, "spec"),
                          json_object_get(snapshot, "status"), "HooksNotAllowed");

    ret->are_required = losses && dc_ws_refuses_losses(v, snapshot);
    (void)dc_ws_advise_on_losses(snapshot, losses, ret->advice);
}

static const json_t *find_condition(const json_t *snapshot)
{
    return dc_json_condition(snapshot, "Ready");
}

static void observe_snapshot(struct dc_view *v, const json_t *snapshot,
                             const struct snapshot_state *m, struct observation *ret)
{
    struct dc_ws_observed *o = &ret->observed;
    int64_t since_ms;

    ret->snapshot = snapshot;
    o->ns = dc_namespace(snapshot);
    o->controller_ns = v->config->ns;
    o->phase = dc_ws_parse_phase(dc_json_text_or_empty(snapshot, "status.phase"));
    ret->group = filter_by_our_label(
        dc_view_get(v, DC_KUBE_GROUPSNAPSHOT, dc_namespace(snapshot),
                    dc_json_str(snapshot, "status.volumeGroupSnapshot.name")));
    observe_group(snapshot, ret->group, v->wall_ms, m, &o->group);
    observe_volumes(v, snapshot, ret);
    if (dc_clock_parse(dc_json_text_or_empty(snapshot, "status.startTime"), &since_ms))
        o->age_s = (v->wall_ms - since_ms) / 1000;
    o->ready_deadline_s = dc_json_int(snapshot, "spec.readyTimeoutSeconds");
    if (o->ready_deadline_s == 0)
        o->ready_deadline_s = READY_TIMEOUT_S;
    o->deadline_s = dc_json_int(snapshot, "spec.deadlineSeconds");
    o->refusal = m->refusal;
    o->reason = dc_json_text_or_empty(find_condition(snapshot), "reason");
    o->message = dc_json_text_or_empty(find_condition(snapshot), "message");
    observe_freeze(snapshot, v->wall_ms, m, &o->freeze);
    if (dc_clock_parse(dc_json_text_or_empty(snapshot, "status.frozenSince"), &since_ms))
        o->freeze.cut_s = dc_snapshot_is_live(snapshot)
                              ? o->freeze.frozen_s
                              : get_seconds_until_last_snapshot(ret, since_ms);
    if (dc_get_live_phase(snapshot) != DC_LIVE_NONE)
        o->live = dc_ws_observe_live(v, snapshot);
    dc_ws_summarize_hooks(m->runs, &o->freeze.ran);
    if (o->freeze.ran.pre == DC_WS_HOOK_DENIED)
        observe_denied_hooks(v, snapshot, &o->freeze);
    /*
     * Once we have tried to write frozenSince, it may be stored and other snapshots wait for
     * this one, so this one must not wait for them.
     */
    if (is_about_to_freeze(ret) && !m->marked)
        observe_freezing_snapshots(v, ret);
}

/* --- The status --- */

/* Sets the Ready condition, and emits an event if its reason changed. */
static void set_ready(const struct dc_view *v, const json_t *snapshot, const char *reason,
                      const char *message, struct dc_outcome *out)
{
    const struct dc_ws_context *c = v->context;
    /* A live snapshot is never ready, so it finishes when it is stored. */
    const bool is_ready =
        strcmp(reason, dc_snapshot_is_live(snapshot) ? "Stored" : "Ready") == 0;
    const char *warning =
        is_ready ? dc_ws_find_storage_warning(dc_json_at(snapshot, "status")) : NULL;
    const unsigned losses =
        is_ready ? dc_losses_from_json(dc_json_at(out->status, "losses")) : 0;
    char longer[4 * DC_WS_TEXT_SIZE], names[DC_LOSSES_TEXT], advice[DC_WS_TEXT_SIZE];

    if (losses)
        (void)snprintf(longer, sizeof longer, "%s, but Degraded (%s): %s%s", message,
                       dc_losses_format(losses, names),
                       dc_ws_explain_losses(out->status, losses),
                       dc_ws_advise_on_losses(snapshot, losses, advice));
    else if (warning)
        (void)snprintf(longer, sizeof longer, "%s%s %s", message,
                       dc_snapshot_is_live(snapshot) ? ";" : ".", warning);
    if (losses || warning)
        message = longer;
    dc_set_condition(out, v, snapshot, "Ready", strcmp(reason, "Ready") == 0, reason, message);
    if (dc_json_text_is(find_condition(snapshot), "reason", reason) ||
        strcmp(reason, "NotReadyYet") == 0 || (strcmp(reason, "Stored") == 0 && !is_ready))
        return;
    if (strcmp(reason, "InProgress") == 0) {
        dc_add_event(out, DC_KUBE_NORMAL, "SnapshotInProgress", "%s", message);
        return;
    }
    dc_add_event(out,
                 is_ready && !losses && (!warning || dc_snapshot_is_live(snapshot))
                     ? DC_KUBE_NORMAL
                     : DC_KUBE_WARNING,
                 losses     ? "SnapshotDegraded"
                 : is_ready ? "SnapshotReady"
                            : reason,
                 "%s", message);
    out->status_counter = dc_series_of(c->finished, losses     ? "degraded"
                                                    : is_ready ? "succeeded"
                                                               : "failed");
}

static void begin_snapshot(struct dc_view *v, const json_t *snapshot, struct snapshot_state *m,
                           struct dc_outcome *out)
{
    json_t *schedule = dc_json_at(snapshot, "status.schedule");
    struct dc_ws_refusal refusal = {0};

    if (m->began_ms == 0)
        m->began_ms = v->wall_ms;
    if (!dc_ws_continue_reading(v, snapshot, &m->source, &refusal, out)) {
        const struct dc_ws_observed o = {.age_s = (v->wall_ms - m->began_ms) / 1000,
                                         .deadline_s =
                                             dc_json_int(snapshot, "spec.deadlineSeconds"),
                                         .refusal = v->last_error ? v->last_error->msg : ""};
        struct dc_ws_plan plan;

        dc_ws_plan_next(&o, &plan);
        if (plan.action == DC_WS_BEGIN) {
            dc_ws_read_source(v, snapshot, &m->source, out);
            return;
        }
        refusal.reason = plan.reason;
        (void)snprintf(refusal.message, sizeof refusal.message, "%s", plan.message);
    }
    if (refusal.reason)
        dc_set_status(out, json_pack("{ss sb}", "phase", "Failed", "readyToUse", false));
    if (!out->status)
        return;
    dc_ws_record_losses(out->status, refusal.losses);
    if (schedule)
        (void)json_object_set(out->status, "schedule", schedule);
    set_ready(v, snapshot, refusal.reason ? refusal.reason : "InProgress",
              refusal.reason ? refusal.message : "the volumes are being captured", out);
}

/*
 * For a snapshot that is being deleted, updates only what a restarted controller needs in order
 * to thaw.
 */
static void set_status(struct dc_view *v, const struct observation *s,
                       const struct dc_ws_runs *runs, const struct dc_ws_plan *plan,
                       struct dc_outcome *out)
{
    const bool is_deleting = dc_json_is_deleting(s->snapshot);
    dc_autojson json_t *status =
        is_deleting ? json_deep_copy(json_object_get(s->snapshot, "status"))
                    : dc_ws_build_status(s->snapshot, s->volume_snapshots, plan);
    const bool is_made = status && dc_ws_record_plan_in_status(status, plan, v->wall_ms);

    dc_ws_report_pending_thaws(runs, status);
    dc_ws_record_deleted_sources(v, s->snapshot, status);
    if (plan->mark == DC_WS_MARK_NOTHING)
        dc_ws_record_live_action(status, plan->action, v->now);
    if (plan->action == DC_WS_GROUP_NAME && s->named)
        (void)dc_json_put(status, "volumes", json_deep_copy(s->named));
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (s->volumes[i].is_copy)
            out->incomplete |= !dc_ws_record_copy(
                status, json_array_get(json_object_get(status, "volumes"), i), &s->copies[i]);
    /* A snapshot that was refused has no record of its volumes to be judged by. */
    if (is_made && s->observed.phase != DC_WS_FAILED)
        dc_ws_record_losses(
            status, dc_snapshot_judge(json_object_get(s->snapshot, "spec"), status, NULL));
    dc_set_status(out, is_made ? dc_steal(status) : NULL);
    if (plan->group_reason)
        dc_add_event(out, DC_KUBE_WARNING, plan->group_reason, "%s", plan->group_text);
    if (plan->indication && strcmp(plan->indication, DC_POST_HOOK_FAILED) == 0)
        dc_add_event(out, DC_KUBE_WARNING, plan->indication, "%s", plan->indication_text);
    if (!is_deleting)
        set_ready(v, s->snapshot, plan->reason, plan->message, out);
}

/* --- Requests --- */

static void create_or_delete_copy(struct dc_view *v, const struct observation *s, size_t i,
                                  bool create, struct dc_outcome *out)
{
    const json_t *volume = json_array_get(dc_json_at(s->snapshot, "status.volumes"), i);
    const json_t *claim = s->copies[i].claim;

    if (!create && claim && !dc_json_is_deleting(claim))
        dc_ws_delete_owned_object(s->snapshot, DC_KUBE_PVC, claim, out);
    if (!create || claim)
        return;
    if (dc_view_get(v, DC_KUBE_CLONE, s->observed.ns, s->volumes[i].name))
        dc_ws_create_copy(v, s->snapshot, volume, out);
    else
        dc_ws_create_clone(s->snapshot, volume, out);
}

static void change_volumes(struct dc_view *v, const struct observation *s, bool create,
                           struct dc_outcome *out)
{
    const json_t *volumes = dc_json_at(s->snapshot, "status.volumes");

    out->step = DC_WS_CHANGING_VOLUMES;
    for (size_t i = 0; i < s->observed.n_volumes; i++) {
        const json_t *own = s->volume_snapshots[i];

        if (s->volumes[i].is_copy)
            create_or_delete_copy(v, s, i, create, out);
        else if (create && !s->is_name_taken[i] && is_due(s, i))
            dc_create(out, DC_KUBE_SNAPSHOT,
                      dc_ws_build_volume_snapshot(s->snapshot, json_array_get(volumes, i)));
        else if (!create && own && !dc_json_is_deleting(own))
            dc_ws_delete_owned_object(s->snapshot, DC_KUBE_SNAPSHOT, own, out);
    }
}

static void advance_copies(struct dc_view *v, const struct observation *s,
                           enum dc_ws_action action, struct dc_outcome *out)
{
    out->step = DC_WS_CHANGING_VOLUMES;
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (action == DC_WS_RESUME && s->copies[i].is_paused && is_due(s, i))
            dc_copy_resume(s->copies[i].claim, out);
        else if (s->volumes[i].is_copy)
            create_or_delete_copy(v, s, i, true, out);
}

static void label_claims(const json_t *snapshot, bool add, struct dc_outcome *out)
{
    const json_t *volume;
    size_t i;

    out->step = add ? DC_WS_LABELLING : DC_WS_UNLABELLING;
    json_array_foreach (dc_json_at(snapshot, "status.volumes"), i, volume) {
        const struct dc_kube_request request = {.verb = DC_KUBE_MERGE_PATCH,
                                                .ref = {DC_KUBE_PVC, dc_namespace(snapshot),
                                                        dc_json_str(volume, "claimName"),
                                                        NULL}};

        dc_add_request(out, &request, dc_ws_group_label_patch(snapshot, add));
    }
}

static void apply_action(struct dc_view *v, const struct observation *s,
                         enum dc_ws_action action, struct dc_outcome *out)
{
    switch (action) {
    case DC_WS_NO_ACTION:
        if (s->observed.phase != DC_WS_IN_PROGRESS)
            dc_ws_expire_snapshot(v, s->snapshot, out);
        break;
    case DC_WS_CREATE:
    case DC_WS_DELETE:
        change_volumes(v, s, action == DC_WS_CREATE, out);
        break;
    case DC_WS_PROVISION:
    case DC_WS_RESUME:
        advance_copies(v, s, action, out);
        break;
    case DC_WS_ADD_FINALIZER:
    case DC_WS_REMOVE_FINALIZER:
        out->finalizer = action == DC_WS_ADD_FINALIZER ? DC_FINALIZER_ADD : DC_FINALIZER_REMOVE;
        break;
    case DC_WS_GROUP_LABEL:
    case DC_WS_GROUP_CLEAN:
        label_claims(s->snapshot, action == DC_WS_GROUP_LABEL, out);
        break;
    case DC_WS_GROUP_CREATE:
        out->step = DC_WS_CREATING_GROUP;
        dc_create(out, DC_KUBE_GROUPSNAPSHOT, dc_ws_build_group_snapshot(s->snapshot));
        break;
    case DC_WS_GROUP_DELETE:
        dc_ws_delete_owned_object(s->snapshot, DC_KUBE_GROUPSNAPSHOT, s->group, out);
        break;
    case DC_WS_BEGIN: /* These actions only affect the status or the hooks. */
    case DC_WS_REFUSE:
    case DC_WS_GROUP_NAME:
    case DC_WS_READ_LIVE:
    case DC_WS_END_LIVE:
    case DC_WS_FREEZE:
    case DC_WS_THAW:
        break;
    }
}

/* --- The reconciler --- */

static enum hook_command choose_hook_command(const struct observation *s,
                                             const struct snapshot_state *m,
                                             const struct dc_ws_plan *plan)
{
    const struct dc_ws_freeze *f = &s->observed.freeze;

    if (plan->action == DC_WS_THAW)
        return plan->cut ? ORDER_THAW : ORDER_THAW_EARLY;
    if (plan->action == DC_WS_FREEZE)
        return ORDER_FREEZE;
    if (m->marked && is_about_to_freeze(s))
        return ORDER_RESERVE;
    return f->frozen || f->has_finalizer || f->ran.pending ? ORDER_NONE : ORDER_END;
}

static void reconcile_snapshot(struct dc_view *v, const json_t *snapshot, void *state,
                               struct dc_outcome *out)
{
    struct snapshot_state *m = state;
    struct observation s = {0};
    struct dc_ws_plan plan;

    if (!dc_json_str(snapshot, "status.phase")) {
        if (!dc_json_is_deleting(snapshot))
            begin_snapshot(v, snapshot, m, out);
        return;
    }
    record_responses(v, m);
    observe_snapshot(v, snapshot, m, &s);
    if (!dc_ws_runs_are_current(m->runs, snapshot)) {
        m->order = dc_ws_is_freeze_unknown(&s.observed) ? ORDER_FOLLOW_IN_DOUBT : ORDER_FOLLOW;
        return;
    }
    observe_members(v, &s, out);
    if (dc_ws_drop_vanished_pvc(v, snapshot, s.lacks_member ? s.group : NULL, out)) {
        m->order = ORDER_NONE;
        return;
    }
    if (dc_json_at(snapshot, "status.copy"))
        observe_copies(v, m, &s, out);
    if (dc_json_is_deleting(snapshot)) /* Garbage collection deletes the VolumeSnapshots. */
        dc_ws_plan_deleted(&s.observed, &plan);
    else
        dc_ws_plan_next(&s.observed, &plan);
    if (plan.ready)
        dc_ws_check_source_volumes(v, snapshot, &plan, out);
    m->marked = m->marked || plan.mark == DC_WS_MARK_FROZEN;
    m->order = choose_hook_command(&s, m, &plan);
    set_status(v, &s, m->runs, &plan, out);
    dc_ws_report_failed_thaw(v, snapshot, &s.observed.freeze.ran, out);
    dc_wake_in(out, (uint64_t)DC_MAX(plan.wait_s, 0) * 1000);
    /* These status changes affect the next plan, so store them before acting. */
    if (plan.mark == DC_WS_MARK_NOTHING && !plan.indication && !plan.group_reason)
        apply_action(v, &s, plan.action, out);
}

/*
 * Passes the reconciler's command to the hook runner, even if the status cannot be written. The
 * runner triggers a reconcile when hooks progress.
 */
static void send_hook_command(void *context, const json_t *snapshot, void *state)
{
    struct dc_ws_context *c = context;
    struct snapshot_state *m = state;

    if (m->order == ORDER_END) {
        dc_ws_runs_abandon(dc_steal(m->runs));
        return;
    }
    if (!m->runs && m->order == ORDER_NONE)
        return;
    if (!m->runs)
        m->runs = dc_ws_runs_new(&c->runner, snapshot);
    dc_ws_runs_reserve(m->runs, m->order == ORDER_RESERVE);
    if (m->order == ORDER_FOLLOW || m->order == ORDER_FOLLOW_IN_DOUBT)
        dc_ws_runs_sync_with_status(m->runs, snapshot, m->order == ORDER_FOLLOW_IN_DOUBT);
    else if (m->order == ORDER_FREEZE)
        dc_ws_runs_freeze(m->runs);
    else if (m->order == ORDER_THAW || m->order == ORDER_THAW_EARLY)
        dc_ws_runs_thaw(m->runs, m->order == ORDER_THAW_EARLY);
}

static void clear_memory(void *context, void *state)
{
    struct snapshot_state *m = state;

    (void)context;
    dc_ws_runs_abandon(m->runs);
    dc_ws_source_reads_done(&m->source);
}

static bool is_single_snapshot(const struct dc_runtime_config *config, const json_t *snapshot)
{
    (void)config;
    /* The controller of restores reconciles undo snapshots. */
    return !dc_json_str(snapshot, "spec.schedule") && !dc_json_at(snapshot, "spec.undo");
}

const struct dc_reconciler dc_ws_snapshot_reconciler = {
    .kind = DC_KUBE_WORKLOADSNAPSHOT,
    .selects = is_single_snapshot,
    .finalizer = DC_WS_FINALIZER,
    .log_key = "snapshot",
    .state_size = sizeof(struct snapshot_state),
    .clear = clear_memory,
    .reconcile = reconcile_snapshot,
    .act = send_hook_command,
};
