// SPDX-License-Identifier: Apache-2.0
/*
 * web/web.c - a small HTTP server for what a process tells of itself: its thread.
 *
 *   poll: the listening socket, libmicrohttpd's epoll, the bell of stop, the next deadline
 *     -> accept -> libmicrohttpd reads the request -> reply.c -> libmicrohttpd writes and closes
 *                                                  -> the background thread -> the same, later
 *
 * The library's own timeout begins again with each byte that comes, and one byte in a while would
 * keep a connection for ever. So connections have their deadline here, and are shut down by it.
 */
#include "web/web.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "base/num.h"
#include "base/thread.h"
#include "decant/cleanup.h"
#include "web/listen.h"
#include "web/reply.h"

#define VISITORS_MAX    32u
#define VISITORS_PER_IP 8u
#define HEADERS_BYTES   (16u << 10)
#define DEADLINE_NS     (10 * DC_NS_PER_S)

/* How long nobody is let in when there are no file descriptors for them. */
#define PAUSE_NS (DC_NS_PER_S / 10)

/* Routes take a lock and print; sanitizers triple that. */
#define STACK_BYTES (1u << 20)

struct visitor {
    int fd; /* the library's; -1: a free place */
    uint64_t deadline_ns;
};

struct dc_web {
    const struct dc_web_route *routes;
    int listen_fd, port;
    int bell;    /* rings once, to stop            */
    int done_fd; /* rings for each answer of background */
    struct MHD_Daemon *daemon;
    struct dc_threads background;
    struct dc_channel tasks;
    pthread_t thread;
    bool runs;

    /* The thread's. */
    struct visitor visitors[VISITORS_MAX];
    unsigned n_visitors;
    uint64_t pause_until_ns; /* 0: none */
};

/* --- Answers that may have to wait are made in the background, so that nobody waits behind them --- */

/* A request whose connection is suspended until its answer is there; the library asks for it once more then. */
struct task {
    struct dc_link link;
    struct MHD_Connection *conn;
    const char *path, *method;     /* the connection's */
    struct MHD_Response *response; /* NULL: none could be made, or the server stops */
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
                dc_web_answer(web->routes, task->path, task->method, &task->status);
        MHD_resume_connection(task->conn);
        (void)eventfd_write(web->done_fd, 1); /* cannot be full */
    }
}

/* --- Visitors --- */

static void visitor_put(struct dc_web *web, int fd)
{
    for (unsigned i = 0; i < VISITORS_MAX; i++)
        if (web->visitors[i].fd < 0) {
            web->visitors[i] = (struct visitor){fd, dc_clock_ns() + DEADLINE_NS};
            web->n_visitors++;
            return;
        }
    assert(0 && "a place for each connection that is let in");
}

static void visitor_drop(struct dc_web *web, int fd)
{
    for (unsigned i = 0; i < VISITORS_MAX; i++)
        if (web->visitors[i].fd == fd) {
            web->visitors[i].fd = -1;
            web->n_visitors--;
        }
}

/* The library sees the end of the stream, and closes. */
static void visitors_expire(struct dc_web *web)
{
    uint64_t now = dc_clock_ns();

    for (unsigned i = 0; i < VISITORS_MAX; i++) {
        struct visitor *v = &web->visitors[i];

        if (v->fd < 0 || v->deadline_ns > now)
            continue;
        (void)shutdown(v->fd, SHUT_RDWR); /* whoever is gone already has what this is for */
        v->deadline_ns = now + DC_NS_PER_S;
    }
}

static void on_visitor(void *arg, struct MHD_Connection *conn, void **ignored,
                       enum MHD_ConnectionNotificationCode what)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(conn, MHD_CONNECTION_INFO_CONNECTION_FD);

    (void)ignored;
    if (what == MHD_CONNECTION_NOTIFY_STARTED)
        visitor_put(arg, info->connect_fd);
    else
        visitor_drop(arg, info->connect_fd);
}

/* Have the connection closed behind its one answer; without any at once. */
static enum MHD_Result queue_answer(struct MHD_Connection *conn, unsigned status,
                                    struct MHD_Response *response)
{
    return response ? MHD_queue_response(conn, status, response) : MHD_NO;
}

static enum MHD_Result answer_later(struct dc_web *web, struct MHD_Connection *conn,
                                    const char *path, const char *method, void **state)
{
    struct task *task = calloc(1, sizeof *task);

    if (!task)
        return MHD_NO;
    *task = (struct task){.conn = conn, .path = path, .method = method};
    *state = task;
    MHD_suspend_connection(conn);
    (void)dc_channel_put(&web->tasks, &task->link);
    return MHD_YES;
}

static enum MHD_Result on_request(void *arg, struct MHD_Connection *conn, const char *path,
                                  const char *method, const char *version, const char *upload,
                                  size_t *upload_len, void **state)
{
    const struct task *task = *state;
    struct dc_web *web = arg;
    unsigned status = 0;

    /* At once, before a body: none is read, and the connection ends with the answer. */
    (void)version, (void)upload, (void)upload_len;
    if (task)
        return queue_answer(conn, task->status, task->response);
    if (dc_web_waits(web->routes, path))
        return answer_later(web, conn, path, method, state);
    struct MHD_Response *response = dc_web_answer(web->routes, path, method, &status);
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

static void let_in(struct dc_web *web)
{
    struct sockaddr_storage from = {0};
    socklen_t len = sizeof from;
    int fd =
        accept4(web->listen_fd, (struct sockaddr *)&from, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

    if (fd >= 0)
        (void)MHD_add_connection(web->daemon, fd, (struct sockaddr *)&from,
                                 len); /* else it has closed fd */
    else if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS || errno == ENOMEM)
        web->pause_until_ns = dc_clock_ns() + PAUSE_NS;
}

/* --- The thread --- */

static bool is_open(const struct dc_web *web, uint64_t now)
{
    return web->n_visitors < VISITORS_MAX && now >= web->pause_until_ns;
}

/* When there is something to do without anybody asking: ms from now for poll(2), -1: never. */
static int wait_ms(const struct dc_web *web, uint64_t now)
{
    uint64_t next = now < web->pause_until_ns ? web->pause_until_ns : UINT64_MAX;
    MHD_UNSIGNED_LONG_LONG own;

    for (unsigned i = 0; i < VISITORS_MAX; i++)
        if (web->visitors[i].fd >= 0)
            next = DC_MIN(next, web->visitors[i].deadline_ns);
    if (MHD_get_timeout(web->daemon, &own) == MHD_YES && own < DEADLINE_NS / DC_NS_PER_MS)
        next = DC_MIN(next, now + own * DC_NS_PER_MS);
    if (next == UINT64_MAX)
        return -1;
    return next <= now ? 0 : (int)((next - now) / DC_NS_PER_MS) + 1;
}

static void *web_main(void *arg)
{
    struct dc_web *web = arg;
    const union MHD_DaemonInfo *info =
        MHD_get_daemon_info(web->daemon, MHD_DAEMON_INFO_EPOLL_FD);
    enum { BELL, DONE, LIBRARY, LISTEN, N };
    struct pollfd fds[N] = {{.fd = web->bell, .events = POLLIN},
                            {.fd = web->done_fd, .events = POLLIN},
                            {.fd = info->epoll_fd, .events = POLLIN},
                            {.events = POLLIN}};
    eventfd_t answers;

    while (!(fds[BELL].revents & POLLIN)) {
        uint64_t now = dc_clock_ns();

        fds[LISTEN].fd = is_open(web, now) ? web->listen_fd : -1; /* -1 is left out */
        if (poll(fds, N, wait_ms(web, now)) < 0)
            continue; /* EINTR; the revents are those of before */
        if (fds[DONE].revents)
            (void)eventfd_read(web->done_fd, &answers);
        if (fds[LISTEN].revents)
            let_in(web);
        visitors_expire(web);
        (void)MHD_run(web->daemon); /* what it cannot do, it closes */
    }
    return NULL;
}

static int thread_start(struct dc_web *web, struct dc_err *err)
{
    pthread_attr_t attr;

    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, STACK_BYTES);
    int rc = pthread_create(&web->thread, &attr, web_main, web);
    pthread_attr_destroy(&attr);
    web->runs = rc == 0;
    return rc == 0 ? 0 : dc_fail(err, DC_NO_MEMORY, rc, "thread of the HTTP endpoint");
}

/* --- Outside --- */

static void web_stop_at(struct dc_web **web)
{
    dc_web_stop(*web);
}

int dc_web_start(const char *endpoint, const struct dc_web_route *routes, struct dc_web **ret,
                 struct dc_err *err)
{
    DC_AUTO(web_stop_at) struct dc_web *web = calloc(1, sizeof *web);

    if (!web)
        return dc_fail(err, DC_NO_MEMORY, 0, "HTTP endpoint");
    web->routes = routes;
    dc_channel_init(&web->tasks);
    web->listen_fd = -1;
    for (unsigned i = 0; i < VISITORS_MAX; i++)
        web->visitors[i].fd = -1;
    web->bell = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    web->done_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (web->bell < 0 || web->done_fd < 0)
        return dc_fail(err, DC_UNAVAILABLE, errno, "eventfd of the HTTP endpoint");
    if (dc_web_listen(endpoint, &web->listen_fd, &web->port, err) != 0)
        return -1;
    web->daemon = MHD_start_daemon(
        MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME, 0, NULL, NULL,
        on_request, web, MHD_OPTION_CONNECTION_LIMIT, VISITORS_MAX,
        MHD_OPTION_PER_IP_CONNECTION_LIMIT, VISITORS_PER_IP, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
        (size_t)HEADERS_BYTES, MHD_OPTION_CONNECTION_TIMEOUT,
        (unsigned)(DEADLINE_NS / DC_NS_PER_S), MHD_OPTION_NOTIFY_CONNECTION, on_visitor, web,
        MHD_OPTION_NOTIFY_COMPLETED, on_completed, NULL, MHD_OPTION_END);
    if (!web->daemon)
        return dc_fail(err, DC_NO_MEMORY, 0, "HTTP server at %s", endpoint);
    web->background = (struct dc_threads){.run = answer_tasks, .arg = web};
    int rc = dc_threads_start(&web->background, 1);
    if (rc != 0)
        return dc_fail(err, DC_NO_MEMORY, rc, "thread of the HTTP endpoint");
    if (thread_start(web, err) != 0)
        return -1;
    *ret = dc_steal(web);
    return 0;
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
        (void)eventfd_write(web->bell, 1); /* cannot be full */
        pthread_join(web->thread, NULL);
    }
    dc_channel_end(&web->tasks); /* the library stops only when no connection is suspended */
    dc_threads_join(&web->background);
    dc_channel_done(&web->tasks);
    if (web->daemon)
        MHD_stop_daemon(web->daemon);
    dc_close_at(&web->listen_fd);
    dc_close_at(&web->bell);
    dc_close_at(&web->done_fd);
    free(web);
}
