// SPDX-License-Identifier: Apache-2.0
/*
 * exports/snapshot_copy.h - a VolumeSnapshot is exported through a claim that is made from it, and deleted with the
 * export.
 *
 *     the VolumeSnapshot is read -> a Clone of it -> the claim, which is filled before anybody uses it
 *
 * A WorkloadSnapshot is read once. It has a VolumeSnapshot for each volume, and says what their claims were like.
 */
#pragma once
#include "exports/control.h"

/* One after the other. The last answer queues the export again; so does a failure, which is in the memory. */
void dc_ex_copy_snapshot(struct dc_ex_entry *e, const struct dc_ex_observation *s);

/* The answer queues the export again, with the snapshot in the entry, or a failure in the memory. */
void dc_ex_read_workload(struct dc_ex_entry *e, const struct dc_ex_observation *s);

/* Pure. NULL: out of memory. id: of the volume. snapshot: name of the VolumeSnapshot. */
json_t *dc_ex_copy_clone_make(const json_t *export, const char *id, const char *snapshot);
/* size: that the snapshot needs, or NULL; source: the claim that it was taken of, or its spec at least. */
json_t *dc_ex_copy_claim_make(const json_t *export, const char *id, const json_t *size,
                              const json_t *source);
