// SPDX-License-Identifier: Apache-2.0
/* restores/controller.c - see controller.h. */
#include "restores/controller.h"

#include "base/num.h"
#include "restores/control.h"

static int start(struct dc_runtime *rt, const void *settings, void **ret, struct dc_err *err)
{
    struct dc_wr_control *c;

    (void)settings;
    if (dc_wr_control_new(rt, &c, err) != 0)
        return -1;
    *ret = c;
    return 0;
}

static void stop(void *controller)
{
    dc_wr_control_free(controller);
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_WORKLOADRESTORE, DC_KUBE_WORKLOADSNAPSHOT,
                                          DC_KUBE_CLONE};

const struct dc_controller dc_restores_controller = {
    .name = "restores",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_WORKLOADRESTORE,
    .start = start,
    .report_unready = dc_work_loop_report_unready,
    .stop = stop,
};
