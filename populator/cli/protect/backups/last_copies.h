// SPDX-License-Identifier: Apache-2.0
/*
 * cli/protect/backups/last_copies.h - reports the backups that contain the last copy of a
 * volume.
 */
#pragma once
#include "catalogue/catalogue.h"

/*
 * Returns a new array of the volumes of which `b` holds the last copy. It is empty for a
 * schedule's latest backup. Only backups with `is_ours` count.
 */
json_t *backups_list_last_copies(const struct dc_catalogue *c, const struct dc_backup *b);
/* Prints a line for each volume of which `b` holds the last copy. */
void backups_print_last_copies(const struct dc_catalogue *c, const struct dc_backup *b);
