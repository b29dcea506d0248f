// SPDX-License-Identifier: Apache-2.0
/* push/object.h - what is done with the one object that the url of a store names. */
#pragma once
#include "base/crypto/digest.h"
#include "base/text/buf.h"
#include "decant/err.h"
#include "push/owner.h"
#include "store/object.h"
#include "store/store.h"

struct dc_push_object {
    struct dc_store *store;
    /* Of a text. A folder is reserved and removed as a locked one, whatever the date. */
    struct dc_object_lock lock;
};

/* Stores a short text, encrypted if there is a key, and reads it back. */
int dc_push_text(const struct dc_push_object *o, const void *data, size_t len,
                 char ret_digest[DC_DIGEST_TEXT], struct dc_err *err);

/*
 * The same, of less than 1 MiB. DC_EXISTS: the object is there with another text, and stays;
 * with a lock, also if its oldest version has another one.
 */
int dc_push_new_text(const struct dc_push_object *o, const void *data, size_t len,
                     char ret_digest[DC_DIGEST_TEXT], struct dc_err *err);

/* Reads it, up to 1 MiB. */
int dc_push_load(const struct dc_push_object *o, struct dc_buf *ret, struct dc_err *err);

/*
 * For controllers that know no owners. Deletes the object, which need not exist, and then all
 * with plain names in its folder. *ret: how many of those there were.
 */
int dc_push_remove_folder(const struct dc_push_object *o, unsigned *ret, struct dc_err *err);

/* In these the object is the mark that names the owner of its folder: push/owner.h. */
int dc_push_reserve_folder(const struct dc_push_object *o, const struct dc_reservation *wanted,
                           struct dc_folder_owner *ret, struct dc_err *err);
int dc_push_remove_backup(const struct dc_push_object *o, const struct dc_removal *wanted,
                          struct dc_removed *ret, struct dc_err *err);
int dc_push_lock_backup(const struct dc_push_object *o, const char *owner, struct dc_err *err);
