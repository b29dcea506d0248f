// SPDX-License-Identifier: Apache-2.0
/* lib/server_fixture.h - our own servers as processes of a test. */
#pragma once
#include <sys/types.h>

/*
 * Run argv[0] until its log says on which port it serves. Returns the port, 0: it ended without one,
 * and its log went to standard error.
 */
int spawn_server(char *const argv[], pid_t *ret);

/* The last of its log goes to standard error, which has a sanitizer's report. */
void show_server_log(pid_t pid);
/* Fails the test unless the text appears near the end of its log within ten seconds. */
void await_server_log(pid_t pid, const char *wanted);
