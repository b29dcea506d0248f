// SPDX-License-Identifier: Apache-2.0
/*
 * csi/copy/copy_jobs.h - background jobs that copy images for snapshots, clones and restores.
 *
 * A job creates ID.new for each image, freezes the sources, reflinks or copies them, thaws them
 * and flushes. The waiting call then commits the result with dc_object_dir_commit().
 *
 * A copy may outlast the call's deadline. It then continues for a while, so that a retry can
 * pick it up, and is otherwise discarded. An abandoned call therefore creates nothing, and a
 * retried one eventually succeeds.
 *
 * On failure, ID.new is removed and the sources are thawed. These functions are thread-safe.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "csi/store/store.h"
#include "csi/store/volume_lock.h"
#include "decant/err.h"

/*
 * Concurrent copies. Further calls wait, because an error makes csi-provisioner back off for up
 * to 5 minutes.
 */
#define DC_COPY_JOBS_MAX 8
/*
 * Maximum waiting calls, matching csi-provisioner's concurrency. Together with
 * DC_COPY_JOBS_MAX, it must stay below the number of server workers.
 */
#define DC_COPY_JOBS_QUEUE 100

struct dc_copy_jobs {
    /* Protects the fields below. Taken before the lock in struct dc_volume_locks. */
    struct dc_monitor monitor;
    struct dc_copy *first;
    unsigned running;   /* Number of copies in progress. */
    unsigned queued;    /* Number of calls waiting to start a copy. */
    uint64_t linger_ns; /* How long a copy is kept while no call waits for it. */
    bool stopping;
};

void dc_copy_jobs_init(struct dc_copy_jobs *c);
/* Stops all copies, waits for them and discards unclaimed results. No call may be running. */
void dc_copy_jobs_done(struct dc_copy_jobs *c);

/*
 * One image to create. `source` is a volume or snapshot ID. A volume is locked while it is
 * copied.
 */
struct dc_copy_item {
    const struct dc_object_dir *objects;
    char id[DC_VOLUME_ID];
    char source[DC_VOLUME_ID];
    uint64_t size; /* Size of the new image, at least that of the source. */
};

struct dc_copy_plan {
    const struct dc_csi_store *store;
    struct dc_volume_locks *locks;
    const char *id;   /* Key under which a retried call finds the job. */
    const char *args; /* Arbitrary text that a retried call must match. */
    const struct dc_copy_item *items;
    size_t n; /* Number of items, all copied at the same point in time. */
};

/* Metadata of a source at the time of the copy. */
struct dc_copy_source_info {
    uint64_t size, capacity;
    char fs[8], formatting[8];
    char pool[DC_POOL_SIZE];
    enum dc_changed_blocks changed_blocks; /* Set only if the source is a volume. */
};

/* Tells whether the waiting RPC has been cancelled. */
struct dc_copy_caller {
    bool (*gone)(const void *arg);
    const void *arg;
};

/*
 * Starts or joins a copy, and waits until all images are ready. The caller must hold the lock
 * on `plan->id`, and then commit or abandon the images. `plan` is copied. `ret` must have
 * `plan->n` entries. `*ret_taken_ns` is the Unix time of the copy.
 *
 * Errors:
 *   DC_CANCELLED     the RPC was cancelled
 *   DC_BUSY          another call has locked a source, or too many copies are queued
 *   DC_EXISTS        a copy with this ID has different arguments
 *   DC_PRECONDITION  a source is in use as a block device, and reflinks are unavailable
 */
int dc_copy_jobs_run(struct dc_copy_jobs *c, const struct dc_copy_plan *plan,
                     const struct dc_copy_caller *caller, struct dc_copy_source_info *ret,
                     int64_t *ret_taken_ns, struct dc_err *err);

/* Discards the copy with this ID, if there is one and no call is waiting for it. */
void dc_copy_jobs_drop(struct dc_copy_jobs *c, const char *id);
