// SPDX-License-Identifier: Apache-2.0
/* exports/controller.c - see controller.h. */
#include "exports/controller.h"

#include "agents/cluster.h"
#include "base/num.h"
#include "exports/control.h"

static int start(struct dc_runtime *rt, const void *settings, void **ret, struct dc_err *err)
{
    struct dc_ex_control *c;

    if (dc_ex_control_new(rt, settings, &c, err) != 0)
        return -1;
    *ret = c;
    return 0;
}

static void stop(void *controller)
{
    dc_ex_control_free(controller);
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_VOLUMEEXPORT};

const struct dc_controller dc_exports_controller = {
    .name = "exports",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .role_kind = DC_KUBE_VOLUMEEXPORT,
    .optional = true, /* roles of an older release do not have its rights */
    .start = start,
    .report_unready = dc_work_loop_report_unready,
    .measure = dc_ex_control_measure,
    .stop = stop,
};
