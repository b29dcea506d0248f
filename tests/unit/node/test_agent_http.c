// SPDX-License-Identifier: Apache-2.0
/*
 * test_agent_http.c - the agent's metrics and health endpoints, during fills and when it hangs.
 */
#include "agent_fixture.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "lib/http_server.h"
#include "lib/image.h"
#include "lib/test.h"

#define IMAGE_BYTES (3u << 20)
#define PAGE_BYTES  (256u << 10)

static char *image;

struct page {
    int status;
    char text[PAGE_BYTES]; /* head and body */
};

static struct page page; /* the latest response, which is too large for the stack */

static const struct page *get(struct agent_fixture *f, const char *path)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)dc_agent_http_port(f->agent)),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    char request[128];
    size_t len = 0;
    ssize_t n;

    assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    int want = snprintf(request, sizeof request, "GET %s HTTP/1.1\r\nHost: x\r\n\r\n", path);
    assert_int_equal(send(fd, request, (size_t)want, 0), want);
    while ((n = recv(fd, page.text + len, sizeof page.text - 1 - len, 0)) > 0)
        len += (size_t)n;
    assert_int_equal(n, 0);
    close(fd);
    page.text[len] = '\0';
    page.status = (int)strtol(page.text + strlen("HTTP/1.1 "), NULL, 10);
    return &page;
}

/* Returns the value of a series, given with its labels, or -1 if it is missing. */
static double metric(struct agent_fixture *f, const char *series)
{
    const struct page *p = get(f, "/metrics");
    size_t len = strlen(series);

    assert_int_equal(p->status, 200);
    for (const char *at = p->text; (at = strstr(at, series)); at += len)
        if (at[-1] == '\n' && at[len] == ' ')
            return strtod(at + len, NULL);
    return -1;
}

static void expect(struct agent_fixture *f, const char *series, double want)
{
    double got = metric(f, series);

    if (got < want || got > want)
        fail_msg("%s is %g, expected %g, in\n%s", series, got, want, page.text);
}

static void soon(struct agent_fixture *f, const char *series, double least)
{
    for (uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S; metric(f, series) < least;) {
        if (dc_clock_ns() > until)
            fail_msg("%s does not become %g in\n%s", series, least, page.text);
        nanosleep(&(struct timespec){.tv_nsec = 5000000}, NULL);
    }
}

static void up(struct agent_fixture *f)
{
    agent_setup(f);
    f->http = "127.0.0.1:0";
}

static struct t_server *serve(struct t_reply *reply)
{
    reply->body = image;
    reply->len = IMAGE_BYTES;
    reply->etag = "\"1\"";
    return t_server_start(reply, 1);
}

TEST(metrics_count_a_completed_fill)
{
    struct t_reply reply = {0};
    struct t_server *web = serve(&reply);
    struct agent_fixture f;
    struct fill_request r;

    up(&f);
    agent_start(&f);
    expect(&f, "decant_build_info{version=\"" DECANT_VERSION "\"}", 1);
    expect(&f, "decant_node_fills_total{result=\"succeeded\",reason=\"OK\"}", 0);
    expect(&f, "decant_node_fills_max", 64);
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/disk.raw"));
    begin_fill(&f, &r);
    expect_end(&f, "fill-1", NULL);
    expect(&f, "decant_node_fills{phase=\"succeeded\"}", 1);
    expect(&f, "decant_node_fills_total{result=\"succeeded\",reason=\"OK\"}", 1);
    expect(&f, "decant_node_fill_seconds_count", 1);
    expect(&f, "decant_node_bytes_total{kind=\"pulled\"}", IMAGE_BYTES);
    expect(&f, "decant_node_bytes_total{kind=\"durable\"}", IMAGE_BYTES);
    expect(&f, "decant_node_bytes_total{kind=\"resumed\"}", 0);
    double zero =
        metric(&f, "decant_node_bytes_total{kind=\"zero\"}"); /* the image has holes */
    assert_true(zero > 0 && zero < IMAGE_BYTES);
    expect(&f, "decant_node_csi_call_seconds_count{method=\"NodeStageVolume\",code=\"OK\"}", 1);
    expect(&f, "decant_node_csi_call_seconds_count{method=\"NodeUnpublishVolume\",code=\"OK\"}",
           1);
    assert_true(metric(&f, "decant_node_io_engine{engine=\"io_uring\"}") +
                    metric(&f, "decant_node_io_engine{engine=\"threads\"}") ==
                1);
    assert_true(metric(&f, "process_open_fds") > 3);
    assert_true(metric(&f, "process_resident_memory_bytes") > 1 << 20);
    assert_int_equal(call_release(&f, "fill-1"), DC_OK);
    expect(&f, "decant_node_fills{phase=\"succeeded\"}", 0);
    expect(&f, "decant_node_fills_total{result=\"succeeded\",reason=\"OK\"}", 1);
    agent_teardown(&f);
    t_server_stop(web);
}

TEST(metrics_show_running_and_waiting_fills)
{
    struct t_reply reply = {.stall = true, .stall_after = 1 << 20};
    struct t_server *web = serve(&reply);
    struct agent_fixture f;
    struct fill_request r, second;
    struct dc_err err = {0};

    up(&f);
    f.fills_max = 1;
    agent_start(&f);
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/disk.raw"));
    begin_fill(&f, &r);
    soon(&f, "decant_node_bytes_total{kind=\"pulled\"}", 1 << 20);
    expect(&f, "decant_node_fills{phase=\"writing\"}", 1);
    expect(&f, "decant_node_fills_max", 1);
    expect(&f, "decant_node_waiting_fills", 0);
    fill_request(&second, "fill-2", 1, false, t_server_url(web, "/disk.raw"));
    second.volume.volume_handle = (char *)(uintptr_t) "vol-2";
    begin_fill(&f, &second);
    expect(&f, "decant_node_waiting_fills", 1);
    expect(&f, "decant_node_fills{phase=\"waiting\"}", 1);
    expect(&f, "decant_node_fills{phase=\"attaching\"}", 0);
    free_status(call_cancel(&f, "fill-2", 1, &err));
    free_status(call_cancel(&f, "fill-1", 1, &err));
    expect(&f, "decant_node_fills_total{result=\"cancelled\",reason=\"Cancelled\"}", 2);
    expect(&f, "decant_node_waiting_fills", 0);
    expect(&f, "decant_node_fill_seconds_count", 0); /* only successful fills are counted */
    agent_teardown(&f);
    t_server_stop(web);
}

TEST(metrics_count_failures)
{
    struct t_reply reply = {.status = 404};
    struct t_server *web = t_server_start(&reply, 1);
    struct agent_fixture f;
    struct fill_request r;

    up(&f);
    agent_start(&f);
    fill_request(&r, "fill-1", 1, false, t_server_url(web, "/"));
    begin_fill(&f, &r);
    expect_end(&f, "fill-1", "SourceNotFound");
    expect(&f, "decant_node_fills_total{result=\"failed\",reason=\"SourceNotFound\"}", 1);
    f.plugin.fail_stage = 1;
    fill_request(&r, "fill-2", 1, false, t_server_url(web, "/"));
    begin_fill(&f, &r);
    expect_end(&f, "fill-2", "Unsupported");
    expect(&f,
           "decant_node_csi_call_seconds_count{method=\"NodeStageVolume\","
           "code=\"INVALID_ARGUMENT\"}",
           1);
    expect(&f, "decant_node_fills{phase=\"failed\"}", 2);
    agent_teardown(&f);
    t_server_stop(web);
}

TEST(stopping_agent_is_healthy_but_not_ready)
{
    struct agent_fixture f;
    struct fill_request r;

    up(&f);
    f.stop_ms = 50;
    agent_start(&f);
    assert_int_equal(get(&f, "/readyz")->status, 200);
    assert_int_equal(get(&f, "/healthz")->status, 200);
    assert_int_equal(get(&f, "/")->status, 404);
    assert_non_null(strstr(get(&f, "/drivers")->text, ".sock\"]"));
    assert_non_null(strstr(get(&f, "/confinement")->text,
                           "{\"mode\": \"off\", \"missing\": \"process,user,"));
    f.plugin.hang_stage = true;
    fill_request(&r, "fill-1", 1, false, "http://127.0.0.1:1/");
    begin_fill(&f, &r);
    while (f.plugin.hanging == 0)
        nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
    assert_false(dc_agent_stop(f.agent));
    assert_int_equal(get(&f, "/readyz")->status, 503);
    assert_non_null(strstr(page.text, "\r\n\r\nthe agent is stopping\n"));
    assert_int_equal(get(&f, "/healthz")->status, 200);
    f.plugin.hang_stage = false;
    while (f.plugin.staged || f.plugin.stages == 0)
        nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
    f.agent->stop_ms = 10000;
    agent_teardown(&f);
}

/* --- Hangs --- */

struct jam {
    struct dc_loop_work work;
    _Atomic bool in, over;
};

static void jam_run(struct dc_loop_work *w)
{
    struct jam *jam = dc_container_of(w, struct jam, work);

    jam->in = true;
    while (!jam->over)
        nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
}

/* Polls until the page has this status, because a hang is only detected after a while. */
static int get_until(struct agent_fixture *f, const char *path, int status)
{
    uint64_t until = dc_clock_ns() + 60 * DC_NS_PER_S;

    while (get(f, path)->status != status && dc_clock_ns() < until)
        nanosleep(&(struct timespec){.tv_nsec = 20000000}, NULL);
    return page.status;
}

TEST(hanging_writer_thread_fails_the_health_check)
{
    struct jam jam = {.work.run = jam_run};
    struct agent_fixture f;

    up(&f);
    agent_start(&f);
    dc_loop_post(dc_loop_threads_next(f.agent->writers), &jam.work);
    while (!jam.in)
        nanosleep(&(struct timespec){.tv_nsec = 2000000}, NULL);
    assert_int_equal(get_until(&f, "/healthz", 503), 503);
    assert_non_null(strstr(page.text, "\r\n\r\n1 of 2 writer threads are not responding"));
    assert_int_equal(get(&f, "/readyz")->status, 200); /* another may answer in time */
    jam.over = true;
    assert_int_equal(get_until(&f, "/healthz", 200), 200);
    agent_teardown(&f);
}

TEST(locked_job_table_fails_the_health_check)
{
    struct agent_fixture f;

    up(&f);
    agent_start(&f);
    dc_monitor_lock(&f.agent->table->monitor);
    int health = get_until(&f, "/healthz", 503), metrics = get(&f, "/metrics")->status;
    dc_monitor_unlock(&f.agent->table->monitor);
    assert_int_equal(health, 503);
    assert_int_equal(metrics, 500);
    assert_non_null(strstr(page.text, "\r\n\r\nthe job table is not responding\n"));
    assert_int_equal(get(&f, "/healthz")->status, 200);
    agent_teardown(&f);
}

TEST(http_endpoint_is_optional_but_must_be_free)
{
    struct agent_fixture f;
    struct dc_agent *other = NULL;
    struct dc_err err = {0};
    char dir[128], http[32], endpoint[160];

    up(&f);
    agent_start(&f);
    snprintf(dir, sizeof dir, "%s/other", f.dir);
    snprintf(endpoint, sizeof endpoint, "unix://%s/other.sock", f.dir);
    snprintf(http, sizeof http, "127.0.0.1:%d", dc_agent_http_port(f.agent));
    struct dc_agent_config config = {.node_name = "node-1",
                                     .endpoint = endpoint,
                                     .kubelet_dir = f.kubelet,
                                     .state_dir = dir,
                                     .http_endpoint = http,
                                     .confinement_off = true};
    assert_int_equal(dc_agent_start(&config, &other, &err), -1);
    assert_int_equal(err.kind, DC_BUSY);
    assert_non_null(strstr(err.msg, http));
    config.http_endpoint = NULL;
    assert_int_equal(dc_agent_start(&config, &other, &(struct dc_err){0}), 0);
    assert_int_equal(dc_agent_http_port(other), 0);
    assert_true(dc_agent_stop(other));
    agent_teardown(&f);
}

static int setup(void **state)
{
    (void)state;
    image = t_image_new(IMAGE_BYTES, true);
    dc_rpc_init();
    return image ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    dc_rpc_exit();
    free(image);
    return 0;
}

int main(void)
{
    return t_run_tests(setup, teardown);
}
