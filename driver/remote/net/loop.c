// SPDX-License-Identifier: Apache-2.0
/* net/loop.c - a per-thread epoll event loop with watchers, timers, posted work and hooks. */
#include "net/loop.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"

enum {
    BATCH = 64, /* events taken from the kernel at once */
    /* One hook per module that batches I/O, so this does not limit the number of jobs. */
    MAX_HOOKS = 16,
};

/*
 * Events identify their watcher by descriptor and generation, not by pointer, so that stale
 * events can be ignored. A descriptor that is closed while another process has a duplicate
 * cannot be removed from epoll and keeps reporting. This happens when libcurl closes a
 * connecting socket that a sandboxed child got from its parent.
 */
struct loop_slot {
    struct dc_loop_fd *watcher; /* NULL if the descriptor is not watched. */
    uint32_t number; /* Generation: incremented for each new watcher of this descriptor. */
};

struct dc_loop {
    int epfd;
    struct dc_loop_fd wake; /* An eventfd that signals posted work or a stop request. */
    atomic_int stop;
    _Atomic uint64_t awake_ns; /* When the last wait ended, or 0 while waiting. */

    struct dc_loop_timer *first, *last; /* Armed timers, earliest first. */
    struct dc_loop_hook *hooks[MAX_HOOKS];
    unsigned n_hooks;

    struct loop_slot *slots; /* Indexed by descriptor. */
    size_t n_slots;
    struct epoll_event batch[BATCH]; /* the events being handled */
    int batch_at, batch_n;

    pthread_mutex_t lock; /* Protects only the work list. Never held while work runs. */
    struct dc_loop_work *work_first, *work_last;
};

static void loop_wake(struct dc_loop *loop)
{
    uint64_t one = 1;
    ssize_t n = write(loop->wake.fd, &one, sizeof one);

    /* The write only fails if the counter is full, and then the loop is awake anyway. */
    (void)n;
}

/* Detaches the whole list first, so that newly posted work waits for the next iteration. */
static void loop_run_work(struct dc_loop_fd *w, uint32_t events)
{
    struct dc_loop *loop = dc_container_of(w, struct dc_loop, wake);
    uint64_t count;
    ssize_t n = read(w->fd, &count, sizeof count);

    (void)events;
    (void)n; /* EAGAIN is harmless, because the list is checked anyway. */
    pthread_mutex_lock(&loop->lock);
    struct dc_loop_work *work = loop->work_first;
    loop->work_first = loop->work_last = NULL;
    pthread_mutex_unlock(&loop->lock);

    while (work) {
        struct dc_loop_work *next = work->next;

        work->run(work);
        work = next;
    }
}

static void loop_free_at(struct dc_loop **loop)
{
    dc_loop_free(*loop);
}

int dc_loop_new(struct dc_loop **ret, struct dc_err *err)
{
    DC_AUTO(loop_free_at) struct dc_loop *loop = calloc(1, sizeof *loop);

    dc_err_clear(err);
    if (!loop)
        return dc_fail(err, DC_NO_MEMORY, 0, "event loop");
    pthread_mutex_init(&loop->lock, NULL);
    loop->wake = (struct dc_loop_fd){.ready = loop_run_work, .fd = -1, .events = EPOLLIN};

    loop->epfd = epoll_create1(EPOLL_CLOEXEC);
    if (loop->epfd < 0)
        return dc_fail(err, DC_INTERNAL, errno, "epoll_create1");
    loop->wake.fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (loop->wake.fd < 0)
        return dc_fail(err, DC_INTERNAL, errno, "eventfd");
    if (dc_loop_fd_add(loop, &loop->wake, err) != 0)
        return -1;

    loop->awake_ns = dc_clock_ns();
    *ret = dc_steal(loop);
    return 0;
}

void dc_loop_free(struct dc_loop *loop)
{
    if (!loop)
        return;
    dc_close_at(&loop->wake.fd);
    dc_close_at(&loop->epfd);
    pthread_mutex_destroy(&loop->lock);
    free(loop->slots);
    free(loop);
}

uint64_t dc_loop_busy_ms(const struct dc_loop *loop)
{
    uint64_t awake = loop->awake_ns, now = dc_clock_ns();

    return awake && now > awake ? (now - awake) / DC_NS_PER_MS : 0;
}

void dc_loop_stop(struct dc_loop *loop)
{
    int saved = errno; /* Preserve errno, since a signal handler may call this. */

    atomic_store(&loop->stop, 1);
    loop_wake(loop);
    errno = saved;
}

int dc_loop_run(struct dc_loop *loop, struct dc_err *err)
{
    while (!atomic_exchange(&loop->stop, 0)) {
        if (dc_loop_step(loop, -1, err) != 0)
            return -1;
    }
    return 0;
}

/* Returns the epoll timeout in ms, or -1 for none. Rounds up to avoid spinning. */
static int loop_timeout(const struct dc_loop *loop, int max_wait_ms)
{
    if (!loop->first)
        return max_wait_ms;

    uint64_t now = dc_clock_ns();
    if (loop->first->at_ns <= now)
        return 0;
    uint64_t ms = (loop->first->at_ns - now + DC_NS_PER_MS - 1) / DC_NS_PER_MS;
    if (max_wait_ms >= 0 && ms > (uint64_t)max_wait_ms)
        return max_wait_ms;
    return (int)DC_MIN(ms, 3600u * 1000u);
}

static void loop_fire_timers(struct dc_loop *loop)
{
    /* Read the clock once, so that timers armed by callbacks wait for the next iteration. */
    uint64_t now = dc_clock_ns();

    while (loop->first && loop->first->at_ns <= now) {
        struct dc_loop_timer *t = loop->first;

        dc_loop_timer_disarm(loop, t);
        t->fire(t);
    }
}

int dc_loop_step(struct dc_loop *loop, int max_wait_ms, struct dc_err *err)
{
    for (unsigned i = 0; i < loop->n_hooks; i++)
        loop->hooks[i]->before_sleep(loop->hooks[i]);

    int wait_ms = loop_timeout(loop, max_wait_ms);
    loop->awake_ns = 0;
    int n = epoll_wait(loop->epfd, loop->batch, BATCH, wait_ms);
    loop->awake_ns = dc_clock_ns();
    if (n < 0 && errno != EINTR) {
        /*
         * Clear `err` only on failure, because a callback may have stored its own error in it.
         */
        dc_err_clear(err);
        return dc_fail(err, DC_INTERNAL, errno, "epoll_wait");
    }

    loop->batch_n = DC_MAX(n, 0);
    for (loop->batch_at = 0; loop->batch_at < loop->batch_n; loop->batch_at++) {
        struct epoll_event *ev = &loop->batch[loop->batch_at];
        const struct loop_slot slot = loop->slots[(uint32_t)ev->data.u64];

        if (slot.watcher && slot.number == ev->data.u64 >> 32)
            slot.watcher->ready(slot.watcher, ev->events);
    }
    loop->batch_n = 0;
    loop_fire_timers(loop);
    return 0;
}

static bool make_slot(struct dc_loop *loop, size_t fd)
{
    const size_t n = 2 * fd + BATCH;

    if (fd < loop->n_slots)
        return true;
    struct loop_slot *slots = reallocarray(loop->slots, n, sizeof *slots);
    if (!slots)
        return false;
    loop->slots = slots;
    while (loop->n_slots < n)
        slots[loop->n_slots++] = (struct loop_slot){0};
    return true;
}

static struct epoll_event make_event(int fd, uint32_t number, uint32_t events)
{
    return (struct epoll_event){.events = events,
                                .data.u64 = (uint64_t)number << 32 | (uint32_t)fd};
}

int dc_loop_fd_add(struct dc_loop *loop, struct dc_loop_fd *w, struct dc_err *err)
{
    assert(!w->added);
    if (w->fd < 0 || !make_slot(loop, (size_t)w->fd))
        return dc_fail(err, DC_INTERNAL, w->fd < 0 ? EBADF : ENOMEM, "watch descriptor %d",
                       w->fd);
    const struct loop_slot slot = {w, loop->slots[w->fd].number + 1};
    struct epoll_event ev = make_event(w->fd, slot.number, w->events);
    if (epoll_ctl(loop->epfd, EPOLL_CTL_ADD, w->fd, &ev) != 0)
        return dc_fail(err, DC_INTERNAL, errno, "watch descriptor %d", w->fd);
    loop->slots[w->fd] = slot;
    w->added = true;
    return 0;
}

int dc_loop_fd_change(struct dc_loop *loop, struct dc_loop_fd *w, uint32_t events,
                      struct dc_err *err)
{
    assert(w->added);
    struct epoll_event ev = make_event(w->fd, loop->slots[w->fd].number, events);
    if (epoll_ctl(loop->epfd, EPOLL_CTL_MOD, w->fd, &ev) != 0)
        return dc_fail(err, DC_INTERNAL, errno, "watch descriptor %d", w->fd);
    w->events = events;
    return 0;
}

void dc_loop_fd_remove(struct dc_loop *loop, struct dc_loop_fd *w)
{
    if (!w->added)
        return;
    w->added = false;
    /*
     * Search by watcher, because the descriptor may have been closed and reused by another one.
     */
    for (size_t fd = (size_t)DC_MAX(w->fd, 0); fd < loop->n_slots; fd++) {
        if (loop->slots[fd].watcher != w)
            continue;
        /*
         * If another thread has reused the descriptor, it is not in this epoll set and the call
         * fails harmlessly. Use syscall() because ThreadSanitizer would report a race in
         * epoll_ctl().
         */
        (void)syscall(SYS_epoll_ctl, loop->epfd, EPOLL_CTL_DEL, (int)fd, NULL);
        loop->slots[fd].watcher = NULL;
        return;
    }
}

int dc_loop_close_fd(struct dc_loop *loop, int fd)
{
    /* Fails harmlessly if fd is not watched. */
    (void)epoll_ctl(loop->epfd, EPOLL_CTL_DEL, fd, NULL);
    return close(fd);
}

void dc_loop_timer_arm(struct dc_loop *loop, struct dc_loop_timer *t, uint64_t delay_ms)
{
    dc_loop_timer_disarm(loop, t);
    t->at_ns = dc_clock_ns() + delay_ms * DC_NS_PER_MS;

    /*
     * Search from the end, since a new timer usually expires last. Equal timers keep their
     * order.
     */
    struct dc_loop_timer *before = loop->last;
    while (before && before->at_ns > t->at_ns)
        before = before->prev;

    t->prev = before;
    t->next = before ? before->next : loop->first;
    *(t->prev ? &t->prev->next : &loop->first) = t;
    *(t->next ? &t->next->prev : &loop->last) = t;
    t->armed = true;
}

void dc_loop_timer_disarm(struct dc_loop *loop, struct dc_loop_timer *t)
{
    if (!t->armed)
        return;
    *(t->prev ? &t->prev->next : &loop->first) = t->next;
    *(t->next ? &t->next->prev : &loop->last) = t->prev;
    t->next = t->prev = NULL;
    t->armed = false;
}

void dc_loop_post(struct dc_loop *loop, struct dc_loop_work *w)
{
    w->next = NULL;
    pthread_mutex_lock(&loop->lock);
    *(loop->work_last ? &loop->work_last->next : &loop->work_first) = w;
    loop->work_last = w;
    pthread_mutex_unlock(&loop->lock);
    loop_wake(loop);
}

int dc_loop_hook_add(struct dc_loop *loop, struct dc_loop_hook *h, struct dc_err *err)
{
    if (loop->n_hooks == MAX_HOOKS)
        return dc_fail(err, DC_INTERNAL, 0, "more than %d before-sleep hooks", MAX_HOOKS);
    loop->hooks[loop->n_hooks++] = h;
    return 0;
}

void dc_loop_hook_remove(struct dc_loop *loop, struct dc_loop_hook *h)
{
    for (unsigned i = 0; i < loop->n_hooks; i++) {
        if (loop->hooks[i] != h)
            continue;
        loop->n_hooks--;
        for (; i < loop->n_hooks; i++)
            loop->hooks[i] = loop->hooks[i + 1];
        return;
    }
}
