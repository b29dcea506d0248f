// SPDX-License-Identifier: Apache-2.0
/*
 * archive/buffer_queue.h - the bytes of an archive on their way from the sink's owner to the thread that
 * reads it: filled buffers in order, and back when they are read. Nothing is copied.
 */
#pragma once
#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>

#include "decant/err.h"

struct inbox_slot {
    char *buf;
    size_t len; /* bytes in it, > 0, while it is on its way */
    struct inbox_slot *next;
};

enum inbox_state { INBOX_OPEN, INBOX_ENDED, INBOX_CUT };
enum inbox_got { INBOX_DATA, INBOX_END, INBOX_DROPPED };

struct inbox {
    int event; /* eventfd: written when a buffer is read, and by inbox_ring() */

    struct inbox_slot *held; /* the reader's alone */

    pthread_mutex_t lock; /* all below; no other lock is taken under it */
    pthread_cond_t more;
    struct inbox_slot *first, **end, *home;
    enum inbox_state state;
};

int inbox_init(struct inbox *f, struct dc_err *err);
void inbox_done(struct inbox *f);

/* The owner: give a filled buffer; say that there are no more; say that nobody wants them. */
void inbox_put(struct inbox *f, struct inbox_slot *slot);
void inbox_end(struct inbox *f);
void inbox_drop(struct inbox *f);
/* The buffers that are read, as a list; quietens the event. */
struct inbox_slot *inbox_home(struct inbox *f);

/* The reader: the next bytes, valid until the next call. Waits. */
enum inbox_got inbox_next(struct inbox *f, const char **ret, size_t *ret_len);
/* Wake the owner. */
void inbox_ring(struct inbox *f);
