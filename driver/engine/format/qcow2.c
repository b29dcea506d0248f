// SPDX-License-Identifier: Apache-2.0
/* format/qcow2.c - walks the L1 and L2 tables, and implements `dc_image_format` for qcow2. */
#include "format/qcow2.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "format/image_load.h"
#include "format/image_map_builder.h"
#include "format/qcow2_stream.h"

/*
 * The tables are walked in disk order. The work is bounded by the disk size, which has been
 * checked against the target.
 */

/* Bounds on the gap between two L2 tables that is read through instead of seeking. */
enum { GAP_MIN = 4096, GAP_MAX = 64 * 1024 };
/* Read-ahead limit for L2 tables that lie close together. */
enum { READ_AHEAD = IMAGE_INNER_ROOM };
/* Smaller clusters mean many L2 tables with little data between them. */
enum { SMALL_CLUSTER = 4096 };
enum { PREFETCH_TABLES = 16 };

static const struct dc_qcow2_header *header_of(const struct dc_image_load *load)
{
    return qcow2_header(&load->build.map->head);
}

/* Returns the L2 table offset in entry `i` of the buffered part of the L1 table. */
static uint64_t get_l2_offset(const struct image_table *l1, uint64_t i)
{
    return dc_be64(l1->buf + 8 * i) & QCOW2_OFFSET_BITS;
}

static int compare_offsets(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(uint64_t));
}

/*
 * Sets `l1->has_duplicates` if two buffered entries point to the same L2 table. Tables are
 * cluster-aligned, so they cannot overlap in any other way.
 */
static int check_l1(struct image_table *l1, struct dc_err *err)
{
    size_t n = l1->len / 8;
    dc_autofree uint64_t *off = malloc(l1->len + 1);

    if (!off)
        return dc_fail(err, DC_NO_MEMORY, 0, "map of a qcow2 image");
    for (size_t i = 0; i < n; i++)
        off[i] = get_l2_offset(l1, i);
    qsort(off, n, sizeof *off, compare_offsets);
    l1->has_duplicates = false;
    for (size_t i = 1; i < n; i++)
        l1->has_duplicates = l1->has_duplicates || (off[i] != 0 && off[i] == off[i - 1]);
    l1->fresh = false;
    return 0;
}

/* Fails if an earlier buffered L1 entry points to the same L2 table. */
static int reject_duplicate_l2(const struct dc_image_load *load, uint64_t index, uint64_t off,
                               struct dc_err *err)
{
    const struct image_table *l1 = &load->tables[IMAGE_TABLE_OUTER];
    uint64_t first = (l1->off - header_of(load)->l1_off) / 8;

    for (uint64_t i = 0; l1->has_duplicates && i < index - first; i++) {
        if (get_l2_offset(l1, i) == off)
            return dc_fail(err, DC_CORRUPT, 0,
                           "L2 tables %" PRIu64 " and %" PRIu64 " are both at %" PRIu64,
                           first + i, index, off);
    }
    return 0;
}

/*
 * Extends `end` over the L2 tables after `index`, as long as each starts within `gap` bytes of
 * the previous one and ends by offset `most`. Returns the new end.
 */
static uint64_t extend_over_nearby_tables(const struct dc_image_load *load, uint64_t index,
                                          uint64_t end, uint64_t gap, uint64_t most)
{
    const struct dc_qcow2_header *h = header_of(load);
    const struct image_table *l1 = &load->tables[IMAGE_TABLE_OUTER];
    uint64_t first = (l1->off - h->l1_off) / 8, cluster = qcow2_cluster(h);
    uint64_t covers = qcow2_l1_covers(h), stretch = load->build.map->index->bytes;

    most = DC_MIN(most, load->build.map->file_bytes);
    for (uint64_t i = index + 1 - first; i < l1->len / 8; i++) {
        uint64_t next = get_l2_offset(l1, i);

        if (next == 0)
            continue;
        if (next < end || next - end > gap || next > most || most - next < cluster ||
            (first + i) * covers >= h->virtual_bytes ||
            !map_builder_needs_region(&load->build, (size_t)((first + i) * covers / stretch)))
            break;
        end = next + cluster;
    }
    return end;
}

/* Announces the next tables after `index` that the current upstream range does not cover. */
static void prefetch_l2_tables(const struct dc_image_load *load, uint64_t index, uint64_t gap)
{
    const struct dc_qcow2_header *h = header_of(load);
    const struct image_table *l1 = &load->tables[IMAGE_TABLE_OUTER];
    const uint64_t first = (l1->off - h->l1_off) / 8, covers = qcow2_l1_covers(h);
    uint64_t from = load->fetch.off, end = load->fetch.range;

    for (uint64_t i = index + 1, n = 0;
         i - first < l1->len / 8 && i * covers < h->virtual_bytes && n < PREFETCH_TABLES; i++) {
        const uint64_t off = get_l2_offset(l1, i - first);

        if (off == 0 || (from <= off && off < end) ||
            !map_builder_needs_region(&load->build,
                                      (size_t)(i * covers / load->build.map->index->bytes)))
            continue;
        from = off;
        end = extend_over_nearby_tables(load, i, off + qcow2_cluster(h), gap, UINT64_MAX);
        load->prefetch(load->prefetch_arg, from, end - from);
        n++;
    }
}

/*
 * Requests `len` bytes of an L2 table, plus nearby tables. The upstream range covers all
 * closely spaced tables, so that one expensive request serves them all.
 */
static void request_l2_table(struct dc_image_load *load, uint64_t index, uint64_t off,
                             uint64_t len)
{
    uint64_t costs = load->build.map->gap_bytes, gap = DC_MAX(costs, (uint64_t)GAP_MIN);
    uint64_t far = len > READ_AHEAD / 2 ? off + DC_MIN(len, (uint64_t)READ_AHEAD) : 0;

    gap = DC_MIN(gap, (uint64_t)GAP_MAX);
    if (far == 0)
        far = extend_over_nearby_tables(load, index, off + len, gap, off + READ_AHEAD);
    image_load_request_table(load, IMAGE_TABLE_INNER, off, far - off, "an L2 table");
    if (qcow2_cluster(header_of(load)) < SMALL_CLUSTER)
        gap = DC_MAX(gap, costs / 2);
    if (load->fetch.in_open_range)
        return;
    load->fetch.range = extend_over_nearby_tables(load, index, off + len, gap, UINT64_MAX);
    if (load->prefetch)
        prefetch_l2_tables(load, index, gap);
}

static int add_extent(struct dc_image_load *load, const struct qcow2_cluster *c, uint64_t guest,
                      uint64_t at, uint64_t len, bool data, struct dc_err *err)
{
    const struct image_extent e = {
        .kind = data ? DC_IMAGE_DATA : DC_IMAGE_ZEROS,
        .guest = guest + at,
        .host = data ? c->host + at : 0,
        .len = len,
    };

    return map_builder_add(&load->build, &e, err);
}

/* Adds an uncompressed cluster to the map, by subcluster if it is only partly allocated. */
static int add_data(struct dc_image_load *load, const struct qcow2_cluster *c, uint64_t guest,
                    struct dc_err *err)
{
    const struct dc_qcow2_header *h = header_of(load);
    uint32_t there = qcow2_guest_bytes(h, guest), at = 0;
    uint32_t sub = qcow2_cluster(h) / QCOW2_SUBCLUSTERS;

    if (c->allocated == UINT32_MAX)
        return add_extent(load, c, guest, 0, there, true, err);
    for (uint32_t i = 0; i < QCOW2_SUBCLUSTERS && at < there; i++) {
        uint32_t left = there - at, len = DC_MIN(sub, left);

        if (add_extent(load, c, guest, at, len, c->allocated >> i & 1, err) != 0)
            return -1;
        at += len;
    }
    return 0;
}

static int add_cluster(struct dc_image_load *load, const uint8_t *entry, struct dc_err *err)
{
    const struct dc_qcow2_header *h = header_of(load);
    struct qcow2_cluster c = {0};
    uint64_t guest = load->guest;

    if (qcow2_l2_entry(h, load->build.map->file_bytes, entry, guest, &c, err) != 0)
        return -1;
    load->guest += qcow2_guest_bytes(h, guest);
    if (c.kind == DC_IMAGE_DATA)
        return add_data(load, &c, guest, err);
    const struct image_extent e = {
        .kind = c.kind,
        .guest = guest,
        .host = c.host,
        .len = load->guest - guest,
        .bytes = c.bytes,
    };
    return map_builder_add(&load->build, &e, err);
}

/* Adds the buffered entries of the L2 table at file offset `off`. */
static int l2_walk(struct dc_image_load *load, uint64_t off, struct dc_err *err)
{
    const struct dc_qcow2_header *h = header_of(load);
    uint32_t bytes = qcow2_entry_bytes(h);
    uint64_t covers = qcow2_l1_covers(h), end;
    uint64_t left = covers - load->guest % covers, rest = h->virtual_bytes - load->guest;

    end = load->guest + DC_MIN(left, rest);
    while (load->guest < end) {
        uint64_t at = off + (load->guest % covers >> h->cluster_bits) * bytes;
        const uint8_t *entry = image_load_get_entry(load, IMAGE_TABLE_INNER, at, bytes);

        if (!entry)
            break;
        if (add_cluster(load, entry, err) != 0)
            return -1;
    }
    return 0;
}

/* Walks the L2 table for `load->guest`, or requests it if it is not buffered. */
static int l2_step(struct dc_image_load *load, uint64_t index, uint64_t off, struct dc_err *err)
{
    const struct dc_qcow2_header *h = header_of(load);
    uint64_t covers = qcow2_l1_covers(h), in_table = load->guest % covers;
    uint64_t skip = (in_table >> h->cluster_bits) * qcow2_entry_bytes(h);

    if (reject_duplicate_l2(load, index, off, err) != 0 ||
        image_load_check_guard(load, off, qcow2_cluster(h), err) != 0)
        return -1;
    if (image_load_get_entry(load, IMAGE_TABLE_INNER, off + skip, qcow2_entry_bytes(h)))
        return l2_walk(load, off, err);
    uint64_t left = covers - in_table, rest = h->virtual_bytes - load->guest;
    uint64_t guest_bytes = DC_MIN(rest, left);
    uint64_t len =
        ((guest_bytes - 1) >> h->cluster_bits) * qcow2_entry_bytes(h) + qcow2_entry_bytes(h);
    request_l2_table(load, index, off + skip, len);
    return 0;
}

/* Requests as much of the L1 table as fits in the buffer. */
static int request_l1_table(struct dc_image_load *load, uint64_t index, uint64_t off,
                            struct dc_err *err)
{
    const struct dc_qcow2_header *h = header_of(load);
    uint64_t entries = (h->virtual_bytes - load->guest) / qcow2_l1_covers(h) + 2;
    uint64_t left = h->l1_entries - index;

    entries = DC_MIN(entries, left);
    entries = DC_MIN(entries, (uint64_t)IMAGE_OUTER_ROOM / 8);
    if (image_load_check_guard(load, off, 8 * entries, err) != 0)
        return -1;
    image_load_request_table(load, IMAGE_TABLE_OUTER, off, 8 * entries, "the L1 table");
    return 0;
}

int qcow2_walk(struct dc_image_load *load, struct dc_err *err)
{
    const struct dc_qcow2_header *h = header_of(load);
    struct image_table *l1 = &load->tables[IMAGE_TABLE_OUTER];
    uint64_t covers = qcow2_l1_covers(h), index = load->guest / covers, off = 0;
    const uint8_t *entry =
        image_load_get_entry(load, IMAGE_TABLE_OUTER, h->l1_off + 8 * index, 8);

    if (!entry)
        return request_l1_table(load, index, h->l1_off + 8 * index, err);
    if (l1->fresh && check_l1(l1, err) != 0)
        return -1;
    if (qcow2_l1_entry(h, load->build.map->file_bytes, entry, index, &off, err) != 0)
        return -1;
    if (off != 0)
        return l2_step(load, index, off, err);
    uint64_t left = covers - load->guest % covers, rest = h->virtual_bytes - load->guest;
    struct image_extent e = {.kind = DC_IMAGE_ZEROS, .len = DC_MIN(left, rest)};

    return image_load_add(load, &e, err);
}

/* --- The `dc_image_format` implementation --- */

_Static_assert(sizeof(struct dc_qcow2_header) <= DC_IMAGE_PRIVATE_BYTES,
               "a head has room for it");

static void describe_image(const struct dc_qcow2_header *h, struct dc_image_info *ret)
{
    *ret = (struct dc_image_info){.version = h->version,
                                  .cluster_bytes = (uint32_t)1 << (h->cluster_bits & 31),
                                  .snapshots = h->snapshots,
                                  .encrypted = h->crypt_method != 0};
    if (h->compression == DC_QCOW2_ZLIB || h->compression == DC_QCOW2_ZSTD)
        (void)snprintf(ret->compression, sizeof ret->compression, "%s",
                       h->compression == DC_QCOW2_ZSTD ? "zstd" : "zlib");
    (void)snprintf(ret->backing_file, sizeof ret->backing_file, "%s", h->backing);
    (void)snprintf(ret->data_file, sizeof ret->data_file, "%s", h->data_file);
}

static int qcow2_parse(const void *head, size_t len, uint64_t file_bytes,
                       struct dc_image_head *ret, struct dc_image_info *ret_info,
                       struct dc_err *err)
{
    struct dc_qcow2_header h;

    if (dc_qcow2_parse(head, len, &h, err) != 0)
        return -1;
    describe_image(&h, ret_info);
    *ret = (struct dc_image_head){.virtual_bytes = h.virtual_bytes};
    if (dc_qcow2_check(&h, file_bytes, err) != 0)
        return -1;
    ret->table_covers = qcow2_l1_covers(&h);
    ret->cluster_bytes = qcow2_cluster(&h);
    ret->compression = h.compression == DC_QCOW2_ZSTD ? DC_BLOCK_ZSTD : DC_BLOCK_DEFLATE;
    memcpy(ret->format_data, &h, sizeof h);
    return 0;
}

const struct dc_image_format dc_image_qcow2 = {
    .name = "qcow2",
    .parse = qcow2_parse,
    .walk = qcow2_walk,
    .stream = qcow2_stream_open,
};
