// SPDX-License-Identifier: Apache-2.0
/*
 * restores/copy_labels.h - gives the copy of a workload labels of its own, so that nothing
 * mistakes its pods for those of the original. A pure function.
 */
#pragma once
#include "restores/sources.h"

/*
 * Changes the labels by which the workload's selector or a Service finds the pods, in
 * status.workload and in the PVCs of status.volumes. Refuses a copy that would escape the
 * NetworkPolicies of the original.
 */
bool dc_wr_relabel_copy(json_t *status, const struct dc_wr_findings *f,
                        struct dc_ws_refusal *r);
