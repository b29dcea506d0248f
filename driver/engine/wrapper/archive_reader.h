// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/archive_reader.h - reads the headers of a tar or zip, and skips the content between
 * them.
 *
 * If the source can seek, skipped bytes are not transferred, and requests are a few KiB long.
 */
#pragma once
#include "decode/input_queue.h"
#include "net/loop.h"

struct wrapper_reader {
    struct dc_stage *up;
    uint64_t total;       /* Size of a seekable archive, or 0 for a stream. */
    uint64_t memory;      /* Memory budget passed to input_queue_init(). */
    struct dc_loop *loop; /* May be NULL in tests. Long skips then do not yield. */
    struct dc_waker waker;
    /* File content is read too, so request everything up to the archive's end. */
    bool reads_content;

    /* --- Private --- */
    struct input_queue input;
    uint64_t at, skip; /* Current offset, and bytes still to skip from there. */
    struct dc_err err; /* Upstream error, reported once the data before it is consumed. */
    unsigned pieces;   /* Buffers skipped since the last yield. */
    struct dc_loop_timer yield_timer; /* Resumes a long skip after yielding. */
};

/*
 * Allocates the buffers. Set `up`, `total`, `memory`, `loop` and `waker` first. Call
 * reader_done() even after a failure.
 */
int reader_init(struct wrapper_reader *r, struct dc_err *err);
/* Accepts a zeroed struct, and may be called twice. */
void reader_done(struct wrapper_reader *r);

/*
 * Gets at least one byte of input, to be consumed with reader_consume(). Returns DC_PULL_END at
 * the end of the archive.
 */
enum dc_pull reader_peek(struct wrapper_reader *r, const uint8_t **ret, size_t *ret_len,
                         struct dc_err *err);
void reader_consume(struct wrapper_reader *r, size_t n);
/*
 * Copies input to `to` until `*have` reaches `want`, then returns DC_PULL_SPAN. Returns
 * DC_PULL_END if the archive ends first.
 */
enum dc_pull reader_collect(struct wrapper_reader *r, void *to, size_t want, size_t *have,
                            struct dc_err *err);
/* Skips the next `n` bytes. */
void reader_skip(struct wrapper_reader *r, uint64_t n);
/* After DC_PULL_END, returns true if the archive ended inside a skipped range. */
bool reader_is_truncated(const struct wrapper_reader *r);
/* Seeks to `off`. The archive must be seekable. */
int reader_seek(struct wrapper_reader *r, uint64_t off, struct dc_err *err);
/* Rewinds the archive and switches to sequential reading. */
int reader_restart(struct wrapper_reader *r, struct dc_err *err);
