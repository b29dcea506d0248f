// SPDX-License-Identifier: Apache-2.0
/* push/write_and_verify.c - writes an object, locks it and reads it back. */
#include "push/write_and_verify.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "net/retrying_call.h"
#include "push/object_lock.h"
#include "store/store.h"

struct reading {
    struct dc_call_range range;
    const struct dc_written_object *what;
    struct dc_digest *digest;
};

static int add_to_digest(struct dc_call_range *range, const void *data, size_t len,
                         struct dc_err *err)
{
    struct reading *r = dc_container_of(range, struct reading, range);

    if (range->total > r->what->bytes)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the store has an object of %" PRIu64 " bytes; %" PRIu64 " were sent",
                       range->total, r->what->bytes);
    return dc_digest_add(r->digest, data, len, err);
}

static int read_piece(const struct dc_store_directory *f, struct reading *r, struct dc_err *err)
{
    /*
     * Request a specific version only with a lock, since the credentials may not otherwise
     * allow it.
     */
    struct dc_store_call c = DC_DIRECTORY_CALL(
        f, READ, r->what->name, .version = f->lock.until_s > 0 ? r->what->version : NULL,
        .range = &r->range);

    r->range.end = DC_MIN(r->range.at + DC_DIRECTORY_READ_BYTES, r->what->bytes);
    if (dc_store_run(&c, NULL, NULL, err) != 0)
        return -1;
    if (r->range.at == r->range.end)
        return 0;
    return dc_fail(err, DC_CHANGED, 0,
                   "%s: the object ends after %" PRIu64 " bytes; %" PRIu64 " were sent",
                   dc_store_show(&c), r->range.at, r->what->bytes);
}

static int read_back(const struct dc_store_directory *f, const struct dc_written_object *w,
                     struct dc_err *err)
{
    struct reading r = {.range.take = add_to_digest, .what = w};
    char digest[DC_DIGEST_TEXT];

    if (dc_digest_new("sha256", &r.digest, err) != 0)
        return -1;
    while (r.range.at < w->bytes && read_piece(f, &r, err) == 0) {
        if (w->progress)
            w->progress(w->arg, r.range.at);
    }
    if (err->kind == DC_OK && dc_digest_finish(r.digest, digest, err) == 0 &&
        strcmp(digest, w->digest) != 0)
        (void)dc_fail(err, DC_CHANGED, 0,
                      "%s: the data read back from the store has the checksum %s; expected %s. "
                      "Store it again",
                      dc_directory_object_path(f, w->name), digest, w->digest);
    dc_digest_free(r.digest);
    return err->kind == DC_OK ? 0 : -1;
}

int dc_verify_written_object(const struct dc_store_directory *f,
                             const struct dc_written_object *w, struct dc_err *err)
{
    if (dc_lock_version(f, w->name, w->version, err) != 0)
        return -1;
    return w->reads_back ? read_back(f, w, err) : 0;
}

static int put_object(const struct dc_store_directory *f, const struct dc_buf *text,
                      bool if_absent, struct dc_written_object *w, struct dc_err *err)
{
    struct dc_store_call c =
        DC_DIRECTORY_CALL(f, WRITE, w->name, .lock = f->lock, .if_absent = if_absent);
    char hex[DC_SHA256_HEX];

    if (dc_sha256_hex(text->data, text->len, hex, err) != 0)
        return -1;
    (void)snprintf(w->digest, sizeof w->digest, "sha256:%s", hex);
    c.body = (struct dc_store_body){.data = text->data, .len = text->len, .sha256 = w->digest};
    if (dc_store_run(&c, NULL, NULL, err) != 0)
        return -1;
    w->bytes = text->len;
    memcpy(w->version, c.object.version, sizeof w->version);
    return 0;
}

int dc_put_text(const struct dc_store_directory *f, const struct dc_buf *text,
                struct dc_written_object *w, struct dc_err *err)
{
    return put_object(f, text, false, w, err) == 0 ? dc_verify_written_object(f, w, err) : -1;
}

int dc_put_text_if_absent(const struct dc_store_directory *f, const char *name,
                          const struct dc_buf *text, enum dc_put_created *ret,
                          struct dc_err *err)
{
    if (put_object(f, text, true, &(struct dc_written_object){.name = name}, err) == 0)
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
