// SPDX-License-Identifier: Apache-2.0
/*
 * csi/copy/snapshot_copy.h - copies one or more images at a single point in time.
 *
 * Each source volume is prepared according to its state:
 *   idle      the image is flushed
 *   mounted   the file system is frozen with FIFREEZE, which flushes it
 *   live      a pod has the block device: it is flushed, but writes continue
 *
 * A live volume can only be copied by reflink, which is atomic.
 *
 * The marker volumes/ID/frozen is created before a freeze and removed after the thaw, so that
 * dc_freeze_recover() can thaw after a crash. The caller holds at least a shared volume lock
 * (csi/store/volume_lock.h) until dc_freeze_done().
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "csi/copy/copy_jobs.h"
#include "csi/store/store.h"
#include "decant/cleanup.h"
#include "decant/err.h"

/* --- freeze.c: flushing and freezing a volume --- */

struct dc_freeze {
    const struct dc_csi_store *store;
    char id[DC_VOLUME_ID];
    int image;  /* Descriptor of the image file. */
    int device; /* Descriptor of the writable loop device, or -1. */
    int mount;  /* Descriptor of the mounted file system, or -1. */
    bool live;
    bool frozen;
};

/* Opens the volume's image, device and mount, and flushes them. Does not freeze anything. */
int dc_freeze_open(const struct dc_csi_store *store, const char *id, struct dc_freeze *ret,
                   struct dc_err *err);
/*
 * Freezes the file system if it is mounted, and flushes. Fails with DC_BUSY if it is already
 * frozen.
 */
int dc_freeze_begin(struct dc_freeze *s, struct dc_err *err);
/* Thaws the volume and closes its descriptors. A failed thaw is logged. Safe to call twice. */
void dc_freeze_done(struct dc_freeze *s);

/*
 * Thaws the volumes that a killed driver left frozen. Errors for single volumes are only
 * logged.
 */
int dc_freeze_recover(const struct dc_csi_store *store, struct dc_err *err);

/* --- reflink.c: duplicating an image --- */

/*
 * Reflinks use ioctl_ficlone(2), on XFS (reflink=1) and Btrfs. The kernel locks both files, so
 * the clone is atomic even during writes. These functions are thread-safe.
 */

/*
 * Reflinks all of `src` to the empty file `dst`. If that is unsupported, sets `*ret_done` to
 * false and leaves `dst` empty.
 */
int dc_copy_reflink(int src, int dst, bool *ret_done, struct dc_err *err);

/*
 * Finds the first range with data between `off` and `limit`. If there is none, both results are
 * `limit`.
 */
int dc_copy_find_data(int fd, uint64_t off, uint64_t limit, uint64_t *ret_start,
                      uint64_t *ret_end, struct dc_err *err);

/* Cancellation callback, polled every few megabytes. */
struct dc_copy_watch {
    bool (*stop)(void *arg);
    void *arg;
};

/*
 * Copies the first `size` bytes of `src` to the empty file `dst`, preserving holes and without
 * flushing. `src` must not change meanwhile. Fails with DC_CANCELLED, or DC_EXHAUSTED if the
 * disk is full.
 */
int dc_copy_sparse(int src, int dst, uint64_t size, const struct dc_copy_watch *watch,
                   struct dc_err *err);

/* Gets the number of bytes that the file occupies on disk. */
int dc_copy_get_allocated_bytes(int fd, uint64_t *ret, struct dc_err *err);

/* --- snapshot_copy.c: the work of one copy job --- */

/* One image of a copy. Set up by one thread and then handed to another. */

struct dc_image_copy {
    struct dc_copy_item item;
    struct dc_volume_lock source_lock; /* Shared lock on the source, if that is a volume. */
    struct dc_freeze freeze;           /* Used if the source is a volume. */
    struct dc_copy_source_info source_info; /* The source's metadata at the time of the copy. */
    int source;     /* The source image. For a volume, `freeze` owns this descriptor. */
    int dir, image; /* The ID.new directory and the image in it. */
    bool reflinked; /* The image was reflinked. */
};

struct dc_snapshot_copy {
    const struct dc_csi_store *store;
    struct dc_image_copy *parts;
    size_t n;
    int64_t taken_ns;
};

/*
 * Copies the plan and locks its source volumes. Fails with DC_BUSY if another call is using
 * one.
 */
int dc_snapshot_copy_init(struct dc_snapshot_copy *t, const struct dc_copy_plan *plan,
                          struct dc_err *err);
/* Creates ID.new for every image. Always thaws and unlocks the sources before returning. */
int dc_snapshot_copy_run(struct dc_snapshot_copy *t, const struct dc_copy_watch *watch,
                         struct dc_err *err);
/* Removes every ID.new. Failures are logged, and cleaned up at the next start. */
void dc_snapshot_copy_undo(struct dc_snapshot_copy *t);
void dc_snapshot_copy_done(struct dc_snapshot_copy *t);
