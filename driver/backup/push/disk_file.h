// SPDX-License-Identifier: Apache-2.0
/* push/disk_file.h - reads a disk or file tree sequentially in one of the export formats. */
#pragma once
#include "export/exported_file.h"
#include "push/part_reader.h"
#include "push/piece_queue.h"
#include "push/push.h"

/* The unread rest of a compressed piece. */
struct dc_piece_cursor {
    const char *data;
    size_t left;
    struct dc_file_position position; /* The position of the next byte. */
};

/* Points the cursor at the start of a piece with this number. */
void dc_piece_cursor_set(struct dc_piece_cursor *c, const struct dc_piece *p, uint64_t number);
/* Copies up to cap bytes, and returns their number. */
size_t dc_piece_cursor_read(struct dc_piece_cursor *c, void *to, size_t cap);

struct dc_disk_file {
    struct dc_exported_disk disk;
    enum dc_export_format format;
    uint64_t at; /* The next byte offset in an uncompressed format. */
    /* For a compressed format. Zeroed until dc_disk_file_start_compressors(). */
    struct dc_compressors *compressors;
    struct dc_piece_queue pieces;
    struct dc_piece_cursor cursor;
};

/*
 * Opens path as dc_export_disk_open() does. Fails with DC_PRECONDITION if a disk format is
 * requested for a file tree, or vice versa.
 */
int dc_disk_file_open(const char *path, const struct dc_tree_opener *opener,
                      enum dc_export_format format, enum dc_push_content content,
                      const struct dc_export_cancel_hook *watch, struct dc_disk_file *ret,
                      struct dc_err *err);
/* Implements `refuses_ambiguous_disk` of struct dc_push_spec. Accepts any tree of files. */
int dc_disk_file_check_unambiguous(const struct dc_disk_file *f, struct dc_err *err);
/*
 * Must be called before a compressed format is read, and does nothing for the others. f must
 * not move afterwards.
 */
int dc_disk_file_start_compressors(struct dc_disk_file *f, unsigned threads,
                                   struct dc_err *err);
void dc_disk_file_close(struct dc_disk_file *f); /* Accepts a zeroed struct. */

/* Returns an upper bound on the file's size. */
uint64_t dc_disk_file_max_size(const struct dc_disk_file *f);
/*
 * Prepares for reading, which for qcow2 means scanning the disk's data. The first read calls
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

/* --- Re-reading an unbuffered part on another thread --- */

struct dc_part_rereader {
    const struct dc_disk_file *file;
    const struct dc_bit_set *only; /* If not NULL, the stream contains only these pieces. */

    /* --- Private --- */
    uint64_t at; /* The next byte offset in an uncompressed format. */
    struct dc_piece_queue pieces;
    struct dc_piece_cursor cursor;
    size_t skip; /* Bytes of the next piece that belong to the previous part. */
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
