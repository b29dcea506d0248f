// SPDX-License-Identifier: Apache-2.0
/* archive/member_scan.c - walks a directory tree in sorted order, and measures each member. */
#include "archive/member_scan.h"

#include <stdlib.h>
#include <string.h>

#include "archive/file_record.h"
#include "archive/hard_links.h"
#include "archive/virtual_entry.h"
#include "base/system/file_system.h"
#include "decant/cleanup.h"

/* Asking about the attributes of a whole batch pays off after so many files without a hint. */
#define BATCH_AFTER 8

struct scan {
    const struct tree *root;
    unsigned fs_traits;
    const struct dc_member_hints *hints; /* May be NULL. */
    uint64_t unhinted;                   /* The number of members since the last hint. */
    struct pax_writer writer;
    struct member_list *list;
    struct dc_left_out *left;
    struct member_reader reader;
    struct hard_links links;
    /* The directories above the current member, by depth. */
    struct {
        ino_t ino;
        uint32_t member;
    } parents[WALK_DEPTH_MAX];
};

/*
 * Hashes the path's components from the file up to the root with FNV-1a, each with a NUL. Its
 * low bits are weak, so the high bits are mixed in.
 */
uint64_t member_hash_path(const char *path)
{
    const uint64_t prime = UINT64_C(0x100000001b3);
    uint64_t hash = UINT64_C(0xcbf29ce484222325);
    const char *end = path + strlen(path);

    for (const char *slash; (slash = memrchr(path, '/', (size_t)(end - path))); end = slash) {
        for (const char *c = slash + 1; c < end; c++)
            hash = (hash ^ (unsigned char)*c) * prime;
        hash *= prime;
    }
    hash = (hash ^ hash >> 32) * UINT64_C(0x9e3779b97f4a7c15);
    return hash ^ hash >> 32;
}

/* A file can be bind-mounted from another file system. */
static bool has_reliable_ctime(const struct scan *s, const struct stat *st)
{
    return (s->fs_traits & DC_FS_RELIABLE_CTIME) && st->st_dev == s->root->dev;
}

static bool has_valid_sizes(const struct dc_table_entry *e)
{
    return e->header_bytes > 0 && e->header_bytes / TAR_ENTRY_BLOCK <= UINT16_MAX &&
           (e->header_bytes | e->archive_bytes) % TAR_ENTRY_BLOCK == 0 &&
           e->archive_bytes >= e->header_bytes &&
           e->archive_bytes - e->header_bytes <= dc_align_up(e->size, TAR_ENTRY_BLOCK);
}

/*
 * Returns the entry that an earlier backup has for this version of the file, or NULL. Renaming
 * a directory can change the target of a hard link, and leaves its ctime alone.
 */
static const struct dc_table_entry *find_hint(const struct scan *s,
                                              const struct tar_entry_spec *file)
{
    const struct dc_table_entry *e =
        s->hints && has_reliable_ctime(s, file->stat)
            ? s->hints->find(s->hints->arg, dc_file_record_get_path(file->path))
            : NULL;

    if (!e || !dc_file_record_has_stat(e, file->stat) || !has_valid_sizes(e) ||
        e->is_hard_link != (file->link != NULL))
        return NULL;
    return !file->link || strcmp(e->link, dc_file_record_get_path(file->link)) == 0 ? e : NULL;
}

static int measure_member(struct scan *s, const struct tar_entry_spec *file, struct member m,
                          struct dc_err *err)
{
    DC_AUTO(tar_entry_close) struct tar_entry e = {.fd = -1};
    const uint64_t omitted = s->left->of[DC_LEFT_ATTRIBUTE].count;

    if (tar_entry_open(file, &e, err) != 0 ||
        tar_entry_map_and_write_header(&e, &s->writer, s->fs_traits, err) != 0)
        return -1;
    m.head = (uint16_t)(e.head.len / TAR_ENTRY_BLOCK);
    m.version = member_hash_version(&e.stat);
    m.attributes = e.attributes & 3;
    if (has_reliable_ctime(s, &e.stat) && omitted == s->left->of[DC_LEFT_ATTRIBUTE].count)
        m.fingerprint = member_hash_fingerprint(&e.stat, &e.head);
    return member_list_add(s->list, m, &e.map, e.size, err);
}

/* `link` is the member that this one is a hard link to, or 0. */
static int add_member(struct scan *s, const struct walk_entry *file, uint32_t link,
                      struct dc_err *err)
{
    char link_path[PATH_MAX];
    const struct tar_entry_spec spec = {.dir = file->dir,
                                        .name = file->name,
                                        .path = file->path,
                                        .link = link ? link_path : NULL,
                                        .stat = &file->stat,
                                        .left = s->left,
                                        .ahead =
                                            s->unhinted >= BATCH_AFTER ? file->ahead : NULL};
    struct member m = {.path_hash = member_hash_path(file->path),
                       .name = file->name_at & MEMBER_NAME_MASK,
                       .is_regular = S_ISREG(file->stat.st_mode),
                       .parent = file->depth > 0 ? s->parents[file->depth - 1].member : 0,
                       .link = link};

    if (link && member_reader_get_path(&s->reader, link, link_path, err) != 0)
        return -1;
    const struct dc_table_entry *hint = find_hint(s, &spec);
    s->unhinted = hint ? 0 : s->unhinted + 1;
    if (!hint)
        return measure_member(s, &spec, m, err);
    m.is_hinted = true;
    m.head = (uint16_t)(hint->header_bytes / TAR_ENTRY_BLOCK);
    m.version = member_hash_version(&file->stat);
    m.fingerprint = hint->fingerprint;
    return member_list_add(s->list, m, &(struct sparse_map){.allocation = DC_FILE_DENSE},
                           hint->archive_bytes, err);
}

/* Detects a directory that is bind-mounted below itself. */
static bool is_own_ancestor(const struct scan *s, const struct walk_entry *dir)
{
    for (size_t i = 0; i < dir->depth; i++) {
        if (s->parents[i].ino == dir->stat.st_ino)
            return true;
    }
    return false;
}

static int visit_entry(void *arg, struct walk_entry *e, struct dc_err *err)
{
    struct scan *s = arg;
    const uint32_t index = s->list->count;
    uint64_t first = index;

    if (S_ISDIR(e->stat.st_mode)) {
        const bool is_mount = e->stat.st_dev != s->root->dev;

        if (is_mount)
            dc_left_out_add(s->left, DC_LEFT_DIRECTORY, NULL, e->path);
        e->is_entered = !is_mount && !is_own_ancestor(s, e);
        s->parents[e->depth].ino = e->stat.st_ino;
        s->parents[e->depth].member = index;
    }
    if (is_hard_linked(&e->stat) &&
        hard_links_track(&s->links, &e->stat, index, &first, err) != 0)
        return -1;
    return add_member(s, e, first < index ? (uint32_t)first : 0, err);
}

int member_scan_tree(const struct tree *root, const struct dc_member_hints *hints,
                     const struct dc_export_cancel_hook *watch, struct member_list *list,
                     struct dc_left_out *left, struct dc_err *err)
{
    dc_autofree struct scan *s = calloc(1, sizeof *s);
    const struct walk_spec walk = {.root = root,
                                   .visit = visit_entry,
                                   .arg = s,
                                   .spill_dir = list->names.spill_dir,
                                   .sorted_names = &list->names,
                                   .watch = watch,
                                   .left = left,
                                   .reads_ahead = READ_AHEAD_METADATA};

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    s->root = root;
    s->hints = hints;
    s->fs_traits = dc_fs_get_traits(root->root);
    s->reader.list = s->list = list;
    s->left = left;
    s->links.inodes = spool_in_spill_dir(list->names.spill_dir);
    const int rc = tree_walk(&walk, err);
    pax_writer_done(&s->writer);
    hard_links_done(&s->links);
    return rc == 0 ? member_list_finish(list, err) : -1;
}
