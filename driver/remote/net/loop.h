// SPDX-License-Identifier: Apache-2.0
/*
 * net/loop.h - one thread, one loop, one wait: what our own rooms hang on a dc_loop besides
 * posted work: file descriptors, timers and a before-sleep hook, over epoll.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "decant/loop.h"

/* --- File descriptors. The struct is the caller's and stays put while it is added. --- */

struct dc_loop_fd {
    void (*ready)(struct dc_loop_fd *w, uint32_t events); /* EPOLLIN | EPOLLOUT | ... */
    int fd;
    uint32_t events;
    bool added;
};

int dc_loop_fd_add(struct dc_loop *loop, struct dc_loop_fd *w, struct dc_err *err);
int dc_loop_fd_change(struct dc_loop *loop, struct dc_loop_fd *w, uint32_t events,
                      struct dc_err *err);
/* Before the fd is closed. Safe inside any callback, also for other watchers. */
void dc_loop_fd_remove(struct dc_loop *loop, struct dc_loop_fd *w);
/* close() for a library that may remove the watcher only afterwards. While another process has a copy of fd, epoll goes on reporting it. */
int dc_loop_close_fd(struct dc_loop *loop, int fd);

/* --- Timers: one shot, monotonic. The struct is the caller's and stays put while armed. --- */

struct dc_loop_timer {
    void (*fire)(struct dc_loop_timer *t);
    uint64_t at_ns;                    /* dc_clock_ns() time; kept by the loop */
    struct dc_loop_timer *next, *prev; /* the loop's                           */
    bool armed;
};

/* Fire after delay_ms; arming again moves it. */
void dc_loop_timer_arm(struct dc_loop *loop, struct dc_loop_timer *t, uint64_t delay_ms);
void dc_loop_timer_disarm(struct dc_loop *loop, struct dc_loop_timer *t);

/* --- Work: dc_loop_post() of decant/loop.h, and --- */

/* Run each time before the loop sleeps: where submissions are batched. At most 16 hooks. */
struct dc_loop_hook {
    void (*before_sleep)(struct dc_loop_hook *h);
};
int dc_loop_hook_add(struct dc_loop *loop, struct dc_loop_hook *h, struct dc_err *err);
void dc_loop_hook_remove(struct dc_loop *loop, struct dc_loop_hook *h);

/* --- For others, on any thread --- */

/* How long what runs in the loop has kept it from waiting for more; 0: it waits. */
uint64_t dc_loop_busy_ms(const struct dc_loop *loop);
