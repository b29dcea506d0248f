// SPDX-License-Identifier: Apache-2.0
/*
 * files/md5_backlog.c - hashes one chunk from each of the four files that are furthest behind.
 */
#include "files/md5_backlog.h"

#include <errno.h>

#include "base/num.h"
#include "base/system/files.h"
#include "base/time/clock.h"

/*
 * Maximum unhashed bytes per file. With more, they might leave the page cache before other
 * files catch up.
 */
#define BACKLOG_MAX (128 * DC_MIB)
/*
 * Batches hashed after each write: enough to catch up, but not enough to delay the next write.
 */
#define BATCHES_AT_ONCE 4
#define FINISH_WAIT_NS  (4 * DC_NS_PER_MS)

void md5_backlog_init(struct md5_backlog *b)
{
    *b = (struct md5_backlog){0};
    dc_monitor_init(&b->monitor);
}

void md5_backlog_done(struct md5_backlog *b)
{
    dc_monitor_done(&b->monitor);
}

/* --- Called with the lock held --- */

/*
 * Returns the bytes that a thread could start hashing, or 0 if the file is busy or unreadable.
 */
static uint64_t count_waiting(const struct md5_file *f)
{
    return f->is_taken || f->sys != 0 ? 0 : f->complete - f->summed;
}

static bool is_worth_a_batch(const struct md5_backlog *b, const struct md5_file *own)
{
    unsigned waiting = 0;

    for (const struct md5_file *f = b->first; f; f = f->next)
        waiting += count_waiting(f) > 0;
    return (waiting > 0 && waiting >= DC_MIN((unsigned)b->expected, (unsigned)DC_MD5_LANES)) ||
           count_waiting(own) > BACKLOG_MAX;
}

/* Returns the file with the most unhashed data, or NULL if none has any. */
static struct md5_file *find_furthest_behind(const struct md5_backlog *b)
{
    struct md5_file *best = NULL;

    for (struct md5_file *f = b->first; f; f = f->next) {
        if (count_waiting(f) > (best ? count_waiting(best) : 0))
            best = f;
    }
    return best;
}

/* Hashes one chunk of `first` and of up to three other files. Releases the lock meanwhile. */
static void run_batch(struct md5_backlog *b, struct md5_file *first, struct md5_chunks *chunks)
{
    struct dc_digest_part parts[DC_MD5_LANES];
    struct md5_file *taken[DC_MD5_LANES];
    int failures[DC_MD5_LANES];
    unsigned n = 0;

    for (struct md5_file *f = first; f && n < DC_MD5_LANES; f = find_furthest_behind(b), n++) {
        parts[n] = (struct dc_digest_part){f->digest, chunks->of[n],
                                           DC_MIN(count_waiting(f), MD5_CHUNK)};
        taken[n] = f;
        f->is_taken = true;
    }
    dc_monitor_unlock(&b->monitor);
    for (unsigned i = 0; i < n; i++) {
        const size_t len =
            dc_file_read_at(taken[i]->fd, chunks->of[i], parts[i].len, taken[i]->summed);

        failures[i] = len == parts[i].len ? 0 : errno != 0 ? errno : ENODATA;
        parts[i].len = len;
    }
    dc_digest_add_md5s(parts, n);
    dc_monitor_lock(&b->monitor);
    for (unsigned i = 0; i < n; i++) {
        taken[i]->summed += parts[i].len;
        taken[i]->sys = failures[i];
        taken[i]->is_taken = false;
    }
    dc_monitor_wake_all(&b->monitor);
}

static void remove_file(struct md5_backlog *b, const struct md5_file *f)
{
    struct md5_file **at = &b->first;

    while (*at != f)
        at = &(*at)->next;
    *at = f->next;
    while (f->is_taken)
        dc_monitor_wait(&b->monitor);
}

/* --- Called by a file's writer thread --- */

void md5_backlog_join(struct md5_backlog *b, struct md5_file *f)
{
    dc_monitor_lock(&b->monitor);
    f->next = b->first;
    b->first = f;
    dc_monitor_unlock(&b->monitor);
}

uint64_t md5_backlog_advance(struct md5_backlog *b, struct md5_file *f, uint64_t complete,
                             struct md5_chunks *chunks)
{
    dc_monitor_lock(&b->monitor);
    f->complete = complete;
    for (unsigned i = 0; i < BATCHES_AT_ONCE && is_worth_a_batch(b, f); i++)
        run_batch(b, find_furthest_behind(b), chunks);
    const uint64_t summed = f->summed;
    dc_monitor_unlock(&b->monitor);
    return summed;
}

int md5_backlog_finish(struct md5_backlog *b, struct md5_file *f, const atomic_bool *stop,
                       struct md5_chunks *chunks, struct dc_err *err)
{
    const uint64_t until = dc_clock_ns() + FINISH_WAIT_NS;

    dc_monitor_lock(&b->monitor);
    while (f->summed < f->complete && f->sys == 0 && !*stop) {
        if (f->is_taken)
            dc_monitor_wait(&b->monitor);
        else if (is_worth_a_batch(b, f) || dc_clock_ns() >= until)
            run_batch(b, f, chunks);
        else
            (void)dc_monitor_wait_until(&b->monitor, until);
    }
    remove_file(b, f);
    dc_monitor_unlock(&b->monitor);
    if (f->sys != 0)
        return dc_fail(err, DC_DEVICE, f->sys, "read it back");
    return f->summed == f->complete ? 0
                                    : dc_fail(err, DC_CANCELLED, 0, "the fill was cancelled");
}
