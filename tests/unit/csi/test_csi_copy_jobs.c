// SPDX-License-Identifier: Apache-2.0
/* unit/csi/test_csi_copy_jobs.c - copies that outlive their calls, and those that must not. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/test.h"
#include "snap_fixture.h"

/* A gate at which copies wait, and the error that they get afterwards. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    bool shut;
    int waiting, sys;
} gate = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};

ssize_t __real_copy_file_range(int in, off_t *at_in, int out, off_t *at_out, size_t len,
                               unsigned flags);
ssize_t __wrap_copy_file_range(int in, off_t *at_in, int out, off_t *at_out, size_t len,
                               unsigned flags);

ssize_t __wrap_copy_file_range(int in, off_t *at_in, int out, off_t *at_out, size_t len,
                               unsigned flags)
{
    pthread_mutex_lock(&gate.lock);
    gate.waiting++;
    (void)pthread_cond_broadcast(&gate.changed);
    while (gate.shut)
        (void)pthread_cond_wait(&gate.changed, &gate.lock);
    gate.waiting--;
    int sys = gate.sys;
    pthread_mutex_unlock(&gate.lock);
    if (sys != 0) {
        errno = sys;
        return -1;
    }
    /* Copy in small steps, so that cancellation is checked between them. */
    return __real_copy_file_range(in, at_in, out, at_out, DC_MIN(len, 4096), flags);
}

static void gate_set(bool shut, int sys)
{
    pthread_mutex_lock(&gate.lock);
    gate.shut = shut;
    gate.sys = sys;
    (void)pthread_cond_broadcast(&gate.changed);
    pthread_mutex_unlock(&gate.lock);
}

static void gate_await(int n)
{
    pthread_mutex_lock(&gate.lock);
    while (gate.waiting < n)
        (void)pthread_cond_wait(&gate.changed, &gate.lock);
    pthread_mutex_unlock(&gate.lock);
}

struct bench {
    struct snap_bench b;
    char volume[DC_VOLUME_ID];
};

static int bench_open(void **state)
{
    static struct bench t;
    char text[16384];

    t = (struct bench){0};
    fixture_dir(t.b.dir);
    snap_open(&t.b);
    memset(text, 'x', sizeof text);
    text[sizeof text - 1] = '\0';
    memcpy(text, "content", 8);
    snap_volume(&t.b, "v", text, t.volume);

    int fd;
    assert_int_equal(dc_store_open_image(t.b.store, t.volume, &fd, &t.b.err), 0);
    assert_int_equal(pwrite(fd, text, sizeof text, 0), sizeof text);
    assert_int_equal(close(fd), 0);
    *state = &t;
    return 0;
}

static int bench_close(void **state)
{
    struct bench *t = *state;

    gate_set(false, 0);
    snap_close(&t->b);
    fixture_remove(t->b.dir);
    return 0;
}

/* A call in a thread of its own, for one volume or snapshot from t->volume. */
struct call {
    struct bench *t;
    /* Only the error and `gone` are the caller's own; the rest is shared. */
    struct snap_bench b;
    char name[16], id[DC_VOLUME_ID];
    int rc;
    pthread_t thread;
};

static bool call_gone(const void *arg)
{
    return __atomic_load_n(&((const struct call *)arg)->b.gone, __ATOMIC_ACQUIRE);
}

static void *call_thread(void *arg)
{
    struct call *c = arg;
    const struct dc_copy_caller caller = {call_gone, c};
    struct dc_copy_item item = {.objects = dc_store_snapshots(c->t->b.store),
                                .size = SNAP_SIZE};
    struct dc_copy_source_info was;
    int64_t taken_ns;

    memcpy(item.id, c->id, sizeof item.id);
    memcpy(item.source, c->t->volume, sizeof item.source);
    const struct dc_copy_plan plan = {.store = c->t->b.store,
                                      .locks = &c->t->b.locks,
                                      .id = c->id,
                                      .args = c->t->volume,
                                      .items = &item,
                                      .n = 1};
    c->rc = dc_copy_jobs_run(&c->t->b.copies, &plan, &caller, &was, &taken_ns, &c->b.err);
    return NULL;
}

static void call_begin(struct call *c, struct bench *t, const char *name)
{
    struct dc_err err = {0};

    *c = (struct call){.t = t};
    (void)snprintf(c->name, sizeof c->name, "%s", name);
    assert_int_equal(dc_snapshot_id(name, c->id, &err), 0);
    assert_int_equal(pthread_create(&c->thread, NULL, call_thread, c), 0);
}

static int call_end(struct call *c)
{
    assert_int_equal(pthread_join(c->thread, NULL), 0);
    return c->rc;
}

static void call_leave(struct call *c)
{
    __atomic_store_n(&c->b.gone, true, __ATOMIC_RELEASE);
    assert_int_equal(call_end(c), -1);
    assert_int_equal(c->b.err.kind, DC_CANCELLED);
}

/* Waits until the copy with this ID is undone. Returns false after ten seconds. */
static bool undone(struct bench *t, const char *id)
{
    const struct timespec nap = {.tv_nsec = 2 * 1000 * 1000};
    uint64_t since = dc_clock_ns();
    bool there = true;

    while (there && dc_clock_ns() - since < 10 * DC_NS_PER_S) {
        dc_monitor_lock(&t->b.copies.monitor);
        there = t->b.copies.first != NULL;
        dc_monitor_unlock(&t->b.copies.monitor);
        (void)nanosleep(&nap, NULL);
    }
    return !there && !snap_there(&t->b, "snapshots", id, ".new") &&
           !snap_there(&t->b, "snapshots", id, "");
}

TEST_WITH(exclusively_locked_source_is_busy, bench_open, bench_close)
{
    struct bench *t = *state;
    struct dc_volume_lock held = {0}, shared = {0};
    char snap[DC_VOLUME_ID];

    assert_int_equal(dc_volume_lock_take(&t->b.locks, t->volume, &held, &t->b.err), 0);
    assert_int_equal(snap_take(&t->b, "s", t->volume, snap), -1);
    assert_int_equal(t->b.err.kind, DC_BUSY);
    dc_volume_lock_release(&held);
    assert_int_equal(dc_volume_lock_share(&t->b.locks, t->volume, &shared, &t->b.err), 0);
    assert_int_equal(snap_take(&t->b, "s", t->volume, snap), 0);
    dc_volume_lock_release(&shared);
}

TEST_WITH(missing_source_leaves_nothing_behind, bench_open, bench_close)
{
    struct bench *t = *state;
    char id[DC_VOLUME_ID], snap[DC_VOLUME_ID];

    assert_int_equal(dc_volume_id("none", id, &t->b.err), 0);
    assert_int_equal(snap_take(&t->b, "s", id, snap), -1);
    assert_int_equal(t->b.err.kind, DC_NOT_FOUND);
    assert_int_equal(dc_snapshot_id("none", id, &t->b.err), 0);
    assert_int_equal(snap_clone(&t->b, "c", id, SNAP_SIZE, snap), -1);
    assert_int_equal(t->b.err.kind, DC_NOT_FOUND);
    assert_int_equal(snap_entries(&t->b, "snapshots"), 0);
    assert_int_equal(snap_entries(&t->b, "volumes"), 1);
}

/* The source must not change during the copy, but others may copy it too. */
TEST_WITH(source_is_locked_while_the_copy_runs, bench_open, bench_close)
{
    struct bench *t = *state;
    struct dc_volume_lock held = {0};
    struct call one, two;

    gate_set(true, 0);
    call_begin(&one, t, "one");
    call_begin(&two, t, "two");
    gate_await(2);
    assert_int_equal(dc_volume_lock_take(&t->b.locks, t->volume, &held, &t->b.err), -1);
    assert_int_equal(t->b.err.kind, DC_BUSY);
    gate_set(false, 0);
    assert_int_equal(call_end(&one), 0);
    assert_int_equal(call_end(&two), 0);
    dc_err_clear(&t->b.err);
    assert_int_equal(dc_volume_lock_take(&t->b.locks, t->volume, &held, &t->b.err), 0);
    dc_volume_lock_release(&held);
}

/* A caller whose deadline was too short retries, and gets the copy that it started. */
TEST_WITH(repeated_call_finds_the_running_copy, bench_open, bench_close)
{
    struct bench *t = *state;
    struct call first, second;

    gate_set(true, 0);
    call_begin(&first, t, "s");
    gate_await(1);
    call_leave(&first);

    call_begin(&second, t, "s");
    gate_set(false, 0);
    assert_int_equal(call_end(&second), 0);
    assert_true(snap_there(&t->b, "snapshots", first.id, ".new"));
}

TEST_WITH(same_name_with_another_source_is_refused, bench_open, bench_close)
{
    struct bench *t = *state;
    struct call first;
    char other[DC_VOLUME_ID], snap[DC_VOLUME_ID];

    snap_volume(&t->b, "other", "other", other);
    gate_set(true, 0);
    call_begin(&first, t, "s");
    gate_await(1);
    call_leave(&first);
    assert_int_equal(snap_take(&t->b, "s", other, snap), -1);
    assert_int_equal(t->b.err.kind, DC_EXISTS);
}

TEST_WITH(abandoned_copy_is_undone, bench_open, bench_close)
{
    struct bench *t = *state;
    struct dc_volume_lock held = {0};
    struct call c;

    t->b.copies.linger_ns = 20 * DC_NS_PER_MS;
    for (int ready = 0; ready < 2; ready++) {
        gate_set(true, 0);
        call_begin(&c, t, "s");
        gate_await(1);
        call_leave(&c);
        if (!ready)
            (void)nanosleep(&(struct timespec){.tv_nsec = 30 * 1000 * 1000}, NULL);
        gate_set(false, 0);
        assert_true(undone(t, c.id));
        assert_int_equal(dc_volume_lock_take(&t->b.locks, t->volume, &held, &t->b.err), 0);
        dc_volume_lock_release(&held);
    }
}

TEST_WITH(dropped_copy_is_undone, bench_open, bench_close)
{
    struct bench *t = *state;
    struct call c;

    gate_set(true, 0);
    call_begin(&c, t, "s");
    gate_await(1);
    dc_copy_jobs_drop(&t->b.copies, c.id); /* not while a call waits for it */
    call_leave(&c);
    dc_copy_jobs_drop(&t->b.copies, c.id);
    gate_set(false, 0);
    assert_true(undone(t, c.id));
}

TEST_WITH(stopping_leaves_no_partial_copy, bench_open, bench_close)
{
    struct bench *t = *state;
    struct call c;

    gate_set(true, 0);
    call_begin(&c, t, "s");
    gate_await(1);
    call_leave(&c);
    gate_set(false, 0);
    snap_close(&t->b);
    assert_false(snap_there(&t->b, "snapshots", c.id, ".new"));
    snap_open(&t->b);
}

static void await_queued(struct bench *t, unsigned n)
{
    dc_monitor_lock(&t->b.copies.monitor);
    while (t->b.copies.queued != n) {
        dc_monitor_unlock(&t->b.copies.monitor);
        (void)sched_yield();
        dc_monitor_lock(&t->b.copies.monitor);
    }
    dc_monitor_unlock(&t->b.copies.monitor);
}

TEST_WITH(copies_queue_before_they_are_refused, bench_open, bench_close)
{
    enum { ALL = DC_COPY_JOBS_MAX + DC_COPY_JOBS_QUEUE };
    static struct call calls[ALL], more;
    struct bench *t = *state;
    char name[16];

    gate_set(true, 0);
    for (int i = 0; i < ALL; i++) {
        (void)snprintf(name, sizeof name, "s%d", i);
        call_begin(&calls[i], t, name);
        if (i == DC_COPY_JOBS_MAX - 1)
            gate_await(DC_COPY_JOBS_MAX);
    }
    await_queued(t, DC_COPY_JOBS_QUEUE);
    call_begin(&more, t, "more");
    assert_int_equal(call_end(&more), -1);
    assert_int_equal(more.b.err.kind, DC_BUSY);
    call_leave(&calls[ALL - 1]);
    assert_false(snap_there(&t->b, "snapshots", calls[ALL - 1].id, ".new"));
    gate_set(false, 0);
    for (int i = 0; i < ALL - 1; i++)
        assert_int_equal(call_end(&calls[i]), 0);
}

TEST_WITH(failed_copy_is_reported_and_undone, bench_open, bench_close)
{
    static const struct {
        int sys;
        enum dc_err_kind kind;
        const char *text;
    } cases[] = {
        {ENOSPC, DC_EXHAUSTED, "bytes are free"},
        {EIO, DC_DEVICE, "copy an image"},
    };
    struct bench *t = *state;

    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct call c;

        gate_set(false, cases[i].sys);
        call_begin(&c, t, "s");
        assert_int_equal(call_end(&c), -1);
        assert_int_equal(c.b.err.kind, cases[i].kind);
        assert_non_null(strstr(c.b.err.msg, cases[i].text));
        assert_true(undone(t, c.id));
    }
    gate_set(false, 0);
    char snap[DC_VOLUME_ID];
    assert_int_equal(snap_take(&t->b, "s", t->volume, snap), 0);
}

TEST_WITH(directory_lost_during_a_copy_is_reported, bench_open, bench_close)
{
    struct bench *t = *state;
    char here[128], away[128];
    struct call c;

    (void)snprintf(here, sizeof here, "%s/volumes", t->b.dir);
    (void)snprintf(away, sizeof away, "%s/away", t->b.dir);
    gate_set(true, 0);
    call_begin(&c, t, "s");
    gate_await(1);
    assert_int_equal(rename(here, away), 0);
    gate_set(false, EIO);
    assert_int_equal(call_end(&c), -1);
    assert_int_equal(c.b.err.kind, DC_UNAVAILABLE);
    assert_int_equal(rename(away, here), 0);
}
