// SPDX-License-Identifier: Apache-2.0
/* tests/lib/vmdk_make.c - see vmdk_make.h. */
#include "lib/vmdk_make.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <zlib.h>

enum { SECTOR = 512, GRAIN = 64 * 1024, ENTRIES = 512 };
#define DESCRIPTOR                                                                       \
    "# Disk "                                                                            \
    "DescriptorFile\nversion=1\nCID=12345678\nparentCID=ffffffff\ncreateType=\"%s\"\n\n" \
    "# Extent description\nRW 1 SPARSE \"disk.vmdk\"\n"
enum { MARK_END, MARK_TABLE, MARK_DIR, MARK_FOOTER };

static void grow(struct t_vmdk *v, uint64_t len)
{
    if (len <= v->len)
        return;
    if (len > v->room) {
        v->room = len * 2;
        v->file = realloc(v->file, v->room);
        if (!v->file)
            abort();
    }
    memset(v->file + v->len, 0, len - v->len);
    v->len = len;
}

void t_vmdk_put(struct t_vmdk *v, uint64_t at, uint64_t n, unsigned bytes)
{
    grow(v, at + bytes);
    for (unsigned i = 0; i < bytes; i++)
        v->file[at + i] = (uint8_t)(n >> 8 * i);
}

/* Appends this many bytes, rounded up to whole sectors, and returns their offset. */
static uint64_t alloc(struct t_vmdk *v, uint64_t bytes)
{
    uint64_t at = (v->len + SECTOR - 1) / SECTOR * SECTOR;

    grow(v, at + (bytes + SECTOR - 1) / SECTOR * SECTOR);
    return at;
}

struct shape {
    const struct t_vmdk_ways *options;
    uint64_t grain, entries, n, tables;
};

static void put_header(struct t_vmdk *v, uint64_t at, const struct shape *s, bool in_end)
{
    bool packed = s->options->layout != T_VMDK_SPARSE;

    grow(v, at + SECTOR);
    memcpy(v->file + at, "KDMV", 4);
    t_vmdk_put(v, at + 4, packed ? 3 : 1, 4);
    t_vmdk_put(v, at + 8, packed ? 0x30005 : 7, 4);
    t_vmdk_put(v, at + 12, v->size / SECTOR, 8);
    t_vmdk_put(v, at + 20, s->grain / SECTOR, 8);
    t_vmdk_put(v, at + 28, 1, 8);
    t_vmdk_put(v, at + 36, 1, 8);
    t_vmdk_put(v, at + 44, s->entries, 4);
    t_vmdk_put(v, at + 56, in_end ? UINT64_MAX : v->dir / SECTOR, 8);
    t_vmdk_put(v, at + 64, v->front / SECTOR, 8);
    memcpy(v->file + at + 73, "\n \r\n", 4);
    t_vmdk_put(v, at + 77, packed, 2);
}

static uint64_t put_marker(struct t_vmdk *v, uint64_t bytes, unsigned type)
{
    uint64_t at = alloc(v, SECTOR);

    t_vmdk_put(v, at, (bytes + SECTOR - 1) / SECTOR, 8);
    t_vmdk_put(v, at + 12, type, 4);
    return at;
}

static uint64_t put_packed(struct t_vmdk *v, const uint8_t *plain, uint64_t len, uint64_t guest)
{
    uLongf room = compressBound(len);
    uint64_t at = alloc(v, 12 + room);

    if (compress(v->file + at + 12, &room, plain, len) != Z_OK)
        abort();
    t_vmdk_put(v, at, guest / SECTOR, 8);
    t_vmdk_put(v, at + 8, room, 4);
    v->len = (at + 12 + room + SECTOR - 1) / SECTOR * SECTOR;
    memset(v->file + at + 12 + room, 0, v->len - at - 12 - room);
    return at;
}

/* Writes grain i to the expected volume and to the file, and returns its location. */
static uint64_t put_grain(struct t_vmdk *v, const struct shape *s, uint64_t i)
{
    uint64_t guest = i * s->grain,
             len = v->size - guest < s->grain ? v->size - guest : s->grain;
    uint8_t *plain = calloc(1, s->grain);
    uint64_t at;

    for (uint64_t k = 0; k < len; k++)
        plain[k] = (uint8_t)(s->options->grains[i] + k / 64 + (k % 64 == 0 ? k / 4096 : 0));
    memcpy(v->volume + guest, plain, len);
    if (s->options->layout == T_VMDK_SPARSE) {
        at = alloc(v, s->grain);
        memcpy(v->file + at, plain, len);
    } else { /* VirtualBox compresses a whole grain, even past the end of the disk. */
        at = put_packed(v, plain, s->options->layout == T_VMDK_FOOTER ? s->grain : len, guest);
    }
    free(plain);
    if (v->data == 0)
        v->data = at;
    return at;
}

/* Writes the grains of table t, and fills in its entries. Returns false if it is empty. */
static bool put_grains(struct t_vmdk *v, const struct shape *s, uint64_t t, uint64_t entries[])
{
    uint64_t first = t * s->entries, left = s->n - first;
    uint64_t n = left < s->entries ? left : s->entries;
    bool any = false;

    memset(entries, 0, s->entries * sizeof *entries);
    for (uint64_t k = 0; k < n; k++) {
        uint64_t i = s->options->backwards ? n - 1 - k : k;
        char c = s->options->grains[first + i];

        entries[i] = c == '.' ? 0 : c == '0' ? 1 : put_grain(v, s, first + i) / SECTOR;
        any = any || entries[i] != 0;
    }
    return any;
}

static void put_table(struct t_vmdk *v, const struct shape *s, uint64_t at,
                      const uint64_t entries[])
{
    for (uint64_t i = 0; i < s->entries; i++)
        t_vmdk_put(v, at + 4 * i, entries[i], 4);
}

static void put_tables_first(struct t_vmdk *v, const struct shape *s, uint64_t entries[])
{
    uint64_t room = (4 * s->entries + SECTOR - 1) / SECTOR * SECTOR; /* The size of a table. */

    v->dir = alloc(v, 4 * s->tables);
    v->tables = alloc(v, room * s->tables);
    v->front = v->len;
    for (uint64_t k = 0; k < s->tables; k++) {
        uint64_t t = s->options->backwards ? s->tables - 1 - k : k;
        uint64_t at = v->tables + room * t;

        t_vmdk_put(v, v->dir + 4 * t, at / SECTOR, 4);
        (void)put_grains(v, s, t, entries);
        put_table(v, s, at, entries);
    }
    if (s->options->layout == T_VMDK_FRONT)
        put_marker(v, 0, MARK_END);
    put_header(v, 0, s, false);
}

/* Each table follows its grains. Empty tables are omitted. */
static void put_tables_behind(struct t_vmdk *v, const struct shape *s, uint64_t entries[])
{
    uint64_t *at = calloc(s->tables + 1, sizeof *at);

    v->front = v->len;
    for (uint64_t t = 0; t < s->tables; t++) {
        if (!put_grains(v, s, t, entries))
            continue;
        put_marker(v, 4 * s->entries, MARK_TABLE);
        at[t] = v->tables = alloc(v, 4 * s->entries);
        put_table(v, s, at[t], entries);
    }
    put_marker(v, 4 * s->tables, MARK_DIR);
    v->dir = alloc(v, 4 * s->tables);
    for (uint64_t t = 0; t < s->tables; t++)
        t_vmdk_put(v, v->dir + 4 * t, at[t] / SECTOR, 4);
    put_marker(v, SECTOR, MARK_FOOTER);
    put_header(v, alloc(v, SECTOR), s, false);
    put_marker(v, 0, MARK_END);
    put_header(v, 0, s, true);
    free(at);
}

void t_vmdk_new(struct t_vmdk *v, const struct t_vmdk_ways *options)
{
    struct shape s = {.options = options,
                      .grain = options->grain_bytes ? options->grain_bytes : GRAIN,
                      .entries = options->table_entries ? options->table_entries : ENTRIES,
                      .n = strlen(options->grains)};

    s.tables = (s.n + s.entries - 1) / s.entries;
    *v = (struct t_vmdk){.size = s.n * s.grain - options->less};
    v->volume = calloc(1, v->size + 1);
    grow(v, 2 * SECTOR);
    (void)snprintf((char *)v->file + SECTOR, SECTOR, DESCRIPTOR,
                   options->layout == T_VMDK_SPARSE ? "monolithicSparse" : "streamOptimized");
    uint64_t *entries = calloc(s.entries, sizeof *entries);
    if (options->layout == T_VMDK_FOOTER)
        put_tables_behind(v, &s, entries);
    else
        put_tables_first(v, &s, entries);
    free(entries);
}

void t_vmdk_free(struct t_vmdk *v)
{
    free(v->file);
    free(v->volume);
}
