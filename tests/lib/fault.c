// SPDX-License-Identifier: Apache-2.0
/*
 * tests/lib/fault.c - see fault.h. Only allocations of the thread that armed the fault can
 * fail.
 */
#include "lib/fault.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>

static _Thread_local long left = -1;
static _Thread_local bool fired, paused;

void *__real_malloc(size_t size);
void *__real_calloc(size_t n, size_t size);
char *__real_strdup(const char *s);
void *__wrap_malloc(size_t size);
void *__wrap_calloc(size_t n, size_t size);
char *__wrap_strdup(const char *s);
void *__wrap_reallocarray(void *old, size_t n, size_t size);

void t_fault_arm(long nth)
{
    left = nth;
    fired = false;
}

bool t_fault_disarm(void)
{
    left = -1;
    return fired;
}

void t_fault_pause(bool pause)
{
    paused = pause;
}

static bool should_fail_allocation(void)
{
    if (paused || left < 0 || left-- > 0)
        return false;
    fired = true;
    errno = ENOMEM;
    return true;
}

void *__wrap_malloc(size_t size)
{
    return should_fail_allocation() ? NULL : __real_malloc(size);
}

void *__wrap_calloc(size_t n, size_t size)
{
    return should_fail_allocation() ? NULL : __real_calloc(n, size);
}

char *__wrap_strdup(const char *s)
{
    return should_fail_allocation() ? NULL : __real_strdup(s);
}

/* Not every program wraps this function, so it cannot call __real_reallocarray(). */
void *__wrap_reallocarray(void *old, size_t n, size_t size)
{
    size_t bytes;

    return should_fail_allocation() || __builtin_mul_overflow(n, size, &bytes)
               ? NULL
               : realloc(old, bytes);
}
