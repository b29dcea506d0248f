// SPDX-License-Identifier: Apache-2.0
/* base/system/required_memory.c - an allocator that never returns NULL. */
#include "base/system/required_memory.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static int code_without_memory;

static void *allocate_or_exit(size_t size)
{
    void *memory = malloc(size);

    if (!memory) {
        (void)fputs("out of memory\n", stderr);
        _exit(code_without_memory);
    }
    return memory;
}

void dc_json_require_memory(int exit_code)
{
    code_without_memory = exit_code;
    json_set_alloc_funcs(allocate_or_exit, free);
}
