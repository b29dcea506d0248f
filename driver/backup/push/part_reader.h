// SPDX-License-Identifier: Apache-2.0
/*
 * push/part_reader.h - a thread that splits a stream into equal-sized parts and computes their
 * checksums.
 *
 * The number of parts is bounded, and the thread waits for one to be returned. If memory is
 * short, parts are unbuffered: only their checksum and position are kept, and the sender reads
 * the data again.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/system/thread.h"
#include "decant/err.h"
#include "export/disk.h"
#include "net/loop.h"

/*
 * A read position. `at` is a byte offset or, for compressed formats, a piece number with `skip`
 * as the offset in that piece.
 */
struct dc_file_position {
    uint64_t at;
    size_t skip;
};

struct dc_part {
    struct dc_link link;    /* Private to the reader. */
    bool is_buffered;       /* `data` holds the part. If false, the sender must re-read it. */
    unsigned number;        /* Starts at 1. */
    size_t len;             /* Never 0. Only the last part may be short. */
    uint64_t disk_progress; /* Progress in disk bytes at the end of this part. */
    char digest[DC_DIGEST_TEXT];
    /* "md5:HEX", or "" if MD5 was not enabled when the part was read. */
    char md5[DC_DIGEST_TEXT];
    struct dc_file_position position; /* Where an unbuffered part starts. */
    char data[]; /* The part's contents or, if it is unbuffered, metadata for re-reading it. */
};

/* The stream to split. The callbacks run on the reader's thread. */
struct dc_part_file {
    /*
     * Reads up to cap bytes, setting *ret to 0 only at the end. Long operations must poll
     * `watch`.
     */
    int (*read)(void *arg, const struct dc_export_cancel_hook *watch, void *to, size_t cap,
                size_t *ret, struct dc_err *err);
    /* Returns the progress in disk bytes. */
    uint64_t (*get_progress)(const void *arg);
    void *arg;
    /* Returns the current read position. Only needed for unbuffered parts. */
    struct dc_file_position (*get_position)(const void *arg);
    bool md5; /* Compute MD5s from the first part on. */
    /* Do not hash the whole stream. dc_part_reader_digest() then returns "". */
    bool skips_digest;
    /* Leave the digest of a buffered part empty. The others need it to be read again. */
    bool skips_part_digests;
    /* Keep the parts, which must all be buffered, in files. See spool_map_buffer(). */
    bool spills;
    const char *spill_dir;
    /*
     * Optional. Called before each part with `metadata_bytes` of storage for re-read metadata,
     * or with NULL if the part is buffered.
     */
    void (*begin_metadata)(void *arg, void *notes);
    size_t metadata_bytes;
};

struct dc_part_reader;

int dc_part_reader_new(struct dc_loop *loop, const struct dc_part_file *file, size_t part_bytes,
                       struct dc_part_reader **ret, struct dc_err *err);
/*
 * Sets the number of parts and whether they are buffered. Reading starts with the first call.
 * Existing parts are converted when they are returned.
 */
void dc_part_reader_set_parts(struct dc_part_reader *r, unsigned n, bool are_kept);
/*
 * Returns the next part, which must be passed to dc_part_reader_put_back(). Returns NULL at the
 * end (*ret_ended), on an error, or if no part is ready yet, in which case the loop is woken
 * later.
 */
struct dc_part *dc_part_reader_take(struct dc_part_reader *r, bool *ret_ended,
                                    struct dc_err *err);
void dc_part_reader_put_back(struct dc_part_reader *r, struct dc_part *part);
/* Enables MD5 checksums for parts that have not been started yet. */
void dc_part_reader_add_md5(struct dc_part_reader *r);
/* Returns the "sha256:HEX" of the whole stream, once it has ended. */
const char *dc_part_reader_digest(const struct dc_part_reader *r);
/* Frees the reader and all its parts. Accepts NULL. */
void dc_part_reader_free(struct dc_part_reader *r);
