// SPDX-License-Identifier: Apache-2.0
/* observe/reader.h - observes the reader pod of a copy. See plan/plan_reader.c. */
#pragma once
#include "observe/observation.h"

/*
 * Remembers that the copy keeps the route of version 0.6, if its trial is blocked and it
 * belongs to a schedule with that exception. Call it before the permitted routes are observed.
 */
void dc_observe_kept_route(struct dc_view *view, struct dc_entry *e,
                           const struct dc_observation *s);
bool dc_keeps_former_route(const struct dc_observation *s);
/*
 * These return `is_established` of shared/volumes/permitted_routes.h: whether the PVC has begun
 * on such a route, or keeps it.
 */
bool dc_is_direct_mode_established(const struct dc_observation *s);
bool dc_is_duplicate_established(const struct dc_observation *s);

/*
 * Whether the PVC is the copy of a WorkloadSnapshot that lets read-only pods stay. See
 * protection/workloads/read_only_users.h.
 */
bool dc_copy_keeps_readers(struct dc_view *view, const struct dc_observation *s);

/* Call it after the source, the worker pod and the fill have been observed. */
void dc_observe_reader(struct dc_view *view, struct dc_entry *e, struct dc_observation *s);
