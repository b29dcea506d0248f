// SPDX-License-Identifier: Apache-2.0
/* chain/table.c - encodes and parses the head and the entries of a backup's table. */
#include "chain/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text/text.h"
#include "chain/format_version.h"

#define FIRST_LINE "decant-files 1\n"

static const char *const kinds[] = {
    [DC_BACKUP_RAW_DISK] = "raw", [DC_BACKUP_IMAGE] = "image", [DC_BACKUP_FILES] = "files"};
static const char *const compressions[] = {"zstd", "gzip"};
static const char *const sections[] = {
    [DC_TABLE_FILES] = "files", [DC_TABLE_PAGES] = "pages", [DC_TABLE_BLOCKS] = "blocks"};

/* --- Writing the head --- */

static void add_stat(struct dc_buf *to, const char *name, const struct dc_file_stat *s)
{
    (void)dc_buf_addf(to, "%s %" PRIu32 " %" PRIu32 " %" PRIu32 " %" PRIu64 " %" PRIu32 "\n",
                      name, s->mode, s->uid, s->gid, (uint64_t)s->mtime_s, s->mtime_ns);
}

int dc_table_head_write(const struct dc_table_head *h, struct dc_buf *ret, struct dc_err *err)
{
    const struct dc_backup_record *r = &h->record;
    const struct dc_capture *c = &h->capture;
    const size_t start = ret->len;
    char checksum[DC_SHA256_HEX];

    (void)dc_buf_addf(ret,
                      FIRST_LINE "index %s\ncontent %s %s %" PRIu64 "\n"
                                 "needs %" PRIu64 " %" PRIu64 " %" PRIu64 "\n",
                      h->index_sha256, kinds[r->kind], compressions[r->is_gzip], r->size,
                      r->entries, r->inodes, r->space);
    if (r->has_disk_file) {
        add_stat(ret, "disk-file", &r->file);
        add_stat(ret, "directory", &r->directory);
    }
    if (c->source != 0)
        (void)dc_buf_addf(
            ret,
            "capture %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu32 " %" PRIu32 "\n",
            (uint64_t)c->time, c->source, c->snapshot, c->reader, c->block_pieces, c->turn);
    for (size_t i = 0; i < DC_TABLE_SECTIONS; i++)
        (void)dc_buf_addf(ret, "%s %" PRIu64 " %s\n", sections[i], h->sections[i].len,
                          h->sections[i].sha256);
    if (!ret->failed && dc_sha256_hex(ret->data + start, ret->len - start, checksum, err) != 0)
        return -1;
    if (ret->failed || !dc_buf_addf(ret, "end %s\n", checksum))
        return dc_fail(err, DC_NO_MEMORY, 0, "table of files");
    return 0;
}

/* --- Parsing the head --- */

/* Reads the head word by word. After the first mismatch, all words are empty. */
struct words {
    const char *at;
    bool failed;
    char word[DC_SHA256_HEX];
};

static const char *take_word(struct words *w)
{
    const size_t len = strcspn(w->at, " \n");

    w->failed |= len == 0 || len >= sizeof w->word || !w->at[len];
    w->word[0] = '\0';
    if (!w->failed) {
        (void)snprintf(w->word, sizeof w->word, "%.*s", (int)len, w->at);
        w->at += len + 1;
    }
    return w->word;
}

static size_t take_choice(struct words *w, const char *const *names, size_t n)
{
    const char *word = take_word(w);

    for (size_t i = 0; i < n; i++)
        if (strcmp(word, names[i]) == 0)
            return i;
    w->failed = true;
    return 0;
}

static void take_name(struct words *w, const char *name)
{
    (void)take_choice(w, &name, 1);
}

static uint64_t take_decimal(struct words *w, uint64_t max)
{
    uint64_t n = 0;

    if (!dc_parse_u64(take_word(w), &n) || n > max)
        w->failed = true;
    return n;
}

static void take_checksum(struct words *w, char ret[DC_SHA256_HEX])
{
    const size_t digits = strspn(take_word(w), "0123456789abcdef");

    w->failed |= digits != DC_SHA256_HEX - 1;
    memcpy(ret, w->word, DC_SHA256_HEX);
}

static void take_stat(struct words *w, const char *name, struct dc_file_stat *ret)
{
    take_name(w, name);
    ret->mode = (uint32_t)take_decimal(w, 07777);
    ret->uid = (uint32_t)take_decimal(w, UINT32_MAX);
    ret->gid = (uint32_t)take_decimal(w, UINT32_MAX);
    ret->mtime_s = (int64_t)take_decimal(w, UINT64_MAX);
    ret->mtime_ns = (uint32_t)take_decimal(w, 999999999);
}

static void take_record(struct words *w, struct dc_backup_record *r)
{
    take_name(w, "content");
    r->kind = (enum dc_backup_kind)take_choice(w, kinds, DC_LEN(kinds));
    r->is_gzip = take_choice(w, compressions, DC_LEN(compressions)) == 1;
    r->size = take_decimal(w, INT64_MAX);
    take_name(w, "needs");
    r->entries = take_decimal(w, INT64_MAX);
    r->inodes = take_decimal(w, INT64_MAX);
    r->space = take_decimal(w, INT64_MAX);
    r->has_disk_file = dc_starts_with(w->at, "disk-file ");
    if (r->has_disk_file) {
        take_stat(w, "disk-file", &r->file);
        take_stat(w, "directory", &r->directory);
    }
}

static void take_capture(struct words *w, struct dc_capture *c)
{
    if (!dc_starts_with(w->at, "capture "))
        return;
    take_name(w, "capture");
    c->time = (int64_t)take_decimal(w, INT64_MAX);
    c->source = take_decimal(w, UINT64_MAX);
    c->snapshot = take_decimal(w, UINT64_MAX);
    c->reader = take_decimal(w, UINT64_MAX);
    c->block_pieces = (uint32_t)take_decimal(w, UINT32_MAX);
    c->turn = (uint32_t)take_decimal(w, UINT32_MAX);
}

int dc_table_head_parse(const char *text, struct dc_table_head *ret, size_t *ret_len,
                        struct dc_err *err)
{
    char stated[DC_SHA256_HEX], actual[DC_SHA256_HEX];
    struct dc_table_head h = {0};

    if (dc_is_newer_format(text))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "a newer version of Decant wrote the table of files; upgrade Decant");
    if (!dc_starts_with(text, FIRST_LINE))
        return dc_fail(err, DC_CORRUPT, 0, "the table of files has no valid first line");
    struct words w = {.at = text + strlen(FIRST_LINE)};
    take_name(&w, "index");
    take_checksum(&w, h.index_sha256);
    take_record(&w, &h.record);
    take_capture(&w, &h.capture);
    for (size_t i = 0; i < DC_TABLE_SECTIONS; i++) {
        take_name(&w, sections[i]);
        h.sections[i].len = take_decimal(&w, INT64_MAX);
        take_checksum(&w, h.sections[i].sha256);
    }
    if (dc_sha256_hex(text, (size_t)(w.at - text), actual, err) != 0)
        return -1;
    take_name(&w, "end");
    take_checksum(&w, stated);
    if (w.failed || strcmp(stated, actual) != 0)
        return dc_fail(err, DC_CORRUPT, 0, "the head of the table of files is damaged");
    *ret = h;
    *ret_len = (size_t)(w.at - text);
    return 0;
}

/* --- Entries --- */

/* The numbers of an entry, in their stored order. Its path and link follow, each with a NUL. */
#define ENTRY_NUMBERS(X)       \
    X(bool, is_hard_link)      \
    X(uint32_t, mode)          \
    X(uint32_t, uid)           \
    X(uint32_t, gid)           \
    X(uint64_t, device)        \
    X(uint64_t, access_acl)    \
    X(uint64_t, default_acl)   \
    X(uint64_t, attributes)    \
    X(int64_t, mtime_s)        \
    X(int64_t, ctime_s)        \
    X(uint32_t, mtime_ns)      \
    X(uint32_t, ctime_ns)      \
    X(uint64_t, inode)         \
    X(uint64_t, size)          \
    X(uint64_t, archive_bytes) \
    X(uint64_t, content)       \
    X(uint64_t, space)         \
    X(uint32_t, header_bytes)  \
    X(uint64_t, fingerprint)

#define NUMBER_MAX 10

/* Returns the position after the number. */
static uint8_t *put_number(uint8_t *at, uint64_t n)
{
    for (; n >= 0x80; n >>= 7)
        *at++ = (uint8_t)(n | 0x80);
    *at = (uint8_t)n;
    return at + 1;
}

void dc_table_add_number(struct dc_buf *to, uint64_t n)
{
    uint8_t bytes[NUMBER_MAX];

    (void)dc_buf_add(to, bytes, (size_t)(put_number(bytes, n) - bytes));
}

bool dc_table_take_number(const char **at, const char *end, uint64_t *ret)
{
    uint64_t n = 0;

    for (unsigned shift = 0; *at < end && shift < 64; shift += 7) {
        const uint8_t byte = (uint8_t) * (*at)++;

        n |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            *ret = n;
            return true;
        }
    }
    return false;
}

void dc_table_add_entry(struct dc_buf *to, const struct dc_table_entry *e)
{
    uint8_t numbers[DC_TABLE_ENTRY_MAX - 2 * PATH_MAX], *at = numbers;

#define PUT(type, field) at = put_number(at, (uint64_t)e->field);
    ENTRY_NUMBERS(PUT)
#undef PUT
    (void)dc_buf_add(to, numbers, (size_t)(at - numbers));
    (void)dc_buf_add(to, e->path, strlen(e->path) + 1);
    (void)dc_buf_add(to, e->link, strlen(e->link) + 1);
}

bool dc_table_take_path(const char **at, const char *end, const char **ret)
{
    const char *nul = memchr(*at, '\0', DC_MIN((size_t)(end - *at), (size_t)PATH_MAX));

    if (!nul)
        return false;
    *ret = *at;
    *at = nul + 1;
    return true;
}

bool dc_table_take_entry(const char **at, const char *end, struct dc_table_entry *ret)
{
    struct dc_table_entry e;
    bool is_valid = true;
    uint64_t n = 0;

#define TAKE(type, field)                          \
    is_valid &= dc_table_take_number(at, end, &n); \
    e.field = (type)n;
    ENTRY_NUMBERS(TAKE)
#undef TAKE
    if (!is_valid || !dc_table_take_path(at, end, &e.path) ||
        !dc_table_take_path(at, end, &e.link))
        return false;
    *ret = e;
    return true;
}

/* A path's end sorts first, then the end of a component, and then all other bytes. */
static int rank_byte(char c)
{
    return c == '\0' ? 0 : c == '/' ? 1 : 2 + (unsigned char)c;
}

int dc_table_compare_paths(const char *a, const char *b)
{
    for (; *a && *a == *b; a++)
        b++;
    return rank_byte(*a) - rank_byte(*b);
}

int dc_table_fail_damaged(const char *what, struct dc_err *err)
{
    return dc_fail(err, DC_CORRUPT, 0, "the table of files is damaged: %s", what);
}
