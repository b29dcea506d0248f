// SPDX-License-Identifier: Apache-2.0
/* sandbox/process.h - starts a child process, logs its output and reaps it. */
#pragma once
#include "sandbox/job.h"

/* A child that sends nothing for this long counts as hung. Its slowest steps take seconds. */
#define SANDBOX_SILENT_S 300
/* Maximum bytes of a child's output to log. A sanitizer report takes a few KiB. */
#define SANDBOX_LOGGED_MAX 65536u

/* Initialise with SANDBOX_NO_PROCESS. */
struct sandbox_process {
    pid_t pid;  /* 0 if not started or already reaped. */
    int status; /* Status from waitpid(2), valid after reaping. */
    int requests, commands, output;
    /* The borrowed source stream (or -1) and its original file status flags. */
    int stream, stream_flags;
    char line[1024]; /* The incomplete line of output. */
    size_t line_len, logged;
};

#define SANDBOX_NO_PROCESS \
    ((struct sandbox_process){.requests = -1, .commands = -1, .output = -1, .stream = -1})

/*
 * Starts `program`, or this program if that is NULL. `job` is an unpacked job, or NULL to start
 * an idle child. `ring` is an io_uring descriptor or negative. Fails with DC_UNSUPPORTED if the
 * program cannot run here.
 */
int sandbox_process_start(struct sandbox_process *p, const char *program,
                          const struct sandbox_job *job, int ring, struct dc_err *err);
/*
 * Forks an idle child that calls run(), which must not return. Returns false on failure. See
 * dc_idle_child_fork().
 */
bool sandbox_process_fork(struct sandbox_process *p, int ring, char **argv, void (*run)(void));
/* Saves the descriptor and flags of the job's source in `p`, if it is a stream. */
void sandbox_process_save_stream(struct sandbox_process *p, const struct sandbox_job *job);
/*
 * Erases the proxy variables, which may contain passwords. For a pre-started child whose job
 * needs no proxy.
 */
void sandbox_forget_proxies(void);
/* Reads some of the child's output and logs it under fill `id`. Returns the same as read(2). */
ssize_t sandbox_process_log(struct sandbox_process *p, const char *id);
/*
 * Returns true if the child is stopped or in uninterruptible I/O, and so should not time out.
 */
bool sandbox_process_is_blocked(const struct sandbox_process *p);
/* Kills the child and returns true if it has been reaped. Blocks if `waits` is set. */
bool sandbox_process_reap(struct sandbox_process *p, bool waits);
/*
 * Sets `err` from the exit status of a reaped child that sent no result. `input` describes what
 * it parsed, such as "the image".
 */
void sandbox_process_explain_exit(const struct sandbox_process *p, const char *input,
                                  struct dc_err *err);
/* Kills and reaps the child if necessary, and closes its descriptors. */
void sandbox_process_done(struct sandbox_process *p);
/* Whether SIGKILL has ended the reaped child, as it does when memory runs out. */
bool sandbox_process_was_killed(const struct sandbox_process *p);
