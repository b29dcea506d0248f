// SPDX-License-Identifier: Apache-2.0
/*
 * filter/digest_thread.h - a digest on a thread of its own, of pieces that stay where they are.
 *
 * A queue: one owner adds pieces at one end and takes them, in the same order, at the other once
 * they are hashed; nothing is copied. What it has computed is known as of the piece that was
 * taken last, however far its thread is ahead.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "decant/stage.h"
#include "net/wakeup.h"

struct digest_thread;

/*
 * algorithm as in dc_digest_new(); slots: pieces at most. The thread inherits the signal mask and
 * signals the wakeup (borrowed) as digest_thread_ready() asks for it.
 */
int digest_thread_new(const char *algorithm, unsigned slots, struct dc_wakeup *wakeup,
                      struct digest_thread **ret, struct dc_err *err);
/* The thread ends within a quarter of a megabyte. NULL is allowed. */
void digest_thread_free(struct digest_thread *h);

unsigned digest_thread_room(const struct digest_thread *h); /* slots that are free */
bool digest_thread_empty(const struct digest_thread *h);    /* nothing is to be taken */
/*
 * The next piece. Of it is hashed what continues the bytes hashed before, from 0 on: what was
 * hashed once passes, and so does what lies behind a gap. ZERO spans count as zeros.
 */
void digest_thread_add(struct digest_thread *h, const struct dc_span *span);
/* The same at once, in this thread, and taken; only while it is empty. */
int digest_thread_pass(struct digest_thread *h, const struct dc_span *span, struct dc_err *err);
/* The oldest piece when it is hashed, else NULL, and the wakeup is signalled when it is. */
const struct dc_span *digest_thread_ready(struct digest_thread *h);
/* What digest_thread_ready() has shown. */
int digest_thread_take(struct digest_thread *h, struct dc_span *ret, struct dc_err *err);
/* All that was not taken: nobody looks at it any more, and it can be hashed again. */
void digest_thread_drop(struct digest_thread *h);

/* As of the piece that was taken last. */
const struct dc_digest *digest_thread_state(const struct digest_thread *h);
/* Go on from a saved state (dc_digest_save()), while nothing was added. */
int digest_thread_load(struct digest_thread *h, const void *state, size_t len,
                       struct dc_err *err);
