// SPDX-License-Identifier: Apache-2.0
/*
 * export/digest_file.c - computes the digest of an exported file, and builds its offset maps on
 * the first pass.
 */
#include "export/digest_file.h"

#include <stdlib.h>

#include "base/num.h"
#include "decant/cleanup.h"

#define PIECE ((size_t)DC_MIB)

struct digest_run {
    struct dc_exported_disk *exported;
    const struct dc_export_cancel_hook *watch;
    struct dc_digest *digest;
    char *buf, *zeros; /* PIECE bytes each. */
    bool maps;
};

static void free_digest(struct dc_digest **d)
{
    dc_digest_free(*d);
}

static int add_zeros(const struct digest_run *r, uint64_t n, struct dc_err *err)
{
    while (n > 0) {
        size_t part = (size_t)DC_MIN(n, PIECE);

        if (dc_export_check_cancelled(r->watch, err) != 0 ||
            dc_digest_add(r->digest, r->zeros, part, err) != 0)
            return -1;
        n -= part;
        r->exported->scanned += part;
    }
    return 0;
}

static int read_all(const struct digest_run *r, enum dc_export_format format,
                    struct dc_err *err)
{
    uint64_t size = dc_exported_size(r->exported, format);
    struct dc_export_piece p;

    r->exported->scan_total = size;
    for (uint64_t at = 0; at < size; at += p.zeros + p.len) {
        if (dc_export_check_cancelled(r->watch, err) != 0 ||
            dc_exported_read(r->exported, format, at, size, r->buf, PIECE, &p, err) != 0 ||
            add_zeros(r, p.zeros, err) != 0 ||
            dc_digest_add(r->digest, r->buf, p.len, err) != 0)
            return -1;
        r->exported->scanned += p.len;
        if (r->maps)
            dc_data_map_mark(&r->exported->map, at + p.zeros, r->buf, p.len);
    }
    return 0;
}

/* Compresses and hashes every piece, recording each compressed length. */
static int measure_compressed_pieces(const struct digest_run *r, enum dc_export_format format,
                                     struct dc_err *err)
{
    struct dc_packed_disk *p = &r->exported->packed[format];
    uint64_t pieces = dc_exported_piece_count(r->exported, format);
    dc_autofree char *piece = malloc(DC_PACKING_MAX);
    size_t len;

    if (!piece)
        return dc_fail(err, DC_NO_MEMORY, 0, "digest of an export");
    dc_packed_map_done(&p->map); /* Discard the result of an interrupted pass. */
    if (dc_packed_map_init(&p->map, pieces, err) != 0)
        return -1;
    r->exported->scan_total = r->exported->disk.size;
    for (uint64_t i = 0; i < pieces; i++) {
        if (dc_export_check_cancelled(r->watch, err) != 0 ||
            dc_exported_read_piece(r->exported, format, i, piece, &len, err) != 0 ||
            dc_digest_add(r->digest, piece, len, err) != 0)
            return -1;
        dc_packed_map_add(&p->map, len);
        r->exported->scanned = dc_exported_piece_start(r->exported, i + 1);
    }
    p->measured = true;
    return 0;
}

static int finish_map(struct dc_exported_disk *e, struct dc_err *err)
{
    dc_data_map_count(&e->map);
    if (dc_qcow2_layout_init(&e->qcow2, &e->map, err) != 0)
        return -1;
    e->mapped = true;
    return 0;
}

int dc_exported_digest(struct dc_exported_disk *e, enum dc_export_format format,
                       const struct dc_export_cancel_hook *watch, char ret[DC_DIGEST_TEXT],
                       struct dc_err *err)
{
    dc_autofree char *buf = malloc(PIECE), *zeros = calloc(1, PIECE);
    DC_AUTO(free_digest) struct dc_digest *digest = NULL;
    struct digest_run r = {.exported = e, .watch = watch, .buf = buf, .zeros = zeros};

    if (!buf || !zeros)
        return dc_fail(err, DC_NO_MEMORY, 0, "digest of an export");
    r.maps = format == DC_EXPORT_RAW && !e->mapped;
    if (r.maps)
        dc_data_map_done(&e->map); /* Discard the result of an interrupted pass. */
    if (dc_digest_new("sha256", &digest, err) != 0 ||
        (r.maps && dc_data_map_init(&e->map, e->disk.size, err) != 0))
        return -1;
    r.digest = digest;
    e->scanned = 0;
    bool measures = dc_exported_piece_count(e, format) > 0 && !dc_exported_ready(e, format);
    if ((measures ? measure_compressed_pieces : read_all)(&r, format, err) != 0 ||
        (r.maps && finish_map(e, err) != 0))
        return -1;
    return dc_digest_finish(digest, ret, err);
}
