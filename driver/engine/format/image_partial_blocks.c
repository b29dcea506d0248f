// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_partial_blocks.c - assembles sink blocks from fragments scattered in the file.
 *
 * Clusters and subclusters smaller than a sink block are rare, and usually merge into whole
 * blocks. The remaining ones are handled here in batches of blocks. The fragments of a batch
 * are read in file order and copied into place.
 */
#include "format/image_read.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "decode/block_decoder.h"
#include "format/image_load.h"
#include "format/image_map.h"

enum { BATCH = 256 * 1024, FILE_BYTES = 256 * 1024, GAP = 64 * 1024 };

struct part {
    const struct dc_image_run *run;
    size_t to; /* Destination offset in the batch's buffer. */
};

struct partial_blocks {
    struct dc_stage *up;
    const struct dc_image_map *map;
    size_t at, last; /* Range of map runs not yet assigned to a batch. */

    size_t slots, used; /* Capacity and size of the batch, in blocks. */
    uint64_t *block;    /* Disk block number of each slot, in ascending order. */
    uint8_t *blocks;    /* Data of the blocks in the batch. */
    struct part *parts; /* The batch's fragments, in file order. */
    /* Fragments in the batch, their limit, and how many have been read. */
    size_t n_parts, parts_max, read;
    size_t given; /* Blocks of the batch already delivered. */
    bool ready;   /* All fragments of the batch have been read. */

    struct image_fetch fetch; /* The current read from the file. */
    size_t window;            /* Fragments covered by `fetch`, or 0 if it is idle. */
    uint8_t *file, *cluster;
    size_t file_max;
    struct dc_block_decoder *decoder;
};

int partial_blocks_new(struct dc_stage *up, const struct dc_image_map *map,
                       struct partial_blocks **ret, struct dc_err *err)
{
    struct partial_blocks *m = calloc(1, sizeof *m);

    if (!m)
        return dc_fail(err, DC_NO_MEMORY, 0, "blocks of an image");
    m->up = up;
    m->map = map;
    m->at = map->zeros + map->data;
    m->last = m->at + map->partial;
    m->slots = DC_MAX(BATCH / map->block, 1u);
    m->parts_max = m->slots * (map->block / 512); /* A fragment has at least 512 bytes. */
    m->file_max = DC_MAX((size_t)FILE_BYTES, 2 * (size_t)map->block);
    m->block = calloc(m->slots, sizeof *m->block);
    m->blocks = malloc(m->slots * map->block);
    m->parts = calloc(m->parts_max, sizeof *m->parts);
    m->file = malloc(m->file_max);
    m->cluster = malloc(DC_MAX(map->head.cluster_bytes, 1u));
    m->fetch.buf = m->file;
    m->fetch.room = m->file_max;
    if (!m->block || !m->blocks || !m->parts || !m->file || !m->cluster) {
        partial_blocks_free(m);
        return dc_fail(err, DC_NO_MEMORY, 0, "blocks of an image");
    }
    if (image_decoder_new(&map->head, &m->decoder, err) != 0) {
        partial_blocks_free(m);
        return -1;
    }
    *ret = m;
    return 0;
}

void partial_blocks_free(struct partial_blocks *m)
{
    if (!m)
        return;
    dc_block_decoder_free(m->decoder);
    free(m->cluster);
    free(m->file);
    free(m->parts);
    free(m->blocks);
    free(m->block);
    free(m);
}

static int compare_parts(const void *a_at, const void *b_at)
{
    const struct part *a = a_at, *b = b_at;

    if (a->run->host != b->run->host)
        return a->run->host < b->run->host ? -1 : 1;
    return a->to < b->to ? -1 : a->to > b->to;
}

/* Collects the next batch of blocks and their fragments. Returns false if none are left. */
static bool collect_next_batch(struct partial_blocks *m)
{
    uint64_t size = m->map->block;

    m->used = m->n_parts = m->read = m->given = 0;
    for (; m->at < m->last; m->at++) {
        const struct dc_image_run *run = &m->map->runs[m->at];
        uint64_t block = run->guest / size;

        if (m->used == 0 || m->block[m->used - 1] != block) {
            if (m->used == m->slots)
                break;
            m->block[m->used++] = block;
        }
        assert(m->n_parts < m->parts_max);
        m->parts[m->n_parts++] =
            (struct part){.run = run, .to = (m->used - 1) * size + run->guest % size};
    }
    if (m->used == 0)
        return false;
    memset(m->blocks, 0, m->used * size);
    qsort(m->parts, m->n_parts, sizeof *m->parts, compare_parts);
    m->ready = false;
    return true;
}

/* If `run` starts at most `gap` bytes after `*end`, moves `*end` past it and returns true. */
static bool extend_if_near(const struct dc_image_run *run, uint64_t gap, uint64_t *end)
{
    if (run->host < *end || run->host - *end > gap)
        return false;
    *end = run->host + run->bytes;
    return true;
}

/*
 * Returns how far to extend the upstream request to cover nearby fragments of this and later
 * batches.
 */
static uint64_t range_end(const struct partial_blocks *m, uint64_t end)
{
    uint64_t gap = DC_MAX(m->map->gap_bytes / 2, (uint64_t)GAP);

    for (size_t i = m->read + m->window; i < m->n_parts; i++) {
        if (!extend_if_near(m->parts[i].run, gap, &end))
            return end;
    }
    for (size_t i = m->at; i < m->last && extend_if_near(&m->map->runs[i], gap, &end);)
        i++;
    return end;
}

/* Starts one read for as many of the next fragments as lie close together in the file. */
static void start_next_read(struct partial_blocks *m)
{
    const struct part *first = &m->parts[m->read];
    uint64_t from = first->run->host, end = from;

    for (m->window = 0; m->read + m->window < m->n_parts; m->window++) {
        const struct dc_image_run *run = first[m->window].run;
        uint64_t run_end = run->host + run->bytes;

        if (m->window > 0 &&
            (run_end - from > m->file_max || (run->host > end && run->host - end > GAP)))
            break;
        end = DC_MAX(end, run_end);
    }
    image_fetch_begin(&m->fetch, from, end - from, "a cluster");
    if (!m->fetch.in_open_range)
        m->fetch.range = range_end(m, end);
}

static int copy_fragment(struct partial_blocks *m, const struct part *p, struct dc_err *err)
{
    const uint8_t *from = m->file + (p->run->host - m->fetch.off);

    if (p->run->kind == DC_IMAGE_PARTIAL) {
        memcpy(m->blocks + p->to, from, (size_t)p->run->bytes);
        return 0;
    }
    if (image_unpack(m->decoder, &m->map->head, p->run, from, m->cluster, err) != 0)
        return -1;
    memcpy(m->blocks + p->to, m->cluster, (size_t)image_run_bytes(m->map, p->run));
    return 0;
}

static enum dc_pull read_batch(struct partial_blocks *m, struct dc_err *err)
{
    while (m->read < m->n_parts) {
        if (m->window == 0)
            start_next_read(m);
        enum dc_pull got = image_fetch(&m->fetch, m->up, err);

        if (got != DC_PULL_SPAN)
            return got;
        for (size_t i = 0; i < m->window; i++) {
            if (copy_fragment(m, &m->parts[m->read + i], err) != 0)
                return DC_PULL_FAIL;
        }
        m->read += m->window;
        m->window = 0;
    }
    m->ready = true;
    return DC_PULL_SPAN;
}

/* Delivers as many consecutive blocks as fit in the span. */
static void deliver_blocks(struct partial_blocks *m, struct dc_span *span)
{
    uint64_t size = m->map->block, off = m->block[m->given] * size;
    uint64_t left = m->map->head.virtual_bytes - off;
    size_t n = 1;

    while (m->given + n < m->used && m->block[m->given + n] == m->block[m->given] + n &&
           (n + 1) * size <= span->cap)
        n++;
    span->kind = DC_SPAN_DATA;
    span->off = off;
    span->len = DC_MIN(n * size, left);
    memcpy(span->buf, m->blocks + m->given * size, (size_t)span->len);
    m->given += n;
}

enum dc_pull partial_blocks_pull(struct partial_blocks *m, struct dc_span *span,
                                 struct dc_err *err)
{
    if (m->given == m->used && !collect_next_batch(m))
        return DC_PULL_END;
    if (!m->ready) {
        enum dc_pull got = read_batch(m, err);

        if (got != DC_PULL_SPAN)
            return got;
    }
    deliver_blocks(m, span);
    return DC_PULL_SPAN;
}
