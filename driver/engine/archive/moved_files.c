// SPDX-License-Identifier: Apache-2.0
/* archive/moved_files.c - sorts the expected and visited inodes, and searches for the rest. */
#include "archive/moved_files.h"

#include "archive/hard_links.h"
#include "archive/tree_walk.h"
#include "decant/cleanup.h"

#define SORT_BYTES (8 * DC_MIB)
#define SCATTER    UINT64_C(0x9e3779b97f4a7c15)
/* The version of a visited inode. It sorts before all others. */
#define VISITED 0

struct inode_record {
    uint64_t id, version;
};

static struct inode_record describe_inode(const struct stat *st)
{
    const uint64_t mtime = (uint64_t)st->st_mtim.tv_sec << 30 ^ (uint64_t)st->st_mtim.tv_nsec;

    return (struct inode_record){st->st_ino ^ st->st_dev * SCATTER,
                                 (mtime ^ (uint64_t)st->st_size * SCATTER) << 1 | 1};
}

static int compare_records(const void *left, const void *right)
{
    const struct inode_record *a = left, *b = right;

    if (a->id != b->id)
        return a->id < b->id ? -1 : 1;
    return (a->version > b->version) - (a->version < b->version);
}

void moved_files_init(struct moved_files *m)
{
    m->inodes = (struct sorter){
        .compare = compare_records,
        .memory_bytes = SORT_BYTES,
        .too_many = "the volume has too many files for a live backup. Use --stop instead",
        .runs = spool_in_spill_dir(NULL)};
}

void moved_files_done(struct moved_files *m)
{
    sorter_done(&m->inodes);
}

int moved_files_expect(struct moved_files *m, const struct stat *st, struct dc_err *err)
{
    const struct inode_record r = describe_inode(st);

    return sorter_add(&m->inodes, &r, sizeof r, err);
}

int moved_files_mark_visited(struct moved_files *m, const struct stat *st, struct dc_err *err)
{
    const struct inode_record r = {describe_inode(st).id, VISITED};

    return sorter_add(&m->inodes, &r, sizeof r, err);
}

/* --- The search --- */

struct search {
    dev_t dev;
    struct dc_left_out *left;
    struct hard_links unvisited; /* The files that were deleted or moved. */
    struct inode_record last_visited;
};

static void end_search(struct search *s)
{
    hard_links_done(&s->unvisited);
}

static struct stat make_key(struct inode_record r)
{
    return (struct stat){.st_ino = r.id, .st_dev = r.version};
}

static int collect_unvisited(void *arg, const void *record, struct dc_err *err)
{
    struct search *s = arg;
    const struct inode_record *r = record;
    const struct stat key = make_key(*r);

    if (r->version == VISITED)
        s->last_visited = *r;
    if (s->last_visited.version == VISITED && s->last_visited.id == r->id)
        return 0;
    return hard_links_track(&s->unvisited, &key, 0, &(uint64_t){0}, err);
}

static int report_if_unvisited(void *arg, struct walk_entry *file, struct dc_err *err)
{
    struct search *s = arg;
    const struct stat key = make_key(describe_inode(&file->stat));
    uint64_t position = UINT64_MAX;

    if (hard_links_find(&s->unvisited, &key, &position, err) != 0)
        return -1;
    const bool is_missed = position != UINT64_MAX;

    if (is_missed)
        dc_left_out_add(s->left, DC_LEFT_CHANGING, NULL, file->path);
    file->is_entered &= !is_missed && file->stat.st_dev == s->dev;
    return 0;
}

int moved_files_report(struct moved_files *m, const struct tree *root,
                       const struct dc_export_cancel_hook *watch, struct dc_left_out *left,
                       struct dc_err *err)
{
    DC_AUTO(end_search)
    struct search s = {.dev = root->dev,
                       .left = left,
                       .unvisited.inodes = spool_in_spill_dir(NULL),
                       .last_visited.version = !VISITED};
    const struct walk_spec walk = {.root = root,
                                   .visit = report_if_unvisited,
                                   .arg = &s,
                                   .watch = watch,
                                   .is_in_use = true,
                                   .reads_ahead = READ_AHEAD_METADATA};

    if (sorter_drain(&m->inodes, collect_unvisited, &s, err) != 0)
        return -1;
    return spool_length(&s.unvisited.inodes) > 0 ? tree_walk(&walk, err) : 0;
}
