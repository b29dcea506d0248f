// SPDX-License-Identifier: Apache-2.0
/* export/exported_file.c - presents a disk as a downloadable raw, qcow2, gzip or zstd file. */
#include "export/exported_file.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"

static const char *const names[DC_EXPORT_FORMATS] = {
    [DC_EXPORT_RAW] = "raw",
    [DC_EXPORT_QCOW2] = "qcow2",
    [DC_EXPORT_GZIP] = "gzip",
    [DC_EXPORT_ZSTD] = "zstd",
};

static const struct dc_packing *const packings[DC_EXPORT_FORMATS] = {
    [DC_EXPORT_GZIP] = &dc_packing_gzip,
    [DC_EXPORT_ZSTD] = &dc_packing_zstd,
};

const char *dc_export_format_name(enum dc_export_format format)
{
    return names[format];
}

const char *dc_export_format_version(enum dc_export_format format)
{
    return packings[format] ? packings[format]->library : "";
}

/* Format names for a directory tree, which has no qcow2 form. */
static const char *const tree_names[DC_EXPORT_FORMATS] = {
    [DC_EXPORT_RAW] = "tar",
    [DC_EXPORT_GZIP] = "tar.gz",
    [DC_EXPORT_ZSTD] = "tar.zst",
};

enum dc_export_format dc_export_format_parse(const char *name, bool *ret_tree)
{
    unsigned i = 0;

    *ret_tree = false;
    for (; i < DC_EXPORT_FORMATS && strcmp(names[i], name) != 0; i++) {
        if (!tree_names[i] || strcmp(tree_names[i], name) != 0)
            continue;
        *ret_tree = true;
        break;
    }
    return (enum dc_export_format)i;
}

static int pack_zeros(struct dc_packed_disk *p, struct dc_err *err)
{
    dc_autofree char *from = calloc(1, DC_PACKING_PIECE), *to = malloc(DC_PACKING_MAX);
    size_t len;

    if (!from || !to)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    if (p->packing->pack(from, DC_PACKING_PIECE, to, &len, err) != 0)
        return -1;
    if (len > sizeof p->zeros)
        return dc_fail(err, DC_INTERNAL, 0, "%s compresses zeros to %zu bytes",
                       p->packing->name, len);
    memcpy(p->zeros, to, len);
    p->zeros_len = len;
    return 0;
}

int dc_exported_init(struct dc_exported_disk *ret, struct dc_err *err)
{
    *ret = (struct dc_exported_disk){.disk.fd = -1};
    for (unsigned i = 0; i < DC_EXPORT_FORMATS; i++) {
        ret->packed[i].packing = packings[i];
        if (packings[i] && pack_zeros(&ret->packed[i], err) != 0)
            return -1;
    }
    return 0;
}

int dc_exported_open(const char *path, const struct dc_tree_opener *opener,
                     const struct dc_export_cancel_hook *watch, struct dc_exported_disk *ret,
                     struct dc_err *err)
{
    return dc_exported_init(ret, err) == 0
               ? dc_export_disk_open(path, opener, watch, &ret->disk, err)
               : -1;
}

void dc_exported_close(struct dc_exported_disk *e)
{
    dc_export_disk_close(&e->disk);
    dc_qcow2_layout_done(&e->qcow2);
    dc_data_map_done(&e->map);
    dc_tree_cuts_done(&e->cuts);
    e->marked_bytes = 0;
    e->mapped = false;
    for (unsigned i = 0; i < DC_EXPORT_FORMATS; i++) {
        dc_packed_map_done(&e->packed[i].map);
        e->packed[i].measured = false;
    }
}

bool dc_exported_ready(const struct dc_exported_disk *e, enum dc_export_format format)
{
    return format == DC_EXPORT_RAW ||
           (packings[format] ? e->packed[format].measured : e->mapped);
}

uint64_t dc_exported_size(const struct dc_exported_disk *e, enum dc_export_format format)
{
    if (packings[format])
        return e->packed[format].map.end;
    return format == DC_EXPORT_RAW ? e->disk.size : e->qcow2.end * DC_EXPORT_CLUSTER;
}

/*
 * Returns the number of known zeros at off. The data map avoids re-reading zeros from a block
 * device.
 */
static uint64_t count_zeros(const struct dc_exported_disk *e, uint64_t off, uint64_t length)
{
    uint64_t at = off, end = off + length;

    while (at < end) {
        uint64_t hole = dc_export_disk_hole_length(&e->disk, at);

        if (hole == 0 && e->mapped && !dc_data_map_has_data(&e->map, at / DC_EXPORT_CLUSTER))
            hole = DC_EXPORT_CLUSTER - at % DC_EXPORT_CLUSTER;
        if (hole == 0)
            break;
        at += hole;
    }
    return DC_MIN(at, end) - off;
}

static int read_raw(const struct dc_exported_disk *e, uint64_t off, uint64_t length, void *buf,
                    size_t cap, struct dc_export_piece *ret, struct dc_err *err)
{
    struct dc_export_piece p = {.zeros = count_zeros(e, off, length)};

    p.len = (size_t)DC_MIN(length - p.zeros, cap);
    if (p.len > 0 && dc_export_disk_read(&e->disk, off + p.zeros, buf, p.len, err) != 0)
        return -1;
    if (dc_all_zero(buf, p.len)) {
        p.zeros += p.len;
        p.len = 0;
    }
    *ret = p;
    return 0;
}

/* --- Compressed formats --- */

uint64_t dc_exported_piece_count(const struct dc_exported_disk *e, enum dc_export_format format)
{
    uint64_t full = e->disk.size / DC_PACKING_PIECE;

    if (!packings[format])
        return 0;
    if (e->cuts.blocks > 0)
        return e->cuts.blocks * e->cuts.block_pieces;
    /* Even an empty disk has one piece, so that the file is never empty. */
    return full + (e->disk.size % DC_PACKING_PIECE != 0 || full == 0);
}

uint64_t dc_exported_piece_start(const struct dc_exported_disk *e, uint64_t piece)
{
    if (e->cuts.blocks > 0)
        return dc_tree_cuts_start(&e->cuts, piece);
    return DC_MIN(piece * DC_PACKING_PIECE, e->disk.size);
}

uint64_t dc_exported_count_zero_pieces(const struct dc_exported_disk *e, uint64_t piece,
                                       uint64_t most)
{
    const uint64_t at = dc_exported_piece_start(e, piece);
    const uint64_t length = dc_exported_piece_start(e, piece + most) - at;

    /* The pieces of a directory tree may differ in size. */
    return e->cuts.blocks > 0 ? 0 : count_zeros(e, at, length) / DC_PACKING_PIECE;
}

static int copy_packed_zeros(const struct dc_packed_disk *p, void *to, size_t *ret)
{
    memcpy(to, p->zeros, p->zeros_len);
    *ret = p->zeros_len;
    return 0;
}

int dc_exported_compress(const struct dc_exported_disk *e, enum dc_export_format format,
                         const void *from, size_t len, void *to, size_t *ret,
                         struct dc_err *err)
{
    const struct dc_packed_disk *p = &e->packed[format];

    return len == DC_PACKING_PIECE && dc_all_zero(from, len)
               ? copy_packed_zeros(p, to, ret)
               : p->packing->pack(from, len, to, ret, err);
}

int dc_exported_read_piece(const struct dc_exported_disk *e, enum dc_export_format format,
                           uint64_t piece, void *to, size_t *ret, struct dc_err *err)
{
    uint64_t at = dc_exported_piece_start(e, piece);
    size_t len = (size_t)(dc_exported_piece_start(e, piece + 1) - at);

    if (dc_exported_count_zero_pieces(e, piece, 1) > 0)
        return copy_packed_zeros(&e->packed[format], to, ret);
    dc_autofree char *from = malloc(DC_PACKING_PIECE);
    if (!from)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    if (dc_export_disk_read(&e->disk, at, from, len, err) != 0)
        return -1;
    return dc_exported_compress(e, format, from, len, to, ret, err);
}

int dc_exported_read_unpacked(const struct dc_exported_disk *e, uint64_t piece, void *to,
                              size_t *ret, struct dc_err *err)
{
    uint64_t at = dc_exported_piece_start(e, piece);
    size_t len = (size_t)(dc_exported_piece_start(e, piece + 1) - at);

    *ret = len == DC_PACKING_PIECE && count_zeros(e, at, len) == len ? 0 : len;
    return *ret > 0 ? dc_export_disk_read(&e->disk, at, to, len, err) : 0;
}

/* Reads len bytes of a compressed file. The range must be non-empty and within the file. */
static int read_packed(const struct dc_exported_disk *e, enum dc_export_format format,
                       uint64_t off, char *to, size_t len, struct dc_err *err)
{
    dc_autofree char *piece = malloc(DC_PACKING_MAX);
    uint64_t start, next = dc_packed_map_find(&e->packed[format].map, off, &start);

    if (!piece)
        return dc_fail(err, DC_NO_MEMORY, 0, "export");
    const struct dc_packed_disk *p = &e->packed[format];
    uint64_t zeros_end = 0;
    for (size_t skip = (size_t)(off - start); len > 0; skip = 0, next++) {
        size_t has, n;

        if (next >= zeros_end)
            zeros_end = next + dc_exported_count_zero_pieces(e, next, len / p->zeros_len + 1);
        if ((next < zeros_end ? copy_packed_zeros(p, piece, &has)
                              : dc_exported_read_piece(e, format, next, piece, &has, err)) != 0)
            return -1;
        if (has <= skip)
            return dc_fail(err, DC_CHANGED, 0, "the disk was modified while it was exported");
        n = DC_MIN(len, has - skip);
        memcpy(to, piece + skip, n);
        to += n;
        len -= n;
    }
    return 0;
}

int dc_exported_read(const struct dc_exported_disk *e, enum dc_export_format format,
                     uint64_t off, uint64_t length, void *buf, size_t cap,
                     struct dc_export_piece *ret, struct dc_err *err)
{
    uint64_t size = dc_exported_size(e, format);

    if (off > size)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "byte %" PRIu64 " is past the end of the file, which has %" PRIu64, off,
                       size);
    length = DC_MIN(length, size - off);
    if (format == DC_EXPORT_RAW)
        return read_raw(e, off, length, buf, cap, ret, err);
    size_t len = (size_t)DC_MIN(length, cap);
    int rc = len == 0 ? 0
             : packings[format]
                 ? read_packed(e, format, off, buf, len, err)
                 : dc_qcow2_layout_read(&e->qcow2, &e->map, &e->disk, off, buf, len, err);
    if (rc != 0)
        return -1;
    *ret = (struct dc_export_piece){.len = len};
    return 0;
}
