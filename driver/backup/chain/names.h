// SPDX-License-Identifier: Apache-2.0
/*
 * chain/names.h - how the objects of a chain are named, and where they are.
 *
 *     monday/disk.decant-chain    the index
 *     monday/disk.zst             the whole compressed disk, or disk.gz
 *     tuesday/disk.decant-chain   names objects as "disk.changes" and "../monday/disk.zst"
 *     tuesday/disk.changes        the blocks that differ from monday's
 *
 * Encrypted, they are disk.zst.age and disk.changes.age; the index keeps its name.
 *
 * A url is that of an object in a bucket, of a file on a web server, or a path.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

#define DC_CHAIN_ENDING  ".decant-chain"
#define DC_CHAIN_CHANGES ".changes"
#define DC_CHAIN_NAME    300 /* bytes of a folder's or an object's name, at most */
#define DC_CHAIN_VERSION 255 /* the same of the ID of an object's version */

bool dc_chain_is_index(const char *url);
/* Letters, digits, '.', '-' and '_', and no '.' at the start. */
bool dc_chain_is_name(const char *name);
/* "NAME" or "../FOLDER/NAME": an index leads nowhere else. */
bool dc_chain_is_reference(const char *text);
/* As it stands in a query: letters, digits, '.', '-', '_', '~' and '%'. */
bool dc_chain_is_version(const char *text);

/* The name of the index at url, with another ending; from malloc. NULL: DC_PRECONDITION, DC_NO_MEMORY. */
char *dc_chain_name_beside(const char *url, const char *ending, struct dc_err *err);
/*
 * The url of an object that the index at url names; from malloc. It keeps the query, but not the version of the index. NULL:
 * DC_BAD_INPUT, DC_NO_MEMORY.
 */
char *dc_chain_locate(const char *url, const char *reference, struct dc_err *err);
/*
 * The same for reading. Where url names a version of the index, this names `version`, which the index has for the object, or
 * NULL. Without a version in url it is of no use: the objects may have been copied from another bucket.
 */
char *dc_chain_locate_version(const char *url, const char *reference, const char *version,
                              struct dc_err *err);
