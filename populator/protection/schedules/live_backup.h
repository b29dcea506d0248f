// SPDX-License-Identifier: Apache-2.0
/*
 * schedules/live_backup.h - how a WorkloadSnapshot with spec.copy.consistency Live and its
 * VolumeExports take turns.
 *
 * Such a snapshot holds no data. It runs the hooks while the exports read the PVCs in place:
 *
 *   status.live.phase   the snapshot                        each export
 *   Preparing           waits, then runs the pre hooks      starts its reader and worker pods
 *   Reading             waits, then runs the post hooks     uploads the volumes
 *   Read                has its final indications           stores the manifests
 *
 * It then succeeds as Stored, and is never ready to use.
 */
#pragma once
#include "base/text/json.h"

#define DC_LIVE_TEXT \
    "the files were read while they were in use, so they may be from different moments"

enum dc_live_phase { DC_LIVE_NONE, DC_LIVE_PREPARING, DC_LIVE_READING, DC_LIVE_READ };

const char *dc_live_phase_name(enum dc_live_phase phase);
/* Returns DC_LIVE_NONE unless this is a live snapshot in progress. `snapshot` may be NULL. */
enum dc_live_phase dc_get_live_phase(const json_t *snapshot);

/* These take a snapshot or a schedule. */
static inline bool dc_snapshot_is_live(const json_t *snapshot)
{
    return dc_json_text_is(snapshot, "spec.copy.consistency", "Live");
}

static inline bool dc_snapshot_stops_pods(const json_t *snapshot)
{
    return dc_json_at(snapshot, "spec.copy") && !dc_snapshot_is_live(snapshot);
}

/* Whether a VolumeExport reads, or has read, the volumes of a live snapshot. */
bool dc_export_is_live(const json_t *export);

/*
 * Returns why a PVC or a volume claim template cannot be read live, with the remedy, or NULL.
 * The text is static, and calls the PVC "it".
 */
const char *dc_explain_no_live_backup(const json_t *claim);
