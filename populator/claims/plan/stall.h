// SPDX-License-Identifier: Apache-2.0
/*
 * plan/stall.h - an ordinary wait that does not end becomes a warning. No clock of its own.
 *
 * Provisioners, attachers, kubelet and kube-controller-manager say nothing when they do not run, or are stuck.
 */
#pragma once
#include <stdint.h>

#include "plan/plan.h"

#define DC_STALL_MINUTES 10u

/* Of one claim. Zero-initialise. */
struct dc_stall {
    uint64_t hash,
        since_ms; /* of what it waits for, and how far its fill is; 0: it does not wait */
};

/* After each plan: may turn the report into a warning with the same reason, and sets a time to look again. */
void dc_stall_check(struct dc_stall *stall, const struct dc_observed *o, uint64_t pulled_bytes,
                    struct dc_action *a);
