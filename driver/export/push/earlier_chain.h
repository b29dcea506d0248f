// SPDX-License-Identifier: Apache-2.0
/*
 * push/earlier_chain.h - the chain that a push continues: its index, and whether its objects are still the same.
 */
#pragma once
#include "chain/index.h"
#include "push/folder.h"

/*
 * Whether the objects of a chain are still those that its index was made with.
 *
 * Beside an index stands which version of each object was seen (chain/backup_names.h):
 *
 *     decant-etags 1
 *     REFERENCE VERSION     VERSION: the SHA-256 of its ETag and its Last-Modified
 *
 * Of an object with that version a sample is read, and of any other all blocks that the index needs.
 */

/* For each object of an index; "": not known. A zeroed one is empty. */
struct dc_base_versions {
    char of[DC_CHAIN_OBJECTS_MAX][DC_SHA256_HEX];
};

/*
 * The last object of the index was stored with this ETag: write the versions beside the index,
 * which the url of f's store names. DC_CHANGED: another object was replaced or deleted since
 * its check.
 */
int dc_base_record(const struct dc_store_folder *f, const struct dc_chain_index *index,
                   const struct dc_base_versions *versions, const char *etag,
                   struct dc_err *err);

/*
 * Reads the index of the same name from the folder `since` beside f, and sees whether its
 * objects are still the same. Their references in *ret are as from f. Where the chain cannot be
 * continued, *ret is empty and why_not says so; a store that does not answer is a failure.
 */
int dc_earlier_index_read(const struct dc_store_folder *f, const char *since,
                          struct dc_chain_index *ret, struct dc_base_versions *ret_versions,
                          struct dc_err *why_not, struct dc_err *err);
