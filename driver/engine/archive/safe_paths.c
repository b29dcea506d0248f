// SPDX-License-Identifier: Apache-2.0
/*
 * archive/safe_paths.c - creates files, directories and links strictly below one root
 * directory.
 */
#include "archive/safe_paths.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>

#include "archive/entry_path.h"
#include "base/err.h"
#include "base/error_advice.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"

/* File systems that do not track blocks or inodes report a total of 0. */
void tree_detect_full_backend(int dir, struct dc_err *err)
{
    struct statvfs fs;

    /*
     * EDQUOT means that the volume itself is full even if it shows free space, since CephFS
     * counts holes against the quota.
     */
    if (!dc_err_is_disk_full(err) || err->sys == EDQUOT || fstatvfs(dir, &fs) != 0)
        return;
    if ((fs.f_blocks == 0 || (uint64_t)fs.f_bavail * fs.f_frsize > DC_MIB) &&
        (fs.f_files == 0 || fs.f_favail > 0))
        (void)dc_err_set_remedy(err, DC_REMEDY_RETRY);
}

enum dc_err_kind tree_target_error_kind(int sys)
{
    switch (sys) {
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
        return DC_NO_SPACE;
    case EACCES:
    case EPERM:
        return DC_TARGET_DENIED;
    case ENAMETOOLONG:
    case EINVAL: /* The file system rejects this name or ID. */
    case EILSEQ:
    case ELOOP:
        return DC_BAD_INPUT;
    case EOPNOTSUPP:
    case EMLINK:
        return DC_UNSUPPORTED;
    case ENOMEM:
        return DC_NO_MEMORY;
    default:
        return DC_DEVICE;
    }
}

enum dc_err_kind tree_source_error_kind(int sys)
{
    return tree_target_error_kind(sys) == DC_TARGET_DENIED ? DC_DENIED
                                                           : tree_target_error_kind(sys);
}

int tree_convert_to_source_error(struct dc_err *err)
{
    if (err->kind == DC_TARGET_DENIED)
        err->kind = DC_DENIED;
    return -1;
}

int tree_mark_read_error(struct dc_err *err)
{
    const enum dc_err_kind k = err->kind;

    if (k == DC_DENIED || k == DC_TARGET_DENIED || k == DC_NOT_FOUND || k == DC_REMOTE ||
        k == DC_BAD_INPUT || k == DC_UNSUPPORTED)
        (void)dc_err_set_problem(err, DC_PROBLEM_UNREADABLE);
    return -1;
}

/* NFSv4 returns EINVAL for an ID that the server cannot map. */
bool tree_refuses_owner(int sys)
{
    return sys == EPERM || sys == EACCES || sys == EINVAL || sys == EOPNOTSUPP || sys == ENOSYS;
}

int tree_fail_owner(int sys, uid_t uid, gid_t gid, struct dc_err *err)
{
    (void)dc_fail(err, tree_refuses_owner(sys) ? DC_TARGET_DENIED : tree_target_error_kind(sys),
                  sys, "cannot change its owner to %u:%u in the target", (unsigned)uid,
                  (unsigned)gid);
    if (tree_refuses_owner(sys))
        dc_err_append(err, "; this requires root, and a file server that does not squash "
                           "users. Otherwise, omit " DC_OPTION_OR_FIELD("--owner", "owner"));
    return -1;
}

int tree_fail_duplicate(struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "the backup contains this path twice, or the target ignores the case of "
                   "names; restore another backup, or use a case-sensitive file system");
}

int tree_flush_entry(const struct tree *t, int fd, struct dc_err *err)
{
    if (t->flushes_each && fsync(fd) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "cannot flush the target");
    return 0;
}

/*
 * Reopens dir because fsync(2) rejects O_PATH descriptors. Returns -1 with errno set on
 * failure.
 */
static int flush_directory(const struct tree *t, int dir)
{
    if (!t->flushes_each)
        return 0;
    dc_autoclose int fd = openat(dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0 ? -1 : fsync(fd);
}

int tree_flush_directory(const struct tree *t, int dir, struct dc_err *err)
{
    if (flush_directory(t, dir) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno,
                       "cannot flush a directory of the target");
    return 0;
}

int tree_flush_cached_dir(struct tree *t, struct dc_err *err)
{
    if (t->cached_dir_is_dirty && tree_flush_directory(t, t->cached_dir, err) != 0)
        return -1;
    t->cached_dir_is_dirty = false;
    return 0;
}

int tree_close_file(const struct tree *t, int *fd, struct dc_err *err)
{
    if (tree_flush_entry(t, *fd, err) != 0)
        return -1;
    return close(dc_steal_fd(fd)) == 0 ? 0
                                       : dc_fail(err, tree_target_error_kind(errno), errno,
                                                 "cannot close it in the target");
}

static struct tree describe_tree(int root, const struct stat *st)
{
    return (struct tree){.root = root,
                         .dev = st->st_dev,
                         .cached_dir = -1,
                         .flushes_each = !dc_fs_has_trait(root, DC_FS_RELIABLE_SYNCFS)};
}

int tree_open(const char *directory, struct tree *ret, struct dc_err *err)
{
    dc_autoclose int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct stat st;

    if (fd < 0 && errno == ENOENT)
        return dc_fail(err, DC_NOT_FOUND, 0, "directory %s does not exist; create it first",
                       directory);
    if (fd < 0 && errno == ENOTDIR)
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "%s is not a directory; an archive can only be unpacked into a directory",
            directory);
    if (fd < 0 || fstat(fd, &st) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "open %s", directory);
    *ret = describe_tree(dc_steal_fd(&fd), &st);
    return 0;
}

int tree_open_below(int dir, const char *name, struct tree *ret, struct dc_err *err)
{
    dc_autoclose int fd = openat(dir, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    struct stat st;

    if (fd < 0 || fstat(fd, &st) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "open %s", name);
    *ret = describe_tree(dc_steal_fd(&fd), &st);
    return 0;
}

static void drop_cached_dir(struct tree *t)
{
    if (t->cached_dir >= 0)
        (void)close(t->cached_dir);
    t->cached_dir = -1;
    t->cached_dir_is_dirty = false;
}

void tree_close(struct tree *t)
{
    drop_cached_dir(t);
    if (t->root >= 0)
        (void)close(t->root);
    t->root = -1;
}

int tree_fail_lookup(int sys, struct dc_err *err)
{
    if (sys == ENOTDIR || sys == ELOOP)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "its path leads through a symbolic link or a file; every parent must be "
                       "a directory");
    if (sys == ENOENT)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "its directory does not exist; create the archive again");
    if (sys == EXDEV)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "its path leads into another file system, which is mounted below the "
                       "directory; unmount it first");
    return dc_fail(err, tree_target_error_kind(sys), sys, "open its parent directory");
}

/*
 * Opens one path component, creating it if `make` is set. Returns the descriptor, or -1 with
 * errno set.
 */
static int open_component(struct tree *t, int at, const char *name, bool make)
{
    enum { WAY = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC };
    struct stat st;
    int fd = openat(at, name, WAY);

    if (fd < 0 && errno == ENOENT && make) {
        if ((mkdirat(at, name, 0755) != 0 && errno != EEXIST) || flush_directory(t, at) != 0)
            return -1;
        t->dirs_made++;
        fd = openat(at, name, WAY);
    }
    if (fd < 0)
        return -1;
    if (fstat(fd, &st) != 0 || (st.st_dev != t->dev && !t->crosses_mounts)) {
        (void)close(fd);
        errno = EXDEV;
        return -1;
    }
    return fd;
}

/* Opens a directory one path component at a time. */
static int open_components(struct tree *t, const char *path, bool make, int *ret,
                           struct dc_err *err)
{
    dc_autoclose int at = openat(t->root, ".", O_PATH | O_DIRECTORY | O_CLOEXEC);
    char name[NAME_MAX + 1];

    while (at >= 0 && *path) {
        size_t n = strcspn(path, "/");

        memcpy(name, path, n);
        name[n] = '\0';
        path += n + (path[n] == '/');
        int next = open_component(t, at, name, make);
        int sys = errno;
        (void)close(at);
        at = next;
        errno = sys;
    }
    if (at < 0)
        return tree_fail_lookup(errno, err);
    *ret = dc_steal_fd(&at);
    return 0;
}

/* Opens the directory at path, with a single openat2(2) if possible. */
static int resolve_directory(struct tree *t, const char *path, bool make, int *ret,
                             struct dc_err *err)
{
    const struct open_how how = {
        .flags = O_PATH | O_DIRECTORY | O_CLOEXEC,
        .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_MAGICLINKS |
                   (t->crosses_mounts ? 0 : RESOLVE_NO_XDEV),
    };

    if (!t->no_openat2) {
        int fd = (int)syscall(SYS_openat2, t->root, *path ? path : ".", &how, sizeof how);

        if (fd >= 0) {
            *ret = fd;
            return 0;
        }
        /* Old seccomp filters return EPERM for unknown system calls. */
        t->no_openat2 = errno == ENOSYS || errno == EPERM;
        /* EAGAIN means a concurrent rename, so fall back to the manual walk. */
        if (!t->no_openat2 && errno != EAGAIN && !(errno == ENOENT && make))
            return tree_fail_lookup(errno, err);
    }
    return open_components(t, path, make, ret, err);
}

/*
 * Opens and caches the parent directory of `path`, since the next entry is usually in the same
 * one.
 */
static int open_parent_dir(struct tree *t, const char *path, size_t len, bool make,
                           struct dc_err *err)
{
    int fd = -1;

    if (t->cached_dir >= 0 && strlen(t->cached_path) == len &&
        memcmp(t->cached_path, path, len) == 0)
        return 0;
    if (tree_flush_cached_dir(t, err) != 0)
        return -1;
    drop_cached_dir(t);
    memcpy(t->cached_path, path, len);
    t->cached_path[len] = '\0';
    if (resolve_directory(t, t->cached_path, make, &fd, err) != 0)
        return -1;
    t->cached_dir = fd;
    return 0;
}

int tree_make_parent(struct tree *t, const char *path, int *ret_dir, const char **ret_name,
                     struct dc_err *err)
{
    size_t parent = 0;
    const char *name = entry_path_basename(path, &parent);

    if (!*name)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "it would replace the directory itself; only a directory may be named "
                       "\".\"");
    if (open_parent_dir(t, path, parent, true, err) != 0)
        return -1;
    *ret_dir = t->cached_dir;
    *ret_name = name;
    t->cached_dir_is_dirty = true;
    return 0;
}

int tree_find_parent(struct tree *t, const char *path, int *ret_dir, const char **ret_name,
                     struct dc_err *err)
{
    size_t parent = 0;
    const char *name = entry_path_basename(path, &parent);

    if (open_parent_dir(t, path, parent, false, err) != 0)
        return -1;
    *ret_dir = t->cached_dir;
    *ret_name = *name ? name : ".";
    return 0;
}

/* Removes any existing entry with this name. Fails for a directory. */
static int remove_existing(const struct tree *t, int dir, const char *name, struct dc_err *err)
{
    struct stat st = {0};

    if (t->source_ino && fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT)
        return 0;
    if (t->source_ino && st.st_ino == t->source_ino && st.st_dev == t->source_dev)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "it would replace the archive itself; move the archive out of the "
                       "target directory");
    if (unlinkat(dir, name, 0) == 0 || errno == ENOENT)
        return 0;
    if (errno == EISDIR)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "a directory with that name already exists and cannot be replaced; "
                       "unpack into an empty directory");
    return dc_fail(err, tree_target_error_kind(errno), errno, "replace the existing file");
}

static int prepare_new_entry(struct tree *t, const char *path, int *ret_dir,
                             const char **ret_name, struct dc_err *err)
{
    if (tree_make_parent(t, path, ret_dir, ret_name, err) != 0)
        return -1;
    return t->keeps_entries ? 0 : remove_existing(t, *ret_dir, *ret_name, err);
}

static int fail_to_create(const char *what, struct dc_err *err)
{
    return errno == EEXIST
               ? tree_fail_duplicate(err)
               : dc_fail(err, tree_target_error_kind(errno), errno, "create %s", what);
}

int tree_make_file(struct tree *t, const char *path, int *ret_fd, struct dc_err *err)
{
    const char *name = NULL;
    int dir = -1;

    if (prepare_new_entry(t, path, &dir, &name, err) != 0)
        return -1;
    int fd = openat(dir, name, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return fail_to_create("the file", err);
    *ret_fd = fd;
    return 0;
}

/*
 * glibc needs /proc to implement AT_SYMLINK_NOFOLLOW. A sandbox without /proc has its own root
 * directory, which no symlink can escape.
 */
int tree_set_mode(int dir, const char *name, mode_t mode)
{
    struct stat st;
    const bool lacks_proc = dc_broker() && stat("/proc/self/fd", &st) != 0;

    return fchmodat(dir, name, mode, lacks_proc ? 0 : AT_SYMLINK_NOFOLLOW);
}

int tree_reopen_file(struct tree *t, const char *path, int *ret_fd, struct dc_err *err)
{
    const char *name = NULL;
    struct stat st;
    int dir = -1;

    if (tree_make_parent(t, path, &dir, &name, err) != 0)
        return -1;
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the file of the interrupted restore is missing");
    if ((st.st_mode & 07777) != 0600 && tree_set_mode(dir, name, 0600) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "make the file writable");
    int fd = openat(dir, name, O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "open the file");
    *ret_fd = fd;
    return 0;
}

int tree_unlock_dir(struct tree *t, const char *path, struct dc_err *err)
{
    const char *name = NULL;
    struct stat st;
    int dir = -1;

    if (tree_find_parent(t, path, &dir, &name, err) != 0)
        return -1;
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISDIR(st.st_mode))
        return dc_fail(err, DC_PRECONDITION, 0, "the directory is missing");
    if ((st.st_mode & S_IRWXU) != S_IRWXU &&
        tree_set_mode(dir, name, (st.st_mode & 07777) | S_IRWXU) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "make it writable");
    return 0;
}

int tree_make_symlink(struct tree *t, const char *path, const char *target, struct dc_err *err)
{
    const char *name = NULL;
    int dir = -1;

    if (prepare_new_entry(t, path, &dir, &name, err) != 0)
        return -1;
    if (symlinkat(target, dir, name) != 0)
        return fail_to_create("the symbolic link", err);
    return 0;
}

int tree_make_node(struct tree *t, const char *path, mode_t type, dev_t dev, struct dc_err *err)
{
    const char *name = NULL;
    int dir = -1;

    if (prepare_new_entry(t, path, &dir, &name, err) != 0)
        return -1;
    if (mknodat(dir, name, type | 0600, dev) != 0)
        return fail_to_create("the device node or FIFO", err);
    return 0;
}

int tree_make_link(struct tree *t, const char *path, const char *to, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW], above[PATH_MAX];
    dc_autoclose int from = -1;
    const char *name = NULL;
    struct stat st;
    size_t parent = 0;
    int dir = -1;

    const char *old = entry_path_basename(to, &parent);
    memcpy(above, to, parent);
    above[parent] = '\0';
    if (resolve_directory(t, above, false, &from, err) != 0)
        return dc_wrap(err, "a hard link to %s", entry_path_show(to, show));
    int rc = fstatat(from, *old ? old : ".", &st, AT_SYMLINK_NOFOLLOW);
    if (rc != 0 && errno != ENOENT)
        return dc_fail(err, tree_target_error_kind(errno), errno, "stat %s",
                       entry_path_show(to, show));
    if (rc != 0 || S_ISDIR(st.st_mode))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "it is a hard link to %s, which is not an earlier file in the archive, "
                       "or is excluded; include that file",
                       entry_path_show(to, show));
    if (strcmp(path, to) == 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "it is a hard link to itself; create the archive again");
    if (prepare_new_entry(t, path, &dir, &name, err) != 0)
        return -1;
    if (linkat(from, old, dir, name, 0) == 0)
        return 0;
    return errno == EEXIST ? tree_fail_duplicate(err)
                           : dc_fail(err, tree_target_error_kind(errno), errno,
                                     "create a hard link to %s", entry_path_show(to, show));
}

int tree_make_dir(struct tree *t, const char *path, struct dc_err *err)
{
    const char *name = NULL;
    struct stat st;
    int dir = -1;

    if (!*path)
        return 0;
    if (tree_make_parent(t, path, &dir, &name, err) != 0)
        return -1;
    if (mkdirat(dir, name, 0700) == 0) {
        t->dirs_made++;
        return 0;
    }
    if (errno != EEXIST)
        return dc_fail(err, tree_target_error_kind(errno), errno, "create the directory");
    if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "stat the existing file");
    if (S_ISDIR(st.st_mode))
        return 0;
    if (t->keeps_entries)
        return tree_fail_duplicate(err);
    if (remove_existing(t, dir, name, err) != 0)
        return -1;
    if (mkdirat(dir, name, 0700) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "create the directory");
    return 0;
}

int tree_open_dir(struct tree *t, const char *path, int *ret_fd, struct dc_err *err)
{
    dc_autoclose int at = -1;

    if (resolve_directory(t, path, false, &at, err) != 0)
        return -1;
    int fd = openat(at, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "open the directory");
    *ret_fd = fd;
    return 0;
}

int tree_open_source_dir(const struct tree *t, const char *path, int *ret_fd,
                         struct dc_err *err)
{
    /* Use a copy, because tree_open_dir() may update `no_openat2`. */
    struct tree own = *t;
    char clean[PATH_MAX];

    if (entry_path_clean(path, clean, err) != 0)
        return -1;
    return tree_open_dir(&own, clean, ret_fd, err) == 0 ? 0 : tree_convert_to_source_error(err);
}

/* --- Removing the leftovers of an earlier attempt --- */

static bool is_kept(const char *name, const char *const *kept)
{
    for (; kept && *kept; kept++) {
        if (strcmp(name, *kept) == 0)
            return true;
    }
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

enum clear_step { STEP_EMPTY, STEP_DOWN, STEP_FAIL };

/* Removes a file or empty directory. Returns false with errno set on failure. */
static bool remove_entry(int dir, const char *name)
{
    if (unlinkat(dir, name, 0) == 0)
        return true;
    return (errno == EISDIR || errno == EPERM) && unlinkat(dir, name, AT_REMOVEDIR) == 0;
}

/* Removes entries until it finds a non-empty directory, which it opens as *ret_child. */
static enum clear_step clear_dir(DIR *d, const char *const *kept, int *ret_child,
                                 struct dc_err *err)
{
    struct dirent *e;

    while (errno = 0, (e = readdir(d)) != NULL) {
        if (is_kept(e->d_name, kept) || remove_entry(dirfd(d), e->d_name))
            continue;
        int sys = errno;
        *ret_child = -1;
        if (sys == ENOTEMPTY || sys == EEXIST) {
            /* The archive may have made it read-only. */
            (void)tree_set_mode(dirfd(d), e->d_name, S_IRWXU);
            *ret_child =
                openat(dirfd(d), e->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        }
        if (*ret_child >= 0)
            return STEP_DOWN;
        (void)dc_fail(err, dc_file_error_kind(sys), sys,
                      "cannot remove %s, which an earlier attempt left in the target",
                      e->d_name);
        return STEP_FAIL;
    }
    if (errno == 0)
        return STEP_EMPTY;
    (void)dc_fail(err, DC_DEVICE, errno, "read a directory of the volume");
    return STEP_FAIL;
}

/*
 * The outer directories stay open, because reading one again from its start after each
 * subdirectory would take quadratic time. Deeper ones share the last slot, so that descriptor
 * and memory use do not grow with depth.
 */
enum { LAST_SLOT = 32 };

struct clear_state {
    struct clearing_slot {
        DIR *dir;
        bool has_emptied_child; /* Another pass has to remove it. */
    } slots[LAST_SLOT + 1];
    uint64_t depth;
};

static void clearing_done(struct clear_state *c)
{
    for (size_t i = 0; i < DC_LEN(c->slots); i++)
        dc_dir_close_at(&c->slots[i].dir);
}

/* Takes over fd as the directory at the current depth. fd may be -1 with errno set. */
static int open_slot(struct clear_state *c, int fd, struct dc_err *err)
{
    struct clearing_slot *slot = &c->slots[DC_MIN(c->depth, (uint64_t)LAST_SLOT)];
    DIR *dir = fd < 0 ? NULL : fdopendir(fd);

    if (!dir) {
        const int sys = errno;

        dc_close_at(&fd);
        return dc_fail(err, DC_DEVICE, sys, "open a directory of the volume");
    }
    dc_dir_close_at(&slot->dir);
    *slot = (struct clearing_slot){.dir = dir};
    return 0;
}

/* Using ".." is safe because nothing else modifies the volume. */
static int return_to_parent(struct clear_state *c, struct clearing_slot *slot,
                            struct dc_err *err)
{
    if (--c->depth >= LAST_SLOT)
        return open_slot(c, openat(dirfd(slot->dir), "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC),
                         err);
    dc_dir_close_at(&slot->dir);
    slot->dir = NULL;
    c->slots[c->depth].has_emptied_child = true;
    return 0;
}

int tree_clear(int root, const char *const *kept, struct dc_err *err)
{
    DC_AUTO(clearing_done) struct clear_state c = {0};
    int rc = open_slot(&c, openat(root, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC), err);

    while (rc == 0) {
        struct clearing_slot *slot = &c.slots[DC_MIN(c.depth, (uint64_t)LAST_SLOT)];
        int child = -1;
        const enum clear_step step =
            clear_dir(slot->dir, c.depth == 0 ? kept : NULL, &child, err);

        if (step == STEP_FAIL)
            return -1;
        if (step == STEP_DOWN) {
            c.depth++;
            rc = open_slot(&c, child, err);
        } else if (slot->has_emptied_child) {
            slot->has_emptied_child = false;
            rewinddir(slot->dir);
        } else if (c.depth == 0) {
            return 0;
        } else {
            rc = return_to_parent(&c, slot, err);
        }
    }
    return rc;
}
