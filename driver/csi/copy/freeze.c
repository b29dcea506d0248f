// SPDX-License-Identifier: Apache-2.0
/*
 * csi/copy/freeze.c - flushes and freezes a volume, so that its image can be copied
 * consistently.
 */
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/system/files.h"
#include "csi/copy/snapshot_copy.h"
#include "csi/system/loop_device.h"
#include "decant/log.h"

#define FROZEN_MARKER "frozen"

/*
 * Returns true if the volume is published as a writable block device, which cannot be frozen.
 */
static bool has_block_writer(const struct dc_locations *p)
{
    for (size_t i = 0; i < p->n; i++)
        if (p->published[i].block && !p->published[i].readonly)
            return true;
    return false;
}

/* Opens the staging path if it is mounted from `rdev`. Otherwise leaves `*ret` unchanged. */
static int open_mount(const struct dc_locations *p, dev_t rdev, int *ret, struct dc_err *err)
{
    struct stat st;

    if (!p->staged.path || p->staged.block)
        return 0;
    dc_autoclose int fd = open(p->staged.path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 && (errno == ENOENT || errno == ENOTDIR))
        return 0; /* The record is stale. */
    if (fd < 0 || fstat(fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", p->staged.path);
    if (st.st_dev == rdev)
        *ret = dc_steal_fd(&fd);
    return 0;
}

static int open_device_and_mount(struct dc_freeze *s, struct dc_err *err)
{
    dc_autolocations struct dc_locations p = {0};
    struct dc_loop_device lo;
    bool found;

    if (dc_store_load_locations(s->store, s->id, &p, err) != 0 ||
        dc_loop_device_find(s->image, false, &lo, &found, err) != 0)
        return -1;
    if (!found)
        return 0;
    s->device = open(lo.path, O_RDONLY | O_CLOEXEC);
    if (s->device < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", lo.path);
    s->live = has_block_writer(&p);
    return open_mount(&p, lo.rdev, &s->mount, err);
}

/* Flushes from the top down: file system, loop device, image file. */
static int flush_volume(const struct dc_freeze *s, struct dc_err *err)
{
    if ((s->mount >= 0 && !s->frozen && syncfs(s->mount) != 0) ||
        (s->device >= 0 && fsync(s->device) != 0) || fsync(s->image) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "flush volume %s", s->id);
    return 0;
}

int dc_freeze_open(const struct dc_csi_store *store, const char *id, struct dc_freeze *ret,
                   struct dc_err *err)
{
    struct dc_freeze s = {.store = store, .image = -1, .device = -1, .mount = -1};

    (void)snprintf(s.id, sizeof s.id, "%s", id);
    if (dc_store_open_image(store, id, &s.image, err) != 0 ||
        open_device_and_mount(&s, err) != 0 || flush_volume(&s, err) != 0) {
        dc_freeze_done(&s);
        return -1;
    }
    *ret = s;
    return 0;
}

/*
 * Creates the marker that tells a restarted driver to thaw. It needs no fsync, because a reboot
 * thaws anyway.
 */
static int create_frozen_marker(const struct dc_freeze *s, struct dc_err *err)
{
    dc_autoclose int dir = -1;

    if (dc_object_dir_find(dc_store_volumes(s->store), s->id, &dir, err) != 0)
        return -1;
    dc_autoclose int fd =
        openat(dir, FROZEN_MARKER, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "mark volume %s as frozen",
                       s->id);
    return 0;
}

static int remove_frozen_marker(const struct dc_freeze *s, struct dc_err *err)
{
    dc_autoclose int dir = -1;

    if (dc_object_dir_find(dc_store_volumes(s->store), s->id, &dir, err) != 0)
        return -1;
    if (unlinkat(dir, FROZEN_MARKER, 0) != 0 && errno != ENOENT)
        return dc_fail(err, dc_file_error_kind(errno), errno, "unmark volume %s", s->id);
    return 0;
}

static int has_frozen_marker(const struct dc_csi_store *store, const char *id, bool *ret,
                             struct dc_err *err)
{
    dc_autoclose int dir = -1;
    struct stat st;

    if (dc_object_dir_find(dc_store_volumes(store), id, &dir, err) != 0)
        return -1;
    *ret = fstatat(dir, FROZEN_MARKER, &st, AT_SYMLINK_NOFOLLOW) == 0;
    return 0;
}

static int fail_freeze(const struct dc_freeze *s, int sys, struct dc_err *err)
{
    return dc_fail(err, sys == EBUSY ? DC_BUSY : DC_DEVICE, sys,
                   "freeze the file system of volume %s%s", s->id,
                   sys == EBUSY ? ": it is already frozen; retry when it is thawed" : "");
}

int dc_freeze_begin(struct dc_freeze *s, struct dc_err *err)
{
    struct dc_err ignored = {0};
    bool was_marked;

    if (s->mount < 0)
        return flush_volume(s, err);
    /* Copies share the volume lock, so this lock guards the marker until dc_freeze_done(). */
    if (flock(s->image, LOCK_EX | LOCK_NB) != 0)
        return fail_freeze(s, errno == EWOULDBLOCK ? EBUSY : errno, err);
    if (has_frozen_marker(s->store, s->id, &was_marked, err) != 0 ||
        create_frozen_marker(s, err) != 0)
        return -1;
    if (ioctl(s->mount, FIFREEZE, 0) != 0) {
        int sys = errno;

        /* Keep the marker of an earlier copy that failed to thaw the file system. */
        if (!was_marked)
            (void)remove_frozen_marker(s, &ignored);
        return fail_freeze(s, sys, err);
    }
    s->frozen = true;
    return flush_volume(s, err);
}

/* Does nothing if the volume is not frozen. */
static int thaw_volume(struct dc_freeze *s, struct dc_err *err)
{
    if (!s->frozen)
        return 0;
    /* EINVAL means that it is already thawed. */
    if (ioctl(s->mount, FITHAW, 0) != 0 && errno != EINVAL)
        return dc_fail(err, DC_DEVICE, errno, "thaw the file system of volume %s", s->id);
    s->frozen = false;
    return remove_frozen_marker(s, err);
}

void dc_freeze_done(struct dc_freeze *s)
{
    struct dc_err err = {0};

    if (thaw_volume(s, &err) != 0)
        dc_log_err(DC_LOG_ERROR, "csi",
                   "a file system may be left frozen: thaw it (fsfreeze --unfreeze), or "
                   "restart the driver",
                   &err, (const struct dc_field[]){{"volume", s->id}, {NULL, NULL}});
    dc_fd_close(&s->mount);
    dc_fd_close(&s->device);
    dc_fd_close(&s->image);
}

/* --- After a crash --- */

static int recover_frozen(const struct dc_csi_store *store, const char *id, struct dc_err *err)
{
    struct dc_freeze s = {.store = store, .image = -1, .device = -1, .mount = -1};
    bool marked;

    if (has_frozen_marker(store, id, &marked, err) != 0)
        return -1;
    if (!marked)
        return 0;
    (void)snprintf(s.id, sizeof s.id, "%s", id);
    /* Avoid dc_freeze_open(), whose flush could block forever on a frozen file system. */
    int rc = dc_store_open_image(store, id, &s.image, err);
    if (rc == 0)
        rc = open_device_and_mount(&s, err);
    s.frozen = rc == 0 && s.mount >= 0;
    if (rc == 0)
        rc = s.frozen ? thaw_volume(&s, err) : remove_frozen_marker(&s, err);
    s.frozen = false;
    dc_freeze_done(&s);
    return rc;
}

int dc_freeze_recover(const struct dc_csi_store *store, struct dc_err *err)
{
    dc_autoids struct dc_ids ids = {0};

    if (dc_store_list(store, &ids, err) != 0)
        return -1;
    for (size_t i = 0; i < ids.n; i++) {
        struct dc_err own = {0};

        if (recover_frozen(store, ids.id[i], &own) != 0)
            dc_log_err(DC_LOG_WARN, "csi", "ignoring: a volume may be left frozen", &own,
                       (const struct dc_field[]){{"volume", ids.id[i]}, {NULL, NULL}});
    }
    return 0;
}
