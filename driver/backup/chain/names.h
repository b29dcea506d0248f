// SPDX-License-Identifier: Apache-2.0
/*
 * chain/names.h - the names and locations of a backup chain's objects.
 *
 *   monday/disk.decant-chain    the index
 *   monday/disk.zst             the whole compressed disk (or disk.gz)
 *   tuesday/disk.decant-chain   references "disk.changes" and "../monday/disk.zst"
 *   tuesday/disk.changes        the blocks that differ from monday's
 *   tuesday/disk.decant-files   the table, which describes the backup (see chain/table.h)
 *
 * Encrypted data objects are called disk.zst.age and disk.changes.age. The index and the table
 * keep their names.
 *
 * A push that replaces a backup alternates between two stems for the data object and the table,
 * "disk" and "disk.decant-2" (see push/replacement.h).
 *
 * A `url` may be a bucket URL, a web URL or a local path.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#include "decant/err.h"

#define DC_CHAIN_ENDING  ".decant-chain"
#define DC_CHAIN_CHANGES ".changes"
#define DC_CHAIN_TABLE   ".decant-files"
#define DC_CHAIN_SECOND  ".decant-2"
#define DC_CHAIN_NAME    300 /* Maximum length of a directory or object name. */
#define DC_CHAIN_VERSION 255 /* Maximum length of a version ID. */

/* The extensions that a data object can have. */
extern const char *const dc_chain_data_endings[6];

bool dc_chain_is_index(const char *url);
/*
 * Returns whether a source consists of separately compressed blocks: an index, or an object
 * that is declared to be a compressed backup. Both arguments may be NULL.
 */
bool dc_chain_has_blocks(const char *url, const char *compression);
/*
 * Returns whether name consists of letters, digits, '.', '-' and '_', and does not start with
 * '.'.
 */
bool dc_chain_is_name(const char *name);
/*
 * Returns whether text is "NAME" or "../DIRECTORY/NAME", the only references allowed in an
 * index.
 */
bool dc_chain_is_reference(const char *text);
/* Returns whether text is a valid percent-encoded version ID. */
bool dc_chain_is_version(const char *text);

/*
 * Returns the length of a data object's name or reference without its extensions, such as that
 * of "disk" in "disk.zst.age". Returns 0 for anything else.
 */
size_t dc_chain_stem_length(const char *reference);
/* Returns whether this is a data object whose stem ends with DC_CHAIN_SECOND. */
bool dc_chain_has_second_stem(const char *reference);
/* Like dc_chain_stem_length(), but without DC_CHAIN_SECOND. */
size_t dc_chain_volume_length(const char *reference);
/*
 * Returns the malloc'ed reference of the table that belongs to a data object, such as
 * "../monday/disk.decant-files" for "../monday/disk.zst". An index's own data object is its
 * last. Returns NULL with DC_NOT_FOUND if `data` is not a data object, or with DC_NO_MEMORY.
 */
char *dc_chain_table_reference(const char *data, struct dc_err *err);

/*
 * Returns the malloc'ed file name of the index at url, with its extension replaced by `ending`.
 * Returns NULL with DC_PRECONDITION or DC_NO_MEMORY on failure.
 */
char *dc_chain_replace_extension(const char *url, const char *ending, struct dc_err *err);
/*
 * Returns the malloc'ed URL of an object referenced by the index at url. Keeps the query,
 * except for the index's version ID. Returns NULL with DC_BAD_INPUT or DC_NO_MEMORY on failure.
 */
char *dc_chain_object_url(const char *url, const char *reference, struct dc_err *err);
/*
 * Like dc_chain_object_url(), for reading. If url selects a version of the index, the result
 * selects `version`, the object's version ID from the index (may be NULL). Otherwise `version`
 * is ignored, because the objects may have been copied from another bucket.
 */
char *dc_chain_object_version_url(const char *url, const char *reference, const char *version,
                                  struct dc_err *err);
