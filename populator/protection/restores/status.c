// SPDX-License-Identifier: Apache-2.0
/* restores/status.c - builds a restore's status from its plan. */
#include "restores/restores.h"

#include <string.h>

#include "restores/definition.h"
#include "restores/metadata_loss.h"
#include "restores/old_volumes.h"
#include "runtime/condition.h"
#include "runtime/storage/snapshot_trust.h"

#define POLICY "spec.persistentVolumeReclaimPolicy"

static const char *const phases[] = {
    [DC_WR_NEW] = "",
    [DC_WR_IN_PROGRESS] = "InProgress",
    [DC_WR_SUCCEEDED] = "Succeeded",
    [DC_WR_FAILED] = "Failed",
};

const char *dc_wr_phase_name(enum dc_wr_phase phase)
{
    return phases[phase];
}

enum dc_wr_phase dc_wr_parse_phase(const char *name)
{
    for (enum dc_wr_phase phase = DC_WR_FAILED; phase != DC_WR_NEW; phase--)
        if (strcmp(phases[phase], name) == 0)
            return phase;
    return DC_WR_NEW;
}

/*
 * Records the new PV and its final reclaim policy. The new PV inherits Retain from the PV that
 * it replaces, unless Decant has set that policy.
 */
static void record_new_pv(json_t *volume, const struct dc_wr_objects *x, bool replacing)
{
    if (!x->pv || dc_json_bool(volume, "reused"))
        return;
    if (!json_object_get(volume, "volumeName")) {
        (void)json_object_set(volume, "volumeName", dc_json_at(x->pv, "metadata.name"));
        (void)json_object_set(volume, "reclaimPolicy", dc_json_at(x->pv, POLICY));
    }
    if (!replacing && strcmp(dc_wr_get_own_policy(x->old_pv), "Retain") == 0)
        (void)dc_json_put(volume, "reclaimPolicy", json_string("Retain"));
}

/*
 * Only the new PV shows a loss that depends on its own storage, or on whether the snapshot's
 * volume still existed.
 */
static void record_loss(json_t *status, const struct dc_wr_objects *x)
{
    const char *loss = dc_json_annotation(x->pv, DC_ANNOTATION_NOT_PRESERVED);
    const char *left_out = dc_wr_get_left_out(x);

    if (left_out)
        (void)dc_json_put(status, "notPreserved", json_sprintf("%.500s", left_out));
    else if (loss && !dc_json_bool(x->volume, "reused"))
        (void)dc_json_put(status, "notPreserved", json_string(loss));
}

/* The size in a backup is known only once the new PV has been provisioned. */
static bool record_warning(json_t *status, const json_t *restore, const json_t *volume,
                           const struct dc_wr_objects *x)
{
    return dc_json_bool(status, "replacing") ||
           dc_wr_warn_of_reverted_move(status, restore, volume, x->claim,
                                       x->pv ? x->pv : x->pending_pv);
}

/*
 * The initial status assumes that a backup has passed through the storage's snapshots, because
 * backups of older releases do not record their losses. The new PVs can show otherwise.
 */
static bool is_from_exact_backup(const struct dc_wr_observation *s)
{
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (!dc_json_annotation(s->objects[i].pv, DC_ANNOTATION_EXACT_BACKUP))
            return false;
    return true;
}

/*
 * Completes the status of a restore that an early release began. That release recorded no UIDs,
 * and its finalizer meant that the workload may have been scaled down.
 */
static void record_uids(json_t *status, const struct dc_wr_observation *s)
{
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (s->volumes[i].claim.is == DC_WR_OLD)
            (void)dc_json_put(json_array_get(json_object_get(status, "volumes"), i),
                              "replacedUID", json_string(dc_uid(s->objects[i].claim)));
    if (s->workload)
        (void)dc_json_put(status, "targetUID", json_string(dc_uid(s->workload)));
    (void)dc_json_put(status, "stopped",
                      json_boolean(s->observed.stopped && !s->observed.state.runs));
}

/*
 * Records the workload's run state at the time it is stopped. The state at the start of the
 * restore may be hours old.
 */
static void record_stop(json_t *status, const struct dc_wr_observation *s,
                        const struct dc_wr_plan *plan, const char *now)
{
    if (plan->action == DC_WR_STOP)
        dc_stop_record_changes(status, &s->stop);
    if (!dc_wr_has_recorded_uids(s->restore) || plan->stopped == s->observed.stopped)
        return;
    if (plan->stopped)
        dc_stop_begin(status, &s->stop,
                      s->observed.checks.result == DC_STOP_PROCEED ? s->observed.checks.message
                                                                   : "",
                      now);
    else
        dc_stop_end(status, now);
}

static void record_unrestored_pvcs(json_t *status, const struct dc_wr_observation *s)
{
    if (s->observed.phase != DC_WR_IN_PROGRESS)
        return;
    (void)json_object_del(status, "claimsNotRestored"); /* May be absent. */
    if (json_array_size(s->not_restored) > 0)
        (void)json_object_set(status, "claimsNotRestored", s->not_restored);
}

json_t *dc_wr_build_status(const struct dc_wr_observation *s, const struct dc_wr_plan *plan,
                           const char *now)
{
    const json_t *before = json_object_get(s->restore, "status");
    dc_autojson json_t *status = json_deep_copy(before);
    bool complete = plan->phase == DC_WR_SUCCEEDED;

    if (s->observed.phase == DC_WR_IN_PROGRESS && !dc_wr_has_recorded_uids(s->restore)) {
        record_uids(status, s);
        return dc_steal(status);
    }
    if (is_from_exact_backup(s))
        (void)json_object_del(status, "notPreserved"); /* May be absent. */
    for (size_t i = 0; i < s->observed.n_volumes; i++) {
        json_t *volume = json_array_get(json_object_get(status, "volumes"), i);

        record_new_pv(volume, &s->objects[i], s->observed.replacing);
        record_loss(status, &s->objects[i]);
        if (!dc_wr_update_manifest(volume, s, i) ||
            !record_warning(status, s->restore, volume, &s->objects[i]))
            return NULL;
    }
    /* A pod may have gone to another node while the volumes were being provisioned. */
    if (s->observed.is_move && !plan->replacing)
        dc_stop_add_nodes(status, s->related->pods);
    record_stop(status, s, plan, now);
    if (!dc_wr_set_undo_status(status, s, plan, now))
        return NULL;
    record_unrestored_pvcs(status, s);
    dc_wr_record_definition_state(status, s);
    (void)dc_json_put(status, "phase", json_string(dc_wr_phase_name(plan->phase)));
    if (plan->fenced != s->observed.fenced)
        (void)dc_json_put(status, "fenced", json_boolean(plan->fenced));
    if (plan->replacing != s->observed.replacing)
        (void)dc_json_put(status, "replacing", json_boolean(plan->replacing));
    if (plan->advances_group)
        dc_group_advance(status);
    if (complete && !json_object_get(status, "restoreTime"))
        (void)dc_json_put(status, "restoreTime", json_string(now));
    if (!dc_condition_put(status, "Complete", complete ? "True" : "False", plan->reason,
                          plan->message, now))
        return NULL;
    return dc_steal(status);
}

json_t *dc_wr_finish_initial_status(json_t *status, const struct dc_ws_refusal *refusal,
                                    const char *now)
{
    dc_autojson json_t *owned = status ? status : json_pack("{ss}", "phase", "Failed");

    if (!dc_condition_put(
            owned, "Complete", "False", refusal->reason ? refusal->reason : "Copying",
            refusal->reason ? refusal->message : "the volumes are being copied", now))
        return NULL;
    return dc_steal(owned);
}
