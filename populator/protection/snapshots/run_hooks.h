// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/run_hooks.h - runs a snapshot's hooks in its pods or VM, as scheduled by
 * hook_state.h.
 *
 * Hooks run on their own timer, so a thaw never waits for another pod's hook or for an API
 * write. Call these functions only on the event loop's thread.
 */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "kube/client.h"
#include "snapshots/hook_state.h"

struct dc_ws_runs;

/*
 * State shared by the hooks of all snapshots. Set every field except `first`, which starts as
 * NULL.
 */
struct dc_ws_runner {
    struct dc_loop *loop;
    struct dc_kube *kube;
    /* Called when the hook state of the snapshot with this UID may have changed. */
    void (*changed)(void *arg, const char *uid);
    void *arg;

    struct dc_ws_runs *first;
};

/*
 * A summary of one snapshot's hooks. Strings are "" when absent, unless stated otherwise, and
 * valid until the event loop runs again.
 */
struct dc_ws_hook_summary {
    enum dc_ws_hook_result pre; /* The worst result among the pre hooks that must succeed. */
    /* DC_WS_HOOK_FAILED means that some thaws keep failing and the rest are done. */
    enum dc_ws_hook_result post;
    bool expired; /* The thaw began before all volume snapshots were taken. */
    bool pending; /* A post hook is running or still has to run. */
    /* Describe the hook that failed or is still running. */
    const char *pre_text, *post_text;
    const char *ignored_text; /* The error of a pre hook that is allowed to fail. */
    /* The error of a failing thaw that may leave its pod or VM frozen. Otherwise NULL. */
    const char *frozen_text;
    bool has_thawed; /* Thaws have run, and all that end a freeze have succeeded. */
};

/*
 * Creates the state for running the hooks in the snapshot's status, and resumes any
 * status.pendingThaws left by a previous controller process.
 */
struct dc_ws_runs *dc_ws_runs_new(struct dc_ws_runner *runner, const json_t *snapshot);
/*
 * Picks up status.frozenSince. A new value begins a freeze period, which ends after
 * freezeTimeoutSeconds at the latest. `in_doubt` means that pre hooks from a previous
 * controller process may still be running.
 */
void dc_ws_runs_sync_with_status(struct dc_ws_runs *all, const json_t *snapshot, bool in_doubt);
/*
 * Reserves the workload while frozenSince is being written, so that no other snapshot starts to
 * freeze or thaw it.
 */
void dc_ws_runs_reserve(struct dc_ws_runs *all, bool reserved);
/*
 * Start the pre or post hooks. Both functions are idempotent. `early` means that some volume
 * snapshots are not taken yet.
 */
void dc_ws_runs_freeze(struct dc_ws_runs *all);
void dc_ws_runs_thaw(struct dc_ws_runs *all, bool early);

/* This function and the next four accept NULL for `all`. */
void dc_ws_summarize_hooks(const struct dc_ws_runs *all, struct dc_ws_hook_summary *ret);
/* Returns true if `all` is up to date with the snapshot's frozenSince and pendingThaws. */
bool dc_ws_runs_are_current(const struct dc_ws_runs *all, const json_t *snapshot);
/* Returns true if a post hook is running. */
bool dc_ws_runs_are_thawing(const struct dc_ws_runs *all);
/* Sets or removes status.pendingThaws. */
void dc_ws_report_pending_thaws(const struct dc_ws_runs *all, json_t *status);
/*
 * Finishes any outstanding thaws in the background, and then frees `all`. This works even if
 * the snapshot is gone because its finalizer was removed.
 */
void dc_ws_runs_abandon(struct dc_ws_runs *all);

/*
 * Returns a new array of the namespace's snapshots that have reserved or are thawing a
 * workload, as copied by dc_ws_runs_new().
 */
json_t *dc_ws_runner_find_busy(const struct dc_ws_runner *runner, const char *ns);
/* Cancels all hooks and frees their state. */
void dc_ws_runner_done(struct dc_ws_runner *runner);
