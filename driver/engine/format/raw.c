// SPDX-License-Identifier: Apache-2.0
/*
 * format/raw.c - a raw image: bytes in any pieces become whole blocks.
 *
 * Where the puller lets its buffers be kept and the stage above keeps some, that one fills them
 * and nothing is done here. The first block is gathered even then: a head that was looked at
 * before comes in a piece of its own.
 */
#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "format/format.h"

enum { GRAIN = 4096 }; /* bytes: what ends in between would upset all blocks behind it */

struct format_raw {
    struct dc_stage st;
    uint64_t pos;        /* bytes handed out                                               */
    char *carry;         /* a block begun in a pull that had to end with WAIT: the puller's */
    size_t carried;      /* buffer was only lent                                           */
    size_t block, grain; /* bytes at carry; and of which what passes is a multiple    */
    bool begun;          /* the first block is out: what comes now may be lent on     */
    bool crooked;        /* what came last was no multiple: nothing may follow        */
};

/*
 * Pull into `to` until `want` bytes are there. SPAN: they are, or the source has ended, or *hole
 * is set and `to` is untouched.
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
            assert(piece.len <= piece.cap); /* sources tell of holes in pieces of the buffer */
            memset(piece.buf, 0, (size_t)piece.len);
        }
        *have += (size_t)piece.len;
    }
    return DC_PULL_SPAN;
}

/* Go on with the block in carry, then hand it over: one copy, however many pulls it took. */
static enum dc_pull raw_from_carry(struct format_raw *f, char *to, size_t want, size_t *have,
                                   struct dc_err *err)
{
    uint64_t hole = 0; /* none: something has been gathered before */
    enum dc_pull got = raw_gather(f, f->carry, want, &f->carried, &hole, err);

    if (got != DC_PULL_SPAN)
        return got;
    memcpy(to, f->carry, f->carried);
    *have = f->carried;
    f->carried = 0;
    return DC_PULL_SPAN;
}

/* A whole block into the lent buffer, which is not kept. */
static enum dc_pull raw_block(struct format_raw *f, struct dc_span *span, struct dc_err *err)
{
    size_t want = DC_MIN(span->cap, f->block), have = 0;
    uint64_t hole = 0;
    enum dc_pull got;

    assert(f->carried <= want); /* a puller keeps to one size of buffer */
    if (f->carried > 0) {
        got = raw_from_carry(f, span->buf, want, &have, err);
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

/* What the stage above makes of the lent buffer, or of one that was lent before. */
static enum dc_pull raw_pass_buffer(struct format_raw *f, struct dc_span *span,
                                    struct dc_err *err)
{
    assert(span->cap <= f->block);
    enum dc_pull got = dc_stage_pull(f->st.up, span, err);

    if (got != DC_PULL_SPAN)
        return got;
    if (f->crooked) {
        (void)dc_fail(err, DC_INTERNAL, 0,
                      "%s brings more behind a piece that ends at byte %" PRIu64,
                      f->st.up->ops->name, f->pos);
        return DC_PULL_FAIL;
    }
    f->crooked = span->len % f->grain != 0;
    span->off = f->pos;
    return DC_PULL_SPAN;
}

static enum dc_pull raw_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct format_raw *f = (struct format_raw *)st;
    enum dc_pull got = f->begun && span->keep && st->keeps > 0 ? raw_pass_buffer(f, span, err)
                                                               : raw_block(f, span, err);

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
    f->begun = true; /* no head comes by itself any more */
    f->crooked = false;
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
