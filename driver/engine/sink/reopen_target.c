// SPDX-License-Identifier: Apache-2.0
/* sink/reopen_target.c - open a file without a change to it, alone; and know it again. */
#include "sink/reopen_target.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

#include "base/files.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "sink/io_request.h"

enum {
    FILE_BLOCK = 4096, /* satisfies O_DIRECT on every file system that allows it at all */
    FILE_MODE = 0660,  /* the group of the volume (fsGroup) may use it                  */
};

/* Whether sysfs says that the loop device called name has this file behind it. */
static bool loop_has(const char *name, const struct stat *file)
{
    char path[300], behind[PATH_MAX];
    struct stat st;

    (void)snprintf(path, sizeof path, "/sys/block/%s/loop/backing_file", name);
    dc_autoclose int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd < 0 ? -1 : read(fd, behind, sizeof behind - 1);
    if (len <= 0)
        return false; /* it has none */
    behind[behind[len - 1] == '\n' ? len - 1 : len] = '\0';
    return stat(behind, &st) == 0 && st.st_dev == file->st_dev && st.st_ino == file->st_ino;
}

static int loops_refuse(const char *path, const struct stat *file, struct dc_err *err)
{
    DC_AUTO(dc_dir_close_at) DIR *d = opendir("/sys/block");
    struct dirent *e;

    while (d && (e = readdir(d))) {
        if (strncmp(e->d_name, "loop", 4) == 0 && loop_has(e->d_name, file))
            return dc_fail(err, DC_BUSY, 0,
                           "%s is behind /dev/%s; detach it, or fill the device instead", path,
                           e->d_name);
    }
    return 0;
}

/*
 * Programs that run virtual machines lock their images, and so do we: two that write at once leave
 * a mixture. File systems that know no locks are used without.
 */
static int file_lock(int fd, const char *path, struct dc_err *err)
{
    struct flock whole = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

    if (fcntl(fd, F_OFD_SETLK, &whole) == 0 || (errno != EAGAIN && errno != EACCES))
        return 0;
    return dc_fail(err, DC_BUSY, 0, "%s is locked by another program that uses it", path);
}

/* Ours alone, before a byte of it is changed. */
static int file_claim(int fd, const char *path, struct stat *ret, struct dc_err *err)
{
    if (fstat(fd, ret) != 0)
        return dc_fail(err, DC_DEVICE, errno, "stat %s", path);
    if (!S_ISREG(ret->st_mode))
        return dc_fail(err, DC_DEVICE, 0, "target %s is no regular file", path);
    return file_lock(fd, path, err) != 0 ? -1 : loops_refuse(path, ret, err);
}

/* Swap space, and programs that run. */
static enum dc_err_kind open_err_kind(int sys)
{
    return sys == ETXTBSY ? DC_BUSY : slot_err_kind(sys);
}

int dc_target_reopen_file(const char *path, uint64_t max_bytes, struct dc_target *ret,
                          struct dc_err *err)
{
    struct stat st = {0};
    const uint64_t most = (uint64_t)INT64_MAX - FILE_BLOCK;
    uint64_t size = max_bytes == 0 || max_bytes > most ? most : max_bytes;

    dc_autoclose int fd =
        open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, FILE_MODE);
    if (fd < 0)
        return dc_fail(err, open_err_kind(errno), errno, "open %s", path);
    if (file_claim(fd, path, &st, err) != 0)
        return -1;

    int flags = fcntl(fd, F_GETFL);
    bool direct = flags >= 0 && fcntl(fd, F_SETFL, flags | O_DIRECT) == 0;
    *ret = (struct dc_target){.fd = dc_steal_fd(&fd),
                              .size = dc_align_up(size, FILE_BLOCK),
                              .block = FILE_BLOCK,
                              .zero_granule = DC_ZERO_GRANULE_MIN,
                              .direct = direct,
                              .reads_zero = st.st_size == 0};
    return 0;
}

int dc_target_empty(struct dc_target *t, struct dc_err *err)
{
    if (ftruncate(t->fd, 0) != 0)
        return dc_fail(err, open_err_kind(errno), errno, "empty the target");
    t->reads_zero = true;
    t->keep_space = false;
    return 0;
}

/* --- Identity --- */

/* The file system's own number where it has one: that of its device may change with a reboot. */
static uint64_t file_system(const struct dc_target *t, const struct stat *st)
{
    struct statfs fs;
    uint64_t id = 0;

    if (fstatfs(t->fd, &fs) == 0)
        memcpy(&id, &fs.f_fsid, sizeof id);
    return id ? id : (uint64_t)st->st_dev;
}

int dc_target_identity(const struct dc_target *t, char ret[DC_TARGET_IDENTITY],
                       struct dc_err *err)
{
    struct stat st;
    struct statx x = {0};

    if (fstat(t->fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "identity of the target");
    if (t->device) {
        (void)snprintf(ret, DC_TARGET_IDENTITY, "device:%u:%u:%" PRIu64, major(st.st_rdev),
                       minor(st.st_rdev), t->size);
        return 0;
    }
    /* Inode numbers are used again at once: the birth tells, where the file system knows it. */
    if (statx(t->fd, "", AT_EMPTY_PATH, STATX_BTIME, &x) != 0 || !(x.stx_mask & STATX_BTIME))
        x.stx_btime = (struct statx_timestamp){0};
    (void)snprintf(ret, DC_TARGET_IDENTITY, "file:%016" PRIx64 ":%" PRIu64 ":%" PRId64 ".%09u",
                   file_system(t, &st), (uint64_t)st.st_ino, (int64_t)x.stx_btime.tv_sec,
                   x.stx_btime.tv_nsec);
    return 0;
}
