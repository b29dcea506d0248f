// SPDX-License-Identifier: Apache-2.0
/* base/system/spawn.h - starts a program with the given descriptors. */
#pragma once
#include <stdbool.h>
#include <sys/types.h>

struct dc_spawn {
    char *const *args;   /* NULL-terminated. */
    char *const *env;    /* NULL-terminated, or NULL to inherit the environment. */
    const char *program; /* The file to run, or NULL to look up args[0] in PATH. */
    /* The child's descriptors 0 to 3. The child inherits one whose entry is 0 or negative. */
    int input, output, errors, extra;
    /* Restore the default action of all ignored signals, not only that of SIGPIPE. */
    bool resets_all_signals;
};

/*
 * Starts the program with no blocked signals, so that Ctrl-C stops it even if the caller blocks
 * them. Returns 0 or an errno value. The caller waits for the child.
 */
int dc_spawn(const struct dc_spawn *spec, pid_t *ret);
