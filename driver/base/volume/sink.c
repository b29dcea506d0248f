// SPDX-License-Identifier: Apache-2.0
/* base/volume/sink.c - wrappers that call a sink's operations and check their contracts. */
#include "decant/sink.h"

#include <assert.h>

bool dc_sink_borrow(struct dc_sink *k, struct dc_span *span)
{
    bool borrowed = k->ops->borrow(k, span);

    assert(!borrowed || (span->buf && span->cap > 0));
    return borrowed;
}

int dc_sink_put(struct dc_sink *k, struct dc_span *span, struct dc_err *err)
{
    assert(span->len > 0 && (span->kind == DC_SPAN_ZERO || span->len <= span->cap));
    if (span->off > k->size || span->len > k->size - span->off) {
        k->ops->give_back(k, span);
        return dc_fail(err, DC_NO_SPACE, 0,
                       "the image does not fit: cannot write %llu bytes at offset %llu of a "
                       "volume of %llu bytes",
                       (unsigned long long)span->len, (unsigned long long)span->off,
                       (unsigned long long)k->size);
    }
    assert(span->off % k->block == 0);
    uint64_t len = span->len;
    if (k->ops->put(k, span, err) != 0)
        return -1;
    assert(span->len <= len);
    k->submitted += span->len;
    return 0;
}

void dc_sink_give_back(struct dc_sink *k, struct dc_span *span)
{
    k->ops->give_back(k, span);
}

void dc_sink_hold(struct dc_sink *k, void *buf)
{
    k->ops->hold(k, buf);
}

void dc_sink_release(struct dc_sink *k, void *buf)
{
    k->ops->release(k, buf);
}

int dc_sink_submit(struct dc_sink *k, struct dc_err *err)
{
    return k->ops->submit(k, err);
}

int dc_sink_reap(struct dc_sink *k, struct dc_err *err)
{
    return k->ops->reap(k, err);
}

void dc_sink_end(struct dc_sink *k)
{
    if (k->ops->end)
        k->ops->end(k);
}

void dc_sink_flush_ahead(struct dc_sink *k)
{
    if (k->ops->flush_ahead)
        k->ops->flush_ahead(k);
}

enum dc_sync dc_sink_sync(struct dc_sink *k, struct dc_err *err)
{
    assert(k->in_flight == 0);
    enum dc_sync got = k->ops->sync(k, err);

    assert((got == DC_SYNC_FAIL) == (err->kind != DC_OK));
    if (got == DC_SYNC_DONE)
        k->durable = k->written;
    return got;
}

void dc_sink_close(struct dc_sink *k)
{
    if (k)
        k->ops->close(k);
}
