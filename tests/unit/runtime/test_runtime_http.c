// SPDX-License-Identifier: Apache-2.0
/* test_runtime_http.c - what the controller tells of itself: while it starts, follows, hangs, ends. */
#include <arpa/inet.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "claims/controller.h"
#include "lib/test.h"
#include "runtime/process/http.h"
#include "runtime/process/runtime.h"
#include "unit/kube/kube_fixture.h"

#define PAGE_BYTES (256u << 10)
#define WATCHES    21 /* The number of kinds that the PVC controller watches. */

/* A server without any resources, so the watches retry forever. */
static const struct t_reply nothing[] = {{.status = 404, BODY("{}")}};

struct running {
    struct kube_fixture fx;
    struct dc_runtime_config config;
    struct dc_runtime *runtime;
    struct dc_controller claims; /* Requires no CRDs, because the server has none. */
    struct dc_controller_entry entries[2];
    struct dc_controllers *controllers;
    struct dc_claims_settings settings;
    struct dc_runtime_http *http;
};

static const struct dc_opt_list none;

static void begin_with(struct running *r, const struct t_reply *script, size_t n)
{
    struct dc_err err = {0};

    *r = (struct running){.config = {.ns = "s",
                                     .volumes_ns = "v",
                                     .tls_dir = "/nowhere",
                                     .lease_s = 15,
                                     .instance = "test-control-http"}};
    r->claims = dc_claims_controller;
    r->claims.n_kinds = 0;
    r->entries[0] = (struct dc_controller_entry){&r->claims, &r->settings};
    kube_begin(&r->fx, script, n);
    assert_int_equal(dc_runtime_new(&r->config, r->fx.loop, r->fx.kube, &r->runtime, &err), 0);
    assert_int_equal(dc_controllers_start(r->runtime, r->entries, &none, &r->controllers, &err),
                     0);
    assert_int_equal(
        dc_runtime_http_start("127.0.0.1:0", r->runtime, r->controllers, &r->http, &err), 0);
}

static void begin(struct running *r)
{
    begin_with(r, nothing, DC_LEN(nothing));
}

static void end(struct running *r)
{
    dc_runtime_http_stop(r->http);
    dc_controllers_stop(r->controllers);
    dc_runtime_free(r->runtime);
    kube_end(&r->fx);
}

#define EMPTY(version)                                                              \
    {                                                                               \
        BODY("{\"metadata\":{\"resourceVersion\":\"" version "\"},\"items\":[]}\n") \
    }

/* An HTTP client in its own thread. */
struct visit {
    int port, status;
    const char *path;
    char text[PAGE_BYTES];
    pthread_t thread;
    _Atomic unsigned done;
};

static struct visit visit; /* too large for a stack */

static void *visit_run(void *arg)
{
    struct visit *v = arg;
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)v->port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    char request[128];
    size_t len = 0;
    ssize_t n = 0;

    if (connect(fd, (struct sockaddr *)&to, sizeof to) == 0) {
        int want =
            snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: x\r\n\r\n", v->path);
        (void)send(fd, request, (size_t)want, 0);
        while ((n = recv(fd, v->text + len, sizeof v->text - 1 - len, 0)) > 0)
            len += (size_t)n;
    }
    (void)close(fd);
    v->text[len] = '\0';
    v->status = len > 9 ? (int)strtol(v->text + strlen("HTTP/1.1 "), NULL, 10) : 0;
    v->done = 1;
    return NULL;
}

static void set_out(struct running *r, const char *path)
{
    visit = (struct visit){.port = dc_runtime_http_port(r->http), .path = path};
    assert_int_equal(pthread_create(&visit.thread, NULL, visit_run, &visit), 0);
}

/* Returns the response's status. `turn` says whether the event loop runs meanwhile. */
static int get(struct running *r, const char *path, bool turning)
{
    uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;
    struct dc_err err = {0};

    set_out(r, path);
    while (turning && !visit.done && dc_clock_ns() < until)
        assert_int_equal(dc_loop_step(r->fx.loop, 5, &err), 0);
    assert_int_equal(pthread_join(visit.thread, NULL), 0);
    return visit.status;
}

static void await_metric(struct running *r, const char *text)
{
    const uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;

    while (get(r, "/metrics", true) != 200 || !strstr(visit.text, text))
        assert_true(dc_clock_ns() < until);
}

static void turn(struct running *r)
{
    struct dc_err err = {0};

    assert_int_equal(dc_loop_step(r->fx.loop, 0, &err), 0);
}

static void page_says(const char *text)
{
    if (!strstr(visit.text, text))
        fail_msg("no %s in\n%s", text, visit.text);
}

TEST(readyz_succeeds_once_all_caches_are_synced)
{
    struct running r;

    begin(&r);
    assert_int_equal(get(&r, "/healthz", true), 200);
    assert_int_equal(get(&r, "/readyz", true), 503);
    page_says("caches are synced");
    end(&r);

    static const struct t_reply empty[] = {EMPTY("20")};
    uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;
    begin_with(&r, empty, DC_LEN(empty));
    while (get(&r, "/readyz", true) != 200)
        assert_true(dc_clock_ns() < until);
    dc_runtime_resign(r.runtime);
    assert_int_equal(get(&r, "/readyz", true), 503);
    page_says("the controller is shutting down");
    assert_int_equal(get(&r, "/healthz", true), 200);
    end(&r);
}

TEST(metrics_are_current_when_they_are_scraped)
{
    struct running r;

    begin(&r);
    await_metric(&r, "resource=\"imports\",code=\"404\"} ");
    page_says("\ndecant_controller_leading 0\n");
    page_says("\ndecant_controller_claims{phase=\"New\"} 0\n");
    page_says("\ndecant_controller_queue_claims{state=\"ready\"} 0\n");
    page_says("\ndecant_controller_watch_connected{resource=\"imports\"} 0\n");
    end(&r);
}

/* The request does not wait for the loop, and fails after a second. */
TEST(healthz_fails_while_the_event_loop_hangs)
{
    struct running r;
    int status;

    begin(&r);
    assert_int_equal(get(&r, "/healthz", true), 200);
    for (uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;
         (status = get(&r, "/healthz", false)) == 200 && dc_clock_ns() < until;)
        nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);
    assert_int_equal(status, 503);
    page_says("has not responded");
    assert_true(dc_loop_busy_ms(r.fx.loop) >= 1000);
    assert_int_equal(get(&r, "/readyz", false), 503);
    page_says("has not responded");
    assert_int_equal(get(&r, "/metrics", false), 500);
    turn(&r);
    assert_int_equal(get(&r, "/healthz", true), 200); /* The loop runs again. */
    end(&r);
}

TEST(a_pending_request_does_not_delay_shutdown)
{
    uint64_t took = UINT64_MAX;

    /*
     * Any request gets a response within a second. A busy machine may take that long once, but
     * not each time.
     */
    for (int i = 0; i < 10 && took >= 800 * DC_NS_PER_MS; i++) {
        struct running r;

        begin(&r);
        set_out(&r, "/metrics");
        nanosleep(&(struct timespec){.tv_nsec = 50000000}, NULL);
        uint64_t begun = dc_clock_ns();
        end(&r);
        took = dc_clock_ns() - begun;
        assert_int_equal(pthread_join(visit.thread, NULL), 0);
    }
    assert_true(took < 800 * DC_NS_PER_MS);
}

TEST(an_address_that_is_in_use_is_an_error)
{
    struct dc_runtime_http *duplicate_pv = NULL;
    struct dc_err err = {0};
    struct running r;
    char at[32];

    begin(&r);
    (void)snprintf(at, sizeof at, "127.0.0.1:%d", dc_runtime_http_port(r.http));
    assert_int_equal(dc_runtime_http_start(at, r.runtime, r.controllers, &duplicate_pv, &err),
                     -1);
    assert_non_null(strstr(err.msg, at));
    dc_runtime_http_stop(NULL);
    end(&r);
}

/* The restarted controller then has no outdated state. */
TEST(a_restore_of_etcd_ends_the_process)
{
    struct t_reply script[3 * WATCHES];
    uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;
    struct dc_err err = {0};
    struct running r;

    for (size_t i = 0; i < DC_LEN(script); i++)
        script[i] =
            i < DC_LEN(script) - 1 ? (struct t_reply)EMPTY("20") : (struct t_reply)EMPTY("10");
    begin_with(&r, script, DC_LEN(script));
    while (dc_runtime_get_exit_error(r.runtime, &err) == 0 && dc_clock_ns() < until)
        assert_int_equal(dc_loop_step(r.fx.loop, 5, &err), 0);
    assert_int_equal(err.kind, DC_CHANGED);
    assert_non_null(strstr(err.msg, "restored from a backup"));
    assert_false(dc_runtime_is_leader(r.runtime));
    end(&r);
}
