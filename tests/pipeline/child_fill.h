// SPDX-License-Identifier: Apache-2.0
/*
 * pipeline/child_fill.h - a fill in a process of its own, which the test can kill.
 *
 * Fork all children before the web server starts: a child inherits the locks that other threads hold, also those of
 * the sanitizers, and nobody would release them.
 */
#pragma once
#include <sys/types.h>

#include "pipeline/fixture.h"

struct t_child {
    pid_t pid;
    int socket;
};

/* The child waits for its URL. It exits with 0 if the fill succeeds. */
void t_child_fork(struct t_child *c, const struct dc_fill_spec *spec);
/* Waits until the child has written to its target (true) or has exited (false). */
bool t_child_fill(const struct t_child *c, const char *url);
/* Sends the signal unless it is 0, waits for the child, and returns its waitpid() status. */
int t_child_end(const struct t_child *c, int signal);
