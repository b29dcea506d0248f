// SPDX-License-Identifier: Apache-2.0
/* unit/net/test_wakeup.c - wakeups from another thread, and closing with a signal pending. */
#include "lib/test.h"
#include "net/wakeup.h"

#include <pthread.h>

struct ears {
    struct dc_wakeup wakeup;
    unsigned heard;
    bool close;
};

static void hear(void *arg)
{
    struct ears *e = arg;

    e->heard++;
    if (e->close)
        dc_wakeup_close(&e->wakeup);
}

static void turn(struct dc_loop *loop, int max_wait_ms)
{
    struct dc_err err = {0};

    assert_int_equal(dc_loop_step(loop, max_wait_ms, &err), 0);
}

static void *ring(void *arg)
{
    for (int i = 0; i < 100; i++)
        dc_wakeup_signal(arg);
    return NULL;
}

TEST(signal_from_another_thread_wakes_the_loop)
{
    struct dc_loop *loop = NULL;
    struct ears e = {0};
    struct dc_err err = {0};
    pthread_t t;

    assert_int_equal(dc_loop_new(&loop, &err), 0);
    assert_int_equal(dc_wakeup_open(&e.wakeup, loop, (struct dc_waker){hear, &e}, &err), 0);
    turn(loop, 0);
    assert_int_equal(e.heard, 0);
    assert_int_equal(pthread_create(&t, NULL, ring, &e.wakeup), 0);
    turn(loop, 5000);
    pthread_join(t, NULL);
    assert_in_range(e.heard, 1, 100);
    turn(loop, 0);
    unsigned before = e.heard;
    turn(loop, 0);
    assert_int_equal(e.heard, before); /* no further wakeup */

    e.close = true;
    dc_wakeup_signal(&e.wakeup);
    turn(loop, 5000);
    assert_int_equal(e.heard, before + 1);
    dc_wakeup_close(&e.wakeup); /* closing twice is harmless */

    e.close = false;
    assert_int_equal(dc_wakeup_open(&e.wakeup, loop, (struct dc_waker){hear, &e}, &err), 0);
    dc_wakeup_signal(&e.wakeup);
    dc_wakeup_close(&e.wakeup);
    turn(loop, 0);
    /* A signal that is pending at the close is dropped. */
    assert_int_equal(e.heard, before + 1);
    dc_loop_free(loop);
}

TEST(wakeup_works_without_a_loop)
{
    struct ears e = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_wakeup_open(&e.wakeup, NULL, (struct dc_waker){0}, &err), 0);
    dc_wakeup_signal(&e.wakeup);
    dc_wakeup_close(&e.wakeup);
}
