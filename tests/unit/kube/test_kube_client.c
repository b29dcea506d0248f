// SPDX-License-Identifier: Apache-2.0
/* Requests to a scripted server: retries, and when callbacks run. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "kube/client.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "unit/kube/kube_fixture.h"

static struct kube_fixture fx;

static const struct dc_kube_request get = {
    .verb = DC_KUBE_GET, .ref = {DC_KUBE_PVC, "n", "c", NULL}, .timeout_ms = 2000};

struct got {
    unsigned n;
    enum dc_kube_answer answer;
    int status;
    char uid[32];
    size_t n_managers;
    struct dc_err err;
};

static void done(void *arg, const struct dc_kube_reply *reply)
{
    struct got *g = arg;

    g->n++;
    g->answer = reply->answer;
    g->status = reply->status;
    g->err = reply->err;
    g->n_managers = json_array_size(dc_json_at(reply->body, "metadata.managedFields"));
    (void)snprintf(g->uid, sizeof g->uid, "%s",
                   dc_json_text_or_empty(reply->body, "metadata.uid"));
    assert_int_equal(reply->answer == DC_KUBE_DONE, reply->err.kind == DC_OK);
}

static struct got ask(const struct dc_kube_request *request)
{
    struct got g = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_kube_start(fx.kube, request, done, &g, NULL, &err), 0);
    assert_int_equal(g.n, 0); /* The callback never runs synchronously. */
    assert_true(kube_reaches(&fx, &g.n, 1, 60000));
    return g;
}

TEST(responses_are_classified_by_their_status)
{
    static const struct t_reply script[] = {{BODY("{\"metadata\":{\"uid\":\"u\"}}")}};

    kube_begin(&fx, script, DC_LEN(script));
    struct got g = ask(&get);
    assert_int_equal(g.answer, DC_KUBE_DONE);
    assert_int_equal(g.status, 200);
    assert_string_equal(g.uid, "u");
    const char *head = t_server_request(fx.server, 0);
    assert_non_null(strstr(head, "GET /api/v1/namespaces/n/persistentvolumeclaims/c HTTP"));
    assert_non_null(strstr(head, "User-Agent: test/"));
    assert_non_null(strstr(head, "Accept: application/json\r\n"));
    kube_end(&fx);
}

TEST(keeps_managed_fields_only_for_some_reads)
{
    static const struct t_reply script[] = {{BODY("{\"metadata\":{\"managedFields\":[{}]}}")}};
    static const struct {
        struct dc_kube_request request;
        size_t n_managers;
    } rows[] = {
        {{.ref = {DC_KUBE_PVC, "n", "c", NULL}}, 0},
        {{.ref = {DC_KUBE_PVC, "n", "c", NULL}, .metadata_only = true}, 1},
        {{.ref = {DC_KUBE_STATEFULSET, "n", "c", NULL}}, 1},
        {{.ref = {DC_KUBE_DEPLOYMENT, "n", "c", NULL}}, 1},
        {{.ref = {DC_KUBE_VIRTUALMACHINE, "n", "c", NULL}}, 1},
        {{.verb = DC_KUBE_LIST, .ref = {DC_KUBE_DEPLOYMENT, "n", NULL, NULL}}, 0},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        kube_begin(&fx, script, DC_LEN(script));
        assert_int_equal(ask(&rows[i].request).n_managers, rows[i].n_managers);
        kube_end(&fx);
    }
}

TEST(a_freeze_request_accepts_any_content_type)
{
    static const struct t_reply script[] = {{BODY("")}};
    dc_autojson json_t *body = json_object();
    const struct dc_kube_request freeze = {.verb = DC_KUBE_REPLACE,
                                           .ref = {DC_KUBE_RUNNINGMACHINE, "n", "vm", "freeze"},
                                           .body = body};

    kube_begin(&fx, script, DC_LEN(script));
    assert_int_equal(ask(&freeze).answer, DC_KUBE_DONE);
    assert_non_null(
        strstr(t_server_request(fx.server, 0), "Accept: application/json, */*\r\n"));
    kube_end(&fx);
}

TEST(a_refusal_in_plain_text_is_quoted)
{
    static const struct t_reply script[] = {{.status = 406, BODY("\nnot this\n\n\377type \n")}};

    kube_begin(&fx, script, DC_LEN(script));
    const struct got g = ask(&get);
    assert_int_equal(g.answer, DC_KUBE_INVALID);
    assert_non_null(strstr(g.err.msg, ": not this type (406)"));
    kube_end(&fx);
}

TEST(a_request_is_retried_when_the_server_asks_for_it)
{
    static const struct t_reply script[] = {
        {.status = 429}, {.status = 429, BODY("{}")}, {BODY("{\"metadata\":{\"uid\":\"u\"}}")}};
    struct dc_kube_stats stats;

    kube_begin(&fx, script, DC_LEN(script));
    struct got g = ask(&get);
    assert_int_equal(g.answer, DC_KUBE_DONE);
    assert_string_equal(g.uid, "u");
    dc_kube_stats(fx.kube, &stats);
    assert_int_equal(stats.retries, 2);
    assert_int_equal(stats.calls, 1);
    assert_int_equal(stats.running, 0);
    kube_end(&fx);
}

TEST(a_refused_eviction_is_left_to_the_caller)
{
    static const struct t_reply script[] = {{.status = 429}, {BODY("{}")}};
    dc_autojson json_t *body = json_object();
    const struct dc_kube_request eviction = {
        .verb = DC_KUBE_CREATE, .ref = {DC_KUBE_POD, "n", "p", "eviction"}, .body = body};

    kube_begin(&fx, script, DC_LEN(script));
    assert_int_equal(ask(&eviction).answer, DC_KUBE_CONFLICT);
    assert_non_null(
        strstr(t_server_request(fx.server, 0), "POST /api/v1/namespaces/n/pods/p/eviction"));
    kube_end(&fx);
}

struct told {
    unsigned n;
    int status[4];
    bool same; /* The verb, resource and location match the request. */
};

static void on_told(void *arg, const struct dc_kube_exchange *x)
{
    struct told *t = arg;

    assert_true(t->n < DC_LEN(t->status));
    t->status[t->n++] = x->status;
    t->same = strcmp(x->verb, "get") == 0 && x->ref->kind == DC_KUBE_PVC &&
              strcmp(x->ref->name, "c") == 0 && x->duration_ns > 0;
}

/* That includes an attempt without a response. */
TEST(every_attempt_is_reported_to_the_observer)
{
    static const struct t_reply script[] = {{.status = 429},
                                            {BODY("{}")},
                                            {BODY("{  }"), .cut = true, .cut_after = 2},
                                            {BODY("{}")}};
    struct told t = {0};

    kube_begin(&fx, script, DC_LEN(script));
    dc_kube_on_exchange(fx.kube, on_told, &t);
    (void)ask(&get);
    assert_int_equal(t.n, 2);
    assert_int_equal(t.status[0], 429);
    assert_int_equal(t.status[1], 200);
    assert_true(t.same);
    (void)ask(&get);
    assert_int_equal(t.n, 3);
    assert_int_equal(t.status[2], 0);
    dc_kube_on_exchange(fx.kube, NULL, NULL);
    (void)ask(&get);
    assert_int_equal(t.n, 3);
    kube_end(&fx);
}

TEST(retries_end_at_the_deadline)
{
    static const struct t_reply script[] = {{.status = 429}};
    struct dc_kube_request request = get;

    kube_begin(&fx, script, DC_LEN(script));
    request.timeout_ms = 2000; /* Enough for one response on a busy machine. */
    uint64_t begun = dc_clock_ns();
    struct got g = ask(&request);
    assert_true(dc_clock_ns() - begun < 20 * DC_NS_PER_S);
    assert_int_equal(g.answer, DC_KUBE_UNKNOWN);
    assert_int_equal(g.status, 429);
    assert_int_equal(g.err.kind, DC_UNAVAILABLE);
    kube_end(&fx);
}

TEST(an_invalid_response_has_an_unknown_result)
{
    static const struct row {
        struct t_reply reply;
        int status;
        enum dc_err_kind kind;
        const char *text;
    } rows[] = {
        {{BODY("{\"metadata\":")},
         200,
         DC_UNAVAILABLE,
         "get persistentvolumeclaims: not valid JSON"},
        {{.silent = true}, 0, DC_UNAVAILABLE, "get persistentvolumeclaims: "},
        {{BODY("{}"), .more_length = 5}, 200, DC_UNAVAILABLE, "get persistentvolumeclaims: "},
        {{BODY("{}"), .stall = true}, 200, DC_TIMEOUT, "get persistentvolumeclaims: "},
        {{.status = 503, BODY("<html>")}, 503, DC_UNAVAILABLE, "(503)"},
        {{.status = 500, BODY("{\"message\":\"etcd\"}")}, 500, DC_UNAVAILABLE, "etcd (500)"},
    };
    struct dc_kube_request request = get;

    request.timeout_ms = 200;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        kube_begin(&fx, &rows[i].reply, 1);
        struct got g = ask(&request);
        assert_int_equal(g.answer, DC_KUBE_UNKNOWN);
        assert_int_equal(g.err.kind, rows[i].kind);
        if (!strstr(g.err.msg, rows[i].text))
            fail_msg("row %zu: got \"%s\"", i, g.err.msg);
        /* A write may have succeeded, so it is not repeated. */
        assert_int_equal(t_server_requests(fx.server), 1);
        kube_end(&fx);
    }
}

TEST(a_refused_connection_has_an_unknown_result)
{
    static const struct t_reply script[] = {{BODY("{}")}};

    kube_begin(&fx, script, 1);
    free(fx.config.server);
    fx.config.server = strdup("http://127.0.0.1:1");
    struct got g = ask(&get);
    assert_int_equal(g.answer, DC_KUBE_UNKNOWN);
    assert_int_equal(g.status, 0);
    kube_end(&fx);
}

static void put_token(const char *path, const char *text)
{
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    (void)fputs(text, f);
    (void)fclose(f);
}

TEST(a_rotated_token_is_used)
{
    static const struct t_reply script[] = {{.status = 401}, {BODY("{}")}, {.status = 401}};
    char path[] = "/tmp/decant-client.XXXXXX";
    struct got g = {0};
    struct dc_err err = {0};

    assert_int_equal(close(mkstemp(path)), 0);
    put_token(path, "first");
    kube_begin(&fx, script, DC_LEN(script));
    dc_kube_free(fx.kube);
    fx.config.token_file = strdup(path);
    assert_int_equal(dc_kube_new(fx.loop, &fx.config, "test", &fx.kube, &err), 0);

    assert_int_equal(dc_kube_start(fx.kube, &get, done, &g, NULL, &err), 0);
    put_token(path, "second");
    assert_true(kube_reaches(&fx, &g.n, 1, 60000));
    assert_int_equal(g.answer, DC_KUBE_DONE);
    assert_non_null(strstr(t_server_request(fx.server, 0), "Authorization: Bearer first\r\n"));
    assert_non_null(strstr(t_server_request(fx.server, 1), "Authorization: Bearer second\r\n"));

    g = ask(&get); /* A permanent rejection is retried only once. */
    assert_int_equal(g.answer, DC_KUBE_DENIED);
    assert_int_equal(t_server_requests(fx.server), 4);
    assert_int_equal(unlink(path), 0);
    kube_end(&fx);
}

TEST(a_missing_token_file_fails_requests_but_not_the_client)
{
    static const struct t_reply script[] = {{BODY("{}")}};
    struct dc_err err = {0};

    kube_begin(&fx, script, 1);
    dc_kube_free(fx.kube);
    fx.config.token_file = strdup("/nonexistent/token");
    assert_int_equal(dc_kube_new(fx.loop, &fx.config, "test", &fx.kube, &err), 0);
    struct got g = ask(&get);
    assert_int_equal(g.answer, DC_KUBE_UNKNOWN);
    assert_non_null(strstr(g.err.msg, "/nonexistent/token"));
    assert_int_equal(t_server_requests(fx.server), 0);
    kube_end(&fx);
}

TEST(a_cancelled_request_gets_no_callback)
{
    static const struct t_reply script[] = {{BODY("{}"), .stall = true}};
    struct dc_kube_call *call = NULL;
    struct got g = {0}, waiting = {0};
    struct dc_kube_stats stats;
    struct dc_err err = {0};

    kube_begin(&fx, script, 1);
    assert_int_equal(dc_kube_start(fx.kube, &get, done, &g, &call, &err), 0);
    assert_int_equal(dc_kube_start(fx.kube, &get, done, &waiting, NULL, &err), 0);
    assert_false(kube_reaches(&fx, &g.n, 1, 20));
    dc_kube_cancel(call);
    dc_kube_cancel(NULL);
    dc_kube_stats(fx.kube, &stats);
    assert_int_equal(stats.running, 1);
    kube_end(&fx); /* One request is still in flight. */
    assert_int_equal(g.n + waiting.n, 0);
}

/* Whether the server gets exactly this many requests, and then none for a while. */
static bool come(size_t want)
{
    const unsigned none = 0;

    for (int i = 0; i < 60000 && t_server_requests(fx.server) < want; i++)
        (void)kube_reaches(&fx, &none, 1, 10);
    (void)kube_reaches(&fx, &none, 1, 30);
    return t_server_requests(fx.server) == want;
}

TEST(requests_beyond_the_limit_wait_for_a_free_slot)
{
    static const struct t_reply script[] = {{BODY("{}"), .stall = true}};
    static const struct dc_kube_request lease = {.verb = DC_KUBE_GET,
                                                 .ref = {DC_KUBE_LEASE, "n", "leader", NULL}};
    struct dc_kube_request patient = get;
    struct dc_kube_call *calls[150];
    struct dc_err err = {0};
    struct got g = {0};

    patient.timeout_ms = 60000;
    kube_begin(&fx, script, 1);
    for (size_t i = 0; i < 150; i++)
        assert_int_equal(dc_kube_start(fx.kube, &patient, done, &g, &calls[i], &err), 0);
    assert_true(come(40));
    assert_int_equal(dc_kube_start(fx.kube, &lease, done, &g, NULL, &err), 0);
    assert_true(come(41));
    dc_kube_cancel(calls[120]); /* A queued request frees no slot. */
    dc_kube_cancel(calls[149]); /* the last one                     */
    dc_kube_cancel(calls[7]);
    dc_kube_cancel(calls[8]);
    dc_kube_cancel(calls[9]);
    assert_true(come(43)); /* one of the three was beside the forty */
    kube_end(&fx);         /* Some requests are still queued. */
    assert_int_equal(g.n, 0);
}
