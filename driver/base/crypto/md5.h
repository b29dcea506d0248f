// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/md5.h - MD5 in the forms of Content-MD5 and of ETags, for object stores that know
 * no other checksum.
 */
#pragma once
#include "base/crypto/digest.h"

#define DC_MD5_BYTES  16
#define DC_MD5_BASE64 25 /* characters and the NUL */

/* "md5:HEX" */
int dc_md5_of(const void *data, size_t len, char ret[DC_DIGEST_TEXT], struct dc_err *err);
/* Of such a text: its bytes, and those in base64. */
void dc_md5_bytes(const char *digest, uint8_t ret[DC_MD5_BYTES]);
void dc_md5_to_base64(const char *digest, char ret[DC_MD5_BASE64]);
