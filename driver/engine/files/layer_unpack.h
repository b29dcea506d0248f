// SPDX-License-Identifier: Apache-2.0
/*
 * files/layer_unpack.h - reads one layer that is an archive into the folder STAGING_LAYER.
 *
 * It is a stream from one connection, or from the file STAGING_COPY. What is cut short is read again from its start.
 */
#pragma once
#include "files/download.h"

/* All is borrowed until it is closed. */
struct layer_request {
    struct lister *lister;
    const struct dc_oci_blob *blob;
    struct layer_entries *entries; /* another thread's meanwhile */
    int (*choose)(void *entries, struct dc_layer_entry *e, struct dc_err *err);
    int dir;               /* that has the folder, which is empty; -1: nothing is written */
    bool has_copy;         /* in dir */
    uint64_t memory_bytes; /* as in struct dc_fill_spec */
    uint64_t max_bytes;    /* of its files; 0: no limit */
    uint64_t room_bytes;   /* as in struct dc_archive_options */
};

struct layer_unpack;

int layer_unpack_open(const struct layer_request *request, struct layer_unpack **ret,
                      struct dc_err *err);
/* WAIT: the lister's waker runs when there is more to do. END: all is flushed, and the layer had its digest. FAIL. */
enum dc_pull layer_unpack_step(struct layer_unpack *u, struct dc_err *err);
struct download_counts layer_unpack_get_counts(const struct layer_unpack *u);
void layer_unpack_close(struct layer_unpack *u); /* NULL is allowed */
