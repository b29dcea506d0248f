// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/source_id.h - decides which pushed backups are of the same disk. Does no I/O.
 *
 * Users choose the names of directories and volumes, so several disks can share both a URL and
 * a volume name.
 */
#pragma once

#include "catalogue/catalogue.h"

/*
 * Returns the display name of the disk or directory from which "decant push" read this volume,
 * or NULL if the backup does not record it.
 */
const char *dc_push_get_source(const struct dc_backup *b, const char *volume);

/*
 * Returns whether both backups contain this volume, pushed from the same disk or directory.
 * Releases up to 0.4 did not record the source. If either backup lacks it, the two backup names
 * must be equal apart from a date.
 */
bool dc_push_has_same_source(const struct dc_backup *a, const struct dc_backup *b,
                             const char *volume);

/*
 * Returns the Unix time at which the volume was pushed. The volumes in one backup directory can
 * be pushed at different times.
 */
int64_t dc_push_get_time(const struct dc_backup *b, const char *volume);
/*
 * Returns whether the volume's copy in backup `a` is newer than its copy in backup `b`. Both
 * must be in the same catalogue.
 */
bool dc_push_is_later(const struct dc_backup *a, const struct dc_backup *b, const char *volume);

/* Returns the offset of the first date or weekday in a backup's name, or -1 if it has none. */
int dc_push_find_date(const char *name);
