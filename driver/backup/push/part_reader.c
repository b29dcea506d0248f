// SPDX-License-Identifier: Apache-2.0
/*
 * push/part_reader.c - a thread that splits a stream into equal-sized parts and computes their
 * checksums.
 */
#include "push/part_reader.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "archive/spool.h"
#include "base/num.h"
#include "base/system/work_pool.h"
#include "decant/cleanup.h"
#include "net/connection_tuner.h"
#include "net/wakeup.h"

#define STEP ((size_t)DC_MIB) /* Bytes that are hashed while the next ones are read. */

/* One per connection, plus the one being read. */
#define PART_POOL_MAX (DC_TUNER_MAX_CONNECTIONS + 1)

/* One checksum of the stream, which is computed on a thread of its own. */
struct hash_job {
    struct dc_pool_work work;
    struct dc_digest *digest; /* NULL if this checksum is not needed. */
    const char *data;
    size_t len;
    struct dc_err err;
};
enum { PART_SHA256, PART_MD5, STREAM_SHA256, HASH_JOBS };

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
    struct dc_work_pool hashers;
    struct hash_job hashes[HASH_JOBS];
    char digest[DC_DIGEST_TEXT];
    struct dc_err err;
    char scratch[]; /* Two steps of an unbuffered part. */
};

static bool is_stopped(void *arg, struct dc_err *err)
{
    struct dc_part_reader *r = arg;

    (void)err;
    return dc_channel_get_state(&r->idle) == DC_CHANNEL_CANCELLED;
}

static void run_hash_job(struct dc_pool_work *work, unsigned thread)
{
    struct hash_job *h = dc_container_of(work, struct hash_job, work);

    (void)thread;
    (void)dc_digest_add(h->digest, h->data, h->len, &h->err);
}

static int await_hashes(struct dc_part_reader *r, struct dc_err *err)
{
    for (struct hash_job *h = r->hashes; h < r->hashes + HASH_JOBS; h++) {
        dc_work_wait(&r->hashers, &h->work);
        if (err->kind == DC_OK && h->err.kind != DC_OK)
            *err = h->err;
    }
    return err->kind == DC_OK ? 0 : -1;
}

static void start_hashes(struct dc_part_reader *r, const char *data, size_t len)
{
    for (struct hash_job *h = r->hashes; h < r->hashes + HASH_JOBS; h++) {
        h->work.run = run_hash_job;
        h->data = data;
        h->len = len;
        if (h->digest)
            dc_work_submit(&r->hashers, &h->work);
    }
}

/* Reads cap bytes, or fewer at the end of the stream. */
static int read_step(struct dc_part_reader *r, char *to, size_t cap, size_t *ret,
                     struct dc_err *err)
{
    const struct dc_export_cancel_hook watch = {.stopped = is_stopped, .arg = r};
    size_t got = 1;

    for (*ret = 0; *ret < cap && got > 0; *ret += got) {
        if (r->file.read(r->file.arg, &watch, to + *ret, cap - *ret, &got, err) != 0)
            return -1;
        if (is_stopped(r, err))
            return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    }
    return 0;
}

/* Reads and hashes the next part. p->len is 0 at the end of the stream. */
static int fill_part(struct dc_part_reader *r, struct dc_part *p, struct dc_err *err)
{
    struct dc_digest **sha256 = &r->hashes[PART_SHA256].digest;
    struct dc_digest **md5 = &r->hashes[PART_MD5].digest;
    size_t got = STEP;

    p->len = 0;
    p->digest[0] = p->md5[0] = '\0';
    if (!p->is_buffered)
        p->position = r->file.get_position(r->file.arg);
    if (r->file.begin_metadata)
        r->file.begin_metadata(r->file.arg, p->is_buffered ? NULL : p->data);
    dc_digest_free(dc_steal(*sha256));
    dc_digest_free(dc_steal(*md5));
    const bool needs_sha256 = !r->file.skips_part_digests || !p->is_buffered;
    if ((needs_sha256 && dc_digest_new("sha256", sha256, err) != 0) ||
        (r->adds_md5 && dc_digest_new_for_store("md5", md5, err) != 0))
        return -1;
    while (p->len < r->part_bytes && got == STEP) {
        char *to = p->is_buffered ? p->data + p->len : r->scratch + p->len % (2 * STEP);

        (void)read_step(r, to, DC_MIN(r->part_bytes - p->len, STEP), &got, err);
        if (await_hashes(r, err) != 0)
            return -1;
        start_hashes(r, to, got);
        p->len += got;
    }
    p->disk_progress = r->file.get_progress(r->file.arg);
    if (await_hashes(r, err) != 0 || (*md5 && dc_digest_finish(*md5, p->md5, err) != 0))
        return -1;
    return *sha256 ? dc_digest_finish(*sha256, p->digest, err) : 0;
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
            (void)dc_digest_finish(r->hashes[STREAM_SHA256].digest, r->digest, &r->err);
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

static struct dc_part *allocate_part(const struct dc_part_reader *r)
{
    const size_t size =
        sizeof(struct dc_part) + (r->keeps ? r->part_bytes : r->file.metadata_bytes);

    return r->file.spills ? spool_map_buffer(r->file.spill_dir, size) : malloc(size);
}

static void free_part(const struct dc_part_reader *r, struct dc_part *part)
{
    if (r->file.spills)
        spool_unmap_buffer(part, sizeof *part + r->part_bytes);
    else
        free(part);
}

/* Allocates parts up to the wanted number, making do with fewer if memory runs out. */
static void add_parts(struct dc_part_reader *r)
{
    for (struct dc_part **p = r->all; count_parts(r) < r->wanted; p++) {
        if (*p)
            continue;
        *p = allocate_part(r);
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
    struct dc_part_reader *r = calloc(1, sizeof *r + 2 * STEP);

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "reader of parts");
    r->file = *file;
    r->part_bytes = part_bytes;
    r->adds_md5 = file->md5;
    r->thread = (struct dc_threads){.run = read_parts, .arg = r};
    dc_channel_init(&r->idle);
    dc_channel_init(&r->full);
    if (dc_wakeup_open(&r->wakeup, loop, (struct dc_waker){.wake = ignore_wakeup}, err) != 0 ||
        (!file->skips_digest &&
         dc_digest_new("sha256", &r->hashes[STREAM_SHA256].digest, err) != 0) ||
        dc_work_pool_init(&r->hashers, HASH_JOBS, err) != 0) {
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
    free_part(r, part);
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
        free_part(r, r->all[i]);
    dc_work_pool_done(&r->hashers);
    for (unsigned i = 0; i < HASH_JOBS; i++)
        dc_digest_free(r->hashes[i].digest);
    dc_wakeup_close(&r->wakeup);
    dc_channel_done(&r->idle);
    dc_channel_done(&r->full);
    free(r);
}
