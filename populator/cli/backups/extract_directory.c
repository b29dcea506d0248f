// SPDX-License-Identifier: Apache-2.0
/* backups/extract_directory.c - saves one directory of a backup on the user's computer. */
#include "cli/backups/extract_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "archive/entry_path.h"
#include "base/text/buf.h"
#include "base/text/text.h"
#include "copy/report.h"

const char *backups_directory_relative_path(const struct backups_directory *d, const char *path)
{
    const size_t len = strlen(d->from);

    if (strcmp(d->from, path) == 0)
        return "";
    if (strcmp(d->from, ".") == 0)
        return path;
    return dc_starts_with(path, d->from) && path[len] == '/' ? path + len + 1 : NULL;
}

static int create_temporary_directory(struct backups_directory *d, struct dc_err *err)
{
    size_t len = strlen(d->to);

    while (len > 1 && d->to[len - 1] == '/')
        len--;
    dc_autofree char *part = dc_asprintf("%.*s.part-XXXXXX", (int)len, d->to);
    d->directories = json_array();
    d->links = json_object();
    if (!part || !d->directories || !d->links)
        return dc_fail(err, DC_NO_MEMORY, 0, "--to");
    if (!mkdtemp(part))
        return dc_fail(err, DC_DEVICE, errno, "--to %s", d->to);
    if (tree_open(part, &d->tree, err) != 0) {
        (void)rmdir(part);
        return -1;
    }
    d->temporary_path = dc_steal(part);
    return 0;
}

/* Errors are ignored, because not every file system stores permissions and times. */
static void set_metadata(int fd, mode_t mode, int64_t modified_s)
{
    (void)fchmod(fd, mode & (ACCESSPERMS | S_ISVTX));
    (void)futimens(fd, (struct timespec[]){{.tv_nsec = UTIME_OMIT}, {.tv_sec = modified_s}});
}

static int save_content(struct backups_directory *d, const char *path,
                        struct dc_tar_entries *tar, const struct dc_tar_entry *e,
                        struct dc_err *err)
{
    dc_autoclose int fd = -1;

    if (e->symlink)
        return tree_make_symlink(&d->tree, path, e->symlink, err);
    if (!S_ISREG(e->mode)) {
        copy_print_line(stderr,
                        "decant backups extract: skipping %s, which is a device node or a FIFO",
                        path);
        return 0;
    }
    if (tree_make_file(&d->tree, path, &fd, err) != 0 || dc_tar_entries_save(tar, fd, err) != 0)
        return -1;
    set_metadata(fd, e->mode, e->modified_s);
    return tree_close_file(&d->tree, &fd, err);
}

static int save_hard_link(struct backups_directory *d, const char *path, const char *link,
                          struct dc_err *err)
{
    char target[PATH_MAX];

    if (entry_path_clean(link, target, err) != 0)
        return -1;
    const char *inside = backups_directory_relative_path(d, target);
    if (inside && faccessat(d->tree.root, inside, F_OK, AT_SYMLINK_NOFOLLOW) == 0)
        return tree_make_link(&d->tree, path, inside, err);
    if (!json_object_get(d->links, target))
        (void)json_object_set_new_nocheck(d->links, target, json_array());
    return json_array_append_new(json_object_get(d->links, target),
                                 json_string_nocheck(path)) == 0
               ? 0
               : dc_fail(err, DC_NO_MEMORY, 0, "hard links");
}

int backups_directory_add(struct backups_directory *d, struct dc_tar_entries *tar,
                          const struct dc_tar_entry *e, struct dc_err *err)
{
    char whole[PATH_MAX];

    if (entry_path_clean(e->path, whole, err) != 0 ||
        (!d->temporary_path && create_temporary_directory(d, err) != 0))
        return -1;
    const char *path = backups_directory_relative_path(d, whole);
    if (!path)
        return 0;
    if (e->hard_link)
        return save_hard_link(d, path, e->hard_link, err);
    if (!S_ISDIR(e->mode))
        return save_content(d, path, tar, e, err);
    if (json_array_append_new(d->directories,
                              json_pack("[oiI]", json_string_nocheck(path), (int)e->mode,
                                        (json_int_t)e->modified_s)) != 0)
        return dc_fail(err, DC_NO_MEMORY, 0, "directories");
    return tree_make_dir(&d->tree, path, err);
}

int backups_directory_add_linked(struct backups_directory *d, struct dc_tar_entries *tar,
                                 const struct dc_tar_entry *e, struct dc_err *err)
{
    char whole[PATH_MAX];
    const json_t *path;
    size_t i;

    if (entry_path_clean(e->path, whole, err) != 0)
        return -1;
    const json_t *paths = json_object_get(d->links, whole);
    json_array_foreach (paths, i, path) {
        const char *first = json_string_value(json_array_get(paths, 0));
        const int rc = i > 0 && S_ISREG(e->mode)
                           ? tree_make_link(&d->tree, json_string_value(path), first, err)
                           : save_content(d, json_string_value(path), tar, e, err);
        if (rc != 0)
            return -1;
    }
    (void)json_object_del(d->links, whole);
    return 0;
}

int backups_directory_finish(struct backups_directory *d, struct dc_err *err)
{
    dc_autoclose int root = -1;

    if (json_object_size(d->links) > 0)
        return dc_fail(err, DC_CORRUPT, 0, "the backup contains a hard link to a missing file");
    if (tree_flush_cached_dir(&d->tree, err) != 0 ||
        tree_open_dir(&d->tree, "", &root, err) != 0)
        return -1;
    for (size_t i = json_array_size(d->directories); i-- > 0;) {
        const json_t *row = json_array_get(d->directories, i);
        dc_autoclose int fd = -1;

        if (tree_open_dir(&d->tree, json_string_value(json_array_get(row, 0)), &fd, err) != 0)
            return -1;
        set_metadata(fd, (mode_t)json_integer_value(json_array_get(row, 1)),
                     json_integer_value(json_array_get(row, 2)));
    }
    /* rename() can replace only an empty directory, so no data is overwritten. */
    if (syncfs(root) != 0 || rename(d->temporary_path, d->to) != 0)
        return dc_fail(err, DC_DEVICE, errno, "--to %s", d->to);
    tree_close(&d->tree);
    free(dc_steal(d->temporary_path));
    return 0;
}

void backups_directory_done(struct backups_directory *d)
{
    if (d->temporary_path) {
        (void)tree_clear(d->tree.root, NULL, &(struct dc_err){0});
        tree_close(&d->tree);
        (void)rmdir(d->temporary_path);
    }
    free(d->temporary_path);
    json_decref(d->directories);
    json_decref(d->links);
}
