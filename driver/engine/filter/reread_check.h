// SPDX-License-Identifier: Apache-2.0
/*
 * filter/reread_check.h - checks that data read out of order matches the data hashed later.
 *
 * An image's tables are read first, but are hashed only during the later pass over the whole
 * file. If the source changes in between, the digest could match although the tables used were
 * wrong. Each early read is therefore compared with the bytes that are hashed.
 */
#pragma once
#include "decant/stage.h"

/* Initialize to zero. */
struct early_reads {
    struct early_read *items;
    size_t count, capacity;
    size_t first_open; /* The digest has passed all items before this index. */
    bool is_sorted;
    bool differs;
    bool is_incomplete; /* The list was full, so at least one read was not recorded. */
};

/* Records the hash of a span that may be read again. Fails with DC_NO_MEMORY. */
int early_reads_add(struct early_reads *reads, const struct dc_span *span, struct dc_err *err);
/* Compares a span being hashed with the recorded reads, and sets `differs` on a mismatch. */
void early_reads_compare(struct early_reads *reads, const struct dc_span *span);
/* Resets the comparison when the digest restarts from offset 0. */
void early_reads_rewind(struct early_reads *reads);
void early_reads_done(struct early_reads *reads);
