// SPDX-License-Identifier: Apache-2.0
/*
 * push/part_reader.c - a thread that splits a stream into equal-sized parts and computes their
 * checksums.
 */
#include "push/part_reader.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "net/connection_tuner.h"
#include "net/wakeup.h"

#define STEP ((size_t)DC_MIB) /* Bytes per read. */

/* One per connection, plus the one being read. */
#define PART_POOL_MAX (DC_TUNER_MAX_CONNECTIONS + 1)

struct dc_part_reader {
    struct dc_part_file file;
    size_t part_bytes;
    struct dc_wakeup wakeup;
    struct dc_threads thread;
    struct dc_channel idle, full;
    struct dc_part *all[PART_POOL_MAX]; /* NULL marks a free slot. */
    unsigned wanted;
    bool keeps;
    _Atomic bool adds_md5;

    /* Owned by the reader thread until it ends the `full` channel. */
    struct dc_digest *whole;
    char digest[DC_DIGEST_TEXT];
    struct dc_err err;
    char scratch[]; /* Scratch buffer for hashing unbuffered parts. */
};

static void free_digest(struct dc_digest **d)
{
    dc_digest_free(*d);
}

static bool is_stopped(void *arg, struct dc_err *err)
{
    struct dc_part_reader *r = arg;

    (void)err;
    return dc_channel_get_state(&r->idle) == DC_CHANNEL_CANCELLED;
}

/* Reads and hashes the next part. p->len is 0 at the end of the stream. */
static int fill_part(struct dc_part_reader *r, struct dc_part *p, struct dc_err *err)
{
    const struct dc_export_cancel_hook watch = {.stopped = is_stopped, .arg = r};
    DC_AUTO(free_digest) struct dc_digest *own = NULL;
    DC_AUTO(free_digest) struct dc_digest *md5 = NULL;
    size_t got = 1;

    p->len = 0;
    p->md5[0] = '\0';
    if (!p->is_buffered)
        p->position = r->file.get_position(r->file.arg);
    if (r->file.begin_metadata)
        r->file.begin_metadata(r->file.arg, p->is_buffered ? NULL : p->data);
    if (dc_digest_new("sha256", &own, err) != 0 ||
        (r->adds_md5 && dc_digest_new("md5", &md5, err) != 0))
        return -1;
    while (p->len < r->part_bytes && got > 0) {
        size_t cap = DC_MIN(r->part_bytes - p->len, STEP);
        char *to = p->is_buffered ? p->data + p->len : r->scratch;

        if (r->file.read(r->file.arg, &watch, to, cap, &got, err) != 0 ||
            dc_digest_add(own, to, got, err) != 0 ||
            (!r->file.skips_digest && dc_digest_add(r->whole, to, got, err) != 0) ||
            (md5 && dc_digest_add(md5, to, got, err) != 0))
            return -1;
        p->len += got;
        if (is_stopped(r, err))
            return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    }
    p->disk_progress = r->file.get_progress(r->file.arg);
    if (md5 && dc_digest_finish(md5, p->md5, err) != 0)
        return -1;
    return dc_digest_finish(own, p->digest, err);
}

static void read_parts(void *arg, unsigned index)
{
    struct dc_part_reader *r = arg;
    struct dc_link *link;
    bool more = true;

    (void)index;
    for (unsigned number = 1; more && (link = dc_channel_take(&r->idle)); number++) {
        struct dc_part *p = dc_container_of(link, struct dc_part, link);

        p->number = number;
        more = fill_part(r, p, &r->err) == 0 && p->len == r->part_bytes;
        if (!more && r->err.kind == DC_OK && !r->file.skips_digest)
            (void)dc_digest_finish(r->whole, r->digest, &r->err);
        if (r->err.kind == DC_OK && p->len > 0)
            (void)dc_channel_put(&r->full, link);
        if (!more)
            dc_channel_end(&r->full);
        dc_wakeup_signal(&r->wakeup);
    }
}

static void ignore_wakeup(void *arg)
{
    (void)arg; /* Waking the loop is enough, because the caller polls after each iteration. */
}

static unsigned count_parts(const struct dc_part_reader *r)
{
    unsigned n = 0;

    for (unsigned i = 0; i < PART_POOL_MAX; i++)
        n += r->all[i] != NULL;
    return n;
}

/* Allocates parts up to the wanted number, making do with fewer if memory runs out. */
static void add_parts(struct dc_part_reader *r)
{
    for (struct dc_part **p = r->all; count_parts(r) < r->wanted; p++) {
        if (*p)
            continue;
        *p = malloc(sizeof **p + (r->keeps ? r->part_bytes : r->file.metadata_bytes));
        if (!*p)
            return;
        (*p)->is_buffered = r->keeps;
        (void)dc_channel_put(&r->idle, &(*p)->link);
    }
}

void dc_part_reader_set_parts(struct dc_part_reader *r, unsigned n, bool are_kept)
{
    assert(n > 0 && n <= PART_POOL_MAX);
    r->wanted = n;
    r->keeps = are_kept;
    add_parts(r);
}

int dc_part_reader_new(struct dc_loop *loop, const struct dc_part_file *file, size_t part_bytes,
                       struct dc_part_reader **ret, struct dc_err *err)
{
    struct dc_part_reader *r = calloc(1, sizeof *r + STEP);

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "reader of parts");
    r->file = *file;
    r->part_bytes = part_bytes;
    r->adds_md5 = file->md5;
    r->thread = (struct dc_threads){.run = read_parts, .arg = r};
    dc_channel_init(&r->idle);
    dc_channel_init(&r->full);
    if (dc_wakeup_open(&r->wakeup, loop, (struct dc_waker){.wake = ignore_wakeup}, err) != 0 ||
        dc_digest_new("sha256", &r->whole, err) != 0) {
        dc_part_reader_free(r);
        return -1;
    }
    int rc = dc_threads_start(&r->thread, 1);
    if (rc != 0) {
        dc_part_reader_free(r);
        return dc_fail(err, DC_INTERNAL, rc, "start a thread that reads");
    }
    *ret = r;
    return 0;
}

struct dc_part *dc_part_reader_take(struct dc_part_reader *r, bool *ret_ended,
                                    struct dc_err *err)
{
    /* Check for the end before polling, or the last part could be missed. */
    const bool has_ended = dc_channel_get_state(&r->full) == DC_CHANNEL_ENDED;
    struct dc_link *link = dc_channel_poll(&r->full);

    if (!has_ended && count_parts(r) == 0)
        (void)dc_fail(err, DC_NO_MEMORY, 0, "a buffer for a part of %zu MiB",
                      r->part_bytes / (size_t)DC_MIB);
    *ret_ended = !link && has_ended;
    if (*ret_ended && r->err.kind != DC_OK)
        *err = r->err;
    return link ? dc_container_of(link, struct dc_part, link) : NULL;
}

void dc_part_reader_put_back(struct dc_part_reader *r, struct dc_part *part)
{
    if (part->is_buffered == r->keeps && count_parts(r) <= r->wanted) {
        (void)dc_channel_put(&r->idle, &part->link);
        return;
    }
    for (unsigned i = 0; i < PART_POOL_MAX; i++)
        if (r->all[i] == part)
            r->all[i] = NULL;
    free(part);
    add_parts(r);
}

void dc_part_reader_add_md5(struct dc_part_reader *r)
{
    r->adds_md5 = true;
}

const char *dc_part_reader_digest(const struct dc_part_reader *r)
{
    return r->digest;
}

void dc_part_reader_free(struct dc_part_reader *r)
{
    if (!r)
        return;
    dc_channel_cancel(&r->idle);
    dc_threads_join(&r->thread);
    for (unsigned i = 0; i < PART_POOL_MAX; i++)
        free(r->all[i]);
    dc_digest_free(r->whole);
    dc_wakeup_close(&r->wakeup);
    dc_channel_done(&r->idle);
    dc_channel_done(&r->full);
    free(r);
}
