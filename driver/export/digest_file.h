// SPDX-License-Identifier: Apache-2.0
/* export/digest_file.h - read a whole exported file for its digest, and a disk for the first time also for its map. */
#pragma once
#include "base/crypto/digest.h"
#include "export/exported_file.h"

/*
 * "sha256:HEX" of the file. QCOW2 is ready after RAW, a packed format after its own. One thread at a time; others may read
 * meanwhile.
 */
int dc_exported_digest(struct dc_exported_disk *e, enum dc_export_format format,
                       const struct dc_export_watch *watch, char ret[DC_DIGEST_TEXT],
                       struct dc_err *err);
