// SPDX-License-Identifier: Apache-2.0
/*
 * claims/status/outages.h - counts installation problems that stop all work, for the metrics.
 */
#pragma once
#include "claims/context.h"

/*
 * Counts the problems of each kind. Leaves `ret` unchanged unless this process is the leader.
 */
void dc_count_outages(const struct dc_claims *c, size_t ret[DC_OUTAGES]);
