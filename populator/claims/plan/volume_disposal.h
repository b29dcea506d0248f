// SPDX-License-Identifier: Apache-2.0
/*
 * plan/volume_disposal.h - decides whether the PV of a discarded temporary PVC is deleted or
 * kept (invariant I20).
 *
 * The decision uses only the temporary PVC with its recorded route, the PV, and the writer's
 * report. It cannot depend on the user's PVC or on the StorageClass, which may be gone.
 */
#pragma once
#include "plan/observed.h"

enum dc_disposal {
    /* The PV is retained, and marked as kept. */
    DC_DISPOSE_KEEP,
    /* The PV's own reclaim policy decides. */
    DC_DISPOSE_BY_POLICY,
    /* The PV shares no storage and no user has ever had it, so it is deleted despite Retain. */
    DC_DISPOSE_DELETE,
};

struct dc_attempt {
    const struct dc_obs_temporary_pvc *temporary_pvc;
    const struct dc_obs_volume *volume;
    const struct dc_obs_fill *fill;
    bool agent_was_replaced;
    bool writer_is_lost;
};

static inline struct dc_attempt dc_attempt_of(const struct dc_observed *o)
{
    return (struct dc_attempt){&o->temporary_pvc, &o->volume, &o->fill, o->agents.replaced,
                               o->writer.lost};
}

struct dc_permit dc_judge_attempt(struct dc_attempt attempt);
enum dc_disposal dc_choose_disposal(struct dc_attempt attempt);

/*
 * Returns true if the volume's files may be left over from an earlier attempt whose record was
 * lost with its pod or node. They look like a user's files, so the controller retries with
 * another volume instead of failing with DC_NOT_EMPTY.
 */
bool dc_may_contain_own_files(struct dc_attempt attempt);
