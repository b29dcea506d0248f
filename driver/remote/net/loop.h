// SPDX-License-Identifier: Apache-2.0
/*
 * net/loop.h - internal API of the single-threaded epoll loop: file descriptors, timers and
 * before-sleep hooks.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"
#include "decant/loop.h"

/* --- File descriptors. The caller owns the struct, which must not move while added. --- */

struct dc_loop_fd {
    void (*ready)(struct dc_loop_fd *w, uint32_t events); /* EPOLLIN | EPOLLOUT | ... */
    int fd;
    uint32_t events;
    bool added;
};

int dc_loop_fd_add(struct dc_loop *loop, struct dc_loop_fd *w, struct dc_err *err);
int dc_loop_fd_change(struct dc_loop *loop, struct dc_loop_fd *w, uint32_t events,
                      struct dc_err *err);
/*
 * Call this before closing the descriptor. Safe in any callback, including another watcher's.
 */
void dc_loop_fd_remove(struct dc_loop *loop, struct dc_loop_fd *w);
/*
 * Removes fd from epoll and closes it, for libraries that remove their watcher only after
 * closing. Otherwise epoll would keep reporting fd while another process has a duplicate.
 */
int dc_loop_close_fd(struct dc_loop *loop, int fd);

/* --- One-shot timers. The caller owns the struct, which must not move while armed. --- */

struct dc_loop_timer {
    void (*fire)(struct dc_loop_timer *t);
    uint64_t at_ns;                    /* Expiry in dc_clock_ns() time. Set by the loop. */
    struct dc_loop_timer *next, *prev; /* Private to the loop. */
    bool armed;
};

/* Arms the timer to fire after delay_ms, rescheduling it if it is already armed. */
void dc_loop_timer_arm(struct dc_loop *loop, struct dc_loop_timer *t, uint64_t delay_ms);
void dc_loop_timer_disarm(struct dc_loop *loop, struct dc_loop_timer *t);

/* --- Hooks --- */

/*
 * A hook that runs each time before the loop sleeps, to submit batched I/O. A loop has at most
 * 16.
 */
struct dc_loop_hook {
    void (*before_sleep)(struct dc_loop_hook *h);
};
int dc_loop_hook_add(struct dc_loop *loop, struct dc_loop_hook *h, struct dc_err *err);
void dc_loop_hook_remove(struct dc_loop *loop, struct dc_loop_hook *h);

/* --- Callable from any thread --- */

/*
 * Returns how long the loop has been running callbacks since it last waited, or 0 if it is
 * waiting.
 */
uint64_t dc_loop_busy_ms(const struct dc_loop *loop);
