// SPDX-License-Identifier: Apache-2.0
/* tests/lib/skip.c - checks for the privileges and programs that tests need. */
#include "lib/skip.h"

#include <limits.h>
#include <linux/io_uring.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

bool t_has_program(const char *name)
{
    for (const char *dir = getenv("PATH"); dir && *dir; dir += strspn(dir, ":")) {
        size_t len = strcspn(dir, ":");
        char path[PATH_MAX];

        (void)snprintf(path, sizeof path, "%.*s/%s", (int)len, dir, name);
        if (access(path, X_OK) == 0)
            return true;
        dir += len;
    }
    return false;
}

bool t_has_io_uring(void)
{
    struct io_uring_params params = {0};
    int fd = (int)syscall(SYS_io_uring_setup, 1, &params);

    if (fd >= 0)
        close(fd);
    return fd >= 0;
}

bool t_may_mount(void)
{
    int status = -1;
    pid_t child = fork();

    if (child == 0)
        _exit(unshare(CLONE_NEWNS) != 0 ||
              mount("none", "/", "none", MS_REC | MS_PRIVATE, NULL) != 0);
    return child > 0 && waitpid(child, &status, 0) == child && status == 0;
}

void t_require_program(const char *name)
{
    if (t_has_program(name))
        return;
    report_skipped_without(name);
    exit(77);
}
