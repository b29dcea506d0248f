// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status/population.h - reports progress to the user, in a Population object and in
 * Events on the PVC.
 *
 * Reporting is best effort, and no decision depends on it. Success and failure are written at
 * once. Other updates are merged: a phase must last a second, each Population is written at
 * most once a second, and all together are updated at most 10 times a second. Progress Events
 * are sent with those writes. A PVC that is only waiting in a backlog gets one Event, and its
 * Population later.
 */
#pragma once
#include "claims/context.h"
#include "runtime/progress_state.h"

extern const struct dc_reconciler dc_population_reconciler;

/* Status fields that are not part of the report. "" and 0 mean unknown. */
struct dc_status_facts {
    const char *node, *digest;
    const char *left_out; /* May be NULL. */
    /* The digest was computed when the cached volume was populated. */
    bool is_digest_inherited;
    enum dc_strategy strategy; /* Set only for a Clone. */
    const char *why;           /* The reason for the strategy. Borrowed. */
    int64_t attempt;

    /*
     * The inputs of a failed attempt, for status.failedWith. `secret_versions` is NULL unless
     * editing the Secrets would trigger a retry.
     */
    const char *retry, *secret_versions;
    int64_t source_generation;
};

/*
 * Queues a status update from the PVC's reconcile. Adds an Event to `*out` if the reason or
 * message has changed.
 */
void dc_population_report(struct dc_claims *c, const struct dc_view *view,
                          const struct dc_entry *e, const json_t *claim,
                          const struct dc_report *report, const struct dc_status_facts *facts,
                          struct dc_outcome *out);
/* Ends reporting for a PVC. A pending update is still written, unless `claim_gone` is set. */
void dc_population_end(struct dc_claims *c, const char *uid, bool claim_gone);

/* Returns the last reported phase, or DC_PHASE_NONE. */
enum dc_phase dc_population_phase(const struct dc_claims *c, const char *uid);
/*
 * Returns whether the PVC is progressing, waiting, stuck or done. See
 * claims/status/failure_tracking.h.
 */
enum dc_state dc_population_state(const struct dc_claims *c, const char *uid, int64_t wall_ms);
/* Whether the PVC's Population has no status update queued or in flight. */
bool dc_population_is_written(const struct dc_claims *c, const char *uid);

/* Builds the Population for a PVC. Returns a new reference. */
json_t *dc_population_make(const char *ns, const char *name, const char *uid);
/*
 * The input of dc_status_make(), which returns a new Population status, or NULL if the report
 * is not valid UTF-8.
 */
struct dc_status_fields {
    const struct dc_report *report;
    const struct dc_fill_findings *fill;
    struct dc_status_facts facts;
    const char *last_error;
    const char *since;         /* The condition's lastTransitionTime, in RFC 3339 format. */
    const char *failing_since; /* An RFC 3339 time, or NULL. */
    int64_t progress_ms; /* Wall time of the last progress, or 0 to keep the stored one. */
};
json_t *dc_status_make(const struct dc_status_fields *f);
