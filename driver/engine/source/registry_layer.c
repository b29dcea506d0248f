// SPDX-License-Identifier: Apache-2.0
/* source/registry_layer.c - a layer's pipeline: download -> digest -> decode -> read ahead. */
#include "source/registry_layer.h"

#include <stdio.h>
#include <string.h>

#include "decode/decode.h"
#include "filter/filter.h"
#include "format/format.h"

int registry_layer_open(struct registry_layer *l, struct dc_loop *loop,
                        struct dc_source *source, const struct dc_source_options *options,
                        struct dc_waker waker, const struct dc_oci_blob *blob, bool as_it_is,
                        struct dc_err *err)
{
    char algorithm[8];

    *l = (struct registry_layer){.blob = blob,
                                 .source = source,
                                 .top = &source->st,
                                 .decoder_chosen = as_it_is,
                                 .reads_ahead = options->head_bytes == 0,
                                 .loop = loop,
                                 .waker = waker,
                                 .unpack_bytes = options->unpack_bytes,
                                 .history_bytes = options->history_bytes,
                                 .memory = options->memory};
    /* "sha256" or "sha512". */
    (void)snprintf(algorithm, sizeof algorithm, "%.6s", blob->digest);
    if (dc_filter_digest_open(l->top, algorithm, loop, waker, &l->digest, err) != 0)
        return -1;
    l->top = l->digest;
    if (dc_filter_peek_open(l->top, DC_MAGIC_BYTES, &l->peek, err) != 0)
        return -1;
    l->top = l->peek;
    return 0;
}

/*
 * Detects compression from the content, as container runtimes do, because some tools set the
 * wrong media type.
 */
static enum dc_pull choose_decoder(struct registry_layer *l, struct dc_err *err)
{
    const struct dc_decode_options options = {.memory_bytes = l->unpack_bytes,
                                              .history_bytes = l->history_bytes,
                                              .account = l->memory,
                                              .loop = l->loop,
                                              .waker = l->waker};
    struct dc_source_info is = {0};
    const void *head = NULL;
    size_t len = 0;
    enum dc_pull got = dc_filter_peek_head(l->peek, &head, &len, err);

    if (got != DC_PULL_SPAN)
        return got;
    dc_format_recognise(head, len, &is);
    const struct dc_codec *codec = dc_decode_find(is.format);
    if (codec && dc_decode_open(l->top, codec, &options, &l->top, err) != 0)
        return DC_PULL_FAIL;
    if (l->reads_ahead && dc_read_ahead_open(l->top, l->unpack_bytes, &l->top, err) != 0)
        return DC_PULL_FAIL;
    l->decoder_chosen = true;
    return DC_PULL_SPAN;
}

static int check_digest(const struct registry_layer *l, struct dc_err *err)
{
    char digest[DC_DIGEST_TEXT];

    if (dc_filter_digest_text(l->digest, 0, digest, err) != 0)
        return -1;
    if (strcmp(digest, l->blob->digest) == 0)
        return 0;
    return dc_fail(err, DC_CORRUPT, 0,
                   "a layer of the image has the digest %.71s, expected %.71s; the image was "
                   "damaged in the registry or in transit: push it again",
                   digest, l->blob->digest);
}

enum dc_pull registry_layer_pull(struct registry_layer *l, struct dc_span *span,
                                 struct dc_err *err)
{
    enum dc_pull got = l->decoder_chosen ? DC_PULL_SPAN : choose_decoder(l, err);

    if (got == DC_PULL_SPAN)
        got = dc_stage_pull(l->top, span, err);
    if (got == DC_PULL_END && check_digest(l, err) != 0)
        got = DC_PULL_FAIL;
    return got;
}

void registry_layer_close(struct registry_layer *l)
{
    dc_stage_close(l->top);
    *l = (struct registry_layer){0};
}
