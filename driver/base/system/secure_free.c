// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/secure_free.c - wipes heap memory when it is freed.
 *
 * The JSON, HTTP, gRPC and TLS libraries copy passwords and free the copies without clearing
 * them, so a core file could reveal a password long after its use. This file overrides free()
 * and realloc(), for those libraries too, to clear each block first. Memory still comes from
 * the C library.
 *
 * Blocks larger than DC_WIPE_MAX, blocks that are never freed, and stacks are not wiped.
 *
 * Only executables link this file. Sanitizer builds omit it because they replace the allocator
 * themselves.
 */
#include <malloc.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/secret_text.h"

/* glibc's own functions remain usable under these names. See its manual, "Replacing malloc". */
void __libc_free(void *p);
void *__libc_realloc(void *p, size_t size);

/*
 * Export the overrides so that shared libraries use them too. Their parameter names match
 * <stdlib.h>.
 */
#define EXPORTED __attribute__((visibility("default")))

EXPORTED void free(void *__ptr)
{
    void *p = __ptr;

    if (!p) /* OpenSSL calls free(NULL) dozens of times per TLS record. */
        return;
    size_t size = malloc_usable_size(p);
    if (size <= DC_WIPE_MAX)
        explicit_bzero(p, size);
    __libc_free(p);
}

EXPORTED void *realloc(void *__ptr, size_t __size)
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
