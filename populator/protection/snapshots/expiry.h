// SPDX-License-Identifier: Apache-2.0
/* snapshots/expiry.h - observes snapshots for retention, and applies spec.ttlSeconds. */
#pragma once
#include "runtime/frame/reconciler.h"
#include "snapshots/retention.h"

/*
 * Observes `members`, an array of snapshots that is sorted oldest first. Returns an array that
 * the caller frees.
 */
struct dc_ws_member *dc_ws_observe_members(struct dc_view *v, const json_t *members);

/* Deletes one of the schedule's snapshots, unless it has changed since it was observed. */
void dc_ws_delete_member(struct dc_outcome *out, const json_t *schedule,
                         const json_t *snapshot);

/* Returns true if the snapshot must be kept although its TTL has expired. */
bool dc_ws_is_exempt_from_ttl(struct dc_view *v, const json_t *snapshot);

/* Applies spec.ttlSeconds. Call only if the stored phase is Succeeded or Failed. */
void dc_ws_delete_if_expired(struct dc_view *v, const json_t *snapshot, struct dc_outcome *out);
/* Returns true if the snapshot is on hold, or a restore, export or clone needs its volumes. */
bool dc_ws_is_held_or_read(struct dc_view *v, const json_t *snapshot);
/* Returns the snapshot's entry in the export's status.snapshots, or NULL if it is in doubt. */
const json_t *dc_ws_find_good_backup(const json_t *snapshot, const json_t *export);
/* The same, for the first export of the namespace that has one. */
const json_t *dc_ws_find_any_good_backup(struct dc_view *v, const json_t *snapshot);
/*
 * Returns the exports whose source, of any kind, has this name or this name as a label value.
 * `source` may be NULL.
 */
const json_t *dc_ws_list_exports_of(struct dc_view *v, const char *ns, const char *source);
