// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/wait.h - how commands wait for the cluster, and what they report when they stop
 * waiting.
 */
#pragma once
#include "base/text/buf.h"
#include "cli/common/cluster_session.h"

enum cli_progress { CLI_WAITS, CLI_DONE, CLI_FAILED };

/*
 * Read the current state. With CLI_WAITS, describe it in `state`: as plain text if the user
 * must see it, and otherwise with one of the following two functions. With CLI_FAILED, set *err
 * unless the caller reports the failure itself.
 */
typedef enum cli_progress cli_check_fn(void *arg, struct dc_buf *state, struct dc_err *err);

/*
 * Describe a routine step in the empty `state`. A terminal overwrites it with the next state. A
 * log receives it only if nothing else was printed for ten seconds.
 */
void cli_describe_step(struct dc_buf *state, const char *step);
/* Like cli_describe_step(), with a progress bar, rate and ETA. `total` is 0 if unknown. */
void cli_describe_transfer(struct cli_session *s, uint64_t done, uint64_t total,
                           struct dc_buf *state);

/* Print a state ahead of cli_wait(), which then does not repeat it. */
void cli_print_state(struct cli_session *s, const char *state);

/* Like cli_describe_step(), for a tree of which this many files have been listed. */
void cli_describe_listing(uint64_t files, struct dc_buf *state);
/* Print that step outside of cli_wait(). Call cli_erase_step() after the last time. */
void cli_print_listing(struct cli_session *s, uint64_t files);
void cli_erase_step(const struct cli_session *s);

/* Record that the transfer has just made progress, which restarts --patience. */
void cli_note_progress(struct cli_session *s);
/* Return when --patience runs out unless there is more progress. */
uint64_t cli_get_stall_deadline(const struct cli_session *s);
/*
 * Pause after attempt number `attempt`, counting from 0. The first pauses are short, because a
 * transfer normally begins with a few attempts that are too early.
 */
int cli_pause_before_retry(struct cli_session *s, unsigned attempt, struct dc_err *err);

/*
 * Call check until it returns CLI_DONE or CLI_FAILED, and print each new state to standard
 * error. Tolerates a restart of the API server. until_ns is the deadline from --patience, or 0.
 * Progress that `check` notes postpones it.
 */
enum cli_progress cli_wait(struct cli_session *s, cli_check_fn *check, void *arg,
                           uint64_t until_ns, struct dc_err *err);

/*
 * For decant status: with --watch, call cli_wait(). Otherwise call `check` once, and print the
 * state of the operation `name` to standard output if it is unfinished.
 */
enum cli_progress cli_report_progress(struct cli_session *s, cli_check_fn *check, void *arg,
                                      const char *name, struct dc_err *err);

/*
 * Like cli_wait(), for a schedule's times, which only the controller can validate. A mistake in
 * them prevents all backups, so even --no-wait waits for this, but at most for ten seconds.
 * Returns 0 unless `check` fails.
 */
int cli_await_validation(struct cli_session *s, cli_check_fn *check, void *arg,
                         struct dc_err *err);

/* What keeps an unfinished operation from making progress. */
enum cli_obstacle { CLI_NO_OBSTACLE, CLI_RETRIED_ERROR, CLI_NEEDS_PERSON };

/*
 * Call this in each check of an unfinished operation. Returns true once it has been blocked for
 * so long that the command should fail, which never happens with --watch.
 */
bool cli_should_give_up(struct cli_session *s, enum cli_obstacle obstacle);

#define CLI_UNFINISHED "it has not finished yet. To wait for it, run: "

/* Print a warning, at most once, if the Lease shows that no controller is running. */
void cli_warn_if_no_controller(struct cli_session *s);

/* Record what continues in the cluster if the command stops waiting, and how to cancel it. */
void cli_set_interrupt_message(struct cli_session *s, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/* Print a line to standard error, after the name of the command. */
void cli_notify(const struct cli_session *s, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

/*
 * Report err and any unfinished operation, and close the session. Returns `code`, or for
 * COPY_EXIT_OK the exit code that corresponds to err. Any failure after --timeout has expired
 * returns COPY_EXIT_CLUSTER.
 */
enum copy_exit cli_finish(struct cli_session *s, enum copy_exit code, const struct dc_err *err);

/* Append a condition's message, or a hint if the controller has not set the condition yet. */
void cli_describe_condition(const json_t *condition, struct dc_buf *state);
