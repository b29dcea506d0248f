// SPDX-License-Identifier: Apache-2.0
/* source/backup/runs.c - finds the runs of a backup chain, and opens their objects. */
#include "source/backup/runs.h"

#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "location/source_kinds.h"

static void choose_chunks(struct chain_cursor *c, struct chain_run *run)
{
    const struct dc_chain_object *o = &c->index->objects[run->object];
    struct chain_kept_chunk *kept = &c->kept[run->object % CHAIN_KEPT_CHUNKS];
    const struct dc_age_range plain = run->plain;

    if (kept->object == run->object && kept->plain.at <= plain.at && plain.at < kept->plain.end)
        run->kept_end = DC_MIN(kept->plain.end, plain.end);
    run->stored = (struct dc_age_range){0};
    if (run->kept_end == plain.end)
        return;
    run->stored = dc_age_ciphertext_range(&o->payload, o->size,
                                          (struct dc_age_range){run->kept_end, plain.end});
    kept->object = run->object;
    kept->plain.at = dc_align_down(plain.end - 1, DC_AGE_CHUNK);
    kept->plain.end =
        DC_MIN(kept->plain.at + DC_AGE_CHUNK, dc_age_plain_size(o->payload.start, o->size));
}

bool chain_take_run(struct chain_cursor *c, struct chain_run *ret)
{
    const struct dc_chain_index *x = c->index;

    if (c->block == x->n_blocks || c->left == 0)
        return false;
    const struct dc_chain_block *first = &x->blocks[c->block];
    const struct dc_chain_object *object = &x->objects[first->object];
    uint64_t len = 0;

    while (c->block < x->n_blocks && x->blocks[c->block].object == first->object &&
           x->blocks[c->block].off == first->off + len)
        len += x->blocks[c->block++].len;
    len = DC_MIN(len, c->left);
    c->left -= len;
    ret->object = first->object;
    ret->plain = ret->stored = (struct dc_age_range){first->off, first->off + len};
    ret->kept_end = first->off;
    if (object->payload.start > 0)
        choose_chunks(c, ret);
    return true;
}

int chain_open_url(const struct chain_access *a, const char *url,
                   const struct dc_source_options *options, struct dc_waker waker,
                   struct dc_source **ret, struct dc_err *err)
{
    struct dc_source_spec spec = *a->spec;

    spec.url = url;
    return (dc_source_has_trait(&spec, DC_TRAIT_PATH)
                ? dc_source_file_open
                : dc_source_http_open)(a->loop, &spec, options, waker, ret, err);
}

int chain_open_object(const struct chain_access *a, unsigned object,
                      struct dc_source_options options, struct dc_waker waker,
                      struct dc_source **ret, struct dc_err *err)
{
    const struct dc_chain_object *o = &a->index->objects[object];
    dc_autofree char *url =
        dc_chain_object_version_url(a->spec->url, o->reference, o->version, err);

    options.total_bytes = o->size;
    return url ? chain_open_url(a, url, &options, waker, ret, err) : -1;
}

enum dc_pull chain_pull_bytes(struct dc_source *from, struct dc_span *span, struct dc_err *err)
{
    const enum dc_pull got = dc_stage_pull(&from->st, span, err);

    if (got == DC_PULL_SPAN && span->kind == DC_SPAN_ZERO) {
        memset(span->buf, 0, (size_t)span->len);
        span->kind = DC_SPAN_DATA;
    }
    return got;
}

int chain_fail_object(const struct dc_chain_index *index, unsigned object, struct dc_err *err)
{
    if (err->kind == DC_CHANGED)
        err->kind = DC_CORRUPT;
    return dc_wrap(err, "%.200s, which the chain needs", index->objects[object].reference);
}
