// SPDX-License-Identifier: Apache-2.0
/* base/system/files.c - crash-safe operations on small files and flat directories. */
#include "base/system/files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/system/file_system.h"
#include "base/system/node_disk.h"
#include "decant/cleanup.h"

enum dc_err_kind dc_file_error_kind(int sys)
{
    if (sys == ENOSPC || sys == EDQUOT)
        return DC_EXHAUSTED;
    return sys == EFBIG ? DC_NO_SPACE : DC_DEVICE;
}

size_t dc_file_write_at(int fd, const void *data, size_t len, uint64_t off)
{
    size_t done = 0;

    while (done < len) {
        ssize_t n = pwrite(fd, (const char *)data + done, len - done, (off_t)(off + done));

        if (n < 0 && errno == EINTR)
            continue;
        if (n == 0)
            errno = EIO;
        if (n <= 0)
            break;
        done += (size_t)n;
    }
    return done;
}

size_t dc_file_read_at(int fd, void *ret, size_t len, uint64_t off)
{
    size_t done = 0;

    while (done < len) {
        ssize_t n = pread(fd, (char *)ret + done, len - done, (off_t)(off + done));

        if (n < 0 && errno == EINTR)
            continue;
        if (n == 0)
            errno = 0;
        if (n <= 0)
            break;
        done += (size_t)n;
    }
    return done;
}

int dc_file_open_regular(int dir, const char *name)
{
    dc_autoclose int fd =
        openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    struct stat st;

    if (fd < 0 || fstat(fd, &st) != 0)
        return -1;
    errno = EACCES;
    return S_ISREG(st.st_mode) ? dc_steal_fd(&fd) : -1;
}

int dc_file_create_anonymous(int dir, const char *name)
{
    int fd = openat(dir, ".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

    if (fd >= 0 || (errno != EOPNOTSUPP && errno != EISDIR && errno != EINVAL))
        return fd;
    fd = openat(dir, name, O_CREAT | O_EXCL | O_NOFOLLOW | O_RDWR | O_CLOEXEC, 0600);
    if (fd >= 0)
        (void)unlinkat(dir, name, 0);
    return fd;
}

const char *dc_spill_dir_or_default(const char *dir)
{
    const char *tmp = getenv("TMPDIR");

    return dir ? dir : tmp && tmp[0] ? tmp : "/var/tmp";
}

int dc_file_create_spill(const char *dir, const void *owner)
{
    dc_autoclose int at =
        open(dc_spill_dir_or_default(dir), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    char name[64];

    (void)snprintf(name, sizeof name, ".decant-spill-%d-%p", (int)getpid(), owner);
    const int fd = at < 0 ? -1 : dc_file_create_anonymous(at, name);
    if (fd >= 0)
        dc_node_disk_inherit_marker(at, fd);
    return fd;
}

enum flush_scope { FLUSH_NOTHING, FLUSH_FILE, FLUSH_FILE_SYSTEM };

/*
 * Writes a temporary file and renames it. syncfs(2) only reports errors that occurred after its
 * descriptor was opened, so it is called on dir rather than on the new file.
 */
static int replace_file(int dir, const char *name, const char *text, enum flush_scope flush,
                        struct dc_err *err)
{
    char tmp[NAME_MAX + 1];
    size_t len = strlen(text);

    if ((size_t)snprintf(tmp, sizeof tmp, "%s.tmp", name) >= sizeof tmp)
        return dc_fail(err, DC_INTERNAL, 0, "file name %s is too long", name);
    const bool at_once =
        flush == FLUSH_FILE_SYSTEM && dc_fs_has_trait(dir, DC_FS_RELIABLE_SYNCFS);
    dc_autoclose int fd = openat(dir, tmp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0 || dc_file_write_at(fd, text, len, 0) < len ||
        (flush != FLUSH_NOTHING && (at_once ? syncfs(dir) : fsync(fd)) != 0) ||
        close(dc_steal_fd(&fd)) != 0 || renameat(dir, tmp, dir, name) != 0) {
        int sys = errno;

        (void)unlinkat(dir, tmp, 0); /* Free the space, as the disk may be full. */
        return dc_fail(err, dc_file_error_kind(sys), sys, "write %s", name);
    }
    return flush == FLUSH_FILE ? dc_dir_sync(dir, err) : 0;
}

int dc_file_write(int dir, const char *name, const char *text, struct dc_err *err)
{
    return replace_file(dir, name, text, FLUSH_FILE, err);
}

int dc_file_write_unsynced(int dir, const char *name, const char *text, struct dc_err *err)
{
    return replace_file(dir, name, text, FLUSH_NOTHING, err);
}

int dc_file_write_after_syncfs(int dir, const char *name, const char *text, struct dc_err *err)
{
    return replace_file(dir, name, text, FLUSH_FILE_SYSTEM, err);
}

int dc_file_read(int dir, const char *name, size_t max, char **ret, struct dc_err *err)
{
    struct stat st;

    /* O_NONBLOCK avoids blocking on a FIFO, which is rejected below. */
    dc_autoclose int fd = openat(dir, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (fd < 0 && errno == ENOENT) {
        *ret = NULL;
        return 0;
    }
    if (fd < 0 || fstat(fd, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "read %s", name);
    if (!S_ISREG(st.st_mode) || st.st_size < 0 || (size_t)st.st_size > max)
        return dc_fail(err, DC_CORRUPT, 0, "%s is not a file of at most %zu bytes", name, max);

    size_t len = (size_t)st.st_size;
    dc_autofree char *text = malloc(len + 1);
    if (!text)
        return dc_fail(err, DC_NO_MEMORY, 0, "read %s", name);
    if (dc_file_read_at(fd, text, len, 0) < len)
        return dc_fail(err, DC_DEVICE, errno, "read %s", name);
    text[len] = '\0';
    *ret = dc_steal(text);
    return 0;
}

int dc_dir_sync(int dir, struct dc_err *err)
{
    if (fsync(dir) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "flush a directory");
    return 0;
}

static int unlink_name(void *arg, const char *name, struct dc_err *err)
{
    const int *dir = arg;

    if (unlinkat(*dir, name, 0) != 0 && errno != ENOENT)
        return dc_fail(err, dc_file_error_kind(errno), errno, "remove %s", name);
    return 0;
}

int dc_dir_erase(int dir, const char *name, struct dc_err *err)
{
    dc_autoclose int fd = openat(dir, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0 && errno == ENOENT)
        return 0;
    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", name);
    if (dc_dir_each(fd, unlink_name, &fd, err) != 0)
        return dc_wrap(err, "erase %s", name);
    if (unlinkat(dir, name, AT_REMOVEDIR) != 0 && errno != ENOENT)
        return dc_fail(err, dc_file_error_kind(errno), errno, "remove directory %s", name);
    return dc_dir_sync(dir, err);
}

void dc_dir_close_at(DIR **d)
{
    if (*d)
        (void)closedir(*d);
}

void dc_fd_close(int *fd)
{
    dc_close_at(fd);
    *fd = -1;
}

int dc_dir_each(int dir, int (*fn)(void *arg, const char *name, struct dc_err *err), void *arg,
                struct dc_err *err)
{
    dc_autoclose int fd = openat(dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DC_AUTO(dc_dir_close_at) DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
    if (!d)
        return dc_fail(err, DC_DEVICE, errno, "list a directory");
    (void)dc_steal_fd(&fd); /* closedir() closes the descriptor. */

    for (;;) {
        errno = 0;
        struct dirent *e = readdir(d);
        if (!e && errno != 0)
            return dc_fail(err, DC_DEVICE, errno, "list a directory");
        if (!e)
            return 0;
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0)
            continue;
        if (fn(arg, e->d_name, err) != 0)
            return -1;
    }
}
