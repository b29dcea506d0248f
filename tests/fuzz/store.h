// SPDX-License-Identifier: Apache-2.0
/* fuzz/store.h - a bucket whose answers are a fuzzer's input; it wraps dc_call_start(). */
#pragma once
#include "decant/source.h"
#include "store/store.h"

struct fuzz_store {
    struct dc_source_spec spec;
    struct dc_store *objects;
    /* If NULL, every request gets fuzz_answer. */
    const char *(*choose)(const struct dc_store_call *call);
};

extern const char *fuzz_answer; /* also for stores that the code under test opens itself */

/* `ret` must not be moved afterwards. */
void fuzz_store_open(struct fuzz_store *ret, const char *url,
                     const char *(*choose)(const struct dc_store_call *call));
void fuzz_store_close(struct fuzz_store *s);
