// SPDX-License-Identifier: Apache-2.0
/* archive/buffer_queue.c - the bytes of an archive on their way to the thread that reads it. */
#include "archive/buffer_queue.h"

#include <assert.h>
#include <errno.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <unistd.h>

int inbox_init(struct inbox *f, struct dc_err *err)
{
    int event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);

    if (event < 0)
        return dc_fail(err, DC_EXHAUSTED, errno, "make an eventfd");
    *f = (struct inbox){.event = event};
    f->end = &f->first;
    pthread_mutex_init(&f->lock, NULL);
    pthread_cond_init(&f->more, NULL);
    return 0;
}

void inbox_done(struct inbox *f)
{
    pthread_cond_destroy(&f->more);
    pthread_mutex_destroy(&f->lock);
    (void)close(f->event);
}

void inbox_put(struct inbox *f, struct inbox_slot *slot)
{
    slot->next = NULL;
    pthread_mutex_lock(&f->lock);
    assert(f->state == INBOX_OPEN);
    *f->end = slot;
    f->end = &slot->next;
    pthread_cond_signal(&f->more);
    pthread_mutex_unlock(&f->lock);
}

static void state_set(struct inbox *f, enum inbox_state state)
{
    pthread_mutex_lock(&f->lock);
    f->state = state;
    pthread_cond_signal(&f->more);
    pthread_mutex_unlock(&f->lock);
}

void inbox_end(struct inbox *f)
{
    state_set(f, INBOX_ENDED);
}

void inbox_drop(struct inbox *f)
{
    state_set(f, INBOX_CUT);
}

struct inbox_slot *inbox_home(struct inbox *f)
{
    uint64_t count;
    ssize_t n = read(f->event, &count, sizeof count);

    (void)n; /* nothing was written: nothing is read */
    pthread_mutex_lock(&f->lock);
    struct inbox_slot *home = f->home;
    f->home = NULL;
    pthread_mutex_unlock(&f->lock);
    return home;
}

enum inbox_got inbox_next(struct inbox *f, const char **ret, size_t *ret_len)
{
    enum inbox_got got = INBOX_DATA;
    bool back = f->held != NULL;

    pthread_mutex_lock(&f->lock);
    if (back) {
        f->held->next = f->home;
        f->home = f->held;
        f->held = NULL;
    }
    pthread_mutex_unlock(&f->lock);
    if (back)
        inbox_ring(f);

    pthread_mutex_lock(&f->lock);
    while (!f->first && f->state == INBOX_OPEN)
        pthread_cond_wait(&f->more, &f->lock);
    if (f->state == INBOX_CUT) {
        got = INBOX_DROPPED;
    } else if (!f->first) {
        got = INBOX_END;
    } else {
        f->held = f->first;
        f->first = f->held->next;
        if (!f->first)
            f->end = &f->first;
        *ret = f->held->buf;
        *ret_len = f->held->len;
    }
    pthread_mutex_unlock(&f->lock);
    return got;
}

void inbox_ring(struct inbox *f)
{
    const uint64_t one = 1;
    ssize_t n = write(f->event, &one, sizeof one);

    (void)n; /* only fails when it is full, and then it is readable */
}
