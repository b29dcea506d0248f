// SPDX-License-Identifier: Apache-2.0
/* datasources/apply.h - write status and labels: one request, whose answer queues the DataSource again. */
#pragma once
#include "datasources/control.h"

/* The status, then the labels that it lacks. False: it says all of it already. */
bool dc_ds_apply(struct dc_ds_entry *e, const json_t *datasource,
                 const struct dc_ds_observation *s, const struct dc_ds_plan *plan);
