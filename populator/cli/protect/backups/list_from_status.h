// SPDX-License-Identifier: Apache-2.0
/* cli/protect/backups/list_from_status.h - lists backups without access to their bucket. */
#pragma once
#include "base/text/json.h"

/*
 * Returns a new array with an item of `decant backups list -o json` for each backup in a
 * VolumeExport's status, or only for `name` if that is not NULL. The items lack the fields that
 * only the bucket has.
 */
json_t *backups_list_from_status(const json_t *export, const char *name);
