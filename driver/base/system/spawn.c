// SPDX-License-Identifier: Apache-2.0
/* base/system/spawn.c - starts a program with the given descriptors. */
#include "base/system/spawn.h"

#include <signal.h>
#include <spawn.h>
#include <unistd.h>

#include "base/num.h"

static int set_descriptors(const struct dc_spawn *spec, posix_spawn_file_actions_t *files)
{
    /* Descriptor 3 comes last, because it may be the source of one of the others. */
    const int fds[] = {spec->input, spec->output, spec->errors, spec->extra};
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < DC_LEN(fds); i++)
        if (fds[i] > 0)
            rc = posix_spawn_file_actions_adddup2(files, fds[i], (int)i);
    return rc;
}

static int spawn_with_files(const struct dc_spawn *spec,
                            const posix_spawn_file_actions_t *files, pid_t *ret)
{
    posix_spawnattr_t attr;
    sigset_t none, reset;
    int rc = posix_spawnattr_init(&attr);

    if (rc != 0)
        return rc;
    (void)sigemptyset(&none);
    (void)(spec->resets_all_signals ? sigfillset(&reset) : sigemptyset(&reset));
    (void)sigaddset(&reset, SIGPIPE);
    (void)posix_spawnattr_setsigmask(&attr, &none);
    (void)posix_spawnattr_setsigdefault(&attr, &reset);
    (void)posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    rc = posix_spawnp(ret, spec->program ? spec->program : spec->args[0], files, &attr,
                      spec->args, spec->env ? spec->env : environ);
    (void)posix_spawnattr_destroy(&attr);
    return rc;
}

int dc_spawn(const struct dc_spawn *spec, pid_t *ret)
{
    posix_spawn_file_actions_t files;
    int rc = posix_spawn_file_actions_init(&files);

    if (rc != 0)
        return rc;
    rc = set_descriptors(spec, &files);
    if (rc == 0)
        rc = spawn_with_files(spec, &files, ret);
    (void)posix_spawn_file_actions_destroy(&files);
    return rc;
}
