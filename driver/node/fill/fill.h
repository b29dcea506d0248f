// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/fill.h - resources for an agent's fills: event loops, bandwidth, shared downloads
 * and container images.
 */
#pragma once
#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/crypto/checksum_list.h"
#include "base/system/thread.h"
#include "decant/err.h"
#include "decant/fill.h"
#include "decant/source.h"
#include "net/loop.h"
#include "sandbox/sandbox.h"

/* --- loop_threads.c: the event loop threads that run fills --- */

struct dc_loop_threads;

#define DC_LOOP_THREADS_MAX 16

/* Starts `n` threads, clamped to 1..DC_LOOP_THREADS_MAX. */
int dc_loop_threads_new(unsigned n, struct dc_loop_threads **ret, struct dc_err *err);
/* Stops the threads. Call after all fills have ended. Accepts NULL. */
void dc_loop_threads_free(struct dc_loop_threads *w);
/*
 * Result of dc_loop_threads_find_hang(), which finds the loops that have been blocked for
 * `hang_ms` or longer. Any thread may call it.
 */
struct dc_loop_threads_hang {
    unsigned n, n_blocked; /* Number of threads, and how many of them are blocked. */
    uint64_t longest_ms;   /* The longest time for which any loop has been blocked. */
};
struct dc_loop_threads_hang dc_loop_threads_find_hang(const struct dc_loop_threads *w,
                                                      uint32_t hang_ms);
/* Picks the loop for the next fill, round robin. Thread-safe. */
struct dc_loop *dc_loop_threads_next(struct dc_loop_threads *w);

/*
 * A task that runs on an event loop while another thread waits. It may live on the waiting
 * thread's stack, because the wait lasts until the task has ended and all its posted callbacks
 * have run.
 */
struct dc_loop_task {
    struct dc_loop *loop;
    struct dc_monitor *monitor; /* The monitor on which the other thread waits. */
    /*
     * Both run on the loop and must eventually lead to dc_loop_task_end(). cancel() may be
     * called after the task has ended.
     */
    void (*start)(struct dc_loop_task *task);
    void (*cancel)(struct dc_loop_task *task);

    struct dc_loop_work start_work, cancel_work;
    bool ended, cancel_posted, cancel_ran; /* Protected by `monitor`. */
};

/* Schedules start() on the loop. A task that is done may be posted again. */
void dc_loop_task_post(struct dc_loop_task *task);
/* Marks the task as ended. Call on the loop, and do not touch the task afterwards. */
void dc_loop_task_end(struct dc_loop_task *task);
/*
 * Returns true once the task is done, and requests its cancellation if `cancel` is set. Call
 * with the monitor held, and wait on it while the result is false. May briefly release the
 * monitor.
 */
bool dc_loop_task_is_done(struct dc_loop_task *task, bool cancel);

/* --- bandwidth.c: sharing the agent's bandwidth and connections evenly --- */

/*
 * The bandwidth is divided among namespaces, and then among their transfers. Those with a lower
 * limit than their share leave the remainder to the others. These functions are thread-safe.
 */

/* One download or push. The caller owns it and must not move it between join and leave. */
struct dc_bandwidth_share {
    const char *tenant;        /* The transfer's namespace. May be NULL. */
    uint64_t own_limit;        /* This download's limit in bytes per second, or 0 for none. */
    unsigned push_connections; /* Connections reserved by a push. 0 for a download. */
    struct dc_bandwidth_share *next, *prev;
};

struct dc_bandwidth {
    pthread_mutex_t lock; /* No other lock is taken while this one is held. */
    uint64_t total;       /* Bytes per second, or 0 for no limit. */
    unsigned connections; /* Limit for downloads and pushes together. */
    struct dc_bandwidth_share *first;
};

/* Pass 0 for `connections` to use the default. */
void dc_bandwidth_init(struct dc_bandwidth *l, uint64_t total, unsigned connections);
void dc_bandwidth_done(struct dc_bandwidth *l);

void dc_bandwidth_join(struct dc_bandwidth *l, struct dc_bandwidth_share *m);
/*
 * Joins, and reserves an eighth of the connections that other pushes have left (at least 1, at
 * most 32). Returns that number, which is fixed because a running push cannot change it.
 */
unsigned dc_bandwidth_join_push(struct dc_bandwidth *l, struct dc_bandwidth_share *m);
void dc_bandwidth_leave(struct dc_bandwidth *l, struct dc_bandwidth_share *m);
/*
 * Returns the current limit for `m` in bytes per second, or 0 for none. The limit changes as
 * other transfers start and end.
 */
uint64_t dc_bandwidth_get_share(struct dc_bandwidth *l, const struct dc_bandwidth_share *m);
/* Returns how many connections each download may currently use, at least 1. */
unsigned dc_bandwidth_get_connections(struct dc_bandwidth *l);

/*
 * Returns the max-min fair share of `total`, at least 1, among `n` downloads whose individual
 * limits are in `own` (0 for none). Has no side effects.
 */
uint64_t dc_bandwidth_compute_fair_share(uint64_t total, const uint64_t *own, size_t n);

/* --- shared_downloads.c: grouping fills with identical sources on one loop --- */

/*
 * A group of fills. It stores only a digest of their URL, credentials and headers, and exists
 * only while they run.
 */

struct dc_shared_download;

struct dc_shared_downloads {
    pthread_mutex_t lock; /* No other lock is taken while this one is held. */
    struct dc_shared_download *first;
};

void dc_shared_downloads_init(struct dc_shared_downloads *s);
/* Call after all fills have ended. */
void dc_shared_downloads_done(struct dc_shared_downloads *s);

/*
 * Joins the group with the same source and `tenant`, or creates one on the next loop. Does not
 * keep `spec`. Thread-safe. Fails with DC_NO_MEMORY.
 */
int dc_shared_download_enter(struct dc_shared_downloads *s, const char *tenant,
                             const struct dc_fill_spec *spec, struct dc_loop_threads *w,
                             struct dc_shared_download **ret, struct dc_err *err);
struct dc_loop *dc_shared_download_loop(const struct dc_shared_download *share);
struct dc_fill_group *dc_shared_download_group(const struct dc_shared_download *share);
/* Returns the group to use for sandboxed fills. */
struct dc_sandboxed_group *dc_shared_download_child(struct dc_shared_download *share);
/* Leaves the group after the fill has ended. Thread-safe. Accepts NULL. */
void dc_shared_download_leave(struct dc_shared_download *share);

/* --- image_root.c: container images pulled by the container runtime --- */

/*
 * Either Kubernetes mounts the image into the worker's container as an image volume, or the
 * image runs as another container of the pod and hand_over_root.c sends us its root directory.
 */

/*
 * Opens the image's root directory. `path` is either that directory or the socket of the
 * image's container. Waits for the container to start, and fails with DC_UNAVAILABLE on
 * timeout.
 *
 * The caller closes `*ret` and frees `*ret_labels`. The labels have the format of
 * dc_oci_claim_labels() and are set only for a socket.
 */
int dc_image_root_open(const char *path, int *ret, char **ret_labels, struct dc_err *err);
