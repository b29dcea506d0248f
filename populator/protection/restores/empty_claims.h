// SPDX-License-Identifier: Apache-2.0
/*
 * restores/empty_claims.h - the PVCs that had no data when they were captured, and still have
 * none. They are listed in status.withoutData. A restore creates those that are missing,
 * because a pod cannot start without its PVC, and never replaces one.
 */
#pragma once
#include "restores/sources.h"

/*
 * Records `uncaptured`, an item of the snapshot's status.excludedVolumes, if it is such a PVC.
 * `name` is its name after the restore.
 */
void dc_wr_record_empty_claim(json_t *status, const json_t *restore, const json_t *uncaptured,
                              const char *name, const struct dc_wr_findings *f);

static inline bool dc_wr_is_without_data(const json_t *status, const char *claim)
{
    return dc_json_find(json_object_get(status, "withoutData"), "name", claim) != NULL;
}

/* Returns the manifest of the first such PVC that is not in `claims`, or NULL. */
json_t *dc_wr_build_missing_empty_claim(const json_t *restore, const json_t *claims);
