// SPDX-License-Identifier: Apache-2.0
/* archive/mounted_data.c - searches a tree for other file systems that store files. */
#include "archive/mounted_data.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive/tree_walk.h"
#include "base/system/file_system.h"
#include "base/system/files.h"
#include "decant/cleanup.h"

struct search {
    dev_t dev;
    char *found;
};

/* Returns false only if the mount table rules it out, which saves the walk. */
static bool may_have_mounts(const char *directory)
{
    dc_autofree char *real = realpath(directory, NULL);
    FILE *table = real && strcmp(real, "/") != 0 ? setmntent("/proc/self/mounts", "re") : NULL;
    char line[5 * PATH_MAX]; /* A byte of a path may take four. */
    bool is_found = false;
    struct mntent m;

    if (!table)
        return true;
    const size_t len = strlen(real);
    while (!is_found && getmntent_r(table, &m, line, sizeof line))
        is_found = strncmp(m.mnt_dir, real, len) == 0 && m.mnt_dir[len] == '/';
    (void)endmntent(table);
    return is_found;
}

static int fail_if_user_data(void *arg, const char *name, struct dc_err *err)
{
    (void)arg;
    return dc_fs_is_system_entry(name) ? 0 : dc_fail(err, DC_EXISTS, 0, "it contains %s", name);
}

static bool stores_files(const struct walk_entry *e)
{
    dc_autoclose int fd =
        openat(e->dir, e->name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    struct statfs fs;

    if (fd < 0 || fstatfs(fd, &fs) != 0)
        return true;
    /* devtmpfs has the magic number of tmpfs. */
    const bool is_runtime_state = fs.f_type == TMPFS_MAGIC &&
                                  (strcmp(e->name, "dev") == 0 || strcmp(e->name, "run") == 0);
    if (is_runtime_state || (dc_fs_traits(&fs) & DC_FS_PSEUDO))
        return false;
    /* A directory that cannot be read may contain files too. */
    return dc_dir_each(fd, fail_if_user_data, NULL, &(struct dc_err){0}) != 0;
}

static int visit_directory(void *arg, struct walk_entry *e, struct dc_err *err)
{
    struct search *s = arg;

    if (e->depth > 0 && dc_fs_is_system_entry(e->name))
        e->is_entered = false;
    if (!e->is_entered || e->stat.st_dev == s->dev)
        return 0;
    e->is_entered = false;
    if (!stores_files(e))
        return 0;
    (void)snprintf(s->found, PATH_MAX, "%s", e->path + strlen("./"));
    return dc_fail(err, DC_CANCELLED, 0, "the search has ended");
}

int dc_find_mounted_data(const char *directory, char ret[PATH_MAX], struct dc_err *err)
{
    DC_AUTO(tree_close) struct tree root = {.root = -1, .cached_dir = -1};

    ret[0] = '\0';
    if (tree_open(directory, &root, err) != 0)
        return tree_convert_to_source_error(err);
    if (!dc_fs_has_trait(root.root, DC_FS_SUBVOLUMES) && !may_have_mounts(directory))
        return 0;
    const struct walk_spec walk = {.root = &root,
                                   .visit = visit_directory,
                                   .arg = &(struct search){root.dev, ret},
                                   .is_in_use = true,
                                   .skips_files = true};
    if (tree_walk(&walk, err) != 0 && !ret[0])
        return -1;
    dc_err_clear(err);
    return 0;
}
