// SPDX-License-Identifier: Apache-2.0
/* vmexports/plan.h - what is to be done for a VirtualMachineExport, and what is written. Pure functions. */
#pragma once
#include "base/json.h"
#include "runtime/names.h"

/* On its VolumeExport. */
#define DC_VX_LABEL_UID "protection.decant.dev/vmexport-uid"

#define DC_VX_NAME_SIZE (DC_UID_SIZE + 12)

/* Borrowed. */
struct dc_vx_observed {
    const json_t *vmexport;
    const json_t *export; /* its VolumeExport; NULL: there is none */
    const char
        *refusal; /* why that could not be created the last time; "": no reason is known */
};

enum dc_vx_action {
    DC_VX_REST,
    DC_VX_CREATE, /* the VolumeExport         */
    DC_VX_REPORT, /* write the status         */
    DC_VX_DELETE, /* the VirtualMachineExport */
};

struct dc_vx_plan {
    enum dc_vx_action action;
    json_t
        *body; /* the caller's: what is created, or the status. NULL for these: out of memory */
};

const char *dc_vx_export_name(const char *uid, char ret[DC_VX_NAME_SIZE]);
/* now: RFC 3339. */
struct dc_vx_plan dc_vx_plan_next(const struct dc_vx_observed *o, const char *now);
