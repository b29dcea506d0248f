// SPDX-License-Identifier: Apache-2.0
/* observe/evidence.h - what an observation proves about its volume, for runtime/storage/destroy.h. */
#pragma once
#include "observe/observation.h"
#include "runtime/storage/destroy.h"

/* The PVC of ours that holds the volume until the rebind: the temporary PVC, or the spare's. */
const json_t *dc_find_holder(struct dc_view *view, const struct dc_observation *s);

/* For writing the volume, or handing out the spare. */
struct dc_evidence dc_evidence_to_use(struct dc_view *view, const struct dc_observation *s);
/* For deleting the temporary PVC, which leaves the volume to its reclaim policy. */
struct dc_evidence dc_evidence_to_release(struct dc_view *view, const struct dc_observation *s);
/* For changing the reclaim policy to Delete. */
struct dc_evidence dc_evidence_to_dispose(struct dc_view *view, const struct dc_observation *s);
