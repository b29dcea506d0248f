// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/extents_digest.h - a checksum of a file that takes no time for its zeros.
 *
 * It is the SHA-256 of each 4 KiB block that is not all zeros, preceded by its offset, and
 * finally of the file's size. The numbers are big-endian and have 64 bits. The result depends
 * only on the content, not on which zeros are holes.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "base/crypto/digest.h"

#define DC_EXTENTS_DIGEST_PREFIX "sha256-extents:"

struct dc_extents_digest;

int dc_extents_digest_new(struct dc_extents_digest **ret, struct dc_err *err);
void dc_extents_digest_free_at(struct dc_extents_digest **d); /* `*d` may be NULL. */

/* Appends `zeros` zero bytes, and then `len` bytes of `data`. */
int dc_extents_digest_add(struct dc_extents_digest *d, uint64_t zeros, const void *data,
                          size_t len, struct dc_err *err);
/* Writes "sha256-extents:HEX". Afterwards, `d` can only be freed. */
int dc_extents_digest_finish(struct dc_extents_digest *d, char ret[DC_DIGEST_TEXT],
                             struct dc_err *err);
