// SPDX-License-Identifier: Apache-2.0
/*
 * fuzz/fuzz.h - the entry point that libFuzzer, AFL and replay.c call, and helpers that split
 * the input.
 */
#pragma once
#include <assert.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Consumes the first byte, which selects how the rest is read. Returns 0 for an empty input. */
static inline unsigned fuzz_choice(const uint8_t **data, size_t *size)
{
    if (*size == 0)
        return 0;
    (*size)--;
    return *(*data)++;
}

/* Consumes the bytes up to the next `end`, or all of them, and returns them as a new string. */
static inline char *fuzz_text(const uint8_t **data, size_t *size, char end)
{
    const uint8_t *stop = *size > 0 ? memchr(*data, end, *size) : NULL;
    size_t len = stop ? (size_t)(stop - *data) : *size;
    char *text = calloc(1, len + 1);

    assert(text);
    if (len > 0)
        memcpy(text, *data, len);
    *data += len + (stop != NULL);
    *size -= len + (stop != NULL);
    return text;
}
