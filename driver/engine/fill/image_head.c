// SPDX-License-Identifier: Apache-2.0
/*
 * fill/image_head.c - see image_head.h.
 *
 * A range near the start is read together with everything before it, which is kept and delivered again later. For a range
 * farther away the source seeks there and back, if it can. That is also done if the image is only inspected.
 */
#include "fill/image_head.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "filter/filter.h"

#define HEAD_MOST (8 * DC_MIB) /* kept at most, to be delivered again */

bool image_head_can_go_back(const struct pipeline *p)
{
    return !p->forward && p->source->info.seekable && dc_stage_can_seek(p->top);
}

/* Read from the start of the image up to end, and keep it. */
static enum dc_pull read_on(struct pipeline *p, uint64_t end, const uint8_t **ret,
                            size_t *ret_len, struct dc_err *err)
{
    const void *head = NULL;
    size_t len = 0;
    struct dc_stage *made = NULL;

    if (p->peeked < end) {
        if (dc_filter_peek_open(p->top, (size_t)end, &made, err) != 0)
            return DC_PULL_FAIL;
        p->top = p->peek = made;
        p->peeked = end;
    }
    enum dc_pull got = dc_filter_peek_head(p->peek, &head, &len, err);
    if (got == DC_PULL_SPAN) {
        uint64_t off = DC_MIN(p->head.more.off, (uint64_t)len);

        *ret = (const uint8_t *)head + off;
        *ret_len = (size_t)DC_MIN(len - off, (uint64_t)p->head.more.len);
    }
    return got;
}

static enum dc_pull read_aside(struct pipeline *p, const uint8_t **ret, size_t *ret_len,
                               struct dc_err *err)
{
    size_t want = p->head.more.len;

    if (!p->aside) {
        p->aside = malloc(want);
        p->aside_len = 0;
        if (!p->aside) {
            (void)dc_fail(err, DC_NO_MEMORY, 0, "head of an image");
            return DC_PULL_FAIL;
        }
        if (dc_stage_seek(p->top, p->head.more.off, want, err) != 0)
            return DC_PULL_FAIL;
        p->moved = true;
    }
    while (p->aside_len < want) {
        struct dc_span piece = {.buf = p->aside + p->aside_len, .cap = want - p->aside_len};
        enum dc_pull got = dc_stage_pull(p->top, &piece, err);

        if (got == DC_PULL_END)
            break;
        if (got != DC_PULL_SPAN)
            return got;
        if (piece.kind == DC_SPAN_ZERO)
            memset(piece.buf, 0, (size_t)piece.len);
        p->aside_len += (size_t)piece.len;
    }
    *ret = p->aside;
    *ret_len = p->aside_len;
    return DC_PULL_SPAN;
}

static enum dc_pull more_read(struct pipeline *p, const uint8_t **ret, size_t *ret_len,
                              struct dc_err *err)
{
    uint64_t end = p->head.more.off + p->head.more.len;

    if (image_head_can_go_back(p) && (p->look || p->local || end > HEAD_MOST))
        return read_aside(p, ret, ret_len, err);
    if (end <= HEAD_MOST)
        return read_on(p, end, ret, ret_len, err);
    (void)dc_fail(
        err, DC_UNSUPPORTED, 0,
        "the %s image has its metadata at byte %" PRIu64
        ", too far from its start to be read as a stream; save it as a file and use that, or "
        "convert it with: qemu-img convert -O qcow2",
        p->head.format->name, p->head.more.off);
    return DC_PULL_FAIL;
}

void image_head_drop(struct pipeline *p)
{
    free(p->aside);
    p->aside = NULL;
}

enum dc_pull image_head_complete(struct pipeline *p, uint64_t file_bytes, struct dc_err *err)
{
    while (p->head.more.len > 0) {
        const uint8_t *bytes = NULL;
        size_t len = 0;
        enum dc_pull got = more_read(p, &bytes, &len, err);

        if (got != DC_PULL_SPAN)
            return got;
        int rc = p->head.format->parse_more(bytes, len, file_bytes, &p->head,
                                            &p->source->info.image, err);
        image_head_drop(p);
        if (rc != 0)
            return DC_PULL_FAIL;
    }
    if (p->moved && !p->look && dc_stage_seek(p->top, 0, UINT64_MAX, err) != 0)
        return DC_PULL_FAIL;
    p->moved = false;
    return DC_PULL_SPAN;
}
