// SPDX-License-Identifier: Apache-2.0
/*
 * filter/early_reads.h - extends a digest to ranges that were read before it reached them.
 *
 * The tables of an image are read first, and are hashed only when the whole file passes later. If
 * the source changes in between, the digest can be right although the tables were wrong. So each
 * early read is compared with the bytes that are hashed.
 */
#pragma once
#include "decant/stage.h"

/* Begins as zeros. */
struct early_reads {
    struct early_read *items;
    size_t count, capacity;
    size_t first_open; /* the digest has passed all items before this one */
    bool is_sorted;
    bool differs;
    bool is_incomplete; /* a read is missing from the items */
};

/* Remember a span that may be read again. DC_NO_MEMORY. */
int early_reads_add(struct early_reads *reads, const struct dc_span *span, struct dc_err *err);
/* Compare a span that is hashed; this may set `differs`. */
void early_reads_compare(struct early_reads *reads, const struct dc_span *span);
/* The digest starts over, and will pass all items again. */
void early_reads_rewind(struct early_reads *reads);
void early_reads_done(struct early_reads *reads);
