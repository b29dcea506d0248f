// SPDX-License-Identifier: Apache-2.0
/*
 * observe/backlog.h - many claims at once: what nobody waits for is put off.
 *
 * A backlog: many claims wait for the cluster, which works them off one by one.
 *
 * Each write of ours then delays all of them. So while the backlog lasts, what nobody waits for is left undone:
 *
 *     a claim is bound -> its hidden claim stays -> the backlog is over -> a few claims at a time are tidied up
 *
 * Claims that wait for a slow or broken driver are no backlog: nothing moves there. No clock of its own.
 *
 * A burst: many claims are created or deleted together.
 * The API server is the bottleneck. So the hidden claims and volumes of deleted claims go after all of these, for which
 * people wait. And claims that are created together are marked when others have written them, as a conflict makes
 * provisioners try again, with two Events each time.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "plan/plan.h"

/* --- A backlog --- */

/* Fewer waiting claims are no burden. As many are tidied up at once, so that a new one does not queue behind all. */
#define DC_BACKLOG_MANY 8u
/* When none of them has moved on for so long, it is over. */
#define DC_BACKLOG_PAUSE_MS 2000u
/* Nothing is left undone for longer. */
#define DC_BACKLOG_MOST_MS 60000u

/* Embedded by each claim. Zero-initialise. */
struct dc_backlog_claim {
    enum { DC_TIDY_UNASKED, DC_TIDY_WAITS, DC_TIDY_RUNS } tidy;
    uint64_t since_ms; /* when it began to wait for its turn to be tidied up */
    TAILQ_ENTRY(dc_backlog_claim) link;
    enum dc_phase waits_in; /* DC_PHASE_NONE: it does not wait for the cluster */
};

/* Zero-initialise. */
struct dc_backlog {
    TAILQ_HEAD(, dc_backlog_claim) untidy;
    unsigned waiting, tidying;
    uint64_t until_ms;
};

/* Whether the report says no more than that the claim is on its way to a volume, or to being bound. */
bool dc_backlog_is_routine(const struct dc_report *report);

/* What the plan says of a claim. */
void dc_backlog_note(struct dc_backlog *backlog, struct dc_backlog_claim *claim,
                     const struct dc_report *report, uint64_t now_ms);
void dc_backlog_forget(struct dc_backlog *backlog, struct dc_backlog_claim *claim);
bool dc_backlog_lasts(const struct dc_backlog *backlog, uint64_t now_ms);

/* A bound claim is to be tidied up: how long that waits at most for dc_backlog_take(). 0: it does not. */
uint64_t dc_backlog_defer(struct dc_backlog *backlog, struct dc_backlog_claim *claim,
                          uint64_t now_ms);
/* How long ago it was first told to wait; 0: it never was. */
uint64_t dc_backlog_deferred_ms(const struct dc_backlog_claim *claim, uint64_t now_ms);
/* The claim whose turn it is, until it is forgotten; NULL: none. */
struct dc_backlog_claim *dc_backlog_take(struct dc_backlog *backlog, uint64_t now_ms);
/* Milliseconds until dc_backlog_take() has one; UINT64_MAX: nothing is waiting for time. */
uint64_t dc_backlog_wait_ms(const struct dc_backlog *backlog, uint64_t now_ms);

/* --- A burst --- */

/* Without a claim for so long, it is over. */
#define DC_BURST_PAUSE_MS 1000u

/* Zero-initialise. */
struct dc_burst {
    uint64_t last_ms; /* when the last claim came */
    unsigned row;     /* so many, each within a pause after the one before */
};

void dc_burst_note(struct dc_burst *burst, uint64_t now_ms);
/*
 * Whether to wait, as it lasts, but no longer than most_ms. *since_ms: of this claim, 0 at first; since when it has
 * waited.
 */
bool dc_burst_must_wait(const struct dc_burst *burst, uint64_t now_ms, uint64_t most_ms,
                        uint64_t *since_ms);
