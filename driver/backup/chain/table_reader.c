// SPDX-License-Identifier: Apache-2.0
/* chain/table_reader.c - decrypts, decompresses and verifies a backup's table. */
#include "chain/table_reader.h"

#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "age/age.h"
#include "decant/cleanup.h"

struct dc_table_reader {
    struct dc_table_input input;
    struct dc_age_reader *age; /* NULL without encryption. */
    bool input_ended;
    struct dc_table_head head;
    struct dc_digest *digest; /* Of the current section so far. */
    uint64_t left;            /* The rest of the `files` section. */
    uint64_t entries;
    ZSTD_DCtx *zstd;
    struct dc_table_entry entry;
    const char *page_at, *page_end;
    size_t plain_len;
    /* Decrypted bytes that are not consumed yet, and room for a NUL. A whole page fits. */
    char plain[ZSTD_COMPRESSBOUND(DC_TABLE_PAGE_MAX) + 1];
    char page[DC_TABLE_PAGE_MAX];
    char previous_path[PATH_MAX];
};

/* --- Decrypted bytes --- */

static int read_plain(struct dc_table_reader *r, char *to, size_t cap, size_t *ret,
                      struct dc_err *err)
{
    const void *plain;

    if (!r->age)
        return r->input.read(r->input.arg, to, cap, ret, err);
    while ((*ret = dc_age_reader_take(r->age, cap, &plain)) == 0 && !r->input_ended) {
        void *sealed;
        const size_t room = dc_age_reader_get_buffer(r->age, &sealed);
        size_t len;

        if (r->input.read(r->input.arg, sealed, room, &len, err) != 0)
            return -1;
        r->input_ended = len == 0;
        if ((len > 0 ? dc_age_reader_add(r->age, len, err) : dc_age_reader_end(r->age, err)) !=
            0)
            return -1;
    }
    if (*ret > 0)
        memcpy(to, plain, *ret);
    return 0;
}

/* Reads until `plain` has `wanted` bytes, is full, or the table ends. */
static int fill_plain(struct dc_table_reader *r, uint64_t wanted, struct dc_err *err)
{
    const size_t len = (size_t)DC_MIN(wanted, sizeof r->plain - 1);

    for (size_t got = 1; r->plain_len < len && got > 0; r->plain_len += got)
        if (read_plain(r, r->plain + r->plain_len, len - r->plain_len, &got, err) != 0)
            return -1;
    r->plain[r->plain_len] = '\0';
    return 0;
}

static void drop_plain(struct dc_table_reader *r, size_t len)
{
    r->plain_len -= len;
    memmove(r->plain, r->plain + len, r->plain_len);
}

/* --- Sections --- */

/* Reads the last `left` bytes of a section, and compares its checksum. */
static int end_section(struct dc_table_reader *r, enum dc_table_section section, uint64_t left,
                       struct dc_err *err)
{
    uint8_t sha256[DC_SHA256_BYTES];
    char hex[DC_SHA256_HEX];

    for (size_t len; left > 0; left -= len) {
        if (fill_plain(r, left, err) != 0)
            return -1;
        len = (size_t)DC_MIN(left, r->plain_len);
        if (len == 0)
            return dc_table_fail_damaged("it ends early", err);
        if (dc_digest_add(r->digest, r->plain, len, err) != 0)
            return -1;
        drop_plain(r, len);
    }
    if (dc_sha256_finish_and_reset(r->digest, sha256, err) != 0)
        return -1;
    dc_sha256_to_hex(sha256, hex);
    return strcmp(hex, r->head.sections[section].sha256) == 0
               ? 0
               : dc_table_fail_damaged("a checksum differs", err);
}

static int end_table(struct dc_table_reader *r, struct dc_err *err)
{
    const struct dc_table_head *h = &r->head;

    if (end_section(r, DC_TABLE_FILES, 0, err) != 0 ||
        end_section(r, DC_TABLE_PAGES, h->sections[DC_TABLE_PAGES].len, err) != 0 ||
        end_section(r, DC_TABLE_BLOCKS, h->sections[DC_TABLE_BLOCKS].len, err) != 0 ||
        fill_plain(r, 1, err) != 0)
        return -1;
    if (r->plain_len > 0)
        return dc_table_fail_damaged("it continues after its end", err);
    if (h->sections[DC_TABLE_FILES].len > 0 && r->entries != h->record.entries)
        return dc_table_fail_damaged("the number of entries differs", err);
    return 0;
}

/* Decompresses the next page. Its frame's checksum shows damage before any entry is used. */
static int read_page(struct dc_table_reader *r, struct dc_err *err)
{
    if (fill_plain(r, r->left, err) != 0)
        return -1;
    const size_t stored =
        ZSTD_findFrameCompressedSize(r->plain, (size_t)DC_MIN(r->left, r->plain_len));
    const size_t len =
        ZSTD_isError(stored)
            ? stored
            : ZSTD_decompressDCtx(r->zstd, r->page, sizeof r->page, r->plain, stored);

    if (ZSTD_isError(len))
        return dc_table_fail_damaged("a page cannot be decompressed", err);
    if (dc_digest_add(r->digest, r->plain, stored, err) != 0)
        return -1;
    drop_plain(r, stored);
    r->left -= stored;
    r->page_at = r->page;
    r->page_end = r->page + len;
    return 0;
}

/* --- The interface --- */

int dc_table_reader_open(const struct dc_table_input *input, struct dc_table_head *ret_head,
                         struct dc_table_reader **ret, struct dc_err *err)
{
    DC_AUTO(dc_table_reader_close_at) struct dc_table_reader *r = calloc(1, sizeof *r);
    size_t len;

    if (r)
        r->zstd = ZSTD_createDCtx();
    if (!r || !r->zstd)
        return dc_fail(err, DC_NO_MEMORY, 0, "table of files");
    r->input = *input;
    if ((input->key && dc_age_reader_new(input->key, DC_AGE_FILES, &r->age, err) != 0) ||
        dc_digest_new("sha256", &r->digest, err) != 0 ||
        fill_plain(r, DC_TABLE_HEAD_MAX, err) != 0 ||
        dc_table_head_parse(r->plain, &r->head, &len, err) != 0)
        return -1;
    drop_plain(r, len);
    r->left = r->head.sections[DC_TABLE_FILES].len;
    *ret_head = r->head;
    *ret = dc_steal(r);
    return 0;
}

void dc_table_reader_close_at(struct dc_table_reader **r)
{
    if (!*r)
        return;
    dc_age_reader_free((*r)->age);
    dc_digest_free((*r)->digest);
    (void)ZSTD_freeDCtx((*r)->zstd);
    free(dc_steal(*r));
}

int dc_table_reader_next(struct dc_table_reader *r, const struct dc_table_entry **ret,
                         struct dc_err *err)
{
    if (r->page_at == r->page_end && r->left == 0) {
        *ret = NULL;
        return end_table(r, err);
    }
    if (r->page_at == r->page_end && read_page(r, err) != 0)
        return -1;
    if (!dc_table_take_entry(&r->page_at, r->page_end, &r->entry))
        return dc_table_fail_damaged("an entry is malformed", err);
    if (r->entries++ > 0 && dc_table_compare_paths(r->previous_path, r->entry.path) >= 0)
        return dc_table_fail_damaged("its paths are out of order", err);
    memcpy(r->previous_path, r->entry.path, strlen(r->entry.path) + 1);
    *ret = &r->entry;
    return 0;
}

struct memory_input {
    const char *at;
    size_t left;
};

static int read_memory(void *arg, void *to, size_t cap, size_t *ret, struct dc_err *err)
{
    struct memory_input *m = arg;

    (void)err;
    *ret = DC_MIN(cap, m->left);
    if (*ret == 0)
        return 0;
    memcpy(to, m->at, *ret);
    m->at += *ret;
    m->left -= *ret;
    return 0;
}

int dc_table_read_head(const char *key, const void *data, size_t len, struct dc_table_head *ret,
                       struct dc_err *err)
{
    struct memory_input m = {.at = data, .left = len};
    const struct dc_table_input input = {.read = read_memory, .arg = &m, .key = key};
    DC_AUTO(dc_table_reader_close_at) struct dc_table_reader *r = NULL;

    return dc_table_reader_open(&input, ret, &r, err);
}
