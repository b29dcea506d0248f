// SPDX-License-Identifier: Apache-2.0
/* source/decrypt.h - decrypts the data read by another source. */
#pragma once
#include "age/age.h"
#include "source/source.h"

/*
 * Replaces `*source` with a source that owns it and decrypts a whole encrypted volume. On
 * failure, `*source` is unchanged.
 */
int source_decrypt_whole(const char *key, const struct dc_source_options *options,
                         struct dc_source **source, struct dc_err *err);

/* --- Verifying `dc_source_options.checksum` --- */

struct stored_checksum {
    /* Hashes the encrypted bytes. NULL if no checksum was requested. */
    struct dc_digest *digest;
    char wanted[DC_DIGEST_TEXT];
};
int stored_checksum_init(struct stored_checksum *c, const char *checksum, struct dc_err *err);
int stored_checksum_add(struct stored_checksum *c, const void *data, size_t len,
                        struct dc_err *err);
/* Stores the checksum in `src->digest` and compares it with the expected value, if any. */
int stored_checksum_end(struct stored_checksum *c, struct dc_source *src, struct dc_err *err);
void stored_checksum_done(struct stored_checksum *c); /* Accepts a zeroed struct. */
