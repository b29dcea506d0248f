// SPDX-License-Identifier: Apache-2.0
/* snapshots/freeze.c - see freeze.h. */
#include "snapshots/freeze.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "snapshots/group_plan.h"

#define HOLDER_WAIT_S 1
/* At the same time, of one namespace: storage takes so many volumes a second, and each workload is frozen for as long. */
#define HOLDERS_MAX 4

/* The post hooks have worked, or fail and are not waited for. */
static bool is_thawed(const struct dc_ws_freeze *f)
{
    return f->ran.post >= DC_WS_RAN;
}

static bool has_begun(const struct dc_ws_observed *o)
{
    for (size_t i = 0; i < o->n_volumes; i++)
        if (o->volumes[i].exists)
            return true;
    return false;
}

bool dc_ws_is_freeze_unknown(const struct dc_ws_observed *o)
{
    return !o->freeze.own && !has_begun(o);
}

__attribute__((format(printf, 3, 4))) static void indicate(struct dc_ws_plan *p,
                                                           const char *indication,
                                                           const char *fmt, ...)
{
    va_list args;

    p->indication = indication;
    va_start(args, fmt);
    (void)vsnprintf(p->indication_text, sizeof p->indication_text, fmt, args);
    va_end(args);
}

/* What one thaws would not be frozen for another one. For the others half of the time is left. */
static bool waits_for_others(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_freeze *f = &o->freeze;

    if (f->holder[0])
        (void)snprintf(p->message, sizeof p->message,
                       "waiting for WorkloadSnapshot %s, which holds the same workload",
                       f->holder);
    else if (f->others >= HOLDERS_MAX && o->age_s < o->deadline_s / 2)
        (void)snprintf(
            p->message, sizeof p->message,
            "waiting for other snapshots, so that the workload is held for less time");
    else
        return false;
    return true;
}

/* Nothing is frozen yet. */
static void plan_start(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_freeze *f = &o->freeze;

    if (waits_for_others(o, p)) {
        p->action = DC_WS_REST;
        p->wait_s = HOLDER_WAIT_S;
        return;
    }
    p->action = f->held ? DC_WS_REST : DC_WS_HOLD;
    if (f->held)
        p->mark = DC_WS_MARK_FROZEN;
}

static void fail_hook(const struct dc_ws_freeze *f, struct dc_ws_plan *p)
{
    p->phase = DC_WS_FAILED;
    p->ready = false;
    p->reason = "HookFailed";
    (void)snprintf(p->message, sizeof p->message, "%s: %s; %s, and create the snapshot again",
                   f->machine ? "the file systems could not be frozen"
                              : "a hook before the snapshot failed",
                   f->ran.pre_text,
                   f->machine ? "solve that"
                              : "correct the annotations of the pod or the command");
}

/*
 * Were some volumes taken after the thaw? An earlier controller may have thawed at the limit, and KubeVirt does so by
 * itself.
 */
static bool is_taken_thawed(const struct dc_ws_freeze *f)
{
    return f->ran.expired || ((f->machine || !f->own) && f->cut_s > f->limit_s);
}

static void plan_end(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_freeze *f = &o->freeze;

    p->mark = DC_WS_MARK_THAWED;
    if (f->ran.pre == DC_WS_RAN_DENIED) {
        p->mark = DC_WS_MARK_WITHOUT;
        indicate(
            p, "HooksNotAllowed",
            "the hooks of the pods were not run: %s. To allow it in this namespace: kubectl "
            "create rolebinding decant-hooks --clusterrole=decant-hooks "
            "--serviceaccount=decant-system:decant-controller",
            f->ran.pre_text);
    } else if (f->ran.pre > DC_WS_RAN) {
        fail_hook(f, p);
    } else if (f->ran.pre == DC_WS_RUNNING && p->phase == DC_WS_FAILED) {
        (void)snprintf(p->message, sizeof p->message, "no volume was taken within %lld s: %s",
                       (long long)o->deadline_s, f->ran.pre_text);
    } else if (p->phase == DC_WS_FAILED || !is_taken_thawed(f)) {
        return;
    } else if (f->machine) {
        indicate(p, "QuiesceTimeout",
                 "the guest was writing again before all volumes were taken");
    } else {
        indicate(
            p, "QuiesceTimeout",
            "the hooks held the pods for %lld s, which is the limit, and not all volumes were "
            "taken by then",
            (long long)f->limit_s);
    }
}

/* Whatever the volumes say, the snapshot is not over yet. */
static void wait_for_hooks(enum dc_ws_action action, const char *text, struct dc_ws_plan *p)
{
    p->action = action;
    p->phase = DC_WS_IN_PROGRESS;
    p->ready = false;
    p->reason = "InProgress";
    (void)snprintf(p->message, sizeof p->message, "%s", text);
}

static bool has_untold_failure(const struct dc_ws_freeze *f)
{
    return f->ran.post_text[0] && !f->post_indicated && f->ran.pre != DC_WS_RAN_DENIED;
}

static void indicate_failed_thaw(const struct dc_ws_freeze *f, struct dc_ws_plan *p)
{
    indicate(p, "PostHookFailed",
             "%s: %s. It is repeated while status.pendingThaws lists it; check that it is "
             "thawed",
             f->machine ? "the file systems could not be thawed"
                        : "a hook after the snapshot failed",
             f->ran.post_text);
}

/* No volume is taken before the pre hooks have ended, even after the thaw: they may write what the snapshot is for. */
static void plan_thaw(const struct dc_ws_observed *o, bool over, bool unknown,
                      struct dc_ws_plan *p)
{
    static const char thawing[] = "the hooks after the snapshot run";
    const struct dc_ws_freeze *f = &o->freeze;

    if (!is_thawed(f)) {
        wait_for_hooks(DC_WS_THAW, thawing, p);
    } else if (unknown && !over) {
        p->mark = DC_WS_MARK_AGAIN;
    } else if (f->ran.pre == DC_WS_RUNNING && !over) {
        wait_for_hooks(DC_WS_REST, f->ran.pre_text, p);
    } else if (has_untold_failure(f)) {
        wait_for_hooks(DC_WS_THAW, thawing, p);
        indicate_failed_thaw(f, p);
    } else {
        plan_end(o, p);
    }
}

void dc_ws_plan_freeze(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_freeze *f = &o->freeze;
    bool over = p->phase != DC_WS_IN_PROGRESS || p->cut, begun = has_begun(o);
    bool unknown = dc_ws_is_freeze_unknown(o);
    bool late = f->frozen_s >= f->limit_s || f->ran.post != DC_WS_RAN_NOT;

    if (!f->hooked || f->thawed || (!f->frozen && over))
        return;
    if (!f->frozen) {
        plan_start(o, p);
    } else if (f->ran.ignored_text[0] && !f->pre_indicated) {
        wait_for_hooks(DC_WS_REST, f->ran.ignored_text, p);
        indicate(p, "PreHookFailed",
                 "a hook before the snapshot failed, and its on-error is Continue: %s",
                 f->ran.ignored_text);
    } else if (over || late || unknown || f->ran.pre > DC_WS_RAN) {
        plan_thaw(o, over, unknown, p);
    } else if (f->ran.pre == DC_WS_RUNNING || (f->ran.pre == DC_WS_RAN_NOT && !begun)) {
        p->action = f->ran.pre == DC_WS_RUNNING ? DC_WS_REST : DC_WS_FREEZE;
    } else {
        p->wait_s = DC_MIN(p->wait_s, f->limit_s - f->frozen_s);
    }
}

void dc_ws_plan_failed_thaw(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    if (o->freeze.thawed && !p->indication && has_untold_failure(&o->freeze))
        indicate_failed_thaw(&o->freeze, p);
}

void dc_ws_plan_deleted(const struct dc_ws_observed *o, struct dc_ws_plan *p)
{
    const struct dc_ws_freeze *f = &o->freeze;

    *p = (struct dc_ws_plan){.phase = o->phase, .reason = o->reason};
    if (f->frozen && !is_thawed(f))
        p->action = DC_WS_THAW;
    else if (f->hooked && has_untold_failure(f))
        indicate_failed_thaw(f, p);
    else if (f->frozen && f->ran.pending)
        p->mark = DC_WS_MARK_THAWED; /* so that other snapshots do not wait for it */
    else if (f->held && !f->ran.pending)
        p->action = dc_ws_group_is_labelled(&o->group) ? DC_WS_GROUP_CLEAN : DC_WS_RELEASE;
}
