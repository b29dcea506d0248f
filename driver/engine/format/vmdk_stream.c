// SPDX-License-Identifier: Apache-2.0
/*
 * format/vmdk_stream.c - reads a stream-optimized VMDK image sequentially, in three phases:
 *
 *   FRONT    skip the header, the descriptor and any leading tables
 *   GRAINS   read markers, each followed by a grain or a table
 *   REST     read whatever follows the end marker or the last grain
 *
 * QEMU writes no end marker, so a file truncated after a grain looks complete. However, QEMU
 * writes the tables first. Hashes of the offsets in them are summed, and each grain's hash is
 * subtracted. A final sum of 0 means that no grain is missing.
 */
#include "format/vmdk.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decode/block_decoder.h"

enum { IN_BYTES = 256 * 1024 }; /* Minimum size of the input buffer. */

struct vmdk_stream {
    struct dc_stage st;
    struct dc_vmdk_header h;
    uint32_t block;
    char *advice;
    struct dc_block_decoder *decoder;
    enum { STREAM_FRONT, STREAM_GRAINS, STREAM_REST } phase;

    uint8_t *in; /* Input buffer. Holds `have` unread bytes, starting at file offset `pos`. */
    size_t have, room, used;
    uint64_t pos;
    uint64_t tables; /* File offset of the grain tables. */
    /* Hash sum of the grain offsets in the tables, minus those of the grains read. */
    uint64_t missing;

    bool closed;   /* A grain directory or footer has been seen since the last grain. */
    uint64_t skip; /* Bytes of table data or padding left to skip. */
    /* The next grain's marker. `bytes` is 0 until it has been read. */
    struct dc_vmdk_marker grain;
    uint64_t next; /* Disk bytes delivered so far. */
    uint8_t *out;  /* Allocated on demand for grains larger than the caller's buffer. */
    uint64_t held; /* Bytes of `out` not yet delivered. */
};

/* --- The input buffer --- */

static void consume_input(struct vmdk_stream *s, size_t n)
{
    s->used += n;
    s->have -= n;
    s->pos += n;
}

static const uint8_t *get_input(const struct vmdk_stream *s)
{
    return s->in + s->used;
}

/*
 * Reads until `len` bytes, at most `s->room`, are buffered. Returns DC_PULL_END if the file
 * ends first.
 */
static enum dc_pull fill_input(struct vmdk_stream *s, size_t len, struct dc_err *err)
{
    if (s->have >= len)
        return DC_PULL_SPAN;
    memmove(s->in, get_input(s), s->have);
    s->used = 0;
    while (s->have < len) {
        struct dc_span piece = {.buf = s->in + s->have, .cap = s->room - s->have};
        enum dc_pull got = dc_stage_pull(s->st.up, &piece, err);

        if (got != DC_PULL_SPAN)
            return got;
        assert(piece.len <= piece.cap); /* Without `whole_holes`, a hole fits the buffer. */
        if (piece.kind == DC_SPAN_ZERO)
            memset(piece.buf, 0, (size_t)piece.len);
        s->have += (size_t)piece.len;
    }
    return DC_PULL_SPAN;
}

/* Buffers at least one byte, and sets `*ret` to the number available, up to `len`. */
static enum dc_pull peek_input(struct vmdk_stream *s, uint64_t len, size_t *ret,
                               struct dc_err *err)
{
    enum dc_pull got = fill_input(s, 1, err);

    *ret = (size_t)DC_MIN(len, (uint64_t)s->have);
    return got;
}

static enum dc_pull fail_truncated(const struct vmdk_stream *s, struct dc_err *err)
{
    (void)dc_fail(err, DC_CORRUPT, 0,
                  "the VMDK image ends at byte %" PRIu64
                  ", before its last grain; fetch the image "
                  "again",
                  s->pos + s->have);
    return DC_PULL_FAIL;
}

/* --- The header and leading tables --- */

/* Hashes a sector number for an order-independent sum. Uses the MurmurHash3 finalizer. */
static uint64_t hash_sector_number(uint64_t sector)
{
    uint64_t n = sector * 0x9e3779b97f4a7c15ull + 1;

    n = (n ^ n >> 33) * 0xff51afd7ed558ccdull;
    n = (n ^ n >> 33) * 0xc4ceb9fe1a85ec53ull;
    return n ^ n >> 33;
}

static uint64_t get_metadata_end(const struct vmdk_stream *s)
{
    return DC_MAX(s->h.data_off, s->h.head_end);
}

static enum dc_pull read_leading_metadata(struct vmdk_stream *s, struct dc_err *err)
{
    while (s->pos < get_metadata_end(s)) {
        size_t n = 0;
        /* Skip to the tables, which are sector-aligned, then read 4-byte entries. */
        enum dc_pull got =
            s->pos < s->tables
                ? peek_input(s, DC_MIN(s->tables, get_metadata_end(s)) - s->pos, &n, err)
                : fill_input(s, 4, err);

        if (got != DC_PULL_SPAN)
            return got == DC_PULL_END ? fail_truncated(s, err) : got;
        if (s->pos >= s->tables) {
            uint32_t sector = dc_le32(get_input(s));

            s->missing += sector > 1 ? hash_sector_number(sector) : 0;
            n = 4;
        }
        consume_input(s, n);
    }
    s->phase = STREAM_GRAINS;
    return DC_PULL_SPAN;
}

/* --- Grains --- */

static int check_order(const struct vmdk_stream *s, struct dc_err *err)
{
    if (s->grain.guest >= s->next)
        return 0;
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the grains of the VMDK image are out of order (disk offset %" PRIu64
                   " comes after %" PRIu64 "), so it cannot be read as a stream; %s",
                   s->grain.guest, s->next, s->advice);
}

/* Skips the tables and padding between grains. */
static enum dc_pull skip_input(struct vmdk_stream *s, struct dc_err *err)
{
    while (s->skip > 0) {
        size_t n = 0;
        enum dc_pull got = peek_input(s, s->skip, &n, err);

        if (got != DC_PULL_SPAN)
            return got;
        consume_input(s, n);
        s->skip -= n;
    }
    return DC_PULL_SPAN;
}

/* Handles a file that ends without an end marker, and fails unless all grains were seen. */
static enum dc_pull handle_eof(struct vmdk_stream *s, struct dc_err *err)
{
    if (s->have > 0 || s->h.dir_off == DC_VMDK_DIR_IN_END || s->missing != 0)
        return fail_truncated(s, err);
    s->phase = STREAM_REST;
    return DC_PULL_END;
}

/*
 * Accepts an end marker only if the image is complete. The marker is just a sector of zeros,
 * which damage or an unfinished download can also produce.
 */
static enum dc_pull handle_end_marker(struct vmdk_stream *s, struct dc_err *err)
{
    bool tables_known = s->h.dir_off != DC_VMDK_DIR_IN_END;
    bool complete = s->h.dir_off < get_metadata_end(s) ? s->missing == 0
                                                       : tables_known && s->pos > s->h.dir_off;

    if (s->closed || complete || s->h.virtual_bytes == 0) {
        s->phase = STREAM_REST;
        return DC_PULL_END;
    }
    (void)dc_fail(err, DC_CORRUPT, 0,
                  "the VMDK image has zeros at byte %" PRIu64
                  ", where a grain or its tables should follow; "
                  "fetch the image again",
                  s->pos);
    return DC_PULL_FAIL;
}

/* Reads up to the next grain's marker. Returns DC_PULL_END if there are no more grains. */
static enum dc_pull next_grain(struct vmdk_stream *s, struct dc_err *err)
{
    while (s->grain.bytes == 0) {
        struct dc_vmdk_marker m = {0};
        enum dc_pull got = skip_input(s, err);

        if (got == DC_PULL_SPAN)
            got = fill_input(s, DC_VMDK_SECTOR, err);
        if (got == DC_PULL_END)
            return handle_eof(s, err);
        if (got != DC_PULL_SPAN)
            return got;
        if (dc_vmdk_marker(&s->h, get_input(s), s->pos, &m, err) != 0)
            return DC_PULL_FAIL;
        if (m.kind == DC_VMDK_MARK_END)
            return handle_end_marker(s, err);
        s->closed = m.kind == DC_VMDK_MARK_DIR || m.kind == DC_VMDK_MARK_FOOTER ||
                    (s->closed && m.kind != DC_VMDK_MARK_GRAIN);
        if (m.kind == DC_VMDK_MARK_GRAIN) {
            s->grain = m;
            return check_order(s, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
        }
        s->skip = DC_VMDK_SECTOR + m.bytes;
    }
    return DC_PULL_SPAN;
}

/*
 * Decompresses the buffered grain. `out` must hold a whole grain, even if the disk ends after
 * `len` bytes.
 */
static int unpack_grain(struct vmdk_stream *s, void *out, uint64_t len, struct dc_err *err)
{
    uint64_t bytes = DC_VMDK_GRAIN_HEAD + s->grain.bytes;

    if (dc_block_decoder_run(s->decoder, get_input(s) + DC_VMDK_GRAIN_HEAD,
                             (size_t)s->grain.bytes, out, (size_t)len, (size_t)s->h.grain_bytes,
                             err) != 0)
        return dc_wrap(err, "grain for disk offset %" PRIu64 ", at file offset %" PRIu64,
                       s->next, s->pos);
    s->missing -= hash_sector_number(s->pos / DC_VMDK_SECTOR);
    s->skip = dc_align_up(bytes, DC_VMDK_SECTOR) - bytes;
    consume_input(s, (size_t)bytes);
    s->grain.bytes = 0;
    return 0;
}

static void emit_zeros(struct vmdk_stream *s, struct dc_span *span, uint64_t to)
{
    span->kind = DC_SPAN_ZERO;
    span->off = s->next;
    span->len = to - s->next;
    s->next = to;
}

/* --- Filling the caller's buffer with consecutive grains --- */

/* Delivers the next part of a grain that is larger than the caller's buffer. */
static void deliver_buffered_grain(struct vmdk_stream *s, struct dc_span *span)
{
    uint64_t room = dc_align_down(span->cap, s->block), len = DC_MIN(s->held, room);

    memcpy(span->buf, s->out + s->next % s->h.grain_bytes, (size_t)len);
    span->kind = DC_SPAN_DATA;
    span->off = s->next;
    span->len = len;
    s->next += len;
    s->held -= len;
}

/*
 * Appends the next grain to the `*len` bytes in the span. Returns DC_PULL_END if there is none,
 * or if it is not adjacent or does not fit.
 */
static enum dc_pull add_grain(struct vmdk_stream *s, struct dc_span *span, uint64_t *len,
                              struct dc_err *err)
{
    enum dc_pull got = next_grain(s, err);

    if (got != DC_PULL_SPAN)
        return got;
    if (s->grain.guest > s->next || (*len > 0 && span->cap - *len < s->h.grain_bytes))
        return DC_PULL_END;
    got = fill_input(s, DC_VMDK_GRAIN_HEAD + (size_t)s->grain.bytes, err);
    if (got != DC_PULL_SPAN)
        return got == DC_PULL_END ? fail_truncated(s, err) : got;
    uint64_t left = s->h.virtual_bytes - s->next, n = DC_MIN(left, s->h.grain_bytes);
    bool fits = span->cap >= s->h.grain_bytes;
    if (!fits && !s->out)
        s->out = malloc((size_t)s->h.grain_bytes);
    if (!fits && !s->out) {
        (void)dc_fail(err, DC_NO_MEMORY, 0, "grains of a streamed VMDK image");
        return DC_PULL_FAIL;
    }
    if (unpack_grain(s, fits ? (uint8_t *)span->buf + *len : s->out, n, err) != 0)
        return DC_PULL_FAIL;
    if (!fits) {
        s->held = n;
        return DC_PULL_END;
    }
    *len += n;
    s->next += n;
    return DC_PULL_SPAN;
}

static enum dc_pull grains_pull(struct vmdk_stream *s, struct dc_span *span, struct dc_err *err)
{
    uint64_t from = s->next, len = 0;
    enum dc_pull got = DC_PULL_SPAN;

    while (got == DC_PULL_SPAN && s->held == 0)
        got = add_grain(s, span, &len, err);
    if (got == DC_PULL_FAIL || (got == DC_PULL_WAIT && len == 0))
        return got;
    if (len > 0) {
        span->kind = DC_SPAN_DATA;
        span->off = from;
        span->len = len;
    } else if (s->held > 0) {
        deliver_buffered_grain(s, span);
    } else if (s->phase == STREAM_GRAINS) {
        emit_zeros(s, span, s->grain.guest);
    } else {
        return DC_PULL_END;
    }
    return DC_PULL_SPAN;
}

/* --- Trailing data --- */

static enum dc_pull drain_input(struct vmdk_stream *s, struct dc_err *err)
{
    enum dc_pull got;

    do {
        consume_input(s, s->have);
        got = fill_input(s, 1, err);
    } while (got == DC_PULL_SPAN);
    return got;
}

/* --- The stage --- */

static enum dc_pull stream_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct vmdk_stream *s = (struct vmdk_stream *)st;
    enum dc_pull got = DC_PULL_END;

    if (s->phase == STREAM_FRONT) {
        got = read_leading_metadata(s, err);
        if (got != DC_PULL_SPAN)
            return got;
    }
    if (s->phase == STREAM_GRAINS) {
        got = grains_pull(s, span, err);
        if (got != DC_PULL_END)
            return got;
    }
    got = drain_input(s, err);
    if (got != DC_PULL_END || s->next == s->h.virtual_bytes)
        return got;
    emit_zeros(s, span, s->h.virtual_bytes);
    return DC_PULL_SPAN;
}

static void stream_close(struct dc_stage *st)
{
    struct vmdk_stream *s = (struct vmdk_stream *)st;

    dc_block_decoder_free(s->decoder);
    free(s->advice);
    free(s->in);
    free(s->out);
    free(s);
}

static const struct dc_stage_ops stream_ops = {
    .name = "vmdk",
    .pull = stream_pull,
    .close = stream_close,
};

int vmdk_stream_open(struct dc_stage *up, const struct dc_vmdk_header *h,
                     const struct vmdk_stream_options *options, struct dc_stage **ret,
                     struct dc_err *err)
{
    uint64_t room = 2 * h->grain_bytes + DC_VMDK_SECTOR, tables = UINT64_MAX;

    assert(dc_vmdk_is_compressed(h));
    if (h->grain_bytes < options->block)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the VMDK image has grains of %" PRIu64
                       " bytes, and the target has blocks of %" PRIu32
                       ", so it cannot be read as a stream; %s",
                       h->grain_bytes, options->block, options->advice);
    if (h->dir_off != DC_VMDK_DIR_IN_END)
        tables = dc_align_up(h->dir_off + 4 * dc_vmdk_count_tables(h), DC_VMDK_SECTOR);
    struct vmdk_stream *s = calloc(1, sizeof *s);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "streamed VMDK image");
    *s = (struct vmdk_stream){.st = {.ops = &stream_ops, .up = up},
                              .h = *h,
                              .block = options->block,
                              .tables = tables,
                              .room = (size_t)DC_MAX(room, (uint64_t)IN_BYTES)};
    s->in = malloc(s->room);
    s->advice = strdup(options->advice);
    if (!s->in || !s->advice) {
        stream_close(&s->st);
        return dc_fail(err, DC_NO_MEMORY, 0, "streamed VMDK image");
    }
    if (dc_block_decoder_new(DC_BLOCK_ZLIB, &s->decoder, err) != 0) {
        stream_close(&s->st);
        return -1;
    }
    *ret = &s->st;
    return 0;
}
