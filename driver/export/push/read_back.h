// SPDX-License-Identifier: Apache-2.0
/* push/read_back.h - whether an object of a bucket is what was sent: it is read as a whole, for its checksum. */
#pragma once
#include "push/bucket_call.h"

struct dc_read_back {
    uint64_t bytes;     /* that the object has; not 0 */
    const char *digest; /* "sha256:HEX" of them       */
    /* NULL, or hears how many of them were read. */
    void (*progress)(void *arg, uint64_t bytes);
    void *arg;
};

/* DC_CHANGED: it is something else. */
int dc_read_back(struct dc_bucket *b, const struct dc_read_back *what, struct dc_err *err);
