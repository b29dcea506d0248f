// SPDX-License-Identifier: Apache-2.0
/*
 * export/digest_file.h - reads a whole exported file, to compute its digest or to build the
 * maps that make it readable at any offset.
 *
 * Only one thread may call these functions, but others may read concurrently. The cancel hook
 * of a raw digest may call them too, and the raw digest then continues where it was.
 */
#pragma once
#include "base/crypto/digest.h"
#include "export/exported_file.h"

/*
 * Finds the clusters that contain data, which makes the qcow2 format readable. Skips holes,
 * hashes nothing, and continues where an earlier or unfinished pass over the raw disk ended.
 */
int dc_exported_map_data(struct dc_exported_disk *e, const struct dc_export_cancel_hook *watch,
                         struct dc_err *err);
/*
 * Writes the raw disk's checksum of base/crypto/extents_digest.h, which skips holes. Also
 * builds the data map.
 */
int dc_exported_digest_extents(struct dc_exported_disk *e,
                               const struct dc_export_cancel_hook *watch,
                               char ret[DC_DIGEST_TEXT], struct dc_err *err);
/*
 * Reads the whole file and writes its "sha256:HEX". Afterwards, the format is readable. A raw
 * digest has to hash every hole, and also builds the data map.
 */
int dc_exported_digest(struct dc_exported_disk *e, enum dc_export_format format,
                       const struct dc_export_cancel_hook *watch, char ret[DC_DIGEST_TEXT],
                       struct dc_err *err);
