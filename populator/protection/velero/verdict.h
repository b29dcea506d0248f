// SPDX-License-Identifier: Apache-2.0
/*
 * velero/verdict.h - pure functions that decide how Velero restores an object.
 *
 * A PVC is populated from its source again only if the backup is known to have no data for it,
 * or the user has declined that data. In doubt, the item fails.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"

/* What is known about a PVC that is being restored. */
struct dc_velero_facts {
    const json_t *claim; /* Includes Velero's changes so far. */
    const json_t *from_backup, *restore;

    bool is_source_served; /* Decant handles the kind of the PVC's source in this cluster. */
    json_t *existing;      /* The PVC of that name in the target namespace, or NULL. */
    /* The PVC's PodVolumeBackups from all backups, or NULL if they could not be listed. */
    json_t *file_backups;
    /* The PVC's former PV and the PVs of this restore, or NULL if they could not be listed. */
    json_t *volumes;
};

enum dc_velero_verdict {
    DC_VELERO_FAIL,           /* Report an error, and do not restore the object. */
    DC_VELERO_SKIP,           /* Do not restore the object. */
    DC_VELERO_LEAVE,          /* Keep Velero's choice of source and volume. */
    DC_VELERO_FILL,           /* Populate a new volume from the original source. */
    DC_VELERO_KEEP,           /* Keep the original source, and the PV that Velero supplies. */
    DC_VELERO_FROM_SNAPSHOT,  /* Keep the original source, but restore Velero's snapshot. */
    DC_VELERO_EMPTY,          /* Keep the original source, but provision an empty volume. */
    DC_VELERO_WITHOUT_SOURCE, /* Remove the source, because Velero supplies the data. */
};

struct dc_velero_plan {
    enum dc_velero_verdict verdict;
    const char *why; /* A static string for the log or the error. */
};

/* Returns the namespace that the object is restored to. */
const char *dc_velero_target_namespace(const json_t *from_backup, const json_t *restore);

/* Decides how to restore a PVC for which dc_velero_is_ours() is true. */
struct dc_velero_plan dc_velero_plan_claim(const struct dc_velero_facts *f);
/* Decides how to restore any other object. */
struct dc_velero_plan dc_velero_plan_object(const json_t *from_backup);
