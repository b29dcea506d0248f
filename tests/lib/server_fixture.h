// SPDX-License-Identifier: Apache-2.0
/* lib/server_fixture.h - runs Decant's servers as child processes of a test. */
#pragma once
#include <sys/types.h>

/*
 * Starts argv[0], and returns the port that it logs. If it exits first, prints its log to
 * standard error and returns 0.
 */
int spawn_server(char *const argv[], pid_t *ret);

/* Prints the end of the server's log, with any sanitizer report, to standard error. */
void show_server_log(pid_t pid);
/* Fails the test unless the text appears near the end of its log within ten seconds. */
void await_server_log(pid_t pid, const char *wanted);
