// SPDX-License-Identifier: Apache-2.0
/* filter/digest_thread.c - the hash thread and its ring of queued spans. */
#include "filter/digest_thread.h"

#include <assert.h>
#include <stdlib.h>

#include "base/num.h"
#include "base/system/thread.h"
#include "decant/cleanup.h"

/* Bytes hashed between checks for cancellation, which takes 0.2 to 0.5 ms. */
#define CHUNK (256 * DC_KIB)
/* Size of the zero buffer used to hash holes. */
#define ZEROS (16 * DC_KIB)
static const char zeros[ZEROS];

struct piece {
    struct dc_span span;
    uint64_t from, n;        /* Offset and length of the part of the span to hash. */
    struct dc_digest *after; /* Digest state after this span. */
};

struct digest_thread {
    /* Managed by the calling thread. */
    struct dc_wakeup *wakeup;
    struct dc_threads thread;
    uint64_t pos;            /* Total bytes hashed or queued for hashing. */
    struct dc_digest *taken; /* Digest state after the last span taken. */

    /* Owned by the hash thread while it has work, and by the caller otherwise. */
    struct dc_digest *digest;

    struct piece *pieces;
    unsigned slots;

    /*
     * Protects the fields below, and is never held while hashing. At most one of the two
     * threads waits on it.
     */
    struct dc_monitor monitor;
    /* Running totals, used modulo `slots` as indexes. taken_n <= hashed_n <= added_n. */
    uint64_t taken_n, hashed_n, added_n;
    bool busy, stop, quit;
    bool owner_waits; /* Signal the wakeup when the next span is hashed. */
    struct dc_err err;
};

static struct piece *piece_at(const struct digest_thread *h, uint64_t n)
{
    return &h->pieces[n % h->slots];
}

static bool is_stopped(struct digest_thread *h)
{
    dc_monitor_lock(&h->monitor);
    bool stop = h->stop;
    dc_monitor_unlock(&h->monitor);
    return stop;
}

/* Hashes one span. Returns false on error or cancellation. */
static bool hash_piece(struct digest_thread *h, const struct piece *p, struct dc_err *err)
{
    const char *data =
        p->span.kind == DC_SPAN_DATA ? (const char *)p->span.buf + p->from : NULL;
    size_t most = data ? CHUNK : ZEROS;

    for (uint64_t at = 0, n; at < p->n; at += n) {
        n = DC_MIN(p->n - at, most);
        if (at > 0 && is_stopped(h))
            return false;
        if (dc_digest_add(h->digest, data ? data + at : zeros, (size_t)n, err) != 0)
            return false;
    }
    dc_digest_copy(p->after, h->digest);
    return true;
}

/* Waits for the next span to hash. Returns NULL when the thread should exit. */
static const struct piece *await_piece(struct digest_thread *h)
{
    const struct piece *p = NULL;

    dc_monitor_lock(&h->monitor);
    h->busy = false;
    dc_monitor_wake_one(&h->monitor);
    while (!h->quit && (h->hashed_n == h->added_n || h->stop || h->err.kind != DC_OK))
        dc_monitor_wait(&h->monitor);
    if (!h->quit) {
        h->busy = true;
        p = piece_at(h, h->hashed_n);
    }
    dc_monitor_unlock(&h->monitor);
    return p;
}

static void hash_pieces(void *arg, unsigned index)
{
    struct digest_thread *h = arg;
    const struct piece *p;

    (void)index;
    while ((p = await_piece(h))) {
        struct dc_err err = {0};
        bool done = hash_piece(h, p, &err);

        dc_monitor_lock(&h->monitor);
        h->err = err;
        if (done && !h->stop)
            h->hashed_n++;
        bool wakes = h->owner_waits;
        h->owner_waits = false;
        dc_monitor_unlock(&h->monitor);
        if (wakes)
            dc_wakeup_signal(h->wakeup);
    }
}

static void digest_thread_free_at(struct digest_thread **h)
{
    digest_thread_free(*h);
}

int digest_thread_new(const char *algorithm, unsigned slots, struct dc_wakeup *wakeup,
                      struct digest_thread **ret, struct dc_err *err)
{
    DC_AUTO(digest_thread_free_at) struct digest_thread *h = calloc(1, sizeof *h);

    assert(slots > 0);
    if (!h)
        return dc_fail(err, DC_NO_MEMORY, 0, "digest");
    *h = (struct digest_thread){
        .wakeup = wakeup, .thread = {.run = hash_pieces, .arg = h}, .slots = slots};
    dc_monitor_init(&h->monitor);
    h->pieces = calloc(slots, sizeof *h->pieces);
    if (!h->pieces)
        return dc_fail(err, DC_NO_MEMORY, 0, "digest");
    if (dc_digest_new(algorithm, &h->digest, err) != 0 ||
        dc_digest_new(algorithm, &h->taken, err) != 0)
        return -1;
    for (unsigned i = 0; i < slots; i++) {
        if (dc_digest_new(algorithm, &h->pieces[i].after, err) != 0)
            return -1;
    }
    int rc = dc_threads_start(&h->thread, 1);
    if (rc != 0)
        return dc_fail(err, DC_NO_MEMORY, rc, "start a thread for the digest");
    *ret = dc_steal(h);
    return 0;
}

void digest_thread_free(struct digest_thread *h)
{
    if (!h)
        return;
    dc_monitor_lock(&h->monitor);
    h->stop = h->quit = true;
    dc_monitor_wake_one(&h->monitor);
    dc_monitor_unlock(&h->monitor);
    dc_threads_join(&h->thread);
    for (unsigned i = 0; h->pieces && i < h->slots; i++)
        dc_digest_free(h->pieces[i].after);
    free(h->pieces);
    dc_digest_free(h->taken);
    dc_digest_free(h->digest);
    dc_monitor_done(&h->monitor);
    free(h);
}

/* No lock is needed, since only the calling thread changes these two counters. */
unsigned digest_thread_count_free_slots(const struct digest_thread *h)
{
    return h->slots - (unsigned)(h->added_n - h->taken_n);
}

bool digest_thread_empty(const struct digest_thread *h)
{
    return h->added_n == h->taken_n;
}

/* Selects the part of the span that extends the hashed prefix. */
static void select_bytes_to_hash(struct digest_thread *h, struct piece *p)
{
    uint64_t end = p->span.off + p->span.len; /* A stage never returns a span that overflows. */

    p->from = p->n = 0;
    if (p->span.off > h->pos || end <= h->pos)
        return;
    p->from = h->pos - p->span.off;
    p->n = end - h->pos;
    h->pos = end;
}

void digest_thread_add(struct digest_thread *h, const struct dc_span *span)
{
    struct piece *p = piece_at(h, h->added_n);

    assert(digest_thread_count_free_slots(h) > 0);
    p->span = *span; /* The thread ignores this slot until `added_n` is incremented. */
    select_bytes_to_hash(h, p);
    dc_monitor_lock(&h->monitor);
    h->added_n++;
    dc_monitor_wake_one(&h->monitor);
    dc_monitor_unlock(&h->monitor);
}

int digest_thread_hash_inline(struct digest_thread *h, const struct dc_span *span,
                              struct dc_err *err)
{
    struct piece *p = piece_at(h, h->added_n);

    assert(digest_thread_empty(h)); /* The hash thread is idle, so the digest is safe to use. */
    p->span = *span;
    select_bytes_to_hash(h, p);
    if (!hash_piece(h, p, err))
        return -1;
    dc_digest_copy(h->taken, p->after);
    return 0;
}

const struct dc_span *digest_thread_ready(struct digest_thread *h)
{
    const struct piece *p = NULL;

    dc_monitor_lock(&h->monitor);
    if (h->taken_n != h->hashed_n || h->err.kind != DC_OK)
        p = piece_at(h, h->taken_n);
    else
        h->owner_waits = !digest_thread_empty(h);
    dc_monitor_unlock(&h->monitor);
    return p ? &p->span : NULL;
}

int digest_thread_take(struct digest_thread *h, struct dc_span *ret, struct dc_err *err)
{
    struct piece *p = piece_at(h, h->taken_n);

    dc_monitor_lock(&h->monitor);
    bool hashed = h->taken_n != h->hashed_n;
    struct dc_err failed = h->err;
    h->taken_n += hashed;
    dc_monitor_unlock(&h->monitor);

    if (!hashed) {
        *err = failed;
        return -1;
    }
    dc_digest_copy(h->taken, p->after);
    *ret = p->span;
    return 0;
}

static void continue_after_taken(struct digest_thread *h)
{
    dc_digest_copy(h->digest, h->taken);
    h->pos = dc_digest_bytes(h->taken);
}

void digest_thread_drop(struct digest_thread *h)
{
    dc_monitor_lock(&h->monitor);
    h->stop = true;
    while (h->busy)
        dc_monitor_wait(&h->monitor);
    h->stop = h->owner_waits = false;
    h->added_n = h->hashed_n = h->taken_n;
    dc_monitor_unlock(&h->monitor);
    continue_after_taken(h);
}

const struct dc_digest *digest_thread_state(const struct digest_thread *h)
{
    return h->taken;
}

int digest_thread_load(struct digest_thread *h, const void *state, size_t len,
                       struct dc_err *err)
{
    assert(digest_thread_empty(h));
    if (dc_digest_load(h->taken, state, len, err) != 0)
        return -1;
    continue_after_taken(h);
    return 0;
}

int digest_thread_reset(struct digest_thread *h, struct dc_err *err)
{
    assert(digest_thread_empty(h));
    if (dc_digest_reset(h->taken, err) != 0)
        return -1;
    continue_after_taken(h);
    return 0;
}
