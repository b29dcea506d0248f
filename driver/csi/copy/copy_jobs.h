// SPDX-License-Identifier: Apache-2.0
/*
 * csi/copy/copy_jobs.h - images that are made from others, in threads of their own.
 *
 *   begin ID.new for each, freeze the sources, reflink or copy, thaw, flush: then it is *ready*,
 *   and the call that waits for it gives it its record and its name (dc_object_dir_commit)
 *
 * A copy can take longer than its caller's deadline. It then goes on for a while, and a repeated
 * call finds it; without one, nothing of it stays. A call that is gone has therefore made
 * nothing, and one that is repeated long enough succeeds.
 *
 * Failures leave nothing: ID.new is erased, sources are thawed. Any thread.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "csi/store/store.h"
#include "csi/store/volume_lock.h"
#include "decant/err.h"

/* At once. More calls wait for their turn: to be refused costs csi-provisioner up to 5 minutes. */
#define DC_COPY_JOBS_MAX 8
/* csi-provisioner makes 100 calls at once. With these, fewer than the server's workers. */
#define DC_COPY_JOBS_QUEUE 100

struct dc_copy_jobs {
    struct dc_monitor
        monitor; /* guards all below; taken before a dc_volume_locks's, never after it */
    struct dc_copy *first;
    unsigned running;   /* that are not ready yet                             */
    unsigned queued;    /* calls that wait until fewer do                     */
    uint64_t linger_ns; /* how long a copy goes on, or stays, without a caller */
    bool stopping;
};

void dc_copy_jobs_init(struct dc_copy_jobs *c);
/* Stop all, wait for them, undo what no call has taken. No call may be running. */
void dc_copy_jobs_done(struct dc_copy_jobs *c);

/* One new image. Source is a volume's id or a snapshot's; a volume is held until it is copied. */
struct dc_copy_item {
    const struct dc_object_dir *objects;
    char id[DC_VOLUME_ID];
    char source[DC_VOLUME_ID];
    uint64_t size; /* bytes of the new image, at least the source's */
};

struct dc_copy_plan {
    const struct dc_store *store;
    struct dc_volume_locks *locks;
    const char *id;   /* of the whole: a repeated call with it finds the copy      */
    const char *args; /* what else a repeated call must have in common; any text   */
    const struct dc_copy_item *items;
    size_t n; /* all of one moment */
};

/* What a source was at that moment. */
struct dc_copied {
    uint64_t size, capacity;
    char fs[8], formatting[8];
    char pool[DC_POOL_SIZE];
};

/* The call that waits. */
struct dc_copy_caller {
    bool (*gone)(const void *arg);
    const void *arg;
};

/*
 * Make the images, or find them in the making, and wait until all are ready to be committed,
 * which is then up to the caller (or dc_object_dir_abandon). The plan is copied. ret has room for
 * plan->n; *ret_taken_ns is the moment they are of, since 1970. The caller holds plan->id.
 *
 * DC_CANCELLED: the caller is gone. DC_BUSY: a source is in use by another call, or too many copies
 * run. DC_EXISTS: being made from something else. DC_PRECONDITION: a live volume, and no reflinks.
 */
int dc_copy_jobs_run(struct dc_copy_jobs *c, const struct dc_copy_plan *plan,
                     const struct dc_copy_caller *caller, struct dc_copied *ret,
                     int64_t *ret_taken_ns, struct dc_err *err);

/* End the copy of that id that no call waits for, if there is one: it undoes itself. */
void dc_copy_jobs_drop(struct dc_copy_jobs *c, const char *id);
