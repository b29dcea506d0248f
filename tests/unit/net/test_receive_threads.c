// SPDX-License-Identifier: Apache-2.0
/* unit/net/test_receive_threads.c - responses whose bodies are received on other threads. */
#include <stdlib.h>
#include <string.h>

#include "base/system/memory.h"
#include "base/time/clock.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "net/receive_thread.h"

enum { THREADS = 3 };

static char file[32 * DC_MIB];

struct client {
    struct dc_memory_account account;
    uint64_t memory_limit;
    struct dc_loop *loop;
    struct dc_http *http;
    struct t_server *server;
};

struct fetch {
    struct dc_http_req *req;
    /* After this many bytes, unless it is 0, the body callback pauses, stops or cancels. */
    size_t pause_at, stop_at, cancel_at;
    char *destination; /* If set, it is offered as the place for the body. */
    size_t len, placed;
    bool is_paused, has_ended;
    struct dc_err err;
};

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct fetch *f = arg;

    assert_false(f->has_ended);
    assert_true(f->len + len <= sizeof file && memcmp(data, file + f->len, len) == 0);
    f->is_paused = f->pause_at > 0 && f->len >= f->pause_at;
    if (f->is_paused)
        return DC_HTTP_FULL;
    if (f->stop_at > 0 && f->len >= f->stop_at)
        return DC_HTTP_STOP;
    if (f->destination && data == f->destination + f->len)
        f->placed += len;
    f->len += len;
    if (f->cancel_at > 0 && f->len >= f->cancel_at) {
        f->has_ended = true;
        dc_http_cancel(f->req);
    }
    return DC_HTTP_TAKEN;
}

/* Offers pieces of an odd size, and none for the file's second MiB. */
static void *find_place(void *arg, size_t ahead, size_t *len)
{
    const struct fetch *f = arg;
    const size_t at = f->len + ahead;

    if (!f->destination || at >= sizeof file || at / DC_MIB == 1)
        return NULL;
    *len = DC_MIN(DC_MIN(*len, (size_t)50001), sizeof file - at);
    return f->destination + at;
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct fetch *f = arg;

    (void)status;
    assert_false(f->has_ended);
    f->err = *err;
    f->has_ended = true;
}

static bool may_use_memory(struct dc_memory_account *account, uint64_t bytes)
{
    return bytes <= dc_container_of(account, struct client, account)->memory_limit;
}

static int fill_file(void **state)
{
    (void)state;
    for (uint32_t at = 0; at < sizeof file; at += sizeof at)
        memcpy(file + at, &at, sizeof at);
    return 0;
}

static int open_client(void **state)
{
    struct client *c = calloc(1, sizeof *c);
    struct dc_err err = {0};

    assert_non_null(c);
    c->account.may_use = may_use_memory;
    c->memory_limit = UINT64_MAX;
    assert_int_equal(dc_loop_new(&c->loop, &err), 0);
    assert_int_equal(dc_http_new(c->loop, &c->http, &err), 0);
    dc_http_allow_threads(c->http, THREADS, &c->account);
    *state = c;
    return 0;
}

static int close_client(void **state)
{
    struct client *c = *state;

    dc_http_free(c->http);
    assert_int_equal(c->account.used, 0);
    dc_loop_free(c->loop);
    t_server_stop(c->server);
    free(c);
    return 0;
}

static uint64_t count_threads(const struct client *c)
{
    return c->account.used / RECEIVE_THREAD_BYTES;
}

/* Returns false if the condition has not become true within the time. */
static bool run_until(struct client *c, const bool *condition, uint64_t timeout_ms)
{
    const uint64_t end = dc_clock_ms() + timeout_ms;

    while (!*condition && dc_clock_ms() < end)
        assert_int_equal(dc_loop_step(c->loop, 100, &(struct dc_err){0}), 0);
    return *condition;
}

/* Pauses once at the start, because curl may otherwise read many MiB in its first call. */
static void start_fetch(struct client *c, struct fetch *f)
{
    const struct dc_http_events events = {
        .body = on_body, .place = find_place, .done = on_done, .arg = f};
    const struct dc_http_spec spec = {
        .url = t_server_url(c->server, "/file"), .large_body = true, .stall_timeout_s = 2};
    const size_t pause_at = f->pause_at;

    f->pause_at = 1;
    assert_int_equal(dc_http_start(c->http, &spec, &events, &f->req, &f->err), 0);
    assert_true(run_until(c, &f->is_paused, 60000));
    f->pause_at = pause_at;
    f->is_paused = false;
    dc_http_resume(f->req);
}

static void await_end(struct client *c, const struct fetch *f)
{
    assert_true(run_until(c, &f->has_ended, 60000));
}

static void await_whole_file(struct client *c, const struct fetch *f)
{
    await_end(c, f);
    assert_int_equal(f->err.kind, DC_OK);
    assert_int_equal(f->len, sizeof file);
}

static void fetch_whole_file(struct client *c)
{
    struct fetch f = {0};

    start_fetch(c, &f);
    await_whole_file(c, &f);
}

static const struct t_reply whole_file = {.body = file, .len = sizeof file};

TEST_WITH(a_body_arrives_whole_however_its_end_is_marked, open_client, close_client)
{
    static const struct t_reply replies[] = {
        {.body = file, .len = sizeof file},
        {.body = file, .len = sizeof file, .chunked = true},
        {.body = file, .len = sizeof file, .no_length = true},
    };
    struct client *c = *state;

    c->server = t_server_start(replies, DC_LEN(replies));
    for (size_t i = 0; i < DC_LEN(replies); i++)
        fetch_whole_file(c);
    assert_int_equal(count_threads(c), 1);
    assert_int_equal(t_server_connections(c->server), 1);
}

TEST_WITH(a_small_body_needs_no_thread, open_client, close_client)
{
    static const struct t_reply reply = {.body = file, .len = 200000, .fragment = 10000};
    struct client *c = *state;
    struct fetch f = {0};

    c->server = t_server_start(&reply, 1);
    start_fetch(c, &f);
    await_end(c, &f);
    assert_int_equal(f.len, reply.len);
    assert_int_equal(count_threads(c), 0);
}

/* Returns the number of threads that twice as many requests as THREADS have used at once. */
static uint64_t fetch_many_files(struct client *c)
{
    struct fetch fetches[2 * THREADS];

    for (size_t i = 0; i < DC_LEN(fetches); i++) {
        fetches[i] = (struct fetch){.pause_at = sizeof file / 2};
        start_fetch(c, &fetches[i]);
    }
    for (size_t i = 0; i < DC_LEN(fetches); i++)
        assert_true(run_until(c, &fetches[i].is_paused, 60000));
    for (size_t i = 0; i < DC_LEN(fetches); i++) {
        fetches[i].pause_at = 0;
        dc_http_resume(fetches[i].req);
    }
    for (size_t i = 0; i < DC_LEN(fetches); i++)
        await_whole_file(c, &fetches[i]);
    return count_threads(c);
}

TEST_WITH(the_loop_receives_when_all_threads_are_busy, open_client, close_client)
{
    struct client *c = *state;

    c->server = t_server_start(&whole_file, 1);
    assert_int_equal(fetch_many_files(c), THREADS);
}

TEST_WITH(the_loop_receives_when_memory_is_refused, open_client, close_client)
{
    struct client *c = *state;

    c->server = t_server_start(&whole_file, 1);
    c->memory_limit = RECEIVE_THREAD_BYTES;
    assert_int_equal(fetch_many_files(c), 1);
}

TEST_WITH(a_pause_reaches_the_server_and_is_no_stall, open_client, close_client)
{
    struct client *c = *state;
    struct fetch f = {.pause_at = 4 * DC_MIB};

    c->server = t_server_start(&whole_file, 1);
    start_fetch(c, &f);
    assert_true(run_until(c, &f.is_paused, 60000));
    assert_false(run_until(c, &f.has_ended, 3000));
    assert_int_equal(count_threads(c), 1);
    assert_true(t_server_sent(c->server) < sizeof file);
    f.pause_at = 0;
    dc_http_resume(f.req);
    await_whole_file(c, &f);
}

TEST_WITH(a_cut_or_stalled_body_is_delivered_and_then_fails, open_client, close_client)
{
    enum { SENT = 5000001 };
    static const struct t_reply replies[] = {
        {.body = file, .len = sizeof file, .cut = true, .cut_after = SENT},
        {.body = file, .len = sizeof file, .stall = true, .stall_after = SENT},
    };
    struct client *c = *state;

    c->server = t_server_start(replies, DC_LEN(replies));
    for (size_t i = 0; i < DC_LEN(replies); i++) {
        struct fetch f = {0};

        start_fetch(c, &f);
        await_end(c, &f);
        assert_int_equal(f.err.kind, replies[i].stall ? DC_TIMEOUT : DC_REMOTE);
        assert_int_equal(f.len, SENT);
    }
    assert_int_equal(count_threads(c), 1);
}

TEST_WITH(a_request_that_ends_early_frees_its_thread, open_client, close_client)
{
    struct client *c = *state;
    struct fetch stopped = {.stop_at = 4 * DC_MIB}, cancelled = {.cancel_at = 4 * DC_MIB},
                 paused = {.pause_at = 4 * DC_MIB};

    c->server = t_server_start(&whole_file, 1);
    start_fetch(c, &stopped);
    await_end(c, &stopped);
    assert_int_equal(stopped.err.kind, DC_OK);

    start_fetch(c, &cancelled);
    await_end(c, &cancelled);

    start_fetch(c, &paused);
    assert_true(run_until(c, &paused.is_paused, 60000));
    paused.has_ended = true;
    dc_http_cancel(paused.req);

    fetch_whole_file(c);
    assert_int_equal(count_threads(c), 1);
}

TEST_WITH(the_pool_can_be_freed_while_a_thread_receives, open_client, close_client)
{
    struct client *c = *state;
    struct fetch f = {.pause_at = 4 * DC_MIB};

    c->server = t_server_start(&whole_file, 1);
    start_fetch(c, &f);
    assert_true(run_until(c, &f.is_paused, 60000));
    assert_int_equal(count_threads(c), 1);
    dc_http_free(c->http);
    c->http = NULL;
    assert_false(f.has_ended);
}

TEST_WITH(a_thread_receives_into_the_offered_places, open_client, close_client)
{
    static char destination[sizeof file];
    struct client *c = *state;
    struct fetch f = {.destination = destination};

    c->server = t_server_start(&whole_file, 1);
    start_fetch(c, &f);
    await_whole_file(c, &f);
    assert_in_range(f.placed, sizeof file / 2, sizeof file - DC_MIB / 2);
}

TEST_WITH(threads_share_the_rate_limit, open_client, close_client)
{
    struct client *c = *state;
    const uint64_t started_ms = dc_clock_ms();

    c->server = t_server_start(&whole_file, 1);
    dc_http_set_rate_limit(c->http, 3 * sizeof file);
    assert_int_equal(fetch_many_files(c), THREADS);
    assert_true(dc_clock_ms() - started_ms >= 1500);
}

int main(void)
{
    return t_run_tests(fill_file, NULL);
}
