// SPDX-License-Identifier: Apache-2.0
/* datasources/objects.h - what is written to a DataSource. Pure functions. */
#pragma once
#include "base/json.h"
#include "datasources/plan.h"

/* Whose a DataSource and an image are: the name of a DataImportCron. */
#define DC_DS_LABEL_CRON "cdi.kubevirt.io/dataImportCron"

/* "kubevirt.io/..." and "instancetype.kubevirt.io/...", but none that says whose an object is. */
bool dc_ds_is_for_clients(const char *label);

/* The status; previous may be NULL. NULL: out of memory. */
json_t *dc_ds_status_make(const struct dc_ds_plan *plan, const json_t *previous,
                          const char *now);

/*
 * Labels that the DataSource lacks of its claim or snapshot: KubeVirt's, such as the instance type that suits the
 * image. NULL: none, or out of memory.
 */
json_t *dc_ds_labels_make(const json_t *datasource, const json_t *origin);
