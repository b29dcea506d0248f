// SPDX-License-Identifier: Apache-2.0
/*
 * filter/filter.h - stages that look at what flows by, or change its shape.
 *
 * Each _open() stands on `up` and does not own it: dc_stage_close() of the top closes all. When
 * it fails, up is untouched.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "decant/err.h"
#include "decant/stage.h"

struct dc_loop;

/* --- digest: a checksum of everything that passes. --- */

/*
 * algorithm as in dc_digest_new(). Computed on a thread of its own while the buffers are kept
 * (SHA-256 costs more than all the rest of a fill), and at once where they are not. waker runs on
 * loop; loop NULL, for tests: nobody is woken.
 *
 * Bytes are hashed once and in order, from 0 on: a part that is read aside, by seeking ahead, only
 * passes, and so does what was hashed before.
 */
int dc_filter_digest_open(struct dc_stage *up, const char *algorithm, struct dc_loop *loop,
                          struct dc_waker waker, struct dc_stage **ret, struct dc_err *err);
/* Stop hashing. What is read until the restart, without kept buffers, is compared after it. */
void dc_filter_digest_suspend(struct dc_stage *st);
/* False: there were too many separate reads to remember, so not all of them will be compared. */
bool dc_filter_digest_covers_reads(struct dc_stage *st);
/* After a seek to 0: discard what has been hashed, and hash from there. */
int dc_filter_digest_restart(struct dc_stage *st, struct dc_err *err);
/*
 * "sha256:HEX" of total bytes, 0: of all that there are, once END was seen. DC_INTERNAL when fewer
 * have been handed down in their order, and DC_CHANGED when a part that was read aside differs from
 * what was hashed. ret has DC_DIGEST_TEXT bytes.
 */
int dc_filter_digest_text(struct dc_stage *st, uint64_t total, char *ret, struct dc_err *err);
/*
 * What it knows of the first *ret_off bytes of the source: those handed down in their order, not
 * those that its thread has reached. Any time; how many bytes of ret.
 */
size_t dc_filter_digest_save(struct dc_stage *st, uint8_t ret[DC_DIGEST_STATE],
                             uint64_t *ret_off);
/* Before the first pull; then seek to *ret_off, or before it. DC_CORRUPT: it is no such state. */
int dc_filter_digest_load(struct dc_stage *st, const void *state, size_t len, uint64_t *ret_off,
                          struct dc_err *err);

/* --- peek: hold the first bytes, then let them pass as if nothing had been. --- */

/* What it borrows may be kept by up, once the head is out. At most want bytes, fewer when the source is shorter. */
int dc_filter_peek_open(struct dc_stage *up, size_t want, struct dc_stage **ret,
                        struct dc_err *err);
/* Before the first pull. SPAN: *ret_head is theirs until close; may be called again. */
enum dc_pull dc_filter_peek_head(struct dc_stage *st, const void **ret_head, size_t *ret_len,
                                 struct dc_err *err);

/* --- zero detect: runs of zero bytes become ZERO spans. --- */

/*
 * Looks at granules (bytes, a power of two) counted from 0. DATA from up is at most block_bytes
 * long; where it begins or ends inside a granule, that part is looked at by itself. Borrowed buffers
 * may be kept by up.
 */
int dc_filter_zero_open(struct dc_stage *up, size_t granule, size_t block_bytes,
                        struct dc_stage **ret, struct dc_err *err);
/* Whether st is this filter, and can serve the next pull from what it has already received. */
bool dc_filter_zero_holds_bytes(const struct dc_stage *st);
