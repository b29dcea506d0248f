// SPDX-License-Identifier: Apache-2.0
/*
 * sandbox/sandbox.h - runs a fill or probe in a sandboxed child process that can access only
 * its source and target.
 *
 * The child is a new instance of this program or of decant-confined, or a fork made before any
 * secret was read. It reads its job, drops its privileges and runs the engine. The parent opens
 * files and connections for it, and treats all its messages as untrusted.
 *
 *   job.c, messages.c                   the protocol between parent and child
 *   seccomp_filter.c, chroot.c, drop_privileges.c
 *                                       the restrictions on the child
 *   child.c, child_broker.c             the child's main function and its requests
 *   requests.c, network.c               how the parent checks and serves requests
 *   ca_bundle.c, fed_source_proxy.c     CA certificates and uploaded data for the child
 *   process.c                           starting, logging and reaping the child
 *   idle_child.c                        a child that is started in advance
 *   supervisor.c                        the life cycle of a child's jobs
 *   child_tree.c, tree_reader_proxy.c   reading a volume's files in a child
 *   child_task.c, task.c                other work with a server, such as a push
 *   sandbox.c                           deciding whether a job needs a child
 */
#pragma once
#include <stdbool.h>

#include "decant/fill.h"
#include "export/tree_reader.h"
#include "fill/probe.h"

enum dc_sandboxing {
    DC_SANDBOXING_AUTO, /* Use the sandbox features that this host supports. */
    /* Use all features, or fail with DC_INTERNAL before reading any input. */
    DC_SANDBOXING_REQUIRED,
    DC_SANDBOXING_OFF, /* Run in this process. */
    /*
     * Like AUTO, but require DC_SANDBOX_ESSENTIAL_PARTS. This is what "auto" means for a node
     * agent, which is privileged and serves all tenants.
     */
    DC_SANDBOXING_ESSENTIAL,
};
#define DC_SANDBOXING_WORDS "auto|required|off"

/*
 * Sandbox features, any of which a kernel or container runtime may lack. DIRECTORY is a chroot
 * into the target directory.
 */
#define DC_SANDBOX_PARTS(X)                                             \
    X(PROCESS, "process")           /* A separate process. */           \
    X(USER, "user")                 /* A non-root user. */              \
    X(CAPABILITIES, "capabilities") /* Only those needed for files. */  \
    X(LIMITS, "limits")             /* Memory and descriptor limits. */ \
    X(LANDLOCK, "landlock")                                             \
    X(SECCOMP, "seccomp")                                               \
    X(DIRECTORY, "directory")

enum dc_sandbox_part {
#define DC_SANDBOX_PART_(name, word) DC_SANDBOX_##name,
    DC_SANDBOX_PARTS(DC_SANDBOX_PART_)
#undef DC_SANDBOX_PART_
        DC_SANDBOX_PARTS_N
};

/* A job that requires these and lacks one fails with DC_PROBLEM_NEEDS_WORKER. */
#define DC_SANDBOX_ESSENTIAL_PARTS (1u << DC_SANDBOX_PROCESS | 1u << DC_SANDBOX_SECCOMP)

/*
 * Writes the comma-separated names of the features in bit mask `parts` to `ret`, and returns
 * `ret`.
 */
#define DC_SANDBOX_PARTS_TEXT 80
const char *dc_sandbox_format_features(unsigned parts, char ret[DC_SANDBOX_PARTS_TEXT]);

/*
 * Fills with the same source and group share a child process and its download. The child can
 * access all their targets, so use one group per tenant. A group starts zeroed, belongs to one
 * loop and must outlive its fills.
 */
struct dc_sandboxed_group {
    struct sandbox_supervisor *child; /* The child that new fills join, or NULL. */
};

/*
 * Creates a holder for an idle child process, which is started in advance to reduce the next
 * job's latency. One is kept ready after the first job. Several loops may share the holder. It
 * must outlive them, and none of their threads may exit while another has a job.
 *
 * `program` is borrowed, and is as in struct dc_sandbox_options. Returns NULL if out of memory.
 */
struct dc_idle_child *dc_idle_child_new(const char *program);
void dc_idle_child_free(struct dc_idle_child *idle_child);

#define DC_OWN_DESCRIPTORS "/proc/self/fd/"

struct dc_sandbox_options {
    enum dc_sandboxing mode;
    /*
     * Executable for the child, or NULL for this program. It must have the same version and
     * call dc_sandboxed_main(). The path may be in DC_OWN_DESCRIPTORS.
     */
    const char *program;
    struct dc_sandboxed_group *group; /* May be NULL. */
    struct dc_idle_child *idle_child; /* May be NULL. */
    /* Where readers of a tree keep a long list of files. NULL means $TMPDIR or /var/tmp. */
    const char *spill_dir;
};

/*
 * A running fill or probe. It belongs to its loop's thread, which must outlive it, because the
 * child is killed when that thread exits.
 */
struct dc_sandboxed;

/*
 * Like dc_fill_start(), but any error may be either returned or reported through done(). done()
 * is called only after the child has lost access to the target, and `*ret` is invalid by then.
 * A crash, hang or protocol violation yields DC_INTERNAL. `options` is used only during this
 * call. A file is always written in place; see fill/replacement.h.
 */
int dc_sandboxed_fill_start(struct dc_loop *loop, const struct dc_sandbox_options *options,
                            const struct dc_fill_spec *spec,
                            const struct dc_fill_events *events, struct dc_sandboxed **ret,
                            struct dc_err *err);
/*
 * Like dc_probe_start(). `ret_version` is NULL, or a buffer as for dc_probe_request_version().
 */
int dc_sandboxed_probe_start(struct dc_loop *loop, const struct dc_sandbox_options *options,
                             const struct dc_source_spec *spec,
                             const struct dc_probe_events *events, char *ret_version,
                             struct dc_sandboxed **ret, struct dc_err *err);
/* For a fill that has just been started. See dc_fill_guard_add_replaced(). */
void dc_sandboxed_add_replaced(struct dc_sandboxed *c, const char *path);
/* Changes the bandwidth and connection limits of a running fill. See dc_fill_limit(). */
void dc_sandboxed_set_limits(struct dc_sandboxed *c, uint64_t bytes_per_s,
                             unsigned connections);
/* Cancels the job, with the semantics of dc_fill_cancel() or dc_probe_cancel(). */
void dc_sandboxed_cancel(struct dc_sandboxed *c);

/*
 * Returns an opener that runs each tree reader in a child that can read only its directory.
 * After a crash, hang or protocol violation, the reader always fails with DC_INTERNAL.
 * `options` must outlive the opener.
 */
struct dc_tree_opener dc_sandbox_get_tree_opener(const struct dc_sandbox_options *options);

/*
 * Starts a test child and sets `*ret_missing` to the bit mask of unavailable features. Fails
 * with DC_INTERNAL if the mode is REQUIRED and one is missing. A missing DIRECTORY feature
 * fails only the fills that need it.
 */
int dc_sandbox_check(const struct dc_sandbox_options *options, unsigned *ret_missing,
                     struct dc_err *err);
/*
 * Returns the features that the last dc_sandbox_check() of this process did not find, and the
 * essential ones that a job has lacked since. Thread-safe.
 */
unsigned dc_sandbox_get_missing(void);
/*
 * Returns the missing features because of which jobs are refused. If there are any, checks
 * first whether they have come back.
 */
unsigned dc_sandbox_find_refusal(const struct dc_sandbox_options *options);

struct dc_task;

/*
 * Call this first in main(). In a child process, it runs the job and never returns. `tasks` is
 * NULL or a NULL-terminated list (see sandbox/task.h). The program must link child.c.
 */
void dc_sandboxed_main(int argc, char **argv, const struct dc_task *const *tasks);
/*
 * Forks a child in advance for a command's only job, which avoids loading the libraries again.
 * The child erases main()'s `argv` and most of the environment, but inherits all other memory.
 * Call this before reading secrets or starting threads. Returns NULL if out of memory. The
 * program must link child.c.
 */
struct dc_idle_child *dc_idle_child_fork(char **argv);
