// SPDX-License-Identifier: Apache-2.0
/* decode/bzip2_block.c - decompresses one block of a bzip2 stream with libbz2. */
#include "decode/bzip2_block.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define HUGE_PAGE  (2 * DC_MIB)
#define CACHE_LINE 64

static void *allocate_from_arena(void *block, int n, int size)
{
    struct bzip2_block *b = block;
    const size_t at = b->arena_used;

    b->arena_used += dc_align_up((uint64_t)n * (uint64_t)size, CACHE_LINE);
    return b->arena_used <= BZIP2_ARENA_BYTES ? b->arena + at : NULL;
}

/* The next block reuses the whole arena, so the stream needs no BZ2_bzDecompressEnd(). */
static void leave_in_arena(void *block, void *p)
{
    (void)block;
    (void)p;
}

static uint8_t *allocate_arena(void)
{
    uint8_t *arena = aligned_alloc(HUGE_PAGE, BZIP2_ARENA_BYTES + BZIP2_OUTPUT_BYTES);

    /* libbz2 reads its table at random, which misses the TLB all the time with small pages. */
    if (arena)
        (void)madvise(arena, BZIP2_ARENA_BYTES, MADV_HUGEPAGE);
    return arena;
}

static void copy_bits(uint8_t *to, const uint8_t *from, unsigned skipped_bits, size_t bytes)
{
    if (skipped_bits == 0) {
        memcpy(to, from, bytes);
        return;
    }
    for (size_t i = 0; i < bytes; i++)
        to[i] = (uint8_t)((from[i] << 8 | from[i + 1]) >> (8 - skipped_bits));
}

int bzip2_block_load(struct bzip2_block *b, const struct bzip2_scanner *s, const uint8_t *bytes,
                     struct dc_err *err)
{
    const uint8_t header[] = {'B', 'Z', 'h', s->level};
    const uint64_t bits = s->block_end - s->block_start;
    const unsigned block_bytes = (unsigned)((bits + 7) / 8);
    const unsigned all_bytes = (unsigned)((bits + BZIP2_MAGIC_BITS) / 8);

    free(b->in);
    *b = (struct bzip2_block){
        .z = {.bzalloc = allocate_from_arena, .bzfree = leave_in_arena, .opaque = b},
        .arena = b->arena ? b->arena : allocate_arena(),
        .in = malloc(sizeof header + all_bytes),
        .magic_bytes = all_bytes - block_bytes};
    if (!b->arena || !b->in || BZ2_bzDecompressInit(&b->z, 0, 0) != BZ_OK)
        return dc_fail(err, DC_NO_MEMORY, 0, "bzip2 decoder");
    memcpy(b->in, header, sizeof header);
    copy_bits(b->in + sizeof header, bytes, s->block_start % 8, all_bytes);
    b->z.next_in = (char *)b->in;
    b->z.avail_in = (unsigned)sizeof header + block_bytes;
    return 0;
}

static size_t decompress_into(struct bzip2_block *b, uint8_t *out, size_t size)
{
    b->z.next_out = (char *)out;
    b->z.avail_out = (unsigned)DC_MIN(size, UINT_MAX);
    b->rc = BZ2_bzDecompress(&b->z);
    return (size_t)((uint8_t *)b->z.next_out - out);
}

void bzip2_block_decode(struct bzip2_block *b)
{
    b->out_len = decompress_into(b, b->arena + BZIP2_ARENA_BYTES, BZIP2_OUTPUT_BYTES);
    /* Reading lets libbz2 check that the magic number directly follows the block. */
    b->z.avail_in += b->magic_bytes;
}

enum bzip2_block_status bzip2_block_read(struct bzip2_block *b, struct dc_codec_io *io)
{
    size_t n = DC_MIN(b->out_len - b->out_at, io->out_left);

    if (b->rc != BZ_OK)
        return BZIP2_BLOCK_CORRUPT;
    /* No block is empty, and libbz2 writes nothing before it has read all of one. */
    if (b->out_len == 0)
        return BZIP2_BLOCK_CUT_SHORT;
    memcpy(io->out, b->arena + BZIP2_ARENA_BYTES + b->out_at, n);
    b->out_at += n;
    if (n < io->out_left)
        n += decompress_into(b, io->out + n, io->out_left - n);
    io->out += n;
    io->out_left -= n;
    if (b->rc != BZ_OK)
        return BZIP2_BLOCK_CORRUPT;
    return io->out_left == 0 ? BZIP2_BLOCK_HAS_MORE : BZIP2_BLOCK_ENDED;
}

void bzip2_block_done(struct bzip2_block *b)
{
    free(b->in);
    free(b->arena);
}
