// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/hook_target.h - when the hooks of one pod or virtual machine run, so that a thaw is the last thing it sees. Pure.
 *
 *     freeze is wanted -> pre hook -> thaw is wanted -> post hook, until it works or the time for that is over
 *
 * Kubernetes cannot end a command. A pre hook that is still running may freeze the pod after the thaw, so the post hook is
 * repeated meanwhile, and once more after its end. Where that end cannot be seen, because the connection or the controller
 * was lost, the repeats go on for a while after the time-out of the pre hook. Times are milliseconds.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/* From DC_WS_RAN_DENIED on: failures. */
enum dc_ws_ran {
    DC_WS_RAN_NOT, /* by this process */
    DC_WS_RUNNING,
    DC_WS_RAN,        /* ... and all went well     */
    DC_WS_RAN_DENIED, /* there is no right to do so */
    DC_WS_RAN_FAILED, /* a command said so         */
    DC_WS_RAN_LOST,   /* no answer, or none in time: a node may be away */
};

enum dc_ws_wanted { DC_WS_WANT_NOTHING, DC_WS_WANT_FROZEN, DC_WS_WANT_THAWED };

/* Zeros, but for the first part. */
struct dc_ws_target {
    bool has_pre, has_post;
    bool post_may_fail; /* onError: Continue */
    int64_t pre_timeout_ms;
    int64_t limit_ms; /* how long it may be frozen */

    enum dc_ws_wanted wanted;
    enum dc_ws_ran pre;      /* DC_WS_RAN_LOST from its time-out on, even if it still runs */
    bool pre_runs;           /* its end will be seen                                       */
    int64_t pre_deadline_ms; /* of the latest pre hook                                     */
    int64_t doubt_until_ms;  /* one whose end will not be seen may run until then          */

    bool needs_thaw; /* no post hook has worked since it could last have been frozen */
    bool post_runs;
    bool post_counts; /* no pre hook has ended since the running one began            */
    int64_t post_began_ms, post_due_ms;
    unsigned failures; /* of post hooks, in a row */
    int64_t failing_since_ms;
    bool is_stuck; /* they have failed for so long that the snapshot does not wait for them */
};

enum dc_ws_step { DC_WS_STEP_NONE, DC_WS_STEP_PRE, DC_WS_STEP_POST };

/* With DC_WS_WANT_NOTHING it is ready for another freeze; what may still run is remembered. */
void dc_ws_target_want(struct dc_ws_target *t, enum dc_ws_wanted wanted);
/* A pre hook with this deadline may be running, and its end will not be seen. */
void dc_ws_target_doubt(struct dc_ws_target *t, int64_t pre_deadline_ms, int64_t now_ms);

/*
 * The hook to start now, which counts as started. paused: another snapshot holds the target, so no post hook may run.
 * *wake_ms is lowered to when to ask again.
 */
enum dc_ws_step dc_ws_target_step(struct dc_ws_target *t, int64_t now_ms, bool paused,
                                  int64_t *wake_ms);
void dc_ws_target_end_pre(struct dc_ws_target *t, enum dc_ws_ran result);
void dc_ws_target_end_post(struct dc_ws_target *t, enum dc_ws_ran result, int64_t now_ms);

/* A pre hook may have run since the last post hook began, or may yet. */
bool dc_ws_target_may_freeze(const struct dc_ws_target *t);
/* A post hook runs, or will. */
bool dc_ws_target_is_pending(const struct dc_ws_target *t);
