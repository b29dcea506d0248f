// SPDX-License-Identifier: Apache-2.0
/* format/qcow2_packed_piece.c - see qcow2_packed_piece.h. */
#include "format/qcow2_packed_piece.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decode/block_decoder.h"
#include "format/image_unpack_threads.h"

enum { OUT_BYTES = 1024 * 1024 }; /* at least one cluster */

static size_t out_bytes(const struct dc_image_head *h)
{
    return DC_MAX((size_t)h->cluster_bytes, (size_t)OUT_BYTES);
}

void qcow2_packed_done(struct qcow2_packed *p)
{
    dc_block_decoder_free(p->decoder);
    free(p->in);
    free(p->out);
}

static int memory_get(struct qcow2_packed *p, const struct dc_image_head *h, struct dc_err *err)
{
    p->in = malloc(2 * (size_t)h->cluster_bytes); /* an entry can tell no more */
    p->out = malloc(out_bytes(h));
    if (!p->in || !p->out)
        return dc_fail(err, DC_NO_MEMORY, 0, "compressed clusters of a streamed qcow2 image");
    return image_decoder_new(h, &p->decoder, err);
}

bool qcow2_packed_joins(const struct qcow2_packed *p, const struct dc_image_head *h,
                        uint64_t guest)
{
    return p->len == 0 || (p->given == 0 && guest == p->guest + p->len &&
                           p->len + h->cluster_bytes <= out_bytes(h));
}

enum dc_pull qcow2_packed_gather(struct qcow2_packed *p, const struct dc_image_head *h,
                                 struct dc_stage *up, size_t len, struct dc_err *err)
{
    if (!p->decoder && memory_get(p, h, err) != 0)
        return DC_PULL_FAIL;
    while (p->have < len) {
        struct dc_span span = {.buf = p->in + p->have, .cap = len - p->have};
        enum dc_pull got = dc_stage_pull(up, &span, err);

        if (got != DC_PULL_SPAN)
            return got;
        assert(span.len <= span.cap); /* sources tell of holes in pieces of the buffer */
        if (span.kind == DC_SPAN_ZERO)
            memset(span.buf, 0, (size_t)span.len);
        p->have += (size_t)span.len;
    }
    return DC_PULL_SPAN;
}

bool qcow2_packed_unpack(struct qcow2_packed *p, const struct dc_image_head *h,
                         const struct dc_image_run *run)
{
    struct dc_err ignored = {0}; /* whoever reads it from the spill tells of it */

    if (image_unpack(p->decoder, h, run, p->in, p->out + p->len, &ignored) != 0)
        return false;
    if (p->len == 0)
        p->guest = run->guest;
    p->len += dc_image_guest_bytes(h, run->guest);
    return true;
}

void qcow2_packed_drop(struct qcow2_packed *p, size_t n)
{
    p->have -= n;
    memmove(p->in, p->in + n, p->have);
}

bool qcow2_packed_give(struct qcow2_packed *p, uint32_t block, struct dc_span *span)
{
    size_t left = p->len - p->given, room = (size_t)dc_align_down(span->cap, block);

    if (left == 0)
        return false;
    span->kind = DC_SPAN_DATA;
    span->off = p->guest + p->given;
    span->len = DC_MIN(left, room);
    memcpy(span->buf, p->out + p->given, (size_t)span->len);
    p->given += (size_t)span->len;
    if (p->given == p->len)
        p->given = p->len = 0;
    return true;
}
