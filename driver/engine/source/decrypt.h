// SPDX-License-Identifier: Apache-2.0
/* source/decrypt.h - decrypts the data read by another source. */
#pragma once
#include "age/age.h"
#include "source/source.h"

struct dc_codec_io;

/*
 * Opens a source that decrypts a whole encrypted volume. It owns `stored`, and closes it even
 * if this fails.
 */
int source_decrypt_whole(struct dc_loop *loop, struct dc_source *stored, const char *key,
                         const struct dc_source_options *options, struct dc_waker waker,
                         struct dc_source **ret, struct dc_err *err);
/* Moves plaintext to the output or, if there is none, input to the reader. */
int source_decrypt_step(struct dc_age_reader *reader, struct dc_codec_io *io,
                        struct dc_err *err);

/* --- Verifying `dc_source_options.checksum` for an index --- */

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
