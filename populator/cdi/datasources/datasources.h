// SPDX-License-Identifier: Apache-2.0
/*
 * datasources/datasources.h - implements CDI's DataSource on clusters without CDI: reports
 * whether its target can be cloned, and lets it follow a snapshot schedule.
 */
#pragma once
#include <stdbool.h>

#include "base/text/json.h"
#include "runtime/frame/controller.h"
#include "runtime/storage/data_sources.h"

extern const struct dc_controller dc_datasources_controller; /* Takes no settings. */

/*
 * Whether a label should be propagated: those under kubevirt.io and its subdomains, except
 * Decant's own and the DataImportCron's.
 */
bool dc_ds_is_propagated_label(const char *label);

/* Build the DataSource's status. `previous` may be NULL. */
json_t *dc_ds_status_make(const struct dc_ds_plan *plan, const json_t *previous,
                          const char *now);

/*
 * Return the KubeVirt labels, such as the default instance type, that the DataSource has yet to
 * copy from its PVC or snapshot. NULL if there are none.
 */
json_t *dc_ds_labels_make(const json_t *datasource, const json_t *origin);
