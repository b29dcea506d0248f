// SPDX-License-Identifier: Apache-2.0
/*
 * export/live_stream.h - a thread that reads a volume in use (see archive/live_pack.h), a
 * little ahead of the calls that fetch its frames.
 */
#pragma once
#include "archive/live_pack.h"

struct dc_live_stream;

/* Starts the thread. `directory` is borrowed. */
int dc_live_stream_start(const char *directory, struct dc_live_stream **ret,
                         struct dc_err *err);
/* Stops and frees *s, if it is not NULL, and sets it to NULL. No call may be running. */
void dc_live_stream_stop_at(struct dc_live_stream **s);

/* Returns how many files the estimate has counted so far. Thread-safe. */
uint64_t dc_live_stream_count_listed_files(const struct dc_live_stream *s);

/*
 * These functions are thread-safe. They wait until `until_ns` on dc_clock_ns() at most, and
 * fail with the thread's error.
 */

/* Zeroes *ret if the estimate is not ready yet. */
int dc_live_stream_get_estimate(struct dc_live_stream *s, uint64_t until_ns,
                                struct dc_live_estimate *ret, struct dc_err *err);
/*
 * Copies up to `cap` bytes at `off`, which may be none yet. This releases the bytes before
 * `off`, so a call can be repeated, but going further back fails with DC_CHANGED.
 */
int dc_live_stream_read(struct dc_live_stream *s, uint64_t off, void *to, size_t cap,
                        uint64_t until_ns, size_t *ret, struct dc_err *err);
