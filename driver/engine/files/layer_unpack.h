// SPDX-License-Identifier: Apache-2.0
/*
 * files/layer_unpack.h - unpacks one tar layer into the directory STAGING_LAYER.
 *
 * The layer is streamed from the registry or from the file STAGING_COPY. An interrupted run
 * unpacks it from the start again.
 */
#pragma once
#include "files/layer_prefetch.h"

/* All pointers and descriptors must outlive the unpacker. */
struct layer_request {
    struct lister *lister;
    struct layer_prefetch *prefetch;
    const struct dc_oci_blob *blob; /* The current archive of `prefetch`. */
    struct layer_entries *entries;  /* Used by the unpacking thread until it ends. */
    int (*choose)(void *entries, struct dc_layer_entry *e, struct dc_err *err);
    int dir;       /* Contains the empty STAGING_LAYER directory. If -1, nothing is written. */
    bool has_copy; /* Read from STAGING_COPY in `dir`. */
    uint64_t memory_bytes; /* Memory limit, as in `dc_fill_spec`. */
    uint64_t max_bytes;    /* Limit on the unpacked size, or 0 for none. */
    uint64_t room_bytes;   /* Space available, as in `dc_archive_options`. */
};

struct layer_unpack;

int layer_unpack_open(const struct layer_request *request, struct layer_unpack **ret,
                      struct dc_err *err);
/*
 * Continues unpacking. Returns DC_PULL_END once the files are flushed and the digest is
 * verified. After DC_PULL_WAIT, call again when the lister's waker runs.
 */
enum dc_pull layer_unpack_step(struct layer_unpack *u, struct dc_err *err);
struct download_counts layer_unpack_get_counts(const struct layer_unpack *u);
void layer_unpack_close(struct layer_unpack *u); /* Accepts NULL. */
