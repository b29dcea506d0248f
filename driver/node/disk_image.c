// SPDX-License-Identifier: Apache-2.0
/* node/disk_image.c - size, preallocation and ownership of disk.img on a Filesystem volume. */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive/ceph_fuse.h"
#include "archive/safe_paths.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "base/volume/claim_size.h"
#include "decant/cleanup.h"
#include "node/volume.h"

#define STAT_BLOCK 512u /* The unit of st_blocks, see stat(2). */

/* KubeVirt runs VMs with this user and group ID. */
#define QEMU_ID 107

/*
 * Measures free space before removing the old file, because file systems report freed space
 * with a delay.
 */
int dc_image_prepare(const char *path, const char *dir, uint64_t capacity,
                     uint64_t volume_bytes, bool resume, struct dc_image_size *ret,
                     struct dc_err *err)
{
    struct stat old = {0};
    struct statfs fs;
    const bool keep = lstat(path, &old) == 0 && S_ISREG(old.st_mode) && resume;

    if (statfs(dir, &fs) != 0)
        return dc_fail(err, DC_DEVICE, errno, "free space of %s", dir);
    if (!keep && unlink(path) != 0 && errno != ENOENT)
        return dc_fail(err, DC_DEVICE, errno, "remove the old %s", path);
    const uint64_t size = (uint64_t)fs.f_blocks * (uint64_t)fs.f_frsize;
    const uint64_t room =
        (uint64_t)fs.f_bavail * (uint64_t)fs.f_frsize + (uint64_t)old.st_blocks * STAT_BLOCK;
    *ret = dc_image_size_of(size == 0 || dc_fs_is_quota(&fs, volume_bytes) ? volume_bytes
                                                                           : DC_MIN(room, size),
                            capacity);
    if (volume_bytes > 0)
        ret->max = DC_MIN(ret->max, volume_bytes);
    return 0;
}

#define ALLOCATE_STEP (64 * DC_MIB) /* Cancellation is checked between steps. */

/*
 * Returns 0 or an errno value. Without fallocate(2) support, glibc's posix_fallocate(3) writes
 * to each block that starts with a zero byte.
 */
static int allocate_file(int fd, uint64_t bytes, bool (*is_cancelled)(void *arg), void *arg)
{
    for (uint64_t at = 0; at < bytes;) {
        uint64_t step = DC_MIN(bytes - at, ALLOCATE_STEP);
        int sys = is_cancelled(arg) ? ECANCELED : posix_fallocate(fd, (off_t)at, (off_t)step);

        if (sys != 0 && sys != EINTR)
            return sys;
        at += sys == 0 ? step : 0;
    }
    return 0;
}

int dc_image_allocate(const char *dir, bool (*is_cancelled)(void *arg), void *arg,
                      struct dc_err *err)
{
    dc_autofree char *path = dc_asprintf("%s/%s", dir, DC_IMAGE_NAME);
    struct stat st;

    if (!path)
        return dc_fail(err, DC_NO_MEMORY, 0, "path of %s", DC_IMAGE_NAME);
    /* In a cloned volume, disk.img may be a symbolic link or a device node. */
    if (lstat(path, &st) != 0 ? errno == ENOENT : !S_ISREG(st.st_mode))
        return 0;
    dc_autoclose int fd = open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", path);

    /*
     * Skip a fully allocated file on a network file system, where posix_fallocate() would
     * revisit every block.
     */
    if (!dc_fs_has_trait(fd, DC_FS_LOCAL) && st.st_blocks * STAT_BLOCK >= st.st_size)
        return 0;
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, st.st_mtim};
    int sys = allocate_file(fd, (uint64_t)st.st_size, is_cancelled, arg);
    if (sys == ECANCELED)
        return dc_fail(err, DC_CANCELLED, 0, "cancelled");
    if (sys == ENOSPC || sys == EDQUOT)
        return dc_fail(err, DC_NO_SPACE, sys,
                       "the volume has no room for all %lld bytes of %s; use a larger PVC",
                       (long long)st.st_size, DC_IMAGE_NAME);
    if (sys != 0 || futimens(fd, times) != 0 || fsync(fd) != 0)
        return dc_fail(err, DC_DEVICE, sys ? sys : errno, "allocate space for %s", path);
    dc_fd_close(&fd);
    return ceph_fuse_flush_file(dir, DC_IMAGE_NAME, err);
}

int dc_image_set_ownership(const char *path, const Decant__V1alpha1__FileStat *s,
                           bool *lacks_owner, struct dc_err *err)
{
    const struct timespec times[2] = {
        {.tv_nsec = UTIME_OMIT},
        {.tv_sec = s ? s->mtime : 0, .tv_nsec = s ? s->mtime_nanoseconds : UTIME_OMIT}};
    dc_autoclose int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    mode_t mode = s ? s->mode & 07777 : DC_IMAGE_MODE;

    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", path);
    if (fchown(fd, s ? s->uid : QEMU_ID, s ? s->gid : QEMU_ID) != 0) {
        if (!tree_refuses_owner(errno))
            return dc_fail(err, DC_DEVICE, errno, "cannot set the owner of %s", path);
        *lacks_owner = true;
        mode &= ~(mode_t)(S_ISUID | S_ISGID);
    }
    /* A file server that refuses to set the owner may refuse the mode and time too. */
    if (((fchmod(fd, mode) != 0 || futimens(fd, times) != 0) &&
         !(*lacks_owner && tree_refuses_owner(errno))) ||
        fsync(fd) != 0)
        return dc_fail(err, DC_DEVICE, errno,
                       "cannot set mode %o and the modification time of %s", mode, path);
    return 0;
}

static bool has_default_access(const struct stat *st)
{
    return S_ISREG(st->st_mode) && (st->st_mode & 07777) == DC_IMAGE_MODE &&
           st->st_uid == QEMU_ID && st->st_gid == QEMU_ID;
}

int dc_image_inherit_access(int volume, const char *dir, struct dc_err *err)
{
    dc_autofree char *path = dc_asprintf("%s/%s", dir, DC_IMAGE_NAME);
    struct stat top, image;

    if (!path)
        return dc_fail(err, DC_NO_MEMORY, 0, "path of %s", DC_IMAGE_NAME);
    if (fstat(volume, &top) != 0)
        return dc_fail(err, DC_DEVICE, errno, "read the permissions of the volume");
    if ((top.st_mode & S_IRWXO) != S_IRWXO || lstat(path, &image) != 0 ||
        !has_default_access(&image))
        return 0;
    /* In a sticky directory others cannot replace the file, so they may not write it either. */
    const mode_t mode = DC_IMAGE_MODE | S_IROTH | (top.st_mode & S_ISVTX ? 0 : S_IWOTH);
    dc_autoclose int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    if ((fd >= 0 && fchmod(fd, mode) == 0 && fsync(fd) == 0) || tree_refuses_owner(errno))
        return 0;
    return dc_fail(err, DC_DEVICE, errno, "cannot set mode %o of %s", mode, path);
}

/* --- Sizes --- */

/*
 * Returns the capacity needed for `image` bytes, given that `capacity` yields `max` usable
 * bytes. Returns UINT64_MAX on overflow.
 */
static uint64_t scale_capacity(uint64_t image, uint64_t capacity, uint64_t max)
{
    unsigned __int128 r = ((unsigned __int128)image * capacity + max - 1) / max;

    return r > UINT64_MAX - DC_MIB ? UINT64_MAX : dc_align_up((uint64_t)r, DC_MIB);
}

struct dc_image_size dc_image_size_of(uint64_t available, uint64_t capacity)
{
    uint64_t own = DC_MIN(DC_MIB, available / 64) + available / 1024;
    struct dc_image_size s = {.max = available > own ? available - own : 0};

    s.file = dc_claim_disk_bytes(capacity ? capacity : available);
    s.file = dc_align_down(DC_MIN(s.file, s.max), DC_MIB);
    return s;
}

uint64_t dc_image_get_required_pvc_size(uint64_t image, bool block, uint64_t capacity,
                                        uint64_t max)
{
    uint64_t expected = dc_claim_needed_bytes(image, block);

    if (block || !capacity || !max)
        return expected;
    return DC_MAX(expected, scale_capacity(image, capacity, max));
}
