// SPDX-License-Identifier: Apache-2.0
/* archive/plain_files.c - finds and remembers the files that have no attributes. */
#include "archive/plain_files.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

/* Inline xxHash to avoid a run-time dependency. */
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "archive/entry_path.h"
#include "archive/xattrs.h"
#include "base/num.h"

/* Flipped in the key of a file with FILE_ATTRIBUTES_VISIBLE. */
#define VISIBLE_BIT (UINT64_C(1) << 62)

/* Never returns 0. */
static uint64_t make_key(const char *path, uint64_t inode, int64_t ctime_s, int64_t ctime_ns)
{
    const uint64_t version[] = {inode, (uint64_t)ctime_s, (uint64_t)ctime_ns};

    return XXH64(path, strlen(path), XXH64(version, sizeof version, 0)) | UINT64_C(1) << 63;
}

static enum file_attributes classify_attributes(int dir, const char *file)
{
    enum file_attributes found = FILE_ATTRIBUTES_NONE;
    char names[DC_KIB];
    const ssize_t len = attribute_list(dir, file, names, sizeof names);

    for (ssize_t at = 0; at < len; at += (ssize_t)strlen(names + at) + 1) {
        const enum attribute_kind kind = attribute_kind_of(names + at);

        if (kind == ATTRIBUTE_USER || kind == ATTRIBUTE_ACL)
            found = FILE_ATTRIBUTES_VISIBLE;
        else if (kind != ATTRIBUTE_IMPLIED)
            return FILE_ATTRIBUTES_UNKNOWN;
    }
    return len >= 0 || errno == EOPNOTSUPP ? found : FILE_ATTRIBUTES_UNKNOWN;
}

/* The ctime is read first, so that any attribute that is added later changes it. */
static uint64_t find_key(struct tree *t, const char *path, int64_t now_s)
{
    struct dc_err ignored = {0};
    char clean[PATH_MAX];
    const char *name = NULL;
    struct statx x;
    int dir = -1;

    if (entry_path_clean(path, clean, &ignored) != 0 ||
        tree_find_parent(t, clean, &dir, &name, &ignored) != 0 ||
        statx(dir, name, AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT, STATX_INO | STATX_CTIME, &x) !=
            0)
        return 0;
    if (x.stx_ctime.tv_sec >= now_s - PLAIN_FILE_MIN_AGE_S ||
        (x.stx_attributes & (STATX_ATTR_IMMUTABLE | STATX_ATTR_APPEND)))
        return 0;
    const enum file_attributes found = classify_attributes(dir, name);
    if (found == FILE_ATTRIBUTES_UNKNOWN)
        return 0;
    return make_key(path, x.stx_ino, x.stx_ctime.tv_sec, x.stx_ctime.tv_nsec) ^
           (found == FILE_ATTRIBUTES_VISIBLE ? VISIBLE_BIT : 0);
}

void plain_files_find(struct tree *t, int64_t now_s, struct dc_file_batch *batch)
{
    const char *path = batch->paths, *end = batch->paths + sizeof batch->paths;

    batch->paths[sizeof batch->paths - 1] = '\0';
    memset(batch->keys, 0, sizeof batch->keys);
    for (size_t i = 0; i < DC_LEN(batch->keys) && path < end && path[0]; i++) {
        batch->keys[i] = find_key(t, path, now_s);
        path += strlen(path) + 1;
    }
}

void plain_files_add(struct plain_files *p, const struct dc_file_batch *batch)
{
    for (size_t i = 0; i < DC_LEN(batch->keys); i++)
        if (batch->keys[i] != 0)
            p->keys[batch->keys[i] % DC_LEN(p->keys)] = batch->keys[i];
}

enum file_attributes plain_files_look_up(const struct plain_files *p, const char *path,
                                         const struct stat *st)
{
    const uint64_t key = make_key(path, st->st_ino, st->st_ctim.tv_sec, st->st_ctim.tv_nsec);
    const uint64_t known = p->keys[key % DC_LEN(p->keys)];

    if (known == key)
        return FILE_ATTRIBUTES_NONE;
    return known == (key ^ VISIBLE_BIT) ? FILE_ATTRIBUTES_VISIBLE : FILE_ATTRIBUTES_UNKNOWN;
}
