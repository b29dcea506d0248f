// SPDX-License-Identifier: Apache-2.0
/*
 * plan/volume_disposal.c - decides whether the volume of an abandoned attempt is deleted or
 * kept.
 */
#include "plan/volume_disposal.h"

#include "plan/steps.h"

/* If this many new volumes in a row are not empty, the next one will not be empty either. */
#define VOLUMES_TRIED 3

bool dc_may_contain_own_files(struct dc_attempt attempt)
{
    const struct dc_obs_temporary_pvc *p = attempt.temporary_pvc;

    if (p->route.supply == DC_SUPPLY_STATIC)
        return p->reuses_volume;
    /*
     * There may have been an earlier try even in generation 1: if a worker pod was deleted
     * while no controller was running, or if an agent shut down cleanly, as in an upgrade.
     */
    return (p->generation > 1 || dc_writer_is_pod(p->route.writer) ||
            attempt.agent_was_replaced) &&
           p->attempt < VOLUMES_TRIED && p->route.storage != DC_STORAGE_SHARED;
}

static bool has_unexplained_files(struct dc_attempt attempt)
{
    const char *not_empty = dc_err_reason(DC_NOT_EMPTY);

    if (plan_text_equals(attempt.temporary_pvc->failed_reason, not_empty))
        return true;
    if (attempt.fill->state != DC_FILL_FAILED ||
        !plan_text_equals(attempt.fill->reason, not_empty))
        return false;
    /*
     * Even files from an earlier try may have reached the user, unless the PV is known to be
     * unused.
     */
    return attempt.volume->history != DC_HISTORY_UNUSED ||
           attempt.temporary_pvc->route.storage != DC_STORAGE_PRIVATE ||
           !dc_may_contain_own_files(attempt);
}

struct dc_permit dc_judge_attempt(struct dc_attempt attempt)
{
    return dc_judge_volume(&(struct dc_volume_facts){
        .uid = attempt.volume->uid,
        .holder = attempt.volume->foreign ? DC_HOLDER_OTHER : DC_HOLDER_DECANT,
        .history = attempt.volume->history,
        .storage = attempt.temporary_pvc->route.storage,
        .is_static = attempt.temporary_pvc->route.supply == DC_SUPPLY_STATIC,
        .has_foreign_files = has_unexplained_files(attempt),
        .writer_is_lost = attempt.writer_is_lost,
    });
}

enum dc_disposal dc_choose_disposal(struct dc_attempt attempt)
{
    const struct dc_permit permit = dc_judge_attempt(attempt);

    if (attempt.volume->kept)
        return DC_DISPOSE_BY_POLICY;
    if (!permit.may_release)
        return DC_DISPOSE_KEEP;
    /* A user's own volume keeps its reclaim policy, and so does a static volume (I3). */
    if (attempt.volume->history == DC_HISTORY_GIVEN_TO_CLAIM ||
        attempt.temporary_pvc->route.supply == DC_SUPPLY_STATIC || !attempt.volume->retain)
        return DC_DISPOSE_BY_POLICY;
    return permit.may_delete ? DC_DISPOSE_DELETE : DC_DISPOSE_KEEP;
}
