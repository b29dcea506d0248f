// SPDX-License-Identifier: Apache-2.0
/* A scraper is admitted only if both reviews say so. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "runtime/process/scraper_access.h"
#include "unit/kube/kube_fixture.h"

#define STATUS(fields)                                   \
    {                                                    \
        .status = 201, BODY("{\"status\":{" fields "}}") \
    }
#define ANN \
    STATUS("\"authenticated\":true,\"user\":{\"username\":\"ann\",\"groups\":[\"ops\"]}")

struct scrape {
    struct kube_fixture fx;
    struct dc_scraper_access *access;
    const char *token;
    pthread_t thread;
    _Atomic int status;
};

static void begin(struct scrape *s, const struct t_reply *script, size_t n)
{
    kube_begin(&s->fx, script, n);
    s->access = dc_scraper_access_new(s->fx.loop, s->fx.kube);
}

static void end(struct scrape *s)
{
    dc_scraper_access_cancel(s->access);
    dc_scraper_access_free(s->access);
    kube_end(&s->fx);
}

static void *run_server_thread(void *arg)
{
    struct scrape *s = arg;
    dc_autobuf struct dc_buf body = DC_BUF(1000);

    s->status = dc_authorize_scraper(s->access, s->token, "10.0.0.1", &body);
    return NULL;
}

static void start_request(struct scrape *s, const char *token)
{
    s->token = token;
    s->status = 0;
    assert_int_equal(pthread_create(&s->thread, NULL, run_server_thread, s), 0);
}

static void step_loop(struct scrape *s)
{
    struct dc_err err = {0};

    assert_int_equal(dc_loop_step(s->fx.loop, 5, &err), 0);
}

static int authorize(struct scrape *s, const char *token)
{
    start_request(s, token);
    while (s->status == 0)
        step_loop(s);
    assert_int_equal(pthread_join(s->thread, NULL), 0);
    return s->status;
}

TEST(only_two_positive_reviews_admit_a_token)
{
    static const struct {
        const char *token;
        int status;
        size_t n;
        struct t_reply script[2];
    } rows[] = {
        {"t", 200, 2, {ANN, STATUS("\"allowed\":true")}},
        {"t", 403, 2, {ANN, STATUS("\"allowed\":false")}},
        {"t", 403, 2, {ANN, STATUS("\"evaluationError\":\"no webhook\"")}},
        {"t", 503, 2, {ANN, {.status = 500, BODY("{\"status\":{\"allowed\":true}}")}}},
        {"t", 401, 1, {STATUS("\"error\":\"expired\"")}},
        {"t", 503, 1, {{.status = 403, BODY("{}")}}},
        {NULL, 401, 0, {ANN}},
        {"", 401, 0, {ANN}},
        {"\xff", 401, 0, {ANN}},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct scrape s;

        begin(&s, rows[i].script, DC_MAX(rows[i].n, (size_t)1));
        assert_int_equal(authorize(&s, rows[i].token), rows[i].status);
        assert_int_equal(authorize(&s, rows[i].token), rows[i].status);
        assert_int_equal(t_server_requests(s.fx.server), rows[i].n);
        end(&s);
    }
}

/* The scripted server records a request's body in front of the next request's headers. */
TEST(each_token_is_reviewed_for_the_metrics_url)
{
    static const struct t_reply script[] = {ANN, STATUS("\"allowed\":true"), STATUS("")};
    struct scrape s;

    begin(&s, script, DC_LEN(script));
    assert_int_equal(authorize(&s, "first"), 200);
    assert_int_equal(authorize(&s, "second"), 401);
    assert_non_null(strstr(t_server_request(s.fx.server, 1), "\"token\":\"first\""));
    const char *review = t_server_request(s.fx.server, 2);
    assert_non_null(
        strstr(review, "\"nonResourceAttributes\":{\"path\":\"/metrics\",\"verb\":\"get\"}"));
    assert_non_null(strstr(review, "\"user\":\"ann\""));
    assert_non_null(strstr(review, "\"groups\":[\"ops\"]"));
    end(&s);
}

TEST(shutdown_refuses_a_token_that_is_being_reviewed)
{
    static const struct t_reply script[] = {{.stall = true, BODY("{}")}};
    struct scrape s;

    begin(&s, script, DC_LEN(script));
    start_request(&s, "t");
    while (t_server_requests(s.fx.server) == 0 && s.status == 0)
        step_loop(&s);
    dc_scraper_access_cancel(s.access);
    assert_int_equal(pthread_join(s.thread, NULL), 0);
    assert_int_equal(s.status, 503);
    end(&s);
}
