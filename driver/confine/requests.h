// SPDX-License-Identifier: Apache-2.0
/* confine/requests.h - what the parent opens and does for a child: only what the job names. */
#pragma once
#include "archive/confined_tree.h"
#include "confine/inlet.h"
#include "confine/job.h"
#include "confine/network.h"
#include "confine/task.h"

/* The caller's, of a job that is a task. */
struct confine_task {
    const struct dc_task_call *call;
    struct dc_buf *output;
};

struct confine_requests {
    const struct confine_job *job;
    struct confine_network *network;  /* the child's, borrowed; NULL: it has none */
    struct dc_memory_account *memory; /* set by its owner, borrowed; NULL: none */
    char *source_path;                /* NULL: the source is no file                          */
    int source, source_folder;     /* opened at the first request, and never again; else -1 */
    struct confine_task task;      /* set by its owner */
    struct tree volume;            /* of a task that reads files; root -1: not open */
    struct confine_inlet inlet;    /* its owner opens it */
    struct confine_window *window; /* NULL: not asked for yet */
    struct dc_target target;       /* held until the job has ended; fd -1: not open        */
    struct dc_buf journal;         /* the parts that have come                             */
    int ring;                      /* the child has it too; else -errno */
    struct io_uring_params ring_params;
    unsigned spills;  /* so far */
    bool touched;     /* the child has had the target                         */
    bool has_journal; /* the child has written one, or taken one up           */
};

/* job is borrowed. */
void confine_requests_init(struct confine_requests *r, const struct confine_job *job,
                           struct confine_network *network);
void confine_requests_done(struct confine_requests *r);
/* The file that the job reads, from malloc; NULL: there is none. */
char *confine_find_source_path(const struct confine_job *job);

/* Answers CONFINE_GET_ATTRIBUTE for an entry of that directory; 0 or an errno. */
int confine_pass_attribute(struct tree *directory, const char *entry,
                           struct confine_window *window, struct confine_answer *answer);

/* For a job that has ended in a child that lives on: close its target. DC_BUSY: the child has not. Else the target is broken. */
int confine_requests_take_back_target(struct confine_requests *r, struct dc_err *err);

/* Do what a checked message asks for, and answer it on the socket. False: no child of ours asks this, or so. */
bool confine_requests_serve(struct confine_requests *r, const struct confine_message *m,
                            int socket);
