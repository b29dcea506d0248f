// SPDX-License-Identifier: Apache-2.0
/* copy/signals.c - a thread that handles SIGINT and SIGTERM. */
#include "copy/signals.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/time/clock.h"
#include "copy/exit_codes.h"

/* copy_end_signal_thread() sends this signal to the signal thread to make it exit. */
#define END_SIGNAL SIGUSR1

struct copy_stop {
    struct dc_loop_work work; /* Posted to the loop on the first signal. */
    struct dc_loop *loop;
    void (*on_stop)(void *arg);
    void *arg;
    const char *interrupt_message;
    pthread_t thread;
    sigset_t signals;
    atomic_bool allows_slow_cleanup;
};

static void on_stop_requested(struct dc_loop_work *w)
{
    struct copy_stop *s = dc_container_of(w, struct copy_stop, work);

    s->on_stop(s->arg);
}

/* Waits for a signal and returns it. Returns -1 at `until_ns`, unless that is 0. */
static int wait_for_signal(const struct copy_stop *s, uint64_t until_ns)
{
    siginfo_t info;

    for (;;) {
        const uint64_t now_ns = dc_clock_ns();
        const uint64_t left_ns = until_ns - DC_MIN(until_ns, now_ns);
        const struct timespec left = {.tv_sec = (time_t)(left_ns / DC_NS_PER_S),
                                      .tv_nsec = (long)(left_ns % DC_NS_PER_S)};
        int got = until_ns ? sigtimedwait(&s->signals, &info, &left)
                           : sigwaitinfo(&s->signals, &info);

        if (got == END_SIGNAL && info.si_pid != getpid())
            continue; /* Another process sent this signal. */
        if (got >= 0 || errno == EAGAIN)
            return got;
    }
}

static void *run_signal_thread(void *arg)
{
    struct copy_stop *s = arg;

    if (wait_for_signal(s, 0) == END_SIGNAL)
        return NULL;
    dc_loop_post(s->loop, &s->work);
    const uint64_t until_ns = dc_clock_ns() + COPY_GRACE_MS * DC_NS_PER_MS;
    for (;;) {
        int got = wait_for_signal(s, until_ns);

        if (got == END_SIGNAL)
            return NULL;
        if (got < 0)
            break; /* The grace period has expired. */
    }
    if (s->allows_slow_cleanup && wait_for_signal(s, 0) == END_SIGNAL)
        return NULL;
    ssize_t ignored = write(STDERR_FILENO, s->interrupt_message, strlen(s->interrupt_message));
    (void)ignored;
    _exit(COPY_EXIT_INTERRUPTED);
}

static void get_handled_signals(sigset_t *ret)
{
    sigemptyset(ret);
    sigaddset(ret, SIGINT);
    sigaddset(ret, SIGTERM);
    sigaddset(ret, END_SIGNAL);
}

void copy_block_signals(void)
{
    sigset_t signals;

    get_handled_signals(&signals);
    (void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
}

int copy_start_signal_thread(struct dc_loop *loop, void (*asked)(void *arg), void *arg,
                             const char *last_words, struct copy_stop **ret, struct dc_err *err)
{
    struct copy_stop *s = dc_xcalloc(1, sizeof *s);

    *s = (struct copy_stop){.work.run = on_stop_requested,
                            .loop = loop,
                            .on_stop = asked,
                            .arg = arg,
                            .interrupt_message = last_words};
    get_handled_signals(&s->signals);
    int rc = pthread_create(&s->thread, NULL, run_signal_thread, s);
    if (rc != 0) {
        free(s);
        return dc_fail(err, DC_INTERNAL, rc, "start a thread for signals");
    }
    *ret = s;
    return 0;
}

void copy_allow_slow_cleanup(struct copy_stop *s)
{
    s->allows_slow_cleanup = true;
}

void copy_end_signal_thread(struct copy_stop *s)
{
    if (!s)
        return;
    (void)pthread_kill(s->thread, END_SIGNAL);
    (void)pthread_join(s->thread, NULL);
    free(s);
}
