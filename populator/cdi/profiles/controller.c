// SPDX-License-Identifier: Apache-2.0
/* profiles/controller.c - see controller.h. */
#include "profiles/controller.h"

#include "base/num.h"
#include "profiles/control.h"

static int start(struct dc_runtime *rt, const void *settings, void **ret, struct dc_err *err)
{
    struct dc_profiles_control *c;

    (void)settings;
    if (dc_profiles_control_new(rt, &c, err) != 0)
        return -1;
    *ret = c;
    return 0;
}

static void stop(void *controller)
{
    dc_profiles_control_free(controller);
}

static const enum dc_kube_kind kinds[] = {DC_KUBE_STORAGEPROFILE, DC_KUBE_CDICONFIG,
                                          DC_KUBE_CDI};

const struct dc_controller dc_profiles_controller = {
    .name = "profiles",
    .kinds = kinds,
    .n_kinds = DC_LEN(kinds),
    .optional = true,
    .role_kind = DC_KUBE_STORAGEPROFILE,
    .start = start,
    .report_unready = dc_work_loop_report_unready,
    .stop = stop,
};
