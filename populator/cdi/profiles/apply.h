// SPDX-License-Identifier: Apache-2.0
/* profiles/apply.h - do what the plan says: one request, whose answer queues the entry again. */
#pragma once
#include "profiles/control.h"

/* Not REST. */
void dc_profiles_apply(struct dc_profiles_entry *e, const struct dc_profiles_observation *o,
                       enum dc_profiles_action action);
