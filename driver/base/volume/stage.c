// SPDX-License-Identifier: Apache-2.0
/*
 * base/volume/stage.c - wrappers that call a pipeline stage's operations and check their
 * contracts.
 */
#include "decant/stage.h"

#include <assert.h>

/* Asserts that the result of a stage's pull() obeys the interface contract. */
static void assert_pull_result(const struct dc_stage *st, const struct dc_span *span,
                               const void *buf, size_t cap, const struct dc_err *err)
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
    assert_pull_result(st, span, buf, cap, err);

    if (st->last == DC_PULL_END || st->last == DC_PULL_FAIL) {
        /* Restore the buffer, which the stage may have taken before it ended or failed. */
        span->buf = buf;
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

/*
 * Close the source first, because a downstream stage may own buffers that an upstream stage
 * still writes to.
 */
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
