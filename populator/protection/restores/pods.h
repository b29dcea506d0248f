// SPDX-License-Identifier: Apache-2.0
/* restores/pods.h - the pods that are in the way of a restore. Pure. */
#pragma once
#include "base/json.h"

/* Whether a claim that is deleted would stay for this pod. One that has ended holds it until it is deleted, too. */
bool dc_wr_pod_holds(const json_t *pod, const char *claim);
/* Whether it goes when the workload is stopped. workload may be NULL. */
bool dc_wr_pod_ends_with(const json_t *pod, const json_t *workload);
