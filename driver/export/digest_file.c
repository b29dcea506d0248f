// SPDX-License-Identifier: Apache-2.0
/*
 * export/digest_file.c - reads a whole exported file, to compute its digest or to build the
 * maps that make it readable at any offset.
 */
#include "export/digest_file.h"

#include <stdlib.h>

#include "base/crypto/extents_digest.h"
#include "base/num.h"
#include "decant/cleanup.h"

#define PIECE ((size_t)DC_MIB)
/* The compressed pieces of zeros that are hashed between two checks for cancellation. */
#define ZERO_PIECES_PER_STEP 2048u

struct digest_run {
    struct dc_exported_disk *exported;
    const struct dc_export_cancel_hook *watch;
    /* Both are NULL if the pass only builds the data map. */
    struct dc_digest *digest;
    struct dc_extents_digest *extents_digest;
    char *buf, *zeros; /* PIECE bytes each. */
    uint64_t total;    /* The end of the pass, for progress reports. */
};

static void free_digest(struct dc_digest **d)
{
    dc_digest_free(*d);
}

/* Sets both counters, because the cancel hook may have run another pass. */
static void report_progress(const struct digest_run *r, uint64_t done)
{
    r->exported->scanned = done;
    r->exported->scan_total = r->total;
}

/* --- The data map --- */

/* Adds a piece of the raw disk at off to the map, unless the map already covers it. */
static int extend_map(const struct digest_run *r, uint64_t off, const struct dc_export_piece *p,
                      struct dc_err *err)
{
    struct dc_exported_disk *e = r->exported;

    if (e->mapped)
        return 0;
    if (!e->map.bits && dc_data_map_init(&e->map, e->disk.size, err) != 0)
        return -1;
    dc_data_map_mark(&e->map, off + p->zeros, r->buf, p->len);
    e->marked_bytes = DC_MAX(e->marked_bytes, off + p->zeros + p->len);
    if (e->marked_bytes < e->disk.size)
        return 0;
    dc_data_map_count(&e->map);
    if (dc_qcow2_layout_init(&e->qcow2, &e->map, err) != 0)
        return -1;
    e->mapped = true;
    return 0;
}

/* --- Passes --- */

static int hash_piece(const struct digest_run *r, uint64_t off, const struct dc_export_piece *p,
                      struct dc_err *err)
{
    for (uint64_t done = 0; done < p->zeros; done += PIECE) {
        if (dc_export_check_cancelled(r->watch, err) != 0 ||
            dc_digest_add(r->digest, r->zeros, (size_t)DC_MIN(p->zeros - done, PIECE), err) !=
                0)
            return -1;
        report_progress(r, off + done);
    }
    return dc_digest_add(r->digest, r->buf, p->len, err);
}

/* Reads the file from `at` to its end. Even an empty file is read once. */
static int read_rest(struct digest_run *r, enum dc_export_format format, uint64_t at,
                     struct dc_err *err)
{
    struct dc_export_piece p;

    r->total = dc_exported_size(r->exported, format);
    report_progress(r, at);
    do {
        if (dc_export_check_cancelled(r->watch, err) != 0 ||
            dc_exported_read(r->exported, format, at, r->total, r->buf, PIECE, &p, err) != 0 ||
            (format == DC_EXPORT_RAW && extend_map(r, at, &p, err) != 0) ||
            (r->digest && hash_piece(r, at, &p, err) != 0) ||
            (r->extents_digest &&
             dc_extents_digest_add(r->extents_digest, p.zeros, r->buf, p.len, err) != 0))
            return -1;
        at += p.zeros + p.len;
        report_progress(r, at);
    } while (at < r->total);
    return 0;
}

/* Compresses and hashes every piece, recording each compressed length. */
static int measure_compressed_pieces(struct digest_run *r, enum dc_export_format format,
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
    r->total = r->exported->disk.size;
    report_progress(r, 0);
    for (uint64_t i = 0; i < pieces;) {
        const uint64_t zeros =
            dc_exported_count_zero_pieces(r->exported, i, ZERO_PIECES_PER_STEP);

        if (dc_export_check_cancelled(r->watch, err) != 0 ||
            dc_exported_read_piece(r->exported, format, i, piece, &len, err) != 0)
            return -1;
        for (const uint64_t end = i + DC_MAX(zeros, (uint64_t)1); i < end; i++) {
            if (dc_digest_add(r->digest, piece, len, err) != 0)
                return -1;
            dc_packed_map_add(&p->map, len);
        }
        report_progress(r, dc_exported_piece_start(r->exported, i));
    }
    p->measured = true;
    return 0;
}

int dc_exported_map_data(struct dc_exported_disk *e, const struct dc_export_cancel_hook *watch,
                         struct dc_err *err)
{
    if (e->mapped)
        return 0;
    dc_autofree char *buf = malloc(PIECE);
    struct digest_run r = {.exported = e, .watch = watch, .buf = buf};

    if (!buf)
        return dc_fail(err, DC_NO_MEMORY, 0, "map of a disk");
    return read_rest(&r, DC_EXPORT_RAW, e->marked_bytes, err);
}

int dc_exported_digest_extents(struct dc_exported_disk *e,
                               const struct dc_export_cancel_hook *watch,
                               char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    dc_autofree char *buf = malloc(PIECE);
    DC_AUTO(dc_extents_digest_free_at) struct dc_extents_digest *digest = NULL;

    if (!buf)
        return dc_fail(err, DC_NO_MEMORY, 0, "digest of an export");
    if (dc_extents_digest_new(&digest, err) != 0)
        return -1;
    struct digest_run r = {.exported = e, .watch = watch, .buf = buf, .extents_digest = digest};

    return read_rest(&r, DC_EXPORT_RAW, 0, err) == 0
               ? dc_extents_digest_finish(digest, ret, err)
               : -1;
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
    if (dc_digest_new("sha256", &digest, err) != 0 ||
        (format == DC_EXPORT_QCOW2 && dc_exported_map_data(e, watch, err) != 0))
        return -1;
    r.digest = digest;
    if ((dc_exported_ready(e, format) ? read_rest(&r, format, 0, err)
                                      : measure_compressed_pieces(&r, format, err)) != 0)
        return -1;
    return dc_digest_finish(digest, ret, err);
}
