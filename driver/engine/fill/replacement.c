// SPDX-License-Identifier: Apache-2.0
/* fill/replacement.c - replaces a target file with a complete new one. */
#include "fill/replacement.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "base/system/file_system.h"
#include "chain/names.h"
#include "decant/cleanup.h"
#include "fill/inherit_access.h"
#include "fill/journal.h"
#include "fill/path_conflicts.h"
#include "sink/io_request.h"

/* --- The old file --- */

/* Detects before the download what would make the rename fail. */
static int check_replaceable(const char *path, int fd, struct dc_err *err)
{
    dc_autofree char *copy = strdup(path);
    struct statx file = {0};
    struct stat parent;

    if (!copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "target");
    const char *directory = dirname(copy);
    const bool is_known = statx(fd, "", AT_EMPTY_PATH, STATX_UID, &file) == 0;
    if (file.stx_attributes & STATX_ATTR_MOUNT_ROOT)
        return dc_fail(err, DC_DEVICE, 0,
                       "%s is a mount point, so it cannot be replaced; mount its directory "
                       "instead",
                       path);
    if (faccessat(AT_FDCWD, directory, W_OK, AT_EACCESS) != 0 &&
        (errno == EROFS || (errno == EACCES && geteuid() != 0)))
        return dc_fail(err, DC_DEVICE, 0,
                       "%s cannot be replaced, because its directory is not writable; copy to "
                       "another directory",
                       path);
    if (is_known && geteuid() != 0 && file.stx_uid != geteuid() &&
        stat(directory, &parent) == 0 && (parent.st_mode & S_ISVTX) &&
        parent.st_uid != geteuid())
        return dc_fail(err, DC_DEVICE, 0,
                       "%s belongs to another user, and its directory has the sticky bit; copy "
                       "to another name",
                       path);
    return 0;
}

static int lock_old_file(struct dc_replacement *r, const char *path, struct dc_err *err)
{
    struct stat st;

    if (lstat(path, &st) != 0)
        return errno == ENOENT ? 0 : dc_fail(err, DC_DEVICE, errno, "target %s", path);
    if (dc_target_reopen_file(path, 0, &r->old, err) != 0)
        return -1;
    r->has_old = true;
    dc_target_disable_direct_io(r->old.fd);
    return check_replaceable(path, r->old.fd, err);
}

static void release_old_file(struct dc_replacement *r)
{
    if (r->has_old)
        dc_target_close(&r->old);
    r->has_old = false;
}

/* Keeps "chattr +C", which is common for VM images on Btrfs. Only an empty file accepts it. */
static void inherit_no_cow(int from, int to)
{
    int old = 0, flags = 0;

    if (ioctl(from, FS_IOC_GETFLAGS, &old) != 0 || !(old & FS_NOCOW_FL) ||
        ioctl(to, FS_IOC_GETFLAGS, &flags) != 0)
        return;
    flags |= FS_NOCOW_FL;
    (void)ioctl(to, FS_IOC_SETFLAGS, &flags);
}

/* --- Journals of versions up to 0.6.0, which wrote to the target itself --- */

/* Copies a file without its holes. Returns -1 with errno set on failure. */
static int copy_extents(int from, int to)
{
    const off_t size = lseek(from, 0, SEEK_END);

    if (size < 0 || ftruncate(to, 0) != 0 || ftruncate(to, size) != 0)
        return -1;
    for (off_t at = 0; (at = lseek(from, at, SEEK_DATA)) >= 0;) {
        const off_t end = lseek(from, at, SEEK_HOLE);
        off_t out = at;

        errno = end < 0 ? errno : EIO;
        if (end < 0 || copy_file_range(from, &at, to, &out, (size_t)(end - at), 0) <= 0)
            return -1;
    }
    return errno == ENXIO ? fsync(to) : -1;
}

/*
 * If the journal belongs to the old file, copies its data and assigns the journal to the new
 * file. Renaming would be faster, but the journal may be stale and the target a good file.
 */
static int take_over_journal(struct dc_replacement *r, struct dc_err *err)
{
    DC_AUTO(journal_done) struct journal j = {0};
    char identity[DC_TARGET_IDENTITY];
    bool found = false;

    if (journal_load(r->journal, &j, &found, &(struct dc_err){0}) != 0 || !found)
        return 0; /* The fill reports an invalid journal. */
    if (dc_target_identity(&r->old, identity, err) != 0)
        return -1;
    if (strcmp(j.target, identity) != 0)
        return 0;
    r->is_in_journal = false;
    if (copy_extents(r->old.fd, r->part.fd) != 0)
        return dc_fail(err, io_request_err_kind(errno), errno, "copy the unfinished %s to %s",
                       r->part.target, r->part.path);
    if (dc_target_identity(&(struct dc_target){.fd = r->part.fd}, j.target, err) != 0 ||
        journal_save(r->journal, &j, err) != 0)
        return -1;
    r->is_in_journal = true;
    return 0;
}

/* --- The new file --- */

static bool has_journal(const struct dc_replacement *r)
{
    return r->journal && access(r->journal, F_OK) == 0;
}

static int check_unrelated(const struct dc_replacement *r, const char *part,
                           const struct stat *source, struct dc_err *err)
{
    const struct dc_fill_spec paths = {
        .target = DC_TARGET_FILE, .target_path = part, .journal_path = r->journal};
    const enum dc_path_conflict conflict = dc_find_path_conflict(&paths, source);

    if (conflict == DC_CONFLICT_TARGET_IS_SOURCE)
        return dc_fail(
            err, DC_PRECONDITION, 0,
            "the source is %s, the temporary file of this copy; choose another target", part);
    if (conflict == DC_CONFLICT_JOURNAL_IS_TARGET)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the journal %s is the temporary file of this copy; choose another name",
                       r->journal);
    return 0;
}

int dc_replacement_open(struct dc_replacement *r, const struct dc_fill_spec *spec,
                        const struct stat *source, struct dc_err *err)
{
    const char *path = spec->target_path, *url = spec->source.url;
    dc_autofree char *leftover = dc_part_file_find(path);

    if (!leftover)
        return dc_fail(err, DC_NO_MEMORY, 0, "target");
    r->journal = spec->journal_path;
    r->has_same_access = true;
    if (check_unrelated(r, leftover, source, err) != 0 || lock_old_file(r, path, err) != 0)
        return -1;
    r->is_private = !r->has_old && url && dc_chain_is_index(url);
    if (dc_part_file_open(path, has_journal(r) ? DC_PART_RESUME : DC_PART_DISCARD,
                          r->has_old || r->is_private ? S_IRUSR | S_IWUSR : DC_TARGET_FILE_MODE,
                          &r->part, err) != 0)
        return -1;
    r->is_in_journal = r->part.existed;
    if (check_unrelated(r, r->part.path, source, err) != 0)
        return -1;
    if (r->is_private && r->part.existed) /* It may have the mode of a deleted target. */
        (void)fchmod(r->part.fd, S_IRUSR | S_IWUSR);
    if (!r->has_old)
        return 0;
    inherit_no_cow(r->old.fd, r->part.fd);
    if (dc_inherit_access(r->old.fd, r->part.fd, &r->has_same_access, err) != 0)
        return -1;
    return r->journal ? take_over_journal(r, err) : 0;
}

static int rename_to_target(struct dc_replacement *r, struct dc_err *err)
{
    const char *path = r->part.target;
    struct stat old, now;

    /* A file that has taken the name during the copy is not replaced: it may be in use. */
    if (!r->has_old || fstat(r->old.fd, &old) != 0 || lstat(path, &now) != 0 ||
        old.st_dev != now.st_dev || old.st_ino != now.st_ino)
        return dc_part_file_commit(&r->part, false, err);
    /* The lock prevents neither a new loop device nor a change of permissions. */
    if (dc_target_check_no_loop_device(path, &old, err) != 0 ||
        dc_inherit_access(r->old.fd, r->part.fd, &r->has_same_access, err) != 0)
        return -1;
    /* SMB cannot replace a file that is open. */
    if (dc_fs_has_trait(r->old.fd, DC_FS_MANDATORY_LOCKS))
        release_old_file(r);
    return dc_part_file_commit(&r->part, true, err);
}

int dc_replacement_commit(struct dc_replacement *r, const struct dc_disk_file_record *record,
                          struct dc_err *err)
{
    r->is_complete = true;
    if (rename_to_target(r, err) != 0)
        return -1;
    if (r->is_private && record)
        dc_grant_recorded_access(r->part.fd, r->part.target, record);
    return 0;
}

void dc_replacement_close(struct dc_replacement *r, struct dc_fill_progress *p,
                          const struct dc_err *err)
{
    if (!r->part.target) {
        release_old_file(r);
        return;
    }
    /* DC_PRECONDITION means that the journal belongs to another fill. */
    const bool was_written = p->touched && err->kind != DC_PRECONDITION;
    const bool is_resumable = (was_written || r->is_in_journal) && has_journal(r);

    p->touched = !r->part.path;
    if (r->is_complete && r->part.path && access(r->part.path, F_OK) == 0)
        (void)snprintf(p->note, sizeof p->note, "the complete copy is in %.280s", r->part.path);
    else if (r->is_complete && !r->has_same_access)
        (void)snprintf(p->note, sizeof p->note,
                       "the owner, group or ACL of the old file could not be kept");
    dc_part_file_close(&r->part, r->is_complete || is_resumable);
    release_old_file(r);
}
