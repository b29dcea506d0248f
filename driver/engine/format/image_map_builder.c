// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_map_builder.c - turns an image's extents into block-aligned runs.
 *
 * Extents that are adjacent on the disk and in the file are merged. Their unaligned ends become
 * DC_IMAGE_PARTIAL runs, from which whole sink blocks are assembled later.
 */
#include "format/image_map_builder.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "format/image_format.h"
#include "format/image_map.h"

/* --- The region index --- */

/* Limits the index to 384 KiB. On a 10 TiB disk, each region then covers two typical tables. */
enum { MAX_REGIONS = 16384 };

struct image_index *image_index_new(const struct dc_image_head *h, uint32_t block)
{
    uint64_t size = h->virtual_bytes, bytes = DC_MAX(h->table_covers, (uint64_t)block);

    while (size / bytes >= MAX_REGIONS)
        bytes *= 2;
    size_t n = (size_t)(size / bytes) + 1;
    struct image_index *x = calloc(1, sizeof *x + n * sizeof *x->region);
    if (!x)
        return NULL;
    x->bytes = bytes;
    x->n = n;
    for (size_t i = 0; i < n; i++)
        x->region[i].host_from = UINT64_MAX;
    return x;
}

void image_index_add(struct image_index *x, const struct dc_image_run *run)
{
    struct image_region *s = &x->region[run->guest / x->bytes];

    if (image_run_class(run) == IMAGE_CLASS_PARTIAL)
        s->has_partial = true;
    if (image_run_class(run) != IMAGE_CLASS_DATA)
        return;
    s->host_from = DC_MIN(s->host_from, run->host);
    s->host_to = DC_MAX(s->host_to, run->host);
}

/*
 * Returns true if region `i` overlaps [from, to) for a class of runs that is sorted by disk
 * offset.
 */
static bool overlaps_by_disk_offset(const struct image_index *x, size_t i,
                                    enum image_class class, const struct dc_image_run *from,
                                    const struct dc_image_run *to)
{
    uint64_t begin = i * x->bytes, end = begin + x->bytes;
    int after = from ? (int)class - (int)image_run_class(from) : 1;
    int before = to ? (int)image_run_class(to) - (int)class : 1;

    return (after > 0 || (after == 0 && from->guest < end)) &&
           (before > 0 || (before == 0 && to->guest > begin));
}

static bool overlaps_by_file_offset(const struct image_region *s,
                                    const struct dc_image_run *from,
                                    const struct dc_image_run *to)
{
    int after = from ? IMAGE_CLASS_DATA - (int)image_run_class(from) : 1;
    int before = to ? (int)image_run_class(to) - IMAGE_CLASS_DATA : 1;

    if (s->known && s->host_from > s->host_to)
        return false;
    return (after > 0 || (after == 0 && (!s->known || from->host <= s->host_to))) &&
           (before > 0 || (before == 0 && (!s->known || to->host >= s->host_from)));
}

bool image_index_may_contain(const struct image_index *x, size_t i,
                             const struct dc_image_run *from, const struct dc_image_run *to)
{
    const struct image_region *s = &x->region[i];

    return overlaps_by_disk_offset(x, i, IMAGE_CLASS_ZEROS, from, to) ||
           overlaps_by_file_offset(s, from, to) ||
           ((s->has_partial || !s->known) &&
            overlaps_by_disk_offset(x, i, IMAGE_CLASS_PARTIAL, from, to));
}

/* --- The builder --- */

enum { INITIAL_RUNS = 1024 }; /* Initial capacity in runs, enough for most images. */
enum { MIN_BLOCKS = 4 }; /* A map has room for at least this many fully fragmented blocks. */
enum { MIN_FRAGMENT = 512 }; /* No extent is smaller than a sector. */

int map_builder_open(const struct dc_image_head *h, const struct dc_image_load_options *options,
                     struct dc_image_map *before, struct map_builder *ret, struct dc_err *err)
{
    struct dc_image_map *map = calloc(1, sizeof *map);
    size_t least = MIN_BLOCKS * DC_MAX(options->block / MIN_FRAGMENT, 1u);

    assert(!before || !before->last);
    if (map) {
        map->head = *h;
        map->file_bytes = options->file_bytes;
        map->gap_bytes = options->gap_bytes;
        map->block = options->block;
        map->first = !before;
        map->last = true;
        /* Use only half of the memory, since qsort() may copy the array. */
        map->max = DC_MAX(options->memory_bytes / 2 / sizeof *map->runs, least);
        map->index = before ? dc_steal(before->index) : image_index_new(h, options->block);
    }
    *ret = (struct map_builder){.map = map};
    if (before) {
        ret->from = before->next;
        ret->data_end = before->data_end;
    }
    dc_image_map_free(before);
    if (map && map->index)
        return 0;
    map_builder_drop(ret);
    return dc_fail(err, DC_NO_MEMORY, 0, "map of an image");
}

/*
 * Makes room in a full map by leaving its second half, and all later runs, to the next window.
 */
static void drop_second_half(struct map_builder *b)
{
    struct dc_image_map *map = b->map;
    size_t keep = b->n / 2;

    qsort(map->runs, b->n, sizeof *map->runs, image_run_compare);
    map->next = map->runs[keep];
    /* Keep all parts of a block in the same window. */
    if (image_run_class(&map->next) == IMAGE_CLASS_PARTIAL) {
        map->next.guest = dc_align_down(map->next.guest, map->block);
        while (keep > 0 && image_run_compare(&map->runs[keep - 1], &map->next) >= 0)
            keep--;
    }
    assert(keep > 0);
    b->n = keep;
    map->last = false;
}

static bool is_in_window(const struct map_builder *b, const struct dc_image_run *run)
{
    return (b->map->first || image_run_compare(run, &b->from) >= 0) &&
           (b->map->last || image_run_compare(run, &b->map->next) < 0);
}

static int grow_runs(struct map_builder *b, struct dc_err *err)
{
    size_t room = b->room == 0 ? INITIAL_RUNS : b->room * 2;

    room = DC_MIN(room, b->map->max);
    void *grown = realloc(b->map->runs, room * sizeof *b->map->runs);
    if (!grown)
        return dc_fail(err, DC_NO_MEMORY, 0, "map of an image");
    b->map->runs = grown;
    b->room = room;
    return 0;
}

static int add_run(struct map_builder *b, enum dc_image_kind kind, uint64_t guest,
                   uint64_t host, uint64_t bytes, struct dc_err *err)
{
    const struct dc_image_run run = {
        .guest = guest,
        .host = host,
        .bytes = bytes & ((1ull << 56) - 1), /* Truncate to the width of the bit field. */
        .kind = (uint8_t)kind,
    };

    image_index_add(b->map->index, &run);
    if (is_in_window(b, &run) && b->n == b->map->max)
        drop_second_half(b);
    if (!is_in_window(b, &run))
        return 0;
    if (b->n == b->room && grow_runs(b, err) != 0)
        return -1;
    b->map->runs[b->n++] = run;
    return 0;
}

/* Adds an extent as a run of whole blocks, plus runs for its unaligned start and end. */
static int add_extent(struct map_builder *b, const struct image_extent *e, struct dc_err *err)
{
    uint64_t block = b->map->block, end = e->guest + e->len;
    uint64_t first = dc_align_up(e->guest, block), last = dc_align_down(end, block);
    /* Unaligned zeros need no run, because partial blocks start out zeroed. */
    bool zeros = e->kind == DC_IMAGE_ZEROS;

    first = DC_MIN(first, end);
    if (end == b->map->head.virtual_bytes)
        last = end;
    last = DC_MAX(last, first);
    if (e->kind == DC_IMAGE_COMPRESSED)
        return add_run(
            b, last - first == e->len ? DC_IMAGE_COMPRESSED : DC_IMAGE_PARTIAL_COMPRESSED,
            e->guest, e->host, e->bytes, err);
    if (!zeros && first > e->guest &&
        add_run(b, DC_IMAGE_PARTIAL, e->guest, e->host, first - e->guest, err) != 0)
        return -1;
    if (last > first && add_run(b, e->kind, first, zeros ? 0 : e->host + (first - e->guest),
                                last - first, err) != 0)
        return -1;
    if (!zeros && end > last &&
        add_run(b, DC_IMAGE_PARTIAL, last, e->host + (last - e->guest), end - last, err) != 0)
        return -1;
    return 0;
}

int map_builder_add(struct map_builder *b, const struct image_extent *e, struct dc_err *err)
{
    struct image_extent *o = &b->open;

    if (o->len > 0 && o->kind == e->kind && e->kind != DC_IMAGE_COMPRESSED &&
        (e->kind == DC_IMAGE_ZEROS || o->host + o->len == e->host)) {
        assert(o->guest + o->len == e->guest);
        o->len += e->len;
        return 0;
    }
    struct image_extent done = *o;
    *o = *e;
    return done.len > 0 ? add_extent(b, &done, err) : 0;
}

int map_builder_flush_extent(struct map_builder *b, struct dc_err *err)
{
    struct image_extent done = b->open;

    b->open.len = 0;
    return done.len > 0 ? add_extent(b, &done, err) : 0;
}

bool map_builder_needs_region(const struct map_builder *b, size_t i)
{
    return image_index_may_contain(b->map->index, i, b->map->first ? NULL : &b->from,
                                   b->map->last ? NULL : &b->map->next);
}

/*
 * Ends each compressed cluster where the next one starts in the file. The runs must be sorted.
 */
static void trim_compressed_runs(struct map_builder *b)
{
    struct dc_image_map *map = b->map;

    for (size_t i = map->zeros; i < map->zeros + map->data; i++) {
        struct dc_image_run *run = &map->runs[i];
        const struct dc_image_run *next = i + 1 < map->zeros + map->data ? run + 1 : &map->next;

        if (next == &map->next && (map->last || image_run_class(next) != IMAGE_CLASS_DATA))
            continue;
        uint64_t room = next->host - run->host;
        if (run->kind == DC_IMAGE_COMPRESSED && room > 0 && room < run->bytes)
            run->bytes = room & ((1ull << 56) - 1);
    }
}

/* Sets `map->data_end`, and rejects overlapping runs if the format forbids them. */
static int check_data(const struct map_builder *b, struct dc_err *err)
{
    struct dc_image_map *map = b->map;
    uint64_t end = b->data_end;

    for (size_t i = map->zeros; i < map->zeros + map->data; i++) {
        const struct dc_image_run *run = &map->runs[i];
        uint64_t run_end = run->host + run->bytes;

        if (map->head.exclusive && run->host < end)
            return dc_fail(err, DC_CORRUPT, 0,
                           "two blocks of the %s image are both stored at file offset %" PRIu64
                           "; one of them is for volume offset %" PRIu64,
                           map->head.format->name, run->host, run->guest);
        end = DC_MAX(end, run_end);
    }
    map->data_end = end;
    return 0;
}

int map_builder_finish(struct map_builder *b, struct dc_image_map **ret, struct dc_err *err)
{
    struct dc_image_map *map = b->map;

    if (map_builder_flush_extent(b, err) != 0)
        return -1;
    if (b->n > 0)
        qsort(map->runs, b->n, sizeof *map->runs, image_run_compare);
    for (size_t i = 0; i < b->n; i++) {
        enum image_class class = image_run_class(&map->runs[i]);

        (*(class == IMAGE_CLASS_ZEROS  ? &map->zeros
           : class == IMAGE_CLASS_DATA ? &map->data
                                       : &map->partial))++;
    }
    if (map->head.has_inexact_sizes)
        trim_compressed_runs(b);
    if (check_data(b, err) != 0)
        return -1;
    *ret = dc_steal(b->map);
    return 0;
}

void map_builder_drop(struct map_builder *b)
{
    dc_image_map_free(b->map);
    b->map = NULL;
}
