// SPDX-License-Identifier: Apache-2.0
/* push/object.h - operations on the single object that a store's URL names. */
#pragma once
#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "decant/err.h"
#include "push/ownership/prefix_ownership.h"
#include "store/object.h"
#include "store/store.h"

struct dc_push_object {
    struct dc_store *store;
    /*
     * The lock for written objects. Any non-zero date also marks the directory as locked.
     */
    struct dc_object_lock lock;
};

/* Stores a short text, encrypted if there is a key, and reads it back. */
int dc_push_text(const struct dc_push_object *o, const void *data, size_t len,
                 char ret_digest[DC_DIGEST_TEXT], struct dc_err *err);

/*
 * Like dc_push_text(), for under 1 MiB, but never overwrites. Fails with DC_EXISTS if the
 * object has different contents or, with a lock, if its oldest version does.
 */
int dc_push_new_text(const struct dc_push_object *o, const void *data, size_t len,
                     char ret_digest[DC_DIGEST_TEXT], struct dc_err *err);

/* Reads up to the first MiB of the object. */
int dc_push_load(const struct dc_push_object *o, struct dc_buf *ret, struct dc_err *err);

/*
 * For these functions, the object is the directory's ownership marker. See
 * push/ownership/prefix_ownership.h.
 */
int dc_push_reserve_prefix(const struct dc_push_object *o, const struct dc_reservation *wanted,
                           struct dc_prefix_owner *ret, struct dc_err *err);
int dc_push_lock_backup(const struct dc_push_object *o, const char *owner, struct dc_err *err);
