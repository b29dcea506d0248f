// SPDX-License-Identifier: Apache-2.0
/*
 * export/exported_file.h - a disk as the file that people download, in one of several formats.
 *
 * The bytes of each are a function of the disk's bytes and the offset: nothing is stored, and any range can be read
 * again. Where a byte of a packed file comes from is known once all was packed; before that it is read by pieces of the
 * disk, from any of them.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"
#include "export/data_map.h"
#include "export/disk.h"
#include "export/packing.h"
#include "export/qcow2_layout.h"
#include "export/tree_cuts.h"

enum dc_export_format {
    DC_EXPORT_RAW,
    DC_EXPORT_QCOW2,
    DC_EXPORT_GZIP,
    DC_EXPORT_ZSTD,
    DC_EXPORT_FORMATS
};

/* "raw", "qcow2", "gzip", "zstd"; static. */
const char *dc_export_format_name(enum dc_export_format format);
/*
 * Of such a name, or of "tar", "tar.gz", "tar.zst", which a tree has (*ret_tree). DC_EXPORT_FORMATS: there is none.
 */
enum dc_export_format dc_export_format_of(const char *name, bool *ret_tree);
/* What the bytes depend on, but for the disk; static. */
const char *dc_export_format_version(enum dc_export_format format);

/* The disk in a packed format. */
struct dc_packed_disk {
    const struct dc_packing *packing; /* NULL: it is not packed */
    char zeros[4096];                 /* a piece without data   */
    size_t zeros_len;                 /* 0: it is longer        */
    /* Of one thread until measured is set, then never changed. */
    struct dc_packed_map map;
    _Atomic bool measured;
};

struct dc_exported_disk {
    struct dc_export_disk disk;
    /* Of one thread until mapped is set, then never changed. Without them there is no QCOW2. */
    struct dc_data_map map;
    struct dc_qcow2_layout qcow2;
    _Atomic bool mapped;
    struct dc_packed_disk packed[DC_EXPORT_FORMATS];
    /* Of a tree, set before any piece is read. Zeroed: all but the last have DC_PACKING_PIECE. */
    struct dc_tree_cuts cuts;
};

/* path, opener: as for dc_export_disk_open(). */
int dc_exported_open(const char *path, const struct dc_tree_opener *opener,
                     const struct dc_export_watch *watch, struct dc_exported_disk *ret,
                     struct dc_err *err);
/* For a caller that opens ret->disk itself. */
int dc_exported_init(struct dc_exported_disk *ret, struct dc_err *err);
void dc_exported_close(struct dc_exported_disk *e); /* nobody reads any more */

bool dc_exported_ready(const struct dc_exported_disk *e, enum dc_export_format format);
/* Bytes of the file. The format is ready, here and below. */
uint64_t dc_exported_size(const struct dc_exported_disk *e, enum dc_export_format format);

/* So many zeros, and then len bytes in the buffer. */
struct dc_export_piece {
    uint64_t zeros;
    size_t len;
};
/*
 * From off on, at most length bytes in all and cap in the buffer; nothing only at the end of the file. DC_BAD_INPUT:
 * off is beyond it.
 */
int dc_exported_read(const struct dc_exported_disk *e, enum dc_export_format format,
                     uint64_t off, uint64_t length, void *buf, size_t cap,
                     struct dc_export_piece *ret, struct dc_err *err);

/* Pieces that a file has, one behind the other, also while it is not ready; 0: it has none. */
uint64_t dc_exported_pieces(const struct dc_exported_disk *e, enum dc_export_format format);
/* Where in the disk one begins; behind the last, its size. */
uint64_t dc_exported_piece_start(const struct dc_exported_disk *e, uint64_t piece);
/* One of them. to has DC_PACKING_MAX bytes. */
int dc_exported_read_piece(const struct dc_exported_disk *e, enum dc_export_format format,
                           uint64_t piece, void *to, size_t *ret, struct dc_err *err);
/* What that is packed from, at most DC_PACKING_PIECE bytes. *ret 0: as many zeros as that, which were not read. */
int dc_exported_read_unpacked(const struct dc_exported_disk *e, uint64_t piece, void *to,
                              size_t *ret, struct dc_err *err);
