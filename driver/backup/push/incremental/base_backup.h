// SPDX-License-Identifier: Apache-2.0
/*
 * push/incremental/base_backup.h - loads and verifies the base backup that an incremental push
 * continues.
 */
#pragma once
#include "chain/index.h"
#include "push/store_prefix.h"

/*
 * To detect replaced objects, a list of fingerprints is stored next to each index (see
 * chain/backup_names.h):
 *
 *   decant-etags 1
 *   REFERENCE FINGERPRINT     the SHA-256 of the object's ETag and Last-Modified, or nothing
 *
 * If an object's fingerprint still matches, only a sample of it is verified. Otherwise every
 * block that the index uses is verified.
 */

/* The fingerprint of each object in an index, or "" if unknown. May be zero-initialised. */
struct dc_base_versions {
    char fingerprints[DC_CHAIN_OBJECTS_MAX][DC_SHA256_HEX];
    char index_sha256[DC_SHA256_HEX]; /* Of the base index as it is stored. */
    /* Optional. Told about each range that is read of an object that is verified in full. */
    void (*on_verified)(void *arg, uint64_t bytes);
    void *arg;
};

/*
 * Builds the fingerprint list for an index. `etag` belongs to the index's last object, which
 * was just uploaded. Fails with DC_CHANGED if an object was replaced or deleted since it
 * was verified. The caller frees *ret, even after a failure.
 */
int dc_build_etag_list(const struct dc_store_prefix *f, const struct dc_chain_index *index,
                       const struct dc_base_versions *versions, const char *etag,
                       struct dc_buf *ret, struct dc_err *err);
/*
 * Reads the list of the index in f that has the store's name. *ret must be NULL, and stays so
 * if the list is missing or access is denied. The caller frees it, even after a failure.
 */
int dc_read_etag_list(const struct dc_store_prefix *f, char **ret, struct dc_err *err);

/*
 * Reads the index of the same name from the sibling directory `since`, and the fingerprints
 * that were recorded with it. The references in *ret are relative to f. If the chain cannot be
 * continued, succeeds with an empty *ret and the reason in why_not. An unreachable store is an
 * error.
 */
int dc_base_index_read(const struct dc_store_prefix *f, const char *since,
                       struct dc_chain_index *ret, struct dc_base_versions *ret_versions,
                       struct dc_err *why_not, struct dc_err *err);
/*
 * Verifies the objects of that index, which a lifecycle rule or another push may have deleted
 * or replaced, and updates `versions`. It empties the index and fails in the same way.
 */
int dc_base_objects_check(const struct dc_store_prefix *f, struct dc_chain_index *index,
                          struct dc_base_versions *versions, struct dc_err *why_not,
                          struct dc_err *err);
