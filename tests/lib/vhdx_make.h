// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/vhdx_make.h - builds VHDX images in memory.
 *
 * The disk is described by one character for each block: '.' is unallocated, '0' is zeros, 'u'
 * is unmapped, and any other character is the seed of the block's data.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct t_vhdx_ways {
    const char *blocks;
    uint64_t skip;         /* The number of unallocated blocks before the described ones. */
    uint32_t block_bytes;  /* 0 means 1 MiB. */
    uint32_t sector_bytes; /* 0 means 512. */
    uint32_t less;         /* The last block is this many bytes shorter. */
    bool backwards;        /* Store the blocks in reverse order. */
    bool bat_first;        /* Put the block table before the metadata, as QEMU does. */
};

enum { T_VHDX_HEADER_1 = 0x10000, T_VHDX_HEADER_2 = 0x20000, T_VHDX_REGIONS = 0x30000 };

struct t_vhdx {
    uint8_t *file;
    size_t len;
    char *volume; /* The expected content of the disk, or NULL above 64 MiB. */
    uint64_t size;
    uint64_t bat, metadata; /* Offsets in the file. */
};

void t_vhdx_new(struct t_vhdx *v, const struct t_vhdx_ways *options);
void t_vhdx_free(struct t_vhdx *v);
/* Writes the lowest `bytes` bytes of n, in the file's byte order. */
void t_vhdx_put(struct t_vhdx *v, uint64_t at, uint64_t n, unsigned bytes);
/* Recomputes the checksums of the headers and region tables. */
void t_vhdx_sign(struct t_vhdx *v);
