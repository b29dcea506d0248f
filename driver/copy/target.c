// SPDX-License-Identifier: Apache-2.0
/* copy/target.c - validates the TARGET argument. */
#include "copy/arguments.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "base/system/part_file.h"
#include "base/system/required_memory.h"
#include "chain/names.h"
#include "decant/cleanup.h"
#include "files/file_options.h"

enum { RELEASE_MS = 3000, RELEASE_STEP_MS = 10 };

/* Returns the resolved, malloc'ed parent directory of path, or NULL if it does not exist. */
static char *resolve_parent(const char *path)
{
    const char *slash = strrchr(path, '/');
    dc_autofree char *dir =
        slash ? dc_xstrndup(path, (size_t)(slash - path) + 1) : dc_xstrdup(".");

    return realpath(dir, NULL);
}

/* Returns a malloc'ed path that is the same before and after the file is created. */
static char *resolve_target(const char *path)
{
    char *resolved = realpath(path, NULL);

    if (resolved)
        return resolved;
    dc_autofree char *dir = resolve_parent(path);
    const char *slash = strrchr(path, '/');
    return dir ? dc_xasprintf("%s/%s", dir[1] ? dir : "", slash ? slash + 1 : path)
               : dc_xstrdup(path);
}

/*
 * Checks whether a missing TARGET may be created as a file. Creation errors are reported later.
 */
static int check_missing_target(const struct copy_settings *s, bool is_in_dev,
                                struct dc_err *err)
{
    struct stat st;

    if (s->content == COPY_CONTENT_ARCHIVE)
        return dc_fail(
            err, DC_DEVICE, 0,
            "TARGET %s does not exist; --content archive needs an existing directory",
            s->target);
    if (is_in_dev)
        return dc_fail(
            err, DC_DEVICE, 0,
            "TARGET %s: there is no such device, and Decant does not create files in /dev",
            s->target);
    if (lstat(s->target, &st) == 0)
        return dc_fail(err, DC_DEVICE, 0, "TARGET %s is a dangling symbolic link", s->target);
    return 0;
}

static int check_existing_target(const struct copy_settings *s, const struct stat *st,
                                 bool is_in_dev, enum dc_target_kind *ret, struct dc_err *err)
{
    if (S_ISDIR(st->st_mode)) {
        /* The engine checks that the backup is one of a directory. */
        const bool is_restore =
            dc_chain_is_index(s->source) && !copy_option_was_given(s, "content");

        if (s->content != COPY_CONTENT_ARCHIVE && !is_restore)
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "TARGET %s is a directory, but a disk image needs a file name. For "
                           "other content, set --content archive or --content files",
                           s->target);
        *ret = DC_TARGET_DIRECTORY;
        return 0;
    }
    if (s->content == COPY_CONTENT_ARCHIVE)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--content archive needs a directory, and TARGET %s is not one",
                       s->target);
    if (S_ISREG(st->st_mode) && dc_path_is_descriptor(s->target))
        return dc_fail(err, DC_DEVICE, 0,
                       "TARGET %s is an open file descriptor, whose file cannot be replaced; "
                       "specify the path of the file",
                       s->target);
    if (is_in_dev)
        return dc_fail(err, DC_DEVICE, 0,
                       "TARGET %s is a regular file in /dev, probably created by mistake; "
                       "remove it, and specify the device",
                       s->target);
    if (!S_ISREG(st->st_mode) && !S_ISBLK(st->st_mode))
        return dc_fail(err, DC_DEVICE, 0,
                       "TARGET %s is neither a block device nor a regular file", s->target);
    *ret = S_ISBLK(st->st_mode) ? DC_TARGET_DEVICE : DC_TARGET_FILE;
    return 0;
}

static int check_directory(const char *path, enum dc_target_kind *ret, struct dc_err *err)
{
    struct stat st;

    *ret = DC_TARGET_DIRECTORY;
    if (stat(path, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno,
                       "files are copied into an existing directory: TARGET %s", path);
    if (!S_ISDIR(st.st_mode))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "files are copied into a directory, and TARGET %s is not one", path);
    return 0;
}

static int detect_target_kind(const struct copy_settings *s, bool is_in_dev,
                              enum dc_target_kind *ret, struct dc_err *err)
{
    struct stat st;

    *ret = DC_TARGET_FILE;
    if (stat(s->target, &st) == 0)
        return check_existing_target(s, &st, is_in_dev, ret, err);
    if (errno == ENOENT)
        return check_missing_target(s, is_in_dev, err);
    return dc_fail(err, DC_DEVICE, errno, "TARGET %s", s->target);
}

static int check_journal(const struct dc_fill_spec *paths, enum dc_path_conflict conflict,
                         struct dc_err *err)
{
    const char *journal = paths->journal_path;

    if (conflict == DC_CONFLICT_JOURNAL_IS_SOURCE)
        return dc_fail(err, DC_BAD_INPUT, 0, "--journal %s is SOURCE itself", journal);
    if (conflict == DC_CONFLICT_JOURNAL_IS_TARGET)
        return dc_fail(err, DC_BAD_INPUT, 0, "--journal %s is TARGET itself", journal);
    if (conflict == DC_CONFLICT_JOURNAL_IN_DEV)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "--journal %s is in /dev; expected the path of a regular file", journal);
    return dc_refuse_path_conflict(paths, conflict, err);
}

int copy_target_parse(const struct copy_settings *s, const struct copy_source *source,
                      struct copy_target *ret, struct dc_err *err)
{
    /* The engine refuses these conflicts too, but the command words them for its user. */
    const struct dc_fill_spec paths = {
        .target = DC_TARGET_FILE, .target_path = s->target, .journal_path = s->journal};
    const enum dc_path_conflict conflict = dc_find_path_conflict(&paths, &source->file);
    struct copy_target t = {0};

    if (strcmp(s->target, "-") == 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "TARGET -: standard output cannot be a target; expected a block device "
                       "or a file; for a file with this name, use ./-");
    if (conflict == DC_CONFLICT_TARGET_IS_SOURCE)
        return dc_fail(err, DC_BAD_INPUT, 0, "SOURCE and TARGET are the same");
    int rc = source->has_files
                 ? check_directory(s->target, &t.kind, err)
                 : detect_target_kind(s, conflict == DC_CONFLICT_TARGET_IN_DEV, &t.kind, err);
    if (rc != 0 || check_journal(&paths, conflict, err) != 0)
        return -1;
    t.path = resolve_target(s->target);
    *ret = t;
    return 0;
}

/* Tests the lock that a running copy holds on its staging directory. */
static bool is_directory_held(const struct copy_target *t)
{
    dc_autofree char *path = dc_xasprintf("%s/" DC_FILES_STAGING, t->path);
    dc_autoclose int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

    return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

/* Tests the exclusive open or file lock that a running copy holds on its target. */
static bool is_disk_held(const struct copy_target *t)
{
    const bool is_device = t->kind == DC_TARGET_DEVICE;
    struct flock whole = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    dc_autoclose int fd =
        open(t->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC | (is_device ? O_EXCL : 0));

    if (is_device)
        return fd < 0 && errno == EBUSY;
    return fd >= 0 && fcntl(fd, F_OFD_GETLK, &whole) == 0 && whole.l_type != F_UNLCK;
}

void copy_target_wait_for_release(const struct copy_target *t)
{
    bool (*is_held)(const struct copy_target *) =
        t->kind == DC_TARGET_DIRECTORY ? is_directory_held : is_disk_held;

    for (int waited = 0; waited < RELEASE_MS && is_held(t); waited += RELEASE_STEP_MS)
        (void)poll(NULL, 0, RELEASE_STEP_MS);
}

void copy_target_done(struct copy_target *t)
{
    free(t->path);
    *t = (struct copy_target){0};
}
