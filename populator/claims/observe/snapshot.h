// SPDX-License-Identifier: Apache-2.0
/* observe/snapshot.h - observes the temporary snapshot through which a Clone is made. */
#pragma once
#include "observe/observation.h"
#include "shared/volumes/temporary_snapshot.h"

/* The most PVCs that share one snapshot. Each takes 37 bytes in an annotation. */
#define DC_CLONE_MEMBERS_MAX 500

/* Assigns the snapshot with this name to the entry. "" clears it. */
void dc_entry_set_snapshot(struct dc_entry *e, const char *name);
/*
 * Records that a snapshot is being created, so that other PVCs with the same source wait and
 * share the next one.
 */
void dc_record_snapshot_request(const struct dc_entry *e, const struct dc_observation *s);
/* Observes the PVC's temporary snapshot. The Clone's source must have been observed already. */
void dc_observe_clone_snapshot(struct dc_view *view, struct dc_entry *e,
                               struct dc_observation *s);
