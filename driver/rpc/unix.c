// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/unix.c - the Unix socket listener.
 *
 * gRPC's own listener would unlink the socket of another live server, at both startup and
 * shutdown. Here a lock on PATH.lock determines who owns the path, the socket has mode 0600
 * from the start, and clients are identified with SO_PEERCRED.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text/buf.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "rpc/rpc_priv.h"

#define BACKLOG 64

struct dc_rpc_unix {
    struct sockaddr_un addr;
    int lock_fd, fd, stop_fd;
    uid_t uids[DC_RPC_UIDS_MAX + 2]; /* Users who may connect. */
    size_t n_uids;
    uint64_t warned_ns; /* Time of the last warning. Used only by the accepting thread. */
    unsigned refused;   /* Connections rejected since the last warning. */
    /* With `ino`, identifies our socket file, so that a replacement is not unlinked. */
    dev_t dev;
    ino_t ino;
    pthread_t thread;
    bool thread_runs;
    void (*accepted)(void *arg, int fd);
    void *arg;
};

static int lock_path(const char *path, int *ret, struct dc_err *err)
{
    dc_autofree char *lock = dc_asprintf("%s.lock", path);

    if (!lock)
        return dc_fail(err, DC_NO_MEMORY, 0, "lock of %s", path);
    dc_autoclose int fd = open(lock, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "open %s", lock);
    if (flock(fd, LOCK_EX | LOCK_NB) != 0)
        return dc_fail(err, DC_BUSY, 0, "another process serves %s (it holds %s)", path, lock);
    *ret = dc_steal_fd(&fd);
    return 0;
}

/* Detects a live server that does not use our lock file. */
static bool has_listener(const struct sockaddr_un *addr)
{
    dc_autoclose int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    if (fd < 0)
        return false;
    return connect(fd, (const struct sockaddr *)addr, sizeof *addr) == 0 || errno == EAGAIN;
}

static int remove_stale(const struct sockaddr_un *addr, struct dc_err *err)
{
    struct stat st;

    if (lstat(addr->sun_path, &st) != 0)
        return errno == ENOENT ? 0 : dc_fail(err, DC_DEVICE, errno, "stat %s", addr->sun_path);
    if (!S_ISSOCK(st.st_mode))
        return dc_fail(err, DC_EXISTS, 0, "%s exists and is not a socket", addr->sun_path);
    if (has_listener(addr))
        return dc_fail(err, DC_BUSY, 0, "another process serves %s", addr->sun_path);
    if (unlink(addr->sun_path) != 0 && errno != ENOENT)
        return dc_fail(err, DC_DEVICE, errno, "remove the stale %s", addr->sun_path);
    return 0;
}

static int bind_path(struct dc_rpc_unix *u, mode_t mode, struct dc_err *err)
{
    struct stat st;

    u->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (u->fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "unix socket");
    /*
     * bind() creates the file with the socket's mode, so it is never too permissive, even
     * briefly. chmod() then restores the bits that the umask cleared.
     */
    if (fchmod(u->fd, mode) != 0 ||
        bind(u->fd, (struct sockaddr *)&u->addr, sizeof u->addr) != 0 ||
        (mode != 0600 && chmod(u->addr.sun_path, mode) != 0) || listen(u->fd, BACKLOG) != 0 ||
        lstat(u->addr.sun_path, &st) != 0)
        return dc_fail(err, DC_DEVICE, errno, "listen on %s", u->addr.sun_path);
    u->dev = st.st_dev;
    u->ino = st.st_ino;
    return 0;
}

static void unix_free_at(struct dc_rpc_unix **u)
{
    dc_rpc_unix_free(*u);
}

int dc_rpc_unix_listen(const char *path, const uid_t *uids, size_t n_uids,
                       struct dc_rpc_unix **ret, struct dc_err *err)
{
    DC_AUTO(unix_free_at) struct dc_rpc_unix *u = calloc(1, sizeof *u);

    if (!u)
        return dc_fail(err, DC_NO_MEMORY, 0, "socket %s", path);
    *u = (struct dc_rpc_unix){
        .addr.sun_family = AF_UNIX, .lock_fd = -1, .fd = -1, .stop_fd = -1};
    if (path[0] != '/' || strlen(path) >= sizeof u->addr.sun_path)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "socket path %s: expected an absolute path of at most %zu bytes", path,
                       sizeof u->addr.sun_path - 1);
    memcpy(u->addr.sun_path, path, strlen(path));

    u->uids[u->n_uids++] = 0;
    u->uids[u->n_uids++] = geteuid();
    for (size_t i = 0; i < n_uids; i++)
        u->uids[u->n_uids++] = uids[i];
    u->stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (u->stop_fd < 0)
        return dc_fail(err, DC_DEVICE, errno, "eventfd");
    if (lock_path(path, &u->lock_fd, err) != 0 || remove_stale(&u->addr, err) != 0 ||
        bind_path(u, n_uids > 0 ? 0666 : 0600, err) != 0)
        return -1;
    *ret = dc_steal(u);
    return 0;
}

/* Logs at most once per second, so that a rejected client cannot flood the log. */
static void warn_refused(struct dc_rpc_unix *u, const struct ucred *peer)
{
    char uid[16], pid[16], times[16];
    uint64_t now = dc_clock_ns();

    u->refused++;
    if (u->warned_ns != 0 && now - u->warned_ns < DC_NS_PER_S)
        return;
    (void)snprintf(uid, sizeof uid, "%u", peer->uid);
    (void)snprintf(pid, sizeof pid, "%d", peer->pid);
    (void)snprintf(times, sizeof times, "%u", u->refused);
    dc_log(DC_LOG_WARN, "proto", "refused a connection: this user is not allowed to connect",
           {"socket", u->addr.sun_path}, {"uid", uid}, {"pid", pid}, {"times", times});
    u->warned_ns = now;
    u->refused = 0;
}

/* Checks the user who called connect(), even if the socket has since been passed on. */
static bool may_connect(struct dc_rpc_unix *u, int fd)
{
    struct ucred peer;
    socklen_t len = sizeof peer;

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) != 0)
        return false;
    for (size_t i = 0; i < u->n_uids; i++)
        if (u->uids[i] == peer.uid)
            return true;
    warn_refused(u, &peer);
    return false;
}

static void take_connection(struct dc_rpc_unix *u, int fd)
{
    if (may_connect(u, fd))
        u->accepted(u->arg, fd);
    else
        (void)close(fd);
}

static void *accept_main(void *arg)
{
    struct dc_rpc_unix *u = arg;
    struct pollfd fds[] = {{.fd = u->fd, .events = POLLIN},
                           {.fd = u->stop_fd, .events = POLLIN}};

    for (;;) {
        if (poll(fds, 2, -1) < 0 && errno != EINTR)
            break;
        if (fds[1].revents)
            break;
        int fd = accept4(u->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
        if (fd >= 0) {
            take_connection(u, fd);
        } else if (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS) {
            dc_debug("proto", "accept on %s: errno %d", u->addr.sun_path, errno);
            (void)poll(&fds[1], 1, 100); /* Back off, because the connection stays pending. */
        }
    }
    return NULL;
}

int dc_rpc_unix_serve(struct dc_rpc_unix *u, void (*accepted)(void *arg, int fd), void *arg,
                      struct dc_err *err)
{
    u->accepted = accepted;
    u->arg = arg;
    int rc = pthread_create(&u->thread, NULL, accept_main, u);
    if (rc != 0)
        return dc_fail(err, DC_NO_MEMORY, rc, "thread for %s", u->addr.sun_path);
    u->thread_runs = true;
    return 0;
}

void dc_rpc_unix_stop(struct dc_rpc_unix *u)
{
    if (!u || !u->thread_runs)
        return;
    (void)eventfd_write(u->stop_fd, 1); /* Cannot fail, because the counter is 0. */
    pthread_join(u->thread, NULL);
    u->thread_runs = false;
}

void dc_rpc_unix_free(struct dc_rpc_unix *u)
{
    struct stat st;

    if (!u)
        return;
    dc_rpc_unix_stop(u);
    if (u->ino != 0 && lstat(u->addr.sun_path, &st) == 0 && st.st_dev == u->dev &&
        st.st_ino == u->ino)
        (void)unlink(u->addr.sun_path); /* If this fails, the next start removes the socket. */
    dc_close_at(&u->fd);
    dc_close_at(&u->stop_fd);
    dc_close_at(&u->lock_fd); /* Unlock last, after the socket is gone. */
    free(u);
}
