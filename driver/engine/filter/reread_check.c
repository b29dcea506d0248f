// SPDX-License-Identifier: Apache-2.0
/*
 * filter/reread_check.c - two XXH64 states for each range: as it was read, and as it is hashed.
 */
#include "filter/reread_check.h"

#include <stdlib.h>

#include "base/num.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

/* This many records take 6 MiB, and cover the tables of a qcow2 image with 16 TiB of data. */
enum { MAX_READS = 32768 };

struct early_read {
    uint64_t from, compared, to; /* Source offsets: start, end of the compared part, end. */
    XXH64_state_t early, hashed;
};

static int append_read(struct early_reads *reads, uint64_t off, struct dc_err *err)
{
    if (reads->count == reads->capacity) {
        const size_t capacity = DC_MAX(2 * reads->capacity, (size_t)16);
        struct early_read *items = realloc(reads->items, capacity * sizeof *items);

        if (!items)
            return dc_fail(err, DC_NO_MEMORY, 0, "digest");
        reads->items = items;
        reads->capacity = capacity;
    }
    struct early_read *read = &reads->items[reads->count++];
    read->from = read->compared = read->to = off;
    (void)XXH64_reset(&read->early, 0);
    (void)XXH64_reset(&read->hashed, 0);
    reads->is_sorted = false;
    return 0;
}

static void hash_range(XXH64_state_t *state, const struct dc_span *span, uint64_t from,
                       uint64_t to)
{
    static const char zeros[4096];

    if (span->kind == DC_SPAN_DATA) {
        (void)XXH64_update(state, (const char *)span->buf + (from - span->off),
                           (size_t)(to - from));
        return;
    }
    for (; from < to; from += sizeof zeros)
        (void)XXH64_update(state, zeros, (size_t)DC_MIN(to - from, (uint64_t)sizeof zeros));
}

int early_reads_add(struct early_reads *reads, const struct dc_span *span, struct dc_err *err)
{
    const bool continues = reads->count > 0 && reads->items[reads->count - 1].to == span->off;

    if (!continues && reads->count == MAX_READS) {
        reads->is_incomplete = true;
        return 0;
    }
    if (!continues && append_read(reads, span->off, err) != 0)
        return -1;
    struct early_read *read = &reads->items[reads->count - 1];
    hash_range(&read->early, span, span->off, span->off + span->len);
    read->to += span->len;
    return 0;
}

static int compare_offsets(const void *left, const void *right)
{
    const struct early_read *a = left, *b = right;

    return (a->from > b->from) - (a->from < b->from);
}

void early_reads_compare(struct early_reads *reads, const struct dc_span *span)
{
    const uint64_t end = span->off + span->len;

    if (reads->count == 0)
        return;
    if (!reads->is_sorted)
        qsort(reads->items, reads->count, sizeof *reads->items, compare_offsets);
    reads->is_sorted = true;
    for (size_t i = reads->first_open; i < reads->count && reads->items[i].from < end; i++) {
        struct early_read *read = &reads->items[i];
        const uint64_t until = DC_MIN(end, read->to);

        reads->first_open += i == reads->first_open && until == read->to;
        if (read->compared < span->off || read->compared >= until)
            continue;
        hash_range(&read->hashed, span, read->compared, until);
        read->compared = until;
        if (until == read->to && XXH64_digest(&read->early) != XXH64_digest(&read->hashed))
            reads->differs = true;
    }
}

void early_reads_rewind(struct early_reads *reads)
{
    for (size_t i = 0; i < reads->count; i++) {
        reads->items[i].compared = reads->items[i].from;
        (void)XXH64_reset(&reads->items[i].hashed, 0);
    }
    reads->first_open = 0;
}

void early_reads_done(struct early_reads *reads)
{
    free(reads->items);
    *reads = (struct early_reads){0};
}
