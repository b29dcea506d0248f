// SPDX-License-Identifier: Apache-2.0
/* node/volume.c - the attached volume itself: what kind it is, and that it is ours alone. */
#include "node/volume.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "base/files.h"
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

/* --- Removing what was unpacked --- */

static bool is_kept(const char *name, bool root)
{
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
           (root && (strcmp(name, MARK) == 0 || strcmp(name, "lost+found") == 0));
}

enum step { STEP_EMPTY, STEP_DOWN, STEP_FAIL };

/* False, with errno: it is a directory that is not empty, or cannot be removed. */
static bool remove_entry(int dir, const char *name)
{
    if (unlinkat(dir, name, 0) == 0)
        return true;
    return (errno == EISDIR || errno == EPERM) && unlinkat(dir, name, AT_REMOVEDIR) == 0;
}

/* Remove what can be; *ret_child is the first directory that has something in it. */
static enum step clear_dir(DIR *d, bool root, int *ret_child, struct dc_err *err)
{
    struct dirent *e;

    while (errno = 0, (e = readdir(d)) != NULL) {
        if (is_kept(e->d_name, root) || remove_entry(dirfd(d), e->d_name))
            continue;
        int sys = errno;
        if (sys == ENOTEMPTY || sys == EEXIST)
            *ret_child =
                openat(dirfd(d), e->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        else
            *ret_child = -1;
        if (*ret_child >= 0)
            return STEP_DOWN;
        (void)dc_fail(err, dc_file_kind(sys), sys,
                      "remove %s, which an earlier try has unpacked", e->d_name);
        return STEP_FAIL;
    }
    if (errno == 0)
        return STEP_EMPTY;
    (void)dc_fail(err, DC_DEVICE, errno, "read a directory of the volume");
    return STEP_FAIL;
}

static enum step clear_fd(int fd, bool root, int *ret_child, struct dc_err *err)
{
    int own = openat(fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *d = own < 0 ? NULL : fdopendir(own);

    if (!d) {
        int sys = errno;

        dc_close_at(&own);
        (void)dc_fail(err, DC_DEVICE, sys, "open a directory of the volume");
        return STEP_FAIL;
    }
    enum step step = clear_dir(d, root, ret_child, err);
    (void)closedir(d);
    return step;
}

/*
 * Down into the first directory that is not empty, up again when it is: two descriptors and no
 * memory, however deep it goes. Nobody else is in the volume, so ".." is where we came from.
 */
static int clear_tree(int root, struct dc_err *err)
{
    dc_autoclose int at = openat(root, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    uint64_t depth = 0;
    int next = -1;

    if (at < 0)
        return dc_fail(err, DC_DEVICE, errno, "open the volume");
    for (;;) {
        switch (clear_fd(at, depth == 0, &next, err)) {
        case STEP_FAIL:
            return -1;
        case STEP_DOWN:
            depth++;
            break;
        case STEP_EMPTY:
            if (depth-- == 0)
                return 0;
            next = openat(at, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
            if (next < 0)
                return dc_fail(err, DC_DEVICE, errno, "open a directory of the volume");
            break;
        }
        (void)close(at);
        at = next;
    }
}

int dc_volume_unpack_begin(int lock, struct dc_err *err)
{
    struct stat st;

    if (fstatat(lock, MARK, &st, AT_SYMLINK_NOFOLLOW) == 0) {
        if (clear_tree(lock, err) != 0)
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
