// SPDX-License-Identifier: Apache-2.0
/*
 * net/http_threads.c - moves the bodies of large responses to receive threads.
 *
 * Connections, address checks, headers and redirects stay on the event loop, and so do the rate
 * limit and all callbacks. A thread only reads and decrypts.
 */
#include <assert.h>

#include "base/system/cgroup.h"
#include "base/system/memory.h"
#include "base/system/thread.h"
#include "decant/cleanup.h"
#include "net/http_internal.h"
#include "net/receive_thread.h"

/* With fewer processors, hashing and writing need the others. */
enum { MIN_PROCESSORS = 4 };
/* For a smaller rest of a body, the handover costs more than it saves. */
#define MIN_BODY_BYTES (256 * DC_KIB)

struct http_threads {
    struct dc_wakeup wakeup;
    struct dc_memory_charge memory;
    /* Lets the multi handles share one DNS cache, so that all connections reach one mirror. */
    CURLSH *dns_cache;
    struct dc_monitor dns_lock;
    unsigned n, limit;
    struct receive_thread *all[DC_THREADS_MAX];
};

unsigned dc_http_count_threads(uint64_t memory_bytes, uint64_t *ret_bytes)
{
    const uint64_t affordable =
        DC_MIN(memory_bytes / RECEIVE_THREAD_BYTES, (uint64_t)DC_THREADS_MAX);
    const unsigned n = dc_count_processors() >= MIN_PROCESSORS ? (unsigned)affordable : 0;

    *ret_bytes = n * RECEIVE_THREAD_BYTES;
    return n;
}

static void lock_dns_cache(CURL *easy, curl_lock_data data, curl_lock_access access, void *lock)
{
    (void)easy;
    (void)data;
    (void)access;
    dc_monitor_lock(lock);
}

static void unlock_dns_cache(CURL *easy, curl_lock_data data, void *lock)
{
    (void)easy;
    (void)data;
    dc_monitor_unlock(lock);
}

static bool share_dns_cache(struct http_threads *t)
{
    t->dns_cache = curl_share_init();
    return t->dns_cache &&
           curl_share_setopt(t->dns_cache, CURLSHOPT_USERDATA, &t->dns_lock) == CURLSHE_OK &&
           curl_share_setopt(t->dns_cache, CURLSHOPT_LOCKFUNC, lock_dns_cache) == CURLSHE_OK &&
           curl_share_setopt(t->dns_cache, CURLSHOPT_UNLOCKFUNC, unlock_dns_cache) ==
               CURLSHE_OK &&
           curl_share_setopt(t->dns_cache, CURLSHOPT_SHARE, CURL_LOCK_DATA_DNS) == CURLSHE_OK;
}

struct http_threads *http_threads_new(struct dc_loop *loop, struct dc_waker waker,
                                      unsigned limit, struct dc_memory_account *account)
{
    struct http_threads *t = calloc(1, sizeof *t);

    assert(limit <= DC_THREADS_MAX);
    if (!t)
        return NULL;
    t->limit = limit;
    t->memory.account = account;
    dc_monitor_init(&t->dns_lock);
    if (share_dns_cache(t) && dc_wakeup_open(&t->wakeup, loop, waker, &(struct dc_err){0}) == 0)
        return t;
    http_threads_free(t);
    return NULL;
}

void http_threads_free(struct http_threads *t)
{
    if (!t)
        return;
    for (unsigned i = 0; i < t->n; i++)
        receive_thread_free(t->all[i]);
    dc_wakeup_close(&t->wakeup);
    dc_memory_release(&t->memory);
    (void)curl_share_cleanup(t->dns_cache);
    dc_monitor_done(&t->dns_lock);
    free(t);
}

void http_threads_prepare_request(const struct http_threads *t, CURL *easy)
{
    /* Without the shared cache, the host is merely resolved again. */
    (void)curl_easy_setopt(easy, CURLOPT_SHARE, t->dns_cache);
}

/* Returns NULL if no further thread can be started. */
static struct receive_thread *find_idle_thread(struct http_threads *t)
{
    for (unsigned i = 0; i < t->n; i++) {
        if (receive_thread_is_idle(t->all[i]))
            return t->all[i];
    }
    const bool may_start =
        t->n < t->limit &&
        dc_memory_grow(&t->memory, (t->n + 1) * RECEIVE_THREAD_BYTES, &(struct dc_err){0}) == 0;
    struct receive_thread *thread = may_start ? receive_thread_new(&t->wakeup) : NULL;

    if (thread)
        t->all[t->n++] = thread;
    else
        t->limit = t->n;
    return thread;
}

/* A body of unknown length is expected to be at least twice as long as it is so far. */
static bool has_large_rest(const struct dc_http_req *req)
{
    const int64_t length = req->head.parsed.content_length;

    return length < 0 ? req->received >= MIN_BODY_BYTES
                      : req->received > 0 && req->received + MIN_BODY_BYTES <= (uint64_t)length;
}

void http_threads_offer_request(struct http_threads *t, struct dc_http_req *req)
{
    if (!req->added || req->multi->thread || req->stopped || req->ev.send ||
        req->flow != HTTP_FLOWS || !has_large_rest(req))
        return;
    struct receive_thread *thread = find_idle_thread(t);
    if (thread)
        receive_thread_start(thread, req->multi, &req->ev);
}
