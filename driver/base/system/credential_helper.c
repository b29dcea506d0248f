// SPDX-License-Identifier: Apache-2.0
/* base/system/credential_helper.c - start a program, and read what it prints. */
#include "base/system/credential_helper.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/spawn.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"

#define CHILD_OUTPUT_MAX (1 * DC_MIB) /* Tokens are only a few KiB. */
#define WAIT_MS          60000u       /* The user may have to log in interactively. */

/* Reads the child's output until end of file or the timeout. */
static int read_output(int fd, struct dc_buf *ret, struct dc_err *err)
{
    uint64_t until = dc_clock_ns() + WAIT_MS * DC_NS_PER_MS;
    struct pollfd p = {.fd = fd, .events = POLLIN};
    char part[4096];

    for (;;) {
        uint64_t now = dc_clock_ns();
        int got = now < until ? poll(&p, 1, (int)((until - now) / DC_NS_PER_MS) + 1) : 0;

        if (got == 0)
            return dc_fail(err, DC_TIMEOUT, 0, "no response within %u s", WAIT_MS / 1000);
        ssize_t n = got > 0 ? read(fd, part, sizeof part) : -1;
        if (n == 0)
            return 0;
        if (n < 0 && errno != EINTR)
            return dc_fail(err, DC_DENIED, errno, "its output cannot be read");
        if (n > 0 && !dc_buf_add(ret, part, (size_t)n))
            return dc_fail(err, DC_CORRUPT, 0, "its output is larger than %llu MiB",
                           CHILD_OUTPUT_MAX / DC_MIB);
    }
}

/* Returns the read end of a pipe that yields text and then end of file. */
static int make_input(const char *text, int *ret, struct dc_err *err)
{
    const size_t len = strlen(text);
    int fds[2];

    if (len > PIPE_BUF || pipe2(fds, O_CLOEXEC) != 0)
        return dc_fail(err, DC_INTERNAL, len > PIPE_BUF ? E2BIG : errno, "pipe");
    dc_autoclose int to = fds[1];
    *ret = fds[0];
    return write(to, text, len) == (ssize_t)len ? 0 : dc_fail(err, DC_INTERNAL, errno, "pipe");
}

int dc_child_run(const struct dc_child *p, struct dc_buf *ret, struct dc_err *err)
{
    const char *hint = p->hint ? p->hint : "";
    dc_autoclose int input = -1;
    int fds[2], status = 0;
    pid_t pid;

    ret->max = CHILD_OUTPUT_MAX;
    if (p->input && make_input(p->input, &input, err) != 0)
        return -1;
    if (pipe2(fds, O_CLOEXEC) != 0)
        return dc_fail(err, DC_INTERNAL, errno, "pipe");
    dc_autoclose int in = fds[0];
    const struct dc_spawn child = {
        .args = p->args, .env = p->env, .input = input, .output = fds[1]};
    int rc = dc_spawn(&child, &pid);
    (void)close(fds[1]);
    if (rc != 0)
        return dc_fail(err, DC_NOT_FOUND, rc, "it cannot be started%s%s", hint[0] ? ": " : "",
                       hint);
    rc = read_output(in, ret, err);
    if (rc != 0)
        (void)kill(pid, SIGKILL);
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
        continue;
    if (rc == 0 && !(WIFEXITED(status) && WEXITSTATUS(status) == 0))
        return dc_fail(err, DC_DENIED, 0, "it failed (%s %d)",
                       WIFEXITED(status) ? "exit code" : "signal",
                       WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
    return rc;
}

void dc_child_output_done(struct dc_buf *b)
{
    if (b->data)
        explicit_bzero(b->data, b->len);
    dc_buf_free(b);
}
