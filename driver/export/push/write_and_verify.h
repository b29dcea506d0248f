// SPDX-License-Identifier: Apache-2.0
/* push/write_and_verify.h - writes small objects, and verifies uploaded objects of any size. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "decant/err.h"
#include "push/store_directory.h"
#include "store/object.h"

struct dc_written_object {
    const char *name;
    bool reads_back;
    /* Optional. Receives the number of bytes read back so far. */
    void (*progress)(void *arg, uint64_t bytes);
    void *arg;

    /* dc_put_text() sets these. */
    uint64_t bytes;
    char digest[DC_DIGEST_TEXT];
    char version[DC_VERSION_SIZE];
};

/*
 * Ensures that the object has f->lock and, with `reads_back`, verifies its contents. Fails with
 * DC_CHANGED if they differ.
 */
int dc_verify_written_object(const struct dc_store_directory *f,
                             const struct dc_written_object *w, struct dc_err *err);

/* Writes an object in one request, and then calls dc_verify_written_object(). */
int dc_put_text(const struct dc_store_directory *f, const struct dc_buf *text,
                struct dc_written_object *w, struct dc_err *err);

enum dc_put_created {
    DC_PUT_WRITTEN, /* The object was written. The store may have ignored the condition. */
    /* Not written, because the object exists, possibly from an earlier attempt. */
    DC_PUT_EXISTS,
    DC_PUT_UNSUPPORTED, /* Not written, because the store rejects conditional writes. */
};

/* Writes an object only if it does not exist. Does not verify it. */
int dc_put_text_if_absent(const struct dc_store_directory *f, const char *name,
                          const struct dc_buf *text, enum dc_put_created *ret,
                          struct dc_err *err);
