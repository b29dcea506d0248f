// SPDX-License-Identifier: Apache-2.0
/*
 * source/nbd_socket.c - connects to an NBD server in a thread, which then relays any TLS
 * traffic.
 *
 * An NBD connection starts in plain text and upgrades to TLS ("NBD_OPT_STARTTLS" in the NBD
 * project's doc/proto.md). This file does the upgrade. libnbd then gets one end of a socket
 * pair, on which the server's greeting is replayed, and never sees TLS.
 */
#include "source/nbd_requests.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/un.h>

#include "base/num.h"
#include "base/system/sandbox_broker.h"
#include "decant/cleanup.h"
#include "location/spec_fields.h"
#include "net/service_name.h"
#include "net/tls_pipe.h"

/* Shared by the connecting thread and the caller. The last one to release it frees it. */
struct nbd_socket {
    struct dc_nbd_url url;
    struct dc_addresses *policy;
    /* Kubernetes Service name to try before `url.host`, or "". */
    char service[DC_SERVICE_NAME_SIZE];
    char *ca_pem;
    bool insecure;
    unsigned timeout_s;
    int result_event; /* An eventfd that becomes readable when the result is ready. */

    pthread_mutex_t lock; /* Protects `users`, `fd` and `err`. */
    unsigned users;
    int fd; /* The connected socket, or -1 after an error or nbd_socket_take(). */
    struct dc_err err;

    /* Used only by the caller's thread. */
    struct dc_loop *loop;
    struct dc_loop_fd watch;
    void (*ready)(void *arg);
    void *arg;
};

static void connect_unref(struct nbd_socket *c)
{
    pthread_mutex_lock(&c->lock);
    bool last = --c->users == 0;
    pthread_mutex_unlock(&c->lock);
    if (!last)
        return;
    dc_close_at(&c->fd);
    dc_close_at(&c->result_event);
    dc_addresses_free(c->policy);
    dc_nbd_url_done(&c->url);
    pthread_mutex_destroy(&c->lock);
    free(c->ca_pem);
    free(c);
}

/* --- In the thread --- */

/*
 * Waits for a connect() started by the sandbox's parent process, then makes the socket
 * blocking. Returns 0, or -1 with errno set.
 */
static int await_connection(int fd, unsigned timeout_s)
{
    struct pollfd p = {.fd = fd, .events = POLLOUT};
    int sys = ETIMEDOUT;
    socklen_t len = sizeof sys;

    if (poll(&p, 1, timeout_s > 0 ? (int)timeout_s * 1000 : -1) > 0)
        (void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &sys, &len);
    errno = sys;
    return sys == 0 ? fcntl(fd, F_SETFL, 0) : -1;
}

static int connect_to(const struct nbd_socket *c, const struct sockaddr *to, socklen_t len,
                      struct dc_err *err)
{
    const struct timeval patience = {.tv_sec = (time_t)c->timeout_s};
    const struct dc_broker *parent = dc_broker();
    char text[DC_ADDRESS_TEXT];
    dc_autoclose int fd = parent ? parent->connect(to, len)
                                 : socket(to->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd < 0 && !parent)
        return dc_fail(err, DC_INTERNAL, errno, "socket");
    /* SO_SNDTIMEO also limits connect(). See socket(7). */
    if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience) != 0 ||
                    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) != 0))
        return dc_fail(err, DC_INTERNAL, errno, "socket");
    if (fd >= 0 && (parent ? await_connection(fd, c->timeout_s) : connect(fd, to, len)) == 0)
        return dc_steal_fd(&fd);
    return dc_fail(err, errno == ENOENT ? DC_NOT_FOUND : DC_REMOTE,
                   errno == EINPROGRESS ? ETIMEDOUT : errno, "connect to %s",
                   c->url.socket ? c->url.socket : dc_address_text(to, text));
}

static int connect_socket(const struct nbd_socket *c, struct dc_err *err)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};

    if (strlen(c->url.socket) >= sizeof to.sun_path)
        return dc_fail(err, DC_BAD_INPUT, 0, "the path %s is too long for a socket",
                       c->url.socket);
    memcpy(to.sun_path, c->url.socket, strlen(c->url.socket));
    return connect_to(c, (struct sockaddr *)&to, sizeof to, err);
}

/* Connects to the first allowed address that responds. Denied addresses are never contacted. */
static int connect_host(const struct nbd_socket *c, struct dc_err *err)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG};
    struct addrinfo *list = NULL;
    const bool is_service =
        c->service[0] && getaddrinfo(c->service, c->url.port, &hints, &list) == 0;
    int rc = is_service ? 0 : getaddrinfo(c->url.host, c->url.port, &hints, &list), fd = -1;

    if (rc != 0)
        return dc_fail(err, DC_REMOTE, rc == EAI_SYSTEM ? errno : 0, "resolve %s: %s",
                       c->url.host, gai_strerror(rc));
    for (const struct addrinfo *a = list; a && fd < 0; a = a->ai_next) {
        dc_err_clear(err);
        if (dc_addresses_check(c->policy, c->url.host, a->ai_addr, err) == 0 &&
            dc_addresses_check_policies(c->policy, a->ai_addr, err) == 0)
            fd = connect_to(c, a->ai_addr, a->ai_addrlen, err);
    }
    freeaddrinfo(list);
    return fd;
}

static void publish_result(struct nbd_socket *c, int fd, const struct dc_err *err)
{
    const uint64_t one = 1;

    pthread_mutex_lock(&c->lock);
    c->fd = fd;
    c->err = *err;
    (void)!write(c->result_event, &one, sizeof one);
    pthread_mutex_unlock(&c->lock);
}

#define GREETING 18 /* Size of the greeting: "NBDMAGIC", "IHAVEOPT" and 16 bits of flags. */
#define FLAGS    3  /* NBD_FLAG_FIXED_NEWSTYLE and NBD_FLAG_NO_ZEROES, which libnbd supports. */

static bool read_all(int fd, void *to, size_t len)
{
    return recv(fd, to, len, MSG_WAITALL) == (ssize_t)len;
}

static bool write_all(int fd, const void *data, size_t len)
{
    /* These short messages always fit in the socket buffer. */
    return send(fd, data, len, MSG_NOSIGNAL) == (ssize_t)len;
}

static int start_tls(int fd, char greeting[GREETING], struct dc_err *err)
{
    static const unsigned char option[] = {'I', 'H', 'A', 'V', 'E', 'O', 'P', 'T',
                                           0,   0,   0,   5,   0,   0,   0,   0};
    static const unsigned char magic[] = {0, 3, 0xe8, 0x89, 4, 0x55, 0x65, 0xa9, 0, 0, 0, 5};
    unsigned char reply[20], flags[4] = {0};

    if (!read_all(fd, greeting, GREETING) || memcmp(greeting, "NBDMAGICIHAVEOPT", 16) != 0)
        return dc_fail(err, DC_REMOTE, 0, "the server does not support NBD with TLS");
    flags[3] = (unsigned char)greeting[17] & FLAGS;
    if (!write_all(fd, flags, sizeof flags) || !write_all(fd, option, sizeof option) ||
        !read_all(fd, reply, sizeof reply) || memcmp(reply, magic, sizeof magic) != 0)
        return dc_fail(err, DC_REMOTE, 0, "the server closed the connection before TLS");
    if (dc_be32(reply + 12) != 1) /* 1 is NBD_REP_ACK. */
        return dc_fail(err, DC_DENIED, 0,
                       "the server does not support TLS; use nbd:// to connect without it");
    return 0;
}

/* Relays between the TLS connection and libnbd's socket until either side closes. */
static void relay_tls(struct dc_tls_pipe *tls, int plain, const char greeting[GREETING])
{
    /* Discarded, because start_tls() has already sent the client flags. */
    unsigned char flags[4];

    if (write_all(plain, greeting, GREETING) && read_all(plain, flags, sizeof flags))
        dc_tls_pipe_run(tls, plain);
}

static void connect_tls(struct nbd_socket *c, int fd)
{
    const struct timeval ever = {0};
    const struct dc_tls_trust trust = {c->url.host, c->ca_pem, c->insecure};
    struct dc_tls_pipe *tls = NULL;
    struct dc_err err = {0};
    char greeting[GREETING];
    int pair[2] = {-1, -1};

    if (start_tls(fd, greeting, &err) == 0 && dc_tls_pipe_open(fd, &trust, &tls, &err) == 0 &&
        socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
        (void)dc_fail(&err, DC_INTERNAL, errno, "pair of sockets");
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &ever, sizeof ever);
    publish_result(c, pair[0], &err);
    if (err.kind == DC_OK)
        relay_tls(tls, pair[1], greeting);
    dc_close_at(&pair[1]);
    dc_tls_pipe_close(tls);
}

static void *connect_run(void *arg)
{
    struct nbd_socket *c = arg;
    struct dc_err err = {0};
    dc_autoclose int fd = c->url.socket ? connect_socket(c, &err) : connect_host(c, &err);

    if (fd >= 0 && c->url.tls)
        connect_tls(c, fd);
    else
        publish_result(c, dc_steal_fd(&fd), &err);
    connect_unref(c);
    return NULL;
}

/* --- In the caller's thread --- */

static void on_result_ready(struct dc_loop_fd *w, uint32_t events)
{
    struct nbd_socket *c = dc_container_of(w, struct nbd_socket, watch);

    (void)events;
    dc_loop_fd_remove(c->loop, w);
    c->ready(c->arg);
}

/*
 * Block all signals: other threads handle them. SIGPIPE is not needed, as write(2) reports a
 * closed connection.
 */
static int start_thread(struct nbd_socket *c, struct dc_err *err)
{
    sigset_t all, before;
    pthread_t thread;

    sigfillset(&all);
    (void)pthread_sigmask(SIG_SETMASK, &all, &before);
    c->users++;
    int rc = pthread_create(&thread, NULL, connect_run, c);
    (void)pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (rc == 0) {
        /* Never joined, because a DNS lookup may block for a minute. */
        (void)pthread_detach(thread);
        return 0;
    }
    c->users--;
    return dc_fail(err, DC_NO_MEMORY, rc, "start a thread to connect");
}

int nbd_socket_open(struct dc_loop *loop, const struct nbd_socket_spec *spec,
                    void (*ready)(void *arg), void *arg, struct nbd_socket **ret,
                    struct dc_err *err)
{
    struct nbd_socket *c = calloc(1, sizeof *c);

    if (!c)
        return dc_fail(err, DC_NO_MEMORY, 0, "connection");
    *c = (struct nbd_socket){.insecure = spec->insecure,
                             .timeout_s = spec->timeout_s,
                             .result_event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK),
                             .users = 1,
                             .fd = -1,
                             .loop = loop,
                             .ready = ready,
                             .arg = arg};
    pthread_mutex_init(&c->lock, NULL);
    c->watch =
        (struct dc_loop_fd){.ready = on_result_ready, .fd = c->result_event, .events = EPOLLIN};
    c->url.tls = spec->url->tls;
    if (spec->url->host && !strchr(spec->url->host, ':'))
        (void)dc_service_name(spec->url->host, spec->service_namespace, c->service);
    const struct dc_source_spec rules = {
        .allow = spec->allow, .deny = spec->deny, .service_namespace = spec->service_namespace};
    bool copied = dc_copy_text(spec->url->host, &c->url.host) &&
                  dc_copy_text(spec->url->port, &c->url.port) &&
                  dc_copy_text(spec->url->socket, &c->url.socket) &&
                  dc_copy_text(spec->ca_pem, &c->ca_pem);
    int rc = copied && c->result_event >= 0
                 ? dc_addresses_new_for_source(&rules, &c->policy, err)
                 : dc_fail(err, DC_NO_MEMORY, 0, "connection");
    if (rc == 0)
        rc = dc_loop_fd_add(loop, &c->watch, err);
    if (rc == 0)
        rc = start_thread(c, err);
    if (rc == 0)
        *ret = c;
    else
        nbd_socket_close(c);
    return rc;
}

int nbd_socket_take(struct nbd_socket *c, struct dc_err *err)
{
    pthread_mutex_lock(&c->lock);
    int fd = dc_steal_fd(&c->fd);
    if (fd < 0)
        *err = c->err;
    pthread_mutex_unlock(&c->lock);
    return fd;
}

void nbd_socket_close(struct nbd_socket *c)
{
    if (!c)
        return;
    dc_loop_fd_remove(c->loop, &c->watch);
    connect_unref(c);
}
