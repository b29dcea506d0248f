// SPDX-License-Identifier: Apache-2.0
/* unit/sink/test_sink_open.c - which engine is opened, and what a kernel without io_uring changes. */
#include <errno.h>
#include <liburing.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/skip.h"
#include "lib/test.h"
#include "sink_fixture.h"

/* If not 0, the wrapped calls fail with these errors. */
static struct refusals {
    int init, init_flags, buffers, submit;
    int threads_from; /* 0: threads can be created; 1: none can; 2: only one can */
    int eventfd;
} refuse;

int __real_io_uring_queue_init(unsigned entries, struct io_uring *ring, unsigned flags);
int __wrap_io_uring_queue_init(unsigned entries, struct io_uring *ring, unsigned flags);
int __real_io_uring_register_buffers(struct io_uring *ring, const struct iovec *v, unsigned n);
int __wrap_io_uring_register_buffers(struct io_uring *ring, const struct iovec *v, unsigned n);
int __real_io_uring_submit(struct io_uring *ring);
int __wrap_io_uring_submit(struct io_uring *ring);
int __real_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *), void *x);
int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *), void *x);
int __real_eventfd(unsigned count, int flags);
int __wrap_eventfd(unsigned count, int flags);

int __wrap_io_uring_queue_init(unsigned entries, struct io_uring *ring, unsigned flags)
{
    if (flags != 0 && refuse.init_flags)
        return refuse.init_flags;
    return refuse.init ? refuse.init : __real_io_uring_queue_init(entries, ring, flags);
}

int __wrap_io_uring_register_buffers(struct io_uring *ring, const struct iovec *v, unsigned n)
{
    return refuse.buffers ? refuse.buffers : __real_io_uring_register_buffers(ring, v, n);
}

int __wrap_io_uring_submit(struct io_uring *ring)
{
    return refuse.submit ? refuse.submit : __real_io_uring_submit(ring);
}

int __wrap_pthread_create(pthread_t *t, const pthread_attr_t *a, void *(*run)(void *), void *x)
{
    if (refuse.threads_from == 1)
        return EAGAIN;
    refuse.threads_from -= refuse.threads_from > 1;
    return __real_pthread_create(t, a, run, x);
}

int __wrap_eventfd(unsigned count, int flags)
{
    if (refuse.eventfd) {
        errno = refuse.eventfd;
        return -1;
    }
    return __real_eventfd(count, flags);
}

static const struct {
    const char *name;
    enum dc_engine engine;
    struct refusals refuse;
    enum dc_err_kind open, use;
    const char *got;
} engine_rows[] = {
    {"io_uring is requested", DC_ENGINE_URING, {0}, DC_OK, DC_OK, "uring"},
    {"threads are requested", DC_ENGINE_THREADS, {0}, DC_OK, DC_OK, "threads"},
    {"io_uring is the default", DC_ENGINE_AUTO, {0}, DC_OK, DC_OK, "uring"},
    {"the requested io_uring is forbidden",
     DC_ENGINE_URING,
     {.init = -EPERM},
     DC_DEVICE,
     DC_OK,
     NULL},
    {"the requested io_uring is missing",
     DC_ENGINE_URING,
     {.init = -ENOSYS},
     DC_DEVICE,
     DC_OK,
     NULL},
    {"no memory for the requested io_uring",
     DC_ENGINE_URING,
     {.init = -ENOMEM},
     DC_NO_MEMORY,
     DC_OK,
     NULL},
    {"no descriptor for the requested io_uring",
     DC_ENGINE_URING,
     {.init = -EMFILE},
     DC_DEVICE,
     DC_OK,
     NULL},
    {"a fallback after EPERM", DC_ENGINE_AUTO, {.init = -EPERM}, DC_OK, DC_OK, "threads"},
    {"a fallback after EACCES", DC_ENGINE_AUTO, {.init = -EACCES}, DC_OK, DC_OK, "threads"},
    {"a fallback without io_uring", DC_ENGINE_AUTO, {.init = -ENOSYS}, DC_OK, DC_OK, "threads"},
    {"a fallback without memory", DC_ENGINE_AUTO, {.init = -ENOMEM}, DC_OK, DC_OK, "threads"},
    {"a fallback without descriptors",
     DC_ENGINE_AUTO,
     {.init = -EMFILE},
     DC_OK,
     DC_OK,
     "threads"},
    /* An older kernel: a plain ring. */
    {"the setup flags are rejected",
     DC_ENGINE_AUTO,
     {.init_flags = -EINVAL},
     DC_OK,
     DC_OK,
     "uring"},
    /* Little memory may be locked. */
    {"buffers cannot be registered",
     DC_ENGINE_AUTO,
     {.buffers = -ENOMEM},
     DC_OK,
     DC_OK,
     "uring"},
    {"submission fails", DC_ENGINE_URING, {.submit = -EBADF}, DC_OK, DC_DEVICE, "uring"},
    {"submission returns EAGAIN forever",
     DC_ENGINE_URING,
     {.submit = -EAGAIN},
     DC_OK,
     DC_DEVICE,
     "uring"},
    {"no thread starts", DC_ENGINE_THREADS, {.threads_from = 1}, DC_EXHAUSTED, DC_OK, NULL},
    {"one thread is enough", DC_ENGINE_THREADS, {.threads_from = 2}, DC_OK, DC_OK, "threads"},
    {"no eventfd", DC_ENGINE_THREADS, {.eventfd = EMFILE}, DC_EXHAUSTED, DC_OK, NULL},
};

TEST(engine_choice_follows_what_the_kernel_allows)
{
    for (size_t i = 0; i < DC_LEN(engine_rows); i++) {
        struct dc_sink_options options = {
            .engine = engine_rows[i].engine, .slots = 4, .slot_bytes = SLOT};
        struct place p;
        struct dc_err err = {0};

        print_message("%s\n", engine_rows[i].name);
        if (engine_rows[i].got && strcmp(engine_rows[i].got, "uring") == 0 &&
            !t_has_io_uring()) {
            report_skipped_without("io_uring");
            continue;
        }
        place_file(&p, true);
        refuse = engine_rows[i].refuse;
        (void)dc_sink_open(&p.target, &options, &p.sink, &err);
        assert_int_equal(err.kind, engine_rows[i].open);
        assert_int_equal(!p.sink, !engine_rows[i].got);
        if (p.sink) {
            assert_string_equal(p.sink->ops->name, engine_rows[i].got);
            put(p.sink, DC_SPAN_DATA, 0, SLOT);
            err = settle(p.sink);
            assert_int_equal(err.kind, engine_rows[i].use);
            assert_int_equal(p.sink->in_flight, 0);
            if (engine_rows[i].use == DC_OK)
                check(&p, 0, SLOT, 'd');
        }
        refuse = (struct refusals){0};
        place_close(&p);
    }
}

/* Closing does not submit the requests whose submission failed. */
TEST(a_failed_submit_stays_failed)
{
    const struct dc_sink_options options = {
        .engine = DC_ENGINE_URING, .slots = 4, .slot_bytes = SLOT};
    struct place p;
    struct dc_err err = {0};

    require_engine(options.engine);
    place_file(&p, false);
    assert_int_equal(dc_sink_open(&p.target, &options, &p.sink, &err), 0);
    put(p.sink, DC_SPAN_DATA, 0, SLOT);
    assert_int_equal(dc_sink_submit(p.sink, &err), 0);
    put(p.sink, DC_SPAN_DATA, SLOT, SLOT);
    refuse.submit = -EBADF;
    assert_int_equal(dc_sink_submit(p.sink, &err), -1);
    refuse = (struct refusals){0};
    assert_int_equal(p.sink->in_flight, 1);
    dc_sink_close(p.sink);
    p.sink = NULL;
    check(&p, SLOT, SLOT, (char)0xa5);
    place_close(&p);
}

TEST(a_flush_that_cannot_be_asked_for)
{
    struct place p;
    struct dc_err err = {0};

    place_open(&p, DC_ENGINE_URING, true);
    refuse.submit = -EBADF;
    assert_int_equal(sync_wait(p.sink, &err), DC_SYNC_FAIL);
    assert_int_equal(err.kind, DC_DEVICE);
    refuse = (struct refusals){0};
    place_close(&p); /* and does not wait for it */
}

/* As the default profiles of container runtimes do. */
static bool io_uring_forbid(void)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_io_uring_setup, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    const struct sock_fprog filter = {.len = DC_LEN(code), .filter = code};

    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

enum { AS_WANTED, NO_FILTER, NO_SINK, RING_THERE, WRONG_TEXT, NOT_WRITTEN };

/* Runs in the child, where a failed assertion would jump into the parent's test loop. */
static int without_io_uring(struct place *p)
{
    struct dc_sink_options options = {.engine = DC_ENGINE_AUTO, .slots = 4, .slot_bytes = SLOT};
    struct dc_err err = {0};
    struct dc_sink *ring = NULL;

    if (!io_uring_forbid())
        return NO_FILTER;
    if (dc_sink_open(&p->target, &options, &p->sink, &err) != 0 ||
        strcmp(p->sink->ops->name, "threads") != 0)
        return NO_SINK;
    options.engine = DC_ENGINE_URING;
    if (dc_sink_open(&p->target, &options, &ring, &err) == 0)
        return RING_THERE;
    if (err.kind != DC_DEVICE || !strstr(err.msg, "seccomp"))
        return WRONG_TEXT;
    put(p->sink, DC_SPAN_DATA, 0, SLOT);
    err = settle(p->sink);
    dc_sink_close(p->sink);
    return err.kind == DC_OK ? AS_WANTED : NOT_WRITTEN;
}

TEST(threads_are_used_where_seccomp_forbids_io_uring)
{
    struct place p;
    int status = 0;

    place_file(&p, false);
    fflush(NULL);
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0)
        _exit(without_io_uring(&p));
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    if (WEXITSTATUS(status) == NO_FILTER) {
        place_close(&p);
        skip_without("seccomp");
    }
    assert_int_equal(WEXITSTATUS(status), AS_WANTED);
    check(&p, 0, SLOT, 'd');
    place_close(&p);
}
