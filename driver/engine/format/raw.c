// SPDX-License-Identifier: Apache-2.0
/*
 * format/raw.c - regroups the data of a raw image into whole blocks.
 *
 * If the caller's buffers may be kept and the upstream stage can keep them, they are just
 * passed through. The first block is assembled here even then, because the peeked header
 * arrives as a separate short span.
 */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/error_advice.h"
#include "base/num.h"
#include "decant/cleanup.h"
#include "format/format.h"
#include "format/image_format.h"

/* Spans must be multiples of this size, or all later blocks would be misaligned. */
enum { GRAIN = 4096 };

struct format_raw {
    struct dc_stage st;
    uint64_t pos;        /* Next offset to deliver. */
    char *carry;         /* An incomplete block, saved when a pull had to wait. */
    size_t carried;      /* Bytes in `carry`. */
    size_t block, grain; /* Capacity of `carry`, and required alignment of spans. */
    bool begun; /* The first block has been delivered, so buffers may be passed through. */
    bool takes_offsets;   /* Buffers that are passed through keep upstream's offsets. */
    bool ended_unaligned; /* The last span was unaligned, so no more data may follow. */
};

/*
 * Pulls until `to` holds `want` bytes. Also returns DC_PULL_SPAN at the end of the source, or
 * with `*hole` set and `to` untouched if an aligned hole comes first.
 */
static enum dc_pull raw_gather(struct format_raw *f, char *to, size_t want, size_t *have,
                               uint64_t *hole, struct dc_err *err)
{
    while (*have < want) {
        struct dc_span piece = {
            .buf = to + *have, .cap = want - *have, .whole_holes = *have == 0};
        enum dc_pull got = dc_stage_pull(f->st.up, &piece, err);

        if (got == DC_PULL_END)
            break;
        if (got != DC_PULL_SPAN)
            return got;
        if (piece.kind == DC_SPAN_ZERO && *have == 0 && piece.len % f->grain == 0) {
            *hole = piece.len;
            break;
        }
        if (piece.kind == DC_SPAN_ZERO) {
            assert(piece.len <= piece.cap); /* Only aligned holes can exceed the buffer. */
            memset(piece.buf, 0, (size_t)piece.len);
        }
        *have += (size_t)piece.len;
    }
    return DC_PULL_SPAN;
}

/* Completes the block in `f->carry` and copies it out once, however many pulls that takes. */
static enum dc_pull complete_saved_block(struct format_raw *f, char *to, size_t want,
                                         size_t *have, struct dc_err *err)
{
    uint64_t hole = 0; /* Stays 0, because the block already has data. */
    enum dc_pull got = raw_gather(f, f->carry, want, &f->carried, &hole, err);

    if (got != DC_PULL_SPAN)
        return got;
    memcpy(to, f->carry, f->carried);
    *have = f->carried;
    f->carried = 0;
    return DC_PULL_SPAN;
}

/* Assembles one block in the caller's buffer, without keeping the buffer. */
static enum dc_pull assemble_block(struct format_raw *f, struct dc_span *span,
                                   struct dc_err *err)
{
    size_t want = DC_MIN(span->cap, f->block), have = 0;
    uint64_t hole = 0;
    enum dc_pull got;

    assert(f->carried <= want); /* The caller must always use the same buffer size. */
    if (f->carried > 0) {
        got = complete_saved_block(f, span->buf, want, &have, err);
    } else {
        got = raw_gather(f, span->buf, want, &have, &hole, err);
        if (got == DC_PULL_WAIT) {
            memcpy(f->carry, span->buf, have);
            f->carried = have;
        }
    }
    if (got != DC_PULL_SPAN)
        return got;
    if (have == 0 && hole == 0)
        return DC_PULL_END;
    span->kind = hole > 0 ? DC_SPAN_ZERO : DC_SPAN_DATA;
    span->off = f->pos;
    span->len = hole > 0 ? hole : have;
    return DC_PULL_SPAN;
}

/* Passes the caller's buffer upstream, which may return an earlier one instead. */
static enum dc_pull raw_pass_buffer(struct format_raw *f, struct dc_span *span,
                                    struct dc_err *err)
{
    assert(span->cap <= f->block);
    span->whole_holes = true;
    enum dc_pull got = dc_stage_pull(f->st.up, span, err);

    if (got != DC_PULL_SPAN)
        return got;
    if (f->ended_unaligned) {
        (void)dc_fail(err, DC_INTERNAL, 0,
                      "%s sent more data after an unaligned range that ends at byte %" PRIu64,
                      f->st.up->ops->name, f->pos);
        return DC_PULL_FAIL;
    }
    f->ended_unaligned = span->len % f->grain != 0;
    if (f->takes_offsets)
        f->pos = span->off;
    span->off = f->pos;
    return DC_PULL_SPAN;
}

static enum dc_pull raw_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct format_raw *f = (struct format_raw *)st;
    enum dc_pull got = f->begun && span->keep && st->keeps > 0 ? raw_pass_buffer(f, span, err)
                                                               : assemble_block(f, span, err);

    if (got == DC_PULL_SPAN) {
        f->pos += span->len;
        f->begun = true;
    }
    return got;
}

static int raw_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct format_raw *f = (struct format_raw *)st;

    if (dc_stage_seek(st->up, off, len, err) != 0)
        return -1;
    f->pos = off;
    f->carried = 0;
    f->begun = true; /* The peeked header is not replayed after a seek. */
    f->ended_unaligned = false;
    return 0;
}

static void raw_close(struct dc_stage *st)
{
    struct format_raw *f = (struct format_raw *)st;

    free(f->carry);
    free(f);
}

static const struct dc_stage_ops raw_ops = {
    .name = "raw",
    .pull = raw_pull,
    .seek = raw_seek,
    .close = raw_close,
};

int dc_format_raw_open(struct dc_stage *up, size_t block_bytes, struct dc_stage **ret,
                       struct dc_err *err)
{
    dc_autofree struct format_raw *f = calloc(1, sizeof *f);

    if (!f)
        return dc_fail(err, DC_NO_MEMORY, 0, "raw format");
    *f = (struct format_raw){.st = {.ops = &raw_ops, .up = up, .keeps = up->keeps},
                             .block = block_bytes,
                             .grain = DC_MIN((size_t)GRAIN, block_bytes)};
    f->carry = malloc(block_bytes);
    if (!f->carry)
        return dc_fail(err, DC_NO_MEMORY, 0, "raw format");
    *ret = &dc_steal(f)->st;
    return 0;
}

void dc_format_raw_set_start(struct dc_stage *st, uint64_t off)
{
    assert(st->ops == &raw_ops && st->calls == 0);
    ((struct format_raw *)st)->pos = off;
}

void dc_format_raw_take_offsets(struct dc_stage *st)
{
    assert(st->ops == &raw_ops);
    ((struct format_raw *)st)->takes_offsets = true;
}

/* --- The end of a raw image --- */

/*
 * If the size of the source is known, the last span is checked for a footer, otherwise every
 * span. It counts as a footer if the size in it matches the bytes before it. If more data
 * follows, the removed bytes were part of a raw image and cannot be restored, so the image is
 * refused.
 */

enum { FOOTER_BYTES = DC_IMAGE_TAIL_BYTES };

struct raw_end {
    struct dc_stage st;
    uint64_t total;
    enum dc_raw_footer footer;
    bool found;
    uint64_t padding;           /* Bytes between the disk's end and the footer. */
    uint8_t tail[FOOTER_BYTES]; /* The last bytes seen. */
    uint64_t passed, end;       /* Bytes seen since the last seek, and their end offset. */
    /* A buffer that held only the footer. It is reused for the final pull. */
    void *idle;
    size_t idle_cap;
};

/*
 * Returns true if the span ends with a VHD footer. A footer after padding counts only at the
 * end of the file, which is known from the size or from an unaligned span.
 */
static bool is_footer(struct raw_end *f, const struct dc_span *span)
{
    uint64_t end = span->off + span->len;

    return f->footer != DC_FOOTER_NONE && span->kind == DC_SPAN_DATA &&
           span->len >= FOOTER_BYTES && (f->total == 0 || end == f->total) &&
           dc_vhd_is_footer((const char *)span->buf + span->len - FOOTER_BYTES,
                            end - FOOTER_BYTES, &f->padding) &&
           (f->padding == 0 || f->total > 0 || span->len % GRAIN != 0);
}

/* Checks that no data follows the VHD footer. */
static enum dc_pull pull_end(struct raw_end *f, struct dc_span *span, struct dc_err *err)
{
    struct dc_span borrowed = *span;

    if (f->idle) {
        borrowed.buf = f->idle;
        borrowed.cap = f->idle_cap;
    }
    enum dc_pull got = dc_stage_pull(f->st.up, &borrowed, err);
    if (got == DC_PULL_SPAN) {
        (void)dc_fail(
            err, DC_UNSUPPORTED, 0,
            "the source is a fixed VHD image up to byte %" PRIu64
            ", and more data follows; to read it as a raw image, use " DC_OPTION_OR_FIELD(
                "--format raw", "a source that serves ranges"),
            borrowed.off);
        return DC_PULL_FAIL;
    }
    if (got == DC_PULL_WAIT && f->idle)
        f->idle = borrowed.buf; /* NULL if upstream kept the buffer. */
    else if (got == DC_PULL_WAIT)
        span->buf = borrowed.buf;
    return got;
}

static void keep_tail(struct raw_end *f, const struct dc_span *span)
{
    size_t n = (size_t)DC_MIN(span->len, (uint64_t)FOOTER_BYTES), old = FOOTER_BYTES - n;

    memmove(f->tail, f->tail + n, old);
    if (span->kind == DC_SPAN_DATA)
        memcpy(f->tail + old, (const char *)span->buf + span->len - n, n);
    else
        memset(f->tail + old, 0, n);
    f->passed += span->len;
    f->end = span->off + span->len;
}

/*
 * Checks the file's last bytes. If the size is known, that happens with the last span, because
 * the caller will not pull again.
 */
static int check_tail(struct raw_end *f, enum dc_pull got, const struct dc_span *span,
                      struct dc_err *err)
{
    if (got == DC_PULL_SPAN)
        keep_tail(f, span);
    bool last = f->total > 0 ? got == DC_PULL_SPAN && f->end == f->total : got == DC_PULL_END;

    return last && f->passed >= FOOTER_BYTES ? dc_trailer_check(f->tail, f->end, err) : 0;
}

static enum dc_pull footer_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct raw_end *f = (struct raw_end *)st;
    const struct dc_span borrowed = *span;

    if (f->found)
        return pull_end(f, span, err);
    enum dc_pull got = dc_stage_pull(st->up, span, err);
    bool footer = got == DC_PULL_SPAN && is_footer(f, span);
    if (!footer && check_tail(f, got, span, err) != 0) {
        /* Restore the caller's buffer. The kept ones will get no more data. */
        *span = borrowed;
        return DC_PULL_FAIL;
    }
    if (got == DC_PULL_END && f->footer == DC_FOOTER_REQUIRED) {
        (void)dc_fail(err, DC_BAD_INPUT, 0,
                      "the source is raw, expected vhd as requested: it has no VHD footer");
        return DC_PULL_FAIL;
    }
    if (!footer)
        return got;
    f->found = true;
    span->len -= FOOTER_BYTES;
    if (span->len > 0)
        return got;
    if (span->buf == borrowed.buf)
        return pull_end(f, span, err);
    f->idle = span->buf; /* Upstream returned an older buffer and kept the caller's. */
    f->idle_cap = span->cap;
    got = pull_end(f, span, err);
    if (got == DC_PULL_WAIT)
        span->buf = NULL;
    return got;
}

static int footer_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct raw_end *f = (struct raw_end *)st;

    f->found = false;
    f->idle = NULL;
    f->passed = 0;
    return dc_stage_seek(st->up, off, len, err);
}

static void footer_close(struct dc_stage *st)
{
    free(st);
}

static const struct dc_stage_ops footer_ops = {
    .name = "raw end",
    .pull = footer_pull,
    .seek = footer_seek,
    .close = footer_close,
};

int dc_raw_footer_check_open(struct dc_stage *up, uint64_t total, enum dc_raw_footer footer,
                             struct dc_stage **ret, struct dc_err *err)
{
    struct raw_end *f = calloc(1, sizeof *f);

    if (!f)
        return dc_fail(err, DC_NO_MEMORY, 0, "end of a raw image");
    f->st = (struct dc_stage){.ops = &footer_ops, .up = up, .keeps = up->keeps};
    f->total = total;
    f->footer = footer;
    *ret = &f->st;
    return 0;
}

bool dc_raw_found_vhd_footer(const struct dc_stage *st, uint64_t *ret_padding)
{
    const struct raw_end *f = (const struct raw_end *)st;

    if (f->found)
        *ret_padding = f->padding;
    return f->found;
}
