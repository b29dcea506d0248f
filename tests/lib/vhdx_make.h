// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/vhdx_make.h - VHDX images in memory.
 *
 * The disk is given as text, a character a block: '.' not there, '0' zeros, 'u' unmapped, anything
 * else: data, of which that character is the seed.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct t_vhdx_ways {
    const char *blocks;
    uint64_t skip;         /* blocks that are not there before them        */
    uint32_t block_bytes;  /* 0: 1 MiB                                     */
    uint32_t sector_bytes; /* 0: 512                                       */
    uint32_t less;         /* bytes that the last block lacks              */
    bool backwards;        /* the last block comes first in the file       */
    bool bat_first;        /* the block table before the metadata, as QEMU */
};

enum { T_VHDX_HEADER_1 = 0x10000, T_VHDX_HEADER_2 = 0x20000, T_VHDX_REGIONS = 0x30000 };

struct t_vhdx {
    uint8_t *file;
    size_t len;
    char *volume; /* what it should read as; NULL: above 64 MiB */
    uint64_t size;
    uint64_t bat, metadata; /* where they are */
};

void t_vhdx_new(struct t_vhdx *v, const struct t_vhdx_ways *options);
void t_vhdx_free(struct t_vhdx *v);
/* The lowest `bytes` of n, in the byte order of the file. */
void t_vhdx_put(struct t_vhdx *v, uint64_t at, uint64_t n, unsigned bytes);
/* Make the checksums of headers and region tables fit what is in them. */
void t_vhdx_sign(struct t_vhdx *v);
