// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/member_content.c - reads the content of one archive member, including its holes.
 *
 * A deflated zip member is wrapped in a gzip header and trailer, so that the gzip decoder can
 * read it.
 */
#include "wrapper/member_content.h"

#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "source/source.h"

/*
 * Sizes of a minimal gzip header, and of the trailer with the CRC-32 and length (RFC 1952,
 * section 2.3).
 */
enum { GZIP_HEAD = 10, GZIP_TAIL = 8 };

bool content_is_passthrough(const struct wrapper_content *c)
{
    return !c->reader && !c->disk->deflated && c->disk->sparse.kind == DC_TAR_DENSE;
}

/* Converts an offset in the unpacked member to an offset in its stored data. */
static uint64_t count_stored_before(const struct dc_archive_member *disk, uint64_t pos)
{
    uint64_t sum = 0;

    if (disk->deflated)
        return pos == 0 ? 0 : disk->stored;
    if (disk->sparse.kind == DC_TAR_DENSE)
        return pos;
    for (size_t i = 0; i < disk->sparse.n && disk->sparse.data[i].off < pos; i++)
        sum += DC_MIN(disk->sparse.data[i].len, pos - disk->sparse.data[i].off);
    return sum;
}

void content_begin(struct wrapper_content *c)
{
    c->pos = 0;
    c->end = c->disk->bytes;
    c->extent = 0;
    reader_skip(c->reader, c->disk->off - c->reader->at);
}

int content_seek(struct wrapper_content *c, uint64_t off, uint64_t len, struct dc_err *err)
{
    const struct dc_archive_member *disk = c->disk;

    if (off > disk->bytes)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "seek to %" PRIu64 " past the end of %.200s at %" PRIu64, off,
                       disk->name, disk->bytes);
    c->pos = off;
    c->end = off + DC_MIN(len, disk->bytes - off);
    c->extent = 0;
    c->empty = c->pos == c->end;
    uint64_t from = count_stored_before(disk, off), to = count_stored_before(disk, c->end);
    /*
     * Seek even if the range is only a hole, because seeking also releases the buffers that
     * upstream keeps.
     */
    return dc_stage_seek(c->up, disk->off + from, DC_MAX(to - from, 1), err);
}

static enum dc_pull fail_truncated(const struct wrapper_content *c, struct dc_err *err)
{
    (void)dc_fail(err, DC_CORRUPT, 0,
                  "the archive ends inside %.200s: only %" PRIu64 " bytes of it were read",
                  c->disk->name, c->pos);
    return DC_PULL_FAIL;
}

/*
 * Copies the synthetic gzip header or trailer at `pos`. Returns the length, or 0 if `pos` is
 * within the deflate data.
 */
static size_t copy_gzip_framing(const struct dc_archive_member *disk, uint64_t pos, uint8_t *to,
                                size_t cap)
{
    uint32_t size = (uint32_t)disk->unpacked;
    const uint8_t frame[GZIP_HEAD + GZIP_TAIL] = {0x1f,
                                                  0x8b,
                                                  8,
                                                  [9] = 0xff,
                                                  [10] = (uint8_t)disk->crc,
                                                  [11] = (uint8_t)(disk->crc >> 8),
                                                  [12] = (uint8_t)(disk->crc >> 16),
                                                  [13] = (uint8_t)(disk->crc >> 24),
                                                  [14] = (uint8_t)size,
                                                  [15] = (uint8_t)(size >> 8),
                                                  [16] = (uint8_t)(size >> 16),
                                                  [17] = (uint8_t)(size >> 24)};
    uint64_t at = pos < GZIP_HEAD ? pos : pos - disk->stored, end = sizeof frame;

    if (pos >= GZIP_HEAD && pos < GZIP_HEAD + disk->stored)
        return 0;
    if (pos < GZIP_HEAD)
        end = GZIP_HEAD;
    size_t n = (size_t)DC_MIN(end - at, (uint64_t)cap);
    memcpy(to, frame + at, n);
    return n;
}

/* Reads up to `most` bytes as they are stored in the archive. */
static enum dc_pull read_stored(struct wrapper_content *c, struct dc_span *span, uint64_t most,
                                struct dc_err *err)
{
    struct dc_span piece = {.buf = span->buf, .cap = (size_t)DC_MIN(most, (uint64_t)span->cap)};
    const uint8_t *data = NULL;
    size_t len = 0;
    enum dc_pull got = c->reader ? reader_peek(c->reader, &data, &len, err)
                                 : dc_stage_pull(c->up, &piece, err);

    if (got == DC_PULL_SPAN && c->reader) {
        piece.kind = DC_SPAN_DATA;
        piece.len = DC_MIN(len, piece.cap);
        memcpy(piece.buf, data, (size_t)piece.len);
        reader_consume(c->reader, (size_t)piece.len);
    }
    span->kind = piece.kind;
    span->len = piece.len;
    return got == DC_PULL_END ? fail_truncated(c, err) : got;
}

static enum dc_pull pull_deflated(struct wrapper_content *c, struct dc_span *span,
                                  struct dc_err *err)
{
    size_t n = copy_gzip_framing(c->disk, c->pos, span->buf, span->cap);

    if (n == 0)
        return read_stored(c, span, GZIP_HEAD + c->disk->stored - c->pos, err);
    span->kind = DC_SPAN_DATA;
    span->len = n;
    return DC_PULL_SPAN;
}

static enum dc_pull pull_sparse(struct wrapper_content *c, struct dc_span *span,
                                struct dc_err *err)
{
    const struct dc_tar_sparse *map = &c->disk->sparse;

    while (c->extent < map->n && map->data[c->extent].off + map->data[c->extent].len <= c->pos)
        c->extent++;
    const struct dc_tar_extent *e = c->extent < map->n ? &map->data[c->extent] : NULL;
    if (e && e->off <= c->pos)
        return read_stored(c, span, DC_MIN(e->off + e->len, c->end) - c->pos, err);
    span->kind = DC_SPAN_ZERO;
    span->len =
        dc_source_zero_span_length(span, (e ? DC_MIN(e->off, c->end) : c->end) - c->pos);
    return DC_PULL_SPAN;
}

/*
 * Reads a zip member of unknown size. Returns DC_PULL_END once the size is known, and the
 * caller then finishes it like any other member.
 */
static enum dc_pull pull_unsized(struct wrapper_content *c, struct dc_span *span,
                                 struct dc_err *err)
{
    struct dc_archive_member *disk = c->disk;
    size_t len = 0;
    enum dc_pull got = zip_unsized_read(c->unsized, c->reader, span->buf, span->cap, &len, err);

    if (got == DC_PULL_SPAN) {
        span->kind = DC_SPAN_DATA;
        span->off = c->pos;
        span->len = len;
        c->pos += len;
    } else if (got == DC_PULL_END) {
        disk->unsized = false;
        disk->stored = c->unsized->stored;
        disk->unpacked = c->unsized->unpacked;
        disk->crc = c->unsized->crc;
        c->end = disk->bytes += disk->stored;
    }
    return got;
}

enum dc_pull content_pull(struct wrapper_content *c, struct dc_span *span, struct dc_err *err)
{
    enum dc_pull got;

    if (c->empty)
        return DC_PULL_END;
    if (c->disk->unsized && c->pos >= (c->disk->deflated ? GZIP_HEAD : 0)) {
        got = pull_unsized(c, span, err);
        if (got != DC_PULL_END)
            return got;
    }
    if (content_is_passthrough(c)) {
        got = dc_stage_pull(c->up, span, err);
        if (got == DC_PULL_END && c->pos < c->end)
            return fail_truncated(c, err);
    } else if (c->pos == c->end) {
        return DC_PULL_END;
    } else if (c->disk->deflated) {
        got = pull_deflated(c, span, err);
    } else if (c->disk->sparse.kind != DC_TAR_DENSE) {
        got = pull_sparse(c, span, err);
    } else {
        got = read_stored(c, span, c->end - c->pos, err);
    }
    if (got != DC_PULL_SPAN)
        return got;
    span->off = c->pos;
    c->pos += span->len;
    return got;
}
