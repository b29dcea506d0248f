// SPDX-License-Identifier: Apache-2.0
/*
 * format/qcow2_expected_clusters.c - predicts the upcoming clusters of a streamed qcow2 image
 * from the tables seen so far, in a min-heap ordered by file offset.
 */
#include "format/qcow2_stream.h"

#include <stdlib.h>

#include "base/num.h"
#include "format/qcow2.h"

enum { L1_PIECE = 64 * 1024, MIN_ITEMS = 16 };

struct qcow2_expect {
    struct dc_qcow2_header h;
    uint32_t block;
    uint64_t from; /* Ignore items before this file offset, which has already been read. */
    /*
     * Items from this file offset on were dropped for lack of memory. UINT64_MAX if none were.
     */
    uint64_t dropped_from;
    size_t n, max;
    struct qcow2_expected *heap; /* Min-heap ordered by `host`. */
    struct qcow2_expected run;   /* Pending run of adjacent clusters. Empty if `len` is 0. */
};

static void swap_items(struct qcow2_expect *e, size_t a, size_t b)
{
    struct qcow2_expected x = e->heap[a];

    e->heap[a] = e->heap[b];
    e->heap[b] = x;
}

static int compare_host_offsets(const void *a_at, const void *b_at)
{
    const struct qcow2_expected *a = a_at, *b = b_at;

    return a->host < b->host ? -1 : a->host > b->host;
}

/*
 * Drops the later half of the items, to be reloaded when needed. A sorted array is still a
 * valid heap.
 */
static void drop_second_half(struct qcow2_expect *e)
{
    qsort(e->heap, e->n, sizeof *e->heap, compare_host_offsets);
    e->n /= 2;
    e->dropped_from = e->heap[e->n].host;
}

static void push_item(struct qcow2_expect *e, const struct qcow2_expected *item)
{
    if (item->host >= e->from && item->host < e->dropped_from && e->n == e->max)
        drop_second_half(e);
    if (item->host < e->from || item->host >= e->dropped_from)
        return;
    size_t i = e->n++;
    e->heap[i] = *item;
    for (; i > 0 && e->heap[(i - 1) / 2].host > e->heap[i].host; i = (i - 1) / 2)
        swap_items(e, i, (i - 1) / 2);
}

static void pop_first(struct qcow2_expect *e)
{
    e->heap[0] = e->heap[--e->n];
    for (size_t i = 0;;) {
        size_t least = i, left = 2 * i + 1, right = 2 * i + 2;

        if (left < e->n && e->heap[left].host < e->heap[least].host)
            least = left;
        if (right < e->n && e->heap[right].host < e->heap[least].host)
            least = right;
        if (least == i)
            return;
        swap_items(e, i, least);
        i = least;
    }
}

static void push_l1_entry(struct qcow2_expect *e, uint64_t index)
{
    uint64_t covers = qcow2_l1_covers(&e->h), size = e->h.virtual_bytes;
    uint64_t entries = size / covers + (size % covers != 0);

    if (index >= entries)
        return;
    uint64_t bytes = 8 * (entries - index);
    const struct qcow2_expected item = {
        .kind = QCOW2_EXPECT_L1,
        .host = e->h.l1_off + 8 * index,
        .len = DC_MIN(bytes, (uint64_t)L1_PIECE),
        .guest = index,
    };
    push_item(e, &item);
}

int qcow2_expect_new(const struct dc_qcow2_header *h, uint32_t block, size_t memory_bytes,
                     struct qcow2_expect **ret, struct dc_err *err)
{
    struct qcow2_expect *e = calloc(1, sizeof *e);

    if (!e)
        return dc_fail(err, DC_NO_MEMORY, 0, "tables of a streamed qcow2 image");
    e->h = *h;
    e->block = block;
    e->dropped_from = UINT64_MAX;
    e->max = memory_bytes / sizeof *e->heap + MIN_ITEMS;
    e->heap = malloc(e->max * sizeof *e->heap);
    if (!e->heap) {
        free(e);
        return dc_fail(err, DC_NO_MEMORY, 0, "tables of a streamed qcow2 image");
    }
    push_l1_entry(e, 0);
    *ret = e;
    return 0;
}

void qcow2_expect_free(struct qcow2_expect *e)
{
    if (!e)
        return;
    free(e->heap);
    free(e);
}

uint64_t qcow2_expect_next(struct qcow2_expect *e, uint64_t pos)
{
    while (e->n > 0 && e->heap[0].host < pos)
        pop_first(e);
    return e->n == 0 ? e->dropped_from : DC_MIN(e->heap[0].host, e->dropped_from);
}

bool qcow2_expect_at(struct qcow2_expect *e, uint64_t pos, struct qcow2_expected *ret,
                     uint64_t *ret_unknown)
{
    uint64_t next = qcow2_expect_next(e, pos);

    if (e->n == 0 || e->heap[0].host > pos) {
        *ret_unknown = next == UINT64_MAX ? next : next - pos;
        return false;
    }
    *ret = e->heap[0];
    pop_first(e);
    return true;
}

/*
 * Adds the pending run, trimmed to whole sink blocks. Partial blocks go through the spill file.
 */
static void run_push(struct qcow2_expect *e)
{
    struct qcow2_expected run = e->run;
    uint64_t end = run.guest + run.len, from = dc_align_up(run.guest, e->block);

    e->run.len = 0;
    if (end != e->h.virtual_bytes)
        end = dc_align_down(end, e->block);
    if (run.len == 0 || from >= end)
        return;
    run.host += from - run.guest;
    run.guest = from;
    run.len = end - from;
    push_item(e, &run);
}

static void add_run(struct qcow2_expect *e, uint64_t guest, uint64_t host)
{
    uint32_t len = qcow2_guest_bytes(&e->h, guest);

    if (e->run.len == 0 || e->run.host + e->run.len != host ||
        e->run.guest + e->run.len != guest) {
        run_push(e);
        e->run =
            (struct qcow2_expected){.kind = QCOW2_EXPECT_DATA, .host = host, .guest = guest};
    }
    e->run.len += len;
}

/*
 * Adds a compressed cluster, unless it is smaller than a sink block and must go through the
 * spill file.
 */
static void push_compressed_cluster(struct qcow2_expect *e, uint64_t guest,
                                    const struct qcow2_cluster *c)
{
    const struct qcow2_expected item = {
        .kind = QCOW2_EXPECT_PACKED, .host = c->host, .len = c->bytes, .guest = guest};

    if (qcow2_cluster(&e->h) >= e->block)
        push_item(e, &item);
}

static void predict_from_l2(struct qcow2_expect *e, const struct qcow2_expected *piece,
                            const uint8_t *bytes)
{
    uint64_t guest = piece->guest, behind = piece->host + piece->len;
    uint32_t entry = qcow2_entry_bytes(&e->h);

    for (uint64_t at = 0; at < piece->len && guest < e->h.virtual_bytes; at += entry) {
        struct qcow2_cluster c = {0};
        /* Errors are reported when the tables are validated at the end. */
        struct dc_err err = {0};

        if (qcow2_l2_entry(&e->h, UINT64_MAX, bytes + at, guest, &c, &err) != 0)
            break;
        if (c.kind == DC_IMAGE_DATA && c.allocated == UINT32_MAX && c.host >= behind)
            add_run(e, guest, c.host);
        if (c.kind == DC_IMAGE_COMPRESSED && c.host >= behind)
            push_compressed_cluster(e, guest, &c);
        guest += qcow2_cluster(&e->h);
    }
    run_push(e);
}

/* Decodes an L1 entry into the expected L2 table. Returns false if the entry is invalid. */
static bool predict_from_l1_entry(struct qcow2_expect *e, uint64_t index, const uint8_t *bytes,
                                  struct qcow2_expected *ret)
{
    struct dc_err err = {0};
    uint64_t off = 0;

    if (qcow2_l1_entry(&e->h, UINT64_MAX, bytes, index, &off, &err) != 0)
        return false;
    *ret = (struct qcow2_expected){.kind = QCOW2_EXPECT_L2,
                                   .host = off,
                                   .len = qcow2_cluster(&e->h),
                                   .guest = index * qcow2_l1_covers(&e->h)};
    return true;
}

void qcow2_expect_add_table(struct qcow2_expect *e, const struct qcow2_expected *piece,
                            const uint8_t *bytes)
{
    struct qcow2_expected table;

    if (piece->kind == QCOW2_EXPECT_L2) {
        predict_from_l2(e, piece, bytes);
        return;
    }
    for (uint64_t i = 0; i < piece->len / 8; i++) {
        if (!predict_from_l1_entry(e, piece->guest + i, bytes + 8 * i, &table))
            return;
        if (table.host != 0)
            push_item(e, &table);
    }
    push_l1_entry(e, piece->guest + piece->len / 8);
}

/* --- Reloading dropped items --- */

bool qcow2_expect_needs_reload(const struct qcow2_expect *e, uint64_t pos)
{
    return pos >= e->dropped_from;
}

/*
 * Reloads `n` L1 entries and those of their L2 tables that have arrived. Returns false on an
 * invalid entry or if out of memory.
 */
static bool reload_l1_entries(struct qcow2_expect *e, uint64_t index, uint64_t n,
                              qcow2_expect_read *read, void *arg)
{
    size_t cluster = qcow2_cluster(&e->h);
    uint8_t *l1 = malloc(L1_PIECE + cluster), *l2 = l1 ? l1 + L1_PIECE : NULL;
    struct qcow2_expected table;
    bool more = l1 != NULL;

    if (l1)
        read(arg, e->h.l1_off + 8 * index, l1, 8 * n);
    for (uint64_t i = 0; more && i < n; i++) {
        more = predict_from_l1_entry(e, index + i, l1 + 8 * i, &table);
        if (!more || table.host == 0)
            continue;
        push_item(e, &table);
        if (table.host + cluster <= e->from) {
            read(arg, table.host, l2, cluster);
            predict_from_l2(e, &table, l2);
        }
    }
    free(l1);
    return more;
}

void qcow2_expect_reload(struct qcow2_expect *e, uint64_t pos, qcow2_expect_read *read,
                         void *arg)
{
    uint64_t covers = qcow2_l1_covers(&e->h), size = e->h.virtual_bytes;
    uint64_t entries = size / covers + (size % covers != 0);

    e->n = 0;
    e->from = pos;
    e->dropped_from = UINT64_MAX;
    for (uint64_t index = 0; index < entries; index += L1_PIECE / 8) {
        uint64_t n = DC_MIN(entries - index, (uint64_t)L1_PIECE / 8);

        /* Stop at the first part of the L1 table that has not arrived yet. */
        if (e->h.l1_off + 8 * (index + n) > pos) {
            push_l1_entry(e, index);
            break;
        }
        if (!reload_l1_entries(e, index, n, read, arg))
            break;
    }
    /* Ensure progress even if more entries point to `pos` than the heap can hold. */
    e->dropped_from = DC_MAX(e->dropped_from, pos + 1);
}
