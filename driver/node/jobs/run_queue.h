// SPDX-License-Identifier: Apache-2.0
/*
 * node/jobs/run_queue.h - so many fills run at once. The others wait: one namespace after the other has a turn, and
 * within one those that came first.
 *
 * An upload that nobody sends anything to is parked: it wants no turn until the first bytes come.
 */
#pragma once
#include "node/jobs/table.h"

/* With how many run. */
#define DC_TURNS_TAKEN \
    "%u transfers are running on this node, which is the limit; try again soon"

/* Under the table's lock: give a job its place among those that wait. */
void dc_turn_queue(struct dc_table *t, struct dc_job *job);
/* ... and back, so that its namespace does not wait for a turn that it has not had. */
void dc_turn_leave(const struct dc_table *t, struct dc_job *job);

/* Turns that are free go to jobs that have a thread already, and the first other one is returned. */
struct dc_job *dc_turn_give(struct dc_table *t);

/* An admitted job, which waits since, may have its turn; req is the table's then. */
void dc_table_queue(struct dc_table *t, struct dc_job *job, struct dc_request *req);

enum dc_turn_kind {
    DC_TURN_NONE,
    DC_TURN_RUN, /* it is the job's turn                             */
    DC_TURN_END, /* it was asked to end while it waited: end it so    */
};
/* *ret: a reference to the job whose turn it is; its req is the caller's. */
enum dc_turn_kind dc_table_turn(struct dc_table *t, struct dc_job **ret);
/* It waits because others run, and not just for the moment until dc_table_turn() is asked. */
bool dc_table_lacks_turn(struct dc_table *t, const struct dc_job *job);

/*
 * A running job that only waits for somebody gives its turn away; dc_table_turn() finds whom to. Before
 * it goes on it waits for one again, as others do: DC_EXHAUSTED when none has come in timeout_ms, and then
 * it keeps its place. Both may be repeated.
 */
void dc_table_rest(struct dc_table *t, struct dc_job *job);
int dc_table_resume(struct dc_table *t, struct dc_job *job, uint32_t timeout_ms,
                    struct dc_err *err);

/*
 * A job whose run was refused memory gives back its turn and what it holds, and is the next to
 * get both. False: it could never have enough. Else ask dc_table_turn(), and then await it.
 */
bool dc_table_requeue(struct dc_table *t, struct dc_job *job);
/* DC_CANCELLED. */
int dc_table_await_turn(struct dc_table *t, struct dc_job *job, struct dc_err *err);

/*
 * An admitted job, or one whose thread is done with it, waits for a person: req is the table's. False: it
 * was asked to end, and nothing has happened.
 */
bool dc_table_park(struct dc_table *t, struct dc_job *job, struct dc_request *req);
/* The same by the job's thread; *ret as of dc_job_end_next(), after which t may be gone. Drops the reference. */
bool dc_table_park_next(struct dc_table *t, struct dc_job *job, struct dc_request *req,
                        struct dc_job **ret);
/* It waits for its turn from now on; ask dc_table_turn(). False: it is not parked. */
bool dc_table_unpark(struct dc_table *t, struct dc_job *job);
bool dc_table_parked(struct dc_table *t, const struct dc_job *job);
/* It was asked to end, and will do so without having begun. */
bool dc_table_unbegun(struct dc_table *t, const struct dc_job *job);
/* Who watches the job is reported at once of what has changed of its upload. */
void dc_table_report(struct dc_table *t, struct dc_job *job);

/* An admitted job begins at once, without a turn: it only reads a volume. The caller gets a reference. */
void dc_table_begin(struct dc_table *t, struct dc_job *job);

/* fill_table.c: dc_job_end(); returns the job whose turn it is now, as DC_TURN_RUN, or NULL: then t may be gone. */
struct dc_job *dc_job_end_next(struct dc_table *t, struct dc_job *job,
                               const struct dc_err *err);
