// SPDX-License-Identifier: Apache-2.0
/* Writing and reading the table of a backup's files. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <zstd.h>

#include "age/age.h"
#include "chain/table_lookup.h"
#include "chain/table_reader.h"
#include "chain/table_writer.h"
#include "lib/test.h"

#define SUM "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"

static const struct dc_backup_record record = {
    .kind = DC_BACKUP_FILES,
    .is_gzip = true,
    .size = INT64_MAX,
    .inodes = 2,
    .space = 8192,
    .has_disk_file = true,
    .file = {.uid = UINT32_MAX, .gid = 2, .mode = 07777, .mtime_s = -5, .mtime_ns = 999999999},
    .directory = {.uid = 3, .gid = 4, .mode = 0750, .mtime_s = 6, .mtime_ns = 7}};

/* Entry i, in which every field has another value. Its strings last until the next call. */
static struct dc_table_entry make_entry(uint32_t i)
{
    static char path[64];

    (void)snprintf(path, sizeof path, "d/%06u\n\xff", i);
    return (struct dc_table_entry){.path = path,
                                   .link = i % 3 ? "" : "a/b",
                                   .is_hard_link = i % 2,
                                   .mode = S_IFREG | (i & 07777),
                                   .uid = UINT32_MAX - i,
                                   .gid = i + 1,
                                   .size = UINT64_MAX - i,
                                   .device = i + 2,
                                   .inode = i + 3,
                                   .mtime_s = -(int64_t)i,
                                   .ctime_s = i + 4,
                                   .mtime_ns = i + 5,
                                   .ctime_ns = i + 6,
                                   .content = i * UINT64_C(0x9e3779b97f4a7c15),
                                   .access_acl = i + 7,
                                   .default_acl = i + 8,
                                   .attributes = i + 9,
                                   .archive_bytes = 512};
}

static int add_page(void *arg, const void *data, size_t len, struct dc_err *err)
{
    (void)err;
    assert_true(dc_buf_add(arg, data, len));
    return 0;
}

struct table_spec {
    uint32_t entries;
    uint32_t repeated; /* If not 0, this entry has the path of the one before. */
    uint32_t missing;  /* The head counts this many entries more. */
    uint32_t rewinds;  /* If not 0, the offsets in the archive restart after this entry. */
    uint64_t max_bytes;
    bool has_root; /* The first entry is the root, and the size is that of the entries. */
};

static struct dc_buf write_table(struct table_spec spec, struct dc_table_head *ret_head)
{
    struct dc_buf table = DC_BUF(DC_GIB);
    dc_autobuf struct dc_buf pages = table, tail = table;
    const struct dc_table_output output = {
        add_page, &pages, spec.max_bytes ? spec.max_bytes : DC_TABLE_FILES_MAX};
    DC_AUTO(dc_table_writer_free_at) struct dc_table_writer *w = NULL;
    struct dc_err err = {0};

    *ret_head = (struct dc_table_head){.index_sha256 = SUM, .record = record};
    ret_head->record.entries = spec.entries + spec.missing;
    assert_int_equal(dc_table_writer_new(&output, &w, &err), 0);
    for (uint32_t i = 0; i < spec.entries; i++) {
        struct dc_table_entry e = make_entry(i > 0 && i == spec.repeated ? i - 1 : i);

        if (spec.has_root && i == 0)
            e.path = "";
        if (i > 0 && i == spec.rewinds)
            e.archive_bytes = 0 - UINT64_C(512) * i;
        assert_int_equal(dc_table_writer_add_entry(w, &e, &err), 0);
    }
    dc_table_writer_add_block(w, 300);
    if (spec.has_root) {
        ret_head->record.size = 300 + UINT64_C(512) * spec.entries;
        dc_table_writer_add_block(w, ret_head->record.size - 300);
    }
    assert_int_equal(dc_table_writer_finish(w, ret_head, &tail, &err), 0);
    assert_int_equal(dc_table_head_write(ret_head, &table, &err), 0);
    assert_true(dc_buf_add(&table, pages.data, ret_head->sections[DC_TABLE_FILES].len));
    assert_true(dc_buf_add(&table, tail.data, tail.len));
    return table;
}

struct input {
    const char *at;
    size_t left, fragment;
};

static int read_input(void *arg, void *to, size_t cap, size_t *ret, struct dc_err *err)
{
    struct input *in = arg;

    (void)err;
    *ret = DC_MIN(DC_MIN(cap, in->fragment), in->left);
    memcpy(to, in->at, *ret);
    in->at += *ret;
    in->left -= *ret;
    return 0;
}

static void check_entry(const struct dc_table_entry *e, uint32_t i)
{
    const struct dc_table_entry want = make_entry(i);

    assert_string_equal(e->path, want.path);
    assert_string_equal(e->link, want.link);
    assert_true(e->is_hard_link == want.is_hard_link && e->mode == want.mode &&
                e->uid == want.uid && e->gid == want.gid && e->size == want.size &&
                e->device == want.device && e->inode == want.inode);
    assert_true(e->mtime_s == want.mtime_s && e->ctime_s == want.ctime_s &&
                e->mtime_ns == want.mtime_ns && e->ctime_ns == want.ctime_ns);
    assert_true(e->content == want.content && e->access_acl == want.access_acl &&
                e->default_acl == want.default_acl && e->attributes == want.attributes &&
                e->archive_bytes == want.archive_bytes);
}

/* Reads a whole table. Every entry that the reader returns must be right. */
static enum dc_err_kind read_table(struct input in, uint32_t *ret_entries)
{
    DC_AUTO(dc_table_reader_close_at) struct dc_table_reader *r = NULL;
    const struct dc_table_input input = {.read = read_input, .arg = &in};
    const struct dc_table_entry *e;
    struct dc_table_head head;
    struct dc_err err = {0};

    *ret_entries = 0;
    if (dc_table_reader_open(&input, &head, &r, &err) == 0)
        while (dc_table_reader_next(r, &e, &err) == 0 && e)
            check_entry(e, (*ret_entries)++);
    return err.kind;
}

TEST(a_table_reads_back_in_fragments_of_any_size)
{
    static const size_t fragments[] = {1, 7, 4096, SIZE_MAX};
    struct dc_table_head written, head;
    dc_autobuf struct dc_buf t = write_table((struct table_spec){.entries = 9000}, &written);
    struct dc_err err = {0};
    uint32_t n;

    for (size_t i = 0; i < DC_LEN(fragments); i++) {
        assert_int_equal(read_table((struct input){t.data, t.len, fragments[i]}, &n), DC_OK);
        assert_int_equal(n, 9000);
    }
    assert_true(t.len > DC_TABLE_HEAD_STORED);
    assert_int_equal(dc_table_read_head(NULL, t.data, DC_TABLE_HEAD_STORED, &head, &err), 0);
    assert_string_equal(head.index_sha256, SUM);
    const struct dc_backup_record *r = &head.record;
    assert_true(r->kind == DC_BACKUP_FILES && r->is_gzip && r->size == INT64_MAX &&
                r->entries == 9000 && r->inodes == 2 && r->space == 8192 && r->has_disk_file);
    assert_memory_equal(&r->file, &record.file, sizeof r->file);
    assert_memory_equal(&r->directory, &record.directory, sizeof r->directory);
}

TEST(the_directory_locates_each_page)
{
    struct dc_table_head h;
    dc_autobuf struct dc_buf t = write_table((struct table_spec){.entries = 9000}, &h);
    const char *directory =
        t.data + t.len - h.sections[DC_TABLE_BLOCKS].len - h.sections[DC_TABLE_PAGES].len;
    const char *frame = directory - h.sections[DC_TABLE_FILES].len;
    static char lines[4096], page[DC_TABLE_PAGE + DC_TABLE_ENTRY_MAX];
    const size_t len =
        ZSTD_decompress(lines, sizeof lines, directory, h.sections[DC_TABLE_PAGES].len);
    unsigned pages = 0;

    assert_false(ZSTD_isError(len));
    for (const char *at = lines; at < lines + len; at += DC_SHA256_HEX - 1, pages++) {
        const char *path = at, *entry = page;
        uint64_t offset = 0, stored = 0;
        struct dc_table_entry first;
        char sha256[DC_SHA256_HEX];

        at += strlen(path) + 1;
        assert_true(dc_table_take_number(&at, lines + len, &offset));
        assert_true(dc_table_take_number(&at, lines + len, &stored));
        assert_int_equal(dc_sha256_hex(frame, stored, sha256, &(struct dc_err){0}), 0);
        assert_memory_equal(sha256, at, DC_SHA256_HEX - 1);
        assert_false(ZSTD_isError(ZSTD_decompress(page, sizeof page, frame, stored)));
        assert_true(dc_table_take_entry(&entry, page + sizeof page, &first));
        assert_string_equal(first.path, path);
        check_entry(&first, (uint32_t)(offset / 512));
        frame += stored;
    }
    assert_ptr_equal(frame, directory);
    assert_true(pages > 3);
}

TEST(any_changed_missing_or_added_byte_is_found)
{
    struct dc_table_head head;
    dc_autobuf struct dc_buf t = write_table((struct table_spec){.entries = 20}, &head);
    uint32_t n;

    for (size_t i = 0; i < t.len; i++) {
        assert_int_equal(read_table((struct input){t.data, i, SIZE_MAX}, &n), DC_CORRUPT);
        t.data[i] ^= 0x10;
        assert_int_equal(read_table((struct input){t.data, t.len, SIZE_MAX}, &n), DC_CORRUPT);
        t.data[i] ^= 0x10;
    }
    assert_int_equal(read_table((struct input){t.data, t.len + 1, SIZE_MAX}, &n), DC_CORRUPT);
    t.data[strlen("decant-files ")] = '2';
    assert_int_equal(read_table((struct input){t.data, t.len, SIZE_MAX}, &n), DC_UNSUPPORTED);
}

TEST(repeated_and_missing_entries_are_damage)
{
    static const struct table_spec specs[] = {{.entries = 5, .repeated = 3},
                                              {.entries = 5, .missing = 1}};
    struct dc_table_head head;
    uint32_t n;

    for (size_t i = 0; i < DC_LEN(specs); i++) {
        dc_autobuf struct dc_buf t = write_table(specs[i], &head);

        assert_int_equal(read_table((struct input){t.data, t.len, SIZE_MAX}, &n), DC_CORRUPT);
    }
}

TEST(a_table_with_too_many_files_keeps_its_record)
{
    struct dc_table_head head;
    dc_autobuf struct dc_buf t =
        write_table((struct table_spec){.entries = 9000, .max_bytes = 50000}, &head);
    uint32_t n;

    assert_int_equal(read_table((struct input){t.data, t.len, SIZE_MAX}, &n), DC_OK);
    assert_int_equal(n, 0);
    assert_int_equal(head.sections[DC_TABLE_PAGES].len, 0);
}

/* --- Range reads --- */

#define KEY "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX"

struct stored {
    struct dc_buf table;
    const char *key;
    uint64_t requests, bytes;
};

static void free_stored(struct stored *s)
{
    dc_buf_free(&s->table);
}

static struct stored store_table(struct table_spec spec, const char *key, enum dc_age_kind kind)
{
    struct dc_table_head head;
    struct stored s = {.table = write_table(spec, &head), .key = key};

    if (key) {
        dc_autobuf struct dc_buf plain = s.table;

        assert_int_equal(
            dc_age_seal(key, kind, plain.data, plain.len, &s.table, &(struct dc_err){0}), 0);
    }
    return s;
}

static int read_range(void *arg, uint64_t off, void *to, size_t len, size_t *ret,
                      struct dc_err *err)
{
    struct stored *s = arg;

    (void)err;
    off = DC_MIN(off, s->table.len);
    *ret = DC_MIN(len, s->table.len - off);
    memcpy(to, s->table.data + off, *ret);
    s->requests++;
    s->bytes += *ret;
    return 0;
}

/* Loads the blocks, and counts the selected entries. All that is returned must be right. */
static enum dc_err_kind look_up(struct stored *s, const char *path, enum dc_table_scope scope,
                                uint32_t *ret_entries)
{
    const struct dc_table_ranges input = {.read = read_range, .arg = s, .key = s->key};
    const struct dc_table_selection selection = {path, path, scope};
    DC_AUTO(dc_table_lookup_close_at) struct dc_table_lookup *t = NULL;
    dc_autofree uint64_t *blocks = NULL;
    const struct dc_table_entry *e;
    struct dc_table_head head;
    struct dc_err err = {0};
    uint64_t offset;
    size_t n;

    *ret_entries = 0;
    s->requests = s->bytes = 0;
    if (dc_table_lookup_open(&input, &head, &t, &err) != 0 ||
        dc_table_lookup_load_blocks(t, &blocks, &n, &err) != 0)
        return err.kind;
    assert_true(n == 2 && blocks[0] == 300 && blocks[1] == head.record.size - 300);
    if (dc_table_lookup_select(t, &selection, &err) != 0)
        return err.kind;
    for (; dc_table_lookup_next(t, &e, &offset, &err) == 0 && e; ++*ret_entries)
        if (offset > 0)
            check_entry(e, (uint32_t)(offset / 512));
    return err.kind;
}

static const char *const keys[] = {NULL, KEY};

TEST(a_lookup_reads_the_head_the_tail_and_its_own_pages)
{
    const struct table_spec spec = {.entries = 60000, .has_root = true};
    uint32_t n;

    for (size_t k = 0; k < DC_LEN(keys); k++) {
        DC_AUTO(free_stored) struct stored s = store_table(spec, keys[k], DC_AGE_FILES);

        assert_true(s.table.len > 768 * DC_KIB);
        for (uint32_t i = 1; i < spec.entries; i += 499) {
            char path[64];

            (void)snprintf(path, sizeof path, "%s", make_entry(i).path);
            assert_int_equal(look_up(&s, path, DC_TABLE_SUBTREE, &n), DC_OK);
            assert_true(n == 1 && s.requests <= 3 && s.bytes < 330 * DC_KIB);
        }
        assert_true(look_up(&s, "", DC_TABLE_SUBTREE, &n) == DC_OK && n == spec.entries);
        assert_int_equal(s.requests, 3);
        assert_true(look_up(&s, "d", DC_TABLE_SUBTREE, &n) == DC_OK && n == spec.entries - 1);
        assert_true(look_up(&s, "", DC_TABLE_ONE_ENTRY, &n) == DC_OK && n == 1);
        assert_int_equal(s.requests, 2);
        assert_true(look_up(&s, "d/03", DC_TABLE_SUBTREE, &n) == DC_OK && n == 0);
        assert_true(look_up(&s, "e", DC_TABLE_SUBTREE, &n) == DC_OK && n == 0);
    }
}

TEST(selections_find_every_entry_in_any_order)
{
    const struct table_spec spec = {.entries = 9000, .has_root = true};
    DC_AUTO(free_stored) struct stored s = store_table(spec, NULL, DC_AGE_FILES);
    const struct dc_table_ranges input = {.read = read_range, .arg = &s};
    DC_AUTO(dc_table_lookup_close_at) struct dc_table_lookup *t = NULL;
    struct dc_table_head head;
    struct dc_err err = {0};

    assert_int_equal(dc_table_lookup_open(&input, &head, &t, &err), 0);
    /* First all in ascending order, and then ranges of three that overlap and descend. */
    for (uint32_t step = 1; step < spec.entries + 1200; step++) {
        const bool ascends = step < spec.entries;
        const uint32_t first = ascends ? step : 2 * spec.entries - 3 - step;
        const uint32_t last = ascends ? first : first + 2;
        char paths[2][64];
        const struct dc_table_selection selection = {paths[0], paths[1], DC_TABLE_ONE_ENTRY};
        const struct dc_table_entry *e;
        uint64_t offset;

        (void)snprintf(paths[0], sizeof paths[0], "%s", make_entry(first).path);
        (void)snprintf(paths[1], sizeof paths[1], "%s", make_entry(last).path);
        assert_int_equal(dc_table_lookup_select(t, &selection, &err), 0);
        for (uint32_t i = first; i <= last; i++) {
            assert_int_equal(dc_table_lookup_next(t, &e, &offset, &err), 0);
            assert_true(e && offset == UINT64_C(512) * i);
            check_entry(e, i);
        }
        assert_true(dc_table_lookup_next(t, &e, &offset, &err) == 0 && !e);
        assert_true(!ascends || s.bytes < s.table.len + 64 * DC_KIB);
    }
}

TEST(a_lookup_finds_any_changed_or_missing_byte)
{
    const struct table_spec spec = {.entries = 20, .has_root = true};
    uint32_t n;

    for (size_t k = 0; k < DC_LEN(keys); k++) {
        DC_AUTO(free_stored) struct stored s = store_table(spec, keys[k], DC_AGE_FILES);
        const size_t len = s.table.len;

        assert_true(look_up(&s, "", DC_TABLE_SUBTREE, &n) == DC_OK && s.requests == 1);
        for (size_t i = 0; i < len; i++) {
            s.table.len = i;
            assert_int_not_equal(look_up(&s, "", DC_TABLE_SUBTREE, &n), DC_OK);
            s.table.len = len;
            s.table.data[i] ^= 0x10;
            assert_int_not_equal(look_up(&s, "", DC_TABLE_SUBTREE, &n), DC_OK);
            s.table.data[i] ^= 0x10;
        }
    }
}

/* Flips a bit in the uncompressed `pages` or `blocks`, and keeps all checksums valid. */
static bool edit_section(struct dc_buf *table, enum dc_table_section section, size_t bit)
{
    static char plain[4096], frame[4096];
    struct dc_buf edited = DC_BUF(DC_GIB);
    struct dc_table_head h;
    struct dc_err err = {0};
    size_t start;

    assert_int_equal(dc_table_head_parse(table->data, &h, &start, &err), 0);
    size_t at = start;
    for (size_t i = 0; i < section; i++)
        at += h.sections[i].len;
    const size_t end = at + h.sections[section].len;
    const size_t len = ZSTD_decompress(plain, sizeof plain, table->data + at, end - at);
    assert_false(ZSTD_isError(len));
    if (bit / 8 == len)
        return false;
    plain[bit / 8] = (char)(plain[bit / 8] ^ 1 << bit % 8);
    const size_t stored = ZSTD_compress(frame, sizeof frame, plain, len, 1);
    h.sections[section].len = stored;
    assert_int_equal(dc_sha256_hex(frame, stored, h.sections[section].sha256, &err), 0);
    assert_int_equal(dc_table_head_write(&h, &edited, &err), 0);
    assert_true(dc_buf_add(&edited, table->data + start, at - start) &&
                dc_buf_add(&edited, frame, stored) &&
                dc_buf_add(&edited, table->data + end, table->len - end));
    dc_buf_free(table);
    *table = edited;
    return true;
}

TEST(a_lookup_refuses_wrong_sections_with_valid_checksums)
{
    const struct table_spec spec = {.entries = 1500, .has_root = true};
    DC_AUTO(free_stored) struct stored s = store_table(spec, NULL, DC_AGE_FILES);
    uint32_t n;

    for (enum dc_table_section i = DC_TABLE_PAGES; i <= DC_TABLE_BLOCKS; i++)
        for (size_t bit = 0; edit_section(&s.table, i, bit); bit++) {
            assert_int_equal(look_up(&s, "", DC_TABLE_SUBTREE, &n), DC_CORRUPT);
            assert_true(edit_section(&s.table, i, bit));
        }
    assert_true(look_up(&s, "", DC_TABLE_SUBTREE, &n) == DC_OK && n == spec.entries);
}

/* The pages that a lookup reads may each be consistent, while one between them is not. */
TEST(a_lookup_refuses_pages_whose_offsets_decrease)
{
    const struct table_spec spec = {.entries = 9000, .rewinds = 5000, .has_root = true};
    DC_AUTO(free_stored) struct stored s = store_table(spec, NULL, DC_AGE_FILES);
    uint32_t n;

    assert_int_equal(look_up(&s, "", DC_TABLE_ONE_ENTRY, &n), DC_CORRUPT);
}

TEST(a_lookup_refuses_unusable_tables)
{
    const struct table_spec spec = {.entries = 5, .has_root = true};
    DC_AUTO(free_stored) struct stored volume = store_table(spec, KEY, DC_AGE_VOLUME);
    DC_AUTO(free_stored) struct stored plain = store_table(spec, NULL, DC_AGE_FILES);
    DC_AUTO(free_stored)
    struct stored repeated = store_table(
        (struct table_spec){.entries = 5, .repeated = 3, .has_root = true}, NULL, DC_AGE_FILES);
    DC_AUTO(free_stored)
    struct stored unlisted = store_table(
        (struct table_spec){.entries = 5, .max_bytes = 1, .has_root = true}, KEY, DC_AGE_FILES);
    uint32_t n;

    plain.key = KEY;
    assert_int_equal(look_up(&volume, "", DC_TABLE_SUBTREE, &n), DC_CORRUPT);
    assert_int_equal(look_up(&plain, "", DC_TABLE_SUBTREE, &n), DC_CORRUPT);
    assert_int_equal(look_up(&repeated, "", DC_TABLE_SUBTREE, &n), DC_CORRUPT);
    assert_int_equal(look_up(&unlisted, "", DC_TABLE_SUBTREE, &n), DC_UNSUPPORTED);
}

TEST(paths_are_ordered_like_a_walk)
{
    static const char *const paths[] = {"", "a", "a/b", "a/b/c", "a/b c", "a b", "a.b", "\xff"};

    for (size_t i = 0; i < DC_LEN(paths); i++)
        for (size_t k = 0; k < DC_LEN(paths); k++) {
            const int order = dc_table_compare_paths(paths[i], paths[k]);

            assert_true(i < k ? order < 0 : i > k ? order > 0 : order == 0);
        }
}
