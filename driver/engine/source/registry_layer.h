// SPDX-License-Identifier: Apache-2.0
/* source/registry_layer.h - one layer of an image as the tar that it is: downloaded, compared with its digest, and decompressed. */
#pragma once
#include "registry/manifest.h"
#include "source/source.h"

struct registry_layer {
    const struct dc_oci_blob *blob; /* NULL: not open */
    struct dc_source *source;
    struct dc_stage *digest, *peek, *top;
    bool unpacks; /* what it is packed with has been seen */
    struct dc_loop *loop;
    struct dc_waker waker;
    uint64_t unpack_bytes, history_bytes;
    struct dc_memory_account *memory;
};

/*
 * source: brings the blob's bytes; it is the layer's from here on, also after a failure. as_it_is: it is not
 * decompressed. *l is a zeroed one.
 */
int registry_layer_open(struct registry_layer *l, struct dc_loop *loop,
                        struct dc_source *source, const struct dc_source_options *options,
                        struct dc_waker waker, const struct dc_oci_blob *blob, bool as_it_is,
                        struct dc_err *err);
/* As dc_stage_pull(). END: all of it has come, and it is what the image names. */
enum dc_pull registry_layer_pull(struct registry_layer *l, struct dc_span *span,
                                 struct dc_err *err);
void registry_layer_close(struct registry_layer *l); /* a zeroed one is allowed */
