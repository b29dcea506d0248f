// SPDX-License-Identifier: Apache-2.0
/*
 * exports/view.h - what the status of a schedule says of its bucket. Pure.
 *
 * An entry of status.snapshots is what an agent has last read. It keeps what only this cluster
 * knows, and a verdict of a drill until the bucket has that too.
 */
#pragma once

#include "exports/sync.h"

/* status.snapshots, with the answer if there is one; a new array. NULL: out of memory. */
json_t *dc_ex_view_list(const json_t *export, const struct dc_ex_sync *y);

/* Adds unfinished, lost and adoptedFrom to status. */
void dc_ex_view_add(const json_t *export, const struct dc_ex_sync *y, json_t *status);
/* Whether the stored status has all that the answer has given this one. */
bool dc_ex_view_is_stored(const json_t *export, const json_t *status);

enum dc_ex_harm { DC_EX_HARM_DAMAGE, DC_EX_HARM_LOSS, DC_EX_HARM_KEY, DC_EX_HARM_REFUSAL };

/* How many backups of a status have it, and are not acknowledged. *ret: the latest one's name. */
size_t dc_ex_count_harmed(const json_t *export, const json_t *status, enum dc_ex_harm harm,
                          const char **ret);

/* The conditions Intact and Held in out->status, with their events. */
void dc_ex_view_report(const struct dc_view *v, const json_t *export,
                       const struct dc_ex_sync *y, struct dc_outcome *out);
