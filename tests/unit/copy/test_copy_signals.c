// SPDX-License-Identifier: Apache-2.0
/* unit/copy/test_copy_signals.c - a hung process exits after Ctrl-C. */
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/time/clock.h"
#include "copy/exit_codes.h"
#include "copy/signals.h"
#include "lib/test.h"

static void hang_until_stopped(void)
{
    struct dc_loop *loop;
    struct copy_stop *stop;
    struct dc_err err = {0};

    /* The loop never runs, so it needs no callback. */
    if (dc_loop_new(&loop, &err) != 0 ||
        copy_start_signal_thread(loop, NULL, NULL, "", &stop, &err) != 0)
        _exit(1);
    for (;;)
        (void)pause();
}

TEST(more_signals_do_not_delay_exit)
{
    const uint64_t until_ns = dc_clock_ns() + 20 * DC_NS_PER_S;
    int status = 0;

    copy_block_signals();
    const pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0)
        hang_until_stopped();
    while (waitpid(child, &status, WNOHANG) == 0) {
        (void)kill(child, dc_clock_ns() < until_ns ? SIGINT : SIGKILL);
        (void)kill(child, SIGUSR1);
        (void)poll(NULL, 0, 10);
    }
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), COPY_EXIT_INTERRUPTED);
}
