// SPDX-License-Identifier: Apache-2.0
/* unit/gateway/test_gateway_listener.c - "[::]" is every address that the kernel has. */
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "gateway/ipv6_relay.h"
#include "gateway/listener.h"
#include "lib/dir_fixture.h"
#include "lib/rpc_certs.h"
#include "lib/skip.h"
#include "lib/test.h"

int __real_socket(int family, int type, int protocol);
int __wrap_socket(int family, int type, int protocol);
static bool lacks_ipv6;

int __wrap_socket(int family, int type, int protocol)
{
    if (family != AF_INET6 || !lacks_ipv6)
        return __real_socket(family, type, protocol);
    errno = EAFNOSUPPORT;
    return -1;
}

static bool can_connect(const void *address, socklen_t len)
{
    dc_autoclose int fd =
        __real_socket(((const struct sockaddr *)address)->sa_family, SOCK_STREAM, 0);

    return connect(fd, address, len) == 0;
}

static bool has_ipv6_loopback(void)
{
    const struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_addr = in6addr_loopback};
    dc_autoclose int fd = __real_socket(AF_INET6, SOCK_STREAM, 0);

    return bind(fd, (const struct sockaddr *)&six, sizeof six) == 0;
}

static void listen_on_all(bool without_ipv6)
{
    struct authority *ca = authority_new("people");
    const struct mg_callbacks callbacks = {0};
    struct dc_gw_listener listener;
    struct dc_err err = {0};
    char dir[FIXTURE_DIR];

    fixture_dir(dir);
    cert_write(dir, &(struct cert){.cn = "gateway", .until_s = 3600}, ca,
               (const struct authority *const[]){ca, NULL});
    const struct dc_gw_listener_spec spec = {
        .address = "[::]:0", .cert_dir = dir, .threads = 2, .callbacks = &callbacks};
    lacks_ipv6 = without_ipv6;
    assert_int_equal(dc_gw_listen(&listener, &spec, &err), 0);

    const uint16_t port = htons((uint16_t)dc_gw_listener_port(&listener));
    const struct sockaddr_in four = {
        .sin_family = AF_INET, .sin_port = port, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const struct sockaddr_in6 six = {
        .sin6_family = AF_INET6, .sin6_port = port, .sin6_addr = in6addr_loopback};
    assert_true(can_connect(&four, sizeof four));
    if (!without_ipv6 && has_ipv6_loopback())
        assert_true(can_connect(&six, sizeof six));
    dc_gw_listener_stop(&listener);
    fixture_remove(dir);
    authority_free(ca);
}

#define BYTES (16 * DC_MIB) /* more than the sockets between them hold */

static uint8_t get_byte(size_t at)
{
    return (uint8_t)(at % 251);
}

/*
 * Sends all bytes, and checks that the other side receives them and then the end of the stream.
 */
static void assert_passes(int from, int to)
{
    static uint8_t part[60000];
    size_t sent = 0, got = 0;

    for (ssize_t n = -1; n != 0;) {
        struct pollfd ready[] = {{sent < BYTES ? from : -1, POLLOUT, 0}, {to, POLLIN, 0}};
        const size_t len = DC_MIN(sizeof part, BYTES - sent);

        assert_true(poll(ready, DC_LEN(ready), 60000) > 0);
        for (size_t i = 0; ready[0].revents && i < len; i++)
            part[i] = get_byte(sent + i);
        if (ready[0].revents) { /* the reader waits as long as the sender can go on */
            const ssize_t taken = send(from, part, len, MSG_DONTWAIT);

            sent += taken > 0 ? (size_t)taken : 0;
            assert_true(sent < BYTES || shutdown(from, SHUT_WR) == 0);
            continue;
        }
        n = recv(to, part, sizeof part, 0);
        assert_true(n >= 0);
        for (ssize_t i = 0; i < n; i++)
            if (part[i] != get_byte(got++))
                fail_msg("byte %zu is wrong", got - 1);
    }
    assert_int_equal(got, BYTES);
}

TEST(listener_accepts_ipv4_and_ipv6)
{
    listen_on_all(false);
}

TEST(takes_ipv4_where_there_is_no_other)
{
    listen_on_all(true);
}

/* The limit is one connection, so the second shows that the first was released. */
TEST(relays_all_bytes_both_ways)
{
    struct sockaddr_in four = {.sin_family = AF_INET,
                               .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    dc_autoclose int listener = socket(AF_INET, SOCK_STREAM, 0);
    socklen_t len = sizeof four;
    struct dc_gw_relay *relay;
    struct dc_err err = {0};

    lacks_ipv6 = false;
    if (!has_ipv6_loopback())
        skip_as_not_applicable("there is no IPv6 loopback address");
    assert_int_equal(bind(listener, (struct sockaddr *)&four, len), 0);
    assert_int_equal(listen(listener, 2), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&four, &len), 0);
    assert_int_equal(dc_gw_relay_start(ntohs(four.sin_port), 1, &relay, &err), 0);
    for (int i = 0; i < 2; i++) {
        const struct sockaddr_in6 six = {
            .sin6_family = AF_INET6, .sin6_port = four.sin_port, .sin6_addr = in6addr_loopback};
        dc_autoclose int client = socket(AF_INET6, SOCK_STREAM, 0);

        assert_int_equal(connect(client, (const struct sockaddr *)&six, sizeof six), 0);
        dc_autoclose int server = accept(listener, NULL, NULL);
        assert_passes(client, server);
        assert_passes(server, client);
    }
    dc_gw_relay_stop(relay);
}
