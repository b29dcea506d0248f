// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/extract_directory.c - saves one directory of a backup on the user's
 * computer.
 */
#include "cli/protect/backups/extract_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "archive/entry_path.h"
#include "archive/xattrs.h"
#include "base/system/required_memory.h"
#include "base/text/text.h"
#include "copy/report.h"

void backups_directory_init(struct backups_directory *d, const char *from, const char *to)
{
    *d = (struct backups_directory){
        .from = from,
        .to = to,
        .options = {.xattrs = true, .is_volume_copy = true},
        .meta = {.options = &d->options, .left = &d->skipped, .keeps_caller_as_owner = true}};
}

void backups_directory_observe(struct backups_directory *d, const char *path,
                               const struct dc_tar_entry *e)
{
    const bool is_above = strcmp(path, ".") == 0 ||
                          (dc_starts_with(d->from, path) && d->from[strlen(path)] == '/');

    if (is_above && S_ISDIR(e->mode) && !meta_admits_everyone(e->header))
        d->has_closed_parent = true;
}

/* Call for the file or directory that becomes d->to. */
static void replace_parents(struct backups_directory *d, struct archive_entry *header)
{
    const mode_t mode = archive_entry_perm(header);

    if (!d->has_closed_parent)
        return;
    d->skipped.reduced += (mode & (S_IRWXG | S_IRWXO)) != 0;
    archive_entry_acl_clear(header);
    archive_entry_set_perm(header, mode & S_IRWXU);
}

/*
 * Here and below, errors in setting metadata are ignored, because not every file system stores
 * it. The entry then stays private.
 */
void backups_directory_set_file_metadata(struct backups_directory *d, int fd,
                                         struct archive_entry *header)
{
    replace_parents(d, header);
    acl_remove(fd, ACL_ACCESS); /* It may have inherited one. */
    (void)meta_apply_to_file(&d->meta, fd, d->from, header, &(struct dc_err){0});
}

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
    dc_autofree char *part = dc_xasprintf("%.*s.part-XXXXXX", (int)len, d->to);
    d->links = json_object();
    if (!mkdtemp(part))
        return dc_fail(err, DC_DEVICE, errno, "--to %s", d->to);
    if (tree_open(part, &d->tree, err) != 0) {
        (void)rmdir(part);
        return -1;
    }
    acl_remove(d->tree.root, ACL_DEFAULT);
    d->directories = (struct deferred_dirs){.root = d->tree.root, .writer = &d->meta};
    d->temporary_path = dc_steal(part);
    return 0;
}

static int save_special_file(struct backups_directory *d, const char *path,
                             const struct dc_tar_entry *e, struct dc_err *err)
{
    if (!e->symlink && !S_ISFIFO(e->mode)) {
        copy_print_line(stderr, "decant backups extract: skipping %s, which is a device node",
                        path);
        return 0;
    }
    if ((e->symlink ? tree_make_symlink(&d->tree, path, e->symlink, err)
                    : tree_make_node(&d->tree, path, S_IFIFO, 0, err)) != 0)
        return -1;
    (void)meta_apply_by_name(&d->meta, &d->tree, path, e->header, &(struct dc_err){0});
    return 0;
}

static int save_directory(struct backups_directory *d, const char *path,
                          const struct dc_tar_entry *e, struct dc_err *err)
{
    dc_autoclose int fd = -1;

    if (tree_make_dir(&d->tree, path, err) != 0 || tree_open_dir(&d->tree, path, &fd, err) != 0)
        return -1;
    if (!path[0])
        replace_parents(d, e->header);
    (void)meta_apply_to_dir(&d->meta, fd, path, e->header, &d->directories,
                            &(struct dc_err){0});
    return 0;
}

static int save_content(struct backups_directory *d, const char *path,
                        struct dc_tar_entries *tar, const struct dc_tar_entry *e,
                        struct dc_err *err)
{
    dc_autoclose int fd = -1;

    if (!S_ISREG(e->mode))
        return save_special_file(d, path, e, err);
    if (tree_make_file(&d->tree, path, &fd, err) != 0 || dc_tar_entries_save(tar, fd, err) != 0)
        return -1;
    (void)meta_apply_to_file(&d->meta, fd, path, e->header, &(struct dc_err){0});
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
    (void)json_array_append_new(json_object_get(d->links, target), json_string_nocheck(path));
    return 0;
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
    return S_ISDIR(e->mode) ? save_directory(d, path, e, err)
                            : save_content(d, path, tar, e, err);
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
    (void)deferred_dirs_apply(&d->directories, &d->tree, &(struct dc_err){0});
    /* rename() can replace only an empty directory, so no data is overwritten. */
    if (syncfs(root) != 0 || rename(d->temporary_path, d->to) != 0)
        return dc_fail(err, DC_DEVICE, errno, "--to %s", d->to);
    tree_close(&d->tree);
    free(dc_steal(d->temporary_path));
    return 0;
}

void backups_directory_report(const struct backups_directory *d)
{
    const unsigned long long n = d->skipped.reduced;

    if (n > 0)
        copy_print_line(stderr,
                        "decant backups extract: the permissions of %llu %s were reduced, so "
                        "that nobody gains access",
                        n, n == 1 ? "file" : "files");
}

void backups_directory_done(struct backups_directory *d)
{
    if (d->temporary_path) {
        (void)fchmod(d->tree.root, S_IRWXU);
        (void)tree_clear(d->tree.root, NULL, &(struct dc_err){0});
        tree_close(&d->tree);
        (void)rmdir(d->temporary_path);
    }
    free(d->temporary_path);
    deferred_dirs_done(&d->directories);
    json_decref(d->links);
}
