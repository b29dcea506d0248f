// SPDX-License-Identifier: Apache-2.0
/*
 * Connecting to the API server under another name, and through a proxy, which the scripted
 * server imitates.
 */
#include <linux/filter.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/text/buf.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "net/http.h"
#include "unit/kube/kube_fixture.h"

static struct kube_fixture fx;
static char url[256], host[256]; /* of the last request */

int __real_dc_http_start(struct dc_http *http, const struct dc_http_spec *spec,
                         const struct dc_http_events *events, struct dc_http_req **ret,
                         struct dc_err *err);
int __wrap_dc_http_start(struct dc_http *http, const struct dc_http_spec *spec,
                         const struct dc_http_events *events, struct dc_http_req **ret,
                         struct dc_err *err);

int __wrap_dc_http_start(struct dc_http *http, const struct dc_http_spec *spec,
                         const struct dc_http_events *events, struct dc_http_req **ret,
                         struct dc_err *err)
{
    (void)snprintf(url, sizeof url, "%s", spec->url);
    for (const char *const *line = spec->headers; *line; line++)
        if (strncmp(*line, "Host:", strlen("Host:")) == 0)
            (void)snprintf(host, sizeof host, "%s", *line);
    struct dc_http_spec faster = *spec;

    faster.dead_peer_s /= 10;
    return __real_dc_http_start(http, &faster, events, ret, err);
}

static int set_up(void **state)
{
    static const struct t_reply script[] = {{.status = 403}};

    (void)state;
    kube_begin(&fx, script, 1);
    return clearenv();
}

static int tear_down(void **state)
{
    (void)state;
    kube_end(&fx);
    return 0;
}

static void count_answer(void *arg, const struct dc_kube_reply *reply)
{
    (void)reply;
    ++*(unsigned *)arg;
}

/* Takes ownership of `config`. */
static void assert_asks(struct dc_kube_config config, const char *first_line)
{
    const struct dc_kube_request request = {.verb = DC_KUBE_GET,
                                            .ref = {DC_KUBE_NODE, NULL, "n", NULL}};
    struct dc_err err = {0};
    struct dc_kube *kube;
    unsigned answers = 0;

    assert_int_equal(dc_kube_new(fx.loop, &config, "test", &kube, &err), 0);
    assert_int_equal(dc_kube_start(kube, &request, count_answer, &answers, NULL, &err), 0);
    assert_true(kube_reaches(&fx, &answers, 1, 60000));
    assert_int_equal(t_server_requests(fx.server), 1);
    assert_memory_equal(t_server_request(fx.server, 0), first_line, strlen(first_line));
    dc_kube_free(kube);
    dc_kube_config_done(&config);
}

TEST_WITH(the_tls_server_name_affects_only_tls, set_up, tear_down)
{
    assert_int_equal(setenv("no_proxy", "*", 1), 0);
    assert_asks((struct dc_kube_config){.server = strdup("https://127.0.0.1:1/k8s"),
                                        .server_name = strdup("kube.invalid"),
                                        .proxy = strdup(fx.config.server)},
                "CONNECT 127.0.0.1:1 ");
    assert_string_equal(url, "https://kube.invalid/k8s/api/v1/nodes/n");
    assert_string_equal(host, "Host: 127.0.0.1:1");
}

TEST_WITH(the_proxy_of_the_environment_is_used, set_up, tear_down)
{
    assert_int_equal(setenv("HTTPS_PROXY", fx.config.server, 1), 0);
    assert_asks((struct dc_kube_config){.server = strdup("https://kube.invalid"),
                                        .use_proxy_env = true},
                "CONNECT kube.invalid:443 ");
}

TEST_WITH(loopback_addresses_bypass_the_proxy, set_up, tear_down)
{
    assert_int_equal(setenv("http_proxy", fx.config.server, 1), 0);
    assert_asks(
        (struct dc_kube_config){.server = strdup(fx.config.server), .use_proxy_env = true},
        "GET /api/");
}

/* The server's end drops all packets, like a machine that has lost power. */
TEST_WITH(gives_up_a_dead_connection, set_up, tear_down)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET, .ref = {DC_KUBE_NODE, NULL, "n", NULL}, .timeout_ms = 600000};
    struct sock_filter drop = BPF_STMT(BPF_RET | BPF_K, 0);
    const struct sock_fprog filter = {.len = 1, .filter = &drop};
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof address;
    const int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    struct dc_err err = {0};
    struct dc_kube *kube;
    unsigned answers = 0;
    int connection = -1;

    /* Recent kernels let only privileged processes filter a TCP socket. */
    if (setsockopt(listener, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter) != 0)
        skip_without("CAP_NET_ADMIN");
    assert_int_equal(setsockopt(listener, SOL_SOCKET, SO_DETACH_FILTER, &(int){0}, sizeof(int)),
                     0);
    assert_int_equal(bind(listener, (struct sockaddr *)&address, length), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &length), 0);
    assert_int_equal(listen(listener, 1), 0);
    struct dc_kube_config config = {
        .server = dc_asprintf("http://127.0.0.1:%d", ntohs(address.sin_port))};

    assert_int_equal(dc_kube_new(fx.loop, &config, "test", &kube, &err), 0);
    assert_int_equal(dc_kube_start(kube, &request, count_answer, &answers, NULL, &err), 0);
    for (int i = 0; i < 600 && connection < 0; i++) {
        assert_false(kube_reaches(&fx, &answers, 1, 100));
        connection = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    }
    assert_int_equal(
        setsockopt(connection, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter), 0);
    assert_int_equal(close(listener), 0);
    assert_true(kube_reaches(&fx, &answers, 1, 50000));
    assert_int_equal(close(connection), 0);
    dc_kube_free(kube);
    dc_kube_config_done(&config);
}
