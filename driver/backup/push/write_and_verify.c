// SPDX-License-Identifier: Apache-2.0
/* push/write_and_verify.c - writes an object in one request, locks it and reads it back. */
#include "push/write_and_verify.h"

#include <stdio.h>
#include <string.h>

#include "push/ownership/object_lock.h"
#include "push/read_back.h"
#include "store/store.h"

static int put_object(const struct dc_store_prefix *f, const struct dc_store_body *body,
                      bool if_absent, struct dc_written_object *w, struct dc_err *err)
{
    struct dc_store_call c = DC_PREFIX_CALL(f, WRITE, w->name, .lock = f->lock,
                                            .if_absent = if_absent, .body = *body);

    if (dc_store_run(&c, NULL, NULL, err) != 0)
        return -1;
    memcpy(w->version, c.object.version, sizeof w->version);
    return 0;
}

/* Describes `text` as a request body, whose checksum is kept in w->digest. */
static int make_body(const struct dc_buf *text, struct dc_written_object *w,
                     struct dc_store_body *ret, struct dc_err *err)
{
    char hex[DC_SHA256_HEX];

    if (dc_sha256_hex(text->data, text->len, hex, err) != 0)
        return -1;
    (void)snprintf(w->digest, sizeof w->digest, "sha256:%s", hex);
    *ret = (struct dc_store_body){.data = text->data, .len = text->len, .sha256 = w->digest};
    return 0;
}

int dc_put_body(const struct dc_store_prefix *f, const struct dc_store_body *body,
                struct dc_written_object *w, struct dc_err *err)
{
    struct dc_stored_part whole = {.bytes = body->len};
    const struct dc_multipart sent = {.parts = &whole, .n = body->len > 0};
    const struct dc_read_back what = {
        .name = w->name, .version = w->version, .sent = &sent, .mode = DC_READ_BACK_ALL};

    if (put_object(f, body, false, w, err) != 0 ||
        dc_lock_version(f, w->name, w->version, err) != 0)
        return -1;
    dc_sha256_bytes(body->sha256, whole.sha256);
    return w->reads_back ? dc_read_back(f, &what, err) : 0;
}

int dc_put_text(const struct dc_store_prefix *f, const struct dc_buf *text,
                struct dc_written_object *w, struct dc_err *err)
{
    struct dc_store_body body;

    return make_body(text, w, &body, err) == 0 ? dc_put_body(f, &body, w, err) : -1;
}

int dc_put_text_if_absent(const struct dc_store_prefix *f, const char *name,
                          const struct dc_buf *text, enum dc_put_created *ret,
                          struct dc_err *err)
{
    struct dc_written_object w = {.name = name};
    struct dc_store_body body;

    if (make_body(text, &w, &body, err) != 0)
        return -1;
    if (put_object(f, &body, true, &w, err) == 0)
        *ret = DC_PUT_WRITTEN;
    else if (err->kind == DC_EXISTS)
        *ret = DC_PUT_EXISTS;
    else if (err->kind == DC_UNSUPPORTED)
        *ret = DC_PUT_UNSUPPORTED;
    else
        return -1;
    dc_err_clear(err);
    return 0;
}
