// SPDX-License-Identifier: Apache-2.0
/* base/crypto/md5.c - MD5 as used in Content-MD5 and ETags. */
#include "base/crypto/md5.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

int dc_md5_of(const void *data, size_t len, char ret[DC_DIGEST_TEXT], struct dc_err *err)
{
    struct dc_digest *d = NULL;

    if (dc_digest_new_for_store("md5", &d, err) != 0)
        return -1;
    int rc = dc_digest_add(d, data, len, err) == 0 ? dc_digest_finish(d, ret, err) : -1;
    dc_digest_free(d);
    return rc;
}

void dc_md5_bytes(const char *digest, uint8_t ret[DC_MD5_BYTES])
{
    const char *hex = digest + strlen("md5:");

    for (size_t i = 0; i < DC_MD5_BYTES; i++)
        ret[i] = (uint8_t)strtoul((const char[]){hex[2 * i], hex[2 * i + 1], '\0'}, NULL, 16);
}

void dc_md5_to_base64(const char *digest, char ret[DC_MD5_BASE64])
{
    uint8_t bytes[DC_MD5_BYTES];

    dc_md5_bytes(digest, bytes);
    (void)EVP_EncodeBlock((unsigned char *)ret, bytes, sizeof bytes);
}
