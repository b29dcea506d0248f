// SPDX-License-Identifier: Apache-2.0
/* csi/copy/snapshot_copy.c - copies one or more images at a single point in time. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "csi/copy/snapshot_copy.h"
#include "csi/store/store.h"
#include "decant/log.h"

#define NO_FREEZE ((struct dc_freeze){.image = -1, .device = -1, .mount = -1})

static bool is_source_a_volume(const struct dc_image_copy *p)
{
    return dc_volume_id_ok(p->item.source);
}

/* Thaws, closes and unlocks all sources. */
static void release_sources(struct dc_snapshot_copy *t)
{
    for (size_t i = 0; i < t->n; i++) {
        struct dc_image_copy *p = &t->parts[i];

        if (p->freeze.image >= 0)
            dc_freeze_done(&p->freeze);
        else
            dc_fd_close(&p->source);
        p->source = -1;
        dc_volume_lock_release(&p->source_lock);
    }
}

int dc_snapshot_copy_init(struct dc_snapshot_copy *t, const struct dc_copy_plan *plan,
                          struct dc_err *err)
{
    t->store = plan->store;
    t->parts = dc_xcalloc(plan->n, sizeof *t->parts);
    for (size_t i = 0; i < plan->n; i++) {
        struct dc_image_copy *p = &t->parts[i];

        *p = (struct dc_image_copy){
            .item = plan->items[i], .freeze = NO_FREEZE, .source = -1, .dir = -1, .image = -1};
        t->n++;
        if (is_source_a_volume(p) &&
            dc_volume_lock_share(plan->locks, p->item.source, &p->source_lock, err) != 0)
            return -1;
    }
    return 0;
}

void dc_snapshot_copy_done(struct dc_snapshot_copy *t)
{
    release_sources(t);
    for (size_t i = 0; i < t->n; i++) {
        dc_fd_close(&t->parts[i].image);
        dc_fd_close(&t->parts[i].dir);
    }
    free(t->parts);
    *t = (struct dc_snapshot_copy){0};
}

void dc_snapshot_copy_undo(struct dc_snapshot_copy *t)
{
    for (size_t i = 0; i < t->n; i++) {
        const struct dc_copy_item *item = &t->parts[i].item;
        struct dc_err err = {0};

        if (dc_object_dir_abandon(item->objects, item->id, &err) != 0)
            dc_log_err(DC_LOG_WARN, "csi",
                       "ignoring: an incomplete copy remains until the driver restarts", &err,
                       (const struct dc_field[]){{"id", item->id}, {NULL, NULL}});
    }
}

/* Reads the record under the volume lock, so that it matches the copied data. */
static int open_volume(const struct dc_snapshot_copy *t, struct dc_image_copy *p,
                       struct dc_err *err)
{
    struct dc_volume v;

    if (dc_store_load(t->store, p->item.source, &v, err) != 0 ||
        dc_freeze_open(t->store, p->item.source, &p->freeze, err) != 0)
        return -1;
    p->source = p->freeze.image;
    p->source_info = (struct dc_copy_source_info){
        .size = v.size, .capacity = v.capacity, .changed_blocks = v.parameters.changed_blocks};
    memcpy(p->source_info.pool, v.parameters.pool, sizeof p->source_info.pool);
    memcpy(p->source_info.fs, v.fs, sizeof v.fs);
    memcpy(p->source_info.formatting, v.formatting, sizeof v.formatting);
    return 0;
}

static int open_snapshot(const struct dc_snapshot_copy *t, struct dc_image_copy *p,
                         struct dc_err *err)
{
    struct dc_snapshot s;

    if (dc_snapshot_load(t->store, p->item.source, &s, err) != 0 ||
        dc_object_dir_open_image(dc_store_snapshots(t->store), p->item.source, O_RDONLY,
                                 &p->source, err) != 0)
        return -1;
    p->source_info = (struct dc_copy_source_info){.size = s.size, .capacity = s.capacity};
    memcpy(p->source_info.pool, s.pool, sizeof p->source_info.pool);
    memcpy(p->source_info.fs, s.fs, sizeof s.fs);
    memcpy(p->source_info.formatting, s.formatting, sizeof s.formatting);
    return 0;
}

static int open_part(const struct dc_snapshot_copy *t, struct dc_image_copy *p,
                     struct dc_err *err)
{
    if ((is_source_a_volume(p) ? open_volume(t, p, err) : open_snapshot(t, p, err)) != 0)
        return -1;
    if (p->source_info.size > p->item.size)
        return dc_fail(
            err, DC_BUSY, 0,
            "the source %s has grown to %llu bytes since the copy was planned; repeat the call",
            p->item.source, (unsigned long long)p->source_info.size);
    if (dc_object_dir_begin(p->item.objects, p->item.id, &p->dir, err) != 0)
        return -1;
    return dc_object_dir_make_image(p->dir, &p->image, err);
}

/* Allows at most one block device in use, because two cannot be copied at the same instant. */
static int check_block_writers(const struct dc_snapshot_copy *t, struct dc_err *err)
{
    const struct dc_image_copy *live = NULL;

    for (size_t i = 0; i < t->n; i++) {
        if (!t->parts[i].freeze.live)
            continue;
        if (live)
            return dc_fail(err, DC_PRECONDITION, 0,
                           "volumes %s and %s are in use as block devices, which cannot be "
                           "frozen: a group snapshot can hold one such volume",
                           live->item.source, t->parts[i].item.source);
        live = &t->parts[i];
    }
    return 0;
}

/*
 * Checks that sources that were not reflinked have no writer, and that there is space to copy
 * them.
 */
static int check_copy(const struct dc_snapshot_copy *t, struct dc_err *err)
{
    uint64_t need = 0;

    for (size_t i = 0; i < t->n; i++) {
        const struct dc_image_copy *p = &t->parts[i];
        uint64_t bytes;

        if (p->reflinked)
            continue;
        if (p->freeze.live)
            return dc_fail(err, DC_PRECONDITION, 0,
                           "volume %s is in use as a block device, and the data directory's "
                           "file system has no reflinks: unpublish it first, or have the data "
                           "directory on xfs or btrfs",
                           p->item.source);
        if (dc_copy_get_allocated_bytes(p->source, &bytes, err) != 0)
            return -1;
        if (!dc_add(need, bytes, &need))
            need = UINT64_MAX;
    }
    return need > 0 ? dc_disk_space_check(t->store, need, err) : 0;
}

/* Freezes all sources before any is copied, and records the time. */
static int freeze_sources(struct dc_snapshot_copy *t, struct dc_err *err)
{
    struct timespec now;

    if (check_block_writers(t, err) != 0)
        return -1;
    for (size_t i = 0; i < t->n; i++)
        if (t->parts[i].freeze.image >= 0 && dc_freeze_begin(&t->parts[i].freeze, err) != 0)
            return -1;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    t->taken_ns = (int64_t)now.tv_sec * (int64_t)DC_NS_PER_S + now.tv_nsec;
    return 0;
}

static int copy_images(struct dc_snapshot_copy *t, const struct dc_copy_watch *watch,
                       struct dc_err *err)
{
    for (size_t i = 0; i < t->n; i++) {
        struct dc_image_copy *p = &t->parts[i];

        if (dc_copy_reflink(p->source, p->image, &p->reflinked, err) != 0)
            return -1;
    }
    if (check_copy(t, err) != 0)
        return -1;
    for (size_t i = 0; i < t->n; i++) {
        const struct dc_image_copy *p = &t->parts[i];

        if (!p->reflinked && dc_copy_sparse(p->source, p->image, p->item.size, watch, err) != 0)
            return -1;
    }
    return 0;
}

static int finish_part(const struct dc_image_copy *p, struct dc_err *err)
{
    if (ftruncate(p->image, (off_t)p->item.size) != 0 || fsync(p->image) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "create an image of %llu bytes",
                       (unsigned long long)p->item.size);
    return dc_dir_sync(p->dir, err);
}

static int make_parts(struct dc_snapshot_copy *t, const struct dc_copy_watch *watch,
                      struct dc_err *err)
{
    for (size_t i = 0; i < t->n; i++)
        if (open_part(t, &t->parts[i], err) != 0)
            return -1;
    int rc = freeze_sources(t, err);
    if (rc == 0)
        rc = copy_images(t, watch, err);
    release_sources(t); /* Thaw before flushing the copies, to keep the freeze short. */
    for (size_t i = 0; i < t->n && rc == 0; i++)
        rc = finish_part(&t->parts[i], err);
    return rc;
}

int dc_snapshot_copy_run(struct dc_snapshot_copy *t, const struct dc_copy_watch *watch,
                         struct dc_err *err)
{
    struct dc_err lost = {0};

    int rc = make_parts(t, watch, err);
    release_sources(t);
    if (rc == 0)
        return 0;
    if (dc_store_check_present(t->store, &lost) != 0)
        *err = lost; /* A missing data directory is the root cause. */
    if (err->kind == DC_EXHAUSTED)
        dc_disk_space_wrap(t->store, err);
    return -1;
}
