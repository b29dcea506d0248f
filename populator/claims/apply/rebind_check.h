// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply/rebind_check.h - decides whether an object's live state still allows a rebind.
 */
#pragma once
#include "runtime/frame/reconciler.h"

struct dc_rebind_check {
    enum {
        DC_EXPECT_UNKNOWN,
        /* A GET returns the same PVC, which is neither terminating nor bound to another PV. */
        DC_EXPECT_FREE,
        /* A GET finds no object. */
        DC_EXPECT_GONE,
        /*
         * A LIST by name returns the observed object with the same spec, or both are missing.
         */
        DC_EXPECT_UNCHANGED,
    } expects;
    struct dc_kube_ref ref;
    /* The object as the plan saw it, or NULL. */
    const json_t *observed;
};

bool dc_rebind_check_passes(const struct dc_rebind_check *check, const struct dc_answer *answer,
                            const char *volume_name);
