// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/member_reader.c - locates paths in a backup's table, downloads their
 * blocks, and compares what they contain with the table.
 *
 * Adjacent members form an excerpt of the archive, which is read like a tar file of its own.
 */
#include "cli/protect/backups/member_reader.h"

#include <archive_entry.h>
#include <string.h>
#include <sys/stat.h>

#include "archive/ustar_block.h"
#include "base/err.h"
#include "base/system/required_memory.h"
#include "compare/archive_check.h"
#include "source/backup/table.h"

/* Reading this much of the archive between two members is cheaper than another request. */
#define GAP_MAX (2 * DC_MIB)

/* Clears the error, unless the user has interrupted the command. */
static int give_up_table(struct backups_members *m, struct dc_err *err)
{
    if (err->kind == DC_CANCELLED)
        return -1;
    dc_err_clear(err);
    backups_members_close(m);
    return 0;
}

/* --- The index and the table --- */

static int await_source(const struct backups_members *m, struct dc_err *err)
{
    return dc_store_step(m->chain.store->objects, true, err);
}

static int read_table_range(void *arg, uint64_t off, void *to, size_t len, size_t *ret,
                            struct dc_err *err)
{
    const struct backups_members *m = arg;
    enum dc_pull got;

    *ret = 0;
    while ((got = dc_source_read_table(m->chain.source, off, to, len, ret, err)) ==
           DC_PULL_WAIT)
        if (await_source(m, err) != 0)
            return -1;
    return got == DC_PULL_END ? 0 : -1;
}

static int load_index(struct backups_members *m, struct backups_store *store,
                      const struct dc_backup *b, const json_t *volume, struct dc_err *err)
{
    dc_autojson json_t *indexed = backups_volume_with_index(volume);

    if (backups_volume_open_with_table(store, b, indexed, &m->chain, err) != 0)
        return -1;
    m->index = m->chain.index;
    m->has_unverified_index = !b->is_pushed && !m->chain.source->digest[0];
    return 0;
}

/*
 * The manifests have the checksum of the index, except for an unencrypted full backup, where it
 * covers all the data. Only manifests that specify the data object show that this is the reason
 * for a mismatch. They are written last, so an index that is newer has replaced the original.
 */
static bool is_index_of_backup(const struct backups_members *m, const struct dc_backup *b,
                               const json_t *volume)
{
    const char *object = dc_json_text_or_empty(volume, "object");
    dc_autojson json_t *indexed = backups_volume_with_index(volume);
    const struct dc_listed_object *index =
        dc_directory_find(b->objects, dc_json_text_or_empty(indexed, "object"));

    if (!m->has_unverified_index)
        return true;
    return !m->chain.store->settings->oldest_versions && !dc_chain_is_index(object) &&
           m->index->n_objects == 1 && strcmp(object, m->index->objects[0].reference) == 0 &&
           index && index->modified_s <= b->stored_s;
}

/* Leaves m->table NULL if there is no table for this index. */
static int open_table(struct backups_members *m, const char *key, struct dc_err *err)
{
    const struct dc_table_ranges input = {.read = read_table_range, .arg = m, .key = key};
    const struct dc_backup_table *t;
    struct dc_table_head head;
    size_t n;

    while (!(t = dc_source_find_table(m->chain.source, false)))
        if (await_source(m, err) != 0)
            return -1;
    if (t->state != DC_TABLE_PRESENT || t->head.record.kind != DC_BACKUP_FILES)
        return 0;
    if (dc_table_lookup_open(&input, &head, &m->table, err) != 0 ||
        dc_table_lookup_load_blocks(m->table, &m->block_ends, &n, err) != 0)
        return -1;
    if (n != m->index->n_blocks)
        return dc_table_fail_damaged("the number of blocks differs", err);
    for (size_t i = 1; i < n; i++)
        m->block_ends[i] += m->block_ends[i - 1];
    return 0;
}

int backups_members_open(struct backups_store *store, const struct dc_backup *b,
                         const json_t *volume, struct backups_members *ret, struct dc_err *err)
{
    *ret = (struct backups_members){0};
    /*
     * The manifests record no version of the table, so its current one would be read. Without a
     * key, any writer of the bucket can have forged that.
     */
    if (store->settings->oldest_versions && !b->encrypted &&
        dc_json_text_or_empty(volume, "version")[0])
        return 0;
    if (load_index(ret, store, b, volume, err) != 0)
        return dc_err_is_temporary(err) ? -1 : give_up_table(ret, err);
    if (ret->chain.source->starts_block && is_index_of_backup(ret, b, volume) &&
        open_table(ret, b->encrypted ? store->credentials.spec.key : NULL, err) == 0 &&
        ret->table)
        return 0;
    return give_up_table(ret, err);
}

void backups_members_close(struct backups_members *m)
{
    dc_table_lookup_close_at(&m->table);
    backups_volume_close(&m->chain);
    free(m->block_ends);
    *m = (struct backups_members){0};
}

/* --- The bytes of an excerpt --- */

struct excerpt {
    struct dc_table_selection entries;
    uint64_t at, end; /* In the archive. */
};

struct excerpt_input {
    struct dc_stage stage; /* Lends the chain's source to `blocks`, which closes its stages. */
    struct dc_source *source;
    uint64_t source_start; /* The offset of the first block in the source. */
    struct backups_volume blocks;
    uint64_t skip, left; /* The bytes before the excerpt, and in it, that remain. */
    uint64_t size;       /* Of all blocks, uncompressed. */
    bool has_ended;
};

static enum dc_pull pull_blocks(struct dc_stage *stage, struct dc_span *span,
                                struct dc_err *err)
{
    const struct excerpt_input *in = (struct excerpt_input *)stage;
    const enum dc_pull got = dc_stage_pull(&in->source->st, span, err);

    if (got == DC_PULL_SPAN)
        span->off -= in->source_start;
    return got;
}

static void keep_source(struct dc_stage *stage)
{
    (void)stage;
}

static void close_input(struct excerpt_input *in)
{
    backups_volume_close(&in->blocks);
}

/* Returns the number of the block that contains this byte of the archive. */
static size_t find_block(const struct backups_members *m, uint64_t off)
{
    size_t low = 0, high = m->index->n_blocks - 1;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (m->block_ends[middle] <= off)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static uint64_t sum_stored_bytes(const struct dc_chain_index *x, size_t first, size_t end)
{
    uint64_t sum = 0;

    for (size_t i = first; i < end; i++)
        sum += x->blocks[i].len;
    return sum;
}

static int open_input(const struct backups_members *m, const struct excerpt *x,
                      struct excerpt_input *ret, struct dc_err *err)
{
    static const struct dc_stage_ops ops = {
        .name = "excerpt", .pull = pull_blocks, .close = keep_source};
    const size_t first = find_block(m, x->at), last = find_block(m, x->end - 1);
    const uint64_t start = first > 0 ? m->block_ends[first - 1] : 0;

    *ret = (struct excerpt_input){.stage.ops = &ops,
                                  .source = m->chain.source,
                                  .source_start = sum_stored_bytes(m->index, 0, first),
                                  .blocks = {.store = m->chain.store, .top = &ret->stage},
                                  .skip = x->at - start,
                                  .left = x->end - x->at,
                                  .size = m->block_ends[last] - start};
    ret->source->reads_forward = true;
    if (dc_stage_seek(&ret->source->st, ret->source_start,
                      sum_stored_bytes(m->index, first, last + 1), err) != 0)
        return -1;
    return backups_volume_unpack(&ret->blocks, err);
}

static int fail_block_sizes(struct dc_err *err)
{
    return dc_fail(err, DC_CORRUPT, 0,
                   "the sizes of its blocks differ from its table of files");
}

/* A block's checksum is verified at its end, which may lie beyond the excerpt. */
static int verify_blocks(struct excerpt_input *in, struct dc_err *err)
{
    if (backups_volume_read_rest(&in->blocks, err) != 0)
        return -1;
    return in->blocks.bytes == in->size ? 0 : fail_block_sizes(err);
}

/* Returns the excerpt, followed by the marker that ends a tar archive. */
static int read_input(void *arg, const char **ret, size_t *ret_len, struct dc_err *err)
{
    static const char end_marker[2 * USTAR_BLOCK];
    struct excerpt_input *in = arg;

    for (size_t len; in->left > 0; in->skip -= len) {
        if (backups_volume_read(&in->blocks, ret, &len, err) != 0)
            return -1;
        if (len == 0)
            return fail_block_sizes(err);
        if (len > in->skip) {
            *ret += in->skip;
            *ret_len = (size_t)DC_MIN(len - in->skip, in->left);
            in->left -= *ret_len;
            in->skip = 0;
            return 0;
        }
    }
    *ret = end_marker;
    *ret_len = in->has_ended ? 0 : sizeof end_marker;
    in->has_ended = true;
    return 0;
}

/* --- The members of an excerpt --- */

static void check_contents(void *check, const void *data, size_t len, uint64_t off)
{
    if (len > 0)
        dc_archive_check_add_data(check, data, len, off);
    else
        dc_archive_check_end_data(check);
}

static int read_excerpt(struct backups_members *m, const struct excerpt *x,
                        struct backups_visitor v, struct dc_err *err)
{
    DC_AUTO(close_input) struct excerpt_input in = {0};
    DC_AUTO(dc_archive_check_close) struct dc_archive_check check = {0};
    DC_AUTO(dc_tar_entries_close) struct dc_tar_entries *tar = NULL;
    const struct unpack_input input = {.next = read_input, .arg = &in};
    struct dc_tar_entry e;

    if (dc_archive_check_open_selection(&check, m->table, &x->entries, err) != 0 ||
        open_input(m, x, &in, err) != 0 || dc_tar_entries_open(&input, &tar, err) != 0)
        return -1;
    dc_tar_entries_observe(tar, check_contents, &check);
    while (dc_tar_entries_next(tar, &e, err) == 0) {
        if (!e.path)
            return verify_blocks(&in, err) == 0 && dc_archive_check_end(&check, err) == 0
                       ? dc_archive_check_judge(&check, err)
                       : -1;
        if (dc_archive_check_add_entry(&check, e.header, err) != 0 ||
            dc_archive_check_judge(&check, err) != 0 || v.each(v.arg, tar, &e, err) != 0)
            break;
    }
    return -1;
}

/* Leaves the excerpt empty if the table has no such entry. */
static int locate_path(struct backups_members *m, const char *path, enum dc_table_scope scope,
                       struct excerpt *ret, struct dc_err *err)
{
    const struct dc_table_entry *e;
    uint64_t at;

    *ret = (struct excerpt){.entries = {path, path, scope}};
    if (dc_table_lookup_select(m->table, &ret->entries, err) != 0)
        return -1;
    while (dc_table_lookup_next(m->table, &e, &at, err) == 0) {
        if (!e)
            return 0;
        if (ret->at == ret->end)
            ret->at = at;
        ret->end = at + e->archive_bytes;
    }
    return -1;
}

static int compare_paths(const void *a, const void *b)
{
    return dc_table_compare_paths(*(const char *const *)a, *(const char *const *)b);
}

int backups_members_read(struct backups_members *m, const char **paths, size_t n,
                         enum dc_table_scope scope, struct backups_visitor v,
                         struct dc_err *err)
{
    dc_autofree struct excerpt *excerpts = dc_xcalloc(n, sizeof *excerpts);
    size_t count = 0;

    qsort((void *)paths, n, sizeof *paths, compare_paths);
    for (size_t i = 0; i < n; i++) {
        struct excerpt x;

        if (locate_path(m, paths[i], scope, &x, err) != 0)
            return give_up_table(m, err);
        if (x.at == x.end)
            continue;
        if (count > 0 && x.at < excerpts[count - 1].end)
            return give_up_table(m, err);
        if (count == 0 || x.at > excerpts[count - 1].end + GAP_MAX)
            excerpts[count++] = x;
        excerpts[count - 1].entries.last = paths[i];
        excerpts[count - 1].end = x.end;
    }
    for (size_t i = 0; i < count; i++)
        if (read_excerpt(m, &excerpts[i], v, err) != 0)
            return -1;
    return 0;
}

/* --- Entries without their members --- */

static struct dc_tar_entry describe_entry(const struct dc_table_entry *e)
{
    return (struct dc_tar_entry){.path = e->path,
                                 .symlink =
                                     S_ISLNK(e->mode) && !e->is_hard_link ? e->link : NULL,
                                 .hard_link = e->is_hard_link ? e->link : NULL,
                                 .mode = e->is_hard_link ? e->mode & ALLPERMS : e->mode,
                                 .uid = e->uid,
                                 .gid = e->gid,
                                 .size = e->is_hard_link ? 0 : (int64_t)e->size,
                                 .modified_s = e->mtime_s};
}

int backups_members_list(struct backups_members *m, struct backups_visitor v,
                         struct dc_err *err)
{
    const struct dc_table_selection all = {"", "", DC_TABLE_SUBTREE};
    const struct dc_table_entry *e;
    uint64_t at;

    if (dc_table_lookup_select(m->table, &all, err) != 0)
        return give_up_table(m, err);
    while (dc_table_lookup_next(m->table, &e, &at, err) == 0) {
        if (!e)
            return 0;
        const struct dc_tar_entry described = describe_entry(e);
        if (v.each(v.arg, NULL, &described, err) != 0)
            return -1;
    }
    return give_up_table(m, err);
}

int backups_members_read_permissions(struct backups_members *m, const char *path,
                                     struct backups_visitor v, struct dc_err *err)
{
    const struct dc_table_selection one = {path, path, DC_TABLE_ONE_ENTRY};
    const struct dc_table_entry *e;
    uint64_t at;

    if (dc_table_lookup_select(m->table, &one, err) != 0 ||
        dc_table_lookup_next(m->table, &e, &at, err) != 0)
        return give_up_table(m, err);
    if (!e)
        return 0;
    if (e->access_acl != 0) /* The table has only its checksum. */
        return backups_members_read(m, &path, 1, DC_TABLE_ONE_ENTRY, v, err);
    struct dc_tar_entry described = describe_entry(e);
    described.header = dc_xcheck(archive_entry_new());
    archive_entry_set_mode(described.header, described.mode);
    const int rc = v.each(v.arg, NULL, &described, err);
    archive_entry_free(described.header);
    return rc;
}
