// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/work_directory.c - creates a fill's work directory and moves its contents into
 * place.
 *
 * The record of moved names consists of RECORD_HEAD and then each name, all NUL-terminated.
 */
#include "node/fill/work_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "archive/entry_path.h"
#include "archive/safe_paths.h"
#include "archive/xattrs.h"
#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "base/text/buf.h"
#include "decant/cleanup.h"
#include "node/state/journal.h"
#include "node/volume.h"

#define RECORD_HEAD "decant-names 1"
/* The marker of version 0.2.0: a sparse file whose size distinguishes it from a user's file. */
#define LEGACY_MARKER       ".decant-unpacking"
#define LEGACY_MARKER_BYTES 0xdeca

static int fail_in_volume(const char *doing, const char *name, struct dc_err *err)
{
    const int sys = errno;
    char show[ENTRY_PATH_SHOW];

    return dc_fail(err, tree_target_error_kind(sys), sys, "cannot %s \"%s\" in the volume",
                   doing, entry_path_show(name, show));
}

static bool has_name(int dir, const char *name)
{
    struct stat st;

    return fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 || errno != ENOENT;
}

/* --- Checking for foreign entries --- */

static int fail_not_empty(const char *name, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    return dc_fail(err, DC_NOT_EMPTY, 0,
                   "the new volume is not empty: it contains \"%s\", which Decant has no "
                   "record of writing and will not modify. Its storage may be shared with "
                   "other volumes, or was used before",
                   entry_path_show(name, show));
}

struct allowed_names {
    const char *directory, *file; /* Names that belong to the fill. `file` may be NULL. */
    const char *const *more;      /* NULL-terminated list of further allowed names, or NULL. */
};

static int check_name(void *arg, const char *name, struct dc_err *err)
{
    const struct allowed_names *l = arg;
    bool is_known = strcmp(name, l->directory) == 0 || (l->file && strcmp(name, l->file) == 0);

    for (size_t i = 0; !is_known && l->more && l->more[i]; i++)
        is_known = strcmp(name, l->more[i]) == 0;
    return is_known || dc_fs_is_system_entry(name) ? 0 : fail_not_empty(name, err);
}

static int check_empty(const struct dc_work_directory *w, bool has_begun, struct dc_err *err)
{
    struct allowed_names look = {.directory = w->name,
                                 .file = has_begun && w->content == DC_WORK_DISK ? DC_IMAGE_NAME
                                                                                 : NULL};

    return dc_dir_each(w->volume, check_name, &look, err);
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
        fchmodat(from, name, (st.st_mode & 07777) | S_IWUSR, AT_SYMLINK_NOFOLLOW) != 0 ||
        rename_no_replace(from, to, name) != 0)
        return rc;
    return fchmodat(to, name, st.st_mode & 07777, AT_SYMLINK_NOFOLLOW);
}

static int move_to_root(const struct dc_work_directory *w, const char *name, struct dc_err *err)
{
    /* The source's lost+found replaces the empty one from mkfs. */
    if (strcmp(name, "lost+found") == 0)
        (void)unlinkat(w->volume, name, AT_REMOVEDIR);
    if (move_name(w->fd, w->volume, name) == 0)
        return 0;
    return errno == EEXIST ? fail_not_empty(name, err) : fail_in_volume("move", name, err);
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

static int add_name(void *record, const char *name, struct dc_err *err)
{
    if (fwrite(name, strlen(name) + 1, 1, record) != 1)
        return dc_fail(err, dc_file_error_kind(errno), errno,
                       "cannot write to the state directory");
    return 0;
}

static int write_record(const struct dc_work_directory *w, struct dc_err *err)
{
    DC_AUTO(close_stream_at) FILE *f = fopen(w->record, "we");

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
    DC_AUTO(close_stream_at) FILE *f = fopen(w->record, "re");
    dc_autofree char *name = NULL;
    size_t room = 0;
    const bool is_known =
        f && getdelim(&name, &room, '\0', f) > 0 && strcmp(name, RECORD_HEAD) == 0;

    while (is_known && getdelim(&name, &room, '\0', f) > 0 && !feof(f)) {
        if (move(w, name, err) != 0)
            return -1;
    }
    if (!f || ferror(f))
        return dc_fail(err, DC_DEVICE, errno, "cannot read %s", w->record);
    return 0;
}

static int undo_recorded_moves(const struct dc_work_directory *w, struct dc_err *err)
{
    if (!has_name(AT_FDCWD, w->record))
        return 0;
    if (move_recorded(w, move_back, err) != 0 || dc_dir_sync(w->volume, err) != 0)
        return -1;
    return unlink(w->record) == 0
               ? 0
               : dc_fail(err, DC_DEVICE, errno, "cannot remove %s", w->record);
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

/* Copies the owner, ACLs and extended attributes. `st` describes `from`. */
static int copy_ownership(int from, const struct stat *st, int to, struct dc_err *err)
{
    dc_autofree char *names = malloc(XATTR_LIST_MAX), *value = malloc(XATTR_SIZE_MAX);

    if (!names || !value)
        return dc_fail(err, DC_NO_MEMORY, 0, "attributes of the volume");
    const ssize_t len = flistxattr(from, names, XATTR_LIST_MAX);
    if (has_failed(len < 0) || has_failed(fchown(to, st->st_uid, st->st_gid)))
        return fail_in_volume("set the owner of", ".", err);
    (void)fremovexattr(to, ACL_ACCESS); /* Drop an inherited ACL, if there is one. */
    for (const char *name = names; name - names < len; name += strlen(name) + 1) {
        const enum attribute_kind kind = attribute_kind_of(name);

        if (kind == ATTRIBUTE_IMPLIED || kind == ATTRIBUTE_OTHER)
            continue;
        const ssize_t size = fgetxattr(from, name, value, XATTR_SIZE_MAX);
        if (has_failed(size < 0 ? -1 : fsetxattr(to, name, value, (size_t)size, 0)))
            return fail_in_volume("set the attribute", name, err);
    }
    return 0;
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
    return copy_ownership(w->volume, &top, w->fd, err) == 0
               ? copy_mode_and_time(&top, w->fd, err)
               : -1;
}

/* --- The work directory --- */

int dc_work_directory_open(struct dc_work_directory *w, const char *dir, const char *state_dir,
                           const char *fill_id, struct dc_err *err)
{
    char hash[DC_SHA256_HEX];

    if (dc_sha256_hex(fill_id, strlen(fill_id), hash, err) != 0)
        return -1;
    (void)snprintf(w->name, sizeof w->name, ".decant-fill-%.16s", hash);
    w->path = dc_asprintf("%s/%s", dir, w->name);
    w->record = dc_asprintf("%s/%s" DC_NAMES_SUFFIX, state_dir, fill_id);
    if (!w->path || !w->record)
        return dc_fail(err, DC_NO_MEMORY, 0, "path in the volume");
    return dc_volume_lock(dir, &w->volume, err);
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

static int make_directory(struct dc_work_directory *w, struct dc_err *err)
{
    dc_fd_close(&w->fd);
    if (mkdirat(w->volume, w->name, 0700) == 0 || errno == EEXIST)
        w->fd = openat(w->volume, w->name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    return w->fd >= 0 ? dc_dir_sync(w->volume, err) : fail_in_volume("make", w->name, err);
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
    if (dc_dir_each(w->volume, check_name,
                    &(struct allowed_names){w->name, LEGACY_MARKER, names}, err) != 0 ||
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
        resumes || dc_work_directory_exists(w) || has_name(AT_FDCWD, w->record);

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
    if (w->content != DC_WORK_ARCHIVE || resumes)
        return 0;
    return copy_root_metadata(w, err) == 0 ? tree_clear(w->fd, NULL, err) : -1;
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

int dc_work_directory_end(struct dc_work_directory *w, struct dc_err *err)
{
    const bool gives_top = w->content == DC_WORK_ARCHIVE;
    struct stat top;

    if (fstat(w->fd, &top) != 0 || has_failed(fchmod(w->fd, (top.st_mode & 07777) | S_IRWXU)))
        return fail_in_volume("enter", w->name, err);
    if (check_empty(w, true, err) != 0 || write_record(w, err) != 0 ||
        move_recorded(w, move_to_root, err) != 0 || flush_moves(w, err) != 0)
        return -1;
    if ((gives_top && copy_ownership(w->fd, &top, w->volume, err) != 0) ||
        remove_directory(w, err) != 0 ||
        (gives_top && copy_mode_and_time(&top, w->volume, err) != 0))
        return -1;
    return dc_dir_sync(w->volume, err);
}

int dc_work_directory_discard(struct dc_work_directory *w, struct dc_err *err)
{
    if (w->fd < 0)
        return 0;
    if (w->content == DC_WORK_DISK && unlinkat(w->volume, DC_IMAGE_NAME, 0) != 0 &&
        errno != ENOENT)
        return fail_in_volume("remove", DC_IMAGE_NAME, err);
    if (undo_recorded_moves(w, err) != 0 || tree_clear(w->fd, NULL, err) != 0)
        return -1;
    return remove_directory(w, err);
}
