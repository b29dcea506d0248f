// SPDX-License-Identifier: Apache-2.0
/* sink/file.c - a regular file that is written. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "sink/io_request.h"
#include "sink/reopen_target.h"

enum {
    ALLOCATE_TRIES = 10000, /* a signal a second for hours; then something is wrong          */
};

int dc_target_open_file(const char *path, uint64_t max_bytes, struct dc_target *ret,
                        struct dc_err *err)
{
    struct dc_target t;

    if (dc_target_reopen_file(path, max_bytes, &t, err) != 0)
        return -1;
    if (dc_target_empty(&t, err) != 0) {
        dc_target_close(&t);
        return dc_wrap(err, "%s", path);
    }
    *ret = t;
    return 0;
}

/* --- Space --- */

static uint64_t free_bytes(int fd)
{
    struct statvfs fs;

    return fstatvfs(fd, &fs) == 0 ? (uint64_t)fs.f_bavail * fs.f_frsize : 0;
}

static int allocate_space(int fd, uint64_t bytes)
{
    for (int tries = 0; tries < ALLOCATE_TRIES; tries++) {
        if (fallocate(fd, 0, 0, (off_t)bytes) == 0)
            return 0;
        if (errno != EINTR)
            return errno;
    }
    return EINTR;
}

static int no_space(const struct dc_target *t, uint64_t bytes, struct dc_err *err)
{
    char need[DC_SIZE_TEXT], have[DC_SIZE_TEXT];
    uint64_t left = free_bytes(t->fd);

    return dc_fail(err, DC_NO_SPACE, 0, /* of the size, not of the storage */
                   "the file needs %" PRIu64 " bytes (%s) and its file system has %" PRIu64
                   " (%s) of free space; make room there, or leave out "
                   "--preallocate (decant copy) or preallocation (Import)",
                   bytes, dc_size_text(bytes, need), left, dc_size_text(left, have));
}

int dc_target_preallocate(struct dc_target *t, uint64_t bytes, bool *ret_done,
                          struct dc_err *err)
{
    struct stat st;

    *ret_done = false;
    if (t->device || bytes == 0)
        return 0;
    if (fstat(t->fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat the target");
    int rc = bytes > INT64_MAX ? EFBIG : allocate_space(t->fd, bytes);
    if (rc == EOPNOTSUPP || rc == ENOSYS)
        return 0;
    if (rc != 0) {
        /* What was taken behind its end is given back; no data is lost where it was longer. */
        if (ftruncate(t->fd, st.st_size) != 0)
            return dc_fail(err, DC_DEVICE, errno, "give space back");
        if (slot_err_kind(rc) == DC_NO_SPACE)
            return no_space(t, bytes, err);
        return dc_fail(err, DC_DEVICE, rc, "take %" PRIu64 " bytes of space", bytes);
    }
    t->keep_space = true;
    *ret_done = true;
    return 0;
}

/* --- The end --- */

/* A new name is durable only when its directory is. */
static int sync_directory(const char *path, struct dc_err *err)
{
    dc_autofree char *copy = strdup(path);

    if (!copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "sync the directory of %s", path);
    dc_autoclose int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || fsync(fd) != 0)
        return dc_fail(err, slot_err_kind(errno), errno, "sync the directory of %s", path);
    return 0;
}

int dc_target_finish_file(struct dc_target *t, const char *path, uint64_t bytes,
                          struct dc_err *err)
{
    if (ftruncate(t->fd, (off_t)bytes) != 0)
        return dc_fail(err, slot_err_kind(errno), errno, "set the size of %s", path);
    if (fsync(t->fd) != 0)
        return dc_fail(err, slot_err_kind(errno), errno, "flush %s", path);
    return sync_directory(path, err);
}
