// SPDX-License-Identifier: Apache-2.0
/* confine/process.h - a child as a process: its start, its output, its end. */
#pragma once
#include "confine/job.h"

/* Of silence, after which it counts as hung. Its longest steps take seconds. */
#define CONFINE_SILENT_S 300
/* Bytes of its output. A sanitizer's report has some KiB. */
#define CONFINE_LOGGED_MOST 65536u

/* Begins as CONFINE_NO_PROCESS. */
struct confine_process {
    pid_t pid;  /* 0: none, or reaped */
    int status; /* of waitpid(2), once it is reaped */
    int requests, orders, output;
    int stream, stream_flags; /* the source's, borrowed; -1: it is no stream */
    char line[1024];          /* of its output, so far */
    size_t line_len, logged;
};

#define CONFINE_NO_PROCESS \
    ((struct confine_process){.requests = -1, .orders = -1, .output = -1, .stream = -1})

/* program: NULL for this one. job: unpacked, or NULL for a spare. ring: negative if there is none. DC_UNSUPPORTED: it cannot be started here. */
int confine_process_start(struct confine_process *p, const char *program,
                          const struct confine_job *job, int ring, struct dc_err *err);
/* A spare that is a copy of this process: see dc_confined_spare_fork(). It calls run(), which never returns. False: there is none. */
bool confine_process_fork(struct confine_process *p, int ring, char **argv, void (*run)(void));
/* Set p->stream, if the source of job is one. */
void confine_process_note_stream(struct confine_process *p, const struct confine_job *job);
/* In a spare whose job turns out to need none: erase the proxies, which may have passwords, from the environment. */
void confine_forget_proxies(void);
/* Log some of what it has written, as that of the fill `id`. Answers as read(2). */
ssize_t confine_process_log(struct confine_process *p, const char *id);
/* Whether it waits for a disk, or somebody has stopped it: then its silence is not its fault. */
bool confine_process_is_held(const struct confine_process *p);
/* Kill it, and see whether it is gone; or wait for that. */
bool confine_process_reap(struct confine_process *p, bool waits);
/* Why one that is reaped has given no result. input: "the image". */
void confine_process_explain(const struct confine_process *p, const char *input,
                             struct dc_err *err);
/* Kills it and waits, unless it is reaped. */
void confine_process_done(struct confine_process *p);
