// SPDX-License-Identifier: Apache-2.0
/*
 * test_agent_connections.c - an agent asks the controller before it connects. This program also
 * runs as the sandboxed child.
 */
#include "agent_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/test.h"
#include "net/connection_checks.h"
#include "node/tasks/tasks.h"
#include "rpc/rpc.h"
#include "sandbox/sandbox.h"

#define VERDICT(name) DECANT__V1ALPHA1__CONNECTION_VERDICT__CONNECTION_##name
#define FILLS         (&decant__v1alpha1__fills__descriptor)
#define REFUSAL       "a NetworkPolicy denies this"

static char image[1 << 20];

static void nap(void)
{
    nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
}

/* Plays the controller, which denies one port. */
struct controller {
    struct agent_fixture *f;
    struct dc_rpc_async *watch;
    pthread_t thread;
    Decant__V1alpha1__ConnectionQuestion *_Atomic questions[256];
    _Atomic size_t n_questions;
    _Atomic bool has_ended;
    unsigned denied_port;
};

static void on_question(void *arg, ProtobufCMessage *msg)
{
    struct controller *c = arg;

    if (c->n_questions == DC_LEN(c->questions))
        abort();
    c->questions[c->n_questions] = (void *)msg;
    c->n_questions++;
}

static void on_watch_end(void *arg, const struct dc_err *err)
{
    (void)err;
    ((struct controller *)arg)->has_ended = true;
}

static void *answer_questions(void *arg)
{
    struct controller *c = arg;

    for (size_t next = 1; !c->has_ended; nap()) {
        if (next >= c->n_questions)
            continue;
        const Decant__V1alpha1__ConnectionQuestion *q = c->questions[next++];
        Decant__V1alpha1__ConnectionAnswer answer = DECANT__V1ALPHA1__CONNECTION_ANSWER__INIT;
        ProtobufCMessage *reply = NULL;
        struct dc_err err = {0};

        answer.id = q->id;
        answer.message = (char[]){REFUSAL};
        answer.verdict = q->port == c->denied_port ||
                                 strcmp(q->policy_namespace, "team") != 0 ||
                                 strcmp(q->address, "127.0.0.1") != 0
                             ? VERDICT(DENIED)
                             : VERDICT(ALLOWED);
        (void)dc_rpc_call(c->f->client, FILLS, "AnswerConnection", &answer.base, 60000, &reply,
                          NULL, &err);
        protobuf_c_message_free_unpacked(reply, NULL);
    }
    return NULL;
}

static void start_controller(struct controller *c, struct agent_fixture *f,
                             const char *denied_url)
{
    const Decant__V1alpha1__WatchConnectionsRequest request =
        DECANT__V1ALPHA1__WATCH_CONNECTIONS_REQUEST__INIT;
    const struct dc_rpc_events events = {
        .message = on_question, .done = on_watch_end, .arg = c};
    struct dc_err err = {0};

    *c = (struct controller){
        .f = f, .denied_port = (unsigned)strtoul(strrchr(denied_url, ':') + 1, NULL, 10)};
    assert_int_equal(dc_rpc_async_start(f->client, FILLS, "WatchConnections", &request.base, 0,
                                        &events, &c->watch, &err),
                     0);
    while (c->n_questions == 0 && !c->has_ended)
        nap();
    assert_false(c->has_ended);
    assert_int_equal(pthread_create(&c->thread, NULL, answer_questions, c), 0);
}

static void stop_controller(struct controller *c)
{
    dc_rpc_async_cancel(c->watch);
    assert_int_equal(pthread_join(c->thread, NULL), 0);
    dc_rpc_async_free(c->watch);
    for (size_t i = 0; i < c->n_questions; i++)
        protobuf_c_message_free_unpacked(&c->questions[i]->base, NULL);
}

static void fill_from(struct resume_fixture *w, int64_t generation, const char *url,
                      const char *proxy, const char *reason)
{
    Decant__V1alpha1__Connection connection = DECANT__V1ALPHA1__CONNECTION__INIT;

    fill_request(&w->r, "fill-1", generation, false, url);
    w->r.volume.capacity_bytes = RESUME_CAPACITY;
    w->r.http.policy_namespace = (char[]){"team"};
    connection.http_proxy = (char *)(uintptr_t)proxy;
    w->r.source.connection = &connection;
    begin_fill(&w->f, &w->r);
    expect_end(&w->f, "fill-1", reason);
}

static void expect_denied_bucket_call(struct agent_fixture *f, const char *url)
{
    Decant__V1alpha1__LoadObjectRequest request = DECANT__V1ALPHA1__LOAD_OBJECT_REQUEST__INIT;
    ProtobufCMessage *reply = NULL;
    struct dc_err err = {0};
    struct fill_request r;

    fill_request(&r, "unused", 1, false, url);
    r.http.policy_namespace = (char[]){"team"};
    request.from = &r.source;
    assert_int_equal(
        dc_rpc_call(f->client, FILLS, "LoadObject", &request.base, 60000, &reply, NULL, &err),
        -1);
    assert_int_equal(err.kind, DC_NETWORK_DENIED);
    assert_non_null(strstr(err.msg, REFUSAL));
}

static void check_every_way_to_a_server(enum dc_sandboxing mode)
{
    const struct t_reply secret = {.body = image, .len = sizeof image};
    struct t_server *denied = t_server_start(&secret, 1);
    char url[128], other[160];
    struct resume_fixture w;
    struct controller c;

    (void)snprintf(url, sizeof url, "%s", t_server_url(denied, "/backups/disk.raw"));
    char location[160];

    (void)snprintf(location, sizeof location, "Location: %s\r\n", url);
    const struct t_reply redirect = {.status = 302, .headers = location};
    struct t_server *redirector = t_server_start(&redirect, 1);

    resume_setup(&w, image, sizeof image);
    resume_serve(&w);
    w.f.confinement = &mode;
    agent_start(&w.f);
    start_controller(&c, &w.f, url);

    fill_from(&w, 1, url, "", "NetworkPolicyDenied");
    fill_from(&w, 2, t_server_url(redirector, "/"), "", "NetworkPolicyDenied");
    assert_true(t_server_requests(redirector) > 0);
    (void)snprintf(other, sizeof other, "%s", t_server_url(w.web, ""));
    fill_from(&w, 3, url, other, "NetworkPolicyDenied");
    assert_int_equal(t_server_connections(w.web), 0);
    (void)snprintf(other, sizeof other, "nbd%s", strchr(url, ':'));
    fill_from(&w, 4, other, "", "NetworkPolicyDenied");
    (void)snprintf(other, sizeof other, "s3+%s", url);
    expect_denied_bucket_call(&w.f, other);
    assert_string_equal(c.questions[c.n_questions - 1]->bucket_url, other);
    assert_int_equal(t_server_connections(denied), 0);

    fill_from(&w, 5, w.url, "", NULL);
    assert_string_equal(c.questions[c.n_questions - 1]->bucket_url, "");
    stop_controller(&c);
    resume_teardown(&w);
    t_server_stop(redirector);
    t_server_stop(denied);
}

static void *answer_once(void *verdict)
{
    struct dc_connection_question question = {0};
    uint64_t id = 0;

    while (strcmp(question.ns, "outage") != 0)
        (void)dc_connection_await_question(&id, 100, &question);
    dc_connection_answer(id, *(enum dc_connection_verdict *)verdict, "");
    return NULL;
}

static void get_verdict(const struct dc_connection_question *question,
                        enum dc_connection_verdict verdict)
{
    struct dc_err err = {0};
    pthread_t thread;

    dc_connection_watch_begin();
    assert_int_equal(pthread_create(&thread, NULL, answer_once, &verdict), 0);
    assert_int_equal(dc_connection_check(question, &err), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    dc_connection_watch_end();
}

TEST(only_external_addresses_stay_allowed_without_an_answer)
{
    const struct dc_connection_question pod = {"outage", "", "10.1.0.5", 80},
                                        external = {"outage", "", "203.0.113.9", 80},
                                        unknown = {"outage", "", "203.0.113.10", 80};
    struct dc_err err = {0};

    get_verdict(&external, DC_CONNECTION_EXTERNAL);
    get_verdict(&pod, DC_CONNECTION_ALLOWED);
    for (const uint64_t end_ms = dc_clock_ms() + 60000; dc_connection_check(&pod, &err) == 0;) {
        assert_true(dc_clock_ms() < end_ms);
        nap();
    }
    assert_int_equal(err.kind, DC_REMOTE);
    dc_err_clear(&err);
    assert_int_equal(dc_connection_check(&external, &err), 0);
    assert_int_equal(dc_connection_check(&unknown, &err), -1);
    assert_int_equal(err.kind, DC_REMOTE);
}

TEST(a_sandboxed_job_reaches_no_denied_server)
{
    check_every_way_to_a_server(DC_SANDBOXING_AUTO);
}

TEST(nor_does_a_job_in_the_agents_process)
{
    check_every_way_to_a_server(DC_SANDBOXING_OFF);
}

/* --- An outage of the controller --- */

int main(int argc, char **argv)
{
    dc_sandboxed_main(argc, argv, dc_agent_tasks);
    memset(image, 0xa5, sizeof image);
    dc_rpc_init();
    const int failed = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return failed;
}
