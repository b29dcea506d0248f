// SPDX-License-Identifier: Apache-2.0
/* node/volume.c - the attached volume itself: what kind it is, and that it is ours alone. */
#include "node/volume.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "archive/confined_tree.h"
#include "base/err.h"
#include "base/files.h"
#include "base/num.h"
#include "decant/cleanup.h"

/* The volume's root while an archive is being unpacked into it. */
#define MARK       ".decant-unpacking"
#define MARK_BYTES 0xdeca /* a hole, whose size tells the mark from a file of the archive */

int dc_volume_inspect(const char *path, bool *ret_block, struct dc_err *err)
{
    struct stat st;

    if (stat(path, &st) != 0)
        return dc_fail(err, DC_BAD_INPUT, errno, "volume %s", path);
    if (!S_ISBLK(st.st_mode) && !S_ISDIR(st.st_mode))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "volume %s is neither a block device nor a directory; name the device, "
                       "or where the file system is mounted",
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
        return dc_fail(err, DC_DEVICE, 0, "the device %s has no bytes", path);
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
                       "the file system at %s is being filled by another fill; wait until that "
                       "one has ended",
                       dir);
    *ret = dc_steal_fd(&fd); /* a file system without locks has one node's fills at most */
    return 0;
}

/* Drivers round a claim up to whole GiB. A dataset of ZFS shrinks to what it holds when its pool is full. */
void dc_volume_blame_size(int lock, uint64_t capacity, struct dc_err *err)
{
    struct statvfs fs;

    if (!dc_err_is_full(err) || dc_err_is_temporary(err) || fstatvfs(lock, &fs) != 0)
        return;
    const uint64_t size = (uint64_t)fs.f_blocks * fs.f_frsize;
    if (size >= capacity / 2 && size <= capacity + DC_GIB)
        err->sys = 0;
}

/* --- Removing what was unpacked --- */

bool dc_volume_is_unpacking(int lock)
{
    struct stat st;

    return fstatat(lock, MARK, &st, AT_SYMLINK_NOFOLLOW) == 0 || errno != ENOENT;
}

int dc_volume_unpack_begin(int lock, struct dc_err *err)
{
    struct stat st;

    if (fstatat(lock, MARK, &st, AT_SYMLINK_NOFOLLOW) == 0) {
        if (tree_clear(lock, (const char *[]){MARK, "lost+found", NULL}, err) != 0)
            return -1;
    } else if (errno != ENOENT) {
        return dc_fail(err, DC_DEVICE, errno, "look for %s in the volume", MARK);
    }
    dc_autoclose int mark =
        openat(lock, MARK, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (mark < 0 || ftruncate(mark, MARK_BYTES) != 0)
        return dc_fail(err, dc_file_kind(errno), errno, "make %s in the volume", MARK);
    return dc_dir_sync(lock, err);
}

int dc_volume_unpack_end(int lock, struct dc_err *err)
{
    struct stat top, mark;

    if (fstat(lock, &top) != 0)
        return dc_fail(err, DC_DEVICE, errno, "look at the volume");
    /* The archive may have put a file of its own in the place of the mark. */
    if (fstatat(lock, MARK, &mark, AT_SYMLINK_NOFOLLOW) == 0 &&
        (!S_ISREG(mark.st_mode) || mark.st_size != MARK_BYTES))
        return dc_dir_sync(lock, err);
    if (unlinkat(lock, MARK, 0) != 0 && errno != ENOENT)
        return dc_fail(err, DC_DEVICE, errno, "remove %s from the volume", MARK);
    /* The time that the archive gave it; only its owner may. */
    (void)futimens(lock, (struct timespec[]){{.tv_nsec = UTIME_OMIT}, top.st_mtim});
    return dc_dir_sync(lock, err);
}
