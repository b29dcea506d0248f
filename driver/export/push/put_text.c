// SPDX-License-Identifier: Apache-2.0
/* push/put_text.c - see put_text.h. */
#include "push/put_text.h"

#include <stdio.h>
#include <string.h>

#include "decant/cleanup.h"
#include "push/read_back.h"

enum {
    STATUS_BAD_REQUEST = 400,
    STATUS_PRECONDITION_FAILED = 412,
    STATUS_NOT_IMPLEMENTED = 501
};

/* c is zeroed but for its header. */
static int put_object(struct dc_bucket *b, const void *data, size_t len,
                      struct dc_bucket_call *c, struct dc_err *err)
{
    char hex[DC_SHA256_HEX];

    c->call = (struct dc_call){.server = &b->server, .method = "PUT", .body = data, .len = len};
    c->query = strdup("");
    c->checked = true;
    if (dc_sha256_hex(data, len, hex, err) != 0)
        return -1;
    (void)snprintf(c->digest, sizeof c->digest, "sha256:%s", hex);
    return dc_bucket_call_run(c, err);
}

int dc_put_text(struct dc_bucket *b, const void *data, size_t len, bool read_back,
                char ret_digest[DC_DIGEST_TEXT], struct dc_err *err)
{
    const struct dc_read_back what = {.bytes = len, .digest = ret_digest};
    DC_AUTO(dc_bucket_call_end) struct dc_bucket_call c = {0};

    if (put_object(b, data, len, &c, err) != 0)
        return -1;
    memcpy(ret_digest, c.digest, sizeof c.digest);
    return read_back ? dc_read_back(b, &what, err) : 0;
}

int dc_put_text_if_absent(struct dc_bucket *b, const void *data, size_t len,
                          enum dc_put_created *ret, struct dc_err *err)
{
    DC_AUTO(dc_bucket_call_end) struct dc_bucket_call c = {.header = "If-None-Match: *"};

    if (put_object(b, data, len, &c, err) == 0)
        *ret = DC_PUT_TAKEN;
    else if (c.call.status == STATUS_PRECONDITION_FAILED)
        *ret = DC_PUT_EXISTS;
    else if (c.call.status == STATUS_NOT_IMPLEMENTED || c.call.status == STATUS_BAD_REQUEST)
        *ret = DC_PUT_UNKNOWN;
    else
        return -1;
    dc_err_clear(err);
    return 0;
}
