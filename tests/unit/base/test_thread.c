// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_thread.c - each item arrives once and in order, and every wait can be ended. */
#include <errno.h>

#include "base/system/thread.h"
#include "base/time/clock.h"
#include "lib/test.h"

enum { ITEMS = 1000 };

struct item {
    struct dc_link link; /* first, so that a link can be cast to its item */
    unsigned visits;
};

struct pool {
    struct dc_threads threads;
    struct dc_channel todo, done;
    bool ran[DC_THREADS_MAX];
    unsigned ends;
};

static unsigned threads_left;

int __real_pthread_create(pthread_t *id, const pthread_attr_t *attr, void *(*run)(void *),
                          void *arg);
int __wrap_pthread_create(pthread_t *id, const pthread_attr_t *attr, void *(*run)(void *),
                          void *arg);

int __wrap_pthread_create(pthread_t *id, const pthread_attr_t *attr, void *(*run)(void *),
                          void *arg)
{
    if (threads_left == 0)
        return EAGAIN;
    threads_left--;
    return __real_pthread_create(id, attr, run, arg);
}

static void visit_items(void *arg, unsigned index)
{
    struct pool *p = arg;
    struct dc_link *link;

    p->ran[index] = true;
    while ((link = dc_channel_take(&p->todo))) {
        ((struct item *)link)->visits++;
        (void)dc_channel_put(&p->done, link);
    }
}

static void end_pool(void *arg)
{
    struct pool *p = arg;

    p->ends++;
    dc_channel_end(&p->done);
}

static int start_pool(struct pool *p, unsigned threads_possible)
{
    *p = (struct pool){.threads = {.run = visit_items, .ended = end_pool, .arg = p}};
    dc_channel_init(&p->todo);
    dc_channel_init(&p->done);
    threads_left = threads_possible;
    return dc_threads_start(&p->threads, DC_THREADS_MAX);
}

static void stop_pool(struct pool *p)
{
    dc_threads_join(&p->threads);
    dc_channel_done(&p->todo);
    dc_channel_done(&p->done);
}

TEST(any_number_of_threads_visits_each_item_once)
{
    for (unsigned n = 1; n <= DC_THREADS_MAX; n++) {
        struct item items[ITEMS] = {0};
        unsigned back = 0;
        struct pool p;

        assert_int_equal(start_pool(&p, n), 0);
        for (unsigned i = 0; i < ITEMS; i++)
            (void)dc_channel_put(&p.todo, &items[i].link);
        dc_channel_end(&p.todo);
        while (dc_channel_take(&p.done))
            back++;
        stop_pool(&p);
        assert_int_equal(back, ITEMS);
        assert_int_equal(p.ends, 1);
        for (unsigned i = 0; i < ITEMS; i++)
            assert_int_equal(items[i].visits, 1);
        for (unsigned i = 0; i < DC_THREADS_MAX; i++)
            assert_int_equal(p.ran[i], i < n);
    }
}

TEST(no_thread_is_an_error_and_nothing_ends)
{
    struct pool p;

    assert_int_equal(start_pool(&p, 0), EAGAIN);
    stop_pool(&p);
    assert_int_equal(p.ends, 0);
}

TEST(cancelling_wakes_all_that_wait)
{
    struct pool p;

    assert_int_equal(start_pool(&p, DC_THREADS_MAX), 0);
    dc_channel_cancel(&p.todo);
    stop_pool(&p);
    assert_int_equal(p.ends, 1);
}

TEST(a_channel_keeps_the_order_and_says_when_it_was_empty)
{
    struct dc_link a, b, c;
    struct dc_channel q;

    dc_channel_init(&q);
    assert_null(dc_channel_poll(&q));
    assert_true(dc_channel_put(&q, &a));
    assert_ptr_equal(dc_channel_take(&q), &a);
    assert_true(dc_channel_put(&q, &b));
    assert_false(dc_channel_put(&q, &a));
    assert_false(dc_channel_put(&q, &c));
    assert_ptr_equal(dc_channel_poll(&q), &b);
    dc_channel_end(&q);
    assert_ptr_equal(dc_channel_take(&q), &a);
    dc_channel_cancel(&q);
    dc_channel_end(&q);
    assert_int_equal(dc_channel_get_state(&q), DC_CHANNEL_CANCELLED);
    assert_null(dc_channel_take(&q));
    assert_ptr_equal(dc_channel_poll(&q), &c);
    dc_channel_done(&q);
}

TEST(a_wait_ends_at_its_time_and_not_before)
{
    const uint64_t until = dc_clock_ns() + 2 * DC_NS_PER_MS;
    struct dc_monitor m;

    dc_monitor_init(&m);
    dc_monitor_lock(&m);
    while (dc_monitor_wait_until(&m, until))
        continue;
    assert_true(dc_clock_ns() >= until);
    dc_monitor_unlock(&m);
    dc_monitor_done(&m);
}
