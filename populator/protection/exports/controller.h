// SPDX-License-Identifier: Apache-2.0
/*
 * exports/controller.h - the VolumeExport controller, and definitions that its reconcilers
 * share.
 *
 *   transfer/download.c  exports without a destination, which users download
 *   transfer/push.c      exports that node agents upload to a destination
 *   backups/schedule.c   scheduled backups: one push per snapshot, and retention
 *   drills/drill.c       periodic restore tests (drills) of those backups
 *   reader/cleanup.c     removes what deleted exports leave on nodes and in Decant's
 *                        namespace
 */
#pragma once
#include "exports/coverage_metrics.h"
#include "runtime/frame/controller.h"
#include "shared/agent_client/agent_calls.h"
#include "shared/agent_client/agent_settings.h"
#include "shared/agent_client/job_streams.h"
#include "shared/source_spec/token_exchange.h"

/* Takes a struct dc_agent_settings as its settings. */
extern const struct dc_controller dc_exports_controller;

extern const struct dc_reconciler dc_ex_serve_reconciler, dc_ex_push_reconciler,
    dc_ex_schedule_reconciler, dc_ex_leftover_reconciler, dc_ex_orphan_reconciler;

struct dc_ex_context {
    struct dc_work *work;
    const struct dc_agent_settings *settings;
    struct dc_agents *agents;
    struct dc_job_streams job_streams;
    struct dc_token_exchanges credentials;
    unsigned n_delta_queries; /* The running queries for changed blocks. */
    unsigned n_delta_reports; /* The same for delta_reports.c, which has its own limit. */
    /* Metrics. */
    struct dc_coverage_metrics coverage;
    struct dc_family *schedules, *last_backups, *last_captures, *deadlines;
    struct dc_family *last_restores, *drill_deadlines, *damaged, *lost, *unreadable;
    struct dc_family *ambiguous, *degraded, *last_copy_bytes, *failing;
    struct dc_family *read_bytes, *skipped_bytes, *tracking_failed, *hidden_changes;
};

/* Values of view->step, which identify the request that a response belongs to. */
enum dc_ex_step {
    DC_EX_STEP_NONE,
    /* Steps for one volume. */
    DC_EX_STEP_COPY,
    DC_EX_STEP_START,
    DC_EX_STEP_STOP,
    DC_EX_STEP_AUTHORITY,
    DC_EX_STEP_WORKER_SECRET,
    DC_EX_STEP_WORKER,
    DC_EX_STEP_CLIENT_CERTIFICATE,
    DC_EX_STEP_LIST, /* List an agent's jobs. */
    /* Steps for a download. */
    DC_EX_STEP_READ_TOKEN,
    DC_EX_STEP_MAKE_TOKEN,
    /* Steps for a bucket. */
    DC_EX_STEP_CREDENTIALS,
    DC_EX_STEP_RESERVE,
    DC_EX_STEP_APPLICATION,
    DC_EX_STEP_MANIFESTS,
    DC_EX_STEP_LOCKED_MANIFESTS,
    DC_EX_STEP_FOUND_MANIFESTS,

    /* Steps for a restore test. */
    DC_EX_STEP_DRILL_CREDENTIALS,
    DC_EX_STEP_DRILL_LOAD,
    DC_EX_STEP_DRILL_WRITE,
    /* Steps for scheduled backups. */
    DC_EX_STEP_CHILD,
    DC_EX_STEP_CHECK_ROLE,
    DC_EX_STEP_SYNC_CREDENTIALS,
    DC_EX_STEP_SYNC,
    /* Steps that try the bucket without the exception in status.upgradeExceptions. */
    DC_EX_STEP_TEST_CREDENTIALS,
    DC_EX_STEP_TEST_DESTINATION,
    /* Steps for extending object locks. */
    DC_EX_STEP_LOCK_CREDENTIALS,
    DC_EX_STEP_LOCK,
};

static inline int64_t dc_ex_now(const struct dc_view *v)
{
    return v->wall_ms / 1000;
}

/* Casts away const for a protobuf-c field that is only read. */
static inline char *dc_ex_cast_away_const(const char *text)
{
    return (char *)(uintptr_t)text;
}

/* --- Failures reported in the status --- */

struct dc_ex_failure {
    char reason[64], text[512]; /* `reason` is "" unless the last attempt failed. */
    unsigned count;             /* Consecutive failures. */
    int64_t retry_s;            /* When to retry, with exponential backoff. */
};

void dc_ex_record_failure(struct dc_ex_failure *f, const struct dc_view *v, const char *reason,
                          const char *text);
/* Records the failure of a step that could not start, and triggers a reconcile to report it. */
void dc_ex_fail_step(struct dc_ex_failure *f, const struct dc_view *v, const char *reason,
                     const char *text, struct dc_outcome *out);
void dc_ex_forget_failure(struct dc_ex_failure *f);

/*
 * Returns the response to the step's single request if it is an error to report to the user, or
 * NULL.
 */
const struct dc_answer *dc_ex_find_refusal(const struct dc_view *v);
/*
 * Records the failure CopyFailed if a request to create `what` in the export's namespace was
 * rejected.
 */
void dc_ex_record_rejection(struct dc_ex_failure *f, struct dc_view *v, const char *what);

/* --- Helpers for all reconcilers --- */

#define DC_EX_NEVER INT64_MAX
/* Schedules a reconcile at `wake_s` (Unix seconds), unless that is DC_EX_NEVER. */
void dc_ex_wake_at(struct dc_outcome *out, const struct dc_view *v, int64_t wake_s);
/* Sets the Ready condition in out->status, and emits an event if the reason changed. */
void dc_ex_set_ready(struct dc_outcome *out, const struct dc_view *v, const json_t *export,
                     bool is, enum dc_kube_event_type type, const char *reason,
                     const char *message);
/*
 * Builds the metadata of an object that the export owns. Takes ownership of `labels`, which may
 * be NULL.
 */
json_t *dc_ex_owned_metadata(const json_t *export, const char *name, json_t *labels);
