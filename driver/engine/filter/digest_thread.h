// SPDX-License-Identifier: Apache-2.0
/*
 * filter/digest_thread.h - hashes buffers in a separate thread, without copying them.
 *
 * A single caller queues spans, and takes them back in the same order once they are hashed. The
 * visible digest state always corresponds to the last span taken, however far ahead the thread
 * is.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "decant/stage.h"
#include "net/wakeup.h"

struct digest_thread;

/*
 * Starts the thread, which inherits the signal mask. `algorithm` is as for dc_digest_new(), and
 * `slots` is the queue's capacity. `wakeup` is borrowed. See digest_thread_ready() for when it
 * is signalled.
 */
int digest_thread_new(const char *algorithm, unsigned slots, struct dc_wakeup *wakeup,
                      struct digest_thread **ret, struct dc_err *err);
/* Stops the thread, which hashes at most another 256 KiB, and frees it. Accepts NULL. */
void digest_thread_free(struct digest_thread *h);

/* Returns the number of free queue slots. */
unsigned digest_thread_count_free_slots(const struct digest_thread *h);
bool digest_thread_empty(const struct digest_thread *h);
/*
 * Queues a span. Only bytes that directly extend the hashed prefix are hashed, so repeated data
 * and data after a gap are ignored. Holes are hashed as zeros.
 */
void digest_thread_add(struct digest_thread *h, const struct dc_span *span);
/* Hashes a span synchronously in the calling thread. The queue must be empty. */
int digest_thread_hash_inline(struct digest_thread *h, const struct dc_span *span,
                              struct dc_err *err);
/*
 * Returns the oldest span if it has been hashed. Otherwise returns NULL, and signals the wakeup
 * when it has.
 */
const struct dc_span *digest_thread_ready(struct digest_thread *h);
/* Dequeues the span returned by digest_thread_ready(). */
int digest_thread_take(struct digest_thread *h, struct dc_span *ret, struct dc_err *err);
/*
 * Discards all queued spans and rolls the digest back to the last one taken. The thread stops
 * using their buffers.
 */
void digest_thread_drop(struct digest_thread *h);

/* Returns the digest state after the last span taken. */
const struct dc_digest *digest_thread_state(const struct digest_thread *h);
/* Restores a state from dc_digest_save(). The queue must be empty. */
int digest_thread_load(struct digest_thread *h, const void *state, size_t len,
                       struct dc_err *err);
/* Starts again at offset 0. The queue must be empty. */
int digest_thread_reset(struct digest_thread *h, struct dc_err *err);
