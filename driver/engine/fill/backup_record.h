// SPDX-License-Identifier: Apache-2.0
/*
 * fill/backup_record.h - makes a pipeline read a backup chain as what its table records,
 * instead of detecting its format. A guest can write any header to its disk.
 *
 *   record      to a file or device    to a directory
 *   raw disk    byte for byte          refused
 *   image       converted              detected
 *   files       refused                unpacked
 *
 * A compression, format or disk name in the spec takes precedence. A backup without a table is
 * detected like any other source. If it may have a table that is lost or unreadable, it is
 * restored to a file or device only if it does not look like any format, so that no record
 * could matter.
 */
#pragma once
#include "fill/pipeline.h"

/*
 * Call with the first bytes of each layer, before identifying it. Returns DC_PULL_SPAN to
 * continue. Call again after DC_PULL_WAIT.
 */
enum dc_pull backup_record_follow(struct pipeline *p, const void *head, size_t len,
                                  struct dc_err *err);
