// SPDX-License-Identifier: Apache-2.0
/*
 * export/exported_file.h - presents a disk as a downloadable raw, qcow2, gzip or zstd file.
 *
 * The file is generated on demand from the disk. Nothing is stored, and any range can be read
 * again. A compressed file supports byte offsets only after one full pass. Until then it can be
 * read piece by piece, starting at any piece.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"
#include "export/compression.h"
#include "export/data_map.h"
#include "export/disk.h"
#include "export/qcow2_layout.h"
#include "export/tar_block_boundaries.h"

enum dc_export_format {
    DC_EXPORT_RAW,
    DC_EXPORT_QCOW2,
    DC_EXPORT_GZIP,
    DC_EXPORT_ZSTD,
    DC_EXPORT_FORMATS
};

/* Returns the static string "raw", "qcow2", "gzip" or "zstd". */
const char *dc_export_format_name(enum dc_export_format format);
/*
 * Parses a format name. Also accepts "tar", "tar.gz" and "tar.zst", which set *ret_tree.
 * Returns DC_EXPORT_FORMATS for an unknown name.
 */
enum dc_export_format dc_export_format_parse(const char *name, bool *ret_tree);
/*
 * Returns the static version string of the compression library, on which the output bytes
 * depend, or "".
 */
const char *dc_export_format_version(enum dc_export_format format);

/* State for one compressed format of a disk. */
struct dc_packed_disk {
    const struct dc_packing *packing; /* NULL for uncompressed formats. */
    char zeros[4096];                 /* The cached compressed form of an all-zero piece. */
    size_t zeros_len;
    /* Written by one thread until `measured` is set, and read-only afterwards. */
    struct dc_packed_map map;
    _Atomic bool measured;
};

struct dc_exported_disk {
    struct dc_export_disk disk;
    /*
     * Required for qcow2. Written by one thread until `mapped` is set, and read-only
     * afterwards.
     */
    struct dc_data_map map;
    uint64_t marked_bytes; /* The start of the disk that `map` covers so far. */
    struct dc_qcow2_layout qcow2;
    _Atomic bool mapped;
    struct dc_packed_disk packed[DC_EXPORT_FORMATS];
    /*
     * Piece boundaries for a directory tree, set before reading. If zeroed, all pieces but the
     * last are DC_PACKING_PIECE bytes.
     */
    struct dc_tree_cuts cuts;
    /* The progress of the latest pass over the file, in bytes. Any thread may read it. */
    _Atomic uint64_t scanned, scan_total;
};

/* Opens a disk for export. See dc_export_disk_open() for path and opener. */
int dc_exported_open(const char *path, const struct dc_tree_opener *opener,
                     const struct dc_export_cancel_hook *watch, struct dc_exported_disk *ret,
                     struct dc_err *err);
/* Initialises *ret without opening ret->disk, which the caller does. */
int dc_exported_init(struct dc_exported_disk *ret, struct dc_err *err);
void dc_exported_close(struct dc_exported_disk *e); /* All readers must have finished. */

bool dc_exported_ready(const struct dc_exported_disk *e, enum dc_export_format format);
/* Returns the size of the file. This and dc_exported_read() require dc_exported_ready(). */
uint64_t dc_exported_size(const struct dc_exported_disk *e, enum dc_export_format format);

/* The result of a read: a run of `zeros` zero bytes, followed by len bytes in the buffer. */
struct dc_export_piece {
    uint64_t zeros;
    size_t len;
};
/*
 * Reads up to `length` bytes at off, of which at most cap go into buf. The result is empty only
 * at end of file. Fails with DC_BAD_INPUT if off is beyond the end.
 */
int dc_exported_read(const struct dc_exported_disk *e, enum dc_export_format format,
                     uint64_t off, uint64_t length, void *buf, size_t cap,
                     struct dc_export_piece *ret, struct dc_err *err);

/*
 * Returns the number of independently compressed pieces, or 0 for an uncompressed format. The
 * format need not be ready.
 */
uint64_t dc_exported_piece_count(const struct dc_exported_disk *e,
                                 enum dc_export_format format);
/*
 * Returns the disk offset at which a piece starts, or the disk size for one past the last
 * piece.
 */
uint64_t dc_exported_piece_start(const struct dc_exported_disk *e, uint64_t piece);
/* Returns how many full pieces from `piece` on are known to be zeros, up to `most`. */
uint64_t dc_exported_count_zero_pieces(const struct dc_exported_disk *e, uint64_t piece,
                                       uint64_t most);
/* Like the format's pack(), but takes a piece of zeros from the cache. */
int dc_exported_compress(const struct dc_exported_disk *e, enum dc_export_format format,
                         const void *from, size_t len, void *to, size_t *ret,
                         struct dc_err *err);
/* Reads and compresses one piece. `to` must hold DC_PACKING_MAX bytes. */
int dc_exported_read_piece(const struct dc_exported_disk *e, enum dc_export_format format,
                           uint64_t piece, void *to, size_t *ret, struct dc_err *err);
/*
 * Reads one piece uncompressed, at most DC_PACKING_PIECE bytes. Sets *ret to 0 without reading
 * if it is known to be a full piece of zeros.
 */
int dc_exported_read_unpacked(const struct dc_exported_disk *e, uint64_t piece, void *to,
                              size_t *ret, struct dc_err *err);
