// SPDX-License-Identifier: Apache-2.0
/*
 * archive/work_directory.c - creates a fill's work directory and moves its contents into
 * place.
 *
 * The record of moved names consists of RECORD_HEAD and then each name, all NUL-terminated.
 */
#include "archive/work_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/xattr.h>

#include "archive/access.h"
#include "archive/delegated_meta.h"
#include "archive/entry_path.h"
#include "archive/safe_paths.h"
#include "archive/xattrs.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "base/text/text.h"
#include "decant/cleanup.h"

#define LOST_AND_FOUND "lost+found"
#define RECORD_HEAD    "decant-names 1"
/* The marker of version 0.2.0: a sparse file whose size distinguishes it from a user's file. */
#define LEGACY_MARKER       ".decant-unpacking"
#define LEGACY_MARKER_BYTES 0xdeca

static int fail_in_volume(const char *doing, const char *name, struct dc_err *err)
{
    const int sys = errno;
    char show[ENTRY_PATH_SHOW];

    return dc_fail(err, tree_target_error_kind(sys), sys, "cannot %s \"%s\" in the target",
                   doing, entry_path_show(name, show));
}

static bool has_name(int dir, const char *name)
{
    struct stat st;

    return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 || errno != ENOENT;
}

/* --- Checking for foreign entries --- */

static int fail_not_empty(const struct dc_work_directory *w, const char *name,
                          struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    if (w->content == DC_WORK_BACKUP)
        return dc_fail(
            err, DC_EXISTS, 0,
            "the target is not empty: it contains \"%s\"; restore the backup into an "
            "empty directory",
            entry_path_show(name, show));
    return dc_fail(err, DC_NOT_EMPTY, 0,
                   "the new volume is not empty: it contains \"%s\", which Decant has no "
                   "record of writing and will not modify. Its storage may be shared with "
                   "other volumes, or was used before",
                   entry_path_show(name, show));
}

struct allowed_names {
    const struct dc_work_directory *work;
    const char *file;        /* A name that belongs to the fill, or NULL. */
    const char *const *more; /* NULL-terminated list of further allowed names, or NULL. */
};

static int check_name(void *arg, const char *name, struct dc_err *err)
{
    const struct allowed_names *l = arg;
    bool is_known = strcmp(name, l->work->name) == 0 ||
                    (l->file && strcmp(name, l->file) == 0) ||
                    (l->work->content == DC_WORK_BACKUP && dc_starts_with(name, l->work->name));

    if (!is_known && l->work->is_own)
        is_known = l->work->is_own(l->work->arg, name);
    for (size_t i = 0; !is_known && l->more && l->more[i]; i++)
        is_known = strcmp(name, l->more[i]) == 0;
    return is_known || dc_fs_is_system_entry(name) ? 0 : fail_not_empty(l->work, name, err);
}

static int check_empty(const struct dc_work_directory *w, bool has_begun, struct dc_err *err)
{
    struct allowed_names look = {
        .work = w, .file = has_begun && w->content == DC_WORK_DISK ? DC_IMAGE_NAME : NULL};

    return dc_dir_each(w->volume, check_name, &look, err);
}

int dc_work_directory_check_empty(const struct dc_work_directory *w, struct dc_err *err)
{
    return check_empty(w, false, err);
}

/* --- Moving --- */

/*
 * Renames without replacing, also on NFS and FUSE file systems that lack RENAME_NOREPLACE.
 * Returns -1 and sets errno on failure.
 */
static int rename_no_replace(int from, int to, const char *name)
{
    const int rc = renameat2(from, name, to, name, RENAME_NOREPLACE);

    if (rc == 0 || errno != EINVAL)
        return rc;
    if (!has_name(to, name))
        return renameat(from, name, to, name);
    errno = EEXIST;
    return -1;
}

/*
 * A non-root user needs write permission on a directory to move it (see rename(2)), so grant
 * that temporarily.
 */
static int move_name(int from, int to, const char *name)
{
    const int rc = rename_no_replace(from, to, name);
    struct stat st;

    if (rc == 0 || errno != EACCES || fstatat(from, name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
        tree_set_mode(from, name, (st.st_mode & 07777) | S_IWUSR) != 0 ||
        rename_no_replace(from, to, name) != 0)
        return rc;
    return tree_set_mode(to, name, st.st_mode & 07777);
}

static int move_to_root(const struct dc_work_directory *w, const char *name, struct dc_err *err)
{
    if (move_name(w->fd, w->volume, name) == 0)
        return 0;
    return errno == EEXIST ? fail_not_empty(w, name, err) : fail_in_volume("move", name, err);
}

static int move_to_lost_and_found(void *arg, const char *name, struct dc_err *err)
{
    const int *from_and_to = arg;

    return move_name(from_and_to[0], from_and_to[1], name) == 0
               ? 0
               : fail_in_volume("move into " LOST_AND_FOUND, name, err);
}

/*
 * The source's lost+found replaces the empty one from mkfs, and is merged into any other. That
 * happens before the names are recorded, so the root's own is never moved back.
 */
static int make_way_for_lost_and_found(const struct dc_work_directory *w, struct dc_err *err)
{
    enum { FLAGS = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC };

    if (!has_name(w->fd, LOST_AND_FOUND) ||
        unlinkat(w->volume, LOST_AND_FOUND, AT_REMOVEDIR) == 0 || errno == ENOENT ||
        unlinkat(w->fd, LOST_AND_FOUND, AT_REMOVEDIR) == 0)
        return 0;
    dc_autoclose int from = openat(w->fd, LOST_AND_FOUND, FLAGS);
    dc_autoclose int to = openat(w->volume, LOST_AND_FOUND, FLAGS);
    if (from < 0 || to < 0)
        return fail_not_empty(w, LOST_AND_FOUND, err);
    if (dc_dir_each(from, move_to_lost_and_found, (int[]){from, to}, err) != 0)
        return -1;
    return unlinkat(w->fd, LOST_AND_FOUND, AT_REMOVEDIR) == 0
               ? 0
               : fail_in_volume("remove", LOST_AND_FOUND, err);
}

/*
 * Moves an entry back into the work directory. EEXIST means that it was never moved out, so the
 * entry in the root is not ours.
 */
static int move_back(const struct dc_work_directory *w, const char *name, struct dc_err *err)
{
    if (move_name(w->volume, w->fd, name) == 0 || errno == ENOENT || errno == EEXIST)
        return 0;
    return fail_in_volume("move back", name, err);
}

/* --- The record of moved names --- */

static void close_stream_at(FILE **f)
{
    if (*f)
        (void)fclose(*f);
}

static FILE *open_record(const struct dc_work_directory *w, bool writes)
{
    const int flags = writes ? O_WRONLY | O_CREAT | O_TRUNC : O_RDONLY;
    dc_autoclose int fd =
        openat(w->volume, w->record, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    FILE *f = fd < 0 ? NULL : fdopen(fd, writes ? "w" : "r");

    if (f)
        (void)dc_steal_fd(&fd);
    return f;
}

static int remove_record(const struct dc_work_directory *w, struct dc_err *err)
{
    return unlinkat(w->volume, w->record, 0) == 0
               ? 0
               : dc_fail(err, DC_DEVICE, errno, "cannot remove %s", w->record);
}

static int add_name(void *record, const char *name, struct dc_err *err)
{
    if (fwrite(name, strlen(name) + 1, 1, record) != 1)
        return dc_fail(err, dc_file_error_kind(errno), errno,
                       "cannot write the list of moved files");
    return 0;
}

static int write_record(const struct dc_work_directory *w, struct dc_err *err)
{
    DC_AUTO(close_stream_at) FILE *f = open_record(w, true);

    if (f && (add_name(f, RECORD_HEAD, err) != 0 || dc_dir_each(w->fd, add_name, f, err) != 0))
        return -1;
    if (!f || fflush(f) != 0 || fsync(fileno(f)) != 0)
        return dc_fail(err, dc_file_error_kind(errno), errno, "cannot write %s", w->record);
    return 0;
}

/*
 * Calls move() for each recorded name. Skips an unterminated name, which a crash truncated
 * before anything was moved.
 */
static int move_recorded(const struct dc_work_directory *w,
                         int (*move)(const struct dc_work_directory *w, const char *name,
                                     struct dc_err *err),
                         struct dc_err *err)
{
    DC_AUTO(close_stream_at) FILE *f = open_record(w, false);
    dc_autofree char *name = NULL;
    size_t room = 0;
    const bool is_known =
        f && getdelim(&name, &room, '\0', f) > 0 && strcmp(name, RECORD_HEAD) == 0;

    while (is_known && getdelim(&name, &room, '\0', f) > 0 && !feof(f)) {
        if (!strchr(name, '/') && move(w, name, err) != 0)
            return -1;
    }
    if (!f || ferror(f))
        return dc_fail(err, DC_DEVICE, errno, "cannot read %s", w->record);
    return 0;
}

static int undo_recorded_moves(const struct dc_work_directory *w, struct dc_err *err)
{
    if (!has_name(w->volume, w->record))
        return 0;
    if (move_recorded(w, move_back, err) != 0 || dc_dir_sync(w->volume, err) != 0)
        return -1;
    return remove_record(w, err);
}

/* --- Metadata of an archive's root directory --- */

/*
 * Ignores permission errors: on a file share or in a non-root pod, another user owns the
 * volume's root directory.
 */
static bool has_failed(int rc)
{
    return rc != 0 && !tree_refuses_owner(errno);
}

static int copy_ownership(const struct dc_work_directory *w, enum copy_direction direction,
                          struct dc_err *err)
{
    errno = delegated_copy_ownership(w->volume, w->name, direction);
    return errno == 0 ? 0 : fail_in_volume("set the owner and attributes of", ".", err);
}

static int copy_mode_and_time(const struct stat *st, int to, struct dc_err *err)
{
    const struct timespec times[] = {{.tv_nsec = UTIME_OMIT}, st->st_mtim};

    if (has_failed(fchmod(to, st->st_mode & 07777)) || has_failed(futimens(to, times)))
        return fail_in_volume("set the permissions of", ".", err);
    return 0;
}

/*
 * Copies the root directory's metadata to the work directory. It is copied back at the end, so
 * an archive without a "." entry leaves the root unchanged.
 */
static int copy_root_metadata(const struct dc_work_directory *w, struct dc_err *err)
{
    struct stat top;

    if (fstat(w->volume, &top) != 0)
        return fail_in_volume("stat", ".", err);
    return copy_ownership(w, COPY_FROM_ROOT, err) == 0 ? copy_mode_and_time(&top, w->fd, err)
                                                       : -1;
}

static bool has_acl(int dir)
{
    return fgetxattr(dir, ACL_ACCESS, NULL, 0) > 0;
}

/* Returns whether the root may admit somebody whom the work directory keeps out. */
static bool is_root_more_open(const struct dc_work_directory *w)
{
    dc_autofree char *acl = malloc(ACL_BYTES);
    struct stat root;

    if (!acl || fstat(w->volume, &root) != 0)
        return true;
    const ssize_t len = fgetxattr(w->fd, ACL_ACCESS, acl, ACL_BYTES);
    const struct access wanted = access_make(w->top.st_mode, acl, len > 0 ? (size_t)len : 0);
    if (access_admits_everyone(&wanted))
        return false;
    return len > 0 || has_acl(w->volume) || root.st_gid != w->top.st_gid ||
           (root.st_mode & ~w->top.st_mode & (S_IXGRP | S_IXOTH));
}

static int make_private(void *arg, const char *name, struct dc_err *err)
{
    struct dc_work_directory *w = arg;
    struct stat st;

    if (fstatat(w->fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return fail_in_volume("stat", name, err);
    if (S_ISLNK(st.st_mode) || !(st.st_mode & (S_IRWXG | S_IRWXO)))
        return 0;
    w->made_private++;
    return tree_set_mode(w->fd, name, st.st_mode & 07700) == 0
               ? 0
               : fail_in_volume("set the permissions of", name, err);
}

/* Gives the root its owner and permissions before any file appears in it. */
static int prepare_root(struct dc_work_directory *w, struct dc_err *err)
{
    if (copy_ownership(w, COPY_TO_ROOT, err) != 0)
        return -1;
    if (fchmod(w->volume, (w->top.st_mode & 07777) | S_IRWXU) == 0)
        return 0;
    if (!tree_refuses_owner(errno))
        return fail_in_volume("set the permissions of", ".", err);
    return w->limits_access && is_root_more_open(w) ? dc_dir_each(w->fd, make_private, w, err)
                                                    : 0;
}

/* --- The work directory --- */

static bool acts_as_root(const struct dc_work_directory *w)
{
    return w->content == DC_WORK_ARCHIVE || w->content == DC_WORK_BACKUP;
}

void dc_work_directory_close(struct dc_work_directory *w)
{
    dc_fd_close(&w->fd);
    dc_fd_close(&w->volume);
    free(dc_steal(w->path));
    free(dc_steal(w->record));
}

bool dc_work_directory_exists(const struct dc_work_directory *w)
{
    return has_name(w->volume, w->name);
}

/* An earlier attempt may have given the directory the permissions of the archive's root. */
static int make_directory(struct dc_work_directory *w, struct dc_err *err)
{
    enum { FLAGS = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC };
    struct stat st;

    dc_fd_close(&w->fd);
    if (mkdirat(w->volume, w->name, 0700) != 0 && errno != EEXIST)
        return fail_in_volume("make", w->name, err);
    if (fstatat(w->volume, w->name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(st.st_mode) &&
        (st.st_mode & S_IRWXU) != S_IRWXU)
        (void)tree_set_mode(w->volume, w->name, (st.st_mode & 07777) | S_IRWXU);
    w->fd = openat(w->volume, w->name, FLAGS);
    if (w->fd < 0)
        return fail_in_volume("make", w->name, err);
    /* An agent has locked the whole volume instead. */
    if (w->content == DC_WORK_BACKUP && flock(w->fd, LOCK_EX | LOCK_NB) != 0 &&
        errno == EWOULDBLOCK) {
        dc_fd_close(&w->fd);
        return dc_fail(err, DC_BUSY, 0,
                       "another copy is writing to the target; wait until it has finished");
    }
    return dc_dir_sync(w->volume, err);
}

static int remove_directory(struct dc_work_directory *w, struct dc_err *err)
{
    dc_fd_close(&w->fd); /* SMB cannot remove an open directory. */
    return unlinkat(w->volume, w->name, AT_REMOVEDIR) == 0
               ? 0
               : fail_in_volume("remove", w->name, err);
}

int dc_work_directory_adopt(struct dc_work_directory *w, const char *const *names,
                            struct dc_err *err)
{
    struct stat mark;

    if (fstatat(w->volume, LEGACY_MARKER, &mark, AT_SYMLINK_NOFOLLOW) != 0 ||
        !S_ISREG(mark.st_mode) || mark.st_size != LEGACY_MARKER_BYTES)
        return 0;
    if (dc_dir_each(w->volume, check_name, &(struct allowed_names){w, LEGACY_MARKER, names},
                    err) != 0 ||
        make_directory(w, err) != 0)
        return -1;
    for (; *names; names++) {
        if (move_back(w, *names, err) != 0)
            return -1;
    }
    return unlinkat(w->volume, LEGACY_MARKER, 0) == 0
               ? 0
               : fail_in_volume("remove", LEGACY_MARKER, err);
}

int dc_work_directory_begin(struct dc_work_directory *w, bool resumes, struct dc_err *err)
{
    const bool has_begun =
        resumes || dc_work_directory_exists(w) || has_name(w->volume, w->record);

    if ((!has_begun && check_empty(w, false, err) != 0) || make_directory(w, err) != 0 ||
        undo_recorded_moves(w, err) != 0)
        return -1;
    /*
     * Check again: if two fills both found a shared directory empty, the later one sees the
     * other's work directory here.
     */
    if (check_empty(w, has_begun, err) != 0) {
        /*
         * A leftover work directory would make the next attempt treat a foreign disk.img as
         * ours.
         */
        if (!has_begun)
            (void)remove_directory(w, &(struct dc_err){0});
        return -1;
    }
    if (!acts_as_root(w) || resumes)
        return 0;
    return tree_clear(w->fd, NULL, err) == 0 ? copy_root_metadata(w, err) : -1;
}

/*
 * SMB cannot flush a directory. Flushing a temporary file makes the server's journal commit the
 * earlier renames.
 */
static int flush_moves(const struct dc_work_directory *w, struct dc_err *err)
{
    if (w->content == DC_WORK_DISK || dc_fs_has_trait(w->fd, DC_FS_RELIABLE_SYNCFS))
        return 0;
    if (dc_file_write(w->fd, w->name, "\n", err) != 0)
        return -1;
    return unlinkat(w->fd, w->name, 0) == 0 ? 0 : fail_in_volume("remove", w->name, err);
}

int dc_work_directory_move(struct dc_work_directory *w, struct dc_err *err)
{
    if (fstat(w->fd, &w->top) != 0 ||
        has_failed(fchmod(w->fd, (w->top.st_mode & 07777) | S_IRWXU)))
        return fail_in_volume("enter", w->name, err);
    if (check_empty(w, true, err) != 0 || (acts_as_root(w) && prepare_root(w, err) != 0) ||
        make_way_for_lost_and_found(w, err) != 0 || write_record(w, err) != 0 ||
        move_recorded(w, move_to_root, err) != 0 || flush_moves(w, err) != 0)
        return -1;
    /* Without an agent, the record is about to be removed. */
    return w->content == DC_WORK_BACKUP ? dc_dir_sync(w->volume, err) : 0;
}

int dc_work_directory_finish(struct dc_work_directory *w, struct dc_err *err)
{
    if (remove_directory(w, err) != 0 ||
        (w->content == DC_WORK_BACKUP && remove_record(w, err) != 0) ||
        (acts_as_root(w) && copy_mode_and_time(&w->top, w->volume, err) != 0))
        return -1;
    return dc_dir_sync(w->volume, err);
}

int dc_work_directory_end(struct dc_work_directory *w, struct dc_err *err)
{
    return dc_work_directory_move(w, err) == 0 ? dc_work_directory_finish(w, err) : -1;
}

int dc_work_directory_discard(struct dc_work_directory *w, struct dc_err *err)
{
    if (w->fd < 0)
        return 0;
    if (w->content == DC_WORK_DISK && unlinkat(w->volume, DC_IMAGE_NAME, 0) != 0 &&
        errno != ENOENT)
        return fail_in_volume("remove", DC_IMAGE_NAME, err);
    (void)fchmod(w->fd, S_IRWXU);
    if (undo_recorded_moves(w, err) != 0 || tree_clear(w->fd, NULL, err) != 0)
        return -1;
    return remove_directory(w, err);
}
