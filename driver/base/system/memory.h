// SPDX-License-Identifier: Apache-2.0
/* base/system/memory.h - accounts for the memory that a fill uses. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

/*
 * Tracks the memory used by a fill. An image's needs are only known while reading it: a
 * decompression window can be five times as large as everything else. The engine therefore asks
 * for permission before each large allocation.
 */
struct dc_memory_account {
    /*
     * Returns whether the engine may use `bytes` in total. Called from any thread, and must not
     * block.
     */
    bool (*may_use)(struct dc_memory_account *account, uint64_t bytes);
    _Atomic uint64_t used;
};

/*
 * The memory that one component has reserved from an account. A NULL account grants
 * every request.
 */
struct dc_memory_charge {
    struct dc_memory_account *account;
    uint64_t bytes;
};

/* Grows the reservation to at least `bytes`. Fails with DC_NO_MEMORY, leaving it unchanged. */
int dc_memory_grow(struct dc_memory_charge *part, uint64_t bytes, struct dc_err *err);
void dc_memory_release(struct dc_memory_charge *part);
