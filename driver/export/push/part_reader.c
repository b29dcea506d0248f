// SPDX-License-Identifier: Apache-2.0
/* push/part_reader.c - see part_reader.h. */
#include "push/part_reader.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "net/wakeup.h"

struct dc_part_reader {
    struct dc_part_file file;
    size_t part_bytes;
    struct dc_bell bell;
    pthread_t thread;
    struct dc_part **all; /* every buffer, for the end */
    unsigned buffers;

    /* The thread's until it has ended. */
    struct dc_digest *whole;
    char digest[DC_DIGEST_TEXT];

    pthread_mutex_t lock; /* all below */
    pthread_cond_t room;
    struct dc_part *idle, *first, **last; /* read, in their order */
    bool ended, quit;
    struct dc_err err;
};

static void free_digest(struct dc_digest **d)
{
    dc_digest_free(*d);
}

static bool is_stopped(void *arg, struct dc_err *err)
{
    struct dc_part_reader *r = arg;

    (void)err;
    pthread_mutex_lock(&r->lock);
    bool quit = r->quit;
    pthread_mutex_unlock(&r->lock);
    return quit;
}

/* NULL: no more are wanted. */
static struct dc_part *take_idle(struct dc_part_reader *r)
{
    struct dc_part *p = NULL;

    pthread_mutex_lock(&r->lock);
    while (!r->quit && !r->idle)
        pthread_cond_wait(&r->room, &r->lock);
    if (!r->quit) {
        p = r->idle;
        r->idle = p->next;
        p->next = NULL;
    }
    pthread_mutex_unlock(&r->lock);
    return p;
}

/* len 0: the file has ended. */
static int fill_part(struct dc_part_reader *r, struct dc_part *p, struct dc_err *err)
{
    const struct dc_export_watch watch = {.stopped = is_stopped, .arg = r};
    DC_AUTO(free_digest) struct dc_digest *own = NULL;
    size_t got = 1;

    p->len = 0;
    if (dc_digest_new("sha256", &own, err) != 0)
        return -1;
    while (p->len < r->part_bytes && got > 0) {
        size_t cap = DC_MIN(r->part_bytes - p->len, (size_t)DC_MIB);

        if (r->file.read(r->file.arg, &watch, p->data + p->len, cap, &got, err) != 0 ||
            dc_digest_add(own, p->data + p->len, got, err) != 0 ||
            dc_digest_add(r->whole, p->data + p->len, got, err) != 0)
            return -1;
        p->len += got;
        if (is_stopped(r, err))
            return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    }
    p->disk = r->file.disk(r->file.arg);
    return dc_digest_finish(own, p->digest, err);
}

static void add_part(struct dc_part_reader *r, struct dc_part *p, const struct dc_err *err)
{
    pthread_mutex_lock(&r->lock);
    r->err = *err;
    r->ended = err->kind != DC_OK || p->len < r->part_bytes;
    if (err->kind == DC_OK && p->len > 0) {
        *r->last = p;
        r->last = &p->next;
    }
    pthread_mutex_unlock(&r->lock);
    dc_bell_ring(&r->bell);
}

static void *read_parts(void *arg)
{
    struct dc_part_reader *r = arg;
    struct dc_err err = {0};
    struct dc_part *p;
    bool more = true;

    for (unsigned number = 1; more && (p = take_idle(r)); number++) {
        p->number = number;
        more = fill_part(r, p, &err) == 0 && p->len == r->part_bytes;
        if (!more && err.kind == DC_OK)
            (void)dc_digest_finish(r->whole, r->digest, &err);
        add_part(r, p, &err);
    }
    return NULL;
}

static void wake(void *arg)
{
    (void)arg; /* that the loop has turned is enough: its owner looks */
}

static int make_buffers(struct dc_part_reader *r, unsigned buffers, struct dc_err *err)
{
    r->all = calloc(buffers, sizeof *r->all);
    for (; r->all && r->buffers < buffers; r->buffers++) {
        struct dc_part *p = malloc(sizeof *p + r->part_bytes);

        if (!p)
            break;
        p->next = r->idle;
        r->idle = r->all[r->buffers] = p;
    }
    if (r->buffers == buffers)
        return 0;
    return dc_fail(err, DC_NO_MEMORY, 0, "buffers for %u parts of %zu MiB", buffers,
                   r->part_bytes / (size_t)DC_MIB);
}

static void free_reader(struct dc_part_reader *r)
{
    for (unsigned i = 0; i < r->buffers; i++)
        free(r->all[i]);
    free(r->all);
    dc_digest_free(r->whole);
    dc_bell_close(&r->bell);
    pthread_cond_destroy(&r->room);
    pthread_mutex_destroy(&r->lock);
    free(r);
}

int dc_part_reader_new(struct dc_loop *loop, const struct dc_part_file *file, size_t part_bytes,
                       unsigned buffers, struct dc_part_reader **ret, struct dc_err *err)
{
    struct dc_part_reader *r = calloc(1, sizeof *r);

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "reader of parts");
    r->file = *file;
    r->part_bytes = part_bytes;
    r->last = &r->first;
    pthread_mutex_init(&r->lock, NULL);
    pthread_cond_init(&r->room, NULL);
    if (dc_bell_open(&r->bell, loop, (struct dc_waker){.wake = wake}, err) != 0 ||
        make_buffers(r, buffers, err) != 0 || dc_digest_new("sha256", &r->whole, err) != 0) {
        free_reader(r);
        return -1;
    }
    int rc = pthread_create(&r->thread, NULL, read_parts, r);
    if (rc != 0) {
        free_reader(r);
        return dc_fail(err, DC_INTERNAL, rc, "start a thread that reads");
    }
    *ret = r;
    return 0;
}

struct dc_part *dc_part_reader_take(struct dc_part_reader *r, bool *ret_ended,
                                    struct dc_err *err)
{
    struct dc_part *p;

    pthread_mutex_lock(&r->lock);
    p = r->first;
    if (p) {
        r->first = p->next;
        r->last = r->first ? r->last : &r->first;
        p->next = NULL;
    } else if (r->err.kind != DC_OK) {
        *err = r->err;
    }
    *ret_ended = !p && r->ended;
    pthread_mutex_unlock(&r->lock);
    return p;
}

void dc_part_reader_put_back(struct dc_part_reader *r, struct dc_part *part)
{
    pthread_mutex_lock(&r->lock);
    part->next = r->idle;
    r->idle = part;
    pthread_cond_signal(&r->room);
    pthread_mutex_unlock(&r->lock);
}

const char *dc_part_reader_digest(const struct dc_part_reader *r)
{
    return r->digest;
}

void dc_part_reader_free(struct dc_part_reader *r)
{
    if (!r)
        return;
    pthread_mutex_lock(&r->lock);
    r->quit = true;
    pthread_cond_signal(&r->room);
    pthread_mutex_unlock(&r->lock);
    pthread_join(r->thread, NULL);
    free_reader(r);
}
