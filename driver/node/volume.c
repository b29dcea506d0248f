// SPDX-License-Identifier: Apache-2.0
/* node/volume.c - inspects and locks an attached volume. */
#include "node/volume.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "base/err.h"
#include "base/num.h"
#include "decant/cleanup.h"

#define NEARLY_FULL_BYTES  (256 * DC_MIB)
#define NEARLY_FULL_INODES 64u

int dc_volume_inspect(const char *path, bool *ret_block, struct dc_err *err)
{
    struct stat st;

    if (stat(path, &st) != 0)
        return dc_fail(err, DC_BAD_INPUT, errno, "volume %s", path);
    if (!S_ISBLK(st.st_mode) && !S_ISDIR(st.st_mode))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "volume %s is neither a block device nor a directory; specify the "
                       "device, or the mount point of the file system",
                       path);
    *ret_block = S_ISBLK(st.st_mode);
    return 0;
}

int dc_volume_bytes(const char *path, uint64_t *ret, struct dc_err *err)
{
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    uint64_t bytes = 0;

    if (fd < 0 || ioctl(fd, BLKGETSIZE64, &bytes) != 0)
        return dc_fail(err, DC_DEVICE, errno, "size of the device %s", path);
    if (bytes == 0)
        return dc_fail(err, DC_DEVICE, 0, "the device %s has a size of 0 bytes", path);
    *ret = bytes;
    return 0;
}

int dc_volume_lock(const char *dir, int *ret, struct dc_err *err)
{
    dc_autoclose int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open the volume at %s", dir);
    if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
        return dc_fail(err, DC_BUSY, 0,
                       "the file system at %s is locked by another transfer, possibly on a "
                       "node that was lost; a file server keeps such a lock for a few minutes",
                       dir);
    /* Ignore missing flock(2) support: such a file system is filled from one node at most. */
    *ret = dc_steal_fd(&fd);
    return 0;
}

/*
 * The size comparison is loose: drivers round up to whole GiB, and a ZFS dataset shrinks to its
 * used space when its pool is full.
 */
void dc_volume_classify_no_space(int lock, uint64_t capacity, struct dc_err *err)
{
    struct statvfs fs;

    if (!dc_err_is_disk_full(err) || dc_err_is_temporary(err) || fstatvfs(lock, &fs) != 0)
        return;
    if (fs.f_files > 0 && fs.f_favail == 0)
        dc_err_append(err,
                      "; the file system has used all of its %llu inodes, so use a larger "
                      "volume or another file system",
                      (unsigned long long)fs.f_files);
    const uint64_t size = (uint64_t)fs.f_blocks * fs.f_frsize;
    if (size >= capacity / 2 && size <= capacity + DC_GIB)
        err->sys = 0;
}

bool dc_volume_is_nearly_full(int lock)
{
    struct statvfs fs;

    if (fstatvfs(lock, &fs) != 0)
        return false;
    const uint64_t margin = DC_MIN((uint64_t)fs.f_blocks * fs.f_frsize / 16, NEARLY_FULL_BYTES);

    return (uint64_t)fs.f_bavail * fs.f_frsize < margin ||
           fs.f_favail < DC_MIN(fs.f_files / 16, NEARLY_FULL_INODES);
}
