// SPDX-License-Identifier: Apache-2.0
/* filter/zero_detect.c - turns runs of zero bytes into DC_SPAN_ZERO spans. */
#include <assert.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "filter/filter.h"

struct filter_zero {
    struct dc_stage st;
    size_t granule;
    /*
     * The remainder of a block that mixes data and zeros. It is copied here because the block's
     * buffer is returned with the first run. Most blocks are uniform and are never copied.
     * Pulls are served from here, without going upstream, until it is empty.
     */
    char *rest;
    size_t at, len; /* Bytes of `rest` delivered and stored. */
    uint64_t off;   /* Volume offset of `rest[at]`. */
};

/*
 * Returns the length of the leading run of zeros or data, and its kind in `*ret`. `off` is the
 * volume offset of `p`.
 */
static size_t measure_run(const struct filter_zero *f, const char *p, size_t len, uint64_t off,
                          enum dc_span_kind *ret)
{
    size_t run = 0;

    while (run < len) {
        /* Advance to the next granule boundary, or to the end of the buffer. */
        size_t step = f->granule - (size_t)((off + run) & (f->granule - 1));
        step = DC_MIN(step, len - run);
        enum dc_span_kind kind = dc_all_zero(p + run, step) ? DC_SPAN_ZERO : DC_SPAN_DATA;

        if (run > 0 && kind != *ret)
            break;
        *ret = kind;
        run += step;
    }
    return run;
}

static enum dc_pull deliver_buffered_run(struct filter_zero *f, struct dc_span *span)
{
    size_t run = measure_run(f, f->rest + f->at, f->len - f->at, f->off, &span->kind);

    if (span->kind == DC_SPAN_DATA) {
        run = DC_MIN(run, span->cap);
        memcpy(span->buf, f->rest + f->at, run);
    }
    span->off = f->off;
    span->len = run;
    f->at += run;
    f->off += run;
    return DC_PULL_SPAN;
}

static enum dc_pull zero_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct filter_zero *f = (struct filter_zero *)st;

    if (f->at < f->len)
        return deliver_buffered_run(f, span);

    enum dc_pull got = dc_stage_pull(st->up, span, err);
    if (got != DC_PULL_SPAN || span->kind == DC_SPAN_ZERO)
        return got;

    size_t len = (size_t)span->len;
    size_t run = measure_run(f, span->buf, len, span->off, &span->kind);
    if (run < len) {
        f->at = 0;
        f->len = len - run;
        f->off = span->off + run;
        memcpy(f->rest, (char *)span->buf + run, f->len);
    }
    span->len = run;
    return DC_PULL_SPAN;
}

static int zero_seek(struct dc_stage *st, uint64_t off, uint64_t len, struct dc_err *err)
{
    struct filter_zero *f = (struct filter_zero *)st;

    f->at = f->len = 0;
    return dc_stage_seek(st->up, off, len, err);
}

static void zero_close(struct dc_stage *st)
{
    struct filter_zero *f = (struct filter_zero *)st;

    free(f->rest);
    free(f);
}

static const struct dc_stage_ops zero_ops = {
    .name = "zero-detect",
    .pull = zero_pull,
    .seek = zero_seek,
    .close = zero_close,
};

int dc_filter_zero_open(struct dc_stage *up, size_t granule, size_t block_bytes,
                        struct dc_stage **ret, struct dc_err *err)
{
    dc_autofree struct filter_zero *f = calloc(1, sizeof *f);

    assert(granule > 0 && (granule & (granule - 1)) == 0);
    if (!f)
        return dc_fail(err, DC_NO_MEMORY, 0, "zero detection");
    *f = (struct filter_zero){.st = {.ops = &zero_ops, .up = up, .keeps = up->keeps},
                              .granule = granule};
    f->rest = malloc(block_bytes);
    if (!f->rest)
        return dc_fail(err, DC_NO_MEMORY, 0, "zero detection");
    *ret = &dc_steal(f)->st;
    return 0;
}

bool dc_filter_zero_holds_bytes(const struct dc_stage *st)
{
    const struct filter_zero *f = (const struct filter_zero *)st;

    return st->ops == &zero_ops && f->at < f->len;
}
