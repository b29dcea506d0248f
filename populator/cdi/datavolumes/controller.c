// SPDX-License-Identifier: Apache-2.0
/* datavolumes/controller.c - see controller.h. */
#include "datavolumes/controller.h"

#include "base/num.h"
#include "datavolumes/control.h"

static int start(struct dc_runtime *rt, const void *settings, void **ret, struct dc_err *err)
{
    struct dc_dv_control *c;

    (void)settings;
    if (dc_dv_control_new(rt, &c, err) != 0)
        return -1;
    *ret = c;
    return 0;
}

static void stop(void *controller)
{
    dc_dv_control_free(controller);
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_DATAVOLUME,     DC_KUBE_IMPORT,
                                          DC_KUBE_CLONE,          DC_KUBE_UPLOAD,
                                          DC_KUBE_STORAGEPROFILE, DC_KUBE_CDICONFIG};

const struct dc_controller dc_datavolumes_controller = {
    .name = "datavolumes",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_DATASOURCE,
    .start = start,
    .report_unready = dc_work_loop_report_unready,
    .stop = stop,
};
