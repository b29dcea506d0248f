// SPDX-License-Identifier: Apache-2.0
/* push/put_text.h - an object of a bucket from memory, with one request. */
#pragma once
#include "push/bucket_call.h"

/* ret_digest: its checksum. */
int dc_put_text(struct dc_bucket *b, const void *data, size_t len, bool read_back,
                char ret_digest[DC_DIGEST_TEXT], struct dc_err *err);

enum dc_put_created {
    DC_PUT_TAKEN,   /* the store has kept the condition, or ignores it */
    DC_PUT_EXISTS,  /* nothing was written; an earlier try may be what is there */
    DC_PUT_UNKNOWN, /* nothing was written, as the store refuses the condition */
};
/* The same unless there is such an object: "Conditional writes" in Amazon's S3 user guide. It is not read back. */
int dc_put_text_if_absent(struct dc_bucket *b, const void *data, size_t len,
                          enum dc_put_created *ret, struct dc_err *err);
