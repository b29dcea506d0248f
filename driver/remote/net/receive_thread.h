// SPDX-License-Identifier: Apache-2.0
/*
 * net/receive_thread.h - a thread that receives and decrypts the body of one response at a time.
 *
 * It drives a multi handle that has only this transfer, and puts the body into a ring buffer,
 * from which the event loop takes it. While the ring is full, the thread does not read, so TCP
 * slows the server down. All functions but receive_thread_put() are for the loop's thread.
 */
#pragma once
#include "base/num.h"
#include "net/curl_multi.h"
#include "net/wakeup.h"

#define RECEIVE_RING_BYTES (512 * DC_KIB)

/* Signals `wakeup` when there is data, or the transfer has ended. Returns NULL on failure. */
struct receive_thread *receive_thread_new(struct dc_wakeup *wakeup);
/* The thread must be idle. */
void receive_thread_free(struct receive_thread *t);

bool receive_thread_is_idle(const struct receive_thread *t);
/* Detaches the handle from its loop, and continues its transfer on the thread. */
void receive_thread_start(struct receive_thread *t, struct http_multi *m);
/*
 * Attaches the handle to its loop again, and discards the data in the ring. A transfer that has
 * not ended cannot continue afterwards.
 */
void receive_thread_stop(struct receive_thread *t);

/* For curl's write callback. Waits for space, and returns false if the thread has to stop. */
bool receive_thread_put(struct receive_thread *t, const char *data, size_t len);

/* The oldest data in the ring. */
struct received_bytes {
    const char *data;
    size_t len;
    bool is_last; /* The transfer has ended, and no other data follows. */
};

struct received_bytes receive_thread_peek(struct receive_thread *t);
void receive_thread_consume(struct receive_thread *t, size_t len);
