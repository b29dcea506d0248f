// SPDX-License-Identifier: Apache-2.0
/*
 * push/missing_data.h - recognises a directory whose backup would lack the data that the user
 * expects, and would then displace good backups. Exports skip this, since a PVC may be empty.
 */
#pragma once

#include "base/program/opts.h"
#include "decant/err.h"

/*
 * Fails with DC_DEVICE if `path` is an empty directory, or has data mounted below it, unless
 * that loss is among the comma-separated names in `accepted`. Fails with DC_BAD_INPUT for an
 * unknown name. Ignores anything but a directory.
 */
int dc_check_missing_data(const char *path, const struct dc_opt_list *accepted,
                          struct dc_err *err);
