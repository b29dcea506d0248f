// SPDX-License-Identifier: Apache-2.0
/*
 * export/digest_file.h - computes the digest of an exported file, and builds its offset maps on
 * the first pass.
 */
#pragma once
#include "base/crypto/digest.h"
#include "export/exported_file.h"

/*
 * Reads the whole file and writes its "sha256:HEX". A raw pass makes the qcow2 format readable,
 * and a compressed format becomes readable after its own pass. Only one thread may call this at
 * a time, but others may read concurrently.
 */
int dc_exported_digest(struct dc_exported_disk *e, enum dc_export_format format,
                       const struct dc_export_cancel_hook *watch, char ret[DC_DIGEST_TEXT],
                       struct dc_err *err);
