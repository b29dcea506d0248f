// SPDX-License-Identifier: Apache-2.0
/*
 * archive/unpack_log.h - lets an interrupted extraction continue in the middle of its archive.
 *
 * Two things from the earlier part of an archive are still needed later: the metadata of
 * directories, which is applied at the end, and the header of the file that is being written.
 * Both are appended to a log file, which the caller creates and removes.
 *
 * To continue inside a file, the tar reader gets its header from the log, then zeros in place
 * of the content that is already written, and then the real input. Entries that were extracted
 * after the checkpoint are extracted again.
 *
 * The log is optional: if it cannot be written, extraction continues without further
 * checkpoints. The functions marked (*) accept NULL. Only the unpacking thread may use it.
 */
#pragma once
#include "archive/file_readback.h"
#include "archive/unpack.h"

struct unpack_log;

/*
 * Begins a log in the borrowed file `fd`, or continues it if `from->stream.at` is not 0. Fails
 * with DC_PRECONDITION if the file is not the log that `from` refers to.
 */
int unpack_log_open(struct tree *t, int fd, const struct dc_archive_position *from,
                    struct unpack_log **ret, struct dc_err *err);
void unpack_log_free(struct unpack_log *l); /* (*) Keeps the file. */

/* --- Called by the sink, between two buffers of input --- */

/* Reports that all input so far is verified, and that the next buffer reaches `point`. */
void unpack_log_mark_block(struct unpack_log *l, struct dc_stream_point point);
/* Flushes the target, and returns the position from which another run can continue. */
int unpack_log_checkpoint(struct unpack_log *l, struct dc_archive_position *ret,
                          struct dc_err *err);

/* --- Called by unpack_run(). Offsets count from the first byte that it reads. --- */

/* The state of an extraction that a checkpoint covers. All of it is borrowed. */
struct unpack_log_subject {
    struct unpack_counts *counts;
    uint64_t *entries_made;
    struct deferred_dirs *deferred;
    struct file_readback *readback; /* May be NULL. */
};
/*
 * (*) Restores the state of an earlier run, makes its directories writable again, and begins to
 * log. Fails with DC_PRECONDITION if one of them is missing.
 */
int unpack_log_begin(struct unpack_log *l, const struct unpack_log_subject *subject,
                     struct dc_err *err);
/* (*) Like `input->next`, but first replays the file that an earlier run had begun. */
int unpack_log_read(struct unpack_log *l, const struct unpack_input *input, const char **ret,
                    size_t *ret_len, struct dc_err *err);
/* (*) Call before reading the header at `at`, and after it with the offset of its end. */
void unpack_log_begin_header(struct unpack_log *l, uint64_t at);
void unpack_log_end_header(struct unpack_log *l, uint64_t at, uint64_t end,
                           uint64_t file_bytes);
/* (*) Returns how much of the current entry's stored content an earlier run has written. */
uint64_t unpack_log_get_written(const struct unpack_log *l);
/* (*) Reports that `bytes` of the stored content, up to `end` in the input, are written. */
void unpack_log_add_content(struct unpack_log *l, uint64_t bytes, const char *end);
/*
 * (*) Returns the random number with which the fingerprint of this log's files begins. A
 * journal that was written with another log therefore never matches them.
 */
uint64_t unpack_log_get_seed(const struct unpack_log *l);
/* (*) Returns the size of the log. */
uint64_t unpack_log_get_bytes(const struct unpack_log *l);
/* (*) Takes no more checkpoints. The earlier ones stay valid. */
void unpack_log_stop(struct unpack_log *l);
/* (*) Stops using the subject. */
void unpack_log_end(struct unpack_log *l);
