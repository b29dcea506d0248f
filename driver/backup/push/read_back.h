// SPDX-License-Identifier: Apache-2.0
/* push/read_back.h - reads a stored object, and compares it with the checksums of its parts. */
#pragma once
#include "push/push.h"
#include "push/store_prefix.h"

struct dc_read_back {
    const char *name;
    const char *version;
    const struct dc_multipart *sent; /* The size and SHA-256 of each part. */
    enum dc_read_back_mode mode;
    unsigned connections;
    /* Optional. Receives the number of bytes read so far. */
    void (*progress)(void *arg, uint64_t bytes);
    void *arg;
};

/*
 * Fails with DC_CHANGED if the object differs. A sample is one part. Its choice depends on the
 * contents, so damage that one attempt has found is found again by the next.
 */
int dc_read_back(const struct dc_store_prefix *f, const struct dc_read_back *what,
                 struct dc_err *err);

/*
 * Compares what->sent with the checksums that the store reports for the parts of an unfinished
 * upload. Fails with DC_CHANGED if they differ. *ret_all is false if the last part could not be
 * compared, because a longer one from an interrupted push has not been cut off yet.
 */
int dc_read_back_upload(const struct dc_store_prefix *f, const struct dc_read_back *what,
                        const struct dc_multipart *upload, bool *ret_all, struct dc_err *err);
