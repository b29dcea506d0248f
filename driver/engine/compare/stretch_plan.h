// SPDX-License-Identifier: Apache-2.0
/*
 * compare/stretch_plan.h - finds the parts of a backup's archive that have not been compared
 * with a table yet. No I/O.
 *
 * A stretch begins and ends where a block and an entry begin together, so it is a tar archive
 * of its own. It is known if the same stored blocks have matched the same entries before. The
 * reduced archive consists of the other stretches, and always of the last one.
 *
 * A large file is one stretch, even if little of it has changed. The checksum of its contents
 * is a sum, so the share of each inner block, which has nothing but data, is remembered too.
 * The reduced archive has zeros in place of a known inner block.
 *
 * All offsets come from the table. compare/stretch_check.h verifies them before it remembers
 * anything.
 */
#pragma once
#include "compare/table_copy.h"
#include "compare/verified_cache.h"

struct dc_stretch {
    struct dc_verified_key key;
    uint64_t skipped_entries; /* Those of the known stretches just before it. */
    uint64_t entries;
    uint64_t end; /* In the reduced archive. */
};

struct dc_inner_block {
    struct dc_verified_key key;
    struct dc_verified_value value;
    uint64_t at, end; /* In the reduced archive. */
    enum { DC_INNER_UNKNOWN, DC_INNER_KNOWN, DC_INNER_MEASURED } state;
};

struct dc_stretch_plan {
    struct dc_verified_cache *cache;
    bool is_gzip;
    /* These have an element for each block of the index. */
    bool *is_wanted;
    uint64_t *lengths; /* Uncompressed. */
    /* A copy, because the index is freed before the decoder's thread ends. */
    uint64_t *stored_lengths;
    size_t n_blocks;
    /* Those of the reduced archive. */
    struct dc_stretch *stretches;
    struct dc_inner_block *inner;
    size_t n_stretches, n_inner;
};

/*
 * `table` is valid and lists files. Without `may_skip`, nothing counts as known. Fails with
 * DC_CORRUPT if the table's offsets do not fit the index. Free the plan even after a failure.
 */
int dc_stretch_plan_init(struct dc_stretch_plan *p, const struct dc_table_copy *table,
                         struct dc_key_builder *keys, struct dc_verified_cache *cache,
                         bool may_skip, struct dc_err *err);
void dc_stretch_plan_done(struct dc_stretch_plan *p); /* Accepts a zeroed struct. */

/* Fails with DC_CORRUPT, because the offsets in the table are wrong. */
int dc_stretch_plan_fail_offsets(struct dc_err *err);
