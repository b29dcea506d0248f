// SPDX-License-Identifier: Apache-2.0
/*
 * push/lock.h - sets, extends and reads the locks of versions.
 *
 * A lock keeps a version, not a name: whoever may write can still put a delete marker or
 * another version on top. So an index has the version of each object, and a reader needs only
 * that of the index: chain/index.h.
 */
#pragma once
#include "chain/index.h"
#include "decant/err.h"
#include "push/folder.h"
#include "store/object.h"

/* DC_PRECONDITION: the store has no Object Lock. */
int dc_lock_check_store(const struct dc_store_folder *f, struct dc_err *err);

/* That, and whether the date is still ahead; then sets f->lock. A zeroed lock needs neither. */
int dc_lock_begin(struct dc_store_folder *f, const struct dc_object_lock *lock,
                  struct dc_err *err);

/* The lock may be over. */
int dc_lock_read(const struct dc_store_folder *f, const char *name, const char *version,
                 struct dc_object_lock *ret, struct dc_err *err);

/*
 * Succeeds only if the store says that the version has f->lock, or a longer one; at once if
 * that is none. DC_EXISTS: it has the other mode, which cannot be changed.
 */
int dc_lock_version(const struct dc_store_folder *f, const char *name, const char *version,
                    struct dc_err *err);

/* The same, but a version that has a lock keeps its mode. */
int dc_lock_extend(const struct dc_store_folder *f, const char *name, const char *version,
                   struct dc_err *err);

/*
 * Locks the objects of an index in f, and the marks of their folders and of f. DC_EXISTS: as
 * above, or an object is older than the versions of the bucket.
 */
int dc_lock_chain(const struct dc_store_folder *f, const struct dc_chain_index *index,
                  struct dc_err *err);
