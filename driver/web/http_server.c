// SPDX-License-Identifier: Apache-2.0
/*
 * web/http_server.c - a small HTTP server for metrics and health checks, based on
 * libmicrohttpd.
 *
 * One thread polls the listening socket, libmicrohttpd's epoll descriptor and two eventfds. It
 * runs non-blocking handlers itself, and passes the others to a background thread.
 *
 * libmicrohttpd's timeout restarts with every byte, so a slow client could hold a connection
 * forever. This file therefore enforces an absolute deadline.
 *
 * A libmicrohttpd daemon keeps its certificate for life. A new certificate gets a new daemon,
 * which takes over when the open connections have ended. New ones wait in the listen queue
 * meanwhile.
 */
#include "web/http_server.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <microhttpd.h>
#include <netdb.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/thread.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/err.h"
#include "decant/log.h"
#include "web/certificate_files.h"

/* --- A listening TCP socket for "ADDRESS:PORT" --- */

#define BACKLOG 64

struct address {
    union {
        struct sockaddr any;
        struct sockaddr_in v4;
        struct sockaddr_in6 v6;
    };
    socklen_t len;
};

static int fail_endpoint(const char *endpoint, const char *what, struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "HTTP endpoint '%.100s': %s; expected ADDRESS:PORT with a numeric address, "
                   "such as 127.0.0.1:9808, 0.0.0.0:9808 or [::]:9808",
                   endpoint, what);
}

/* `host` is a numeric address without brackets. */
static bool parse_host(const char *host, bool v6, uint16_t port, struct address *ret)
{
    struct address a = {0};

    if (v6) {
        a.len = sizeof a.v6;
        a.v6.sin6_family = AF_INET6;
        a.v6.sin6_port = htons(port);
        if (inet_pton(AF_INET6, host, &a.v6.sin6_addr) != 1)
            return false;
    } else {
        a.len = sizeof a.v4;
        a.v4.sin_family = AF_INET;
        a.v4.sin_port = htons(port);
        if (inet_pton(AF_INET, host, &a.v4.sin_addr) != 1)
            return false;
    }
    *ret = a;
    return true;
}

static int parse_endpoint(const char *endpoint, struct address *ret, struct dc_err *err)
{
    const char *colon = strrchr(endpoint, ':');
    char host[INET6_ADDRSTRLEN + 2] = ""; /* With room for brackets. */
    uint64_t port;

    if (!colon || !dc_parse_u64(colon + 1, &port) || port > UINT16_MAX)
        return fail_endpoint(endpoint, "the port is not between 0 and 65535", err);
    size_t len = (size_t)(colon - endpoint);
    if (len >= sizeof host)
        return fail_endpoint(endpoint, "the address is missing or invalid", err);
    memcpy(host, endpoint, len);
    bool v6 = len > 2 && host[0] == '[' && host[len - 1] == ']';
    if (v6)
        host[len - 1] = '\0';
    if (!parse_host(host + v6, v6, (uint16_t)port, ret))
        return fail_endpoint(endpoint, "the address is missing or invalid", err);
    return 0;
}

static int cannot_bind(const char *endpoint, int sys, struct dc_err *err)
{
    switch (sys) {
    case EADDRINUSE:
        return dc_fail(err, DC_BUSY, sys,
                       "listen on %s: stop the process that uses the port (ss -ltnp shows it), "
                       "or choose another port",
                       endpoint);
    case EADDRNOTAVAIL:
        return dc_fail(err, DC_BAD_INPUT, sys,
                       "listen on %s: choose an address of this machine (ip address lists "
                       "them), or 0.0.0.0 or [::] for all",
                       endpoint);
    case EACCES:
        return dc_fail(err, DC_DENIED, sys,
                       "listen on %s: choose a port above 1023, or give this process "
                       "CAP_NET_BIND_SERVICE",
                       endpoint);
    case EAFNOSUPPORT:
        return dc_fail(err, DC_BAD_INPUT, sys,
                       "listen on %s: this machine does not support this IP version; choose an "
                       "address of the other IP version",
                       endpoint);
    default:
        return dc_fail(err, DC_UNAVAILABLE, sys, "listen on %s", endpoint);
    }
}

static int bind_to(int fd, const struct address *a, const char *endpoint, struct dc_err *err)
{
    const int on = 1, off = 0;

    if (fd < 0)
        return cannot_bind(endpoint, errno, err);
    /* SO_REUSEADDR lets a restarted process bind despite connections in TIME_WAIT. */
    if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        (a->any.sa_family == AF_INET6 &&
         setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off) != 0) ||
        bind(fd, &a->any, a->len) != 0 || listen(fd, BACKLOG) != 0)
        return cannot_bind(endpoint, errno, err);
    return 0;
}

static int port_of(int fd, int *ret, struct dc_err *err)
{
    struct address a = {.len = sizeof a.v6};

    if (getsockname(fd, &a.any, &a.len) != 0)
        return dc_fail(err, DC_INTERNAL, errno, "port of the HTTP endpoint");
    *ret = ntohs(a.any.sa_family == AF_INET6 ? a.v6.sin6_port : a.v4.sin_port);
    return 0;
}

/*
 * Listens on "ADDRESS:PORT". The address is numeric, with IPv6 in brackets. "[::]" also accepts
 * IPv4, even on a kernel without IPv6. Port 0 picks a free port.
 *
 * The caller owns `*ret_fd`, which is non-blocking and close-on-exec. Fails with DC_BAD_INPUT,
 * DC_BUSY (port in use), DC_DENIED, DC_UNAVAILABLE or DC_INTERNAL.
 */
static int web_listen(const char *endpoint, int *ret_fd, int *ret_port, struct dc_err *err)
{
    struct address a;

    if (parse_endpoint(endpoint, &a, err) != 0)
        return -1;
    dc_autoclose int fd =
        socket(a.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 && errno == EAFNOSUPPORT && a.any.sa_family == AF_INET6 &&
        IN6_IS_ADDR_UNSPECIFIED(&a.v6.sin6_addr) &&
        parse_host("0.0.0.0", false, ntohs(a.v6.sin6_port), &a))
        fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (bind_to(fd, &a, endpoint, err) != 0 || port_of(fd, ret_port, err) != 0)
        return -1;
    *ret_fd = dc_steal_fd(&fd);
    return 0;
}

/* --- Building responses --- */

#define PLAIN "text/plain; charset=utf-8"

/* The strings belong to the connection. */
struct request {
    const char *path, *method;
    /* Only with TLS: the bearer token or NULL, and the client's address. */
    const char *token;
    char client[INET6_ADDRSTRLEN];
};

struct reply {
    unsigned status;
    const char *type, *allow;
    struct dc_buf body;
};

static const struct dc_web_route *find_route(const struct dc_web_route *routes,
                                             const char *path)
{
    for (; routes->path; routes++)
        if (strcmp(routes->path, path) == 0)
            return routes;
    return NULL;
}

static void list_paths(const struct dc_web_route *routes, struct dc_buf *body)
{
    dc_buf_adds(body, "Not found. The available paths are:\n");
    for (; routes->path; routes++)
        dc_buf_addf(body, "%-12s %s\n", routes->path, routes->help);
}

static void run_route(const struct dc_web_route *route, struct reply *r)
{
    struct dc_err err = {0};
    int status = route->answer(route->arg, &r->body, &err);

    if (status > 0 && r->body.failed)
        status = dc_fail(&err, DC_NO_MEMORY, 0, "%s: out of memory, or larger than %u bytes",
                         route->path, DC_WEB_BODY_MAX);
    if (status > 0) {
        r->status = (unsigned)status;
        r->type = route->type ? route->type : PLAIN;
        return;
    }
    r->status = MHD_HTTP_INTERNAL_SERVER_ERROR;
    dc_buf_reset(&r->body);
    dc_buf_addf(&r->body, "%s\n", err.msg);
}

static bool authorize_request(const struct dc_web_tls *tls, const struct request *q,
                              struct reply *r)
{
    r->status = (unsigned)tls->authorize(tls->arg, q->token, q->client, &r->body);
    return r->status == MHD_HTTP_OK;
}

static void reply_to_request(const struct dc_web_route *routes, const struct dc_web_tls *tls,
                             const struct request *q, struct reply *r)
{
    const struct dc_web_route *route = find_route(routes, q->path);

    if (!route) {
        r->status = MHD_HTTP_NOT_FOUND;
        list_paths(routes, &r->body);
    } else if (strcmp(q->method, "GET") != 0 && strcmp(q->method, "HEAD") != 0) {
        r->status = MHD_HTTP_METHOD_NOT_ALLOWED;
        r->allow = "GET, HEAD";
        dc_buf_adds(&r->body, "This server supports only GET and HEAD.\n");
    } else if (!tls || authorize_request(tls, q, r)) {
        run_route(route, r);
    }
}

static bool add_headers(struct MHD_Response *response, const struct reply *r)
{
    return MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, r->type) ==
               MHD_YES &&
           MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store") ==
               MHD_YES &&
           MHD_add_response_header(response, "X-Content-Type-Options", "nosniff") == MHD_YES &&
           MHD_add_response_header(response, MHD_HTTP_HEADER_CONNECTION, "close") == MHD_YES &&
           (r->status != MHD_HTTP_UNAUTHORIZED ||
            MHD_add_response_header(response, MHD_HTTP_HEADER_WWW_AUTHENTICATE, "Bearer") ==
                MHD_YES) &&
           (!r->allow ||
            MHD_add_response_header(response, MHD_HTTP_HEADER_ALLOW, r->allow) == MHD_YES);
}

/*
 * Builds the response, which the caller destroys. Returns NULL if out of memory. Runs on either
 * thread.
 */
static struct MHD_Response *build_response(const struct dc_web_route *routes,
                                           const struct dc_web_tls *tls,
                                           const struct request *q, unsigned *ret_status)
{
    struct reply r = {.type = PLAIN, .body = DC_BUF(DC_WEB_BODY_MAX)};

    reply_to_request(routes, tls, q, &r);
    size_t len = r.body.len;
    dc_autofree char *body = dc_buf_steal(&r.body);
    struct MHD_Response *response =
        body || len == 0 ? MHD_create_response_from_buffer(
                               len, body, body ? MHD_RESPMEM_MUST_FREE : MHD_RESPMEM_PERSISTENT)
                         : NULL;
    if (!response)
        return NULL;
    body = NULL; /* The response owns the buffer. */
    *ret_status = r.status;
    if (add_headers(response, &r))
        return response;
    MHD_destroy_response(response);
    return NULL;
}

/* Returns true if the handler for `path` may block. */
static bool route_may_block(const struct dc_web_route *routes, const char *path)
{
    const struct dc_web_route *route = find_route(routes, path);

    return route && route->may_block;
}

/* --- The server --- */

#define CONNECTIONS_MAX    32u
#define CONNECTIONS_PER_IP 8u
#define HEADERS_BYTES      (16u << 10)
#define DEADLINE_NS        (10 * DC_NS_PER_S)

/* How long to stop accepting after running out of file descriptors or memory. */
#define PAUSE_NS (DC_NS_PER_S / 10)

/* Handlers need little stack, but sanitizers triple the usage. */
#define STACK_BYTES (1u << 20)

struct connection {
    int fd; /* Owned by libmicrohttpd. -1 if the slot is free. */
    uint64_t deadline_ns;
};

#define TLS_VERSIONS "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"

struct daemon {
    struct MHD_Daemon *handle; /* NULL if not running. */
    struct dc_web_certificate certificate;
};

struct dc_web {
    const struct dc_web_route *routes;
    const struct dc_web_tls *tls; /* NULL for plain HTTP. */
    int listen_fd, port;
    int stop_fd; /* eventfd that stops the server thread. */
    int done_fd; /* eventfd that signals a finished background response. */
    struct dc_threads background;
    struct dc_channel tasks;
    pthread_t thread;
    bool runs;

    /* Used only by the server thread. */
    struct daemon daemon;
    struct daemon next_daemon; /* Has a new certificate, and waits to take over. */
    struct dc_web_certificate_files files;
    struct connection connections[CONNECTIONS_MAX];
    unsigned n_connections;
    uint64_t pause_until_ns; /* Accept no connections before this time. */
};

/* --- Running blocking handlers in the background --- */

/*
 * A request whose connection is suspended. When it resumes, libmicrohttpd calls on_request()
 * again to get the response.
 */
struct task {
    struct dc_link link;
    struct MHD_Connection *conn;
    struct request request;
    struct MHD_Response *response; /* NULL if out of memory or shutting down. */
    unsigned status;
};

static void answer_tasks(void *arg, unsigned index)
{
    struct dc_web *web = arg;
    struct dc_link *link;

    (void)index;
    while ((link = dc_channel_take(&web->tasks))) {
        struct task *task = dc_container_of(link, struct task, link);

        if (dc_channel_get_state(&web->tasks) == DC_CHANNEL_OPEN)
            task->response =
                build_response(web->routes, web->tls, &task->request, &task->status);
        MHD_resume_connection(task->conn);
        (void)eventfd_write(web->done_fd, 1); /* The counter cannot overflow. */
    }
}

/* --- Connections --- */

static void track_connection(struct dc_web *web, int fd)
{
    for (unsigned i = 0; i < CONNECTIONS_MAX; i++)
        if (web->connections[i].fd < 0) {
            web->connections[i] = (struct connection){fd, dc_clock_ns() + DEADLINE_NS};
            web->n_connections++;
            return;
        }
    assert(0 && "a place for each connection that is let in");
}

static void untrack_connection(struct dc_web *web, int fd)
{
    for (unsigned i = 0; i < CONNECTIONS_MAX; i++)
        if (web->connections[i].fd == fd) {
            web->connections[i].fd = -1;
            web->n_connections--;
        }
}

/* Shuts down connections past their deadline. libmicrohttpd then sees EOF and closes them. */
static void expire_connections(struct dc_web *web)
{
    uint64_t now = dc_clock_ns();

    for (unsigned i = 0; i < CONNECTIONS_MAX; i++) {
        struct connection *v = &web->connections[i];

        if (v->fd < 0 || v->deadline_ns > now)
            continue;
        (void)shutdown(v->fd, SHUT_RDWR); /* Fails harmlessly if the peer has disconnected. */
        v->deadline_ns = now + DC_NS_PER_S;
    }
}

static void on_connection_event(void *arg, struct MHD_Connection *conn, void **ignored,
                                enum MHD_ConnectionNotificationCode what)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(conn, MHD_CONNECTION_INFO_CONNECTION_FD);

    (void)ignored;
    if (what == MHD_CONNECTION_NOTIFY_STARTED)
        track_connection(arg, info->connect_fd);
    else
        untrack_connection(arg, info->connect_fd);
}

/* Queues the response, or closes the connection if `response` is NULL. */
static enum MHD_Result queue_answer(struct MHD_Connection *conn, unsigned status,
                                    struct MHD_Response *response)
{
    return response ? MHD_queue_response(conn, status, response) : MHD_NO;
}

/* RFC 6750, section 2.1. */
static void identify_client(struct MHD_Connection *conn, struct request *q)
{
    static const char scheme[] = "Bearer ";
    const char *header =
        MHD_lookup_connection_value(conn, MHD_HEADER_KIND, MHD_HTTP_HEADER_AUTHORIZATION);
    const struct sockaddr *from =
        MHD_get_connection_info(conn, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
    const socklen_t len =
        from->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in);

    if (header && strncasecmp(header, scheme, sizeof scheme - 1) == 0)
        q->token = header + sizeof scheme - 1;
    if (getnameinfo(from, len, q->client, sizeof q->client, NULL, 0, NI_NUMERICHOST) != 0)
        q->client[0] = '\0';
}

static enum MHD_Result answer_later(struct dc_web *web, struct MHD_Connection *conn,
                                    const struct request *q, void **state)
{
    struct task *task = calloc(1, sizeof *task);

    if (!task)
        return MHD_NO;
    *task = (struct task){.conn = conn, .request = *q};
    if (web->tls)
        identify_client(conn, &task->request);
    *state = task;
    MHD_suspend_connection(conn);
    (void)dc_channel_put(&web->tasks, &task->link);
    return MHD_YES;
}

static enum MHD_Result on_request(void *arg, struct MHD_Connection *conn, const char *path,
                                  const char *method, const char *version, const char *upload,
                                  size_t *upload_len, void **state)
{
    const struct request q = {.path = path, .method = method};
    const struct task *task = *state;
    struct dc_web *web = arg;
    unsigned status = 0;

    /* Respond without reading any request body. The connection is closed afterwards. */
    (void)version, (void)upload, (void)upload_len;
    if (task)
        return queue_answer(conn, task->status, task->response);
    if (web->tls || route_may_block(web->routes, path))
        return answer_later(web, conn, &q, state);
    struct MHD_Response *response = build_response(web->routes, NULL, &q, &status);
    enum MHD_Result queued = queue_answer(conn, status, response);
    if (response)
        MHD_destroy_response(response);
    return queued;
}

static void on_completed(void *arg, struct MHD_Connection *conn, void **state,
                         enum MHD_RequestTerminationCode why)
{
    struct task *task = *state;

    (void)arg, (void)conn, (void)why;
    if (task && task->response)
        MHD_destroy_response(task->response);
    free(task);
    *state = NULL;
}

/* --- Daemons --- */

/* Returns false if out of memory, or if the daemon's certificate is invalid. */
static bool start_daemon(struct dc_web *web, struct daemon *d)
{
    const struct MHD_OptionItem plain[] = {{MHD_OPTION_END, 0, NULL}};
    const struct MHD_OptionItem tls[] = {
        {MHD_OPTION_HTTPS_MEM_CERT, 0, d->certificate.crt},
        {MHD_OPTION_HTTPS_MEM_KEY, 0, d->certificate.key},
        {MHD_OPTION_HTTPS_PRIORITIES, 0, (char[]){TLS_VERSIONS}},
        {MHD_OPTION_END, 0, NULL}};

    d->handle = MHD_start_daemon(
        MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME |
            (web->tls ? MHD_USE_TLS : 0u),
        0, NULL, NULL, on_request, web, MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS_MAX,
        MHD_OPTION_PER_IP_CONNECTION_LIMIT, CONNECTIONS_PER_IP,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HEADERS_BYTES,
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)(DEADLINE_NS / DC_NS_PER_S),
        MHD_OPTION_NOTIFY_CONNECTION, on_connection_event, web, MHD_OPTION_NOTIFY_COMPLETED,
        on_completed, NULL, MHD_OPTION_ARRAY, web->tls ? tls : plain, MHD_OPTION_END);
    return d->handle != NULL;
}

static void stop_daemon(struct daemon *d)
{
    if (d->handle)
        MHD_stop_daemon(d->handle);
    d->handle = NULL;
    dc_web_certificate_done(&d->certificate);
}

/* If the files cannot be used, the previous certificate stays in use. */
static void start_next_daemon(struct dc_web *web)
{
    if (!dc_web_read_changed_certificate(&web->files, &web->next_daemon.certificate) ||
        start_daemon(web, &web->next_daemon))
        return;
    dc_log(DC_LOG_WARN, "web", "tls.crt and tls.key are not a certificate and its private key",
           {"directory", web->files.dir});
    stop_daemon(&web->next_daemon);
}

static void switch_to_next_daemon(struct dc_web *web)
{
    stop_daemon(&web->daemon);
    web->daemon = web->next_daemon;
    web->next_daemon = (struct daemon){0};
}

/* --- The server thread --- */

static void accept_connection(struct dc_web *web)
{
    struct sockaddr_storage from = {0};
    socklen_t len = sizeof from;

    if (web->tls)
        start_next_daemon(web);
    if (web->next_daemon.handle)
        return;
    int fd =
        accept4(web->listen_fd, (struct sockaddr *)&from, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

    /* On failure, libmicrohttpd closes `fd`. */
    if (fd >= 0 && web->daemon.handle)
        (void)MHD_add_connection(web->daemon.handle, fd, (struct sockaddr *)&from, len);
    else if (fd >= 0)
        (void)close(fd); /* There is no certificate yet. */
    else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)
        web->pause_until_ns = dc_clock_ns() + PAUSE_NS;
}

static bool is_accepting(const struct dc_web *web, uint64_t now)
{
    return web->n_connections < CONNECTIONS_MAX && now >= web->pause_until_ns &&
           !web->next_daemon.handle;
}

/* Returns the poll(2) timeout until the next deadline, or -1 if there is none. */
static int get_poll_timeout(const struct dc_web *web, uint64_t now)
{
    uint64_t next = now < web->pause_until_ns ? web->pause_until_ns : UINT64_MAX;
    MHD_UNSIGNED_LONG_LONG own;

    for (unsigned i = 0; i < CONNECTIONS_MAX; i++)
        if (web->connections[i].fd >= 0)
            next = DC_MIN(next, web->connections[i].deadline_ns);
    if (web->daemon.handle && MHD_get_timeout(web->daemon.handle, &own) == MHD_YES &&
        own < DEADLINE_NS / DC_NS_PER_MS)
        next = DC_MIN(next, now + own * DC_NS_PER_MS);
    if (next == UINT64_MAX)
        return -1;
    return next <= now ? 0 : (int)((next - now) / DC_NS_PER_MS) + 1;
}

/* Returns -1 if the daemon is not running. */
static int get_daemon_fd(const struct daemon *d)
{
    return d->handle ? MHD_get_daemon_info(d->handle, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd : -1;
}

static void *web_main(void *arg)
{
    struct dc_web *web = arg;
    enum { BELL, DONE, LIBRARY, LISTEN, N };
    struct pollfd fds[N] = {{.fd = web->stop_fd, .events = POLLIN},
                            {.fd = web->done_fd, .events = POLLIN},
                            {.events = POLLIN},
                            {.events = POLLIN}};
    eventfd_t answers;

    while (!(fds[BELL].revents & POLLIN)) {
        uint64_t now = dc_clock_ns();

        if (web->next_daemon.handle && web->n_connections == 0)
            switch_to_next_daemon(web);
        fds[LIBRARY].fd = get_daemon_fd(&web->daemon);
        fds[LISTEN].fd = is_accepting(web, now) ? web->listen_fd : -1; /* poll() ignores -1. */
        if (poll(fds, N, get_poll_timeout(web, now)) < 0)
            continue; /* Interrupted, so `revents` is stale. */
        if (fds[DONE].revents)
            (void)eventfd_read(web->done_fd, &answers);
        if (fds[LISTEN].revents)
            accept_connection(web);
        expire_connections(web);
        if (web->daemon.handle)
            (void)MHD_run(web->daemon.handle); /* It closes any connection that fails. */
    }
    return NULL;
}

static int start_thread(struct dc_web *web, struct dc_err *err)
{
    pthread_attr_t attr;

    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, STACK_BYTES);
    int rc = pthread_create(&web->thread, &attr, web_main, web);
    pthread_attr_destroy(&attr);
    web->runs = rc == 0;
    return rc == 0 ? 0 : dc_fail(err, DC_NO_MEMORY, rc, "thread of the HTTP endpoint");
}

/* --- Public functions --- */

static void web_stop_at(struct dc_web **web)
{
    dc_web_stop(*web);
}

static int start_server(const char *endpoint, const struct dc_web_route *routes,
                        const struct dc_web_tls *tls, struct dc_web **ret, struct dc_err *err)
{
    DC_AUTO(web_stop_at) struct dc_web *web = calloc(1, sizeof *web);

    if (!web)
        return dc_fail(err, DC_NO_MEMORY, 0, "HTTP endpoint");
    web->routes = routes;
    web->tls = tls;
    web->files.dir = tls ? tls->cert_dir : NULL;
    dc_channel_init(&web->tasks);
    web->listen_fd = -1;
    for (unsigned i = 0; i < CONNECTIONS_MAX; i++)
        web->connections[i].fd = -1;
    web->stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    web->done_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (web->stop_fd < 0 || web->done_fd < 0)
        return dc_fail(err, DC_UNAVAILABLE, errno, "eventfd of the HTTP endpoint");
    if (web_listen(endpoint, &web->listen_fd, &web->port, err) != 0)
        return -1;
    if (!tls && !start_daemon(web, &web->daemon))
        return dc_fail(err, DC_NO_MEMORY, 0, "HTTP server at %s", endpoint);
    web->background = (struct dc_threads){.run = answer_tasks, .arg = web};
    int rc = dc_threads_start(&web->background, 1);
    if (rc != 0)
        return dc_fail(err, DC_NO_MEMORY, rc, "thread of the HTTP endpoint");
    if (start_thread(web, err) != 0)
        return -1;
    *ret = dc_steal(web);
    return 0;
}

int dc_web_start(const char *endpoint, const struct dc_web_route *routes, struct dc_web **ret,
                 struct dc_err *err)
{
    return start_server(endpoint, routes, NULL, ret, err);
}

int dc_web_start_tls(const char *endpoint, const struct dc_web_route *routes,
                     const struct dc_web_tls *tls, struct dc_web **ret, struct dc_err *err)
{
    if (MHD_is_feature_supported(MHD_FEATURE_TLS) != MHD_YES)
        return dc_fail(err, DC_UNAVAILABLE, 0,
                       "listen on %s: libmicrohttpd was built without TLS", endpoint);
    return start_server(endpoint, routes, tls, ret, err);
}

int dc_web_port(const struct dc_web *web)
{
    return web->port;
}

void dc_web_stop(struct dc_web *web)
{
    if (!web)
        return;
    if (web->runs) {
        (void)eventfd_write(web->stop_fd, 1); /* The counter cannot overflow. */
        pthread_join(web->thread, NULL);
    }
    /* Resume all suspended connections, which libmicrohttpd requires before it stops. */
    dc_channel_end(&web->tasks);
    dc_threads_join(&web->background);
    dc_channel_done(&web->tasks);
    stop_daemon(&web->daemon);
    stop_daemon(&web->next_daemon);
    dc_close_at(&web->listen_fd);
    dc_close_at(&web->stop_fd);
    dc_close_at(&web->done_fd);
    free(web);
}
