// SPDX-License-Identifier: Apache-2.0
/* tests/lib/qcow2_make.c - see qcow2_make.h. */
#include "lib/qcow2_make.h"

#include <stdlib.h>
#include <string.h>

#include <zlib.h>

enum { VOLUME_MAX = 64 << 20 }; /* The content of larger volumes is not recorded. */

static void grow(struct t_qcow2 *q, uint64_t len)
{
    if (len <= q->len)
        return;
    if (len > q->room) {
        q->room = len * 2;
        q->file = realloc(q->file, q->room);
        if (!q->file)
            abort();
    }
    memset(q->file + q->len, 0, len - q->len);
    q->len = len;
}

void t_qcow2_put32(struct t_qcow2 *q, uint64_t at, uint32_t n)
{
    grow(q, at + 4);
    for (int i = 0; i < 4; i++)
        q->file[at + (unsigned)i] = (uint8_t)(n >> (24 - 8 * i));
}

void t_qcow2_put64(struct t_qcow2 *q, uint64_t at, uint64_t n)
{
    t_qcow2_put32(q, at, (uint32_t)(n >> 32));
    t_qcow2_put32(q, at + 4, (uint32_t)n);
}

uint64_t t_qcow2_get64(const struct t_qcow2 *q, uint64_t at)
{
    uint64_t n = 0;

    for (int i = 0; i < 8; i++)
        n = n << 8 | q->file[at + (unsigned)i];
    return n;
}

static uint64_t covers(const struct t_qcow2 *q)
{
    return (uint64_t)((1u << q->bits) / q->entry) << q->bits;
}

void t_qcow2_new(struct t_qcow2 *q, unsigned version, unsigned bits, bool extended,
                 uint64_t size)
{
    uint64_t cluster = 1ull << bits;

    *q = (struct t_qcow2){.bits = bits, .entry = extended ? 16 : 8, .size = size};
    uint64_t entries = (size + covers(q) - 1) / covers(q);
    q->volume = size <= VOLUME_MAX ? calloc(1, size + 1) : NULL;
    grow(q, cluster);
    memcpy(q->file, "QFI\xfb", 4);
    t_qcow2_put32(q, 4, version);
    t_qcow2_put32(q, 20, bits);
    t_qcow2_put64(q, 24, size);
    t_qcow2_put32(q, 36, (uint32_t)entries);
    q->l1 = t_qcow2_alloc(q, (entries * 8 + cluster) / cluster);
    t_qcow2_put64(q, 40, q->l1);
    if (version == T_QCOW2_VERSION_3) {
        t_qcow2_put64(q, 72, extended ? 1 << 4 : 0);
        t_qcow2_put32(q, 96, 4);
        t_qcow2_put32(q, 100, 104);
    }
}

void t_qcow2_free(struct t_qcow2 *q)
{
    free(q->file);
    free(q->volume);
}

uint64_t t_qcow2_alloc(struct t_qcow2 *q, size_t clusters)
{
    uint64_t cluster = 1ull << q->bits, at = (q->len + cluster - 1) / cluster * cluster;

    grow(q, at + clusters * cluster);
    return at;
}

uint64_t t_qcow2_entry(struct t_qcow2 *q, uint64_t cluster)
{
    uint64_t guest = cluster << q->bits, at = q->l1 + 8 * (guest / covers(q));
    uint64_t table = t_qcow2_get64(q, at) & ~T_QCOW2_COPIED;

    if (table == 0) {
        table = t_qcow2_alloc(q, 1);
        t_qcow2_put64(q, at, table | T_QCOW2_COPIED);
    }
    return table + (guest % covers(q) >> q->bits) * q->entry;
}

static void write_pattern(uint8_t *to, size_t len, unsigned seed)
{
    for (size_t i = 0; i < len; i++)
        to[i] = (uint8_t)(seed * 31 + i / 64 + (i % 64 == 0 ? i / 4096 : 0));
}

/* Records the expected content, truncated to the size of the volume. */
static void record_content(struct t_qcow2 *q, uint64_t guest, const uint8_t *from, size_t len)
{
    if (guest < q->size)
        memcpy(q->volume + guest, from, len < q->size - guest ? len : q->size - guest);
}

void t_qcow2_data(struct t_qcow2 *q, uint64_t cluster, uint64_t host, unsigned seed)
{
    size_t len = (size_t)1 << q->bits;
    uint64_t entry = t_qcow2_entry(q, cluster);

    grow(q, host + len);
    write_pattern(q->file + host, len, seed);
    t_qcow2_put64(q, entry, host | T_QCOW2_COPIED);
    if (q->entry == 16)
        t_qcow2_put64(q, entry + 8, UINT32_MAX);
    record_content(q, cluster << q->bits, q->file + host, len);
}

void t_qcow2_sub(struct t_qcow2 *q, uint64_t cluster, uint64_t host, unsigned seed,
                 uint32_t allocated)
{
    size_t sub = ((size_t)1 << q->bits) / 32;

    t_qcow2_data(q, cluster, host, seed);
    t_qcow2_put64(q, t_qcow2_entry(q, cluster) + 8,
                  allocated | (uint64_t)(~allocated & 0x0f0f0f0f) << 32);
    for (unsigned i = 0; i < 32; i++) {
        uint64_t at = (cluster << q->bits) + i * sub;

        if (!(allocated >> i & 1) && at < q->size)
            memset(q->volume + at, 0, sub < q->size - at ? sub : q->size - at);
    }
}

uint64_t t_qcow2_packed(struct t_qcow2 *q, uint64_t cluster, uint64_t host, unsigned seed)
{
    size_t len = (size_t)1 << q->bits;
    uint8_t *plain = malloc(len), *out = malloc(len * 2 + 64);
    z_stream z = {.next_in = plain, .avail_in = (uInt)len, .next_out = out};

    z.avail_out = (uInt)(len * 2 + 64);
    write_pattern(plain, len, seed);
    if (deflateInit2(&z, 9, Z_DEFLATED, -12, 9, Z_DEFAULT_STRATEGY) != Z_OK ||
        deflate(&z, Z_FINISH) != Z_STREAM_END)
        abort();
    uint64_t bytes = z.total_out, end = host + bytes;
    uint64_t sectors = (end - 1) / 512 - host / 512;
    grow(q, end);
    memcpy(q->file + host, out, bytes);
    t_qcow2_put64(q, t_qcow2_entry(q, cluster),
                  T_QCOW2_PACKED | sectors << (62 - (q->bits - 8)) | host);
    record_content(q, cluster << q->bits, plain, len);
    deflateEnd(&z);
    free(plain);
    free(out);
    return end;
}
