// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/run_hooks.h - run the hooks of a snapshot in its pods or its virtual machine, each as hook_target.h says.
 *
 * They have a timer of their own: no pod waits for its thaw on the hook of another one, or on a write to the API server.
 * All on the loop's thread.
 */
#pragma once
#include "base/text/json.h"
#include "decant/err.h"
#include "kube/client.h"
#include "snapshots/hook_target.h"

struct dc_ws_runs;

/* What the hooks of all snapshots share. Zeros, but for the first part. */
struct dc_ws_runner {
    struct dc_loop *loop;
    struct dc_kube *kube;
    /* Something has changed for the snapshot with this UID. */
    void (*changed)(void *arg, const char *uid);
    void *arg;

    struct dc_ws_runs *first;
};

/* How the hooks of one snapshot stand. Texts are borrowed until the loop runs again; "": none. */
struct dc_ws_ran_all {
    enum dc_ws_ran pre;  /* the worst, of those that must not fail                 */
    enum dc_ws_ran post; /* DC_WS_RAN_FAILED: some are stuck, the others are thawed */
    bool expired;        /* the thaw began before all volumes were taken           */
    bool pending;        /* some post hook runs, or will                           */
    const char *pre_text, *post_text; /* which one has failed, or is waited for    */
    const char *ignored_text;         /* of a pre hook that was allowed to fail    */
};

/*
 * For the hooks in the status of snapshot: see begin.h. Those of status.pendingThaws are taken over from an
 * earlier controller. DC_NO_MEMORY.
 */
int dc_ws_runs_new(struct dc_ws_runner *runner, const json_t *snapshot, struct dc_ws_runs **ret,
                   struct dc_err *err);
/*
 * Follow status.frozenSince: a new one begins a freeze, which ends at its limit at the latest. in_doubt: an earlier controller
 * wrote it, and its pre hooks may still be running.
 */
void dc_ws_runs_follow(struct dc_ws_runs *all, const json_t *snapshot, bool in_doubt);
/* While frozenSince is being written, so that no other snapshot begins to freeze or thaw the same workload. */
void dc_ws_runs_reserve(struct dc_ws_runs *all, bool reserved);
/* Both may be repeated. early: not all volumes are taken. */
void dc_ws_runs_freeze(struct dc_ws_runs *all);
void dc_ws_runs_thaw(struct dc_ws_runs *all, bool early);

/* all may be NULL in these. */
void dc_ws_runs_sum_up(const struct dc_ws_runs *all, struct dc_ws_ran_all *ret);
/* Whether they have followed what the status of snapshot says. */
bool dc_ws_runs_are_current(const struct dc_ws_runs *all, const json_t *snapshot);
/* Whether a post hook is running just now. */
bool dc_ws_runs_are_thawing(const struct dc_ws_runs *all);
/* Write status.pendingThaws, or remove it. False: out of memory. */
bool dc_ws_runs_report(const struct dc_ws_runs *all, json_t *status);
/* The snapshot is gone, perhaps because somebody removed its finalizer: thaw what is left, then free all. */
void dc_ws_runs_abandon(struct dc_ws_runs *all);

/* The snapshots of a namespace that are reserved or are thawing, as they were then: a new array; NULL: out of memory. */
json_t *dc_ws_runner_find_busy(const struct dc_ws_runner *runner, const char *ns);
/* Frees all runs, and cancels their hooks. */
void dc_ws_runner_done(struct dc_ws_runner *runner);
