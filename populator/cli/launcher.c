// SPDX-License-Identifier: Apache-2.0
/*
 * cli/launcher.c - the kubectl-decant executable in the plugin archive. It runs lib/decant with
 * the dynamic linker and libraries in lib/. See deploy/package/plugin.
 *
 * An executable can specify its dynamic linker only by a fixed path, so this static program
 * locates it. No environment variable is set, because kubectl and credential helpers inherit
 * decant's environment and need the system's libraries.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

enum { EXIT_NOT_STARTED = 127 }; /* The exit code that shells use for a missing command. */

static int fail(const char *path)
{
    (void)fprintf(stderr,
                  "kubectl-decant: %s: %s. Keep this program beside the lib directory of its "
                  "archive, and put a symbolic link to it into PATH\n",
                  path, strerror(errno));
    return EXIT_NOT_STARTED;
}

int main(int argc, char **argv)
{
    const char *called = (const char *)getauxval(AT_EXECFN);
    char own[PATH_MAX], linker[PATH_MAX + sizeof "/lib/decant"], program[sizeof linker];

    if (!realpath(called, own))
        return fail(called);
    const int directory_len = (int)(strrchr(own, '/') - own);
    (void)snprintf(linker, sizeof linker, "%.*s/lib/ld.so", directory_len, own);
    (void)snprintf(program, sizeof program, "%.*s/lib/decant", directory_len, own);

    /* --argv0 lets decant re-execute itself via this program: see dc_get_executable_path(). */
    char *const first[] = {
        linker, "--inhibit-cache", "--library-path", "$ORIGIN", "--argv0", own, program};
    const size_t n_first = sizeof first / sizeof *first;
    char **args = calloc(n_first + (size_t)argc + 1, sizeof *args);
    if (!args)
        return fail(own);
    memcpy(args, first, sizeof first);
    memcpy(args + n_first, argv + 1, (size_t)argc * sizeof *args);
    (void)execv(linker, args);
    const int status = fail(linker);
    free(args);
    return status;
}
