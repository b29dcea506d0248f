// SPDX-License-Identifier: Apache-2.0
/* workloads/inline_volumes.h - finds data that a workload keeps outside its PVCs. */
#pragma once
#include "base/text/json.h"

/*
 * Whether a pod, or the pods or VM of a workload, can store lasting data in the volume with
 * this name. The volume must not be a PVC, nor of a type such as emptyDir.
 */
bool dc_workload_stores_data_in(const json_t *workload, const char *name);
