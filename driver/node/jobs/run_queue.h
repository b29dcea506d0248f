// SPDX-License-Identifier: Apache-2.0
/*
 * node/jobs/run_queue.h - limits how many fills and pushes run at once. Queued jobs start round
 * robin by namespace, and in arrival order within a namespace.
 *
 * An upload job is parked, and needs no slot, until its first bytes arrive.
 */
#pragma once
#include "node/jobs/table.h"

/* Error message format. The argument is the number of running fills. */
#define DC_NO_RUN_SLOT_TEXT \
    "%u transfers are running on this node, which is the limit; try again soon"

/* Assigns the job its position in the queue. The caller holds the table's lock. */
void dc_run_queue_add(struct dc_table *t, struct dc_job *job);
/*
 * Gives up the job's queue position, so that it does not delay later jobs of its namespace. The
 * caller holds the table's lock.
 */
void dc_run_queue_leave(const struct dc_table *t, struct dc_job *job);

/*
 * Assigns free run slots in queue order, waking jobs that already have a thread. Returns the
 * first job that needs a thread, or NULL. The caller holds the table's lock.
 */
struct dc_job *dc_run_queue_assign_slots(struct dc_table *t);

/* Makes an admitted job eligible to run. The table takes ownership of `req`. */
void dc_table_queue(struct dc_table *t, struct dc_job *job, struct dc_request *req);

enum dc_queue_action {
    DC_QUEUE_ACTION_NONE,
    DC_QUEUE_ACTION_RUN, /* The job got a run slot: start it. */
    DC_QUEUE_ACTION_END, /* The job was cancelled while queued: end it. */
};
/*
 * Finds the next job to start or end. The caller owns the reference in `*ret` and its request.
 */
enum dc_queue_action dc_table_dequeue_job(struct dc_table *t, struct dc_job **ret);
/*
 * Returns true if the job is queued for lack of a run slot or memory, rather than just waiting
 * for the next dc_table_dequeue_job().
 */
bool dc_table_lacks_run_slot(struct dc_table *t, const struct dc_job *job);
/* If the job is a queued push, adds the reason to `*ret`. */
void dc_table_describe_push_wait(struct dc_table *t, const struct dc_job *job,
                                 struct dc_export_progress *ret);

/*
 * dc_table_release_run_slot() releases the run slot of an idle upload. Call
 * dc_table_dequeue_job() afterwards. dc_table_reacquire_run_slot() waits for a slot again.
 * After `timeout_ms` it fails with DC_EXHAUSTED, but the job keeps its queue position. Both may
 * be called repeatedly.
 */
void dc_table_release_run_slot(struct dc_table *t, struct dc_job *job);
int dc_table_reacquire_run_slot(struct dc_table *t, struct dc_job *job, uint32_t timeout_ms,
                                struct dc_err *err);

/*
 * Releases the run slot and memory of a job that was refused more memory, and puts it first in
 * the queue. Returns false if the job could never get enough. Otherwise call
 * dc_table_dequeue_job(), then dc_table_await_run_slot().
 */
bool dc_table_requeue(struct dc_table *t, struct dc_job *job);
/* Blocks until the job has a run slot. Fails with DC_CANCELLED if it is cancelled first. */
int dc_table_await_run_slot(struct dc_table *t, struct dc_job *job, struct dc_err *err);

/*
 * Parks an upload job, without a thread or run slot, until a client sends data. The table takes
 * ownership of `req`. Returns false and does nothing if the job was cancelled.
 */
bool dc_table_park(struct dc_table *t, struct dc_job *job, struct dc_request *req);
/*
 * Like dc_table_park(), for the job's own thread. On success, drops the reference and sets
 * `*ret` to the next job to run. If that is NULL, `t` may already be freed.
 */
bool dc_table_park_and_get_next(struct dc_table *t, struct dc_job *job, struct dc_request *req,
                                struct dc_job **ret);
/*
 * Moves a parked job to the run queue. Call dc_table_dequeue_job() afterwards. Returns false if
 * the job was not parked.
 */
bool dc_table_unpark(struct dc_table *t, struct dc_job *job);
bool dc_table_is_parked(struct dc_table *t, const struct dc_job *job);
/* Returns true if the job was cancelled while queued or parked. */
bool dc_table_is_cancelled_in_queue(struct dc_table *t, const struct dc_job *job);
/* Notifies watchers immediately that the job's upload state has changed. */
void dc_table_notify_watchers(struct dc_table *t, struct dc_job *job);

/*
 * Starts an admitted job that only serves a volume and so needs no run slot. Adds a reference
 * for the caller.
 */
void dc_table_start_without_slot(struct dc_table *t, struct dc_job *job);

/*
 * Like dc_job_end(), but returns the next job to run. If that is NULL, `t` may already be
 * freed.
 */
struct dc_job *dc_job_end_and_get_next(struct dc_table *t, struct dc_job *job,
                                       const struct dc_err *err);
