// SPDX-License-Identifier: Apache-2.0
/* snapshots/observe.h - a WorkloadSnapshot and its VolumeSnapshots. Only reads. */
#pragma once
#include "base/clock.h"
#include "kube/cache.h"
#include "snapshots/plan.h"

/* What this process knows beside the status. */
struct dc_ws_memory {
    char refusal[DC_WS_TEXT_SIZE]; /* of VolumeSnapshots, by the API server; "": none */
    char trouble[DC_WS_TEXT_SIZE]; /* why it was last tried again, whatever the step */
    int64_t began_ms;              /* wall time when it first read the source; 0: not yet */
    bool marked; /* whatever status.frozenSince says, this process has written */
    char holder[DC_WS_SOURCE_SIZE]; /* see plan.h */
    unsigned others;                /* the same   */
    bool labelled, cleaned;         /* the claims, for a group */
};

/* Borrowed from the caches, until the loop runs again. */
struct dc_ws_observation {
    struct dc_ws_observed observed;
    const json_t *snapshot;
    const json_t
        *volume_snapshots[DC_WS_VOLUMES]; /* in the order of status.volumes; NULL: none */
    const json_t *group;                  /* the VolumeGroupSnapshot; NULL: none */
    struct dc_ws_volume volumes[DC_WS_VOLUMES];
};

/* WorkloadSnapshots, what belongs to them, and what reads them. */
struct dc_ws_caches {
    const struct dc_kube_cache *snapshots, *volume_snapshots, *group_snapshots;
    const struct dc_kube_cache *restores, *exports;
};

/*
 * Whether a VolumeSnapshot or VolumeGroupSnapshot that has the expected name holds this one of status.volumes. One that was
 * deleted and created again has later data. One that names its content instead of a claim is what a backup brings back.
 */
bool dc_ws_is_own(const json_t *snapshot, const json_t *volume, const json_t *object);

/* snapshot: from its cache. freeze.ran is left to dc_ws_runs_sum_up(). */
void dc_ws_observe(const struct dc_ws_caches *caches, const json_t *snapshot, int64_t now_ms,
                   const struct dc_ws_memory *memory, struct dc_ws_observation *ret);
