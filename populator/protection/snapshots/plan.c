// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/plan.c - decides a WorkloadSnapshot's next step. It plans for plain VolumeSnapshots
 * first, and then adjusts for hooks, stopped workloads and group snapshots.
 */
#include "snapshots/plan.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "runtime/stop_names.h"
#include "schedules/snapshot_losses.h"

static const char *const phases[] = {
    [DC_WS_NEW] = "",
    [DC_WS_IN_PROGRESS] = "InProgress",
    [DC_WS_SUCCEEDED] = "Succeeded",
    [DC_WS_FAILED] = "Failed",
};

const char *dc_ws_phase_name(enum dc_ws_phase phase)
{
    return phases[phase];
}

enum dc_ws_phase dc_ws_parse_phase(const char *name)
{
    for (size_t i = 0; i < DC_LEN(phases); i++)
        if (strcmp(phases[i], name) == 0)
            return (enum dc_ws_phase)i;
    return DC_WS_NEW;
}

/*
 * --- Freeze and thaw hooks ---
 *
 * The order is: add the finalizer, record frozenSince, run the pre hooks, take the volume
 * snapshots, run the post hooks, record frozenSeconds, and remove the finalizer.
 *
 * Because of the status and the finalizer, a restarted controller can always thaw the workload.
 * If the pre hooks were interrupted, it runs the post hooks and starts over. A failing thaw or
 * a hanging pre hook does not block the snapshot: the pod is listed in status.pendingThaws, and
 * the finalizer stays until that list is empty.
 */

/*
 * The most snapshots per namespace that freeze workloads at once. Storage takes snapshots at a
 * limited rate, so more would keep each workload frozen for longer.
 */
#define HOLDERS_MAX 4

/* Returns true if the post hooks succeeded, or have failed for too long to wait for. */
static bool is_thawed(const struct dc_ws_freeze *f)
{
    return f->ran.post >= DC_WS_HOOK_SUCCEEDED;
}

static bool has_begun(const struct dc_ws_observed *o)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (o->volumes[i].exists)
            return true;
    return o->live.phase > DC_LIVE_PREPARING;
}

bool dc_ws_is_freeze_unknown(const struct dc_ws_observed *o)
{
    return !o->freeze.frozen_by_this_process && !has_begun(o);
}

__attribute__((format(printf, 3, 4))) static void add_source_indication(struct dc_ws_plan *p,
                                                                        const char *indication,
                                                                        const char *fmt, ...)
{
    va_list args;

    p->indication = indication;
    va_start(args, fmt);
    (void)vsnprintf(p->indication_text, sizeof p->indication_text, fmt, args);
    va_end(args);
}

/*
 * Waits for a snapshot of the same workload, whose thaw would end our freeze. Waits for
 * snapshots of other workloads only during the first half of the deadline.
 */
static bool waits_for_others(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_freeze *f = &o->freeze;

    if (f->holder[0])
        (void)snprintf(p->message, sizeof p->message,
                       "waiting for WorkloadSnapshot %s, which is freezing the same workload",
                       f->holder);
    else if (f->others >= HOLDERS_MAX && o->age_s < o->deadline_s / 2)
        (void)snprintf(
            p->message, sizeof p->message,
            "waiting for other snapshots, so that the workload is frozen for less time");
    else
        return false;
    return true;
}

/* Prepares the freeze: adds the finalizer, and then records frozenSince. */
static void plan_start(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_freeze *f = &o->freeze;

    if (waits_for_others(o, p)) {
        p->action = DC_WS_NO_ACTION;
        if (!f->holder[0])
            p->wait_s = o->deadline_s / 2 - o->age_s;
        return;
    }
    p->action = f->has_finalizer ? DC_WS_NO_ACTION : DC_WS_ADD_FINALIZER;
    if (f->has_finalizer)
        p->mark = DC_WS_MARK_FROZEN;
}

static void fail_hook(const struct dc_ws_freeze *f, struct dc_ws_plan *p)
{
    p->phase = DC_WS_FAILED;
    p->ready = false;
    p->reason = "HookFailed";
    (void)snprintf(
        p->message, sizeof p->message, "%s: %s; %s, and create the snapshot again",
        f->is_vm ? "the file systems could not be frozen" : "a pre-snapshot hook failed",
        f->ran.pre_text,
        f->is_vm ? "solve that" : "correct the annotations of the pod or the command");
}

/*
 * Returns true if a volume snapshot may have been taken after the thaw. KubeVirt or a previous
 * controller process may have thawed at the time limit.
 */
static bool was_taken_after_thaw(const struct dc_ws_freeze *f)
{
    return f->ran.expired ||
           ((f->is_vm || !f->frozen_by_this_process) && f->cut_s > f->limit_s);
}

static void plan_denied_hooks(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    p->mark = DC_WS_MARK_WITHOUT;
    add_source_indication(p, "HooksNotAllowed",
                          "the hooks of the pods were not run: %.300s. " DC_WS_ALLOW_HOOKS,
                          o->freeze.ran.pre_text, o->ns, o->controller_ns);
    if (!o->freeze.are_required)
        return;
    p->phase = DC_WS_FAILED;
    p->ready = false;
    p->reason = DC_LOSS_REFUSED;
    (void)snprintf(p->message, sizeof p->message,
                   DC_WS_HOOKS_DENIED ". " DC_WS_ALLOW_HOOKS "%.400s", o->ns, o->controller_ns,
                   o->freeze.advice);
}

static void plan_end(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_freeze *f = &o->freeze;

    p->mark = DC_WS_MARK_THAWED;
    if (f->ran.pre == DC_WS_HOOK_DENIED) {
        plan_denied_hooks(o, p);
    } else if (f->ran.pre > DC_WS_HOOK_SUCCEEDED) {
        fail_hook(f, p);
    } else if (f->ran.pre == DC_WS_HOOK_RUNNING && p->phase == DC_WS_FAILED) {
        (void)snprintf(p->message, sizeof p->message,
                       "no volume snapshot was taken within %lld s: %s",
                       (long long)o->deadline_s, f->ran.pre_text);
    } else if (p->phase == DC_WS_FAILED || !was_taken_after_thaw(f)) {
        return;
    } else if (f->is_vm) {
        add_source_indication(
            p, "QuiesceTimeout",
            "the guest's file systems were thawed before all volume snapshots were taken");
    } else {
        add_source_indication(
            p, "QuiesceTimeout",
            "the hooks froze the pods for %lld s, which is the limit, and not all volume "
            "snapshots were taken by then",
            (long long)f->limit_s);
    }
}

/* Keeps the snapshot in progress, regardless of the state of the volumes. */
static void keep_in_progress(enum dc_ws_action action, const char *text, struct dc_ws_plan *p)
{
    p->action = action;
    p->phase = DC_WS_IN_PROGRESS;
    p->ready = false;
    p->reason = "InProgress";
    (void)snprintf(p->message, sizeof p->message, "%s", text);
}

static bool has_unreported_failure(const struct dc_ws_freeze *f)
{
    return f->ran.post_text[0] && !f->post_indicated && f->ran.pre != DC_WS_HOOK_DENIED;
}

static void indicate_failed_thaw(const struct dc_ws_freeze *f, struct dc_ws_plan *p)
{
    add_source_indication(
        p, DC_POST_HOOK_FAILED, "%s: %s. Decant retries while status.pendingThaws lists it",
        f->is_vm ? "the file systems could not be thawed" : "a post-snapshot hook failed",
        f->ran.post_text);
}

/*
 * Even after a thaw, volume snapshots wait for the pre hooks to end, because a hook may be
 * writing data that the snapshot needs.
 */
static void plan_thaw(const struct dc_ws_observed *o, bool over, bool unknown,
                      struct dc_ws_plan *p)
{
    static const char thawing[] = "the post-snapshot hooks are running";
    const struct dc_ws_freeze *f = &o->freeze;

    if (!is_thawed(f)) {
        keep_in_progress(DC_WS_THAW, thawing, p);
    } else if (unknown && !over) {
        p->mark = DC_WS_MARK_AGAIN;
    } else if (f->ran.pre == DC_WS_HOOK_RUNNING && !over) {
        keep_in_progress(DC_WS_NO_ACTION, f->ran.pre_text, p);
    } else if (has_unreported_failure(f)) {
        keep_in_progress(DC_WS_THAW, thawing, p);
        indicate_failed_thaw(f, p);
    } else {
        plan_end(o, p);
    }
}

/* Adjusts the plan of a snapshot in progress to account for its hooks. */
static void plan_freeze(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_freeze *f = &o->freeze;
    bool over = p->phase != DC_WS_IN_PROGRESS || p->cut, begun = has_begun(o);
    bool unknown = dc_ws_is_freeze_unknown(o);
    bool late = f->frozen_s >= f->limit_s || f->ran.post != DC_WS_HOOK_NOT_STARTED;

    if (!f->has_hooks || f->thawed || (!f->frozen && over) || dc_ws_live_delays_hooks(o))
        return;
    if (!f->frozen) {
        plan_start(o, p);
    } else if (f->ran.ignored_text[0] && !f->pre_indicated) {
        keep_in_progress(DC_WS_NO_ACTION, f->ran.ignored_text, p);
        add_source_indication(p, "PreHookFailed",
                              "a pre-snapshot hook failed, and its on-error is Continue: %s",
                              f->ran.ignored_text);
    } else if (over || late || unknown || f->ran.pre > DC_WS_HOOK_SUCCEEDED) {
        plan_thaw(o, over, unknown, p);
    } else if (f->ran.pre == DC_WS_HOOK_RUNNING ||
               (f->ran.pre == DC_WS_HOOK_NOT_STARTED && !begun)) {
        p->action = f->ran.pre == DC_WS_HOOK_RUNNING ? DC_WS_NO_ACTION : DC_WS_FREEZE;
    } else {
        p->wait_s = DC_MIN(p->wait_s, f->limit_s - f->frozen_s);
    }
}

/* Reports a failing thaw in any phase. */
static void plan_failed_thaw(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    if (o->freeze.thawed && has_unreported_failure(&o->freeze))
        indicate_failed_thaw(&o->freeze, p);
}

/* --- Snapshots that stop their workload --- */

static enum dc_ws_action choose_capture_action(const struct dc_ws_observed *o,
                                               enum dc_ws_action planned)
{
    if (o->copy.phase == DC_WS_COPY_COPYING)
        return o->copy.has_paused_copy ? DC_WS_RESUME : planned;
    return o->copy.phase == DC_WS_COPY_PROVISIONING ? DC_WS_PROVISION : DC_WS_NO_ACTION;
}

/* Volumes are captured only while it is stopped, and count only if it has stayed stopped. */
static void plan_capture(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    if (o->copy.failure) {
        *p = (struct dc_ws_plan){.phase = DC_WS_FAILED, .reason = o->copy.failure};
        (void)snprintf(p->message, sizeof p->message, "%s", o->copy.message);
    } else if (o->copy.phase != DC_WS_COPY_FINISHED && p->phase != DC_WS_FAILED) {
        keep_in_progress(choose_capture_action(o, p->action), o->copy.message, p);
    }
}

static void plan_stored(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    p->is_stored = true;
    p->ready = false;
    p->reason = "Stored";
    (void)snprintf(
        p->message, sizeof p->message, "%s",
        o->copy.was_live
            ? DC_WS_LIVE_STORED_TEXT
            : "the snapshot is stored as a backup, and its local copies are deleted");
    if (o->copy.phase == DC_WS_COPY_STORED && has_begun(o))
        p->action = DC_WS_DELETE;
}

/* --- Entry points --- */

/* Returns true if the PVCs may still have the group label. */
static bool is_group_labelled(const struct dc_ws_group *g)
{
    return g->tried && !g->cleaned;
}

void dc_ws_plan_next(const struct dc_ws_observed *o, struct dc_ws_plan *ret)
{
    (o->live.phase != DC_LIVE_NONE ? dc_ws_plan_live : dc_ws_plan_volumes)(o, ret);
    if (o->phase == DC_WS_IN_PROGRESS && o->copy.phase != DC_WS_COPY_NONE)
        plan_capture(o, ret);
    else if (o->phase == DC_WS_IN_PROGRESS)
        plan_freeze(o, ret);
    else if (o->copy.phase == DC_WS_COPY_STORED || (ret->ready && o->copy.is_dispensable))
        plan_stored(o, ret);
    plan_failed_thaw(o, ret);
    dc_ws_plan_group(o, ret);
    if (ret->action == DC_WS_NO_ACTION && ret->mark == DC_WS_MARK_NOTHING &&
        o->freeze.has_finalizer && !o->freeze.frozen && !o->freeze.ran.pending &&
        !is_group_labelled(&o->group))
        ret->action = DC_WS_REMOVE_FINALIZER;
}

void dc_ws_plan_deleted(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_freeze *f = &o->freeze;

    *p = (struct dc_ws_plan){.phase = o->phase, .reason = o->reason};
    if (f->frozen && !is_thawed(f))
        p->action = DC_WS_THAW;
    else if (f->has_hooks && has_unreported_failure(f))
        indicate_failed_thaw(f, p);
    else if (f->frozen && f->ran.pending)
        /* Clear frozenSince, so that other snapshots do not wait for this one. */
        p->mark = DC_WS_MARK_THAWED;
    else if (f->has_finalizer && !f->ran.pending)
        p->action = is_group_labelled(&o->group) ? DC_WS_GROUP_CLEAN : DC_WS_REMOVE_FINALIZER;
}
