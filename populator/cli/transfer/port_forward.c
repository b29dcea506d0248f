// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/port_forward.c - reaches decant-gateway through the API server by running
 * `kubectl port-forward`.
 *
 * The port-forward protocol (streams over SPDY or WebSockets) changes between Kubernetes
 * versions. Decant runs as a kubectl plugin, so the user already has a kubectl that works with
 * the cluster.
 */
#include "cli/common/find_installation.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "net/loop.h"

#define OUTPUT_MAX (16u * 1024)
#define READY_MS   20000u
#define ARGS_MAX   16

struct cli_forward {
    struct dc_loop *loop;
    struct dc_loop_fd out;
    struct dc_loop_timer start_timer;
    pid_t pid; /* kubectl's process ID, or 0 if it has not started. */
    uint16_t port;
    bool ended, timed_out;
    char address[CLI_FORWARD_ADDRESS_SIZE];
    struct dc_buf output; /* kubectl's output, collected until the local port is known. */
};

uint16_t cli_forward_parse_port(const char *line)
{
    static const char words[] = "Forwarding from 127.0.0.1:";
    const char *at = strstr(line, words);
    unsigned long port;
    char *end;

    if (!at)
        return 0;
    at += strlen(words);
    if (*at < '0' || *at > '9')
        return 0;
    port = strtoul(at, &end, 10);
    return strncmp(end, " -> ", 4) == 0 && port > 0 && port <= UINT16_MAX ? (uint16_t)port : 0;
}

static void read_kubectl_output(struct cli_forward *f)
{
    char part[1024];
    ssize_t n = read(f->out.fd, part, sizeof part);

    if (n < 0 && (errno == EINTR || errno == EAGAIN))
        return;
    if (n <= 0) {
        f->ended = true;
        dc_loop_fd_remove(f->loop, &f->out);
        return;
    }
    if (f->port > 0)
        return; /* Discard later output, such as "Handling connection for 40123". */
    (void)dc_buf_add(&f->output, part, (size_t)n);
    f->port = f->output.failed ? 0 : cli_forward_parse_port(f->output.data);
    if (f->port > 0)
        (void)snprintf(f->address, sizeof f->address, "127.0.0.1:%u", f->port);
}

static void on_output(struct dc_loop_fd *w, uint32_t events)
{
    (void)events;
    read_kubectl_output(dc_container_of(w, struct cli_forward, out));
}

static void on_start_timeout(struct dc_loop_timer *t)
{
    dc_container_of(t, struct cli_forward, start_timer)->timed_out = true;
}

/*
 * Runs in the forked child, so it is limited to async-signal-safe calls. kubectl receives
 * SIGTERM when the parent exits for any reason, which dc_spawn() cannot arrange.
 */
static void exec_kubectl(char *const args[], int out, pid_t parent)
{
    sigset_t none;

    sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)signal(SIGPIPE, SIG_DFL);
    (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (getppid() != parent || dup2(out, STDOUT_FILENO) < 0 || dup2(out, STDERR_FILENO) < 0)
        _exit(127);
    (void)execvp(args[0], args);
    static const char why[] = "kubectl cannot be started: is it in PATH?";
    ssize_t ignored = write(STDERR_FILENO, why, sizeof why - 1);
    (void)ignored;
    _exit(127);
}

static int start_kubectl(struct cli_forward *f, char *const args[], struct dc_err *err)
{
    pid_t parent = getpid();
    int fds[2];

    if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) != 0)
        return dc_fail(err, DC_INTERNAL, errno, "pipe");
    f->pid = fork();
    if (f->pid == 0)
        exec_kubectl(args, fds[1], parent);
    (void)close(fds[1]);
    f->out.fd = fds[0];
    if (f->pid < 0) {
        f->pid = 0;
        return dc_fail(err, DC_INTERNAL, errno, "start kubectl");
    }
    return dc_loop_fd_add(f->loop, &f->out, err);
}

static int await_port(struct cli_forward *f, const struct cli_session *s, struct dc_err *err)
{
    dc_loop_timer_arm(f->loop, &f->start_timer, READY_MS);
    while (f->port == 0 && !f->ended && !f->timed_out && !s->interrupted)
        if (dc_loop_step(f->loop, -1, err) != 0)
            return -1;
    dc_loop_timer_disarm(f->loop, &f->start_timer);
    if (s->interrupted)
        return dc_fail(err, DC_CANCELLED, 0, "interrupted");
    if (f->port > 0)
        return 0;
    const char *output = f->output.data ? f->output.data : "nothing";
    const char *why = strcasestr(output, "forbidden")
                          ? "ask an administrator for the role decant-port-forward"
                      : f->ended ? "it ended"
                                 : "it is not ready";
    return dc_fail(err, DC_UNAVAILABLE, 0, "kubectl port-forward to decant-gateway: %s: %.*s",
                   why, (int)strcspn(output, "\n"), output);
}

int cli_forward_open(struct cli_session *s, const struct cli_settings *settings, const char *ns,
                     struct cli_forward **ret, struct dc_err *err)
{
    struct cli_forward *f = dc_xcalloc(1, sizeof *f);
    char *args[ARGS_MAX] = {"kubectl",     "port-forward",        "--address=127.0.0.1",
                            "--namespace", (char *)(uintptr_t)ns, "service/decant-gateway",
                            ":443"};
    size_t n = 7;

    *f = (struct cli_forward){.loop = s->loop,
                              .out = {.ready = on_output, .fd = -1, .events = EPOLLIN},
                              .start_timer.fire = on_start_timeout,
                              .output = DC_BUF(OUTPUT_MAX)};
    if (settings->kubeconfig) {
        args[n++] = "--kubeconfig";
        args[n++] = (char *)(uintptr_t)settings->kubeconfig;
    }
    if (settings->context) {
        args[n++] = "--context";
        args[n++] = (char *)(uintptr_t)settings->context;
    }
    if (start_kubectl(f, args, err) != 0 || await_port(f, s, err) != 0) {
        cli_forward_close(f);
        return -1;
    }
    *ret = f;
    return 0;
}

const char *cli_forward_get_address(struct cli_forward *f)
{
    return f->ended ? NULL : f->address;
}

void cli_forward_close(struct cli_forward *f)
{
    int status;

    if (!f)
        return;
    dc_loop_timer_disarm(f->loop, &f->start_timer);
    if (f->out.added)
        dc_loop_fd_remove(f->loop, &f->out);
    dc_close_at(&f->out.fd);
    if (f->pid > 0) {
        (void)kill(f->pid, SIGTERM);
        while (waitpid(f->pid, &status, 0) < 0 && errno == EINTR)
            continue;
    }
    dc_buf_free(&f->output);
    free(f);
}
