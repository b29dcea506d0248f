// SPDX-License-Identifier: Apache-2.0
/* format/vmdk.c - walks the grain tables, and implements `dc_image_format` for VMDK. */
#include "format/vmdk.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "format/image_format.h"
#include "format/image_load.h"
#include "format/vmdk_descriptor.h"

/* Grain tables at most this far apart are read together. */
enum { GAP_MAX = 64 * 1024 };

#define JOINED_COVERS (32 * DC_MIB) /* Disk bytes covered by a typical grain table. */

struct vmdk {
    struct dc_vmdk_header header;
    /* Replaces `header` for a multi-file image. Otherwise NULL. */
    const struct dc_vmdk_layout *layout;
};

_Static_assert(sizeof(struct vmdk) <= DC_IMAGE_PRIVATE_BYTES, "a head has room for it");

static const struct vmdk *vmdk_of(const struct dc_image_head *h)
{
    return (const void *)h->format_data;
}

static const struct dc_vmdk_header *header_of(const struct dc_image_head *h)
{
    return &vmdk_of(h)->header;
}

void dc_vmdk_head_make(const struct dc_vmdk_header *h, struct dc_image_head *ret)
{
    *ret = (struct dc_image_head){.format = &dc_image_vmdk,
                                  .virtual_bytes = h->virtual_bytes,
                                  .table_covers = dc_vmdk_table_covers(h),
                                  /* Only the redundant tables come earlier. */
                                  .tables_off = h->dir_off,
                                  .exclusive = true};
    if (dc_vmdk_is_compressed(h)) {
        ret->cluster_bytes = (uint32_t)h->grain_bytes;
        ret->compression = DC_BLOCK_ZLIB;
        ret->has_inexact_sizes = true;
    }
    memcpy(ret->format_data, h, sizeof *h);
}

void dc_vmdk_head_from_layout(const struct dc_vmdk_layout *layout, struct dc_image_head *ret)
{
    const struct vmdk own = {.layout = layout};

    *ret = (struct dc_image_head){.format = &dc_image_vmdk,
                                  .virtual_bytes = layout->bytes,
                                  .table_covers = JOINED_COVERS,
                                  .exclusive = true};
    memcpy(ret->format_data, &own, sizeof own);
}

static void describe_image(const struct dc_vmdk_header *h, struct dc_image_info *ret)
{
    *ret = (struct dc_image_info){.version = h->version, .encrypted = h->encrypted};
    if (h->grain_bytes <= UINT32_MAX)
        ret->cluster_bytes = (uint32_t)h->grain_bytes;
    if (dc_vmdk_is_compressed(h))
        (void)snprintf(ret->compression, sizeof ret->compression, "zlib");
    (void)snprintf(ret->variant, sizeof ret->variant, "%.*s", (int)sizeof ret->variant - 1,
                   h->create_type);
    (void)snprintf(ret->backing_file, sizeof ret->backing_file, "%s", h->parent);
    if (h->kind == DC_VMDK_DESCRIPTOR)
        (void)snprintf(ret->data_file, sizeof ret->data_file, "%s", h->extent);
}

static int vmdk_parse(const void *head, size_t len, uint64_t file_bytes,
                      struct dc_image_head *ret, struct dc_image_info *ret_info,
                      struct dc_err *err)
{
    struct dc_vmdk_header h;

    if (dc_vmdk_parse(head, len, &h, err) != 0)
        return -1;
    describe_image(&h, ret_info);
    *ret = (struct dc_image_head){.virtual_bytes = h.virtual_bytes, .exclusive = true};
    if (dc_vmdk_check(&h, file_bytes, err) != 0)
        return -1;
    dc_vmdk_head_make(&h, ret);
    return 0;
}

/* --- Tables --- */

/*
 * Reads the footer of a stream-optimized image, whose header lacks the grain directory's
 * offset.
 */
static int read_footer(struct dc_image_load *load, struct dc_err *err)
{
    struct dc_image_map *map = load->build.map;
    uint64_t at = map->file_bytes - DC_VMDK_END_BYTES;
    struct dc_vmdk_header h = *header_of(&map->head);

    if (map->file_bytes < DC_VMDK_END_BYTES || map->file_bytes == UINT64_MAX)
        return dc_fail(err, DC_CORRUPT, 0,
                       "the VMDK image has no footer to locate its grain directory; fetch the "
                       "image again");
    const uint8_t *end = image_load_get_entry(load, IMAGE_TABLE_OUTER, at, DC_VMDK_END_BYTES);
    if (!end) {
        image_load_request_table(load, IMAGE_TABLE_OUTER, at, DC_VMDK_END_BYTES, "the footer");
        return 0;
    }
    if (dc_vmdk_parse_footer(end, &h, map->file_bytes, err) != 0)
        return -1;
    memcpy(map->head.format_data, &h, sizeof h);
    return 0;
}

/*
 * A sparse file within the concatenated extents. Its internal offsets are relative to
 * `file_off`.
 */
struct sparse_extent {
    const struct dc_vmdk_header *h;
    uint64_t start; /* Disk offset of the extent. */
    uint64_t file_off, file_bytes;
};

static const uint8_t *find_directory_entry(const struct dc_image_load *load,
                                           const struct sparse_extent *s, uint64_t index)
{
    return image_load_get_entry(load, IMAGE_TABLE_OUTER,
                                s->file_off + s->h->dir_off + 4 * index, 4);
}

/* Requests as much of the grain directory as fits in the buffer. */
static int request_grain_directory(struct dc_image_load *load, const struct sparse_extent *s,
                                   uint64_t index, struct dc_err *err)
{
    uint64_t left = dc_vmdk_count_tables(s->h) - index,
             off = s->file_off + s->h->dir_off + 4 * index;
    uint64_t bytes = 4 * DC_MIN(left, (uint64_t)IMAGE_OUTER_ROOM / 4);

    if (image_load_check_guard(load, off, bytes, err) != 0)
        return -1;
    image_load_request_table(load, IMAGE_TABLE_OUTER, off, bytes, "the grain directory");
    return 0;
}

/*
 * Extends `end` over the closely spaced grain tables after `index`, up to offset `most`.
 * Returns the new end.
 */
static uint64_t extend_over_nearby_tables(const struct dc_image_load *load,
                                          const struct sparse_extent *s, uint64_t index,
                                          uint64_t end, uint64_t most)
{
    uint64_t bytes = 4ull * s->h->table_entries;

    most = DC_MIN(most, s->file_bytes);
    for (uint64_t i = index + 1; i < dc_vmdk_count_tables(s->h); i++) {
        const uint8_t *entry = find_directory_entry(load, s, i);
        uint64_t next = entry ? (uint64_t)dc_le32(entry) * DC_VMDK_SECTOR : 0;

        if (entry && next == 0)
            continue;
        if (next < end || next - end > GAP_MAX || next + bytes > most)
            break;
        end = next + bytes;
    }
    return end;
}

static int request_grain_table(struct dc_image_load *load, const struct sparse_extent *s,
                               uint64_t index, uint64_t off, struct dc_err *err)
{
    uint64_t bytes = 4ull * s->h->table_entries;
    uint64_t end =
        extend_over_nearby_tables(load, s, index, off + bytes, off + IMAGE_INNER_ROOM);

    if (image_load_check_guard(load, s->file_off + off, end - off, err) != 0)
        return -1;
    image_load_request_table(load, IMAGE_TABLE_INNER, s->file_off + off, end - off,
                             "a grain table");
    if (!load->fetch.in_open_range)
        load->fetch.range =
            s->file_off + extend_over_nearby_tables(load, s, index, off + bytes, UINT64_MAX);
    return 0;
}

/* Adds the grain at `load->guest` to the map, stopping at disk offset `end`. */
static int add_grain(struct dc_image_load *load, const struct sparse_extent *s,
                     const uint8_t *table, uint64_t end, struct dc_err *err)
{
    const struct dc_vmdk_header *h = s->h;
    const uint64_t at = load->guest - s->start, within = at % h->grain_bytes;
    const uint8_t *entry = table + 4 * (at % dc_vmdk_table_covers(h) / h->grain_bytes);
    struct image_extent e = {.kind = DC_IMAGE_ZEROS,
                             .len = DC_MIN(end - load->guest, h->grain_bytes - within)};
    uint64_t host = 0;

    if (dc_vmdk_locate_grain(h, s->file_bytes, entry, at - within, &host, err) != 0)
        return -1;
    /* Only the marker has the compressed size, so use an upper bound. */
    if (host != 0 && dc_vmdk_is_compressed(h)) {
        uint64_t most = 2 * h->grain_bytes, there = s->file_bytes - host;

        e.kind = DC_IMAGE_COMPRESSED;
        e.host = host + DC_VMDK_GRAIN_HEAD;
        e.bytes = DC_MIN(most, there) - DC_VMDK_GRAIN_HEAD;
    } else if (host != 0) {
        e.kind = DC_IMAGE_DATA;
        e.host = s->file_off + host + within;
    }
    return image_load_add(load, &e, err);
}

/* Walks one grain table, or at most `most` bytes of the disk. */
static int walk_sparse(struct dc_image_load *load, const struct sparse_extent *s, uint64_t most,
                       struct dc_err *err)
{
    const uint64_t covers = dc_vmdk_table_covers(s->h), at = load->guest - s->start;
    const uint64_t index = at / covers, len = DC_MIN(covers - at % covers, most);
    const uint8_t *entry = find_directory_entry(load, s, index);
    uint64_t off = 0;

    if (!entry)
        return request_grain_directory(load, s, index, err);
    if (dc_vmdk_locate_table(s->h, s->file_bytes, entry, index, &off, err) != 0)
        return -1;
    if (off == 0)
        return image_load_add(load, &(struct image_extent){.kind = DC_IMAGE_ZEROS, .len = len},
                              err);
    const uint8_t *table = image_load_get_entry(load, IMAGE_TABLE_INNER, s->file_off + off,
                                                4ull * s->h->table_entries);
    if (!table)
        return request_grain_table(load, s, index, off, err);
    for (uint64_t end = load->guest + len; load->guest < end;) {
        if (add_grain(load, s, table, end, err) != 0)
            return -1;
    }
    return 0;
}

static int walk_extent(struct dc_image_load *load, const struct dc_vmdk_extent *x,
                       struct dc_err *err)
{
    const struct sparse_extent s = {&x->header, x->start, x->file_off, x->file_bytes};
    const uint64_t at = load->guest - x->start, stretch = image_load_region_remaining(load);
    struct image_extent e = {.kind = DC_IMAGE_ZEROS, .len = DC_MIN(x->bytes - at, stretch)};

    if (x->kind == DC_EXTENT_SPARSE)
        return walk_sparse(load, &s, e.len, err) == 0 ? 0
                                                      : dc_wrap(err, "the extent %s", x->name);
    if (x->kind == DC_EXTENT_FLAT) {
        e.kind = DC_IMAGE_DATA;
        e.host = x->file_off + x->offset + at;
    }
    return image_load_add(load, &e, err);
}

static int vmdk_walk(struct dc_image_load *load, struct dc_err *err)
{
    const struct vmdk *v = vmdk_of(&load->build.map->head);
    const struct sparse_extent s = {.h = &v->header, .file_bytes = load->build.map->file_bytes};

    if (v->layout)
        return walk_extent(load, dc_vmdk_layout_find(v->layout, load->guest), err);
    if (v->header.dir_off == DC_VMDK_DIR_IN_END)
        return read_footer(load, err);
    return walk_sparse(load, &s, v->header.virtual_bytes - load->guest, err);
}

/* --- Streams --- */

/*
 * An uncompressed image has its tables first, so it uses the generic stream reader. A
 * stream-optimized image needs no tables.
 */
static int vmdk_stream(struct dc_stage *up, const struct dc_image_head *h,
                       const struct dc_image_stream_options *options, struct dc_loop *loop,
                       struct dc_waker waker, struct dc_stage **ret, struct dc_err *err)
{
    const struct vmdk_stream_options own = {.block = options->block, .advice = options->advice};

    if (!dc_vmdk_is_compressed(header_of(h)))
        return image_stream_open(up, h, options, loop, waker, ret, err);
    return vmdk_stream_open(up, header_of(h), &own, ret, err);
}

const struct dc_image_format dc_image_vmdk = {
    .name = "vmdk",
    .parse = vmdk_parse,
    .walk = vmdk_walk,
    .stream = vmdk_stream,
};
