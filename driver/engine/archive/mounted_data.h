// SPDX-License-Identifier: Apache-2.0
/* archive/mounted_data.h - finds files on other file systems, which a backup would omit. */
#pragma once
#include <limits.h>

#include "decant/err.h"

/*
 * Sets `ret` to the path, relative to `directory`, of a mount, Btrfs subvolume or ZFS dataset
 * below it that contains files, or to "" if there is none. Ignores file systems that store
 * nothing, such as /proc and /dev, and the storage's own snapshots.
 */
int dc_find_mounted_data(const char *directory, char ret[PATH_MAX], struct dc_err *err);
