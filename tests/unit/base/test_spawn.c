// SPDX-License-Identifier: Apache-2.0
/* unit/base/test_spawn.c - a child's descriptors, environment and signals. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/system/spawn.h"
#include "lib/test.h"

/* Runs a shell script, and returns its wait status. */
static int run_script(struct dc_spawn spec, char *script)
{
    int status;
    pid_t pid;

    spec.args = (char *const[]){spec.program ? "other-name" : "sh", "-c", script, NULL};
    assert_int_equal(dc_spawn(&spec, &pid), 0);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return status;
}

TEST(the_child_gets_its_descriptors_and_environment)
{
    int in[2], out[2];
    char text[32] = "";

    assert_int_equal(pipe2(out, O_CLOEXEC), 0);
    assert_int_equal(pipe2(in, O_CLOEXEC), 0);
    assert_int_equal(write(in[1], "a\n", 2), 2);
    const struct dc_spawn spec = {.program = "/bin/sh",
                                  .env = (char *const[]){"WORD=b", NULL},
                                  .input = in[0],
                                  .output = out[1],
                                  .errors = out[1],
                                  .extra = out[1]};
    assert_int_equal(run_script(spec, "read x; echo $x; echo $WORD >&2; echo $0 >&3"), 0);
    assert_true(read(out[0], text, sizeof text - 1) > 0);
    assert_string_equal(text, "a\nb\nother-name\n");
    for (size_t i = 0; i < 2; i++) {
        (void)close(in[i]);
        (void)close(out[i]);
    }
}

TEST(signals_are_unblocked_and_reset)
{
    const struct dc_spawn usual = {0}, reset = {.resets_all_signals = true};
    sigset_t blocked;

    sigemptyset(&blocked);
    sigaddset(&blocked, SIGUSR1);
    assert_int_equal(sigprocmask(SIG_BLOCK, &blocked, NULL), 0);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGHUP, SIG_IGN);
    assert_int_equal(WTERMSIG(run_script(usual, "kill -USR1 $$")), SIGUSR1);
    assert_int_equal(WTERMSIG(run_script(usual, "kill -PIPE $$")), SIGPIPE);
    assert_int_equal(run_script(usual, "kill -HUP $$"), 0);
    assert_int_equal(WTERMSIG(run_script(reset, "kill -HUP $$")), SIGHUP);
}

TEST(a_missing_program_is_reported)
{
    const struct dc_spawn spec = {.args = (char *const[]){"decant-no-such-program", NULL}};
    pid_t pid;

    assert_int_equal(dc_spawn(&spec, &pid), ENOENT);
}
