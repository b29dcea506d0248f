// SPDX-License-Identifier: Apache-2.0
/* test_runtime_batch.c - requests that are sent together, and answered as one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/num.h"
#include "runtime/batch.h"
#include "unit/kube/kube_fixture.h"

#define N 5

static const struct t_reply script[] = {{BODY("{\"kind\":\"Pod\"}")},
                                        {.status = 404, BODY("{\"kind\":\"Status\"}")},
                                        {BODY("{\"kind\":\"Pod\"}")}};

struct got {
    struct dc_batch *batch;
    unsigned calls, done, missing;
};

/* The batch may go from inside. */
static void on_done(void *arg, const struct dc_batch_reply *replies, size_t n)
{
    struct got *g = arg;

    g->calls++;
    assert_int_equal(n, N);
    for (size_t i = 0; i < n; i++) {
        bool found = replies[i].answer == DC_KUBE_DONE;

        assert_true(dc_json_text_is(replies[i].body, "kind", found ? "Pod" : "Status"));
        assert_int_equal(replies[i].err.kind, found ? DC_OK : DC_NOT_FOUND);
        g->done += found;
        g->missing += replies[i].answer == DC_KUBE_NOT_FOUND;
    }
    dc_batch_free(g->batch);
}

static void start(struct kube_fixture *fx, struct got *g)
{
    struct dc_kube_request requests[N];
    struct dc_err err = {0};

    for (size_t i = 0; i < N; i++)
        requests[i] =
            (struct dc_kube_request){.verb = DC_KUBE_GET, .ref = {DC_KUBE_POD, "n", "p", NULL}};
    assert_int_equal(dc_batch_start(fx->kube, requests, N, on_done, g, &g->batch, &err), 0);
    assert_int_equal(g->calls, 0);
}

static void all_answers_come_together(void **state)
{
    struct kube_fixture fx;
    struct got g = {0};

    (void)state;
    kube_begin(&fx, script, DC_LEN(script));
    start(&fx, &g);
    assert_true(kube_reaches(&fx, &g.calls, 1, 60000));
    assert_int_equal(g.done, N - 1);
    assert_int_equal(g.missing, 1);
    assert_int_equal(t_server_requests(fx.server), N);
    kube_end(&fx);
}

static void what_is_freed_says_nothing(void **state)
{
    struct dc_kube_stats stats;
    struct kube_fixture fx;
    struct got g = {0};

    (void)state;
    kube_begin(&fx, script, DC_LEN(script));
    start(&fx, &g);
    dc_batch_free(g.batch);
    dc_kube_stats(fx.kube, &stats);
    assert_int_equal(stats.running, 0);
    assert_int_equal(g.calls, 0);
    kube_end(&fx);
}

/* A name that cannot be one: what was started before is not waited for. */
static void one_that_cannot_start_stops_all(void **state)
{
    const struct dc_kube_request requests[] = {
        {.verb = DC_KUBE_GET, .ref = {DC_KUBE_POD, "n", "p", NULL}},
        {.verb = DC_KUBE_GET, .ref = {DC_KUBE_POD, "n", "../p", NULL}}};
    struct dc_kube_stats stats;
    struct kube_fixture fx;
    struct dc_err err = {0};
    struct got g = {0};

    (void)state;
    kube_begin(&fx, script, DC_LEN(script));
    assert_int_equal(dc_batch_start(fx.kube, requests, 2, on_done, &g, &g.batch, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_kube_stats(fx.kube, &stats);
    assert_int_equal(stats.running, 0);
    kube_end(&fx);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_answers_come_together),
        cmocka_unit_test(what_is_freed_says_nothing),
        cmocka_unit_test(one_that_cannot_start_stops_all),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
