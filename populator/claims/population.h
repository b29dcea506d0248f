// SPDX-License-Identifier: Apache-2.0
/*
 * claims/population.h - what a claim's owner is told: its Population, and Events on the claim.
 *
 * For display only: best effort, never read back, waited for only at the end and not for long. A
 * Population is written when a phase has lasted for a second, then at most once a second, and all that
 * have something new to say together at most 10 times a second; success and failure at once. What is
 * told in between is merged, and an Event that tells of progress alone goes with the write of the
 * Population that says the same. A claim that only waits in a backlog gets one such Event, and no Population yet.
 */
#pragma once
#include "claims/context.h"
#include "runtime/activity.h"

extern const struct dc_reconciler dc_population_reconciler;

/* What is known beside the report; "" and 0: not yet. */
struct dc_status_facts {
    const char *node, *digest;
    bool is_digest_inherited;  /* from the fill of a cached volume */
    enum dc_strategy strategy; /* of a Clone */
    const char *why;           /* that strategy; static, or the observation's */
    int64_t attempt;

    /* For status.failedWith. secret_versions is NULL unless a change of them starts a retry. */
    const char *retry, *secret_versions;
    int64_t source_generation;
};

/* From the claim's reconcile. An Event goes into *out when reason or message differ from the last one's. */
void dc_population_report(struct dc_claims *c, const struct dc_view *view,
                          const struct dc_entry *e, const json_t *claim,
                          const struct dc_report *report, const struct dc_status_facts *facts,
                          struct dc_outcome *out);
/* Nothing more will be reported. What is pending is still written, unless the claim is gone or going. */
void dc_population_end(struct dc_claims *c, const char *uid, bool claim_gone);

/* The phase that was last reported; DC_PHASE_NONE: none was. */
enum dc_phase dc_population_phase(const struct dc_claims *c, const char *uid);
/* See claims/failing.h. */
enum dc_state dc_population_state(const struct dc_claims *c, const char *uid, int64_t wall_ms);
/* Whether all that was reported has been written. */
bool dc_population_is_written(const struct dc_claims *c, const char *uid);

/* The Population of the claim with this name and UID; a new reference, NULL: out of memory. */
json_t *dc_population_make(const char *ns, const char *name, const char *uid);
/* Its status for people; the same. */
struct dc_status_fields {
    const struct dc_report *report;
    const struct dc_fill_findings *fill;
    struct dc_status_facts facts;
    const char *last_error;
    const char *since;         /* RFC 3339, of the condition */
    const char *failing_since; /* RFC 3339, or NULL */
};
json_t *dc_status_make(const struct dc_status_fields *f);
