// SPDX-License-Identifier: Apache-2.0
/* files/layer_source.c - joins the prefetched start of an archive and an HTTP source. */
#include "files/layer_source.h"

#include <string.h>

#include "base/err.h"
#include "source/http/parallel_ranges.h"

struct layer_source {
    struct dc_source src;
    struct lister *lister;
    struct layer_prefetch *prefetch;
    const struct dc_oci_blob *blob;
    uint64_t bytes;
    struct dc_source *rest;                  /* NULL while pieces are read. */
    const struct dc_parallel_ranges *ranges; /* Those of `rest`, or NULL. */
    bool plain_get;
    uint32_t past_retries;
};

static void close_rest(struct layer_source *s)
{
    s->past_retries = s->src.retries;
    if (s->rest)
        dc_stage_close(&dc_steal(s->rest)->st);
}

static int open_rest(struct layer_source *s, struct dc_err *err)
{
    const struct file_entry blob = {.size = s->blob->bytes, .digest = s->blob->digest};
    struct dc_source_options options = layer_prefetch_get_rest_options(s->prefetch);

    if (s->src.pulled > 0 || s->bytes < blob.size) {
        options.window_at = s->src.pulled;
        options.window_bytes = s->bytes - s->src.pulled;
    }
    options.plain_get = options.accepts_whole_file = s->plain_get;
    s->ranges = options.parallel_ranges;
    return lister_open_file(s->lister, &blob, &options, &s->rest, err);
}

/* Call when `rest` has failed. Returns true if a simpler request may succeed. */
static bool simplify_request(struct layer_source *s)
{
    const bool blames_range =
        !s->plain_get && (s->rest->failed_at_range || s->rest->ignores_ranges);

    /* The server may refuse a second connection. */
    if (!blames_range && !layer_prefetch_is_running(s->prefetch))
        return false;
    s->plain_get |= blames_range;
    close_rest(s);
    layer_prefetch_stop(s->prefetch);
    return true;
}

static enum dc_pull pull_rest(struct layer_source *s, struct dc_span *span, struct dc_err *err)
{
    for (;; dc_err_clear(err)) {
        if (!s->rest && open_rest(s, err) != 0)
            return DC_PULL_FAIL;
        const enum dc_pull got = dc_stage_pull(&s->rest->st, span, err);

        s->src.retries = s->past_retries + s->rest->retries;
        memcpy(s->src.wait_reason, s->rest->wait_reason, sizeof s->src.wait_reason);
        if (got != DC_PULL_FAIL || !simplify_request(s))
            return got;
    }
}

static enum dc_pull pull_layer(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct layer_source *s = (struct layer_source *)st;
    enum dc_pull got = DC_PULL_END;

    /* A size of 0 is not enforced, so such an archive is always requested. */
    if (s->rest || s->src.pulled < s->bytes || s->bytes == 0) {
        if (!s->rest)
            got = layer_prefetch_read(s->prefetch, span);
        if (got == DC_PULL_END)
            got = pull_rest(s, span, err);
    }
    if (got == DC_PULL_SPAN) {
        span->kind = DC_SPAN_DATA;
        span->off = s->src.pulled;
        s->src.pulled += span->len;
    } else if (got == DC_PULL_END && s->bytes == s->blob->bytes) {
        close_rest(s);
        layer_prefetch_end_download(s->prefetch);
    }
    return got;
}

static void close_layer(struct dc_stage *st)
{
    close_rest((struct layer_source *)st);
    free(st);
}

unsigned layer_source_count_connections(const struct dc_source *source)
{
    const struct layer_source *s = (const struct layer_source *)source;

    return !s->rest ? 0 : 1 + (s->ranges ? s->ranges->running : 0);
}

int layer_source_open(struct lister *lister, struct layer_prefetch *prefetch,
                      const struct dc_oci_blob *blob, uint64_t bytes, struct dc_source **ret,
                      struct dc_err *err)
{
    static const struct dc_stage_ops ops = {
        .name = "layer", .pull = pull_layer, .close = close_layer};
    struct layer_source *s = calloc(1, sizeof *s);

    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "layer");
    *s = (struct layer_source){.src.st.ops = &ops,
                               .lister = lister,
                               .prefetch = prefetch,
                               .blob = blob,
                               .bytes = bytes};
    *ret = &s->src;
    return 0;
}
