// SPDX-License-Identifier: Apache-2.0
/*
 * restores/undo.c - the WorkloadSnapshot of the old PVCs, which lets a user undo a restore.
 *
 * The CRD gives spec.undo a default. If the field is missing, an older CRD is installed that
 * would prune status.undo, so no snapshot is taken.
 */
#include "restores/restores.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "restores/objects.h"
#include "runtime/schedule/schedule.h"

static const char *const phases[] = {
    [DC_WR_UNDO_NONE] = "",
    [DC_WR_UNDO_TAKING] = "Taking",
    [DC_WR_UNDO_READY] = "Ready",
    [DC_WR_UNDO_SKIPPED] = "Skipped",
};

static bool loses_data(const struct dc_wr_volume *v)
{
    return v->claim.is == DC_WR_OLD && v->claim.bound && !v->claim.deleting;
}

/* Returns the name of a PVC whose data is replaced but is not in `snapshot`, or NULL. */
static const char *find_omitted_pvc(const struct dc_wr_observation *s, const json_t *snapshot)
{
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (loses_data(&s->volumes[i]) && !dc_json_find(dc_json_at(snapshot, "status.volumes"),
                                                        "claimName", s->volumes[i].name))
            return s->volumes[i].name;
    return NULL;
}

/*
 * Describes why the undo snapshot is unusable, or leaves `ret` empty. `found` is the
 * WorkloadSnapshot with the expected name, whoever created it.
 */
static void find_problem(const struct dc_wr_observation *s, const json_t *found,
                         char ret[DC_WS_TEXT_SIZE])
{
    const struct dc_wr_memory *m = s->observed.memory;
    const json_t *ready =
        dc_json_find(dc_json_at(s->undo, "status.conditions"), "type", "Ready");
    const char *message = dc_json_text_or_empty(ready, "message");
    const char *left_out =
        dc_json_at(s->undo, "status.volumes") ? find_omitted_pvc(s, s->undo) : NULL;

    if (s->observed.undo.phase == DC_WR_UNDO_SKIPPED)
        (void)snprintf(ret, DC_WS_TEXT_SIZE, "%s",
                       dc_json_text_or_empty(s->restore, "status.undo.message"));
    else if (m->undo_refusal[0])
        (void)snprintf(ret, DC_WS_TEXT_SIZE, "the snapshot of the old PVCs was refused: %.400s",
                       m->undo_refusal);
    else if (found && !s->undo)
        (void)snprintf(ret, DC_WS_TEXT_SIZE, "somebody else has created WorkloadSnapshot %s",
                       s->undo_name);
    else if (dc_json_text_is(s->undo, "status.phase", "Failed"))
        (void)snprintf(ret, DC_WS_TEXT_SIZE, "the snapshot of the old PVCs failed: %.400s",
                       message);
    else if (left_out)
        (void)snprintf(
            ret, DC_WS_TEXT_SIZE,
            "no snapshot can be taken of PVC %.253s; its driver needs a VolumeSnapshotClass",
            left_out);
    else if (m->undo_overdue && !s->observed.undo.ready)
        (void)snprintf(
            ret, DC_WS_TEXT_SIZE,
            "the snapshot of the old PVCs was not ready within undo.timeoutSeconds%s%.400s",
            message[0] ? ": " : "", message);
}

/*
 * Returns a new array of the existing workload's PVC names, or NULL if no snapshot of the
 * workload is possible.
 */
static json_t *list_workload_claims(const struct dc_wr_observation *s)
{
    const json_t *claims = json_object_get(s->found, "claims"), *name;
    DC_AUTO(dc_ws_volumes_done) struct dc_ws_volumes used = {0};
    size_t i;

    if (!s->workload ||
        !dc_ws_find_volumes(dc_json_at(s->restore, "spec.target"), s->workload, claims, &used))
        return NULL;
    json_array_foreach (used.claims, i, name) {
        const json_t *claim = dc_json_find(claims, "metadata.name", json_string_value(name));

        if (!dc_json_text_is(claim, "status.phase", "Bound") || dc_json_is_deleting(claim))
            return NULL;
    }
    return json_incref(used.claims);
}

/* Switching a workload to other PVCs loses no data, but still counts as a change to undo. */
static bool changes_anything(const struct dc_wr_observation *s)
{
    dc_autojson json_t *used = list_workload_claims(s);

    return find_omitted_pvc(s, NULL) || (json_array_size(used) > 0 && !s->observed.replacing &&
                                         dc_json_str(s->restore, "status.targetUID"));
}

void dc_wr_observe_undo(struct dc_wr_observation *s)
{
    struct dc_wr_observed *o = &s->observed;
    const char *policy = dc_json_str(s->restore, "spec.undo.policy");

    (void)snprintf(s->undo_name, sizeof s->undo_name, "%.200s-undo-%.8s", dc_name(s->restore),
                   dc_uid(s->restore));
    const json_t *found = json_object_get(json_object_get(s->found, "undos"), s->undo_name);
    const char *of = dc_json_label(found, DC_WR_LABEL_UID);

    s->undo = of && strcmp(of, dc_uid(s->restore)) == 0 ? found : NULL;
    for (size_t i = 0; i < DC_LEN(phases); i++)
        if (dc_json_text_is(s->restore, "status.undo.phase", phases[i]))
            o->undo.phase = (enum dc_wr_undo)i;
    o->undo.wanted = policy && strcmp(policy, "Never") != 0 &&
                     dc_json_at(s->restore, "status.stopped") && changes_anything(s);
    o->undo.required = policy && strcmp(policy, "Required") == 0;
    o->undo.exists = s->undo != NULL;
    o->undo.deleting = dc_json_is_deleting(s->undo);
    o->undo.ready = dc_json_bool(s->undo, "status.readyToUse") && !o->undo.deleting;
    o->undo.name = s->undo_name;
    o->undo.problem = s->undo_problem;
    find_problem(s, found, s->undo_problem);
}

int64_t dc_wr_undo_deadline(const json_t *restore)
{
    if (!dc_json_text_is(restore, "status.undo.phase", phases[DC_WR_UNDO_TAKING]))
        return 0;
    return dc_time_s(restore, "status.undo.startTime") +
           dc_json_int(restore, "spec.undo.timeoutSeconds");
}

/* Returns true if the restore replaces this PVC's data or removes its VM state label. */
static bool is_changed(const struct dc_wr_observation *s, const json_t *claim)
{
    for (size_t i = 0; i < s->observed.n_volumes; i++)
        if (strcmp(s->volumes[i].name, dc_name(claim)) == 0)
            return loses_data(&s->volumes[i]);
    return dc_wr_is_outdated_state_pvc(s->restore, claim) &&
           dc_json_text_is(claim, "status.phase", "Bound");
}

/*
 * Builds the undo snapshot's spec.source: the workload, plus any changed PVCs that it does not
 * use.
 */
static json_t *make_source(const struct dc_wr_observation *s)
{
    dc_autojson json_t *used = list_workload_claims(s);
    dc_autojson json_t *source =
        used ? json_deep_copy(dc_json_at(s->restore, "spec.target"))
             : json_pack("{ss}", "kind", dc_kube_resource(DC_KUBE_PVC)->kind);
    const json_t *claim;
    size_t i;

    json_array_foreach (json_object_get(s->found, "claims"), i, claim)
        if (is_changed(s, claim) && !dc_json_strings_contain(used, dc_name(claim)) &&
            !dc_json_append(source, "names", json_string(dc_name(claim))))
            return NULL;
    return dc_steal(source);
}

/* The undo snapshot has no owner, so deleting a finished restore deletes no data. */
json_t *dc_wr_build_undo_snapshot(const struct dc_wr_observation *s)
{
    const struct dc_kube_resource *r = dc_kube_resource(DC_KUBE_WORKLOADSNAPSHOT);
    const json_t *undo = dc_json_at(s->restore, "spec.undo");

    return json_pack("{ss ss s{ss ss s{ss}} s{so sO sO}}", "apiVersion", r->api_version, "kind",
                     r->kind, "metadata", "name", s->undo_name, "namespace",
                     dc_namespace(s->restore), "labels", DC_WR_LABEL_UID, dc_uid(s->restore),
                     "spec", "source", make_source(s), "ttlSeconds",
                     json_object_get(undo, "ttlSeconds"), "deadlineSeconds",
                     json_object_get(undo, "timeoutSeconds"));
}

bool dc_wr_set_undo_status(json_t *status, const struct dc_wr_observation *s,
                           const struct dc_wr_plan *plan, const char *now)
{
    const char *since = dc_json_str(status, "undo.startTime");

    const bool lacks_workload = s->workload && plan->undo == DC_WR_UNDO_READY &&
                                !dc_json_at(s->undo, "status.workload");

    if (plan->undo == s->observed.undo.phase)
        return true;
    if (plan->undo == DC_WR_UNDO_NONE)
        return json_object_del(status, "undo") == 0;
    return dc_json_put(
        status, "undo",
        json_pack("{ss ss ss ss*}", "phase", phases[plan->undo], "snapshotName", s->undo_name,
                  "startTime", since ? since : now, "message",
                  plan->undo == DC_WR_UNDO_SKIPPED ? s->undo_problem
                  : lacks_workload
                      ? "it restores only the PVCs, not the workload's definition, because the "
                        "workload had a PVC that was not bound"
                      : NULL));
}
