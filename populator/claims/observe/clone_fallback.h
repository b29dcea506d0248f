// SPDX-License-Identifier: Apache-2.0
/*
 * observe/clone_fallback.h - tracks how long a Clone has waited for the CSI driver, and which
 * operations the driver has refused.
 */
#pragma once
#include "observe/observation.h"

/*
 * Observes the Clone's wait for the driver. `source_claim` is the PVC that is cloned or that
 * the snapshot was taken of, or NULL.
 */
void dc_observe_fallback(struct dc_view *view, struct dc_entry *e, const json_t *source_claim,
                         struct dc_observation *s);

/*
 * Stores the fallback that the plan has chosen. Returns true if a new kind of refusal was
 * recorded.
 */
bool dc_record_fallback(struct dc_entry *e, const struct dc_observation *s,
                        const struct dc_action *a);
