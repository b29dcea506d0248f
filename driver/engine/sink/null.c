// SPDX-License-Identifier: Apache-2.0
/* sink/null.c - takes everything and keeps nothing. */
#include "decant/cleanup.h"
#include "sink/write_buffers.h"

static int null_put(struct dc_sink *k, struct dc_span *span, struct dc_err *err)
{
    (void)err;
    k->written += span->len;
    window_give_back(k, span);
    return 0;
}

static int null_nothing(struct dc_sink *k, struct dc_err *err)
{
    (void)k;
    (void)err;
    return 0;
}

static enum dc_sync null_sync(struct dc_sink *k, struct dc_err *err)
{
    (void)k;
    (void)err;
    return DC_SYNC_DONE;
}

static void null_close(struct dc_sink *k)
{
    window_done(window_of(k));
    free(k);
}

static const struct dc_sink_ops null_ops = {
    .name = "null",
    .lend = window_lend,
    .put = null_put,
    .give_back = window_give_back,
    .hold = window_hold,
    .release = window_release,
    .submit = null_nothing,
    .reap = null_nothing,
    .sync = null_sync,
    .close = null_close,
};

int dc_sink_null_open(uint64_t size, const struct dc_sink_ways *ways, struct dc_sink **ret,
                      struct dc_err *err)
{
    dc_autofree struct window *w = calloc(1, sizeof *w);

    if (!w)
        return dc_fail(err, DC_NO_MEMORY, 0, "null sink");
    if (window_init(w, &null_ops, NULL, ways, err) != 0)
        return -1;
    w->k.size = size;
    w->k.block = 512;
    *ret = &dc_steal(w)->k;
    return 0;
}
