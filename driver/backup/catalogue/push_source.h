// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/push_source.h - decides which pushed backups are of the same disk. Does no I/O.
 *
 * Users choose the names of directories and volumes, so several disks can share both a URL and
 * a volume name.
 */
#pragma once

#include "catalogue/catalogue.h"

/* Returns the readable part of the source that the push has recorded, or NULL. */
const char *dc_push_get_source(const struct dc_backup *b, const char *volume);

/*
 * Returns whether both backups have this volume from the same source. Releases up to 0.4
 * recorded none, so their directories must have the same name apart from a date.
 */
bool dc_push_has_same_source(const struct dc_backup *a, const struct dc_backup *b,
                             const char *volume);

/* Returns the time of the volume's push, which may differ from that of its directory. */
int64_t dc_push_get_time(const struct dc_backup *b, const char *volume);
/* Returns whether the volume was pushed to a after b. Both must be in the same catalogue. */
bool dc_push_is_later(const struct dc_backup *a, const struct dc_backup *b, const char *volume);
