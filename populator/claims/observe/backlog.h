// SPDX-License-Identifier: Apache-2.0
/*
 * observe/backlog.h - postpones non-urgent API writes while many PVCs are being processed.
 *
 * In a backlog, many PVCs wait for Kubernetes, which handles them one at a time, so each of our
 * writes delays them all. Temporary PVCs are therefore cleaned up after the backlog, a few at a
 * time. PVCs that wait for a stuck driver make no progress, and do not count as a backlog.
 *
 * In a burst, many PVCs are created or deleted together, and the API server is the bottleneck.
 * Temporary PVCs are then deleted after the users' PVCs. New PVCs get our finalizer slightly
 * later, because a write conflict makes the provisioner retry and emit two Events.
 *
 * The caller supplies the time.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "plan/plan.h"

/* --- A backlog --- */

/*
 * The number of waiting PVCs that makes a backlog. It also limits concurrent cleanups, so that
 * a new PVC does not queue behind all of them.
 */
#define DC_BACKLOG_THRESHOLD 8u
/* A backlog ends when no PVC has made progress for this long. */
#define DC_BACKLOG_PAUSE_MS 2000u
/* The longest time for which work is postponed. */
#define DC_BACKLOG_MAX_DELAY_MS 60000u

/* The backlog state of one PVC. Initialise it with zeros. */
struct dc_backlog_claim {
    enum { DC_TIDY_UNASKED, DC_TIDY_WAITS, DC_TIDY_RUNS } tidy;
    enum dc_phase waits_in; /* DC_PHASE_NONE unless the PVC is waiting for Kubernetes. */
    uint64_t since_ms;      /* When the PVC's cleanup was first postponed. */
    TAILQ_ENTRY(dc_backlog_claim) link;
};

/* Initialise this struct with zeros. */
struct dc_backlog {
    TAILQ_HEAD(, dc_backlog_claim) postponed;
    unsigned waiting, running_cleanups;
    uint64_t until_ms;
};

/*
 * Whether the PVC is in a phase before or after the data transfer, is unfinished, and has no
 * Event to report other than a transient one.
 */
bool dc_backlog_is_routine(const struct dc_report *report);

/* Updates the backlog with the plan's latest report about a PVC. */
void dc_backlog_update(struct dc_backlog *backlog, struct dc_backlog_claim *claim,
                       const struct dc_report *report, uint64_t now_ms);
void dc_backlog_forget(struct dc_backlog *backlog, struct dc_backlog_claim *claim);
bool dc_backlog_is_active(const struct dc_backlog *backlog, uint64_t now_ms);

/*
 * Postpones the cleanup of a bound PVC during a backlog. Returns the longest time to wait for
 * dc_backlog_take(), or 0 to clean up now.
 */
uint64_t dc_backlog_defer(struct dc_backlog *backlog, struct dc_backlog_claim *claim,
                          uint64_t now_ms);
/* Returns the time since the PVC's cleanup was postponed, or 0 if it never was. */
uint64_t dc_backlog_deferred_ms(const struct dc_backlog_claim *claim, uint64_t now_ms);
/*
 * Returns the next PVC to clean up, or NULL. The PVC holds a cleanup slot until
 * dc_backlog_forget().
 */
struct dc_backlog_claim *dc_backlog_take(struct dc_backlog *backlog, uint64_t now_ms);
/*
 * Returns the time until dc_backlog_take() can return a PVC, or UINT64_MAX if no timer is
 * needed.
 */
uint64_t dc_backlog_wait_ms(const struct dc_backlog *backlog, uint64_t now_ms);

/* --- A burst --- */

/* A burst ends when no PVC has arrived for this long. */
#define DC_BURST_PAUSE_MS 1000u

/* Initialise this struct with zeros. */
struct dc_burst {
    uint64_t last_ms; /* When the last PVC arrived. */
    unsigned count;   /* The number of PVCs in the current burst. */
};

void dc_burst_add_arrival(struct dc_burst *burst, uint64_t now_ms);
/*
 * Whether a PVC should wait for the burst to end, which it does for at most `most_ms`.
 * `*since_ms` stores when that PVC began to wait, and must be 0 at first.
 */
bool dc_burst_must_wait(const struct dc_burst *burst, uint64_t now_ms, uint64_t most_ms,
                        uint64_t *since_ms);
