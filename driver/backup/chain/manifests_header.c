// SPDX-License-Identifier: Apache-2.0
/*
 * chain/manifests_header.c - verifies a backup's manifests against the checksum in their
 * header.
 */
#include "chain/manifests_header.h"

#include <string.h>

#include "base/crypto/digest.h"
#include "base/text/text.h"

int dc_manifests_check_head(const char *text, const char **ret, struct dc_err *err)
{
    char hex[DC_SHA256_HEX];

    for (const char *end; text[0] == '#' && (end = strchr(text, '\n')); text = end + 1) {
        if (!dc_starts_with(text, DC_MANIFESTS_CHECKSUM))
            continue;
        if (dc_sha256_hex(end + 1, strlen(end + 1), hex, err) != 0)
            return -1;
        if ((size_t)(end - text) != strlen(DC_MANIFESTS_CHECKSUM) + strlen(hex) ||
            !dc_starts_with(text + strlen(DC_MANIFESTS_CHECKSUM), hex))
            return dc_fail(err, DC_CORRUPT, 0,
                           "its manifests do not match their stored checksum");
    }
    if (!dc_starts_with(text, DC_MANIFESTS_SEPARATOR))
        return dc_fail(err, DC_CORRUPT, 0, "its manifests do not begin with a YAML document");
    *ret = text;
    return 0;
}
