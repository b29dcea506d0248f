// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/md5.h - MD5 as used in Content-MD5 and ETags, for object stores that support no
 * other checksum.
 */
#pragma once
#include "base/crypto/digest.h"

#define DC_MD5_BYTES  16
#define DC_MD5_BASE64 25 /* 24 characters and the NUL. */

/* Writes the MD5 of data as "md5:HEX". */
int dc_md5_of(const void *data, size_t len, char ret[DC_DIGEST_TEXT], struct dc_err *err);
/* Convert "md5:HEX" to raw bytes or to base64. */
void dc_md5_bytes(const char *digest, uint8_t ret[DC_MD5_BYTES]);
void dc_md5_to_base64(const char *digest, char ret[DC_MD5_BASE64]);
