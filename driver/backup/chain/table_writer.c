// SPDX-License-Identifier: Apache-2.0
/* chain/table_writer.c - compresses the entries of a backup's table into pages. */
#include "chain/table_writer.h"

#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "decant/cleanup.h"

struct dc_table_writer {
    struct dc_table_output output;
    ZSTD_CCtx *zstd;
    struct dc_digest *files_digest;
    bool has_too_many_files;
    uint64_t archive_at;             /* The offset of the next entry in the archive. */
    struct dc_buf page, frame;       /* The current page, and its compressed form. */
    struct dc_buf directory, blocks; /* The uncompressed `pages` and `blocks` sections. */
};

static int fail_memory(struct dc_err *err)
{
    return dc_fail(err, DC_NO_MEMORY, 0, "table of files");
}

int dc_table_writer_new(const struct dc_table_output *output, struct dc_table_writer **ret,
                        struct dc_err *err)
{
    DC_AUTO(dc_table_writer_free_at) struct dc_table_writer *w = calloc(1, sizeof *w);

    if (w)
        w->zstd = ZSTD_createCCtx();
    if (!w || !w->zstd || ZSTD_isError(ZSTD_CCtx_setParameter(w->zstd, ZSTD_c_checksumFlag, 1)))
        return fail_memory(err);
    w->output = *output;
    w->page = w->frame = w->directory = w->blocks = DC_BUF(2 * DC_TABLE_PAGES_MAX);
    if (dc_digest_new("sha256", &w->files_digest, err) != 0)
        return -1;
    *ret = dc_steal(w);
    return 0;
}

void dc_table_writer_free_at(struct dc_table_writer **w)
{
    if (!*w)
        return;
    (void)ZSTD_freeCCtx((*w)->zstd);
    dc_digest_free((*w)->files_digest);
    dc_buf_free(&(*w)->page);
    dc_buf_free(&(*w)->frame);
    dc_buf_free(&(*w)->directory);
    dc_buf_free(&(*w)->blocks);
    free(dc_steal(*w));
}

/* Sets w->frame to one frame with `plain`, or to nothing if that is empty. */
static int compress_frame(struct dc_table_writer *w, const struct dc_buf *plain,
                          char ret_sha256[DC_SHA256_HEX], struct dc_err *err)
{
    const size_t cap = ZSTD_compressBound(plain->len);
    dc_autofree char *frame = malloc(cap);

    if (!frame || plain->failed)
        return fail_memory(err);
    const size_t len =
        plain->len > 0 ? ZSTD_compress2(w->zstd, frame, cap, plain->data, plain->len) : 0;
    dc_buf_reset(&w->frame);
    if (ZSTD_isError(len) || !dc_buf_add(&w->frame, frame, len))
        return fail_memory(err);
    return dc_sha256_hex(frame, len, ret_sha256, err);
}

static int end_page(struct dc_table_writer *w, struct dc_err *err)
{
    char sha256[DC_SHA256_HEX];

    if (compress_frame(w, &w->page, sha256, err) != 0)
        return -1;
    dc_buf_reset(&w->page);
    dc_table_add_number(&w->directory, w->frame.len);
    (void)dc_buf_add(&w->directory, sha256, DC_SHA256_HEX - 1);
    if (w->directory.len > DC_TABLE_PAGES_MAX ||
        dc_digest_bytes(w->files_digest) + w->frame.len > w->output.max_bytes) {
        w->has_too_many_files = true;
        dc_buf_free(&w->directory);
        return 0;
    }
    if (dc_digest_add(w->files_digest, w->frame.data, w->frame.len, err) != 0)
        return -1;
    return w->output.add_page(w->output.arg, w->frame.data, w->frame.len, err);
}

int dc_table_writer_add_entry(struct dc_table_writer *w, const struct dc_table_entry *e,
                              struct dc_err *err)
{
    if (w->has_too_many_files)
        return 0;
    if (w->page.len == 0) {
        (void)dc_buf_add(&w->directory, e->path, strlen(e->path) + 1);
        dc_table_add_number(&w->directory, w->archive_at);
    }
    dc_table_add_entry(&w->page, e);
    w->archive_at += e->archive_bytes;
    if (w->page.failed)
        return fail_memory(err);
    return w->page.len < DC_TABLE_PAGE ? 0 : end_page(w, err);
}

void dc_table_writer_add_block(struct dc_table_writer *w, uint64_t len)
{
    dc_table_add_number(&w->blocks, len);
}

static int add_section(struct dc_table_writer *w, const struct dc_buf *plain,
                       enum dc_table_section section, struct dc_table_head *head,
                       struct dc_buf *tail, struct dc_err *err)
{
    if (compress_frame(w, plain, head->sections[section].sha256, err) != 0)
        return -1;
    head->sections[section].len = w->frame.len;
    return dc_buf_add(tail, w->frame.data, w->frame.len) ? 0 : fail_memory(err);
}

int dc_table_writer_finish(struct dc_table_writer *w, struct dc_table_head *head,
                           struct dc_buf *ret_tail, struct dc_err *err)
{
    uint8_t sha256[DC_SHA256_BYTES];

    if ((w->page.len > 0 && end_page(w, err) != 0) ||
        (w->has_too_many_files &&
         dc_sha256_finish_and_reset(w->files_digest, sha256, err) != 0))
        return -1;
    head->sections[DC_TABLE_FILES].len = dc_digest_bytes(w->files_digest);
    if (dc_sha256_finish_and_reset(w->files_digest, sha256, err) != 0)
        return -1;
    dc_sha256_to_hex(sha256, head->sections[DC_TABLE_FILES].sha256);
    if (add_section(w, &w->directory, DC_TABLE_PAGES, head, ret_tail, err) != 0)
        return -1;
    return add_section(w, &w->blocks, DC_TABLE_BLOCKS, head, ret_tail, err);
}
