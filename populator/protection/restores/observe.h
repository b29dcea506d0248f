// SPDX-License-Identifier: Apache-2.0
/* restores/observe.h - what there is of a restore, from what was read of the API server. Pure. */
#pragma once
#include "restores/plan.h"

/*
 * found: {"restores", "claims", "pods", "populations", "clones", "dataVolumes": arrays of the namespace; "namespace";
 * "snapshot"; "workload": the target; "volumes", "revisions": PersistentVolumes and ControllerRevisions by their names}.
 * What is not there is absent.
 */
struct dc_wr_observation {
    struct dc_wr_observed observed;
    const json_t *restore, *found, *workload;
    /* In the order of status.volumes. NULL: not there. */
    struct dc_wr_objects {
        const json_t *volume; /* the entry of status.volumes */
        const json_t *copy, *claim, *data_volume;
        const json_t *pv;     /* of a copy that is complete */
        const json_t *old_pv; /* of the claim that is replaced */
    } objects[DC_WS_VOLUMES];
    struct dc_wr_volume volumes[DC_WS_VOLUMES];
    json_t *not_restored; /* names of claims; owned */
    char missing[DC_WS_TEXT_SIZE / 2],
        not_restored_text[DC_WS_TEXT_SIZE / 2]; /* cut, if there are many */
};

/* Borrowed from restore, found and memory. */
void dc_wr_observe(const json_t *restore, const json_t *found,
                   const struct dc_wr_memory *memory, struct dc_wr_observation *ret);
void dc_wr_observation_done(struct dc_wr_observation *s);

/*
 * Whether its status says which objects it replaces, and whether it has stopped the workload. The status of an earlier release
 * does not, and that restore goes by names.
 */
bool dc_wr_knows_objects(const json_t *restore);

/* Whether volume i is of a dataVolumeTemplate, and has no DataVolume that stays. */
bool dc_wr_lacks_data_volume(const struct dc_wr_observation *s, size_t i);

/* The name of the PersistentVolume behind one of status.volumes; NULL: none yet. */
const char *dc_wr_volume_name(const json_t *volume, const json_t *claims);
/* In a list of objects; NULL: none. Borrowed. */
const json_t *dc_wr_find_named(const json_t *objects, const char *name);
