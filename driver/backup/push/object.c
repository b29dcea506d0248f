// SPDX-License-Identifier: Apache-2.0
/* push/object.c - stores small objects, and reserves and locks backup directories. */
#include "push/object.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "age/age.h"
#include "age/header.h"
#include "base/num.h"
#include "push/ownership/object_lock.h"
#include "push/store_prefix.h"
#include "push/write_and_verify.h"

/*
 * Copies data to *ret, encrypting it if there is a key. The caller frees *ret, even after a
 * failure.
 */
static int encrypt_if_keyed(const struct dc_store_prefix *f, const void *data, size_t len,
                            struct dc_buf *ret, struct dc_err *err)
{
    if (f->key)
        return dc_age_seal(f->key, DC_AGE_TEXT, data, len, ret, err);
    *ret = DC_BUF(len);
    return dc_buf_add(ret, data, len) ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "text of an object");
}

/* Compares plaintexts, because each attempt encrypts the same text to different bytes. */
static int compare_text(const struct dc_store_prefix *f, const struct dc_buf *stored,
                        const void *data, size_t len, struct dc_err *err)
{
    dc_autobuf struct dc_buf plain = {0};
    const struct dc_buf *is = f->key ? &plain : stored;

    if (f->key &&
        dc_age_open(f->key, DC_AGE_TEXT, stored->data, stored->len, &plain, err) != 0 &&
        err->kind != DC_CORRUPT && err->kind != DC_DENIED)
        return -1;
    if (err->kind == DC_OK && is->len == len && memcmp(is->data, data, len) == 0)
        return 0;
    dc_err_clear(err);
    return dc_fail(
        err, DC_EXISTS, 0,
        "%s already exists with different content, and is not replaced; use another url",
        dc_prefix_object_path(f, f->store->name));
}

int dc_push_text(const struct dc_push_object *o, const void *data, size_t len,
                 char ret_digest[DC_DIGEST_TEXT], struct dc_err *err)
{
    struct dc_store_prefix f = dc_store_get_prefix(o->store);
    struct dc_written_object w = {.name = o->store->name, .reads_back = true};
    dc_autobuf struct dc_buf sent = {0};

    if (dc_lock_begin(&f, &o->lock, err) != 0 ||
        encrypt_if_keyed(&f, data, len, &sent, err) != 0 ||
        dc_put_text(&f, &sent, &w, err) != 0)
        return -1;
    memcpy(ret_digest, w.digest, sizeof w.digest);
    return 0;
}

/*
 * Writes the object unless it exists. A conditional write closes the race after the existence
 * check, if the store supports it.
 */
static int put_new_text(const struct dc_store_prefix *f, const void *data, size_t len,
                        struct dc_written_object *w, struct dc_err *err)
{
    dc_autobuf struct dc_buf is = DC_BUF(DC_MIB), sent = {0};
    enum dc_put_created created = DC_PUT_EXISTS;
    char hex[DC_SHA256_HEX];

    /*
     * Use GET, because some stores report their region only in the error body, which HEAD
     * lacks.
     */
    const bool has = dc_prefix_load(f, w->name, w->version, &is, err) == 0;
    if (!has && err->kind != DC_NOT_FOUND && err->kind != DC_DENIED)
        return -1;
    dc_err_clear(err);
    if (!has && (encrypt_if_keyed(f, data, len, &sent, err) != 0 ||
                 dc_put_text_if_absent(f, w->name, &sent, &created, err) != 0))
        return -1;
    if (created == DC_PUT_UNSUPPORTED)
        return dc_put_text(f, &sent, w, err);
    if ((!has && dc_prefix_load(f, w->name, w->version, &is, err) != 0) ||
        compare_text(f, &is, data, len, err) != 0 ||
        dc_sha256_hex(is.data, is.len, hex, err) != 0)
        return -1;
    (void)snprintf(w->digest, sizeof w->digest, "sha256:%s", hex);
    return 0;
}

static int fail_older_version_differs(const struct dc_store_prefix *f, struct dc_err *err)
{
    dc_err_clear(err);
    return dc_fail(err, DC_EXISTS, 0,
                   "%s has an earlier version with different content, which a recovery would "
                   "use instead; use another url",
                   dc_prefix_object_path(f, f->store->name));
}

struct etag_search {
    const char *version, *etag;
    bool has_it;
};

static int compare_etag(void *arg, const struct dc_object *v, struct dc_err *err)
{
    struct etag_search *s = arg;

    (void)err;
    s->has_it |=
        strcmp(v->version, s->version) == 0 && v->etag[0] && strcmp(v->etag, s->etag) == 0;
    return 0;
}

/*
 * Locks the oldest version, which is the one that a recovery reads. It differs from the current
 * one if a write was repeated.
 */
static int lock_oldest(const struct dc_store_prefix *f, const struct dc_written_object *w,
                       struct dc_err *err)
{
    struct dc_object oldest;
    struct etag_search s = {.version = w->version, .etag = oldest.etag};

    if (dc_prefix_find_oldest(f, w->name, &oldest, err) != 0)
        return -1;
    s.has_it = strcmp(oldest.version, w->version) == 0;
    if (!s.has_it && dc_prefix_list_versions(f, w->name, compare_etag, &s, err) != 0)
        return -1;
    return s.has_it ? dc_lock_version(f, w->name, oldest.version, err)
                    : fail_older_version_differs(f, err);
}

int dc_push_new_text(const struct dc_push_object *o, const void *data, size_t len,
                     char ret_digest[DC_DIGEST_TEXT], struct dc_err *err)
{
    struct dc_store_prefix f = dc_store_get_prefix(o->store);
    struct dc_written_object w = {.name = o->store->name, .reads_back = true};

    if (dc_lock_begin(&f, &o->lock, err) != 0)
        return -1;
    /*
     * Some stores reject a conditional write over a delete marker, and then report the object
     * as missing.
     */
    if (put_new_text(&f, data, len, &w, err) != 0)
        return err->kind == DC_NOT_FOUND && o->lock.until_s > 0
                   ? fail_older_version_differs(&f, err)
                   : -1;
    memcpy(ret_digest, w.digest, sizeof w.digest);
    return o->lock.until_s > 0 ? lock_oldest(&f, &w, err) : 0;
}

int dc_push_load(const struct dc_push_object *o, struct dc_buf *ret, struct dc_err *err)
{
    const struct dc_store_prefix f = dc_store_get_prefix(o->store);

    return dc_prefix_load(&f, o->store->name, NULL, ret, err);
}

/* --- Directories --- */

int dc_push_reserve_prefix(const struct dc_push_object *o, const struct dc_reservation *wanted,
                           struct dc_prefix_owner *ret, struct dc_err *err)
{
    const struct dc_store_prefix f = dc_store_get_prefix(o->store);
    struct dc_reservation as = *wanted;

    as.is_locked = o->lock.until_s > 0;
    if (as.is_locked && dc_lock_check_store(&f, err) != 0)
        return -1;
    return dc_owner_reserve(&f, o->store->name, &as, ret, err);
}

int dc_push_lock_backup(const struct dc_push_object *o, const char *owner, struct dc_err *err)
{
    struct dc_store_prefix f = dc_store_get_prefix(o->store);

    return dc_lock_begin(&f, &o->lock, err) == 0 ? dc_owner_lock(&f, o->store->name, owner, err)
                                                 : -1;
}
