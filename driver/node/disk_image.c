// SPDX-License-Identifier: Apache-2.0
/* node/disk_image.c - the file of a file system that is a disk: room for it, and its owner. */
#include "node/disk_image.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "decant/cleanup.h"

#define STAT_BLOCK 512u /* st_blocks counts these, stat(2) */

/* KubeVirt's VMs run as this user and group (STO-1, STO-6). */
#define QEMU_ID 107

/* What an earlier try left is room for this one: it is written over, or it is removed first. */
int dc_image_prepare(const char *path, const char *dir, uint64_t capacity, bool resume,
                     struct dc_space *ret, struct dc_err *err)
{
    struct stat old = {0};
    struct statvfs fs;
    bool keep = resume && lstat(path, &old) == 0 && S_ISREG(old.st_mode);

    if (!keep && unlink(path) != 0 && errno != ENOENT)
        return dc_fail(err, DC_DEVICE, errno, "remove the old %s", path);
    if (statvfs(dir, &fs) != 0)
        return dc_fail(err, DC_DEVICE, errno, "free space of %s", dir);
    uint64_t taken = keep ? (uint64_t)old.st_blocks * STAT_BLOCK : 0;
    *ret = dc_space_of((uint64_t)fs.f_bavail * fs.f_frsize + taken, capacity);
    return 0;
}

int dc_image_finish(const char *path, struct dc_err *err)
{
    dc_autoclose int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", path);
    if (fchown(fd, QEMU_ID, QEMU_ID) != 0 || fchmod(fd, DC_IMAGE_MODE) != 0 || fsync(fd) != 0)
        return dc_fail(err, DC_DEVICE, errno, "owner %d:%d and mode %o of %s", QEMU_ID, QEMU_ID,
                       DC_IMAGE_MODE, path);
    return 0;
}

int dc_image_restore(const char *path, const Decant__V1alpha1__FileStat *s, struct dc_err *err)
{
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
                                      {.tv_sec = s->mtime, .tv_nsec = s->mtime_nanoseconds}};
    dc_autoclose int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", path);
    if (fchown(fd, s->uid, s->gid) != 0 || fchmod(fd, s->mode & 07777) != 0 ||
        futimens(fd, times) != 0 || fsync(fd) != 0)
        return dc_fail(err, DC_DEVICE, errno, "owner %u:%u, mode %o and time of %s", s->uid,
                       s->gid, s->mode, path);
    return 0;
}
