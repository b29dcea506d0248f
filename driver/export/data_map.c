// SPDX-License-Identifier: Apache-2.0
/* export/data_map.c - a bitmap of a disk's non-zero clusters, with fast counting and lookup. */
#include "export/data_map.h"

#include <stdlib.h>

#include "base/num.h"

#define WORD_BITS 64

int dc_data_map_init(struct dc_data_map *m, uint64_t size, struct dc_err *err)
{
    /* Round up without risking overflow. */
    uint64_t clusters = size / DC_EXPORT_CLUSTER + (size % DC_EXPORT_CLUSTER != 0);

    *m = (struct dc_data_map){.clusters = clusters, .words = clusters / WORD_BITS + 1};
    m->bits = calloc(m->words, sizeof *m->bits);
    m->before = calloc(m->words, sizeof *m->before);
    if (m->bits && m->before)
        return 0;
    dc_data_map_done(m);
    return dc_fail(err, DC_NO_MEMORY, 0, "map of a disk");
}

void dc_data_map_done(struct dc_data_map *m)
{
    free(m->bits);
    free(m->before);
    *m = (struct dc_data_map){0};
}

void dc_data_map_mark(struct dc_data_map *m, uint64_t off, const void *bytes, size_t len)
{
    const char *at = bytes;

    while (len > 0) {
        uint64_t cluster = off / DC_EXPORT_CLUSTER;
        size_t n = DC_MIN(len, (size_t)(DC_EXPORT_CLUSTER - off % DC_EXPORT_CLUSTER));

        if (!dc_data_map_has_data(m, cluster) && !dc_all_zero(at, n))
            m->bits[cluster / WORD_BITS] |= 1ull << cluster % WORD_BITS;
        at += n;
        off += n;
        len -= n;
    }
}

void dc_data_map_count(struct dc_data_map *m)
{
    m->data = 0;
    for (size_t i = 0; i < m->words; i++) {
        m->before[i] = m->data;
        m->data += (uint64_t)__builtin_popcountll(m->bits[i]);
    }
}

bool dc_data_map_has_data(const struct dc_data_map *m, uint64_t cluster)
{
    return m->bits[cluster / WORD_BITS] >> cluster % WORD_BITS & 1;
}

uint64_t dc_data_map_count_before(const struct dc_data_map *m, uint64_t cluster)
{
    uint64_t word = m->bits[cluster / WORD_BITS];
    uint64_t lower = (1ull << cluster % WORD_BITS) - 1;

    return m->before[cluster / WORD_BITS] + (uint64_t)__builtin_popcountll(word & lower);
}

uint64_t dc_data_map_find_nth(const struct dc_data_map *m, uint64_t n)
{
    size_t first = 0, end = m->words;

    while (end - first > 1) {
        size_t middle = first + (end - first) / 2;

        if (m->before[middle] <= n)
            first = middle;
        else
            end = middle;
    }
    uint64_t word = m->bits[first];
    for (uint64_t left = n - m->before[first]; left > 0; left--)
        word &= word - 1; /* Clear the lowest set bit. */
    return (uint64_t)first * WORD_BITS + (uint64_t)__builtin_ctzll(word);
}
