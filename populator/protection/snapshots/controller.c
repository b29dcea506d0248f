// SPDX-License-Identifier: Apache-2.0
/* snapshots/controller.c - see controller.h. */
#include "snapshots/controller.h"

#include "base/num.h"
#include "snapshots/control.h"
#include "snapshots/follow_schedule.h"

static int start(struct dc_runtime *rt, const void *settings, void **ret, struct dc_err *err)
{
    struct dc_ws_control *c;

    (void)settings;
    if (dc_ws_control_new(rt, &c, err) != 0)
        return -1;
    *ret = c;
    return 0;
}

static void measure(void *controller)
{
    dc_ws_measure_schedules(controller);
}

static void stop(void *controller)
{
    dc_ws_control_free(controller);
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_WORKLOADSNAPSHOT};

const struct dc_controller dc_snapshots_controller = {
    .name = "snapshots",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_WORKLOADSNAPSHOT,
    .start = start,
    .report_unready = dc_work_loop_report_unready,
    .measure = measure,
    .stop = stop,
};
