// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/flat_make.h - VDI and VHD images in memory: formats with one block table.
 *
 * The disk is given as text, a character a block: '.' not there, '0' zeros (VDI), anything else: data,
 * of which that character is the seed.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum t_flat_format { T_VDI, T_VHD, T_VHD_FIXED };

struct t_flat_ways {
    enum t_flat_format format;
    const char *blocks;
    uint32_t block_bytes; /* 0: 4 KiB                               */
    uint32_t less;        /* bytes that the last block lacks        */
    bool backwards;       /* the last block comes first in the file */
    bool
        by_geometry; /* VHD: made by Virtual PC, whose disks end with a cylinder of 512 bytes */
};

struct t_flat {
    enum t_flat_format format;
    uint8_t *file;
    size_t len;
    char *volume; /* what it should read as */
    uint64_t size;
    uint64_t table; /* where it is; entries have 4 bytes */
};

void t_flat_new(struct t_flat *f, const struct t_flat_ways *options);
void t_flat_free(struct t_flat *f);
/* The lowest `bytes` of n, in the byte order of the format. */
void t_flat_put(struct t_flat *f, uint64_t at, uint64_t n, unsigned bytes);
/* Make the checksums of a VHD fit what is in it. */
void t_flat_sign(struct t_flat *f);
