// SPDX-License-Identifier: Apache-2.0
/* importcrons/retention.h - pure functions that decide which golden images may be deleted. */
#pragma once
#include "importcrons/plan.h"

/* Returns true if the image with the desired digest is ready to use. */
bool dc_ic_is_image_complete(const struct dc_ic_observed *o);

/* Returns true if the desired image is complete, and the managed DataSource points to it. */
bool dc_ic_is_image_current(const struct dc_ic_observed *o);

/* Returns a REMOVE action and sets p->victim, or returns DC_IC_NO_ACTION. */
enum dc_ic_action dc_ic_plan_removal(const struct dc_ic_observed *o, struct dc_ic_plan *p);
