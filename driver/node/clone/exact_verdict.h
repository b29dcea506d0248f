// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/exact_verdict.h - decides whether a copy of files fits, and whether it is exact.
 */
#pragma once
#include "node/fill/tree_checksum.h"

/* All sizes are in bytes. */
struct dc_copy_space {
    uint64_t needed;
    uint64_t requested;  /* The size of the new PVC. */
    bool shrinks;        /* The new PVC is smaller than its source. */
    uint64_t total;      /* The size of the target's file system, or 0 if it reports none. */
    uint64_t free;       /* What this process can write. */
    uint64_t available;  /* What users other than root can write. */
    uint64_t disk_holes; /* What a VM can still write to a sparse disk.img. */
};

/* Fails with DC_NO_SPACE unless the files fit. */
int dc_judge_copy_space(const struct dc_copy_space *space, struct dc_err *err);
/*
 * Returns the available space below which the running copy must stop, or 0 if it has the disk
 * to itself. Copies that fit one by one may not fit together.
 */
uint64_t dc_get_min_available_bytes(const struct dc_copy_space *space);

/*
 * Fails unless `copy` equals `source`. `before` has the source's metadata from before the copy.
 * `left_out` is the engine's report of what it could not store, or "".
 */
int dc_judge_exact_copy(const struct dc_tree_summary *before,
                        const struct dc_tree_summary *source,
                        const struct dc_tree_summary *copy, const char *left_out,
                        struct dc_err *err);
