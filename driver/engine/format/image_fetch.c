// SPDX-License-Identifier: Apache-2.0
/* format/image_fetch.c - see image_fetch.h. */
#include "format/image_fetch.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#include "base/num.h"

void image_fetch_begin(struct image_fetch *f, uint64_t off, uint64_t len, const char *what)
{
    f->off = off;
    f->len = (size_t)len;
    f->what = what;
    f->have = 0;
    f->sought = off >= f->at && off + len <= f->end;
    f->range = 0;
}

static int range_ask(struct image_fetch *f, struct dc_stage *up, struct dc_err *err)
{
    f->at = f->off;
    f->end = DC_MAX(f->range, f->off + f->len);
    f->sought = true;
    return dc_stage_seek(up, f->at, f->end - f->at, err);
}

enum dc_pull image_fetch(struct image_fetch *f, struct dc_stage *up, struct dc_err *err)
{
    if (!f->sought && range_ask(f, up, err) != 0)
        return DC_PULL_FAIL;
    while (f->have < f->len) {
        uint64_t before = f->off + f->have - f->at; /* bytes that nobody wants */
        size_t cap = before > 0 ? (size_t)DC_MIN(before, (uint64_t)f->room) : f->len - f->have;
        struct dc_span piece = {.buf = f->buf + f->have, .cap = cap};
        enum dc_pull got = dc_stage_pull(up, &piece, err);

        if (got == DC_PULL_WAIT || got == DC_PULL_FAIL)
            return got;
        if (got == DC_PULL_END) {
            (void)dc_fail(err, DC_CORRUPT, 0,
                          "the file ends at byte %" PRIu64 ", inside %s; fetch the image again",
                          f->at, f->what);
            return DC_PULL_FAIL;
        }
        assert(piece.len <= piece.cap); /* sources tell of holes in pieces of the buffer */
        f->at += piece.len;
        if (before > 0)
            continue;
        if (piece.kind == DC_SPAN_ZERO)
            memset(piece.buf, 0, (size_t)piece.len);
        f->have += (size_t)piece.len;
    }
    return DC_PULL_SPAN;
}
