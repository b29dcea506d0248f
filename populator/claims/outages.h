// SPDX-License-Identifier: Apache-2.0
/* claims/outages.h - finds the faults of the installation that stop work, for the metrics. */
#pragma once
#include "claims/context.h"

/* Leaves ret unchanged unless this process leads. */
void dc_count_outages(const struct dc_claims *c, size_t ret[DC_OUTAGES]);
