// SPDX-License-Identifier: Apache-2.0
/* test_rpc_health.c - grpc.health.v1 as a client sees it. */
#include <string.h>

#include <grpc/grpc.h>
#include <pthread.h>
#include <sched.h>

#include "base/time/clock.h"
#include "lib/test.h"
#include "proto/health.pb-c.h"
#include "rpc_fixture.h"

#define SERVING     1
#define NOT_SERVING 2
#define NOT_KNOWN   3

static const char identity[] = "csi.v1.Identity";

static void must_start(struct rpc_fixture *f, bool health)
{
    const struct dc_rpc_server_config config = {.workers = 1, .queue = 1, .health = health};
    struct dc_err err = {0};

    if (fixture_with(f, &config, &err) != 0)
        fail_msg("%s", err.msg);
}

static struct dc_rpc_client *client_of(const struct rpc_fixture *f)
{
    struct dc_rpc_client *client = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_rpc_client_new(f->endpoint, NULL, &client, &err), 0);
    return client;
}

/* Returns the serving status, or the negated gRPC code. */
static int check(struct dc_rpc_client *client, const char *service)
{
    Grpc__Health__V1__HealthCheckRequest req = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
    ProtobufCMessage *reply;
    struct dc_err err = {0};
    int code;

    req.service = (char *)(uintptr_t)service;
    if (dc_rpc_call(client, &grpc__health__v1__health__descriptor, "Check", &req.base, 5000,
                    &reply, &code, &err) != 0)
        return -code;
    int status = (int)((Grpc__Health__V1__HealthCheckResponse *)reply)->status;
    protobuf_c_message_free_unpacked(reply, NULL);
    return status;
}

struct seen {
    _Atomic int n, done, any; /* any: their sum */
    int status[16];
    struct dc_err err;
};

static void on_message(void *arg, ProtobufCMessage *msg)
{
    struct seen *s = arg;

    if (s->n < 16)
        s->status[s->n] = (int)((Grpc__Health__V1__HealthCheckResponse *)msg)->status;
    s->n++;
    s->any++;
    protobuf_c_message_free_unpacked(msg, NULL);
}

static void on_done(void *arg, const struct dc_err *err)
{
    struct seen *s = arg;

    s->err = *err;
    s->done++;
    s->any++;
}

static struct dc_rpc_async *watch(struct dc_rpc_client *client, const char *service,
                                  struct seen *s)
{
    Grpc__Health__V1__HealthCheckRequest req = GRPC__HEALTH__V1__HEALTH_CHECK_REQUEST__INIT;
    const struct dc_rpc_events events = {.message = on_message, .done = on_done, .arg = s};
    struct dc_rpc_async *call = NULL;
    struct dc_err err = {0};

    req.service = (char *)(uintptr_t)service;
    assert_int_equal(dc_rpc_async_start(client, &grpc__health__v1__health__descriptor, "Watch",
                                        &req.base, 0, &events, &call, &err),
                     0);
    return call;
}

/*
 * gRPC guarantees no order of events, so this delays one of the server's until after all
 * others.
 */
static struct {
    grpc_completion_queue *_Atomic cq; /* the queue of the first caller, which is the server */
    _Atomic bool next;                 /* hold the next one back               */
    grpc_event event;                  /* GRPC_QUEUE_TIMEOUT: none             */
} held = {.event.type = GRPC_QUEUE_TIMEOUT};

/* The call ends cleanly even if its message completes last. */
TEST(ends_after_a_late_event)
{
    struct rpc_fixture f;
    struct seen s = {0};

    held.cq = NULL;
    must_start(&f, true);
    while (!held.cq)
        sched_yield();
    struct dc_rpc_client *client = client_of(&f);
    struct dc_rpc_async *w = watch(client, "", &s);
    assert_true(wait_for(&s.n, 1));
    held.next = true;
    fixture_stop(&f, 1000);
    assert_true(wait_for(&s.done, 1));
    dc_rpc_async_free(w);
    dc_rpc_client_free(client);
}

TEST(check_reports_the_status_of_each_service)
{
    struct rpc_fixture f;

    must_start(&f, true);
    struct dc_rpc_client *client = client_of(&f);
    assert_int_equal(check(client, ""), SERVING);
    assert_int_equal(check(client, identity), SERVING);
    assert_int_equal(check(client, "csi.v1.Node"), -5);
    dc_rpc_health_set(f.server, identity, false);
    assert_int_equal(check(client, ""), SERVING);
    assert_int_equal(check(client, identity), NOT_SERVING);
    assert_int_equal(check(client, "decant.v1alpha1.Fills"), SERVING);
    dc_rpc_health_set(f.server, NULL, false);
    assert_int_equal(check(client, ""), NOT_SERVING);
    assert_int_equal(check(client, "decant.v1alpha1.Fills"), NOT_SERVING);
    dc_rpc_health_set(f.server, NULL, true);
    dc_rpc_health_set(f.server, "", false);
    assert_int_equal(check(client, ""), NOT_SERVING);
    assert_int_equal(check(client, identity), SERVING);
    dc_rpc_health_set(f.server, "csi.v1.Node", false); /* an unknown service */
    assert_int_equal(check(client, "csi.v1.Node"), -5);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

TEST(health_service_can_be_disabled)
{
    struct rpc_fixture f;

    must_start(&f, false);
    dc_rpc_health_set(f.server, NULL, false); /* does nothing */
    struct dc_rpc_client *client = client_of(&f);
    assert_int_equal(check(client, ""), -12);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

/* A server whose one worker and one place to wait are taken is as healthy as before. */
TEST(check_works_while_all_workers_are_busy)
{
    struct rpc_fixture f;
    struct outcome a = {0}, b = {0};
    struct dc_err err = {0};

    must_start(&f, true);
    struct dc_rpc_client *client = client_of(&f);
    struct dc_rpc_async *first = async_probe(client, 0, &a);
    assert_true(wait_for(&f.entered, 1));
    struct dc_rpc_async *second = async_probe(client, 0, &b);
    assert_int_equal(call_probe(client, 5000, &err), -1);
    assert_int_equal(err.kind, DC_UNAVAILABLE);
    assert_int_equal(check(client, ""), SERVING);
    f.gate = true;
    assert_true(wait_for(&a.done, 1) && wait_for(&b.done, 1));
    dc_rpc_async_free(first);
    dc_rpc_async_free(second);
    dc_rpc_client_free(client);
    fixture_stop(&f, 1000);
}

TEST(watch_reports_status_changes)
{
    struct rpc_fixture f;
    struct seen one = {0}, all = {0}, none = {0};

    must_start(&f, true);
    struct dc_rpc_client *client = client_of(&f);
    struct dc_rpc_async *calls[] = {watch(client, identity, &one), watch(client, "", &all),
                                    watch(client, "csi.v1.Node", &none)};
    assert_true(wait_for(&one.n, 1) && wait_for(&all.n, 1) && wait_for(&none.n, 1));
    dc_rpc_health_set(f.server, identity, false);
    assert_true(wait_for(&one.n, 2));
    dc_rpc_health_set(f.server, identity, false); /* no change, no message */
    dc_rpc_health_set(f.server, identity, true);
    assert_true(wait_for(&one.n, 3));
    const int want[] = {SERVING, NOT_SERVING, SERVING};
    assert_memory_equal(one.status, want, sizeof want);
    assert_int_equal(none.status[0], NOT_KNOWN);
    assert_int_equal(all.n, 1);
    dc_rpc_async_cancel(calls[0]);
    assert_true(wait_for(&one.done, 1));
    assert_int_equal(one.err.kind, DC_CANCELLED);
    dc_rpc_health_set(f.server, NULL, false);
    assert_true(wait_for(&all.n, 2)); /* the others go on */
    dc_rpc_client_free(client);
    assert_true(all.done == 1 && none.done == 1);
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++)
        dc_rpc_async_free(calls[i]);
    fixture_stop(&f, 1000);
}

TEST(watch_ends_with_the_latest_status)
{
    struct rpc_fixture f;
    struct seen s = {0};

    must_start(&f, true);
    struct dc_rpc_client *client = client_of(&f);
    struct dc_rpc_async *call = watch(client, identity, &s);
    assert_true(wait_for(&s.n, 1));
    for (int i = 0; i < 1001; i++)
        dc_rpc_health_set(f.server, identity, i % 2 != 0);
    fixture_stop(&f, 1000); /* not serving, as before: nothing new to say */
    assert_true(wait_for(&s.done, 1));
    assert_int_equal(s.err.kind, DC_UNAVAILABLE);
    int n = s.n < 16 ? s.n : 16;
    for (int i = 1; i < n; i++)
        assert_int_not_equal(s.status[i], s.status[i - 1]);
    dc_rpc_async_free(call);
    dc_rpc_client_free(client);
}

/* While calls drain, the server reports NOT_SERVING. Watches do not delay the stop. */
static void *stop(void *fixture)
{
    fixture_stop(fixture, 5000);
    return NULL;
}

TEST(stopping_server_ends_its_watches)
{
    struct rpc_fixture f;
    struct outcome busy = {0};
    struct seen s = {0};
    struct dc_err err = {0};
    pthread_t thread;

    must_start(&f, true);
    struct dc_rpc_client *client = client_of(&f);
    struct dc_rpc_async *call = async_probe(client, 0, &busy);
    struct dc_rpc_async *w = watch(client, "", &s);
    assert_true(wait_for(&f.entered, 1) && wait_for(&s.n, 1));
    assert_int_equal(pthread_create(&thread, NULL, stop, &f), 0);
    assert_true(wait_for(&s.n, 2));
    assert_int_equal(s.status[1], NOT_SERVING);
    assert_int_equal(check(client, identity), NOT_SERVING);
    assert_int_equal(call_info(client, &err), -1);
    assert_non_null(strstr(err.msg, "stopping"));
    assert_int_equal(s.done, 0);
    f.gate = true;
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_true(wait_for(&busy.done, 1) && wait_for(&s.done, 1));
    assert_int_equal(busy.err.kind, DC_OK);
    assert_int_equal(s.err.kind, DC_UNAVAILABLE);
    assert_string_equal(s.err.msg, "the server is stopping");
    dc_rpc_async_free(call);
    dc_rpc_async_free(w);
    dc_rpc_client_free(client);
}

TEST(idle_watch_does_not_hold_up_the_end)
{
    struct rpc_fixture f;
    struct seen s = {0};

    must_start(&f, true);
    struct dc_rpc_client *client = client_of(&f);
    struct dc_rpc_async *w = watch(client, "", &s);
    assert_true(wait_for(&s.n, 1));
    uint64_t begin = dc_clock_ns();
    fixture_stop(&f, 60000);
    assert_true(dc_clock_ns() - begin < 50 * DC_NS_PER_S);
    assert_true(wait_for(&s.done, 1));
    assert_int_equal(s.n, 2);
    assert_int_equal(s.status[1], NOT_SERVING);
    dc_rpc_async_free(w);
    dc_rpc_client_free(client);
}

TEST(number_of_watches_is_limited)
{
    enum { MAX = 64 };
    struct rpc_fixture f;
    static struct seen s[MAX + 2];
    struct dc_rpc_async *calls[MAX + 2];

    must_start(&f, true);
    struct dc_rpc_client *client = client_of(&f);
    for (int i = 0; i < MAX; i++) {
        calls[i] = watch(client, "", &s[i]);
        assert_true(wait_for(&s[i].n, 1));
    }
    calls[MAX] = watch(client, "", &s[MAX]);
    assert_true(wait_for(&s[MAX].done, 1));
    assert_int_equal(s[MAX].err.kind, DC_UNAVAILABLE);
    dc_rpc_async_cancel(calls[0]);
    assert_true(wait_for(&s[0].done, 1));
    /* The server hears of it a bit later. */
    uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;
    for (;;) {
        calls[MAX + 1] = watch(client, "", &s[MAX + 1]);
        assert_true(wait_for(&s[MAX + 1].any, 1));
        if (s[MAX + 1].n > 0 || dc_clock_ns() > until)
            break;
        dc_rpc_async_free(calls[MAX + 1]);
        s[MAX + 1].done = s[MAX + 1].any = 0;
    }
    assert_int_equal(s[MAX + 1].n, 1);
    dc_rpc_client_free(client);
    for (int i = 0; i < MAX + 2; i++)
        dc_rpc_async_free(calls[i]);
    fixture_stop(&f, 1000);
}

grpc_event __real_grpc_completion_queue_next(grpc_completion_queue *cq, gpr_timespec deadline,
                                             void *reserved);
grpc_event __wrap_grpc_completion_queue_next(grpc_completion_queue *cq, gpr_timespec deadline,
                                             void *reserved);

grpc_event __wrap_grpc_completion_queue_next(grpc_completion_queue *cq, gpr_timespec deadline,
                                             void *reserved)
{
    grpc_completion_queue *none = NULL;
    grpc_event event;

    if (!atomic_compare_exchange_strong(&held.cq, &none, cq) && none != cq)
        return __real_grpc_completion_queue_next(cq, deadline, reserved);
    if (held.event.type == GRPC_QUEUE_TIMEOUT) {
        event = __real_grpc_completion_queue_next(cq, deadline, reserved);
        if (!atomic_exchange(&held.next, false))
            return event;
        held.event = event;
    }
    event = __real_grpc_completion_queue_next(cq, gpr_time_from_millis(200, GPR_TIMESPAN),
                                              reserved);
    if (event.type == GRPC_OP_COMPLETE)
        return event;
    event = held.event;
    held.event.type = GRPC_QUEUE_TIMEOUT;
    return event;
}

static int setup(void **state)
{
    (void)state;
    dc_rpc_init();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    dc_rpc_exit();
    return 0;
}

int main(void)
{
    return t_run_tests(setup, teardown);
}
