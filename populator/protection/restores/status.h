// SPDX-License-Identifier: Apache-2.0
/* restores/status.h - the status of a WorkloadRestore. Pure functions. Field names: deploy/crds/workloadrestores.yaml. */
#pragma once
#include "restores/observe.h"

/* The status that goes with a plan: it is written before the plan's action is done. NULL: out of memory. */
json_t *dc_wr_status_make(const struct dc_wr_observation *s, const struct dc_wr_plan *plan,
                          const char *now);
/* A first status with its condition; status is taken, and NULL for one that is refused. */
json_t *dc_wr_first_status_make(json_t *status, const struct dc_ws_refusal *refusal,
                                const char *now);
