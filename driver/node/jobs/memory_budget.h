// SPDX-License-Identifier: Apache-2.0
/*
 * node/jobs/memory_budget.h - keeps all fills, probes and pushes within the agent's memory
 * limit.
 *
 * Each reserves an estimate when it starts, and requests more as it learns what its image
 * needs. If refused, it stops, releases everything and waits for the full amount. Nothing waits
 * while holding memory, so there is no deadlock.
 *
 * The last quarter of the budget is kept for the first fill, push and probe of each namespace,
 * and for uploads in progress, which cannot wait. Even those of one namespace leave half of
 * that quarter to others, unless a single job needs it.
 *
 * A push can run for days. Pushes therefore leave a quarter of the budget to fills, and those
 * of one namespace leave room for another's.
 */
#pragma once
#include <sys/queue.h>

#include "base/system/memory.h"
#include "base/system/thread.h"

/* Maximum number of concurrent pushes. More would only compete for processors and bandwidth. */
#define DC_RUNNING_PUSHES_MAX 8u

/* Protected by `monitor`. To initialise, zero the struct and set `monitor`. */
struct dc_budget {
    struct dc_monitor *monitor;
    uint64_t bytes; /* Total budget, or 0 for no limit. */
    uint64_t held;
    /* All jobs have the same tenant, as in a worker pod, so nothing is kept for others. */
    bool single_tenant;
    LIST_HEAD(, dc_job_reservation) holds;
};

struct dc_job_reservation {
    struct dc_memory_account account; /* The engine requests memory through this. */
    struct dc_budget *budget;
    const char *tenant; /* The job's namespace. NULL for a probe whose namespace is unknown. */
    enum { DC_FOR_FILL, DC_FOR_PUSH, DC_FOR_PROBE } kind;
    bool is_upload;
    uint64_t overhead; /* Overhead in bytes, on top of what the engine requests. */
    uint64_t wanted;   /* Bytes needed to start. Raised when an engine request is refused. */
    uint64_t held;
    LIST_ENTRY(dc_job_reservation) link; /* In the budget's list while `held` is nonzero. */
};

/* Returns the part of a cgroup memory limit that is available to jobs, or 0 if `limit` is 0. */
uint64_t dc_budget_from_cgroup_limit(uint64_t limit);

/*
 * Initialises a reservation that needs `beside` bytes of overhead plus `expected` bytes for the
 * engine. Reserves nothing yet.
 */
void dc_job_reservation_init(struct dc_job_reservation *h, struct dc_budget *b, uint64_t beside,
                             uint64_t expected);
/*
 * Raises the initial estimate to `expected` bytes, for a fill that cannot start over. Capped at
 * half of the budget, so that other fills can still run.
 */
void dc_job_reservation_raise_estimate(struct dc_job_reservation *h, uint64_t expected);
/* Returns the memory account to pass to the engine, or NULL if there is no limit. */
struct dc_memory_account *dc_job_reservation_get_account(struct dc_job_reservation *h);

/* --- Call these with the budget's monitor held. A zeroed reservation needs no memory. --- */

/* Returns true if the budget can grant `h->wanted` bytes. */
bool dc_job_reservation_fits(const struct dc_job_reservation *h);
/* Returns true if the running pushes leave room for the push `h`, if there is enough memory. */
bool dc_job_reservation_allows_push(const struct dc_job_reservation *h);
/* Returns true if no other job of the same kind and namespace holds memory. */
bool dc_job_reservation_is_first_in_namespace(const struct dc_job_reservation *h);
/* Returns true if `h` needs more memory than it holds, and could get it when other jobs end. */
bool dc_job_reservation_needs_more(const struct dc_job_reservation *h);
/*
 * Sets the reserved amount. After lowering it, call dc_table_dequeue_job() to start waiting
 * jobs.
 */
void dc_job_reservation_set(struct dc_job_reservation *h, uint64_t bytes);
