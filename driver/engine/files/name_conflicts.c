// SPDX-License-Identifier: Apache-2.0
/*
 * files/name_conflicts.c - puts all file paths in a hash table, then looks up all directory
 * paths.
 *
 * A long list takes several passes, each covering one partition of the hash space. Half of the
 * 128-bit hash selects the partition and slot, and the other half is stored. The seed is
 * random, so a source cannot choose colliding names.
 */
#include "files/name_conflicts.h"

#include <errno.h>
#include <string.h>
#include <sys/random.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "archive/entry_path.h"
#include "base/num.h"

#define PART_PATHS 1000000u /* Paths per pass. The table has twice as many slots. */

struct path_table {
    uint64_t *slots; /* 0 marks a free slot. */
    uint64_t n, seed, part, parts;
    char directory[PATH_MAX]; /* The last directory looked up. */
};

int name_conflicts_fail(const char *path, bool is_mixed, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    if (is_mixed)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "\"%s\" is both a file and a directory in the source; rename or exclude "
                       "one of them",
                       entry_path_show(path, show));
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "the source has two files with the name \"%s\"; expected one",
                   entry_path_show(path, show));
}

/* Returns true if the path is already in the table. Inserts it if `add` is set. */
static bool find_path(struct path_table *t, const char *path, size_t len, bool add)
{
    const XXH128_hash_t hash = XXH3_128bits_withSeed(path, len, t->seed);
    const uint64_t mark = hash.high64 | 1;
    uint64_t i = hash.low64 / t->parts % t->n;

    if (hash.low64 % t->parts != t->part)
        return false;
    while (t->slots[i] != 0 && t->slots[i] != mark)
        i = (i + 1) % t->n;
    const bool found = t->slots[i] != 0;
    if (add)
        t->slots[i] = mark;
    return found;
}

static int add_file(struct path_table *t, const struct file_entry *e, struct dc_err *err)
{
    if (e->kind == FILE_DIRECTORY || !find_path(t, e->path, strlen(e->path), true))
        return 0;
    return name_conflicts_fail(e->path + e->name_at, false, err);
}

static int check_directories(struct path_table *t, const struct file_entry *e,
                             struct dc_err *err)
{
    size_t len = strlen(e->path);

    if (e->kind != FILE_DIRECTORY)
        (void)entry_path_basename(e->path, &len);
    if (strncmp(t->directory, e->path, len) == 0 && !t->directory[len])
        return 0;
    memcpy(t->directory, e->path, len);
    t->directory[len] = '\0';
    for (size_t end = 1; end <= len; end++) {
        if ((end < len && e->path[end] != '/') || !find_path(t, e->path, end, false))
            continue;
        t->directory[end] = '\0';
        return name_conflicts_fail(t->directory, true, err);
    }
    return 0;
}

static int visit_entries(const struct file_list *l, struct path_table *t,
                         int (*visit)(struct path_table *t, const struct file_entry *e,
                                      struct dc_err *err),
                         const atomic_bool *stop, struct dc_err *err)
{
    struct file_reader reader = {.list = l};
    struct file_entry e;

    for (uint64_t at = 0; at < l->length;) {
        if (*stop)
            return dc_fail(err, DC_CANCELLED, 0, "the fill was cancelled");
        if (file_reader_next(&reader, &at, &e, err) != 0 || visit(t, &e, err) != 0)
            return -1;
    }
    return 0;
}

int name_conflicts_check(const struct file_list *l, const atomic_bool *stop, struct dc_err *err)
{
    const uint64_t n = 2 * DC_MIN(l->entries, (uint64_t)PART_PATHS) + 1;
    dc_autofree uint64_t *slots = malloc((size_t)n * sizeof *slots);
    struct path_table t = {.slots = slots, .n = n, .parts = l->entries / PART_PATHS + 1};

    if (!slots)
        return dc_fail(err, DC_NO_MEMORY, 0, "compare the names of files");
    if (getrandom(&t.seed, sizeof t.seed, 0) != (ssize_t)sizeof t.seed)
        return dc_fail(err, DC_INTERNAL, errno, "get random bytes");
    for (; t.part < t.parts; t.part++) {
        memset(slots, 0, (size_t)n * sizeof *slots);
        t.directory[0] = '\0';
        if (visit_entries(l, &t, add_file, stop, err) != 0 ||
            visit_entries(l, &t, check_directories, stop, err) != 0)
            return -1;
    }
    return 0;
}
