// SPDX-License-Identifier: Apache-2.0
/* push/write_and_verify.h - writes an object in one request, locks it and reads it back. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "decant/err.h"
#include "push/store_prefix.h"
#include "store/object.h"

struct dc_written_object {
    const char *name;
    bool reads_back;

    /* dc_put_text() sets these. */
    char digest[DC_DIGEST_TEXT];
    char version[DC_VERSION_SIZE];
};

/*
 * Writes an object in one request, and ensures that it has f->lock. With `reads_back`, fails
 * with DC_CHANGED if it then reads differently.
 */
int dc_put_text(const struct dc_store_prefix *f, const struct dc_buf *text,
                struct dc_written_object *w, struct dc_err *err);
/* Like dc_put_text(), for a body that has its checksum. Leaves w->digest as it is. */
int dc_put_body(const struct dc_store_prefix *f, const struct dc_store_body *body,
                struct dc_written_object *w, struct dc_err *err);

enum dc_put_created {
    DC_PUT_WRITTEN, /* The object was written. The store may have ignored the condition. */
    /* Not written, because the object exists, possibly from an earlier attempt. */
    DC_PUT_EXISTS,
    DC_PUT_UNSUPPORTED, /* Not written, because the store rejects conditional writes. */
};

/* Writes an object only if it does not exist. Does not verify it. */
int dc_put_text_if_absent(const struct dc_store_prefix *f, const char *name,
                          const struct dc_buf *text, enum dc_put_created *ret,
                          struct dc_err *err);
