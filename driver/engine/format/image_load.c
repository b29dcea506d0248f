// SPDX-License-Identifier: Apache-2.0
/* format/image_load.c - builds an image's cluster map from its allocation tables. */
#include "format/image_load.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "format/image_map_builder.h"

/* --- Reading small ranges --- */

void image_fetch_begin(struct image_fetch *f, uint64_t off, uint64_t len, const char *what)
{
    f->off = off;
    f->len = (size_t)len;
    f->what = what;
    f->have = 0;
    f->in_open_range = off >= f->at && off + len <= f->end;
    f->range = 0;
}

static int request_range(struct image_fetch *f, struct dc_stage *up, struct dc_err *err)
{
    f->at = f->off;
    f->end = DC_MAX(f->range, f->off + f->len);
    f->in_open_range = true;
    return dc_stage_seek(up, f->at, f->end - f->at, err);
}

enum dc_pull image_fetch(struct image_fetch *f, struct dc_stage *up, struct dc_err *err)
{
    if (!f->in_open_range && request_range(f, up, err) != 0)
        return DC_PULL_FAIL;
    while (f->have < f->len) {
        uint64_t before = f->off + f->have - f->at; /* Bytes to skip first. */
        size_t cap = before > 0 ? (size_t)DC_MIN(before, (uint64_t)f->room) : f->len - f->have;
        struct dc_span piece = {.buf = f->buf + f->have, .cap = cap};
        enum dc_pull got = dc_stage_pull(up, &piece, err);

        if (got == DC_PULL_WAIT || got == DC_PULL_FAIL)
            return got;
        if (got == DC_PULL_END) {
            (void)dc_fail(err, DC_CORRUPT, 0,
                          "the file ends at byte %" PRIu64 ", inside %s; fetch the image again",
                          f->at, f->what);
            return DC_PULL_FAIL;
        }
        assert(piece.len <= piece.cap); /* Without `whole_holes`, a hole fits the buffer. */
        f->at += piece.len;
        if (before > 0)
            continue;
        if (piece.kind == DC_SPAN_ZERO)
            memset(piece.buf, 0, (size_t)piece.len);
        f->have += (size_t)piece.len;
    }
    return DC_PULL_SPAN;
}

/* --- Opening and closing the loader --- */

int dc_image_load_open(struct dc_stage *up, const struct dc_image_head *h,
                       const struct dc_image_load_options *options, struct dc_image_map *before,
                       struct dc_image_load **ret, struct dc_err *err)
{
    static const size_t room[IMAGE_TABLES] = {IMAGE_OUTER_ROOM, IMAGE_INNER_ROOM};
    struct map_builder build;

    if (map_builder_open(h, options, before, &build, err) != 0)
        return -1;
    struct dc_image_load *load = calloc(1, sizeof *load);
    if (!load) {
        map_builder_drop(&build);
        return dc_fail(err, DC_NO_MEMORY, 0, "map of an image");
    }
    load->up = up;
    load->build = build;
    load->prefetch = options->prefetch;
    load->prefetch_arg = options->prefetch_arg;
    for (int i = 0; i < IMAGE_TABLES; i++) {
        load->tables[i].room = room[i];
        load->tables[i].buf = malloc(room[i]);
        if (!load->tables[i].buf) {
            dc_image_load_close(load);
            return dc_fail(err, DC_NO_MEMORY, 0, "map of an image");
        }
    }
    *ret = load;
    return 0;
}

void dc_image_load_close(struct dc_image_load *load)
{
    if (!load)
        return;
    map_builder_drop(&load->build);
    for (int i = 0; i < IMAGE_TABLES; i++)
        free(load->tables[i].buf);
    free(load);
}

void image_load_set_guard(struct dc_image_load *load, image_load_guard *guard, void *arg)
{
    load->guard = guard;
    load->guard_arg = arg;
}

/* --- Helpers for format implementations --- */

const uint8_t *image_load_get_entry(const struct dc_image_load *load, unsigned which,
                                    uint64_t off, size_t len)
{
    const struct image_table *t = &load->tables[which];

    if (off < t->off || off - t->off > t->len || t->len - (off - t->off) < len)
        return NULL;
    return t->buf + (off - t->off);
}

void image_load_request_table(struct dc_image_load *load, unsigned which, uint64_t off,
                              uint64_t len, const char *what)
{
    struct image_table *t = &load->tables[which];

    assert(len > 0 && len <= t->room);
    t->off = off;
    t->len = 0;
    load->wanted = t;
    load->fetch.buf = t->buf;
    load->fetch.room = t->room;
    image_fetch_begin(&load->fetch, off, len, what);
}

int image_load_check_guard(const struct dc_image_load *load, uint64_t off, uint64_t len,
                           struct dc_err *err)
{
    return load->guard ? load->guard(load->guard_arg, off, len, err) : 0;
}

int image_load_add(struct dc_image_load *load, struct image_extent *e, struct dc_err *err)
{
    e->guest = load->guest;
    load->guest += e->len;
    return map_builder_add(&load->build, e, err);
}

/* Requests the remaining table entries from `n` on, as many as fit in the buffer. */
static int request_flat_entries(struct dc_image_load *load, const struct image_flat_table *flat,
                                uint64_t at, uint64_t n, struct dc_err *err)
{
    uint64_t size = load->build.map->head.virtual_bytes;
    uint64_t left = (size - 1) / flat->block_bytes + 1 - n; /* Blocks remaining. */
    uint64_t entries = left + (flat->chunk_entries > 0 ? left / flat->chunk_entries + 1 : 0);
    uint64_t most = load->tables[IMAGE_TABLE_INNER].room / flat->entry_bytes;
    uint64_t bytes = DC_MIN(entries, most) * flat->entry_bytes;

    if (left == 0 || at >= load->build.map->file_bytes)
        return dc_fail(err, DC_CORRUPT, 0, "%s ends before the volume does", flat->what);
    uint64_t there = load->build.map->file_bytes - at;
    bytes = DC_MIN(bytes, DC_MAX(there, (uint64_t)flat->entry_bytes));
    if (image_load_check_guard(load, at, bytes, err) != 0)
        return -1;
    image_load_request_table(load, IMAGE_TABLE_INNER, at, bytes, flat->what);
    return 0;
}

uint64_t image_load_region_remaining(const struct dc_image_load *load)
{
    uint64_t left = load->build.map->head.virtual_bytes - load->guest;
    uint64_t bytes = load->build.map->index->bytes;

    return DC_MIN(left, bytes - load->guest % bytes);
}

int image_load_walk_flat_table(struct dc_image_load *load, const struct image_flat_table *flat,
                               struct dc_err *err)
{
    const struct dc_image_head *h = &load->build.map->head;
    uint64_t end = load->guest + image_load_region_remaining(load);

    while (load->guest < end) {
        uint64_t n = load->guest / flat->block_bytes, left = h->virtual_bytes - load->guest;
        uint64_t at =
            flat->off +
            (n + (flat->chunk_entries > 0 ? n / flat->chunk_entries : 0)) * flat->entry_bytes;
        const uint8_t *entry =
            image_load_get_entry(load, IMAGE_TABLE_INNER, at, flat->entry_bytes);
        struct image_extent e = {.kind = DC_IMAGE_ZEROS,
                                 .len = DC_MIN(left, flat->block_bytes)};

        if (!entry)
            return request_flat_entries(load, flat, at, n, err);
        if (flat->entry(load, entry, n, e.len, &e, err) != 0 ||
            image_load_add(load, &e, err) != 0)
            return -1;
    }
    return 0;
}

/* --- Loading a map --- */

static enum dc_pull fetch_table(struct dc_image_load *load, struct dc_err *err)
{
    enum dc_pull got = image_fetch(&load->fetch, load->up, err);

    if (got != DC_PULL_SPAN)
        return got;
    load->wanted->len = load->fetch.len;
    load->wanted->fresh = true;
    load->wanted = NULL;
    return got;
}

/*
 * At the start of an index region, skips the regions that have nothing for this map. Extents
 * are always split at region boundaries, so that every window sees the same extents.
 */
static int begin_region(struct dc_image_load *load, struct dc_err *err)
{
    struct image_index *x = load->build.map->index;
    uint64_t size = load->build.map->head.virtual_bytes;

    if (load->guest % x->bytes != 0 && load->guest != size)
        return 0;
    if (map_builder_flush_extent(&load->build, err) != 0)
        return -1;
    if (load->guest > load->region_start)
        x->region[load->region_start / x->bytes].known = true;
    while (load->guest < size &&
           !map_builder_needs_region(&load->build, (size_t)(load->guest / x->bytes))) {
        uint64_t left = size - load->guest;

        load->guest += DC_MIN(left, x->bytes);
    }
    load->region_start = load->guest;
    return 0;
}

enum dc_pull dc_image_load_step(struct dc_image_load *load, struct dc_image_map **ret,
                                struct dc_err *err)
{
    const struct dc_image_head *h = &load->build.map->head;

    while (load->wanted || load->guest < h->virtual_bytes) {
        if (load->wanted) {
            enum dc_pull got = fetch_table(load, err);

            if (got != DC_PULL_SPAN)
                return got;
        }
        if (begin_region(load, err) != 0)
            return DC_PULL_FAIL;
        if (load->guest < h->virtual_bytes && h->format->walk(load, err) != 0)
            return DC_PULL_FAIL;
    }
    if (begin_region(load, err) != 0)
        return DC_PULL_FAIL;
    return map_builder_finish(&load->build, ret, err) == 0 ? DC_PULL_SPAN : DC_PULL_FAIL;
}
