// SPDX-License-Identifier: Apache-2.0
/*
 * source/backup/runs.h - divides the blocks of a backup chain into runs that are adjacent in
 * one object.
 *
 * A reader (backup/readers.h) concatenates the stored bytes of all runs. The block check
 * (backup/block_check.h) goes through the same runs to interpret them.
 */
#pragma once
#include "chain/index.h"
#include "source/source.h"

/* Describes the objects of a chain, and how to reach them. */
struct chain_access {
    const struct dc_chain_index *index;
    const struct dc_source_spec *spec; /* Its URL is that of the index. */
    struct dc_source_options options;
    struct dc_loop *loop;
    struct dc_waker waker;
    const struct dc_source *owner; /* The source that delivers the chain. */
    bool has_ranges;               /* The server of the index offers ranges. */
};

/*
 * Small blocks share an encrypted chunk, and blocks of other objects come between them. The
 * last chunk of a run is therefore kept for the object's next run, in one of this many slots.
 */
enum { CHAIN_KEPT_CHUNKS = 32 };

/* The blocks that remain to be read. Advance a copy with chain_take_run(). */
struct chain_cursor {
    const struct dc_chain_index *index;
    size_t block;
    uint64_t left; /* Limit on the remaining plaintext, or UINT64_MAX. */
    /* Indexed by the object's number modulo their count. `plain` is empty in an unused slot. */
    struct chain_kept_chunk {
        unsigned object;
        struct dc_age_range plain;
    } kept[CHAIN_KEPT_CHUNKS];
};

struct chain_run {
    unsigned object;
    struct dc_age_range plain;
    /* The bytes of `plain` before this offset are in the chunk that an earlier run has kept. */
    uint64_t kept_end;
    /*
     * The range to download. If the object is encrypted, it consists of whole chunks, and is
     * empty if the kept chunk contains the whole run.
     */
    struct dc_age_range stored;
};

/* Returns false if no block remains. */
bool chain_take_run(struct chain_cursor *c, struct chain_run *ret);

/* Opens an object or an index by its URL or path. */
int chain_open_url(const struct chain_access *a, const char *url,
                   const struct dc_source_options *options, struct dc_waker waker,
                   struct dc_source **ret, struct dc_err *err);
/* Opens the recorded version of an object. Pulls fail if a download has another size. */
int chain_open_object(const struct chain_access *a, unsigned object,
                      struct dc_source_options options, struct dc_waker waker,
                      struct dc_source **ret, struct dc_err *err);
/* Pulls from an object or an index, expanding holes into zero bytes. */
enum dc_pull chain_pull_bytes(struct dc_source *from, struct dc_span *span, struct dc_err *err);
/*
 * Adds the object's name to `err`, and returns -1. An object that does not match the index is
 * reported as corrupt, because restarting would not help.
 */
int chain_fail_object(const struct dc_chain_index *index, unsigned object, struct dc_err *err);
