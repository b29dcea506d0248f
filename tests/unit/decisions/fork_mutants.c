// SPDX-License-Identifier: Apache-2.0
/*
 * decisions/fork_mutants.c - runs a test program's main() once for each number in $MUTANTS.
 * Forking saves loading the shared libraries each time. See mutant_runner.py.
 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

int selected_mutant;

static void limit_child(long cpu_ms)
{
    const struct itimerval limit = {.it_value = {cpu_ms / 1000, cpu_ms % 1000 * 1000}};

    if (setrlimit(RLIMIT_CORE, &(struct rlimit){0}) != 0 ||
        setitimer(ITIMER_PROF, &limit, NULL) != 0)
        _exit(2);
}

static void report_child(pid_t child)
{
    struct rusage usage;
    struct timeval cpu;
    int status;

    if (child < 0 || wait4(child, &status, 0, &usage) != child)
        _exit(2);
    timeradd(&usage.ru_utime, &usage.ru_stime, &cpu);
    (void)dprintf(STDOUT_FILENO, "\nmutant ended: %d %ld\n", status,
                  cpu.tv_sec * 1000 + cpu.tv_usec / 1000);
}

/* Only the children return, and go on to main(). */
__attribute__((constructor)) static void fork_each_mutant(void)
{
    const char *cpu_ms = getenv("MUTANT_CPU_MS");

    for (char *numbers = getenv("MUTANTS"); cpu_ms && numbers && *numbers;) {
        selected_mutant = (int)strtol(numbers, &numbers, 10);
        const pid_t child = fork();

        if (child == 0) {
            limit_child(strtol(cpu_ms, NULL, 10));
            return;
        }
        report_child(child);
    }
    _exit(0);
}
