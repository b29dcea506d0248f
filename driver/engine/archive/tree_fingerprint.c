// SPDX-License-Identifier: Apache-2.0
/* archive/tree_fingerprint.c - sums the names and sizes of an archive, and of a directory. */
#include "archive/tree_fingerprint.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

/* Inline xxHash to avoid a run-time dependency. */
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "archive/entry_path.h"
#include "base/system/file_system.h"
#include "base/system/files.h"

/* The journal stores the sum as a signed number. */
static uint64_t add_hash(uint64_t sum, const char *parent, size_t parent_len, const char *name,
                         uint64_t size)
{
    if (parent_len == 0 && (!name[0] || dc_fs_is_system_entry(name)))
        return sum;
    const uint64_t seed = XXH64(parent, parent_len, size);
    return (sum + XXH64(name, strlen(name), seed)) & INT64_MAX;
}

static uint64_t get_file_size(const struct stat *st)
{
    return S_ISREG(st->st_mode) ? (uint64_t)st->st_size : 0;
}

/* A hard link's header has no size. An error shows up as a different fingerprint. */
static uint64_t find_link_size(struct tree *t, const char *path)
{
    const char *name = NULL;
    struct stat st;
    int dir = -1;

    return tree_find_parent(t, path, &dir, &name, &(struct dc_err){0}) == 0 &&
                   fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0
               ? get_file_size(&st)
               : 0;
}

uint64_t tree_fingerprint_add_entry(uint64_t sum, struct tree *t, const char *path,
                                    struct archive_entry *e)
{
    size_t parent_len = 0;
    const char *name = entry_path_basename(path, &parent_len);
    uint64_t size = archive_entry_filetype(e) == AE_IFREG ? (uint64_t)archive_entry_size(e) : 0;

    if (archive_entry_hardlink(e))
        size = find_link_size(t, path);
    return add_hash(sum, path, parent_len, name, size);
}

struct listing {
    struct tree_fingerprint *fingerprint;
    const char *path;
    int fd;
};

static int add_name(void *arg, const char *name, struct dc_err *err)
{
    const struct listing *l = arg;
    struct tree_fingerprint *f = l->fingerprint;
    char show[ENTRY_PATH_SHOW];
    struct stat st;

    if (!l->path[0] && f->is_foreign && f->is_foreign(f->arg, name))
        return 0;
    if (fstatat(l->fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
        return dc_fail(err, tree_target_error_kind(errno), errno, "stat %s",
                       entry_path_show(name, show));
    f->sum = add_hash(f->sum, l->path, strlen(l->path), name, get_file_size(&st));
    return 0;
}

int tree_fingerprint_add_directory(void *arg, const char *path, int fd, struct dc_err *err)
{
    struct tree_fingerprint *f = arg;

    f->has_root |= !path[0];
    return dc_dir_each(fd, add_name, &(struct listing){f, path, fd}, err);
}
