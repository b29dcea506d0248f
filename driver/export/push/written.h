// SPDX-License-Identifier: Apache-2.0
/* push/written.h - writes short objects, and proves that any object is as it was sent. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "decant/err.h"
#include "push/folder.h"
#include "store/object.h"

struct dc_written {
    const char *name;
    bool reads_back;
    /* NULL, or hears how many bytes were read back. */
    void (*progress)(void *arg, uint64_t bytes);
    void *arg;

    /* dc_put_text() sets these. */
    uint64_t bytes;
    char digest[DC_DIGEST_TEXT];
    char version[DC_VERSION_SIZE];
};

/* Sees that it has the folder's lock, and reads it back. DC_CHANGED: it is something else. */
int dc_written_check(const struct dc_store_folder *f, const struct dc_written *w,
                     struct dc_err *err);

/* With one request, and that check. */
int dc_put_text(const struct dc_store_folder *f, const struct dc_buf *text,
                struct dc_written *w, struct dc_err *err);

enum dc_put_created {
    DC_PUT_TAKEN,   /* the store has kept the condition, or ignores it */
    DC_PUT_EXISTS,  /* nothing was written; an earlier try may be what is there */
    DC_PUT_UNKNOWN, /* nothing was written, as the store refuses the condition */
};

/* Unless there is such an object, and without the check. */
int dc_put_text_if_absent(const struct dc_store_folder *f, const char *name,
                          const struct dc_buf *text, enum dc_put_created *ret,
                          struct dc_err *err);
