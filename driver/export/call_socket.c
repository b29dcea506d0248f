// SPDX-License-Identifier: Apache-2.0
/*
 * export/call_socket.c - both ends of a socket with calls and their replies. The server reports
 * a failure by shutting the socket down, and keeps the error for its owner.
 */
#include "export/call_socket.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/num.h"
#include "decant/cleanup.h"

struct packed_call {
    uint64_t operation, off, limit, cap;
};

static bool send_all(int fd, const void *data, size_t len)
{
    for (size_t done = 0; done < len;) {
        const ssize_t n = send(fd, (const char *)data + done, len - done, MSG_NOSIGNAL);

        if (n < 0 && errno != EINTR)
            return false;
        done += n > 0 ? (size_t)n : 0;
    }
    return true;
}

static bool receive_all(int fd, void *to, size_t len)
{
    for (size_t done = 0; done < len;) {
        const ssize_t n = read(fd, (char *)to + done, len - done);

        if (n == 0 || (n < 0 && errno != EINTR))
            return false;
        done += n > 0 ? (size_t)n : 0;
    }
    return true;
}

/* --- The parent's end --- */

struct packed_reply {
    struct dc_volume_reply reply;
    char data[DC_VOLUME_CALL_MAX];
};

static int serve_call(struct dc_volume_relay *s, const struct packed_call *got,
                      struct packed_reply *ret)
{
    if (got->operation > DC_VOLUME_READ_LIVE || got->operation == DC_VOLUME_READ_FILE ||
        got->cap > sizeof ret->data)
        return dc_fail(&s->failure, DC_INTERNAL, 0,
                       "the process that reads the volume sent an invalid message");
    const struct dc_volume_call call = {.operation = (enum dc_volume_operation)got->operation,
                                        .off = got->off,
                                        .limit = got->limit,
                                        .cap = (size_t)got->cap};

    return s->channel->call(s->channel, &call, ret->data, &ret->reply, &s->failure);
}

static void serve_calls(void *arg, unsigned index)
{
    struct dc_volume_relay *s = arg;
    dc_autofree struct packed_reply *out = calloc(1, sizeof *out);
    struct packed_call got;

    (void)index;
    if (!out)
        (void)dc_fail(&s->failure, DC_NO_MEMORY, 0, "export");
    while (out && receive_all(s->fd, &got, sizeof got) && serve_call(s, &got, out) == 0 &&
           send_all(s->fd, out, offsetof(struct packed_reply, data) + out->reply.len))
        continue;
    (void)shutdown(s->fd, SHUT_RDWR);
}

int dc_volume_relay_start(struct dc_volume_relay *s, struct dc_volume_channel *channel,
                          struct dc_err *err)
{
    const int buffer_bytes = DC_VOLUME_CALL_MAX;
    int ends[2];

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
        return dc_fail(err, DC_DEVICE, errno, "create a socket pair");
    /* A smaller buffer only causes more context switches. */
    (void)setsockopt(ends[0], SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof buffer_bytes);
    *s = (struct dc_volume_relay){.fd = ends[0],
                                  .client_fd = ends[1],
                                  .channel = channel,
                                  .thread = {.run = serve_calls, .arg = s}};
    const int sys = dc_threads_start(&s->thread, 1);
    if (sys == 0)
        return 0;
    dc_volume_relay_stop(s);
    return dc_fail(err, DC_NO_MEMORY, sys, "start a thread to read the volume");
}

void dc_volume_relay_stop(struct dc_volume_relay *s)
{
    (void)shutdown(s->fd, SHUT_RDWR);
    dc_threads_join(&s->thread);
    dc_close_at(&s->fd);
    dc_close_at(&s->client_fd);
}

/* --- The child's end --- */

static int send_call(struct dc_volume_channel *channel, const struct dc_volume_call *call,
                     void *to, struct dc_volume_reply *ret, struct dc_err *err)
{
    struct dc_relay_client *c = dc_container_of(channel, struct dc_relay_client, channel);
    const struct packed_call packed = {call->operation, call->off, call->limit, call->cap};

    pthread_mutex_lock(&c->lock);
    const bool has_reply = send_all(c->fd, &packed, sizeof packed) &&
                           receive_all(c->fd, ret, sizeof *ret) &&
                           receive_all(c->fd, to, ret->len);
    pthread_mutex_unlock(&c->lock);
    return has_reply ? 0 : dc_fail(err, DC_DEVICE, 0, "the volume can no longer be read");
}

void dc_relay_client_init(struct dc_relay_client *c, int fd)
{
    *c = (struct dc_relay_client){.channel.call = send_call, .fd = fd};
    pthread_mutex_init(&c->lock, NULL);
}

void dc_relay_client_done(struct dc_relay_client *c)
{
    pthread_mutex_destroy(&c->lock);
}
