// SPDX-License-Identifier: Apache-2.0
/* observe/growth.h - collects the facts for plan/plan_enlarge.c. */
#pragma once
#include "observe/observation.h"

/* Call after the PVC, its cache and its fill have been observed. */
void dc_observe_growth(struct dc_view *view, struct dc_observation *s);
