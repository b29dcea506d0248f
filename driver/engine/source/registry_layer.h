// SPDX-License-Identifier: Apache-2.0
/* source/registry_layer.h - reads one image layer, verifies its digest and decompresses it. */
#pragma once
#include "registry/manifest.h"
#include "source/source.h"

struct registry_layer {
    const struct dc_oci_blob *blob; /* NULL if the layer is not open. */
    struct dc_source *source;
    struct dc_stage *digest, *peek, *top;
    bool decoder_chosen; /* Compression detection is finished or disabled. */
    bool reads_ahead;    /* False for a probe, which needs only the start. */
    struct dc_loop *loop;
    struct dc_waker waker;
    uint64_t unpack_bytes, history_bytes;
    struct dc_memory_account *memory;
};

/*
 * Opens a layer whose blob is read from `source`. Takes ownership of `source`, even on failure.
 * `as_it_is` disables decompression. `*l` must be zeroed.
 */
int registry_layer_open(struct registry_layer *l, struct dc_loop *loop,
                        struct dc_source *source, const struct dc_source_options *options,
                        struct dc_waker waker, const struct dc_oci_blob *blob, bool as_it_is,
                        struct dc_err *err);
/* Like dc_stage_pull(). Returns DC_PULL_END only after the layer's digest has been verified. */
enum dc_pull registry_layer_pull(struct registry_layer *l, struct dc_span *span,
                                 struct dc_err *err);
void registry_layer_close(struct registry_layer *l); /* Accepts a zeroed struct. */
