// SPDX-License-Identifier: Apache-2.0
/*
 * snapshots/copies/copied_volume.h - a volume that a WorkloadSnapshot captures by cloning it
 * into a PVC that the snapshot owns. In all functions, `volume` is an entry of status.volumes.
 */
#pragma once
#include "runtime/frame/reconciler.h"
#include "runtime/move_names.h"
#include "snapshots/initial_status.h"

static inline bool dc_ws_is_copied(const json_t *volume)
{
    return dc_json_str(volume, "copyName") != NULL;
}

/* --- copy_state.c --- */

/* Pointers are borrowed from the view, and NULL if there is no such object or text. */
struct dc_ws_copy {
    /* The copy's PVC. An unrelated PVC of the same name is ignored. */
    const json_t *claim;
    bool is_paused;      /* Nothing is copied until dc_copy_resume(). */
    bool is_provisioned; /* The copy has its volume, and waits only for its source. */
    bool is_complete;
    const char *content_sum;
    const char *kept_route; /* See DC_ANNOTATION_KEPT_ROUTE. */
    /* The copy is empty, but another snapshot shows that the same PVC once contained data. */
    bool has_become_empty;
    const char *failure; /* Why the copy is given up. */
    /* The time until a recurring error counts as a failure, or 0. */
    uint64_t wait_ms;
};

/* The controller must watch PVCs, PVs, Clones and Populations. */
struct dc_ws_copy dc_ws_observe_copy(struct dc_view *v, const json_t *snapshot,
                                     const json_t *volume);
/*
 * Returns true if a scheduled snapshot's copies are dispensable, because every VolumeExport of
 * its schedule has stored it. The caller checks for holds and readers.
 */
bool dc_ws_are_copies_stored(struct dc_view *v, const json_t *snapshot);

/* --- copy_requests.c --- */

/*
 * Returns a new object that maps each PVC whose copy in the initial `status` has no suitable
 * StorageClass to the cause.
 */
json_t *dc_ws_find_uncopyable_pvcs(struct dc_view *v, const json_t *snapshot,
                                   const json_t *status);
void dc_ws_create_clone(const json_t *snapshot, const json_t *volume, struct dc_outcome *out);
void dc_ws_create_copy(struct dc_view *v, const json_t *snapshot, const json_t *volume,
                       struct dc_outcome *out);
/*
 * Updates `volume`, which belongs to `status`. Returns false if the record of the PVC is
 * incomplete.
 */
bool dc_ws_record_copy(const json_t *status, json_t *volume, const struct dc_ws_copy *copy);
/* Describes a rejected request. For a missing permission, gives the command that grants it. */
void dc_ws_describe_rejection(const struct dc_view *v, const json_t *snapshot,
                              const struct dc_answer *answer, char ret[DC_WS_TEXT_SIZE]);
