// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/ipv6_relay.c - relays IPv6 connections to the IPv4 server.
 *
 * Data is read with MSG_PEEK and consumed only once it is sent, so connections need no buffers.
 * A connection ends when the server has closed it and its response is forwarded, so the
 * server's timeouts apply.
 */
#include "gateway/ipv6_relay.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/cleanup.h"

#define UNREAD_MS         120000 /* Disconnect a client that reads nothing for this long. */
#define ACCEPT_BACKOFF_MS 100    /* Backoff after failing to accept a connection. */

enum side { CLIENT, SERVER };
/* State of one direction of a connection. */
enum flow { FLOW_READS, FLOW_WRITES, FLOW_ENDED };

struct pair {
    int fds[2];
    enum flow flows[2];
};

struct dc_gw_relay {
    int listener, stop;
    uint16_t port;
    pthread_t thread;
    size_t n, max_pairs;
    struct pair *pairs;
    struct pollfd *polled; /* Two entries per pair, then `listener` and `stop`. */
    char bytes[256 * DC_KIB];
};

static void pass_bytes(struct dc_gw_relay *r, struct pair *p, enum side from)
{
    const int in = p->fds[from], out = p->fds[!from];
    const ssize_t got = recv(in, r->bytes, sizeof r->bytes, MSG_PEEK);
    const ssize_t sent = got > 0 ? send(out, r->bytes, (size_t)got, MSG_NOSIGNAL) : got;

    if (sent > 0) {
        /* Consume the peeked bytes that were sent. */
        (void)recv(in, r->bytes, (size_t)sent, MSG_TRUNC);
        p->flows[from] = sent < got ? FLOW_WRITES : FLOW_READS;
    } else if (sent < 0 && errno == EAGAIN) {
        p->flows[from] = got > 0 ? FLOW_WRITES : FLOW_READS;
    } else {
        (void)shutdown(out, SHUT_WR);
        p->flows[from] = FLOW_ENDED;
    }
}

static void close_pair(struct dc_gw_relay *r, struct pair *p)
{
    (void)close(p->fds[CLIENT]);
    (void)close(p->fds[SERVER]);
    *p = r->pairs[--r->n];
}

static bool accept_pair(struct dc_gw_relay *r)
{
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons(r->port),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int flags = SOCK_CLOEXEC | SOCK_NONBLOCK, on = 1, unread_ms = UNREAD_MS;
    dc_autoclose int server = socket(AF_INET, SOCK_STREAM | flags, 0);
    dc_autoclose int client = server >= 0 ? accept4(r->listener, NULL, NULL, flags) : -1;

    if (client < 0 || setsockopt(client, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
        setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) != 0 ||
        setsockopt(client, IPPROTO_TCP, TCP_USER_TIMEOUT, &unread_ms, sizeof unread_ms) != 0 ||
        (connect(server, (const struct sockaddr *)&to, sizeof to) != 0 && errno != EINPROGRESS))
        return false;
    r->pairs[r->n++] = (struct pair){.fds = {dc_steal_fd(&client), dc_steal_fd(&server)}};
    return true;
}

/* Returns the poll entry for the direction that starts at `from`. */
static struct pollfd make_pollfd(const struct pair *p, enum side from)
{
    if (p->flows[from] == FLOW_READS)
        return (struct pollfd){.fd = p->fds[from], .events = POLLIN};
    return (struct pollfd){.fd = p->flows[from] == FLOW_WRITES ? p->fds[!from] : -1,
                           .events = POLLOUT};
}

/* Runs one poll iteration. Returns false when the relay should stop. */
static bool relay_once(struct dc_gw_relay *r)
{
    struct pollfd *listener = &r->polled[2 * r->n], *stop = listener + 1;

    for (size_t i = 0; i < 2 * r->n; i++)
        r->polled[i] = make_pollfd(&r->pairs[i / 2], i % 2 ? SERVER : CLIENT);
    *listener = (struct pollfd){.fd = r->n < r->max_pairs ? r->listener : -1, .events = POLLIN};
    *stop = (struct pollfd){.fd = r->stop, .events = POLLIN};
    (void)poll(r->polled, 2 * r->n + 2, -1); /* On failure, all `revents` stay 0. */
    for (size_t i = r->n; i-- > 0;) {
        if (r->polled[2 * i + CLIENT].revents)
            pass_bytes(r, &r->pairs[i], CLIENT);
        if (r->polled[2 * i + SERVER].revents)
            pass_bytes(r, &r->pairs[i], SERVER);
        if (r->pairs[i].flows[SERVER] == FLOW_ENDED)
            close_pair(r, &r->pairs[i]);
    }
    if (listener->revents && !accept_pair(r))
        (void)poll(stop, 1, ACCEPT_BACKOFF_MS);
    return !stop->revents;
}

static void *relay_main(void *arg)
{
    struct dc_gw_relay *r = arg;

    while (relay_once(r))
        continue;
    while (r->n > 0)
        close_pair(r, r->pairs);
    return NULL;
}

static void free_relay(struct dc_gw_relay *r)
{
    (void)close(r->listener);
    (void)close(r->stop);
    free(r->pairs);
    free(r->polled);
    free(r);
}

static bool listen_on(int fd, uint16_t port)
{
    const struct sockaddr_in6 any = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    const int on = 1;

    return fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
           setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on) == 0 &&
           bind(fd, (const struct sockaddr *)&any, sizeof any) == 0 &&
           listen(fd, SOMAXCONN) == 0;
}

int dc_gw_relay_start(uint16_t port, size_t most, struct dc_gw_relay **ret, struct dc_err *err)
{
    dc_autoclose int listener = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (listener < 0 && errno == EAFNOSUPPORT) {
        *ret = NULL;
        return 0;
    }
    if (!listen_on(listener, port))
        return dc_fail(err, DC_BAD_INPUT, errno, "listen on [::]:%u", port);
    dc_autoclose int stop = eventfd(0, EFD_CLOEXEC);
    if (stop < 0)
        return dc_fail(err, DC_EXHAUSTED, errno, "relay for IPv6");
    struct dc_gw_relay *r = dc_xcalloc(1, sizeof *r);
    r->listener = dc_steal_fd(&listener);
    r->stop = dc_steal_fd(&stop);
    r->port = port;
    r->max_pairs = most;
    r->pairs = dc_xcalloc(most, sizeof *r->pairs);
    r->polled = dc_xcalloc(2 * most + 2, sizeof *r->polled);
    const int rc = pthread_create(&r->thread, NULL, relay_main, r);
    if (rc != 0) {
        free_relay(r);
        return dc_fail(err, DC_EXHAUSTED, rc, "relay for IPv6");
    }
    *ret = r;
    return 0;
}

void dc_gw_relay_stop(struct dc_gw_relay *r)
{
    if (!r)
        return;
    (void)eventfd_write(r->stop, 1); /* Cannot fail, because the counter is 0. */
    (void)pthread_join(r->thread, NULL);
    free_relay(r);
}
