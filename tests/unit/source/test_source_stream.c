// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_source_stream.c - pipes, sockets and files, in pieces, and what cannot be read. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/num.h"
#include "lib/test.h"
#include "unit/source/source_fixture.h"

enum { BYTES = 300001 };

static char body[BYTES];
static bool unwatchable;

int __real_epoll_ctl(int epfd, int op, int fd, struct epoll_event *ev);
int __wrap_epoll_ctl(int epfd, int op, int fd, struct epoll_event *ev);

/* Makes epoll reject every descriptor, as it rejects regular files. */
int __wrap_epoll_ctl(int epfd, int op, int fd, struct epoll_event *ev)
{
    if (unwatchable) {
        errno = EPERM;
        return -1;
    }
    return __real_epoll_ctl(epfd, op, fd, ev);
}

struct writer {
    pthread_t thread;
    int fd;
    size_t fragment;
};

static void *writer_run(void *arg)
{
    struct writer *w = arg;

    for (size_t at = 0; at < BYTES;) {
        size_t want = DC_MIN(w->fragment, BYTES - at);
        ssize_t n = write(w->fd, body + at, want);

        if (n < 0)
            break;
        at += (size_t)n;
    }
    close(w->fd);
    return NULL;
}

static int body_make(void **state)
{
    (void)state;
    for (size_t i = 0; i < BYTES; i++)
        body[i] = (char)(i * 31 + i / 251);
    return 0;
}

static void begin(struct t_pull *t, int fd)
{
    t_pull_init(t, BYTES + 1);
    t->spec = (struct dc_source_spec){.kind = DC_SOURCE_STREAM, .url = "-", .fd = fd};
}

enum way { PIPE, SOCKET, UNWATCHED, WAYS };

TEST(every_kind_of_stream_is_read_completely)
{
    static const size_t fragments[] = {7, 4096, BYTES};

    for (size_t i = 0; i < WAYS * 2 * DC_LEN(fragments); i++) {
        enum way way = i % WAYS;
        struct writer w = {.fragment = fragments[i / WAYS % DC_LEN(fragments)]};
        bool keep = i >= WAYS * DC_LEN(fragments);
        struct t_pull t;
        int fd[2];

        if (way == SOCKET)
            assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fd), 0);
        else
            assert_int_equal(pipe2(fd, O_CLOEXEC), 0);
        w.fd = fd[1];
        begin(&t, fd[0]);
        t.options.max_kept_buffers = keep ? 5 : 0;
        t_pull_open(&t);
        assert_int_equal(t.src->st.keeps, keep);
        assert_true(t.src->has_info && !t.src->info.seekable);
        assert_true(fcntl(fd[0], F_GETFL) & O_NONBLOCK);
        assert_int_equal(pthread_create(&w.thread, NULL, writer_run, &w), 0);
        unwatchable = way == UNWATCHED;
        t.cap = 512;
        assert_int_equal(t_pull_one(&t), DC_PULL_SPAN);
        t.cap = T_CAP;
        t.keep = keep;
        t.shorts = 0;
        t_pull_all(&t, DC_OK);
        unwatchable = false;
        pthread_join(w.thread, NULL);
        assert_int_equal(t.bytes, BYTES);
        assert_memory_equal(t.out, body, BYTES);
        if (keep)
            assert_int_equal(t.shorts, 1);
        assert_int_equal(t.src->info.served_bytes, 0);
        t_pull_close(&t);
        assert_false(fcntl(fd[0], F_GETFL) & O_NONBLOCK); /* others may have it open too */
        close(fd[0]);
    }
}

TEST(file_is_read_from_its_current_offset)
{
    char path[] = "/var/tmp/decant-stream-XXXXXX";
    int fd = mkstemp(path);
    struct t_pull t;

    unlink(path);
    assert_int_equal(write(fd, body, BYTES), BYTES);
    for (uint64_t from = 0; from <= BYTES; from += BYTES / 3) {
        for (unsigned keeps = 0; keeps < 2; keeps++) {
            assert_int_equal(lseek(fd, (off_t)from, SEEK_SET), from);
            begin(&t, fd);
            t.options.max_kept_buffers = keeps;
            t.keep = true;
            t_pull_open(&t);
            assert_int_equal(t.src->info.served_bytes, BYTES - from);
            t_pull_all(&t, DC_OK);
            assert_int_equal(t.bytes, BYTES - from);
            assert_memory_equal(t.out, body + from, BYTES - from);
            assert_int_equal(dc_stage_seek(&t.src->st, 0, 1, &t.err), -1);
            assert_int_equal(t.err.kind, DC_UNSUPPORTED);
            t_pull_close(&t);
        }
    }
    assert_int_equal(lseek(fd, 5, SEEK_SET), 5);
    begin(&t, fd);
    t.options.head_bytes = 512;
    t_pull_open(&t);
    t_pull_all(&t, DC_OK);
    assert_int_equal(t.bytes, 512);
    t_pull_close(&t);
    close(fd);
}

/* The source is closed while a pull waits, and the loop stops watching it. */
TEST(source_can_be_closed_while_a_pull_waits)
{
    char byte;
    struct dc_span span = {.buf = &byte, .cap = 1};
    struct t_pull t;
    int fd[2];

    assert_int_equal(pipe2(fd, O_CLOEXEC | O_NONBLOCK), 0);
    begin(&t, fd[0]);
    t_pull_open(&t);
    assert_int_equal(dc_stage_pull(&t.src->st, &span, &t.err), DC_PULL_WAIT);
    assert_int_equal(dc_stage_pull(&t.src->st, &span, &t.err), DC_PULL_WAIT);
    dc_stage_close(&t.src->st);
    t.src = NULL;
    assert_int_equal(write(fd[1], "x", 1), 1);
    assert_int_equal(dc_loop_step(t.loop, 1, &t.err), 0);
    assert_int_equal(t.wakes, 0);
    assert_true(fcntl(fd[0], F_GETFL) & O_NONBLOCK); /* as it was */
    t_pull_close(&t);
    close(fd[0]);
    close(fd[1]);
}

TEST(unreadable_descriptors_are_refused)
{
    struct dc_source_options options;
    int fds[] = {-1, open("/tmp", O_RDONLY | O_CLOEXEC),
                 open("/dev/null", O_WRONLY | O_CLOEXEC),
                 open("/dev/null", O_PATH | O_CLOEXEC)};

    dc_source_options_default(&options);
    for (size_t i = 0; i < DC_LEN(fds); i++) {
        const struct dc_source_spec spec = {.kind = DC_SOURCE_STREAM, .fd = fds[i]};
        struct dc_source *s = NULL;
        struct dc_err err = {0};

        assert_int_equal(dc_source_open(NULL, &spec, &options, (struct dc_waker){0}, &s, &err),
                         -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_non_null(strstr(err.msg, "standard input"));
        if (fds[i] >= 0)
            close(fds[i]);
    }
}

/* Nothing is at address 0 of any process: EIO. */
TEST(a_read_error_is_reported)
{
    for (unsigned keeps = 0; keeps < 2; keeps++) {
        int fd = open("/proc/self/mem", O_RDONLY | O_CLOEXEC);
        struct t_pull t;

        begin(&t, fd);
        t.options.max_kept_buffers = keeps;
        t.keep = true;
        t_pull_open(&t);
        t_pull_all(&t, DC_REMOTE);
        assert_int_equal(t.err.sys, EIO);
        t_pull_close(&t);
        close(fd);
    }
}

int main(void)
{
    return t_run_tests(body_make, NULL);
}
