// SPDX-License-Identifier: Apache-2.0
/*
 * catalogue/drill_file.h - the result of a backup's restore tests (drills) and of
 * "decant backups verify", stored in DC_BACKUP_DRILL_FILE:
 *
 *   decant-drill 1
 *   tried SECONDS
 *   restored SECONDS
 *   suspect 0|1
 *   damage TEXT
 *   end
 */
#pragma once

#include "push/store_prefix.h"

/* Zeroed if the backup has never been tested. Times are Unix times, or 0 for never. */
struct dc_drill_file {
    int64_t tried_s, restored_s;
    bool is_suspect;  /* Another backup in the same chain is damaged. */
    char damage[300]; /* Description of the damage found, or "". */
};

/*
 * Parses a stored result. Truncated text or a newer format might have reported damage, so it
 * marks the backup as suspect.
 */
void dc_drill_file_parse(const char *text, struct dc_drill_file *ret);
int dc_drill_file_write(const struct dc_store_prefix *f, const struct dc_drill_file *v,
                        struct dc_err *err);
