// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/requests.h - serves a child's requests, limited to the resources that its job
 * specifies.
 */
#pragma once
#include "archive/safe_paths.h"
#include "fill/guard.h"
#include "sandbox/fed_source_proxy.h"
#include "sandbox/job.h"
#include "sandbox/network.h"
#include "sandbox/task.h"

/* The caller's arguments and output buffer for a task job. */
struct sandbox_task {
    const struct dc_task_call *call;
    struct dc_buf *output;
};

struct sandbox_requests {
    const struct sandbox_job *job;
    struct sandbox_network *network; /* Borrowed. NULL denies all network access. */
    /* Borrowed and optional. Set after sandbox_requests_init(). */
    struct dc_memory_account *memory;
    struct dc_fill_guard *guard;  /* Borrowed. Set after sandbox_requests_init(). */
    char *source_path;            /* NULL unless the source is a file. */
    int source, source_directory; /* Opened only once, on the first request. Otherwise -1. */
    struct sandbox_task task;     /* Set after sandbox_requests_init(). */
    struct tree volume; /* The directory that a task reads. `root` is -1 until it is opened. */
    struct sandbox_fed_source inlet;      /* Opened by the supervisor. */
    struct sandbox_shared_buffer *window; /* NULL until the child requests it. */
    struct dc_target target; /* Kept open until the job ends. `fd` is -1 while closed. */
    struct dc_buf journal;   /* Journal text received so far. */
    int ring; /* The io_uring shared with the child, or a negative errno value. */
    struct io_uring_params ring_params;
    unsigned spills;  /* Number of spill files requested. */
    bool touched;     /* The child has had access to the target. */
    bool has_journal; /* The child has written a journal or read an existing one. */
};

/* `job` must outlive `r`. */
void sandbox_requests_init(struct sandbox_requests *r, const struct sandbox_job *job,
                           struct sandbox_network *network);
void sandbox_requests_done(struct sandbox_requests *r);
/* Returns the path of the file that the job reads, or NULL. The caller frees it. */
char *sandbox_find_source_path(const struct sandbox_job *job);

/*
 * Serves SANDBOX_GET_ATTRIBUTE or SANDBOX_FIND_PLAIN_FILES for files below `directory`. Returns
 * 0 or an errno value.
 */
int sandbox_serve_attributes(struct tree *directory, const struct sandbox_message *m,
                             struct sandbox_shared_buffer *window,
                             struct sandbox_response *answer);

/*
 * Closes the target of a finished job, and verifies that its still running child has closed it
 * too. Fails with DC_BUSY if not. Any other error means that the target is broken.
 */
int sandbox_requests_take_back_target(struct sandbox_requests *r, struct dc_err *err);

/*
 * Serves a validated request and responds on `socket`. Returns false on a protocol violation.
 */
bool sandbox_requests_serve(struct sandbox_requests *r, const struct sandbox_message *m,
                            int socket);
