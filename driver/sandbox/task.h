// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/task.h - runs work other than fills against a user's server, in a sandboxed child.
 *
 * The child can reach that server and read one volume. An attacker may control its output and
 * its ask() calls, so the caller must validate both.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/buf.h"
#include "decant/err.h"
#include "decant/source.h"
#include "sandbox/sandbox.h"

#define DC_TASK_OUTPUT_MAX ((size_t)1 << 20)

/*
 * The arguments of a task, both for its caller and inside the child. All pointers are borrowed.
 */
struct dc_task_call {
    struct dc_loop *loop; /* dc_task_run() runs this loop until the task ends. */
    struct dc_source_spec server;
    const char *volume; /* Path of a device, file or directory to read, or NULL. */
    bool parses_volume; /* Sandbox the task even if it does not use the network. */
    /*
     * A socket to read the volume from, in place of `volume`, or NULL. A sandboxed task gets it
     * from dc_broker_open_source().
     */
    const int *channel;
    uint64_t memory_bytes; /* Buffer limit, or 0 for the default of a fill. */
    /* Where a long list of the volume's files goes. NULL means $TMPDIR or /var/tmp. */
    const char *spill_dir;
    const void *input;
    size_t input_len;

    /*
     * All run on the loop's thread. ask() answers a yes/no question of up to PATH_MAX bytes
     * from the task. If it is NULL, questions are not allowed.
     */
    bool (*stopped)(void *arg);
    bool (*ask)(void *arg, const void *question, size_t len);
    /* Returns the current `server.bytes_per_s`. May be NULL if the task never calls it. */
    uint64_t (*get_rate_limit)(void *arg);
    void *arg;
};

/* A program registers its tasks with dc_sandboxed_main(). */
struct dc_task {
    const char *name;
    int (*run)(const struct dc_task_call *call, struct dc_buf *output, struct dc_err *err);
};

/*
 * Runs a task and waits for it. The caller frees `*output`, which may hold data even after a
 * failure. A task that uses no network and does not parse its volume runs in this process.
 */
int dc_task_run(const struct dc_sandbox_options *options, const struct dc_task *task,
                const struct dc_task_call *call, struct dc_buf *output, struct dc_err *err);

/*
 * Validators for fields in a child's output. They return false for an unterminated string or an
 * invalid bool.
 */
bool dc_task_check_text(char *text, size_t size); /* Also escapes invisible characters. */
bool dc_task_check_flag(const bool *flag);

/* Replaces `*err` with a DC_INTERNAL error about invalid task output, and returns -1. */
int dc_task_refuse_output(struct dc_err *err);
