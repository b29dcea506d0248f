// SPDX-License-Identifier: Apache-2.0
/*
 * net/receive_thread.h - a thread that receives and decrypts the body of one response at a
 * time.
 *
 * It drives a multi handle that has only this transfer, and fills a queue of segments, which
 * the event loop supplies and empties. While all are full, the thread does not read, so TCP
 * slows the server down. All functions but receive_thread_put() are for the loop's thread.
 */
#pragma once
#include "base/num.h"
#include "net/curl_multi.h"
#include "net/http.h"
#include "net/wakeup.h"

/* The memory of a thread's own segments, which are used if the request offers no place. */
#define RECEIVE_THREAD_BYTES (512 * DC_KIB)

/* Signals `wakeup` when there is data, or the transfer has ended. Returns NULL on failure. */
struct receive_thread *receive_thread_new(struct dc_wakeup *wakeup);
/* The thread must be idle. */
void receive_thread_free(struct receive_thread *t);

bool receive_thread_is_idle(const struct receive_thread *t);
/* Detaches the handle from its loop, and continues its transfer on the thread. */
void receive_thread_start(struct receive_thread *t, struct http_multi *m,
                          const struct dc_http_events *ev);
/*
 * Attaches the handle to its loop again, and discards the segments. A transfer that has not
 * ended cannot continue afterwards.
 */
void receive_thread_stop(struct receive_thread *t);

/* For curl's write callback. Waits for space, and returns false if the thread has to stop. */
bool receive_thread_put(struct receive_thread *t, const char *data, size_t len);

/*
 * Returns the number of bytes that can be consumed, and whether the transfer ended with them.
 */
size_t receive_thread_count_bytes(struct receive_thread *t, bool *ret_ended);
/* Returns the oldest of those bytes, and reduces *len to the length that is contiguous. */
const char *receive_thread_peek(const struct receive_thread *t, size_t *len);
void receive_thread_consume(struct receive_thread *t, size_t len);
/* Replaces the consumed segments, with places from `ev` where it offers some. */
void receive_thread_supply(struct receive_thread *t, const struct dc_http_events *ev);
