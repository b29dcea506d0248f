// SPDX-License-Identifier: Apache-2.0
/*
 * push/pending_record.h - lets a marker or an ETag list change at the same moment as the index
 * that it describes. While the index is being replaced, the object contains both versions:
 *
 *   CURRENT TEXT
 *   next ID          the SHA-256 of the new index's first MiB, or "-" until that is known
 *   NEXT TEXT
 *
 * Releases up to 0.6 use the first value of each key, and the objects and dependencies of both.
 */
#pragma once

#include "base/crypto/digest.h"
#include "push/store_prefix.h"

#define DC_PENDING_UNKNOWN "-"

/* Computes the ID of an index from its stored bytes. */
int dc_pending_identify(const struct dc_buf *index, char ret[DC_SHA256_HEX],
                        struct dc_err *err);
/* Gets the ID of the stored index `name`, or "" if it is missing. */
int dc_pending_read_id(const struct dc_store_prefix *f, const char *name,
                       char ret[DC_SHA256_HEX], struct dc_err *err);

/* Writes the object `name` with both texts. */
int dc_pending_write(const struct dc_store_prefix *f, const char *name, const char *current,
                     const char *id, const char *next, struct dc_err *err);
/*
 * Shortens `text`, which may be NULL, to the version that describes the stored index. Reads the
 * index only if that is in doubt.
 */
int dc_pending_resolve(const struct dc_store_prefix *f, const char *index, char *text,
                       struct dc_err *err);
