// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/secure_free.c - what a program of ours frees is overwritten.
 *
 * A password passes through libraries that copy it and free the copies as they are: JSON, HTTP,
 * gRPC, TLS. Their memory would show it in a core file long after the fill that needed it. So the
 * programs replace free() and realloc() of the C library, which the libraries call too, by ones
 * that clear a block first. Nothing else changes: memory still comes from the C library.
 *
 * Blocks of more than DC_WIPE_MAX are left as they are. What is not freed, and what is on stacks, stays.
 *
 * Linked into programs only, and not into sanitizers' builds, which bring their own.
 */
#include <malloc.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/secret_text.h"

/* GNU C Library manual, "Replacing malloc": the library's own go on working behind ours. */
void __libc_free(void *p);
void *__libc_realloc(void *p, size_t size);

/* Seen by the libraries as well. Parameters are called as in <stdlib.h>. */
#define OURS __attribute__((visibility("default")))

OURS void free(void *__ptr)
{
    void *p = __ptr;

    if (!p) /* OpenSSL does that dozens of times for each record that it reads or writes */
        return;
    size_t size = malloc_usable_size(p);
    if (size <= DC_WIPE_MAX)
        explicit_bzero(p, size);
    __libc_free(p);
}

OURS void *realloc(void *__ptr, size_t __size)
{
    void *p = __ptr;
    size_t size = __size;
    size_t had = p ? malloc_usable_size(p) : 0;

    if (had == 0 || size == 0 || had > DC_WIPE_MAX) {
        if (p && had <= DC_WIPE_MAX)
            explicit_bzero(p, had);
        return __libc_realloc(p, size);
    }
    if (size <= had && size >= had / 2)
        return p;
    void *moved = malloc(size);
    if (!moved)
        return NULL;
    memcpy(moved, p, DC_MIN(had, size));
    free(p);
    return moved;
}
