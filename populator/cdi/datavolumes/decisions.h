// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/decisions.h - pure functions that choose a DataVolume's next action and stage,
 * including when to delete its source and when to report success.
 */
#pragma once
#include "datavolumes/plan.h"

/* Whether the Population belongs to this DataVolume, so that the status should mirror it. */
bool dc_dv_is_mirrored(const struct dc_dv_observed *o);

/* Whether the PVC cannot be created because sourceRef is unresolved or forbidden. */
bool dc_dv_lacks_origin(const struct dc_dv_observed *o);

/* Whether the PVC cannot be created because its size is unknown. */
bool dc_dv_lacks_size(const struct dc_dv_observed *o);

/*
 * Whether the Population's message is an error: it has failed, or the message equals its
 * lastError.
 */
bool dc_dv_has_problem(const struct dc_dv_observed *o);

enum dc_dv_action dc_dv_choose_action(const struct dc_dv_observed *o);

enum dc_dv_step dc_dv_choose_step(const struct dc_dv_observed *o);
