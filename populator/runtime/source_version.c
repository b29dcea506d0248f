// SPDX-License-Identifier: Apache-2.0
/* runtime/source_version.c - hashes a source's version into a digest. */
#include "runtime/source_version.h"

#include <stdio.h>
#include <string.h>

void dc_hash_version(const char *text, char ret[DC_DIGEST_TEXT])
{
    char hex[DC_SHA256_HEX];
    struct dc_err ignored = {0};

    ret[0] = '\0';
    if (text[0] && dc_sha256_hex(text, strlen(text), hex, &ignored) == 0)
        (void)snprintf(ret, DC_DIGEST_TEXT, "sha256:%s", hex);
}
