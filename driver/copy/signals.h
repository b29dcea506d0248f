// SPDX-License-Identifier: Apache-2.0
/*
 * copy/signals.h - handles SIGINT and SIGTERM by cancelling the copy, with a time limit.
 *
 * A dedicated thread receives the signals, so they work even while a slow disk blocks the loop.
 */
#pragma once
#include "net/loop.h"

/*
 * After this grace period the process exits even if something hangs, to keep the promised
 * one-second limit.
 */
#define COPY_GRACE_MS 800

struct copy_stop;

/*
 * Blocks the signals, which stay pending until copy_start_signal_thread(). Call this first in
 * main().
 */
void copy_block_signals(void);
/*
 * Starts the signal thread. Call this before starting other threads. On a signal, `asked` runs
 * once on the loop's thread. If the grace period expires, last_words (borrowed) is printed to
 * stderr and the process exits with COPY_EXIT_INTERRUPTED.
 */
int copy_start_signal_thread(struct dc_loop *loop, void (*asked)(void *arg), void *arg,
                             const char *last_words, struct copy_stop **ret,
                             struct dc_err *err);
/* Replaces the grace period: the process then exits early only on a second, later signal. */
void copy_allow_slow_cleanup(struct copy_stop *s);
/* Stops the signal thread. Call this before freeing the loop. Accepts NULL. */
void copy_end_signal_thread(struct copy_stop *s);
