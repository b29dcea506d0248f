// SPDX-License-Identifier: Apache-2.0
/*
 * node/fill/run_added_space.h - zeroes the extra space of a Block volume that the CSI driver
 * has cloned from a smaller one. See AddedSpace in decant.proto.
 */
#pragma once
#include "node/agent.h"

/* Blocks the job's thread until the fill ends. The Block volume must be attached. */
int dc_run_added_space(struct dc_agent *agent, struct dc_job *job,
                       const Decant__V1alpha1__StartFillRequest *msg, struct dc_err *err);
