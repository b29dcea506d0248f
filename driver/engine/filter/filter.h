// SPDX-License-Identifier: Apache-2.0
/*
 * filter/filter.h - pipeline stages for checksums, header inspection and zero detection.
 *
 * Each open function creates a stage that reads from `up`. Calling dc_stage_close() on the last
 * stage closes them all. If opening fails, `up` is untouched.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "decant/err.h"
#include "decant/stage.h"

struct dc_loop;

/* --- Digest: computes a checksum of the stream --- */

/*
 * Opens a digest stage. `algorithm` is as for dc_digest_new(). Buffers that the stage may keep
 * are hashed in a separate thread, since SHA-256 costs more than the rest of a fill. Others are
 * hashed synchronously. `waker` runs on `loop`, which tests may set to NULL to disable wakeups.
 *
 * Bytes are hashed once, in order from offset 0. Data read after a forward seek, or read a
 * second time, passes through unhashed.
 */
int dc_filter_digest_open(struct dc_stage *up, const char *algorithm, struct dc_loop *loop,
                          struct dc_waker waker, struct dc_stage **ret, struct dc_err *err);
/*
 * Stops hashing until dc_filter_digest_restart(). Reads in the meantime must not set `keep`,
 * and are later compared with the hashed data.
 */
void dc_filter_digest_suspend(struct dc_stage *st);
/*
 * Returns false if there were too many out-of-order reads to record, so that some cannot be
 * verified.
 */
bool dc_filter_digest_covers_reads(struct dc_stage *st);
/* Resets the digest and resumes hashing. Call after seeking to 0. */
int dc_filter_digest_restart(struct dc_stage *st, struct dc_err *err);
/*
 * Writes "ALG:HEX" to `ret`, which has DC_DIGEST_TEXT bytes. `total` is the source's size, and
 * may be 0 once the end has been reached. Fails with DC_INTERNAL if not all bytes were
 * delivered in order, and with DC_CHANGED if an out-of-order read differs from the hashed data.
 */
int dc_filter_digest_text(struct dc_stage *st, uint64_t total, char *ret, struct dc_err *err);
/*
 * Saves the digest state and returns its size. The state covers the first `*ret_off` bytes:
 * those delivered in order, even if the hash thread is further ahead. May be called at any
 * time.
 */
size_t dc_filter_digest_save(struct dc_stage *st, uint8_t ret[DC_DIGEST_STATE],
                             uint64_t *ret_off);
/*
 * Restores a saved digest state. Call while the stage holds no buffers, then seek to `*ret_off`
 * or earlier. Fails with DC_CORRUPT if the state is invalid.
 */
int dc_filter_digest_load(struct dc_stage *st, const void *state, size_t len, uint64_t *ret_off,
                          struct dc_err *err);

/* --- Peek: inspects the first bytes without consuming them --- */

/*
 * Opens a stage that buffers up to `want` leading bytes. Once those are delivered, pulls go
 * straight to `up`, which may keep their buffers.
 */
int dc_filter_peek_open(struct dc_stage *up, size_t want, struct dc_stage **ret,
                        struct dc_err *err);
/*
 * Reads the leading bytes. Call before the first pull, repeatedly if needed. On DC_PULL_SPAN,
 * `*ret_head` is valid until the stage is closed.
 */
enum dc_pull dc_filter_peek_head(struct dc_stage *st, const void **ret_head, size_t *ret_len,
                                 struct dc_err *err);

/* --- Zero detection: turns runs of zero bytes into DC_SPAN_ZERO spans --- */

/*
 * Opens a stage that detects zeros in aligned units of `granule` bytes, a power of two. Partial
 * units at the ends of a span are checked separately. Data spans from `up` must not exceed
 * `block_bytes`. `up` may keep the caller's buffers.
 */
int dc_filter_zero_open(struct dc_stage *up, size_t granule, size_t block_bytes,
                        struct dc_stage **ret, struct dc_err *err);
/* Returns true if `st` is a zero detection stage with buffered data for the next pull. */
bool dc_filter_zero_holds_bytes(const struct dc_stage *st);
