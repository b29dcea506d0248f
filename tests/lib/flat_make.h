// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/flat_make.h - builds VDI and VHD images, the formats with one block table, in
 * memory.
 *
 * The disk is described by one character for each block: '.' is unallocated, '0' is zeros (VDI
 * only), and any other character is the seed of the block's data.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum t_flat_format { T_VDI, T_VHD, T_VHD_FIXED };

struct t_flat_ways {
    enum t_flat_format format;
    const char *blocks;
    uint32_t block_bytes; /* 0 means 4 KiB. */
    uint32_t less;        /* The last block is this many bytes shorter. */
    bool backwards;       /* Store the blocks in reverse order. */
    bool by_geometry;     /* A VHD from Virtual PC, whose size is given by its geometry. */
};

struct t_flat {
    enum t_flat_format format;
    uint8_t *file;
    size_t len;
    char *volume; /* The expected content of the disk. */
    uint64_t size;
    uint64_t table; /* The offset of the block table, whose entries have 4 bytes. */
};

void t_flat_new(struct t_flat *f, const struct t_flat_ways *options);
void t_flat_free(struct t_flat *f);
/* Writes the lowest `bytes` bytes of n, in the format's byte order. */
void t_flat_put(struct t_flat *f, uint64_t at, uint64_t n, unsigned bytes);
/* Recomputes the checksums of a VHD. */
void t_flat_sign(struct t_flat *f);
