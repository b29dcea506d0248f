// SPDX-License-Identifier: Apache-2.0
/*
 * filter/digest_thread.h - a digest on a thread of its own, of pieces that stay where they are.
 *
 * A queue: one owner adds pieces at one end and takes them, in the same order, at the other once
 * they are hashed; nothing is copied. What a hasher has computed is known as of the piece that was
 * taken last, however far its thread is ahead.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/digest.h"
#include "decant/stage.h"
#include "net/wakeup.h"

struct hasher;

/*
 * algorithm as in dc_digest_new(); slots: pieces at most. The thread inherits the signal mask and
 * rings the bell (borrowed) as hasher_ready() asks for it.
 */
int hasher_new(const char *algorithm, unsigned slots, struct dc_bell *bell, struct hasher **ret,
               struct dc_err *err);
/* The thread ends within a quarter of a megabyte. NULL is allowed. */
void hasher_free(struct hasher *h);

unsigned hasher_room(const struct hasher *h); /* slots that are free */
bool hasher_empty(const struct hasher *h);    /* nothing is to be taken */
/*
 * The next piece. Of it is hashed what continues the bytes hashed before, from 0 on: what was
 * hashed once passes, and so does what lies behind a gap. ZERO spans count as zeros.
 */
void hasher_add(struct hasher *h, const struct dc_span *span);
/* The same at once, in this thread, and taken; only while it is empty. */
int hasher_pass(struct hasher *h, const struct dc_span *span, struct dc_err *err);
/* The oldest piece when it is hashed, else NULL, and the bell rings when it is. */
const struct dc_span *hasher_ready(struct hasher *h);
/* What hasher_ready() has shown. */
int hasher_take(struct hasher *h, struct dc_span *ret, struct dc_err *err);
/* All that was not taken: nobody looks at it any more, and it can be hashed again. */
void hasher_drop(struct hasher *h);

/* As of the piece that was taken last. */
const struct dc_digest *hasher_state(const struct hasher *h);
/* Go on from a saved state (dc_digest_save()), while nothing was added. */
int hasher_load(struct hasher *h, const void *state, size_t len, struct dc_err *err);
