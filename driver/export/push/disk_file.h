// SPDX-License-Identifier: Apache-2.0
/* push/disk_file.h - a disk, or a tree of files, as a file in one of the formats of exports, from its first byte to its last. */
#pragma once
#include "age/keys.h"
#include "export/exported_file.h"
#include "push/part_reader.h"
#include "push/push.h"

struct dc_disk_file {
    struct dc_exported_disk disk;
    enum dc_export_format format;
    bool begun;
    uint64_t at; /* byte of the file that comes next; of a packed one, the piece */
    char *piece; /* of a packed file                                             */
    size_t piece_len, piece_used;
    struct dc_piece_sums *sums; /* NULL: dc_disk_file_set_key() was not called */
};

/* path: as for dc_export_disk_open(). DC_PRECONDITION: a tree in a format for disks, or the other way round. */
int dc_disk_file_open(const char *path, enum dc_export_format format,
                      enum dc_push_content content, const struct dc_export_watch *watch,
                      struct dc_disk_file *ret, struct dc_err *err);
void dc_disk_file_close(struct dc_disk_file *f); /* a zeroed one is allowed */

/* The file has no more bytes than this. */
uint64_t dc_disk_file_limit(const struct dc_disk_file *f);
/* What the first reading does first: QCOW2 reads the disk once. Then dc_exported_size() is known, unless it is packed. */
int dc_disk_file_begin(struct dc_disk_file *f, const struct dc_export_watch *watch,
                       struct dc_err *err);
/* Bytes of the disk that are in what was read. arg: a struct dc_disk_file. */
uint64_t dc_disk_file_done(const void *arg);
/*
 * As struct dc_part_file has it; arg: a struct dc_disk_file. QCOW2 reads the disk once before the first byte. DC_CHANGED, at
 * the end: somebody wrote the file meanwhile.
 */
int dc_disk_file_read(void *arg, const struct dc_export_watch *watch, void *to, size_t cap,
                      size_t *ret, struct dc_err *err);
/* The same. */
struct dc_file_place dc_disk_file_place(const void *arg);

/* --- Keyed checksums of the pieces of a packed file, as they are on the disk: what is unchanged need not be packed --- */

int dc_disk_file_set_key(struct dc_disk_file *f, const struct dc_age_identity *id,
                         struct dc_err *err);
/* Add that of a piece, and of the format, to `block`. Unless ret_packed is NULL, the same bytes are packed into f->piece. */
int dc_disk_file_sum_piece(struct dc_disk_file *f, uint64_t piece, struct dc_digest *block,
                           size_t *ret_packed, struct dc_err *err);

/* --- A part that was only measured, read again by another thread --- */

struct dc_rereading {
    const struct dc_disk_file *file;
    /* NULL, or the file has only some blocks, of so many pieces each: those that are true here. */
    const bool *has_block;
    uint64_t block_pieces;

    /* --- Its own --- */
    struct dc_file_place next;
    char *piece;
    size_t piece_len, piece_used;
    struct dc_digest *digest;
};

/*
 * The bytes of the part from `at` on, which is 0 or where the last call has ended: at most cap, which does not reach beyond
 * the part. DC_CHANGED, in place of the last bytes: they are not those that were measured.
 */
int dc_rereading_read(struct dc_rereading *r, const struct dc_part *part, uint64_t at, void *to,
                      size_t cap, size_t *ret, struct dc_err *err);
/* Its steps, of a packed file, for who compares the bytes otherwise. *ret is not 0. */
int dc_rereading_begin(struct dc_rereading *r, const struct dc_part *part, struct dc_err *err);
int dc_rereading_next(struct dc_rereading *r, void *to, size_t cap, size_t *ret,
                      struct dc_err *err);
int dc_rereading_fail_changed(struct dc_err *err);
void dc_rereading_done(struct dc_rereading *r); /* a zeroed one is allowed */
