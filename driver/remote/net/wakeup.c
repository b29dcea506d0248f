// SPDX-License-Identifier: Apache-2.0
/* net/wakeup.c - an eventfd between a stage's thread and the loop. */
#include "net/wakeup.h"

#include <errno.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include "base/num.h"
#include "decant/cleanup.h"

static void on_wakeup(struct dc_loop_fd *w, uint32_t events)
{
    struct dc_wakeup *b = dc_container_of(w, struct dc_wakeup, w);
    uint64_t count;
    ssize_t n = read(w->fd, &count, sizeof count);

    (void)events;
    (void)n;                     /* One read consumes all pending signals. */
    b->waker.wake(b->waker.arg); /* This comes last because it may close the wakeup. */
}

int dc_wakeup_open(struct dc_wakeup *b, struct dc_loop *loop, struct dc_waker waker,
                   struct dc_err *err)
{
    *b = (struct dc_wakeup){
        .w = {.ready = on_wakeup, .fd = -1, .events = EPOLLIN}, .loop = loop, .waker = waker};
    if (!loop)
        return 0;
    b->w.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (b->w.fd < 0)
        return dc_fail(err, DC_EXHAUSTED, errno, "eventfd of a stage");
    return dc_loop_fd_add(loop, &b->w, err);
}

void dc_wakeup_signal(struct dc_wakeup *b)
{
    uint64_t one = 1;
    ssize_t n = b->loop ? write(b->w.fd, &one, sizeof one) : 0;

    /* The write only fails if the counter is full, and then the loop is awake anyway. */
    (void)n;
}

void dc_wakeup_close(struct dc_wakeup *b)
{
    if (!b->loop)
        return;
    dc_loop_fd_remove(b->loop, &b->w);
    dc_close_at(&b->w.fd);
    b->loop = NULL;
}
