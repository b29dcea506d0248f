// SPDX-License-Identifier: Apache-2.0
/* base/volume/stage.c - the one place that calls into a stage. */
#include "decant/stage.h"

#include <assert.h>

/* What a stage may answer, and what its answer must look like. */
static void answer_check(const struct dc_stage *st, const struct dc_span *span, const void *buf,
                         size_t cap, const struct dc_err *err)
{
    bool same = span->buf == buf && span->cap == cap;

    assert((st->last == DC_PULL_FAIL) == (err->kind != DC_OK));
    if (st->last == DC_PULL_WAIT)
        assert(same || (span->keep && !span->buf && st->keeps > 0));
    if (st->last != DC_PULL_SPAN)
        return;
    assert(same || (span->keep && span->buf && span->cap > 0 && st->keeps > 0));
    assert(span->len > 0 && (span->kind == DC_SPAN_ZERO || span->len <= span->cap));
}

enum dc_pull dc_stage_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    void *buf = span->buf;
    size_t cap = span->cap;

    assert(st->last != DC_PULL_FAIL && err->kind == DC_OK && buf && cap > 0);
    if (st->last == DC_PULL_END)
        return DC_PULL_END;

    st->last = st->ops->pull(st, span, err);
    st->calls++;
    answer_check(st, span, buf, cap, err);

    if (st->last == DC_PULL_END || st->last == DC_PULL_FAIL) {
        span->buf = buf; /* the stage may have kept it before it knew */
        span->cap = cap;
    }
    if (st->last == DC_PULL_SPAN)
        *(span->kind == DC_SPAN_DATA ? &st->data : &st->zeros) += span->len;
    return st->last;
}

bool dc_stage_can_seek(const struct dc_stage *st)
{
    for (; st; st = st->up) {
        if (!st->ops->seek)
            return false;
    }
    return true;
}

int dc_stage_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    assert(st->last != DC_PULL_FAIL && len > 0);
    if (!st->ops->seek)
        return dc_fail(err, DC_UNSUPPORTED, 0, "%s cannot seek", st->ops->name);
    if (st->ops->seek(st, off, len, err) != 0)
        return -1;
    st->last = DC_PULL_WAIT;
    return 0;
}

/* From the source down: a stage may own the buffers that one above it still writes into. */
void dc_stage_close(struct dc_stage *st)
{
    while (st) {
        struct dc_stage **highest = &st;

        while ((*highest)->up)
            highest = &(*highest)->up;
        struct dc_stage *gone = *highest;
        *highest = NULL;
        gone->ops->close(gone);
    }
}
