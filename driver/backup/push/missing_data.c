// SPDX-License-Identifier: Apache-2.0
/* push/missing_data.c - checks a directory for an unmounted volume, and for mounts below it. */
#include "push/missing_data.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <strings.h>

#include "archive/mounted_data.h"
#include "archive/tree_walk.h"
#include "base/text/text.h"
#include "decant/cleanup.h"

#define EMPTY_DIRECTORY "EmptyDirectory"
#define MOUNTED_DATA    "MountedData"

struct accepted_losses {
    bool empty_directory, mounted_data;
};

static bool is_word(const char *text, size_t len, const char *word)
{
    return strlen(word) == len && strncasecmp(text, word, len) == 0;
}

static int parse_losses(const char *list, struct accepted_losses *ret, struct dc_err *err)
{
    for (size_t len; *(list += strspn(list, ", ")); list += len) {
        len = strcspn(list, ", ");
        if (is_word(list, len, EMPTY_DIRECTORY))
            ret->empty_directory = true;
        else if (is_word(list, len, MOUNTED_DATA))
            ret->mounted_data = true;
        else
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "--accept-loss %.*s: expected " EMPTY_DIRECTORY " or " MOUNTED_DATA,
                           (int)len, list);
    }
    return 0;
}

/* Ends the walk at the first entry that is not a directory. */
static int find_file(void *arg, struct walk_entry *e, struct dc_err *err)
{
    const struct tree *root = arg;

    e->is_entered &= e->stat.st_dev == root->dev;
    return S_ISDIR(e->stat.st_mode) ? 0 : dc_fail(err, DC_EXISTS, 0, "it is a file");
}

/* Empty directories do not count, since they may be the mount points of missing volumes. */
static int check_has_files(const char *path, struct dc_err *err)
{
    DC_AUTO(tree_close) struct tree root = {.root = -1, .cached_dir = -1};
    const struct walk_spec walk = {
        .root = &root, .visit = find_file, .arg = &root, .is_in_use = true};
    struct dc_err ended = {0};

    /* The push itself reports a tree that cannot be read. */
    if (tree_open(path, &root, &ended) != 0 || tree_walk(&walk, &ended) != 0)
        return 0;
    return dc_fail(err, DC_DEVICE, 0,
                   "%s contains no files, so its volume may not be mounted. Push the directory "
                   "that contains the data, or add --accept-loss " EMPTY_DIRECTORY,
                   path);
}

static int check_mounts(const char *path, struct dc_err *err)
{
    char below[PATH_MAX];

    if (dc_find_mounted_data(path, below, err) != 0)
        return -1;
    if (!below[0])
        return 0;
    return dc_fail(err, DC_DEVICE, 0,
                   "%.100s%s%.150s is another file system, whose files the backup would omit. "
                   "Push that path separately, and add --accept-loss " MOUNTED_DATA
                   " to push the rest",
                   path, dc_ends_with(path, "/") ? "" : "/", below);
}

int dc_check_missing_data(const char *path, const struct dc_opt_list *accepted,
                          struct dc_err *err)
{
    dc_autoclose int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct accepted_losses losses = {0};

    for (size_t i = 0; i < accepted->n; i++)
        if (parse_losses(accepted->item[i], &losses, err) != 0)
            return -1;
    if (directory < 0)
        return 0;
    if (!losses.mounted_data && check_mounts(path, err) != 0)
        return -1;
    return losses.empty_directory ? 0 : check_has_files(path, err);
}
