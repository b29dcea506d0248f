// SPDX-License-Identifier: Apache-2.0
/*
 * filter/chunk_hashes.c - an XXH64 for each chunk of a file, and a stage that reads whole
 * chunks.
 */
#include "filter/chunk_hashes.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/system/memory.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#define CHUNK_MIN (64 * DC_KIB)

struct dc_chunk_hashes {
    struct dc_memory_charge memory;
    uint64_t file_bytes, chunk_bytes;
    XXH64_state_t partial; /* Hash state of the current chunk in dc_chunk_hashes_add(). */
    uint64_t hashes[];     /* 0 for chunks that have not been read. */
};

int dc_chunk_hashes_new(uint64_t file_bytes, uint64_t table_bytes,
                        struct dc_memory_account *account, struct dc_chunk_hashes **ret,
                        struct dc_err *err)
{
    struct dc_memory_charge memory = {.account = account};
    uint64_t chunk = CHUNK_MIN;

    while (file_bytes / chunk * sizeof(uint64_t) > DC_MAX(table_bytes, chunk))
        chunk *= 2;
    const size_t size = sizeof **ret + (size_t)(file_bytes / chunk + 1) * sizeof(uint64_t);
    if (dc_memory_grow(&memory, size + chunk, err) != 0)
        return -1;
    struct dc_chunk_hashes *h = calloc(1, size);
    if (!h) {
        dc_memory_release(&memory);
        return dc_fail(err, DC_NO_MEMORY, 0, "hashes of the source");
    }
    h->memory = memory;
    h->file_bytes = file_bytes;
    h->chunk_bytes = chunk;
    *ret = h;
    return 0;
}

void dc_chunk_hashes_free(struct dc_chunk_hashes *h)
{
    if (h)
        dc_memory_release(&h->memory);
    free(h);
}

static uint64_t get_chunk_end(const struct dc_chunk_hashes *h, uint64_t off)
{
    return DC_MIN(dc_align_up(off + 1, h->chunk_bytes), h->file_bytes);
}

static int fail_changed(uint64_t off, struct dc_err *err)
{
    return dc_fail(err, DC_CHANGED, 0,
                   "the source has changed: it returned different data near byte %" PRIu64
                   " when it was read again",
                   off);
}

static int check_chunk(struct dc_chunk_hashes *h, uint64_t off, uint64_t hash,
                       struct dc_err *err)
{
    uint64_t *known = &h->hashes[off / h->chunk_bytes];

    if (*known == 0)
        *known = hash | 1;
    return *known == (hash | 1) ? 0 : fail_changed(off, err);
}

int dc_chunk_hashes_add(struct dc_chunk_hashes *h, const struct dc_span *span,
                        struct dc_err *err)
{
    static const char zeros[4096];
    const uint64_t end = span->off + span->len;

    if (end > h->file_bytes)
        return fail_changed(h->file_bytes, err);
    for (uint64_t off = span->off, len; off < end; off += len) {
        const uint64_t chunk_end = get_chunk_end(h, off);
        const char *data =
            span->kind == DC_SPAN_ZERO ? zeros : (const char *)span->buf + (off - span->off);

        len = DC_MIN(DC_MIN(end, chunk_end) - off, (uint64_t)sizeof zeros);
        if (off % h->chunk_bytes == 0)
            (void)XXH64_reset(&h->partial, 0);
        (void)XXH64_update(&h->partial, data, (size_t)len);
        if (off + len == chunk_end && check_chunk(h, off, XXH64_digest(&h->partial), err) != 0)
            return -1;
    }
    return 0;
}

/* --- The stage --- */

struct filter_chunks {
    struct dc_stage st;
    struct dc_chunk_hashes *hashes;
    uint64_t pos, end;       /* Range left to deliver. */
    uint64_t up_pos, up_end; /* Range left to read from upstream. */
    uint64_t chunk_off;      /* `chunk` holds the file range [chunk_off, up_pos). */
    char chunk[];
};

/*
 * Reads and verifies the chunk that contains `f->pos`. Returns DC_PULL_SPAN when it is ready.
 */
static enum dc_pull read_chunk(struct filter_chunks *f, struct dc_err *err)
{
    const uint64_t off = dc_align_down(f->pos, f->hashes->chunk_bytes);
    const uint64_t end = get_chunk_end(f->hashes, off);

    if (f->chunk_off == off && f->up_pos == end)
        return DC_PULL_SPAN;
    if (f->up_pos == f->up_end || (f->chunk_off != off && f->up_pos != off)) {
        f->up_pos = off;
        f->up_end = get_chunk_end(f->hashes, f->end - 1);
        if (dc_stage_seek(f->st.up, off, f->up_end - off, err) != 0)
            return DC_PULL_FAIL;
    }
    f->chunk_off = off;
    while (f->up_pos < end) {
        struct dc_span piece = {.buf = f->chunk + (f->up_pos - off),
                                .cap = (size_t)(end - f->up_pos)};
        const enum dc_pull got = dc_stage_pull(f->st.up, &piece, err);

        if (got == DC_PULL_END)
            (void)fail_changed(f->up_pos, err);
        if (got != DC_PULL_SPAN)
            return got == DC_PULL_WAIT ? got : DC_PULL_FAIL;
        assert(piece.len <= piece.cap);
        if (piece.kind == DC_SPAN_ZERO)
            memset(piece.buf, 0, (size_t)piece.len);
        f->up_pos += piece.len;
    }
    const uint64_t hash = XXH64(f->chunk, (size_t)(end - off), 0);
    return check_chunk(f->hashes, off, hash, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
}

static enum dc_pull chunks_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct filter_chunks *f = (struct filter_chunks *)st;
    const enum dc_pull got = f->pos < f->end ? read_chunk(f, err) : DC_PULL_END;

    if (got != DC_PULL_SPAN)
        return got;
    span->kind = DC_SPAN_DATA;
    span->off = f->pos;
    span->len = DC_MIN(DC_MIN(f->up_pos, f->end) - f->pos, (uint64_t)span->cap);
    memcpy(span->buf, f->chunk + (f->pos - f->chunk_off), (size_t)span->len);
    f->pos += span->len;
    return DC_PULL_SPAN;
}

static int chunks_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct filter_chunks *f = (struct filter_chunks *)st;

    (void)err;
    f->pos = DC_MIN(off, f->hashes->file_bytes);
    f->end = f->pos + DC_MIN(len, f->hashes->file_bytes - f->pos);
    return 0;
}

static void chunks_close(struct dc_stage *st)
{
    free(st);
}

static const struct dc_stage_ops chunks_ops = {
    .name = "chunks",
    .pull = chunks_pull,
    .seek = chunks_seek,
    .close = chunks_close,
};

int dc_filter_chunks_open(struct dc_stage *up, struct dc_chunk_hashes *h, struct dc_stage **ret,
                          struct dc_err *err)
{
    struct filter_chunks *f = calloc(1, sizeof *f + (size_t)h->chunk_bytes);

    if (!f)
        return dc_fail(err, DC_NO_MEMORY, 0, "chunk of the source");
    f->st = (struct dc_stage){.ops = &chunks_ops, .up = up};
    f->hashes = h;
    f->end = h->file_bytes;
    *ret = &f->st;
    return 0;
}
