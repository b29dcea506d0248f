// SPDX-License-Identifier: Apache-2.0
/*
 * base/system/memory.h - how much memory this process may have, and the part that one fill
 * uses.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

/*
 * The lowest limit of this process's control group and of those above it, version 1 or 2, in
 * bytes; 0: there is none. root: where /proc and /sys are, "" but for tests.
 */
uint64_t dc_memory_find_limit(const char *root);

/*
 * What an image needs shows only as it is read: a decoder's window may be five times all else.
 * So the engine asks its owner before each large allocation.
 */
struct dc_memory_account {
    /* Whether the engine may use so many bytes in all. Any thread; it does not wait. */
    bool (*covers)(struct dc_memory_account *account, uint64_t bytes);
    _Atomic uint64_t used;
};

/* One user's part of an account. account NULL: nobody counts. */
struct dc_memory_part {
    struct dc_memory_account *account;
    uint64_t bytes;
};

/* Let the part have at least so many bytes. DC_NO_MEMORY, and it stays as it was. */
int dc_memory_grow(struct dc_memory_part *part, uint64_t bytes, struct dc_err *err);
void dc_memory_release(struct dc_memory_part *part);
