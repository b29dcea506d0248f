// SPDX-License-Identifier: Apache-2.0
/* vmexports/apply.h - what a plan says, as one request, whose answer queues the VirtualMachineExport again. */
#pragma once
#include "runtime/work_loop.h"
#include "vmexports/plan.h"

/* What the controller keeps in memory about one VirtualMachineExport. */
struct dc_vx_entry {
    struct dc_work_entry base; /* first member */
    struct dc_work_loop *work;
    enum dc_vx_action action; /* of the call */
    char refusal[512];        /* see struct dc_vx_observed */
};

void dc_vx_apply(struct dc_vx_entry *e, const json_t *vmexport, const struct dc_vx_plan *plan);
