// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/hook_state.c - schedules the hooks of one pod or VM, so that it always ends up
 * thawed.
 */
#include "snapshots/hook_state.h"

#include "base/num.h"

#define SECOND_MS INT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)

/* A pre hook that we lost track of is assumed to end within this time after its timeout. */
#define DOUBT_MS        (2 * MINUTE_MS)
#define DOUBT_REPEAT_MS (10 * SECOND_MS)
#define PAUSE_MS        SECOND_MS
#define RETRY_MAX_MS    (15 * SECOND_MS)
#define STUCK_MS        (3 * SECOND_MS)

/*
 * How long a failing post hook is retried. There must be a limit, because `fsfreeze --unfreeze`
 * also fails if nothing is frozen, which is likely if the pre hook failed or never ran. An
 * unreachable node may take hours to return.
 */
#define RETRY_UNFROZEN_MS MINUTE_MS
#define RETRY_FROZEN_MS   (10 * MINUTE_MS)
#define RETRY_LOST_MS     (24 * 60 * MINUTE_MS)

static void mark_for_thaw(struct dc_ws_target *t)
{
    t->needs_thaw = t->has_post && t->pre != DC_WS_HOOK_DENIED;
    t->post_counts = t->is_stuck = false;
    t->post_due_ms = 0;
    t->failures = 0;
}

void dc_ws_target_set_desired_state(struct dc_ws_target *t, enum dc_ws_wanted wanted)
{
    if (t->wanted == wanted)
        return;
    t->wanted = wanted;
    if (wanted == DC_WS_WANT_NOTHING)
        t->pre = DC_WS_HOOK_NOT_STARTED;
    mark_for_thaw(t);
}

void dc_ws_target_record_lost_hook(struct dc_ws_target *t, int64_t pre_deadline_ms,
                                   int64_t now_ms)
{
    t->pre_deadline_ms = pre_deadline_ms;
    t->doubt_until_ms = DC_MAX(pre_deadline_ms, now_ms) + DOUBT_MS;
}

bool dc_ws_target_may_freeze(const struct dc_ws_target *t)
{
    return t->pre_runs || t->post_began_ms < t->doubt_until_ms;
}

bool dc_ws_target_depends_on_post_hook(const struct dc_ws_target *t)
{
    return t->has_pre && !t->post_may_fail && t->pre != DC_WS_HOOK_FAILED;
}

bool dc_ws_target_is_pending(const struct dc_ws_target *t)
{
    return t->has_post && t->wanted == DC_WS_WANT_THAWED &&
           (t->needs_thaw || t->post_runs || dc_ws_target_may_freeze(t));
}

static enum dc_ws_step start_pre_hook(struct dc_ws_target *t, int64_t now_ms, int64_t *wake_ms)
{
    t->pre = DC_WS_HOOK_RUNNING;
    t->pre_runs = true;
    t->pre_deadline_ms = now_ms + t->pre_timeout_ms;
    *wake_ms = DC_MIN(*wake_ms, t->pre_deadline_ms);
    return DC_WS_STEP_PRE;
}

enum dc_ws_step dc_ws_target_step(struct dc_ws_target *t, int64_t now_ms, bool paused,
                                  int64_t *wake_ms)
{
    if (t->pre == DC_WS_HOOK_RUNNING && now_ms >= t->pre_deadline_ms)
        t->pre = DC_WS_HOOK_LOST;
    if (t->pre == DC_WS_HOOK_RUNNING)
        *wake_ms = DC_MIN(*wake_ms, t->pre_deadline_ms);
    if (t->post_runs)
        return DC_WS_STEP_NONE;
    if (t->wanted == DC_WS_WANT_FROZEN && t->has_pre && t->pre == DC_WS_HOOK_NOT_STARTED &&
        !t->pre_runs)
        return start_pre_hook(t, now_ms, wake_ms);
    if (!dc_ws_target_is_pending(t))
        return DC_WS_STEP_NONE;
    if (paused || now_ms < t->post_due_ms) {
        *wake_ms = DC_MIN(*wake_ms, DC_MAX(t->post_due_ms, paused ? now_ms + PAUSE_MS : 0));
        return DC_WS_STEP_NONE;
    }
    t->post_runs = t->post_counts = true;
    t->post_began_ms = now_ms;
    return DC_WS_STEP_POST;
}

void dc_ws_target_end_pre(struct dc_ws_target *t, enum dc_ws_hook_result result)
{
    t->pre_runs = false;
    if (t->pre == DC_WS_HOOK_RUNNING)
        t->pre = result;
    mark_for_thaw(t);
}

static int64_t get_retry_timeout(const struct dc_ws_target *t, enum dc_ws_hook_result result)
{
    if (result == DC_WS_HOOK_LOST)
        return RETRY_LOST_MS;
    if (!t->has_pre)
        return result == DC_WS_HOOK_DENIED ? 0 : RETRY_UNFROZEN_MS;
    return dc_ws_target_depends_on_post_hook(t) ? RETRY_FROZEN_MS : RETRY_UNFROZEN_MS;
}

static void retry_post_hook(struct dc_ws_target *t, enum dc_ws_hook_result result,
                            int64_t now_ms)
{
    if (t->failures == 0)
        t->failing_since_ms = t->post_began_ms;
    t->post_due_ms = now_ms + DC_MIN(SECOND_MS << DC_MIN(t->failures, 8u), RETRY_MAX_MS);
    t->failures++;
    t->needs_thaw = now_ms - t->failing_since_ms < get_retry_timeout(t, result);
    t->is_stuck = now_ms - t->failing_since_ms >= STUCK_MS || !t->needs_thaw;
}

void dc_ws_target_end_post(struct dc_ws_target *t, enum dc_ws_hook_result result,
                           int64_t now_ms)
{
    t->post_runs = false;
    if (!t->post_counts)
        return;
    if (result == DC_WS_HOOK_SUCCEEDED) {
        t->needs_thaw = t->is_stuck = false;
        t->failures = 0;
    }
    /*
     * A precautionary repeat of the post hook is allowed to fail, because usually nothing is
     * frozen.
     */
    if (t->needs_thaw || result == DC_WS_HOOK_LOST)
        retry_post_hook(t, result, now_ms);
    else
        t->post_due_ms =
            now_ms + (t->pre_runs ? t->limit_ms : DC_MIN(t->limit_ms, DOUBT_REPEAT_MS));
}
