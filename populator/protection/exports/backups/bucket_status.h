// SPDX-License-Identifier: Apache-2.0
/*
 * exports/backups/bucket_status.h - pure functions that reflect a bucket's contents in a
 * scheduled export's status.
 *
 * Each entry of status.snapshots shows what an agent last read. It also keeps fields that only
 * this cluster knows, and drill results that are not yet in the bucket.
 */
#pragma once

#include "exports/backups/bucket_sync.h"

/*
 * Returns a new status.snapshots array, updated from the sync response if there is one. Returns
 * NULL if the agent reported a backup without a valid name.
 */
json_t *dc_ex_build_backup_list(const json_t *export, const struct dc_ex_sync *y);

/* Sets the fields `unfinished`, `lost` and `adoptedFrom` in the status. */
void dc_ex_add_bucket_status(const json_t *export, const struct dc_ex_sync *y, json_t *status);
/* Returns true if the stored status already has the same lists of backups as `status`. */
bool dc_ex_is_bucket_status_stored(const json_t *export, const json_t *status);

enum dc_ex_harm { DC_EX_HARM_DAMAGE, DC_EX_HARM_LOSS, DC_EX_HARM_KEY, DC_EX_HARM_REFUSAL };

/*
 * Counts the backups with this kind of unacknowledged problem. If there are any, *ret is the
 * latest one's name.
 */
size_t dc_ex_count_backups_with_problem(const json_t *export, const json_t *status,
                                        enum dc_ex_harm harm, const char **ret);

/* Sets the Intact and Held conditions in out->status, and emits their events. */
void dc_ex_set_bucket_conditions(const struct dc_view *v, const json_t *export,
                                 const struct dc_ex_sync *y, struct dc_outcome *out);
