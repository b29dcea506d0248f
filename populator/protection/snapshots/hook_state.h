// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/hook_state.h - a pure state machine that schedules the hooks of one pod or VM, so
 * that it always ends up thawed.
 *
 * A freeze runs the pre hook. A thaw runs the post hook, with retries until it succeeds or
 * times out.
 *
 * Kubernetes cannot kill an exec command, so a slow pre hook may freeze the pod after the thaw.
 * The post hook is therefore repeated while the pre hook runs, and once more after it ends. If
 * the connection or the controller was lost, the end cannot be observed, and the repeats
 * continue for a while after the pre hook's timeout. Times are in milliseconds.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* The result of a hook. DC_WS_HOOK_DENIED and all later values are failures. */
enum dc_ws_hook_result {
    DC_WS_HOOK_NOT_STARTED, /* This process has not started the hook. */
    DC_WS_HOOK_RUNNING,
    DC_WS_HOOK_SUCCEEDED, /* The hook succeeded. */
    DC_WS_HOOK_DENIED,    /* The controller lacks permission to run the hook. */
    DC_WS_HOOK_FAILED,    /* The command failed. */
    DC_WS_HOOK_LOST,      /* No response came in time; the node may be down. */
};

enum dc_ws_wanted { DC_WS_WANT_NOTHING, DC_WS_WANT_FROZEN, DC_WS_WANT_THAWED };

/* Set the first group of fields, and zero the rest. */
struct dc_ws_target {
    bool has_pre, has_post;
    bool post_may_fail; /* The post hook has onError: Continue. */
    int64_t pre_timeout_ms;
    int64_t limit_ms; /* The longest time that the target may stay frozen. */

    enum dc_ws_wanted wanted;
    /* Becomes DC_WS_HOOK_LOST at the timeout, even if the hook is still running. */
    enum dc_ws_hook_result pre;
    bool pre_runs; /* The pre hook is running, and we will be notified when it ends. */
    int64_t pre_deadline_ms; /* When the latest pre hook times out. */
    /* A pre hook that we lost track of may be running until this time. */
    int64_t doubt_until_ms;

    /* No post hook has succeeded since the target could last have been frozen. */
    bool needs_thaw;
    bool post_runs;
    /* No pre hook has ended since the running post hook began, so its result is valid. */
    bool post_counts;
    int64_t post_began_ms, post_due_ms;
    unsigned failures; /* Consecutive failures of the post hook. */
    int64_t failing_since_ms;
    /* The post hook has failed for so long that the snapshot stops waiting for it. */
    bool is_stuck;
};

enum dc_ws_step { DC_WS_STEP_NONE, DC_WS_STEP_PRE, DC_WS_STEP_POST };

/*
 * Sets the desired state. DC_WS_WANT_NOTHING prepares for another freeze, but keeps track of
 * hooks that may still be running.
 */
void dc_ws_target_set_desired_state(struct dc_ws_target *t, enum dc_ws_wanted wanted);
/*
 * Records that a pre hook with this deadline may be running, and that its end cannot be
 * observed.
 */
void dc_ws_target_record_lost_hook(struct dc_ws_target *t, int64_t pre_deadline_ms,
                                   int64_t now_ms);

/*
 * Returns the hook to start, and records it as started. `paused` delays the post hook because
 * another snapshot has frozen the target. Lowers *wake_ms to the time of the next call.
 */
enum dc_ws_step dc_ws_target_step(struct dc_ws_target *t, int64_t now_ms, bool paused,
                                  int64_t *wake_ms);
void dc_ws_target_end_pre(struct dc_ws_target *t, enum dc_ws_hook_result result);
void dc_ws_target_end_post(struct dc_ws_target *t, enum dc_ws_hook_result result,
                           int64_t now_ms);

/*
 * Returns true if a pre hook may still freeze the target, or may have since the last post hook
 * began.
 */
bool dc_ws_target_may_freeze(const struct dc_ws_target *t);
/* Returns true if the target may be frozen for as long as its post hook does not succeed. */
bool dc_ws_target_depends_on_post_hook(const struct dc_ws_target *t);
/* Returns true if a post hook is running or still has to run. */
bool dc_ws_target_is_pending(const struct dc_ws_target *t);
