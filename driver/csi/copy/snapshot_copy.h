// SPDX-License-Identifier: Apache-2.0
/*
 * csi/copy/snapshot_copy.h - the work of one copy: new images that are all of one moment.
 *
 *   idle      nobody writes: the image is flushed
 *   mounted   the file system on it is frozen (ioctl_fifreeze), which flushes it
 *   live      a pod has the device: what it has written is flushed, and it goes on writing
 *
 * A live volume can be taken only by what is atomic in itself (a reflink).
 *
 * A freeze is marked in volumes/ID/frozen before it is made, and the mark goes after the thaw: a
 * driver that starts again thaws what a killed one left (dc_freeze_recover). The caller holds the
 * volume (csi/store/volume_lock.h), shared is enough, until dc_freeze_done().
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "csi/copy/copy_jobs.h"
#include "csi/store/store.h"
#include "decant/cleanup.h"
#include "decant/err.h"

/* --- freeze.c: a volume that does not change on disk, so that its image can be copied --- */

struct dc_freeze {
    const struct dc_store *store;
    char id[DC_VOLUME_ID];
    int image;  /* the image file                                */
    int device; /* its writable loop device, -1 when it has none */
    int mount;  /* the mounted file system, -1 when there's none */
    bool live;
    bool frozen;
};

/* Look at the volume and flush what it has in caches; nothing is frozen yet. */
int dc_freeze_open(const struct dc_store *store, const char *id, struct dc_freeze *ret,
                   struct dc_err *err);
/* Flush, and freeze a mounted file system. DC_BUSY when somebody else has frozen it. */
int dc_freeze_begin(struct dc_freeze *s, struct dc_err *err);
/* Thaw and close; a failed thaw is logged. NULL image (-1) and a second call are fine. */
void dc_freeze_done(struct dc_freeze *s);

/* Thaw what a killed driver left frozen. What fails is logged. */
int dc_freeze_recover(const struct dc_store *store, struct dc_err *err);

/* --- reflink.c: the bytes of one image as another one's: shared, or copied with its holes --- */

/*
 * Reflink: ioctl_ficlone(2), on xfs (reflink=1) and btrfs. The kernel holds both files locked
 * meanwhile, so that the clone is of one moment even under a writer. Any thread.
 */

/*
 * Make dst, which is empty, share all bytes of src. *ret_done is false where the file system
 * cannot; dst is then still empty.
 */
int dc_copy_reflink(int src, int dst, bool *ret_done, struct dc_err *err);

/* Whether to go on with a copy; asked every few megabytes. */
struct dc_copy_watch {
    bool (*stop)(void *arg);
    void *arg;
};

/*
 * Copy the data of src below size to dst, which is empty; what is a hole in src is one in dst.
 * src must not change meanwhile. DC_CANCELLED when watch says to stop, DC_EXHAUSTED on a full
 * disk. Nothing is flushed.
 */
int dc_copy_sparse(int src, int dst, uint64_t size, const struct dc_copy_watch *watch,
                   struct dc_err *err);

/* Bytes that the file takes on its disk. */
int dc_copy_allocated(int fd, uint64_t *ret, struct dc_err *err);

/* --- snapshot_copy.c: one copy of copy_jobs.h --- */

/* Made in one thread, run in another; not both at once. */

struct dc_image_copy {
    struct dc_copy_item item;
    struct dc_volume_lock busy; /* holds a volume that is a source             */
    struct dc_freeze freeze;    /* that volume                                 */
    struct dc_copied was;       /* the source, as it is copied                 */
    int source;                 /* image to copy from; the volume's, or its own */
    int dir, image;             /* ID.new                                      */
    bool shared;                /* by a reflink                                */
};

struct dc_snapshot_copy {
    const struct dc_store *store;
    struct dc_image_copy *parts;
    size_t n;
    int64_t taken_ns;
};

/* Copies the plan and holds its volumes: DC_BUSY when one is in use by another call. */
int dc_snapshot_copy_init(struct dc_snapshot_copy *t, const struct dc_copy_plan *plan,
                          struct dc_err *err);
/* Make ID.new for all. The sources are thawed and free again afterwards, whatever happened. */
int dc_snapshot_copy_run(struct dc_snapshot_copy *t, const struct dc_copy_watch *watch,
                         struct dc_err *err);
/* Erase ID.new of all; what fails is left to the start-up sweep, and logged. */
void dc_snapshot_copy_undo(struct dc_snapshot_copy *t);
void dc_snapshot_copy_done(struct dc_snapshot_copy *t);
