// SPDX-License-Identifier: Apache-2.0
/* tests/lib/vhdx_make.c - see vhdx_make.h. */
#include "lib/vhdx_make.h"

#include <stdlib.h>
#include <string.h>

enum { MIB = 1 << 20, VOLUME_MAX = 64 * MIB, ITEMS = 0x10000, TABLE = 0x10000 };

void t_vhdx_put(struct t_vhdx *v, uint64_t at, uint64_t n, unsigned bytes)
{
    for (unsigned i = 0; i < bytes; i++)
        v->file[at + i] = (uint8_t)(n >> 8 * i);
}

/* CRC-32C, byte by byte. */
static uint32_t crc32c(const uint8_t *p, size_t len)
{
    static uint32_t table[256];
    uint32_t crc = UINT32_MAX;

    for (uint32_t i = 0; table[255] == 0 && i < 256; i++) {
        uint32_t n = i;

        for (int bit = 0; bit < 8; bit++)
            n = n >> 1 ^ (n & 1 ? 0x82f63b78 : 0);
        table[i] = n;
    }
    for (size_t i = 0; i < len; i++)
        crc = crc >> 8 ^ table[(crc ^ p[i]) & 0xff];
    return ~crc;
}

void t_vhdx_sign(struct t_vhdx *v)
{
    static const struct {
        uint64_t at;
        size_t len;
    } parts[] = {{T_VHDX_HEADER_1, 4096},
                 {T_VHDX_HEADER_2, 4096},
                 {T_VHDX_REGIONS, TABLE},
                 {T_VHDX_REGIONS + TABLE, TABLE}};

    for (size_t i = 0; i < 4; i++) {
        t_vhdx_put(v, parts[i].at + 4, 0, 4);
        t_vhdx_put(v, parts[i].at + 4, crc32c(v->file + parts[i].at, parts[i].len), 4);
    }
}

static void put_header(struct t_vhdx *v, uint64_t at, uint64_t sequence)
{
    memcpy(v->file + at, "head", 4);
    t_vhdx_put(v, at + 8, sequence, 8);
    t_vhdx_put(v, at + 66, 1, 2);
    t_vhdx_put(v, at + 68, MIB, 4);
    t_vhdx_put(v, at + 72, MIB, 8);
}

static void put_regions(struct t_vhdx *v, uint64_t at, uint64_t bat_bytes)
{
    static const char guids[2][17] = {
        "\x66\x77\xc2\x2d\x23\xf6\x00\x42\x9d\x64\x11\x5e\x9b\xfd\x4a\x08",
        "\x06\xa2\x7c\x8b\x90\x47\x9a\x4b\xb8\xfe\x57\x5f\x05\x0f\x88\x6e"};

    memcpy(v->file + at, "regi", 4);
    t_vhdx_put(v, at + 8, 2, 4);
    for (unsigned i = 0; i < 2; i++) {
        memcpy(v->file + at + 16 + 32 * i, guids[i], 16);
        t_vhdx_put(v, at + 32 + 32 * i, i == 0 ? v->bat : v->metadata, 8);
        t_vhdx_put(v, at + 40 + 32 * i, i == 0 ? bat_bytes : MIB, 4);
        t_vhdx_put(v, at + 44 + 32 * i, 1, 4);
    }
}

static void put_metadata(struct t_vhdx *v, uint32_t block, uint32_t sector)
{
    static const char guids[5][17] = {
        "\x37\x67\xa1\xca\x36\xfa\x43\x4d\xb3\xb6\x33\xf0\xaa\x44\xe7\x6b",
        "\x24\x42\xa5\x2f\x1b\xcd\x76\x48\xb2\x11\x5d\xbe\xd8\x3b\xf4\xb8",
        "\xab\x12\xca\xbe\xe6\xb2\x23\x45\x93\xef\xc3\x09\xe0\x00\xc7\x46",
        "\x1d\xbf\x41\x81\x6f\xa9\x09\x47\xba\x47\xf2\x33\xa8\xfa\xab\x5f",
        "\xc7\x48\xa3\xcd\x5d\x44\x71\x44\x9c\xc9\xe9\x88\x52\x51\xc5\x56"};
    const struct {
        uint64_t value;
        uint32_t bytes;
    } items[5] = {{block, 8}, {v->size, 8}, {0, 16}, {sector, 4}, {4096, 4}};
    uint64_t off = ITEMS;

    memcpy(v->file + v->metadata, "metadata", 8);
    t_vhdx_put(v, v->metadata + 10, 5, 2);
    for (unsigned i = 0; i < 5; i++) {
        uint64_t entry = v->metadata + 32 * (i + 1);

        memcpy(v->file + entry, guids[i], 16);
        t_vhdx_put(v, entry + 16, off, 4);
        t_vhdx_put(v, entry + 20, items[i].bytes, 4);
        t_vhdx_put(v, entry + 24, 4, 4);
        t_vhdx_put(v, v->metadata + off, items[i].value, 8);
        off += items[i].bytes;
    }
}

static void put_data(struct t_vhdx *v, uint64_t at, uint64_t guest, uint32_t block, char seed)
{
    uint64_t left = v->size - guest, len = left < block ? left : block;

    for (uint32_t i = 0; i < block; i++)
        v->file[at + i] = (uint8_t)(seed + i / 64 + (i % 64 == 0 ? i / 4096 : 0));
    if (v->volume)
        memcpy(v->volume + guest, v->file + at, len);
}

void t_vhdx_new(struct t_vhdx *v, const struct t_vhdx_ways *options)
{
    uint32_t block = options->block_bytes ? options->block_bytes : MIB;
    uint32_t sector = options->sector_bytes ? options->sector_bytes : 512;
    uint64_t ratio = ((uint64_t)sector << 23) / block, n = strlen(options->blocks);
    uint64_t bat_bytes =
        (8 * (options->skip + n + (options->skip + n) / ratio) / MIB + 1) * MIB;
    uint64_t at = 3 * MIB + bat_bytes;

    *v = (struct t_vhdx){.size = (options->skip + n) * block - options->less,
                         .bat = options->bat_first ? 2 * MIB : 3 * MIB,
                         .metadata = options->bat_first ? 2 * MIB + bat_bytes : 2 * MIB,
                         .len = at};
    for (uint64_t i = 0; i < n; i++)
        v->len += strchr(".0u", options->blocks[i]) ? 0 : block;
    v->file = calloc(1, v->len);
    v->volume = v->size <= VOLUME_MAX ? calloc(1, v->size + 1) : NULL;
    memcpy(v->file, "vhdxfile", 8);
    put_header(v, T_VHDX_HEADER_1, 7);
    put_header(v, T_VHDX_HEADER_2, 8);
    put_regions(v, T_VHDX_REGIONS, bat_bytes);
    put_regions(v, T_VHDX_REGIONS + TABLE, bat_bytes);
    put_metadata(v, block, sector);
    for (uint64_t k = 0; k < n; k++) {
        uint64_t b = options->backwards ? n - 1 - k : k, i = options->skip + b;
        char c = options->blocks[b];
        uint64_t entry = v->bat + 8 * (i + i / ratio);

        if (strchr(".0u", c)) {
            t_vhdx_put(v, entry, c == '.' ? 0 : c == '0' ? 2 : 3, 8);
            continue;
        }
        put_data(v, at, i * block, block, c);
        t_vhdx_put(v, entry, at | 6, 8);
        at += block;
    }
    t_vhdx_sign(v);
}

void t_vhdx_free(struct t_vhdx *v)
{
    free(v->file);
    free(v->volume);
}
