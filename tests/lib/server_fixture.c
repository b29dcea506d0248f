// SPDX-License-Identifier: Apache-2.0
/* lib/server_fixture.c - see server_fixture.h. */
#include "lib/server_fixture.h"

#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

extern char **environ;

/* The logs of the test's servers, in unnamed files. */
static struct {
    pid_t pid;
    int log;
} servers[64];
static size_t n_servers;

static bool has_ended(pid_t pid)
{
    siginfo_t info = {0};

    return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
           info.si_pid == pid;
}

/* Returns the port that the server has logged, or 0 if it has not yet. */
static int port_said(int log)
{
    char text[8192];
    ssize_t n = pread(log, text, sizeof text - 1, 0);

    text[n > 0 ? n : 0] = '\0';
    const char *serving = strstr(text, "msg=serving");
    const char *port = serving ? strstr(serving, " port=") : NULL;
    /* Wait for the whole line, because the number may be incomplete. */
    return port && strchr(port, '\n') ? (int)strtol(port + strlen(" port="), NULL, 10) : 0;
}

int spawn_server(char *const argv[], pid_t *ret)
{
    posix_spawn_file_actions_t actions;
    int port, log = open("/tmp", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

    assert_true(log >= 0 && n_servers < sizeof servers / sizeof servers[0]);
    assert_int_equal(posix_spawn_file_actions_init(&actions), 0);
    assert_int_equal(posix_spawn_file_actions_adddup2(&actions, log, STDERR_FILENO), 0);
    assert_int_equal(posix_spawn(ret, argv[0], &actions, NULL, argv, environ), 0);
    posix_spawn_file_actions_destroy(&actions);
    servers[n_servers].pid = *ret;
    servers[n_servers++].log = log;
    while ((port = port_said(log)) == 0 && !has_ended(*ret))
        (void)poll(NULL, 0, 2);
    if (port == 0)
        show_server_log(*ret);
    return port;
}

enum { TAIL = 8192 };

static const char *read_log_tail(pid_t pid, char text[TAIL + 1])
{
    text[0] = '\0';
    for (size_t i = 0; i < n_servers; i++) {
        off_t end = servers[i].pid == pid ? lseek(servers[i].log, 0, SEEK_END) : 0;
        off_t from = end > TAIL ? end - TAIL : 0;
        ssize_t n = end > 0 ? pread(servers[i].log, text, TAIL, from) : 0;

        if (n > 0)
            text[n] = '\0';
    }
    return text;
}

void show_server_log(pid_t pid)
{
    char text[TAIL + 1];

    (void)fputs(read_log_tail(pid, text), stderr);
}

void await_server_log(pid_t pid, const char *wanted)
{
    char text[TAIL + 1];

    for (int i = 0; i < 1000; i++) {
        if (strstr(read_log_tail(pid, text), wanted))
            return;
        (void)poll(NULL, 0, 10);
    }
    fail_msg("the log lacks %s: %s", wanted, text);
}
