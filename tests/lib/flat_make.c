// SPDX-License-Identifier: Apache-2.0
/* tests/lib/flat_make.c - see flat_make.h. */
#include "lib/flat_make.h"

#include <stdlib.h>
#include <string.h>

enum { SECTOR = 512, FOOTER = 512, HEADER = 1024 };

void t_flat_put(struct t_flat *f, uint64_t at, uint64_t n, unsigned bytes)
{
    for (unsigned i = 0; i < bytes; i++)
        f->file[at + i] = (uint8_t)(n >> 8 * (f->format == T_VDI ? i : bytes - 1 - i));
}

static void sign(struct t_flat *f, uint64_t at, size_t len, size_t sum_at)
{
    uint32_t sum = 0;

    t_flat_put(f, at + sum_at, 0, 4);
    for (size_t i = 0; i < len; i++)
        sum += f->file[at + i];
    t_flat_put(f, at + sum_at, ~sum, 4);
}

void t_flat_sign(struct t_flat *f)
{
    if (f->format == T_VHD) {
        sign(f, 0, FOOTER, 64);
        sign(f, FOOTER, HEADER, 36);
    }
    if (f->format != T_VDI)
        sign(f, f->len - FOOTER, FOOTER, 64);
}

static void vdi_header(struct t_flat *f, size_t blocks, uint32_t block, uint64_t data)
{
    static const struct {
        unsigned at;
        uint32_t value;
    } fields[] = {{64, 0xbeda107f}, {68, 0x10001}, {72, 0x180}, {76, 1}, {360, SECTOR}};

    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
        t_flat_put(f, fields[i].at, fields[i].value, 4);
    t_flat_put(f, 340, f->table, 4);
    t_flat_put(f, 344, data, 4);
    t_flat_put(f, 368, f->size, 8);
    t_flat_put(f, 376, block, 4);
    t_flat_put(f, 384, blocks, 4);
}

static void vhd_footer(struct t_flat *f, uint64_t at, bool by_geometry)
{
    memcpy(f->file + at, "conectix", 8);
    t_flat_put(f, at + 16, f->format == T_VHD ? FOOTER : UINT64_MAX, 8);
    memcpy(f->file + at + 28, by_geometry ? "vpc " : "win ", 4);
    t_flat_put(f, at + 48, f->size + (by_geometry && f->format == T_VHD ? 3 * SECTOR : 0), 8);
    t_flat_put(f, at + 56, by_geometry ? f->size / SECTOR : 1, 2);
    t_flat_put(f, at + 58, 0x101, 2);
    t_flat_put(f, at + 60, f->format == T_VHD ? 3 : 2, 4);
}

static void vhd_header(struct t_flat *f, size_t blocks, uint32_t block)
{
    memcpy(f->file + FOOTER, "cxsparse", 8);
    t_flat_put(f, FOOTER + 16, f->table, 8);
    t_flat_put(f, FOOTER + 28, blocks, 4);
    t_flat_put(f, FOOTER + 32, block, 4);
}

static void fill_block(struct t_flat *f, uint64_t guest, size_t len, char seed)
{
    uint32_t x = (uint32_t)seed * 2654435761u + (uint32_t)guest;

    for (size_t i = 0; i < len; i++) {
        x = x * 1664525 + 1013904223;
        f->volume[guest + i] = (char)(x >> 24);
    }
}

/* Where the blocks are in the file. */
struct layout {
    size_t head, block, bitmap; /* In bytes. A bitmap precedes each block. */
    size_t there;               /* The number of blocks in the file. */
};

static bool has_table(const struct t_flat *f)
{
    return f->format != T_VHD_FIXED;
}

static struct layout lay_out(const struct t_flat_ways *options, size_t n)
{
    struct layout l = {.block = options->block_bytes ? options->block_bytes : 4096};
    bool fixed = options->format == T_VHD_FIXED;

    if (options->format == T_VHD)
        l.bitmap = (l.block / SECTOR / 8 + SECTOR - 1) / SECTOR * SECTOR;
    if (!fixed)
        l.head = (2048 + 4 * n + SECTOR - 1) / SECTOR * SECTOR;
    for (size_t i = 0; i < n; i++)
        l.there += fixed || !strchr(".0", options->blocks[i]);
    return l;
}

static void put_blocks(struct t_flat *f, const struct t_flat_ways *options,
                       const struct layout *l)
{
    size_t place = 0;

    for (size_t i = 0; options->blocks[i]; i++) {
        char c = options->blocks[i];
        size_t nth = options->backwards ? l->there - 1 - place : place;
        uint64_t at = has_table(f) ? l->head + nth * (l->block + l->bitmap) : i * l->block;
        uint64_t entry = f->format == T_VDI ? (at - l->head) / l->block : at / SECTOR;

        if (c == '.' || c == '0') {
            entry = c == '0' ? 0xfffffffe : 0xffffffff;
        } else {
            fill_block(f, i * l->block, l->block, c);
            memset(f->file + at, 0xff, l->bitmap);
            memcpy(f->file + at + l->bitmap, f->volume + i * l->block, l->block);
            place++;
        }
        if (has_table(f))
            t_flat_put(f, f->table + 4 * i, entry, 4);
    }
}

void t_flat_new(struct t_flat *f, const struct t_flat_ways *options)
{
    size_t n = strlen(options->blocks);
    const struct layout l = lay_out(options, n);

    *f = (struct t_flat){
        .format = options->format, .table = 2048, .size = n * l.block - options->less};
    f->volume = calloc(1, f->size + l.block);
    f->len = has_table(f) ? l.head + l.there * (l.block + l.bitmap) : f->size;
    f->len += options->format == T_VDI ? 0 : FOOTER;
    f->file = calloc(1, f->len + l.block);
    put_blocks(f, options, &l);
    if (options->format == T_VDI)
        vdi_header(f, n, (uint32_t)l.block, l.head);
    if (options->format == T_VHD) {
        vhd_footer(f, 0, options->by_geometry);
        vhd_header(f, n, (uint32_t)l.block);
    }
    if (options->format != T_VDI)
        vhd_footer(f, f->len - FOOTER, options->by_geometry);
    t_flat_sign(f);
}

void t_flat_free(struct t_flat *f)
{
    free(f->file);
    free(f->volume);
}
