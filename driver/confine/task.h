// SPDX-License-Identifier: Apache-2.0
/*
 * confine/task.h - work with a user's server that is no fill, in a confined child.
 *
 * The child reaches that server, and can read one volume. Its output and its questions may be
 * an attacker's, so the caller checks them.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/buf.h"
#include "confine/confine.h"
#include "decant/err.h"
#include "decant/source.h"

#define DC_TASK_OUTPUT_MAX ((size_t)1 << 20)

/* As the caller gives it, and as the task gets it. All is borrowed. */
struct dc_task_call {
    struct dc_loop *loop; /* runs until the task has ended */
    struct dc_source_spec server;
    const char *volume;    /* a device, a file or a directory; NULL: none */
    bool parses_volume;    /* so it needs the sandbox even without a server */
    uint64_t memory_bytes; /* for its buffers; 0: as for a fill */
    const void *input;
    size_t input_len;

    /*
     * Both run in the loop's thread. A question has up to PATH_MAX bytes; NULL: none may come.
     */
    bool (*stopped)(void *arg);
    bool (*ask)(void *arg, const void *question, size_t len);
    void *arg;
};

/* A program names its tasks to dc_confined_main(). */
struct dc_task {
    const char *name;
    int (*run)(const struct dc_task_call *call, struct dc_buf *output, struct dc_err *err);
};

/*
 * *output is the caller's to free, and may have bytes after a failure too. A task whose server
 * is not on the network runs in this process, unless it parses its volume.
 */
int dc_task_run(const struct dc_confine_options *options, const struct dc_task *task,
                const struct dc_task_call *call, struct dc_buf *output, struct dc_err *err);

/* For a struct that a child has sent. False: it is no text, or no bool. */
bool dc_task_check_text(char *text, size_t size); /* also escapes what is invisible */
bool dc_task_check_flag(const bool *flag);

/* DC_INTERNAL, in place of what *err had: the output is none that the task makes. */
int dc_task_refuse_output(struct dc_err *err);
