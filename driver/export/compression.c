// SPDX-License-Identifier: Apache-2.0
/*
 * export/compression.c - compresses pieces with gzip or zstd, and maps compressed offsets to
 * pieces.
 */
#include "export/compression.h"

#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <zlib.h>
#include <zstd.h>

#include "base/num.h"
#include "decant/cleanup.h"

/* gzip uses zlib. ISA-L is faster, but its output is not deterministic. */

/* Part of an export's ETag. Change the suffix whenever a piece gets other bytes. */
#define LIBRARY "zlib" ZLIB_VERSION "-2"
#define LEVEL   1
/* A piece of zeros takes about 550 bytes with this level, and 2,300 with LEVEL. */
#define ZEROS_LEVEL 6
#define WITH_GZIP   (15 + 16) /* The largest window, with a gzip header. See deflateInit2(). */
#define MEMORY      8

static int pack_gzip(const void *from, size_t len, void *to, size_t *ret, struct dc_err *err)
{
    z_stream z = {.next_in = (Bytef *)(uintptr_t)from,
                  .avail_in = (uInt)len,
                  .next_out = to,
                  .avail_out = DC_PACKING_MAX};
    const int level = len == DC_PACKING_PIECE && dc_all_zero(from, len) ? ZEROS_LEVEL : LEVEL;

    if (deflateInit2(&z, level, Z_DEFLATED, WITH_GZIP, MEMORY, Z_DEFAULT_STRATEGY) != Z_OK)
        return dc_fail(err, DC_NO_MEMORY, 0, "gzip");
    int rc = deflate(&z, Z_FINISH);
    *ret = z.total_out;
    (void)deflateEnd(&z);
    return rc == Z_STREAM_END ? 0 : dc_fail(err, DC_INTERNAL, 0, "zlib error %d", rc);
}

const struct dc_packing dc_packing_gzip = {
    .name = "gzip", .library = LIBRARY, .pack = pack_gzip};

/* --- zstd frames with checksums --- */

/* Each thread keeps its context, since setting one up takes longer than a small piece. */
static pthread_key_t context_key;
static bool has_context_key;

static void free_context(void *c)
{
    (void)ZSTD_freeCCtx(c);
}

static void create_context_key(void)
{
    has_context_key = pthread_key_create(&context_key, free_context) == 0;
}

static ZSTD_CCtx *get_context(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    (void)pthread_once(&once, create_context_key);
    ZSTD_CCtx *c = has_context_key ? pthread_getspecific(context_key) : NULL;
    if (c || !has_context_key)
        return c;
    c = ZSTD_createCCtx();
    if (c && pthread_setspecific(context_key, c) != 0)
        free_context(dc_steal(c));
    return c;
}

static int pack_zstd(const void *from, size_t len, void *to, size_t *ret, struct dc_err *err)
{
    ZSTD_CCtx *c = get_context();

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "zstd");
    (void)ZSTD_CCtx_setParameter(c, ZSTD_c_compressionLevel, LEVEL);
    (void)ZSTD_CCtx_setParameter(c, ZSTD_c_checksumFlag, 1);
    size_t n = ZSTD_compress2(c, to, DC_PACKING_MAX, from, len);
    if (ZSTD_isError(n))
        return dc_fail(err, DC_NO_MEMORY, 0, "zstd: %s", ZSTD_getErrorName(n));
    *ret = n;
    return 0;
}

const struct dc_packing dc_packing_zstd = {
    .name = "zstd", .library = ZSTD_VERSION_STRING, .pack = pack_zstd};

/* --- Mapping compressed offsets to pieces --- */

#define ROW 64 /* Pieces per stored offset. A lookup sums at most this many lengths. */

int dc_packed_map_init(struct dc_packed_map *m, uint64_t pieces, struct dc_err *err)
{
    *m = (struct dc_packed_map){.pieces = pieces};
    m->lengths = calloc(pieces + 1, sizeof *m->lengths);
    m->starts = calloc(pieces / ROW + 1, sizeof *m->starts);
    if (m->lengths && m->starts)
        return 0;
    dc_packed_map_done(m);
    return dc_fail(err, DC_NO_MEMORY, 0, "map of a packed disk");
}

void dc_packed_map_done(struct dc_packed_map *m)
{
    free(m->lengths);
    free(m->starts);
    *m = (struct dc_packed_map){0};
}

void dc_packed_map_add(struct dc_packed_map *m, size_t len)
{
    if (m->added % ROW == 0)
        m->starts[m->added / ROW] = m->end;
    m->lengths[m->added++] = (uint32_t)len;
    m->end += len;
}

uint64_t dc_packed_map_find(const struct dc_packed_map *m, uint64_t off, uint64_t *ret_start)
{
    uint64_t first = 0, end = (m->added + ROW - 1) / ROW;

    while (end - first > 1) {
        uint64_t middle = first + (end - first) / 2;

        if (m->starts[middle] <= off)
            first = middle;
        else
            end = middle;
    }
    uint64_t piece = first * ROW, start = m->starts[first];
    while (start + m->lengths[piece] <= off)
        start += m->lengths[piece++];
    *ret_start = start;
    return piece;
}
