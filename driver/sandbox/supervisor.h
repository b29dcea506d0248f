// SPDX-License-Identifier: Apache-2.0
/* sandbox/supervisor.h - supervises jobs in child processes until their done() callback. */
#pragma once
#include "net/loop.h"
#include "sandbox/features.h"
#include "sandbox/requests.h"
#include "sandbox/sandbox.h"

struct dc_sandboxed {
    struct dc_loop *loop;
    struct dc_fill_events fill_events;
    struct dc_probe_events probe_events;
    char *version;     /* The caller's buffer for the source version, or NULL. */
    unsigned *missing; /* Where dc_sandbox_check() receives the missing features. */
    struct dc_temporary_login *credentials; /* Borrowed. May be NULL. */

    struct sandbox_task task;

    /*
     * If the job runs in this process, one of these two is set and the fields below are unused.
     */
    struct dc_fill *own_fill;
    struct dc_probe *own_probe;

    struct sandbox_supervisor *child;
    unsigned number; /* The job's number within its child. */
    struct sandbox_job job;
    struct sandbox_requests requests;
    struct dc_fill_guard guard; /* Refers to `job.spec` once the job has a child. */
    bool cancelled;
    bool reported; /* SANDBOX_DONE was received. */
    unsigned cancel_ticks, release_tries;
    struct dc_loop_timer release; /* Polls whether the child has closed the target. */
    uint64_t bytes_per_s;
    unsigned connections;
    unsigned credentials_version; /* Version of the credentials last sent to the child. */
    struct sandbox_report report; /* The latest report from the child. */
};

/*
 * Runs `job` in the group's child if that has the same source, otherwise in an idle or new
 * child. `c` must come from malloc(), and is freed before done() is called. Fails with
 * DC_UNSUPPORTED if this host cannot start a child.
 */
int sandbox_supervise(struct dc_sandboxed *c, const struct sandbox_job *job,
                      const struct dc_sandbox_options *options, struct dc_err *err);
/*
 * Starts `job` in a child if the options and the host allow, otherwise in this process. `begun`
 * supplies the loop and callbacks. Without a child, the caller must run checks and tasks
 * itself.
 */
int sandbox_start_job(const struct dc_sandboxed *begun,
                      const struct dc_sandbox_options *options, struct sandbox_job *job,
                      struct dc_sandboxed **ret, struct dc_err *err);

/* Commands for a running fill. A child that ignores a cancellation is eventually killed. */
void sandbox_send_limits(struct dc_sandboxed *c, uint64_t bytes_per_s, unsigned connections);
void sandbox_send_cancel(struct dc_sandboxed *c);
/* Kills the child of a probe, check or task, and frees `c` without calling done(). */
void sandbox_abandon(struct dc_sandboxed *c);
