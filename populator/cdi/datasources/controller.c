// SPDX-License-Identifier: Apache-2.0
/* datasources/controller.c - see controller.h. */
#include "datasources/controller.h"

#include "base/num.h"
#include "datasources/control.h"

static int start(struct dc_runtime *rt, const void *settings, void **ret, struct dc_err *err)
{
    struct dc_ds_control *c;

    (void)settings;
    if (dc_ds_control_new(rt, &c, err) != 0)
        return -1;
    *ret = c;
    return 0;
}

static void stop(void *controller)
{
    dc_ds_control_free(controller);
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_DATASOURCE};

const struct dc_controller dc_datasources_controller = {
    .name = "datasources",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_DATASOURCE,
    .start = start,
    .report_unready = dc_work_loop_report_unready,
    .stop = stop,
};
