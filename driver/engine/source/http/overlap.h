// SPDX-License-Identifier: Apache-2.0
/*
 * source/http/overlap.h - compares a few bytes that two responses both deliver. This reveals
 * ranges that have the right headers and the wrong content.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Set the file offset `at`, and zero the rest. */
struct overlap {
    uint64_t at;
    size_t len;
    char data[4096];
};

/* Stores the part of the data at file offset `off` that continues the sample. */
void overlap_record(struct overlap *o, uint64_t off, const char *data, size_t len);
/* Compares the bytes that both samples have. They must have the same `at`. */
bool overlap_differs(const struct overlap *a, const struct overlap *b);
