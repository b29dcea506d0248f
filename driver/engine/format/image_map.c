// SPDX-License-Identifier: Apache-2.0
/* format/image_map.c - counts, sorts and trims the runs of a cluster map. */
#include "format/image_map.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"

void dc_image_map_free(struct dc_image_map *map)
{
    if (!map)
        return;
    free(map->runs);
    free(map->index);
    free(map);
}

bool dc_image_map_has_compressed(const struct dc_image_map *map)
{
    for (size_t i = map->zeros; i < map->zeros + map->data; i++) {
        if (map->runs[i].kind == DC_IMAGE_COMPRESSED)
            return true;
    }
    return false;
}

void dc_image_map_total(const struct dc_image_map *map, struct dc_image_total *ret)
{
    struct dc_image_total t = {0};
    uint64_t mixed_to = 0; /* End of the last partial block counted. */

    for (size_t i = 0; i < map->zeros + map->data + map->partial; i++) {
        const struct dc_image_run *r = &map->runs[i];

        if (r->kind == DC_IMAGE_ZEROS) {
            t.zeros += r->bytes;
            continue;
        }
        if (r->kind == DC_IMAGE_DATA || r->kind == DC_IMAGE_COMPRESSED) {
            t.data += image_run_bytes(map, r);
        } else if (r->guest >= mixed_to) { /* A partial block is delivered entirely as data. */
            uint64_t begin = dc_align_down(r->guest, map->block);
            uint64_t left = map->head.virtual_bytes - begin;

            t.data += DC_MIN(left, (uint64_t)map->block);
            mixed_to = begin + map->block;
        }
    }
    *ret = t;
}

/* --- Skipping written ranges --- */

struct run_filter {
    struct dc_image_map *map;
    dc_image_durable *durable;
    void *arg;
    struct dc_image_run *to; /* Output array, or NULL to only count the runs. */
    size_t n;
    size_t splits; /* How many more runs may be split in two. */
};

static void keep_run(struct run_filter *s, const struct dc_image_run *r, uint64_t from,
                     uint64_t to)
{
    if (from == to)
        return;
    if (s->to) {
        struct dc_image_run *kept = &s->to[s->n];

        *kept = *r;
        if (r->kind == DC_IMAGE_ZEROS || r->kind == DC_IMAGE_DATA) {
            kept->guest += from;
            kept->host += r->kind == DC_IMAGE_DATA ? from : 0;
            kept->bytes = (to - from) & ((1ull << 56) - 1);
        }
    }
    s->n++;
}

/* Keeps the unwritten parts of a run, splitting it at block boundaries. */
static void skip_written_blocks(struct run_filter *s, const struct dc_image_run *r)
{
    /* Everything before `kept` has been processed. */
    uint64_t at = 0, kept = 0, bytes = r->bytes;

    while (at < bytes) {
        uint64_t len = bytes - at;
        bool durable = s->durable(s->arg, r, at, &len);
        uint64_t from = dc_align_up(at, s->map->block), to = at + len;

        if (to < bytes)
            to = dc_align_down(to, s->map->block);
        bool split = from > kept && to < bytes;
        if (durable && to > from && (!split || s->splits > 0)) {
            s->splits -= split;
            keep_run(s, r, kept, from);
            kept = to;
        }
        at += len;
    }
    keep_run(s, r, kept, bytes);
}

/* Keeps a compressed cluster unless all of it is already written. */
static void skip_written_cluster(struct run_filter *s, const struct dc_image_run *r)
{
    uint64_t bytes = image_run_bytes(s->map, r), at = 0;

    while (at < bytes) {
        uint64_t len = bytes - at;

        if (!s->durable(s->arg, r, at, &len)) {
            keep_run(s, r, 0, bytes);
            return;
        }
        at += len;
    }
}

/*
 * Filters all runs and counts the result by class. `spare` is the number of splits allowed.
 * Zeros get at most half, since they are cheaper to rewrite than data.
 */
static void filter_runs(struct run_filter *s, size_t spare, size_t ret_n[3])
{
    const struct dc_image_map *m = s->map;
    size_t all = m->zeros + m->data + m->partial, before = 0;

    s->n = 0;
    s->splits = spare / 2;
    memset(ret_n, 0, 3 * sizeof *ret_n);
    for (size_t i = 0; i < all; i++) {
        const struct dc_image_run *r = &m->runs[i];

        if (i == m->zeros)
            s->splits += spare - spare / 2;

        if (r->kind == DC_IMAGE_ZEROS || r->kind == DC_IMAGE_DATA)
            skip_written_blocks(s, r);
        else if (r->kind == DC_IMAGE_COMPRESSED)
            skip_written_cluster(s, r);
        else /* Rewriting a partial block is cheaper than checking it. */
            keep_run(s, r, 0, r->bytes);
        ret_n[i < m->zeros ? 0 : i < m->zeros + m->data ? 1 : 2] += s->n - before;
        before = s->n;
    }
}

bool dc_image_map_skip(struct dc_image_map *map, enum dc_image_skip how,
                       dc_image_durable *durable, void *arg)
{
    struct run_filter s = {.map = map, .durable = durable, .arg = arg};
    size_t n[3], spare = SIZE_MAX;

    filter_runs(&s, spare, n);
    if (s.n > map->max && how == DC_IMAGE_SKIP_ALL)
        return false;
    if (s.n > map->max) {
        spare = map->max - (map->zeros + map->data + map->partial);
        filter_runs(&s, spare, n);
    }
    s.to = malloc(DC_MAX(s.n, (size_t)1) * sizeof *s.to);
    if (!s.to)
        return false;
    filter_runs(&s, spare, n);
    free(map->runs);
    map->runs = s.to;
    map->zeros = n[0];
    map->data = n[1];
    map->partial = n[2];
    return true;
}

/* --- Runs of a map --- */

uint32_t dc_image_guest_bytes(const struct dc_image_head *h, uint64_t guest)
{
    uint64_t left = h->virtual_bytes - guest;

    return (uint32_t)DC_MIN(left, (uint64_t)h->cluster_bytes);
}

uint64_t image_run_bytes(const struct dc_image_map *map, const struct dc_image_run *r)
{
    if (r->kind == DC_IMAGE_COMPRESSED || r->kind == DC_IMAGE_PARTIAL_COMPRESSED)
        return dc_image_guest_bytes(&map->head, r->guest);
    return r->bytes;
}

enum image_class image_run_class(const struct dc_image_run *r)
{
    if (r->kind == DC_IMAGE_ZEROS)
        return IMAGE_CLASS_ZEROS;
    return r->kind == DC_IMAGE_DATA || r->kind == DC_IMAGE_COMPRESSED ? IMAGE_CLASS_DATA
                                                                      : IMAGE_CLASS_PARTIAL;
}

int image_run_compare(const void *a_at, const void *b_at)
{
    const struct dc_image_run *a = a_at, *b = b_at;
    enum image_class class_a = image_run_class(a), class_b = image_run_class(b);

    if (class_a != class_b)
        return class_a < class_b ? -1 : 1;
    if (class_a == IMAGE_CLASS_DATA && a->host != b->host)
        return a->host < b->host ? -1 : 1;
    if (a->guest != b->guest)
        return a->guest < b->guest ? -1 : 1;
    return 0;
}
