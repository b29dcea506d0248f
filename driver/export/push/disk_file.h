// SPDX-License-Identifier: Apache-2.0
/* push/disk_file.h - reads a disk or file tree sequentially in one of the export formats. */
#pragma once
#include "age/keys.h"
#include "export/exported_file.h"
#include "push/part_reader.h"
#include "push/push.h"

struct dc_disk_file {
    struct dc_exported_disk disk;
    enum dc_export_format format;
    bool begun;
    uint64_t at; /* The next byte offset or, for compressed formats, the next piece number. */
    char *piece; /* Buffer for the current compressed piece. NULL for uncompressed formats. */
    size_t piece_len, piece_used;
    struct dc_piece_sums *sums; /* NULL unless dc_disk_file_set_key() was called. */
};

/*
 * Opens path as dc_export_disk_open() does. Fails with DC_PRECONDITION if a disk format is
 * requested for a file tree, or vice versa.
 */
int dc_disk_file_open(const char *path, const char *spill_dir, enum dc_export_format format,
                      enum dc_push_content content, const struct dc_export_cancel_hook *watch,
                      struct dc_disk_file *ret, struct dc_err *err);
void dc_disk_file_close(struct dc_disk_file *f); /* Accepts a zeroed struct. */

/* Returns an upper bound on the file's size. */
uint64_t dc_disk_file_max_size(const struct dc_disk_file *f);
/*
 * Prepares for reading, which for qcow2 means scanning the whole disk. The first read calls
 * this implicitly. Afterwards dc_exported_size() is valid for uncompressed formats.
 */
int dc_disk_file_begin(struct dc_disk_file *f, const struct dc_export_cancel_hook *watch,
                       struct dc_err *err);
/* Returns the progress in disk bytes. arg is a struct dc_disk_file. */
uint64_t dc_disk_file_progress(const void *arg);
/*
 * The read callback of struct dc_part_file. arg is a struct dc_disk_file. For qcow2, the first
 * call scans the disk. At end of file, fails with DC_CHANGED if the source was modified.
 */
int dc_disk_file_read(void *arg, const struct dc_export_cancel_hook *watch, void *to,
                      size_t cap, size_t *ret, struct dc_err *err);
/* Returns the current read position. arg is a struct dc_disk_file. */
struct dc_file_position dc_disk_file_position(const void *arg);

/* --- Keyed checksums of uncompressed pieces, which avoid compressing unchanged data --- */

int dc_disk_file_set_key(struct dc_disk_file *f, const struct dc_age_identity *id,
                         struct dc_err *err);
/*
 * Adds a piece's keyed checksum and the format name to `block`. If ret_packed is not NULL, also
 * compresses the same data into f->piece.
 */
int dc_disk_file_sum_piece(struct dc_disk_file *f, uint64_t piece, struct dc_digest *block,
                           size_t *ret_packed, struct dc_err *err);

/* --- Re-reading an unbuffered part on another thread --- */

struct dc_part_rereader {
    const struct dc_disk_file *file;
    /*
     * If not NULL, the stream contains only the blocks marked here, each of `block_pieces`
     * pieces.
     */
    const bool *has_block;
    uint64_t block_pieces;

    /* --- Private --- */
    struct dc_file_position next;
    char *piece;
    size_t piece_len, piece_used;
    struct dc_digest *digest;
};

/*
 * Reads up to cap bytes of the part at `at`, which must be 0 or where the last call ended. Do
 * not read beyond the part. The final read fails with DC_CHANGED if the data does not match the
 * part's checksum.
 */
int dc_part_rereader_read(struct dc_part_rereader *r, const struct dc_part *part, uint64_t at,
                          void *to, size_t cap, size_t *ret, struct dc_err *err);
/*
 * The individual steps of dc_part_rereader_read() for a compressed file, for callers that
 * verify the data themselves. A read never returns 0 bytes.
 */
int dc_part_rereader_begin(struct dc_part_rereader *r, const struct dc_part *part,
                           struct dc_err *err);
int dc_part_rereader_next(struct dc_part_rereader *r, void *to, size_t cap, size_t *ret,
                          struct dc_err *err);
int dc_fail_disk_changed(struct dc_err *err);
void dc_part_rereader_done(struct dc_part_rereader *r); /* Accepts a zeroed struct. */
