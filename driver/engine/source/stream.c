// SPDX-License-Identifier: Apache-2.0
/*
 * source/stream.c - reads from an open file descriptor, such as a pipe, socket or standard
 * input.
 *
 * Pipes and sockets are read without blocking. Their flags are restored on close, because other
 * processes may share them. Descriptors that epoll does not support (regular files, some
 * devices) use blocking reads. Seeking is not supported.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "net/loop.h"
#include "source/source.h"

struct source_stream {
    struct dc_source src;
    struct dc_loop *loop;
    struct dc_waker waker;
    /* Registered only while a pull is waiting, because a closed pipe is always readable. */
    struct dc_loop_fd w;
    int fd, flags; /* The caller's descriptor and its original flags. */
    uint64_t left; /* Bytes left to deliver in a probe. */
    bool ended;
    struct dc_span kept; /* The borrowed buffer being filled, if `buf` is not NULL. */
};

static void stream_ready(struct dc_loop_fd *w, uint32_t events)
{
    struct source_stream *s = dc_container_of(w, struct source_stream, w);

    (void)events; /* read() reports any error or EOF. */
    dc_loop_fd_remove(s->loop, w);
    s->waker.wake(s->waker.arg);
}

/*
 * Waits for the descriptor on the event loop. If epoll does not support it, switches to
 * blocking reads and returns DC_PULL_SPAN.
 */
static enum dc_pull stream_wait(struct source_stream *s, struct dc_err *err)
{
    struct dc_err why = {0};

    if (s->w.added || dc_loop_fd_add(s->loop, &s->w, &why) == 0)
        return DC_PULL_WAIT;
    if (why.sys != EPERM) {
        *err = why;
        return DC_PULL_FAIL;
    }
    if (fcntl(s->fd, F_SETFL, s->flags & ~O_NONBLOCK) == 0)
        return DC_PULL_SPAN;
    (void)dc_fail(err, DC_REMOTE, errno, "wait for more");
    return DC_PULL_FAIL;
}

static ssize_t read_some(int fd, void *to, size_t cap)
{
    ssize_t n;

    do
        n = read(fd, to, cap);
    while (n < 0 && errno == EINTR);
    return n;
}

/* Reads up to `cap` bytes. On DC_PULL_SPAN, `*ret` is the nonzero count. */
static enum dc_pull stream_read(struct source_stream *s, void *to, size_t cap, size_t *ret,
                                struct dc_err *err)
{
    size_t want = DC_MIN(cap, s->left);

    if (want == 0 || s->ended)
        return DC_PULL_END;
    ssize_t n = read_some(s->fd, to, want);
    if (n < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) {
        enum dc_pull got = stream_wait(s, err);

        if (got != DC_PULL_SPAN)
            return got;
        n = read_some(s->fd, to, want);
    }
    if (n < 0) {
        (void)dc_fail(err, DC_REMOTE, errno, "read at byte %" PRIu64,
                      s->src.pulled + s->kept.len);
        return DC_PULL_FAIL;
    }
    s->ended = n == 0;
    s->left -= (size_t)n;
    *ret = (size_t)n;
    return n == 0 ? DC_PULL_END : DC_PULL_SPAN;
}

static enum dc_pull stream_emit_span(struct source_stream *s, struct dc_span *span, size_t len)
{
    span->kind = DC_SPAN_DATA;
    span->off = s->src.pulled;
    span->len = len;
    s->src.pulled += len;
    return DC_PULL_SPAN;
}

/*
 * Fills the buffer kept from an earlier pull. When it is full or the input ends, returns it and
 * keeps the caller's new buffer instead.
 */
static enum dc_pull stream_pull_kept(struct source_stream *s, struct dc_span *span,
                                     struct dc_err *err)
{
    struct dc_span borrowed = *span;
    enum dc_pull got = DC_PULL_SPAN;

    if (!s->kept.buf) {
        s->kept = (struct dc_span){.buf = borrowed.buf, .cap = borrowed.cap};
        borrowed.buf = NULL;
    }
    while (got == DC_PULL_SPAN && s->kept.len < s->kept.cap) {
        size_t n = 0;

        got = stream_read(s, (char *)s->kept.buf + s->kept.len, s->kept.cap - s->kept.len, &n,
                          err);
        s->kept.len += n;
    }
    if (got == DC_PULL_WAIT)
        span->buf = borrowed.buf;
    if (got == DC_PULL_WAIT || got == DC_PULL_FAIL)
        return got;
    if (s->kept.len == 0) {
        s->kept.buf = NULL; /* The buffer reverts to the caller. */
        return DC_PULL_END;
    }
    span->buf = s->kept.buf;
    span->cap = s->kept.cap;
    (void)stream_emit_span(s, span, (size_t)s->kept.len);
    s->kept = (struct dc_span){.buf = borrowed.buf, .cap = borrowed.cap};
    return DC_PULL_SPAN;
}

static enum dc_pull stream_pull(struct dc_stage *st, struct dc_span *span, struct dc_err *err)
{
    struct source_stream *s = (struct source_stream *)st;
    size_t n = 0;

    if (span->keep && st->keeps > 0)
        return stream_pull_kept(s, span, err);
    enum dc_pull got = stream_read(s, span->buf, span->cap, &n, err);
    return got == DC_PULL_SPAN ? stream_emit_span(s, span, n) : got;
}

static void stream_close(struct dc_stage *st)
{
    struct source_stream *s = (struct source_stream *)st;

    dc_loop_fd_remove(s->loop, &s->w);
    if (!(s->flags & O_NONBLOCK))
        (void)fcntl(s->fd, F_SETFL, s->flags); /* Restore blocking mode for other users. */
    free(s);
}

static const struct dc_stage_ops stream_ops = {
    .name = "stream",
    .pull = stream_pull,
    .close = stream_close,
};

/*
 * Checks that the descriptor is readable, and gets its flags and remaining size (0 if unknown).
 */
static int stream_inspect(const struct dc_source_spec *spec, int *ret_flags,
                          uint64_t *ret_bytes, struct dc_err *err)
{
    const char *name = spec->url ? spec->url : "standard input";
    int flags = fcntl(spec->fd, F_GETFL);
    struct stat st;

    if (flags < 0 || fstat(spec->fd, &st) != 0)
        return dc_fail(err, DC_BAD_INPUT, errno, "%s is not open; expected a pipe or a file",
                       name);
    if (S_ISDIR(st.st_mode))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is a directory; expected a pipe or a file",
                       name);
    if ((flags & O_ACCMODE) == O_WRONLY || (flags & O_PATH))
        return dc_fail(err, DC_BAD_INPUT, 0, "%s is not open for reading", name);
    *ret_flags = flags;
    *ret_bytes = 0;
    if (S_ISREG(st.st_mode)) {
        off_t at = lseek(spec->fd, 0, SEEK_CUR);

        *ret_bytes = at >= 0 && at < st.st_size ? (uint64_t)(st.st_size - at) : 0;
    }
    return 0;
}

int dc_source_stream_open(struct dc_loop *loop, const struct dc_source_spec *spec,
                          const struct dc_source_options *options, struct dc_waker waker,
                          struct dc_source **ret, struct dc_err *err)
{
    uint64_t bytes = 0;
    int flags = 0;

    if (stream_inspect(spec, &flags, &bytes, err) != 0)
        return -1;
    dc_autofree struct source_stream *s = calloc(1, sizeof *s);
    if (!s)
        return dc_fail(err, DC_NO_MEMORY, 0, "stream source");
    *s = (struct source_stream){
        .src.st = {.ops = &stream_ops, .keeps = DC_MIN(options->max_kept_buffers, 1u)},
        .src.has_info = true,
        .src.info.served_bytes = bytes,
        .loop = loop,
        .waker = waker,
        .w = {.ready = stream_ready, .fd = spec->fd, .events = EPOLLIN},
        .fd = spec->fd,
        .flags = flags,
        .left = options->head_bytes > 0 ? options->head_bytes : UINT64_MAX};
    if (!(flags & O_NONBLOCK) && fcntl(spec->fd, F_SETFL, flags | O_NONBLOCK) != 0)
        return dc_fail(err, DC_BAD_INPUT, errno, "read without blocking");
    *ret = &dc_steal(s)->src;
    return 0;
}
