// SPDX-License-Identifier: Apache-2.0
/* base/volume/permit.c - the rules for writing, binding and deleting a PV. */
#include "base/volume/permit.h"

static bool is_unused(const struct dc_volume_facts *f)
{
    /*
     * Populating a PVC must not depend on all node agents being up (invariant I21), so it
     * accepts an unverified history. Cleaning up after a deleted PVC can wait for the agents.
     */
    if (f->holder == DC_HOLDER_DECANT)
        return f->history == DC_HISTORY_UNUSED || f->history == DC_HISTORY_UNVERIFIED;
    return f->holder == DC_HOLDER_DELETED && f->history == DC_HISTORY_UNUSED;
}

/* Returns true, and the reason, if the PV must survive even if its reclaim policy is Delete. */
static bool must_retain(const struct dc_volume_facts *f, enum dc_kept_reason *ret)
{
    if (f->storage == DC_STORAGE_SHARED) {
        *ret = DC_KEPT_SHARED;
        return true;
    }
    /*
     * A PV that was handed over to the waiting PVC needs no protection here, because the
     * controller releases it only after the user has deleted that PVC.
     */
    if (f->holder == DC_HOLDER_DECANT && f->history == DC_HISTORY_GIVEN_TO_CLAIM)
        return false;
    if (!is_unused(f))
        *ret = DC_KEPT_MAYBE_USED;
    else if (f->has_foreign_files)
        *ret = DC_KEPT_NOT_EMPTY;
    else if (f->is_static && f->writer_is_lost)
        *ret = DC_KEPT_WRITER_LOST;
    else
        return false;
    return true;
}

struct dc_permit dc_judge_volume(const struct dc_volume_facts *facts)
{
    struct dc_permit permit = {
        .uid = facts->uid,
        .keep_reason = facts->is_static ? DC_KEPT_STATIC : DC_KEPT_MAYBE_SHARED,
    };

    if (facts->holder == DC_HOLDER_DECANT) {
        permit.may_write = is_unused(facts);
        permit.may_bind = permit.may_write || facts->history == DC_HISTORY_GIVEN_TO_CLAIM ||
                          facts->history == DC_HISTORY_MAYBE_USED;
    }
    permit.may_release = !must_retain(facts, &permit.keep_reason);
    permit.may_delete = permit.may_release && !facts->is_static &&
                        (facts->storage == DC_STORAGE_PRIVATE || facts->deletes_by_default);
    return permit;
}
