// SPDX-License-Identifier: Apache-2.0
/* export/qcow2_layout.c - generates any range of a qcow2 image from a raw disk. */
#include "export/qcow2_layout.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"

#define CLUSTER        DC_EXPORT_CLUSTER
#define ENTRIES        (CLUSTER / 8) /* Table entries per cluster. */
#define REFCOUNTS      (CLUSTER / 2) /* Refcounts per block. */
#define COPIED         (1ull << 63)  /* Flags a cluster whose refcount is exactly one. */
#define HEADER_LENGTH  104u
#define REFCOUNT_ORDER 4u /* Refcounts are 2^4 bits wide. */

static uint64_t divide_up(uint64_t n, uint64_t by)
{
    return n / by + (n % by != 0);
}

static void put_be(uint8_t *to, uint64_t value, unsigned bytes)
{
    while (bytes-- > 0) {
        to[bytes] = (uint8_t)value;
        value >>= 8;
    }
}

/* --- Layout --- */

static int count_tables(struct dc_qcow2_layout *q, const struct dc_data_map *map,
                        struct dc_err *err)
{
    q->tables = calloc(q->l1_entries + 1, sizeof *q->tables);
    if (!q->tables)
        return dc_fail(err, DC_NO_MEMORY, 0, "tables of a qcow2 image");
    for (uint64_t i = 0; i < q->l1_entries; i++) {
        uint64_t end = DC_MIN((i + 1) * ENTRIES, map->clusters);
        bool used =
            dc_data_map_count_before(map, end) > dc_data_map_count_before(map, i * ENTRIES);

        q->tables[i + 1] = q->tables[i] + used;
    }
    return 0;
}

int dc_qcow2_layout_init(struct dc_qcow2_layout *q, const struct dc_data_map *map,
                         struct dc_err *err)
{
    uint64_t others, blocks = 0, table = 0, all;

    *q = (struct dc_qcow2_layout){.l1_entries = DC_MAX(divide_up(map->clusters, ENTRIES), 1)};
    if (count_tables(q, map, err) != 0)
        return -1;
    q->l1 = 1;
    q->refcounts = q->l1 + divide_up(q->l1_entries, ENTRIES);
    others = q->refcounts + q->tables[q->l1_entries] + map->data;
    /* Refcount blocks need refcounts too, so iterate until they cover the whole image. */
    do {
        all = others + table + blocks;
        blocks = divide_up(all, REFCOUNTS);
        table = divide_up(blocks, ENTRIES);
    } while (others + table + blocks > all);
    q->blocks = q->refcounts + table;
    q->l2 = q->blocks + blocks;
    q->data = q->l2 + q->tables[q->l1_entries];
    q->end = q->data + map->data;
    return 0;
}

void dc_qcow2_layout_done(struct dc_qcow2_layout *q)
{
    free(q->tables);
    *q = (struct dc_qcow2_layout){0};
}

/* --- Generating one metadata cluster into a zeroed buffer --- */

static void write_header(const struct dc_qcow2_layout *q, uint64_t disk_size, uint8_t *to)
{
    memcpy(to, "QFI\xfb", 4);
    put_be(to + 4, 3, 4);
    put_be(to + 20, DC_EXPORT_CLUSTER_BITS, 4);
    put_be(to + 24, disk_size, 8);
    put_be(to + 36, q->l1_entries, 4);
    put_be(to + 40, q->l1 * CLUSTER, 8);
    put_be(to + 48, q->refcounts * CLUSTER, 8);
    put_be(to + 56, q->blocks - q->refcounts, 4);
    put_be(to + 96, REFCOUNT_ORDER, 4);
    put_be(to + 100, HEADER_LENGTH, 4);
}

static void write_l1(const struct dc_qcow2_layout *q, uint64_t part, uint8_t *to)
{
    uint64_t first = part * ENTRIES, end = DC_MIN(first + ENTRIES, q->l1_entries);

    for (uint64_t i = first; i < end; i++)
        if (q->tables[i + 1] > q->tables[i])
            put_be(to + (i - first) * 8, (q->l2 + q->tables[i]) * CLUSTER | COPIED, 8);
}

static void write_refcount_table(const struct dc_qcow2_layout *q, uint64_t part, uint8_t *to)
{
    uint64_t first = part * ENTRIES, end = DC_MIN(first + ENTRIES, q->l2 - q->blocks);

    for (uint64_t i = first; i < end; i++)
        put_be(to + (i - first) * 8, (q->blocks + i) * CLUSTER, 8);
}

static void write_refcounts(const struct dc_qcow2_layout *q, uint64_t part, uint8_t *to)
{
    uint64_t first = part * REFCOUNTS, end = DC_MIN(first + REFCOUNTS, q->end);

    for (uint64_t i = first; i < end; i++)
        put_be(to + (i - first) * 2, 1, 2);
}

/* Returns the L1 entry that points to the nth L2 table, counting from 0. */
static uint64_t find_l1_entry(const struct dc_qcow2_layout *q, uint64_t n)
{
    uint64_t first = 0, end = q->l1_entries;

    while (end - first > 1) {
        uint64_t middle = first + (end - first) / 2;

        if (q->tables[middle] <= n)
            first = middle;
        else
            end = middle;
    }
    return first;
}

static void write_l2(const struct dc_qcow2_layout *q, const struct dc_data_map *map, uint64_t n,
                     uint8_t *to)
{
    uint64_t first = find_l1_entry(q, n) * ENTRIES;
    uint64_t end = DC_MIN(first + ENTRIES, map->clusters);
    uint64_t at = q->data + dc_data_map_count_before(map, first);

    for (uint64_t i = first; i < end; i++)
        if (dc_data_map_has_data(map, i))
            put_be(to + (i - first) * 8, at++ * CLUSTER | COPIED, 8);
}

static void write_table(const struct dc_qcow2_layout *q, const struct dc_data_map *map,
                        uint64_t disk_size, uint64_t cluster, uint8_t *to)
{
    if (cluster < q->l1)
        write_header(q, disk_size, to);
    else if (cluster < q->refcounts)
        write_l1(q, cluster - q->l1, to);
    else if (cluster < q->blocks)
        write_refcount_table(q, cluster - q->refcounts, to);
    else if (cluster < q->l2)
        write_refcounts(q, cluster - q->blocks, to);
    else
        write_l2(q, map, cluster - q->l2, to);
}

/* --- Reading any range --- */

static int read_table(const struct dc_qcow2_layout *q, const struct dc_data_map *map,
                      uint64_t disk_size, uint64_t off, void *to, size_t len,
                      struct dc_err *err)
{
    dc_autofree uint8_t *table = calloc(1, CLUSTER);

    if (!table)
        return dc_fail(err, DC_NO_MEMORY, 0, "table of a qcow2 image");
    write_table(q, map, disk_size, off / CLUSTER, table);
    memcpy(to, table + off % CLUSTER, len);
    return 0;
}

/* Reads from one data cluster, padding with zeros beyond the end of the disk. */
static int read_data(const struct dc_export_disk *disk, uint64_t cluster, uint64_t within,
                     void *to, size_t len, struct dc_err *err)
{
    uint64_t at = cluster * CLUSTER + within;
    size_t there = at < disk->size ? (size_t)DC_MIN(len, disk->size - at) : 0;

    memset((char *)to + there, 0, len - there);
    return there == 0 ? 0 : dc_export_disk_read(disk, at, to, there, err);
}

int dc_qcow2_layout_read(const struct dc_qcow2_layout *q, const struct dc_data_map *map,
                         const struct dc_export_disk *disk, uint64_t off, void *to, size_t len,
                         struct dc_err *err)
{
    for (char *at = to; len > 0;) {
        uint64_t cluster = off / CLUSTER, within = off % CLUSTER;
        size_t n = DC_MIN(len, (size_t)(CLUSTER - within));
        int rc = cluster < q->data
                     ? read_table(q, map, disk->size, off, at, n, err)
                     : read_data(disk, dc_data_map_find_nth(map, cluster - q->data), within, at,
                                 n, err);

        if (rc != 0)
            return -1;
        at += n;
        off += n;
        len -= n;
    }
    return 0;
}
