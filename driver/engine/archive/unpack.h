// SPDX-License-Identifier: Apache-2.0
/* archive/unpack.h - extracts a tar archive, using blocking I/O. */
#pragma once
#include <stdint.h>
#include <string.h>

#include "archive/entry_metadata.h"
#include "archive/safe_paths.h"
#include "archive/untar_sink.h"

/* Progress counters. Only the unpacking thread writes them, but any thread may read them. */
struct unpack_counts {
    _Atomic uint64_t entries, bytes;
    _Atomic uint64_t fingerprint, nodes_skipped;
    _Atomic bool almost_fits;
    struct meta_skipped left;
    /* The first few skipped device nodes. Other threads may read this after the end. */
    char skipped_nodes[256];
};

static inline void unpack_counts_read(struct unpack_counts *c, struct dc_archive_counts *ret)
{
    *ret = (struct dc_archive_counts){.entries = c->entries,
                                      .bytes = c->bytes,
                                      .attributes_skipped = c->left.n,
                                      .owners_skipped = c->left.owners,
                                      .access_reduced = c->left.reduced,
                                      .nodes_skipped = c->nodes_skipped,
                                      .fingerprint = c->fingerprint};
    if (ret->attributes_skipped > 0)
        memcpy(ret->first_skipped, c->left.first, sizeof ret->first_skipped);
}

struct unpack_log;

struct unpack_input {
    /*
     * Waits for the next input, which stays valid until the next call. Sets *ret_len to 0 at
     * the end.
     */
    int (*next)(void *arg, const char **ret, size_t *ret_len, struct dc_err *err);
    void *arg;
    struct unpack_log *log; /* See archive/unpack_log.h. May be NULL. */
};

/*
 * Extracts the archive below t. If t is closed, an image layer's entries are only reported, not
 * created. On success all entries exist but may not be durable yet. Unread input may remain.
 */
int unpack_run(const struct unpack_input *input, struct tree *t,
               const struct dc_archive_options *options, struct unpack_counts *counts,
               struct dc_err *err);
