// SPDX-License-Identifier: Apache-2.0
/* store/object.c - ETags, and the parts of an upload. */
#include "store/object.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/md5.h"
#include "base/num.h"
#include "base/text/buf.h"

const char *dc_object_lock_mode(const struct dc_object_lock *lock)
{
    return lock->compliance ? "COMPLIANCE" : "GOVERNANCE";
}

bool dc_etag_is_same(const char *a, const char *b)
{
    a += *a == '"';
    b += *b == '"';
    const size_t len = strcspn(a, "\"");
    return len == strcspn(b, "\"") && strncmp(a, b, len) == 0;
}

bool dc_etag_to_md5(const char *etag, char ret[DC_DIGEST_TEXT])
{
    etag += etag[0] == '"';
    const size_t digits = strspn(etag, "0123456789abcdefABCDEF");

    ret[0] = '\0';
    if (digits != 2 * DC_MD5_BYTES || (etag[digits] && etag[digits] != '"'))
        return false;
    (void)snprintf(ret, DC_DIGEST_TEXT, "md5:%.32s", etag);
    for (; *ret; ret++) /* Alibaba's store uses upper-case hex. */
        *ret = (char)tolower((unsigned char)*ret);
    return true;
}

int dc_multipart_set_part(struct dc_multipart *u, uint64_t number, uint64_t bytes,
                          const char *etag, const char *digest, struct dc_err *err)
{
    if (number == 0 || number > DC_PARTS_MAX || strlen(etag) >= sizeof u->parts->etag)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the store lists an invalid part %" PRIu64 ": %.120s", number, etag);
    if (!u->parts)
        u->parts = calloc(DC_PARTS_MAX, sizeof *u->parts);
    if (!u->parts)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of parts");
    struct dc_stored_part *p = &u->parts[number - 1];
    *p = (struct dc_stored_part){.bytes = bytes};
    memcpy(p->etag, etag, strlen(etag) + 1);
    if (digest[0])
        dc_sha256_bytes(digest, p->sha256);
    u->n = DC_MAX(u->n, (unsigned)number);
    return 0;
}

bool dc_multipart_has_checksum(const struct dc_multipart *u, unsigned n, const char *checksum)
{
    dc_autobuf struct dc_buf all = DC_BUF(DC_PARTS_MAX * DC_SHA256_BYTES);
    char digest[DC_DIGEST_TEXT] = "sha256:", sum[DC_SHA256_BASE64], wanted[64];
    uint8_t bytes[DC_SHA256_BYTES];
    struct dc_err ignored = {0};

    for (unsigned i = 0; i < n; i++)
        (void)dc_buf_add(&all, u->parts[i].sha256, DC_SHA256_BYTES);
    if (all.failed || dc_sha256_hex(all.data, all.len, digest + strlen(digest), &ignored) != 0)
        return false;
    dc_sha256_bytes(digest, bytes);
    dc_sha256_to_base64(bytes, sum);
    (void)snprintf(wanted, sizeof wanted, "%s-%u", sum, n);
    return strcmp(checksum, wanted) == 0 || strcmp(checksum, sum) == 0;
}

void dc_multipart_done(struct dc_multipart *u)
{
    free(u->id);
    free(u->parts);
    *u = (struct dc_multipart){.part_bytes = u->part_bytes};
}
