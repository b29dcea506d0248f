// SPDX-License-Identifier: Apache-2.0
/*
 * chain/table_lookup.c - finds blocks and entries in a backup's table, and verifies them.
 *
 * The head has the checksum of the page directory, which has those of the pages.
 */
#include "chain/table_lookup.h"

#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "age/age.h"
#include "chain/index.h"
#include "chain/table_writer.h"
#include "decant/cleanup.h"

#define HEX_DIGITS (DC_SHA256_HEX - 1)
#define BLOCKS_MAX (10 * DC_CHAIN_BLOCKS_MAX) /* A number takes up to 10 bytes. */
/* Adjacent pages are requested together, up to this size. */
#define REQUEST_MAX (8 * DC_MIB)

/* The strings point into the uncompressed page directory. */
struct page {
    const char *first_path;
    const char *sha256; /* Without a NUL. */
    uint64_t archive_at;
    struct dc_age_range stored; /* In the decrypted table. */
};

/* A part of the decrypted table. */
struct window {
    uint64_t at;
    struct dc_buf bytes;
};

struct dc_table_lookup {
    struct dc_table_ranges input;
    struct dc_age_payload payload; /* payload.start is 0 without encryption. */
    uint64_t plain_size;
    struct dc_table_head head;
    struct dc_age_range sections[DC_TABLE_SECTIONS];
    struct window start, tail;
    struct window recent, earlier; /* The last two downloads of pages. */
    ZSTD_DCtx *zstd;

    char *directory;
    struct page *pages;
    size_t n_pages;

    struct dc_table_selection selection;
    size_t next_page, end_page;     /* The selection ends in the page before end_page. */
    const char *page_at, *page_end; /* The rest of the page before next_page. */
    uint64_t archive_at;            /* The offset of the entry at page_at. */
    struct dc_table_entry entry;    /* The entry before page_at. Its path is NULL if none is. */
    char page[DC_TABLE_PAGE_MAX];
};

static int fail_memory(struct dc_err *err)
{
    return dc_fail(err, DC_NO_MEMORY, 0, "table of files");
}

/* --- Decrypted bytes --- */

static void free_age_reader(struct dc_age_reader **r)
{
    dc_age_reader_free(*r);
}

static int add_bytes(void *arg, const void *data, size_t len, struct dc_err *err)
{
    return dc_buf_add(arg, data, len) ? 0 : fail_memory(err);
}

static uint64_t get_stored_size(const struct dc_table_lookup *t)
{
    return dc_age_file_size(t->payload.start, t->plain_size);
}

static struct dc_age_range get_stored_range(const struct dc_table_lookup *t,
                                            struct dc_age_range plain)
{
    return t->payload.start ? dc_age_ciphertext_range(&t->payload, get_stored_size(t), plain)
                            : plain;
}

/* Sets `w` to the range `plain`. `stored` has the bytes of its get_stored_range(). */
static int decrypt_window(const struct dc_table_lookup *t, struct dc_age_range plain,
                          const char *stored, struct window *w, struct dc_err *err)
{
    const struct dc_age_range range = get_stored_range(t, plain);
    const size_t len = (size_t)(range.end - range.at);
    DC_AUTO(free_age_reader) struct dc_age_reader *age = NULL;

    dc_buf_free(&w->bytes);
    *w = (struct window){.at = plain.at, .bytes = DC_BUF(len)};
    if (!t->payload.start)
        return add_bytes(&w->bytes, stored, len, err);
    if (dc_age_reader_new_range(&t->payload, get_stored_size(t), plain, &age, err) != 0)
        return -1;
    return dc_age_reader_feed(age, stored, len, add_bytes, &w->bytes, err);
}

static int download_window(const struct dc_table_lookup *t, struct dc_age_range plain,
                           struct window *w, struct dc_err *err)
{
    if (t->payload.start) { /* Whole chunks arrive anyway. */
        plain.at -= plain.at % DC_AGE_CHUNK;
        plain.end = DC_MIN(((plain.end - 1) / DC_AGE_CHUNK + 1) * DC_AGE_CHUNK, t->plain_size);
    }
    const struct dc_age_range range = get_stored_range(t, plain);
    const size_t len = (size_t)(range.end - range.at);
    dc_autofree char *stored = malloc(len);
    size_t got;

    if (!stored)
        return fail_memory(err);
    if (t->input.read(t->input.arg, range.at, stored, len, &got, err) != 0)
        return -1;
    return got == len ? decrypt_window(t, plain, stored, w, err)
                      : dc_table_fail_damaged("it ends early", err);
}

/* Returns the bytes of a range that is in one of the windows, or NULL. */
static const char *find_bytes(const struct dc_table_lookup *t, struct dc_age_range range)
{
    const struct window *const windows[] = {&t->start, &t->tail, &t->recent, &t->earlier};

    for (size_t i = 0; i < DC_LEN(windows); i++)
        if (range.at >= windows[i]->at && range.end - windows[i]->at <= windows[i]->bytes.len)
            return windows[i]->bytes.data + (range.at - windows[i]->at);
    return NULL;
}

/* Verifies and decompresses a frame that is in one of the windows. */
static int read_frame(struct dc_table_lookup *t, struct dc_age_range range, const char *sha256,
                      char *to, size_t cap, size_t *ret, struct dc_err *err)
{
    const size_t len = (size_t)(range.end - range.at);
    const char *frame = find_bytes(t, range);
    char actual[DC_SHA256_HEX];

    if (dc_sha256_hex(frame, len, actual, err) != 0)
        return -1;
    if (memcmp(actual, sha256, HEX_DIGITS) != 0)
        return dc_table_fail_damaged("a checksum differs", err);
    *ret = ZSTD_decompressDCtx(t->zstd, to, cap, frame, len);
    return ZSTD_isError(*ret) ? dc_table_fail_damaged("a frame cannot be decompressed", err)
                              : 0;
}

/* Decompresses `pages` or `blocks`. One request gets both. The caller frees *ret. */
static int read_section(struct dc_table_lookup *t, enum dc_table_section section, size_t max,
                        char **ret, size_t *ret_len, struct dc_err *err)
{
    const struct dc_age_range range = t->sections[section];
    const struct dc_age_range tail = {t->sections[DC_TABLE_PAGES].at, t->plain_size};

    if (range.at == range.end)
        return dc_table_fail_damaged("a section is empty", err);
    if (!find_bytes(t, range) && download_window(t, tail, &t->tail, err) != 0)
        return -1;
    const unsigned long long size =
        ZSTD_getFrameContentSize(find_bytes(t, range), (size_t)(range.end - range.at));
    if (size == 0 || size > max)
        return dc_table_fail_damaged("a section has an invalid size", err);
    dc_autofree char *plain = malloc((size_t)size);
    if (!plain)
        return fail_memory(err);
    if (read_frame(t, range, t->head.sections[section].sha256, plain, (size_t)size, ret_len,
                   err) != 0)
        return -1;
    *ret = dc_steal(plain);
    return 0;
}

/* --- The head --- */

static int open_age_header(struct dc_table_lookup *t, const char *stored, size_t len,
                           struct dc_err *err)
{
    DC_AUTO(dc_age_keys_done) struct dc_age_keys keys = {0};
    unsigned identity;

    if (dc_age_keys_parse(t->input.key, &keys, err) != 0 ||
        dc_age_header_open(&keys, DC_AGE_FILES, stored, len, &t->payload, &identity, err) != 0)
        return -1;
    return t->payload.start > 0 && t->payload.start <= DC_AGE_WRITTEN_HEADER_MAX
               ? 0
               : dc_table_fail_damaged("its age header is invalid", err);
}

static int read_start(struct dc_table_lookup *t, struct dc_err *err)
{
    dc_autofree char *stored = malloc(DC_TABLE_HEAD_STORED);
    size_t len;

    if (!stored)
        return fail_memory(err);
    if (t->input.read(t->input.arg, 0, stored, DC_TABLE_HEAD_STORED, &len, err) != 0 ||
        (t->input.key && open_age_header(t, stored, len, err) != 0))
        return -1;
    /* Until the head gives the size, it only matters whether the first chunk is the last. */
    t->plain_size = t->input.key ? dc_age_plain_size(t->payload.start, len) : len;
    if (t->plain_size == 0)
        return dc_table_fail_damaged("it ends early", err);
    const struct dc_age_range plain = {0, t->input.key ? DC_MIN(t->plain_size, DC_AGE_CHUNK)
                                                       : t->plain_size};
    return decrypt_window(t, plain, stored + t->payload.start, &t->start, err);
}

static int parse_head(struct dc_table_lookup *t, struct dc_err *err)
{
    static const uint64_t limits[] = {[DC_TABLE_FILES] = DC_TABLE_FILES_MAX,
                                      [DC_TABLE_PAGES] = ZSTD_COMPRESSBOUND(DC_TABLE_PAGES_MAX),
                                      [DC_TABLE_BLOCKS] = ZSTD_COMPRESSBOUND(BLOCKS_MAX)};
    size_t len;

    if (dc_table_head_parse(t->start.bytes.data, &t->head, &len, err) != 0)
        return -1;
    t->plain_size = len;
    for (size_t i = 0; i < DC_TABLE_SECTIONS; i++) {
        if (t->head.sections[i].len > limits[i])
            return dc_table_fail_damaged("a section has an invalid size", err);
        t->sections[i].at = t->plain_size;
        t->sections[i].end = t->plain_size += t->head.sections[i].len;
    }
    return 0;
}

int dc_table_lookup_open(const struct dc_table_ranges *input, struct dc_table_head *ret_head,
                         struct dc_table_lookup **ret, struct dc_err *err)
{
    DC_AUTO(dc_table_lookup_close_at) struct dc_table_lookup *t = calloc(1, sizeof *t);

    if (t)
        t->zstd = ZSTD_createDCtx();
    if (!t || !t->zstd)
        return fail_memory(err);
    t->input = *input;
    if (read_start(t, err) != 0 || parse_head(t, err) != 0)
        return -1;
    *ret_head = t->head;
    *ret = dc_steal(t);
    return 0;
}

void dc_table_lookup_close_at(struct dc_table_lookup **t)
{
    if (!*t)
        return;
    explicit_bzero(&(*t)->payload, sizeof(*t)->payload);
    dc_buf_free(&(*t)->start.bytes);
    dc_buf_free(&(*t)->tail.bytes);
    dc_buf_free(&(*t)->recent.bytes);
    dc_buf_free(&(*t)->earlier.bytes);
    (void)ZSTD_freeDCtx((*t)->zstd);
    free((*t)->directory);
    free((*t)->pages);
    free(dc_steal(*t));
}

/* --- Blocks --- */

int dc_table_lookup_load_blocks(struct dc_table_lookup *t, uint64_t **ret, size_t *ret_n,
                                struct dc_err *err)
{
    dc_autofree char *plain = NULL;
    uint64_t left = t->head.record.size;
    size_t len = 0, n = 0;

    if (read_section(t, DC_TABLE_BLOCKS, BLOCKS_MAX, &plain, &len, err) != 0)
        return -1;
    dc_autofree uint64_t *lengths =
        calloc(DC_MIN(len + 1, DC_CHAIN_BLOCKS_MAX), sizeof *lengths);
    if (!lengths)
        return fail_memory(err);
    for (const char *at = plain; at < plain + len; left -= lengths[n++])
        if (n == DC_CHAIN_BLOCKS_MAX || !dc_table_take_number(&at, plain + len, &lengths[n]) ||
            lengths[n] > left)
            return dc_table_fail_damaged("the length of a block is invalid", err);
    if (left > 0)
        return dc_table_fail_damaged("its blocks do not add up to its size", err);
    *ret = dc_steal(lengths);
    *ret_n = n;
    return 0;
}

/* --- Pages --- */

static bool take_page(const char **at, const char *end, uint64_t stored_at, struct page *ret)
{
    uint64_t len;

    if (!dc_table_take_path(at, end, &ret->first_path) ||
        !dc_table_take_number(at, end, &ret->archive_at) ||
        !dc_table_take_number(at, end, &len) || len == 0 ||
        len > ZSTD_COMPRESSBOUND(DC_TABLE_PAGE_MAX) || end - *at < HEX_DIGITS)
        return false;
    ret->stored = (struct dc_age_range){stored_at, stored_at + len};
    ret->sha256 = *at;
    *at += HEX_DIGITS;
    return true;
}

static bool is_page_before(const struct page *a, const struct page *b)
{
    return dc_table_compare_paths(a->first_path, b->first_path) < 0 &&
           a->archive_at < b->archive_at;
}

static int load_directory(struct dc_table_lookup *t, struct dc_err *err)
{
    dc_autofree char *plain = NULL;
    uint64_t stored_at = t->sections[DC_TABLE_FILES].at;
    size_t len = 0, n = 0;

    if (t->head.sections[DC_TABLE_FILES].len == 0)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the table lists no files");
    if (read_section(t, DC_TABLE_PAGES, DC_TABLE_PAGES_MAX, &plain, &len, err) != 0)
        return -1;
    dc_autofree struct page *pages = calloc(len / HEX_DIGITS + 1, sizeof *pages);
    if (!pages)
        return fail_memory(err);
    for (const char *at = plain; at < plain + len; stored_at = pages[n++].stored.end)
        if (!take_page(&at, plain + len, stored_at, &pages[n]) ||
            (n > 0 ? !is_page_before(&pages[n - 1], &pages[n])
                   : pages[n].first_path[0] != '\0' || pages[n].archive_at != 0))
            return dc_table_fail_damaged("its page directory is malformed", err);
    if (stored_at != t->sections[DC_TABLE_FILES].end)
        return dc_table_fail_damaged("its page directory is incomplete", err);
    t->directory = dc_steal(plain);
    t->pages = dc_steal(pages);
    t->n_pages = n;
    return 0;
}

static bool is_after_selection(const struct dc_table_selection *s, const char *path)
{
    const size_t len = strlen(s->last);

    if (s->scope == DC_TABLE_SUBTREE &&
        (len == 0 || (strncmp(path, s->last, len) == 0 && path[len] == '/')))
        return false;
    return dc_table_compare_paths(path, s->last) > 0;
}

/* Returns the number of pages that begin before the selection ends, which is at least 1. */
static size_t count_pages_through(const struct dc_table_lookup *t,
                                  const struct dc_table_selection *s)
{
    size_t low = 1, high = t->n_pages;

    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (is_after_selection(s, t->pages[middle].first_path))
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

int dc_table_lookup_select(struct dc_table_lookup *t, const struct dc_table_selection *s,
                           struct dc_err *err)
{
    const struct dc_table_selection first = {s->first, s->first, DC_TABLE_ONE_ENTRY};

    if (!t->pages && load_directory(t, err) != 0)
        return -1;
    const size_t first_page = count_pages_through(t, &first) - 1;
    const bool continues = t->entry.path && t->next_page == first_page + 1 &&
                           dc_table_compare_paths(t->entry.path, s->first) < 0;

    t->selection = *s;
    t->end_page = count_pages_through(t, s);
    if (!continues) {
        t->entry.path = t->page_at = t->page_end = NULL;
        t->next_page = first_page;
    }
    return 0;
}

/* Checks a decompressed page against the directory, before any of its entries is used. */
static bool is_page_consistent(const struct dc_table_lookup *t, const struct page *p,
                               size_t len)
{
    const struct page *following = p + 1 < t->pages + t->n_pages ? p + 1 : NULL;
    const char *previous = NULL;
    uint64_t archive_at = p->archive_at;
    struct dc_table_entry e;

    for (const char *at = t->page; at < t->page + len; previous = e.path)
        if (!dc_table_take_entry(&at, t->page + len, &e) ||
            (previous ? dc_table_compare_paths(previous, e.path) >= 0
                      : strcmp(p->first_path, e.path) != 0) ||
            __builtin_add_overflow(archive_at, e.archive_bytes, &archive_at))
            return false;
    return previous && archive_at <= t->head.record.size &&
           (!following || (archive_at == following->archive_at &&
                           dc_table_compare_paths(previous, following->first_path) < 0));
}

/* Downloads a page, and the selected ones after it. */
static int download_pages(struct dc_table_lookup *t, const struct page *p, struct dc_err *err)
{
    const uint64_t end =
        DC_MIN(t->pages[t->end_page - 1].stored.end, p->stored.at + REQUEST_MAX);
    const struct window oldest = t->earlier;

    t->earlier = t->recent;
    t->recent = oldest;
    return download_window(t, (struct dc_age_range){p->stored.at, end}, &t->recent, err);
}

static int read_page(struct dc_table_lookup *t, struct dc_err *err)
{
    const struct page *p = &t->pages[t->next_page++];
    size_t len;

    t->entry.path = NULL;
    if ((!find_bytes(t, p->stored) && download_pages(t, p, err) != 0) ||
        read_frame(t, p->stored, p->sha256, t->page, sizeof t->page, &len, err) != 0)
        return -1;
    if (!is_page_consistent(t, p, len))
        return dc_table_fail_damaged("a page is malformed", err);
    t->page_at = t->page;
    t->page_end = t->page + len;
    t->archive_at = p->archive_at;
    return 0;
}

int dc_table_lookup_next(struct dc_table_lookup *t, const struct dc_table_entry **ret,
                         uint64_t *ret_offset, struct dc_err *err)
{
    while (t->page_at != t->page_end || t->next_page < t->end_page) {
        if (t->page_at == t->page_end && read_page(t, err) != 0)
            return -1;
        const char *after = t->page_at;
        struct dc_table_entry e;

        if (!dc_table_take_entry(&after, t->page_end, &e) ||
            is_after_selection(&t->selection, e.path))
            break;
        t->entry = e;
        t->page_at = after;
        t->archive_at += e.archive_bytes;
        if (dc_table_compare_paths(e.path, t->selection.first) >= 0) {
            *ret = &t->entry;
            *ret_offset = t->archive_at - e.archive_bytes;
            return 0;
        }
    }
    *ret = NULL;
    return 0;
}
