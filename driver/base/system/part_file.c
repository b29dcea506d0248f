// SPDX-License-Identifier: Apache-2.0
/* base/system/part_file.c - names, locks and renames the temporary file of a target. */
#include "base/system/part_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/xattr.h>

#include "base/crypto/hash.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"

/* --- Names --- */

/* Leaves room for the suffix even on eCryptfs, whose names have at most 143 bytes. */
enum { STEM_MAX = 100 };
/* Linux follows at most this many symbolic links in a path. */
enum { SYMLINKS_MAX = 40 };

static const char *get_base_name(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash ? slash + 1 : path;
}

static char *make_plain_path(const char *target)
{
    return dc_asprintf("%s.part", target);
}

/* Returns a name that only Decant uses. The hash keeps shortened names apart. */
static char *make_reserved_path(const char *target)
{
    const char *name = get_base_name(target);
    size_t len = strnlen(name, STEM_MAX);

    while (len > 0 && ((unsigned char)name[len] & 0xc0) == 0x80)
        len--; /* Do not split a UTF-8 character. */
    return dc_asprintf("%.*s.decant-%016" PRIx64 ".part", (int)((size_t)(name - target) + len),
                       target, dc_hash_text(name));
}

static bool is_marked(const char *path, const char *target)
{
    const char *name = get_base_name(target);
    char value[NAME_MAX];
    const ssize_t len = lgetxattr(path, DC_PART_MARKER, value, sizeof value);

    return len == (ssize_t)strlen(name) && memcmp(value, name, (size_t)len) == 0;
}

char *dc_part_file_find(const char *target)
{
    dc_autofree char *plain = make_plain_path(target);

    if (!plain)
        return NULL;
    return is_marked(plain, target) ? dc_steal(plain) : make_reserved_path(target);
}

bool dc_path_is_descriptor(const char *path)
{
    dc_autofree char *at = strdup(path);
    char link[PATH_MAX];
    struct statfs fs;

    for (int i = 0; at && i < SYMLINKS_MAX; i++) {
        dc_autoclose int fd = open(at, O_PATH | O_NOFOLLOW | O_CLOEXEC);
        const ssize_t len = readlink(at, link, sizeof link);

        if (fd < 0 || len <= 0)
            return false;
        if (fstatfs(fd, &fs) == 0 && fs.f_type == PROC_SUPER_MAGIC)
            return true;
        dc_autofree char *from = dc_steal(at);
        at = dc_asprintf("%.*s%.*s", link[0] == '/' ? 0 : (int)(get_base_name(from) - from),
                         from, (int)len, link);
    }
    return false;
}

/* Like rename(), but fails with EEXIST instead of replacing a file. */
static int rename_if_absent(const char *from, const char *to)
{
    const int rc = renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE);
    struct stat st;

    if (rc == 0 || errno != EINVAL)
        return rc;
    /* NFS does not support RENAME_NOREPLACE. */
    if (link(from, to) == 0)
        return unlink(from);
    /* Some FUSE file systems lack hard links too, so only a non-atomic check is possible. */
    if (errno != EEXIST && lstat(to, &st) == 0)
        errno = EEXIST;
    return errno == ENOENT ? rename(from, to) : -1;
}

/* Renames a new file to TARGET.part if possible. It is marked first, in case of a crash. */
static void take_plain_name(struct dc_part_file *p)
{
    dc_autofree char *plain = make_plain_path(p->target);
    const char *name = get_base_name(p->target);

    if (!plain || fsetxattr(p->fd, DC_PART_MARKER, name, strlen(name), 0) != 0 ||
        !is_marked(p->path, p->target) || rename_if_absent(p->path, plain) != 0)
        return;
    free(p->path);
    p->path = dc_steal(plain);
}

/* --- Opening --- */

static enum dc_err_kind classify_error(int sys)
{
    return sys == ENOSPC || sys == EDQUOT ? DC_NO_SPACE : DC_DEVICE;
}

static bool has_name(int fd, const char *path)
{
    struct stat opened, named;

    return fstat(fd, &opened) == 0 && lstat(path, &named) == 0 &&
           opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

/* Takes ownership of `path`, which is NULL if out of memory. */
static int open_and_lock(struct dc_part_file *p, char *path, mode_t mode, struct dc_err *err)
{
    const int flags = O_RDWR | O_CREAT | O_NOFOLLOW | O_NOCTTY | O_CLOEXEC;
    struct flock lock = {
        .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = DC_PART_LOCK_BYTE, .l_len = 1};
    struct stat st;

    free(p->path);
    p->path = path;
    dc_close_at(&p->fd);
    p->fd = path ? open(path, flags | O_EXCL, mode) : -1;
    if (!path)
        return dc_fail(err, DC_NO_MEMORY, 0, "target");
    p->existed = p->fd < 0 && errno == EEXIST;
    if (p->existed)
        p->fd = open(path, flags, mode);
    if (p->fd < 0 || fstat(p->fd, &st) != 0)
        return dc_fail(err, classify_error(errno), errno, "create a temporary file for %s",
                       p->target);
    if (!S_ISREG(st.st_mode))
        return dc_fail(err, DC_DEVICE, 0, "%s is not a regular file; remove it", path);
    /* The previous holder of the lock may have renamed or removed the file in the meantime. */
    if ((fcntl(p->fd, F_OFD_SETLK, &lock) != 0 && (errno == EAGAIN || errno == EACCES)) ||
        !has_name(p->fd, path))
        return dc_fail(err, DC_BUSY, 0,
                       "another command is writing to %s; wait until it has finished",
                       p->target);
    return 0;
}

/* Creates a new file instead of truncating, since others may have the old one open. */
static int start_over(struct dc_part_file *p, mode_t mode, struct dc_err *err)
{
    if (unlink(p->path) != 0)
        return dc_fail(err, DC_DEVICE, errno, "remove %s", p->path);
    return open_and_lock(p, make_reserved_path(p->target), mode, err);
}

int dc_part_file_open(const char *target, enum dc_part_start start, mode_t mode,
                      struct dc_part_file *ret, struct dc_err *err)
{
    struct dc_part_file p = {.target = strdup(target), .fd = -1};

    if (!p.target)
        return dc_fail(err, DC_NO_MEMORY, 0, "target");
    if (open_and_lock(&p, dc_part_file_find(target), mode, err) != 0 ||
        (p.existed && start == DC_PART_DISCARD && start_over(&p, mode, err) != 0)) {
        dc_part_file_close(&p, true);
        return -1;
    }
    if (!p.existed)
        take_plain_name(&p);
    *ret = p;
    return 0;
}

/* --- Finishing --- */

/* Tolerates a directory that the user cannot read, or that its file system cannot flush. */
static int flush_parent(const char *path)
{
    dc_autofree char *name = dc_asprintf("%.*s.", (int)(get_base_name(path) - path), path);
    dc_autoclose int fd = name ? open(name, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;

    return (fd >= 0 && fsync(fd) == 0) || errno == EACCES || errno == EINVAL ? 0 : -1;
}

int dc_part_file_commit(struct dc_part_file *p, bool replaces, struct dc_err *err)
{
    if (fsync(p->fd) != 0)
        return dc_fail(err, classify_error(errno), errno, "flush %s", p->path);
    if (!has_name(p->fd, p->path))
        return dc_fail(err, DC_DEVICE, 0, "%s was removed or replaced while it was written",
                       p->path);
    if ((replaces ? rename : rename_if_absent)(p->path, p->target) != 0)
        return dc_fail(err, DC_DEVICE, errno, "rename %s to %s", p->path, p->target);
    free(dc_steal(p->path));
    (void)fremovexattr(p->fd, DC_PART_MARKER);
    /* SMB cannot flush a directory, but flushing the file commits the rename on the server. */
    (void)fsync(p->fd);
    if (flush_parent(p->target) != 0)
        return dc_fail(err, classify_error(errno), errno, "flush the directory of %s",
                       p->target);
    return 0;
}

void dc_part_file_close(struct dc_part_file *p, bool keeps)
{
    if (!p->target)
        return;
    if (p->path && !keeps && has_name(p->fd, p->path))
        (void)unlink(p->path);
    dc_close_at(&p->fd);
    free(p->path);
    free(p->target);
    *p = (struct dc_part_file){.fd = -1};
}
