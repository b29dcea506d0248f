// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2_written_ranges.c - tracks which clusters of a streamed image have been
 * delivered.
 */
#include "format/qcow2_stream.h"

#include <assert.h>
#include <stdlib.h>

#include "base/num.h"

enum {
    RANGE_MAX_BYTES = 20, /* Maximum encoded size of a range (two varints). */
    MARK_EVERY = 64,      /* Ranges per index entry. */
    RANGE_MIN_BYTES = 2,  /* Minimum encoded size of a range, which bounds the index. */
};

static bool list_init(struct qcow2_written_list *l, unsigned bits, size_t memory_bytes)
{
    *l = (struct qcow2_written_list){.bits = bits, .max = memory_bytes / 5 * 4};
    l->marks_max = l->max / RANGE_MIN_BYTES / MARK_EVERY + 1;
    l->encoded = malloc(l->max + 1);
    l->mark = calloc(l->marks_max, sizeof *l->mark);
    return l->encoded && l->mark;
}

int qcow2_written_init(struct qcow2_written *p, const struct dc_qcow2_header *h,
                       size_t memory_bytes, struct dc_err *err)
{
    bool data = list_init(&p->data, h->cluster_bits, memory_bytes / 2);
    bool packed = list_init(&p->packed, 0, memory_bytes / 2);

    p->sum = 0;
    return data && packed ? 0
                          : dc_fail(err, DC_NO_MEMORY, 0, "clusters of a streamed qcow2 image");
}

void qcow2_written_done(struct qcow2_written *p)
{
    free(p->data.encoded);
    free(p->data.mark);
    free(p->packed.encoded);
    free(p->packed.mark);
}

/* Returns true if there is room for the pending range and one more. */
static bool has_room(const struct qcow2_written_list *l)
{
    return l->max - l->len >= 2 * (size_t)RANGE_MAX_BYTES;
}

bool qcow2_written_has_room(const struct qcow2_written *p)
{
    return has_room(&p->data) && has_room(&p->packed);
}

/* --- Varints, with seven bits per byte --- */

static void put_varint(struct qcow2_written_list *p, uint64_t n)
{
    for (; n > 0x7f; n >>= 7)
        p->encoded[p->len++] = (uint8_t)(n | 0x80);
    p->encoded[p->len++] = (uint8_t)n;
}

static uint64_t get_varint(const struct qcow2_written_list *p, size_t *at)
{
    uint64_t n = 0;
    unsigned shift = 0;

    while (p->encoded[*at] & 0x80) {
        n |= (uint64_t)(p->encoded[(*at)++] & 0x7f) << shift;
        shift += 7;
    }
    return n | (uint64_t)p->encoded[(*at)++] << shift;
}

/* --- Recording delivered clusters --- */

/*
 * Hashes a cluster's file and disk position for an order-independent sum. Uses the MurmurHash3
 * finalizer.
 */
static uint64_t hash_position(uint64_t host, uint64_t guest)
{
    uint64_t n = host * 0x9e3779b97f4a7c15ull + guest;

    n = (n ^ n >> 33) * 0xff51afd7ed558ccdull;
    n = (n ^ n >> 33) * 0xc4ceb9fe1a85ec53ull;
    return n ^ n >> 33;
}

/* Sums the position hashes of the clusters that start within a range. */
static uint64_t hash_cluster_range(const struct qcow2_written *p, uint64_t host, uint64_t guest,
                                   uint64_t len)
{
    unsigned bits = p->data.bits;
    uint64_t cluster = 1ull << bits, sum = 0;

    for (uint64_t at = dc_align_up(host, cluster) - host; at < len; at += cluster)
        sum += hash_position((host + at) >> bits, (guest + at) >> bits);
    return sum;
}

static void range_close(struct qcow2_written_list *p)
{
    uint64_t first = p->from >> p->bits, behind = ((p->to - 1) >> p->bits) + 1;

    if (p->from == p->to)
        return;
    assert(p->max - p->len >= RANGE_MAX_BYTES);
    if (p->ranges % MARK_EVERY == 0 && p->marks < p->marks_max)
        p->mark[p->marks++] = (struct qcow2_written_mark){p->encoded_end, p->len};
    put_varint(p, first - p->encoded_end);
    put_varint(p, behind - first);
    p->encoded_end = behind;
    p->ranges++;
}

static void add_range(struct qcow2_written_list *l, uint64_t host, uint64_t end)
{
    if (l->to != host || l->from == l->to) {
        range_close(l);
        l->from = host;
    }
    l->to = end;
}

void qcow2_written_add(struct qcow2_written *p, uint64_t host, uint64_t guest, uint64_t len)
{
    p->sum += hash_cluster_range(p, host, guest, len);
    add_range(&p->data, host, host + len);
}

/* Hashes a compressed cluster's position, distinctly from an uncompressed one's. */
static uint64_t hash_compressed_position(uint64_t host, uint64_t guest)
{
    return hash_position(~host, guest);
}

void qcow2_written_add_packed(struct qcow2_written *p, uint64_t host, uint64_t end,
                              uint64_t guest)
{
    p->sum += hash_compressed_position(host, guest);
    if (end > host) /* The range is empty if another cluster has the same offset. */
        add_range(&p->packed, host, end);
}

void qcow2_written_end(struct qcow2_written *p)
{
    range_close(&p->data);
    range_close(&p->packed);
    p->data.from = p->data.to = p->packed.from = p->packed.to = 0;
}

/* --- Looking up delivered clusters --- */

/* Finds the first range that ends after `cluster`. Returns false if there is none. */
static bool find_range(const struct qcow2_written_list *p, uint64_t cluster, uint64_t *ret_from,
                       uint64_t *ret_to)
{
    size_t low = 0, high = p->marks;

    while (high - low > 1) {
        size_t mid = low + (high - low) / 2;

        if (p->mark[mid].cluster <= cluster)
            low = mid;
        else
            high = mid;
    }
    uint64_t to = p->marks > 0 ? p->mark[low].cluster : 0;
    for (size_t at = p->marks > 0 ? p->mark[low].at : 0; at < p->len;) {
        uint64_t from = to + get_varint(p, &at);

        to = from + get_varint(p, &at);
        if (to > cluster) {
            *ret_from = from;
            *ret_to = to;
            return true;
        }
    }
    return false;
}

/* A `dc_image_durable` callback that reports which parts of a run have been delivered. */
static bool is_run_delivered(void *arg, const struct dc_image_run *run, uint64_t at,
                             uint64_t *ret_len)
{
    const struct qcow2_written *p = arg;
    uint64_t host = run->host + at, from = 0, to = 0;
    unsigned bits = p->data.bits;

    if (run->kind == DC_IMAGE_COMPRESSED) /* Compressed clusters are delivered whole. */
        return find_range(&p->packed, run->host, &from, &to) && from <= run->host;
    if (run->kind != DC_IMAGE_DATA || !find_range(&p->data, host >> bits, &from, &to))
        return false;
    bool passed = from <= host >> bits;
    uint64_t left = ((passed ? to : from) << bits) - host;
    *ret_len = DC_MIN(*ret_len, left);
    return passed;
}

static uint64_t hash_map_runs(const struct qcow2_written *p, const struct dc_image_map *map)
{
    uint64_t sum = 0;

    for (size_t i = map->zeros; i < map->zeros + map->data; i++) {
        const struct dc_image_run *run = &map->runs[i];

        if (run->kind == DC_IMAGE_DATA)
            sum += hash_cluster_range(p, run->host, run->guest, run->bytes);
        else if (run->kind == DC_IMAGE_COMPRESSED)
            sum += hash_compressed_position(run->host, run->guest);
    }
    return sum;
}

bool qcow2_written_skip(struct qcow2_written *p, struct dc_image_map *map)
{
    uint64_t all = hash_map_runs(p, map);

    if (!dc_image_map_skip(map, DC_IMAGE_SKIP_ALL, is_run_delivered, p))
        return false;
    p->sum -= all - hash_map_runs(p, map);
    return true;
}

bool qcow2_written_matches_tables(const struct qcow2_written *p)
{
    return p->sum == 0;
}

static bool overlaps_range(const struct qcow2_written_list *l, uint64_t off, uint64_t len)
{
    uint64_t from = 0, to = 0;

    return find_range(l, off >> l->bits, &from, &to) && from << l->bits < off + len;
}

bool qcow2_written_overlaps(const struct qcow2_written *p, uint64_t off, uint64_t len)
{
    return overlaps_range(&p->data, off, len) || overlaps_range(&p->packed, off, len);
}
