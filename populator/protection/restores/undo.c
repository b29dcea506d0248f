// SPDX-License-Identifier: Apache-2.0
/*
 * restores/undo.c - writes the undo snapshot, which records the old PVs, their PVCs and the
 * workload's definition. The storage is not involved, so the stopped workload waits for
 * nothing.
 *
 * The CRD gives spec.undo a default. If the field is missing, an older CRD is installed that
 * would prune status.undo, so no snapshot is written.
 */
#include "restores/restores.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "restores/definition.h"
#include "restores/objects.h"
#include "restores/old_volumes.h"
#include "snapshots/copies/copied_volume.h"

static const char *const phases[] = {
    [DC_WR_UNDO_NONE] = "",
    [DC_WR_UNDO_TAKING] = "Taking",
    [DC_WR_UNDO_READY] = "Ready",
    [DC_WR_UNDO_SKIPPED] = "Skipped",
};

/* Returns true if the restore replaces this PVC's data or removes its VM state label. */
static bool is_changed_by_restore(const struct dc_wr_observation *s, const json_t *claim)
{
    if (!dc_json_str(claim, "spec.volumeName"))
        return false;
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (s->objects[i].claim == claim)
            return s->objects[i].old_pv && s->volumes[i].turn == DC_GROUP_CURRENT;
    return dc_wr_is_outdated_state_pvc(s->restore, claim);
}

/* Returns true if the restore changes a PVC that is not in `snapshot`, which may be NULL. */
static bool omits_pvc(const struct dc_wr_observation *s, const json_t *snapshot)
{
    const json_t *claim;
    size_t i;

    json_array_foreach (s->related->claims, i, claim)
        if (is_changed_by_restore(s, claim) &&
            !dc_json_find(dc_json_at(snapshot, "status.volumes"), "claimName", dc_name(claim)))
            return true;
    return false;
}

/* Whether an entry of the undo snapshot's status.volumes belongs to a group that is moved. */
static bool is_moved(const struct dc_wr_observation *s, const json_t *entry)
{
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (dc_json_text_is(entry, "claimName", s->volumes[i].name))
            return s->volumes[i].turn == DC_GROUP_DONE;
    return false;
}

static bool lists_unmoved_claim(const struct dc_wr_observation *s)
{
    const json_t *entry;
    size_t i;

    json_array_foreach (dc_json_at(s->undo, "status.volumes"), i, entry)
        if (!is_moved(s, entry))
            return true;
    return false;
}

/*
 * Describes why the undo snapshot is unusable, or leaves `ret` empty. `existing` is the
 * WorkloadSnapshot with the expected name, whoever created it.
 */
static void find_problem(const struct dc_wr_observation *s, const json_t *existing,
                         char ret[DC_WS_TEXT_SIZE])
{
    const struct dc_wr_observed *o = &s->observed;

    if (o->undo.phase == DC_WR_UNDO_SKIPPED)
        (void)snprintf(ret, DC_WS_TEXT_SIZE, "%s",
                       dc_json_text_or_empty(s->restore, "status.undo.message"));
    else if (o->memory->undo_refusal[0])
        (void)snprintf(ret, DC_WS_TEXT_SIZE, "the undo snapshot was refused: %.400s",
                       o->memory->undo_refusal);
    else if (existing && !s->undo)
        (void)snprintf(ret, DC_WS_TEXT_SIZE, "an unrelated WorkloadSnapshot named %s exists",
                       s->undo_name);
    else if (dc_kube_has_finalizer(s->undo, DC_WR_UNDO_FINALIZER) &&
             (o->undo.deleting || o->undo.outdated))
        (void)snprintf(ret, DC_WS_TEXT_SIZE, "%s",
                       o->undo.deleting ? "the undo snapshot was deleted"
                                        : "the WorkloadSnapshot CRD is outdated");
}

const json_t *dc_wr_get_undo_record(const struct dc_wr_observation *s)
{
    return dc_json_text_is(s->restore, "status.undo.phase", phases[DC_WR_UNDO_READY]) &&
                   dc_kube_has_finalizer(s->undo, DC_WR_UNDO_FINALIZER)
               ? s->undo
               : NULL;
}

static const json_t *get_snapshot_by_name(const struct dc_wr_observation *s)
{
    return json_object_get(s->related->undo_snapshots, s->undo_name);
}

void dc_wr_find_undo_snapshot(struct dc_wr_observation *s)
{
    (void)snprintf(s->undo_name, sizeof s->undo_name, "%.200s-undo-%.8s", dc_name(s->restore),
                   dc_uid(s->restore));
    const char *of = dc_json_label(get_snapshot_by_name(s), DC_WR_LABEL_UID);

    s->undo = of && strcmp(of, dc_uid(s->restore)) == 0 ? get_snapshot_by_name(s) : NULL;
}

void dc_wr_observe_undo(struct dc_wr_observation *s)
{
    struct dc_wr_observed *o = &s->observed;

    for (size_t i = 0; i < DC_LEN(phases); i++)
        if (dc_json_text_is(s->restore, "status.undo.phase", phases[i]))
            o->undo.phase = (enum dc_wr_undo)i;
    /* Switching a workload to other PVCs loses no data, but still counts as a change. */
    o->undo.wanted = dc_wr_keeps_old_volumes(s->restore) &&
                     dc_json_at(s->restore, "status.stopped") &&
                     (omits_pvc(s, NULL) || o->workload == DC_WR_DIFFERENT);
    o->undo.required =
        o->is_move || dc_json_text_is(s->restore, "spec.undo.policy", "Required");
    o->undo.exists = s->undo != NULL;
    o->undo.deleting = dc_json_is_deleting(s->undo);
    o->undo.outdated = s->undo && !dc_json_at(s->undo, "spec.undo");
    o->undo.ready = dc_json_bool(s->undo, "status.readyToUse") && !o->undo.outdated &&
                    !omits_pvc(s, s->undo);
    o->undo.lists_unmoved_claim = lists_unmoved_claim(s);
    o->undo.name = s->undo_name;
    o->undo.problem = s->undo_problem;
    find_problem(s, get_snapshot_by_name(s), s->undo_problem);
}

/* Builds the undo snapshot's spec.source: the workload, or else the changed PVCs. */
static json_t *make_source(const struct dc_wr_observation *s)
{
    if (s->workload)
        return json_deep_copy(dc_json_at(s->restore, "spec.target"));
    dc_autojson json_t *source = json_pack("{ss}", "kind", dc_kube_resource(DC_KUBE_PVC)->kind);
    const json_t *claim;
    size_t i;

    json_array_foreach (s->related->claims, i, claim)
        if (is_changed_by_restore(s, claim) ||
            (s->observed.is_move && dc_json_find(dc_json_at(s->restore, "status.volumes"),
                                                 "claimName", dc_name(claim))))
            (void)dc_json_append(source, "names", json_string(dc_name(claim)));
    return dc_steal(source);
}

/*
 * The undo snapshot has no owner, so deleting a finished restore deletes no data. It does not
 * expire after a move, or if the old PVs may be the last exact copy (I23).
 */
json_t *dc_wr_build_undo_snapshot(const struct dc_wr_observation *s)
{
    const bool expires = !dc_json_text_is(s->restore, "status.operation", DC_WR_MOVE) &&
                         !dc_json_at(s->restore, "status.notPreserved");
    json_t *metadata = json_pack("{ss ss s{ss} s[s]}", "name", s->undo_name, "namespace",
                                 dc_namespace(s->restore), "labels", DC_WR_LABEL_UID,
                                 dc_uid(s->restore), "finalizers", DC_WR_UNDO_FINALIZER);
    json_t *undo = json_pack("{ss sO*}", "restoreName", dc_name(s->restore), "operation",
                             dc_json_at(s->restore, "status.operation"));
    json_t *ttl = expires ? dc_json_at(s->restore, "spec.undo.ttlSeconds") : NULL;
    json_t *spec =
        json_pack("{so sO* so}", "source", make_source(s), "ttlSeconds", ttl, "undo", undo);

    return dc_assemble_object(DC_KUBE_WORKLOADSNAPSHOT, metadata, spec);
}

/*
 * A state PVC that only loses its label keeps its PV, so its entry has no volumeName.
 * An admission policy keeps pods away from PVCs with the prefix of copyName.
 */
static json_t *record_volume(const struct dc_wr_observation *s, const json_t *claim)
{
    const char *name = dc_json_str(claim, "spec.volumeName");
    const json_t *volume = json_object_get(s->related->volumes, name);

    return json_pack("{ss ss ss* so sb sO* so}", "claimName", dc_name(claim), "claimUID",
                     dc_uid(claim), "volumeName", dc_json_str(volume, "metadata.name"),
                     "copyName", json_sprintf(DC_WS_COPY_PREFIX "%s", dc_uid(claim)),
                     "readyToUse", true, "restoreSize",
                     dc_json_at(claim, "status.capacity.storage"), "claim",
                     dc_wr_record_claim_with_content(claim, volume));
}

json_t *dc_wr_build_undo_status(const struct dc_wr_observation *s, const char *now)
{
    json_t *ready =
        json_pack("{ss ss ss ss ss}", "type", "Ready", "status", "True", "reason", "Ready",
                  "lastTransitionTime", now, "message",
                  "the replaced volumes are kept until this snapshot expires or is deleted");
    json_t *status = json_pack("{ss sb ss ss s[o]}", "phase", "Succeeded", "readyToUse", true,
                               "startTime", now, "creationTime", now, "conditions", ready);
    const json_t *claim, *entry;
    size_t i;

    json_array_foreach (dc_json_at(s->undo, "status.volumes"), i, entry)
        if (is_moved(s, entry))
            (void)dc_json_append(status, "volumes", json_deep_copy(entry));
    json_array_foreach (s->related->claims, i, claim)
        if (is_changed_by_restore(s, claim) && !dc_wr_is_rolling_back(&s->observed))
            (void)dc_json_append(status, "volumes", record_volume(s, claim));
    if (s->workload) {
        (void)dc_json_put(status, "workload", dc_wr_record_previous_workload(s));
        dc_wr_record_canary(status, s);
    }
    dc_workload_add_revisions(status, s->workload, s->related->revisions);
    return status;
}

bool dc_wr_set_undo_status(json_t *status, const struct dc_wr_observation *s,
                           const struct dc_wr_plan *plan, const char *now)
{
    const char *since = dc_json_str(status, "undo.startTime");

    if (plan->undo == s->observed.undo.phase)
        return true;
    if (plan->undo == DC_WR_UNDO_NONE)
        return json_object_del(status, "undo") == 0;
    return dc_json_put(status, "undo",
                       json_pack("{ss ss ss ss*}", "phase", phases[plan->undo], "snapshotName",
                                 s->undo_name, "startTime", since ? since : now, "message",
                                 plan->undo == DC_WR_UNDO_SKIPPED ? s->undo_problem : NULL));
}
