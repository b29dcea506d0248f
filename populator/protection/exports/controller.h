// SPDX-License-Identifier: Apache-2.0
/*
 * exports/controller.h - the controller of VolumeExports, and what its reconcilers share.
 *
 *     serve.c      without a destination: people download the volumes
 *     push.c       with one: agents store the volumes there
 *     schedule.c   of a WorkloadSnapshot with a schedule: it makes a push for each snapshot, and deletes old backups
 *     drill.c      ... and restores backups from time to time, to prove them
 *     cleanup.c    of an export that is gone, nothing stays on a node or in the hidden namespace
 */
#pragma once
#include "agents/calls.h"
#include "agents/logins.h"
#include "agents/settings.h"
#include "runtime/frame/controller.h"

/* Its settings are a struct dc_agent_settings. */
extern const struct dc_controller dc_exports_controller;

extern const struct dc_reconciler dc_ex_serve_reconciler, dc_ex_push_reconciler,
    dc_ex_schedule_reconciler, dc_ex_leftover_reconciler, dc_ex_orphan_reconciler;

struct dc_ex_context {
    struct dc_work *work;
    const struct dc_agent_settings *settings;
    struct dc_agents *agents;
    struct dc_logins logins;
    struct dc_family *schedules, *last_backups, *deadlines; /* metrics */
    struct dc_family *last_restores, *drill_deadlines, *damaged, *lost, *unreadable;
};

/* What an outcome has asked for. */
enum dc_ex_step {
    DC_EX_STEP_NONE,
    /* Of one volume. */
    DC_EX_STEP_COPY,
    DC_EX_STEP_START,
    DC_EX_STEP_STOP,
    DC_EX_STEP_AUTHORITY,
    DC_EX_STEP_WORKER_SECRET,
    DC_EX_STEP_WORKER,
    DC_EX_STEP_LIST, /* what an agent has */
    /* Of a download. */
    DC_EX_STEP_READ_TOKEN,
    DC_EX_STEP_MAKE_TOKEN,
    /* Of a bucket. */
    DC_EX_STEP_LOGIN,
    DC_EX_STEP_RESERVE,
    DC_EX_STEP_PROBE,
    DC_EX_STEP_APPLICATION,
    DC_EX_STEP_MANIFESTS,
    DC_EX_STEP_LOCKED_MANIFESTS,
    DC_EX_STEP_FOUND_MANIFESTS,

    /* Of a drill. */
    DC_EX_STEP_DRILL_LOGIN,
    DC_EX_STEP_DRILL_LOAD,
    DC_EX_STEP_DRILL_WRITE,
    /* Of a schedule. */
    DC_EX_STEP_CHILD,
    DC_EX_STEP_CHECK_ROLE,
    DC_EX_STEP_SYNC_LOGIN,
    DC_EX_STEP_SYNC,
    /* Of its locks. */
    DC_EX_STEP_LOCK_LOGIN,
    DC_EX_STEP_LOCK,
};

static inline int64_t dc_ex_now(const struct dc_view *v)
{
    return v->wall_ms / 1000;
}

/* Messages do not know const; these texts are only read. */
static inline char *dc_ex_borrow(const char *text)
{
    return (char *)(uintptr_t)text;
}

/* --- Failures that the status tells of --- */

struct dc_ex_failure {
    char reason[64], text[512]; /* "": the last try has not failed */
    unsigned count;             /* in a row                        */
    int64_t retry_s;            /* later with each                 */
};

void dc_ex_note_failure(struct dc_ex_failure *f, const struct dc_view *v, const char *reason,
                        const char *text);
/* The same for a step that cannot begin: the next reconcile, at once, reports it. */
void dc_ex_fail_step(struct dc_ex_failure *f, const struct dc_view *v, const char *reason,
                     const char *text, struct dc_outcome *out);
void dc_ex_forget_failure(struct dc_ex_failure *f);

/* The answer to the step's one request, if people have to hear of it; else NULL. */
const struct dc_answer *dc_ex_find_refusal(const struct dc_view *v);
/* The same as the failure CopyFailed, of a request that creates `what` in the export's namespace. */
void dc_ex_note_refusal(struct dc_ex_failure *f, struct dc_view *v, const char *what);

/* --- For all outcomes --- */

#define DC_EX_NEVER INT64_MAX
/* At that time, in seconds since 1970, or never. */
void dc_ex_wake_at(struct dc_outcome *out, const struct dc_view *v, int64_t wake_s);
/* The condition Ready, in out->status; with an Event if its reason is new. */
void dc_ex_set_ready(struct dc_outcome *out, const struct dc_view *v, const json_t *export,
                     bool is, enum dc_kube_event_type type, const char *reason,
                     const char *message);
/* Metadata of an object that goes with the export, in its namespace. Takes labels, which may be NULL. */
json_t *dc_ex_owned_metadata(const json_t *export, const char *name, json_t *labels);
