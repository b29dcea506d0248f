// SPDX-License-Identifier: Apache-2.0
/* backup_manifests/contents.h - lists what a backup contains, from its manifests. */
#pragma once

#include "base/text/json.h"

/*
 * Sets *ret to a new object in the form of status.backup in deploy/crds/imports.yaml. The PVCs
 * and the workload get back the values that were removed to make them portable. Fails like
 * dc_recovery_read_volumes().
 */
int dc_recovery_list_contents(const char *manifests, json_t **ret, struct dc_err *err);
