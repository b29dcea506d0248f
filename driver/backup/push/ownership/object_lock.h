// SPDX-License-Identifier: Apache-2.0
/*
 * push/ownership/object_lock.h - sets, extends and reads Object Lock retention.
 *
 * A lock protects a version, not a name: any writer can still add a delete marker or a newer
 * version. An index therefore records each object's version ID, and a restore only needs to
 * know the version of the index (see chain/index.h).
 */
#pragma once
#include "chain/index.h"
#include "decant/err.h"
#include "push/store_prefix.h"
#include "store/object.h"

/* Fails with DC_PRECONDITION if the store does not support Object Lock. */
int dc_lock_check_store(const struct dc_store_prefix *f, struct dc_err *err);

/*
 * Sets f->lock, and checks that the store supports it and that its date is plausible and in the
 * future. A zeroed lock skips the checks.
 */
int dc_lock_begin(struct dc_store_prefix *f, const struct dc_object_lock *lock,
                  struct dc_err *err);

/* Reads a version's lock, which may have expired. */
int dc_lock_read(const struct dc_store_prefix *f, const char *name, const char *version,
                 struct dc_object_lock *ret, struct dc_err *err);

/*
 * Applies f->lock to a version, and confirms that the store reports at least that retention.
 * Does nothing if f->lock is empty. Fails with DC_EXISTS if the version is locked in the other
 * mode.
 */
int dc_lock_version(const struct dc_store_prefix *f, const char *name, const char *version,
                    struct dc_err *err);

/* Like dc_lock_version(), but an already locked version keeps its mode. */
int dc_lock_extend(const struct dc_store_prefix *f, const char *name, const char *version,
                   struct dc_err *err);

/*
 * Locks the objects of an index, and the ownership markers of their directories and of f. Fails
 * with DC_EXISTS if one is locked in the other mode or predates the bucket's versioning.
 */
int dc_lock_chain(const struct dc_store_prefix *f, const struct dc_chain_index *index,
                  struct dc_err *err);
