// SPDX-License-Identifier: Apache-2.0
/* base/system/required_memory.c - allocators that never return NULL. */
#include "base/system/required_memory.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int code_without_memory = EXIT_FAILURE;

void dc_require_memory(int exit_code)
{
    code_without_memory = exit_code;
    json_set_alloc_funcs(dc_xmalloc, free);
}

void *dc_xcheck(void *memory)
{
    if (!memory) {
        (void)fputs("out of memory\n", stderr);
        _exit(code_without_memory);
    }
    return memory;
}

void *dc_xmalloc(size_t size)
{
    return dc_xcheck(malloc(size));
}

void *dc_xcalloc(size_t n, size_t size)
{
    return dc_xcheck(calloc(n, size));
}

void *dc_xreallocarray(void *memory, size_t n, size_t size)
{
    /* For a size of 0, realloc() frees the memory and returns NULL. */
    return dc_xcheck(reallocarray(memory, n ? n : 1, size ? size : 1));
}

char *dc_xstrdup(const char *text)
{
    return dc_xcheck(strdup(text));
}

char *dc_xstrndup(const char *text, size_t max)
{
    return dc_xcheck(strndup(text, max));
}

char *dc_xasprintf(const char *fmt, ...)
{
    va_list arguments;
    char *text;
    int len;

    va_start(arguments, fmt);
    len = vasprintf(&text, fmt, arguments);
    va_end(arguments);
    return dc_xcheck(len < 0 ? NULL : text);
}
