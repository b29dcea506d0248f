// SPDX-License-Identifier: Apache-2.0
/*
 * perf/threads/fake_affinity.c - with LD_PRELOAD, makes a program believe that it may run on
 * $PROCESSORS processors. A CPU quota of its cgroup still applies.
 */
#include <sched.h>
#include <stdlib.h>

static size_t processors = 1;

/* A sandboxed child erases its environment, so the variable is read at the start. */
__attribute__((constructor)) static void read_processor_count(void)
{
    const char *number = getenv("PROCESSORS");

    if (number)
        processors = strtoul(number, NULL, 10);
    /* While this variable is set, decant starts its sandboxed child without the library. */
    (void)unsetenv("LD_PRELOAD");
}

__attribute__((visibility("default"))) int sched_getaffinity(pid_t pid, size_t size,
                                                             cpu_set_t *mask)
{
    (void)pid;
    CPU_ZERO_S(size, mask);
    for (size_t i = 0; i < processors; i++)
        CPU_SET_S(i, size, mask);
    return 0;
}
