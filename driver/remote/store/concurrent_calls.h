// SPDX-License-Identifier: Apache-2.0
/* store/concurrent_calls.h - runs many small store calls, several at a time. */
#pragma once

#include "store/store.h"

/* Enough to hide the latency of a bucket, and far below the request rates that stores allow. */
#define DC_STORE_CONCURRENT_CALLS 16u

/* Receives a call that has finished a page, or has failed. Returning -1 ends all calls. */
typedef int dc_store_result_fn(void *arg, struct dc_store_call *c, struct dc_err *err);

/*
 * Runs n calls on the same store through all their pages, and releases them. They start in
 * order, and may finish in any order. A synchronous store runs them one after another.
 */
int dc_store_run_concurrently(struct dc_store_call *calls, size_t n, dc_store_result_fn *each,
                              void *arg, struct dc_err *err);
