// SPDX-License-Identifier: Apache-2.0
/* restores/observe.c - turns the objects read from the API server into the plan's input. */
#include "restores/restores.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "kube/patch.h"
#include "restores/objects.h"
#include "runtime/names.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/private_storage.h"

#define POLICY "spec.persistentVolumeReclaimPolicy"

const json_t *dc_wr_find_named(const json_t *objects, const char *name)
{
    const json_t *object;
    size_t i;

    json_array_foreach (objects, i, object)
        if (dc_json_text_is(object, "metadata.name", name))
            return object;
    return NULL;
}

static const json_t *find_in(const struct dc_wr_observation *s, const char *list,
                             const char *name)
{
    return dc_wr_find_named(json_object_get(s->found, list), name);
}

static bool is_bound(const json_t *claim)
{
    return dc_json_text_is(claim, "status.phase", "Bound");
}

bool dc_wr_knows_objects(const json_t *restore)
{
    return dc_json_at(restore, "status.stopped") != NULL;
}

const char *dc_wr_volume_name(const json_t *volume, const json_t *claims)
{
    const char *noted = dc_json_str(volume, "volumeName");
    const json_t *copy = dc_wr_find_named(claims, dc_json_text_or_empty(volume, "copyName"));

    return noted ? noted : is_bound(copy) ? dc_json_str(copy, "spec.volumeName") : NULL;
}

/* --- The temporary PVC --- */

/*
 * Returns true if Decant populated the PV for this restore. Being bound is not enough, because
 * Kubernetes may bind any matching free PV. Users cannot forge the annotation, since it is on
 * the PV.
 */
static bool is_filled(const struct dc_wr_observation *s, const json_t *volume, const json_t *pv)
{
    const char *from = dc_json_annotation(pv, DC_NOTE_POPULATED_FROM);
    char expected[2 * DC_CLAIM_TEXT_SIZE];

    (void)snprintf(expected, sizeof expected, "%s/%s",
                   dc_json_text_or_empty(s->restore, "metadata.namespace"),
                   dc_json_text_or_empty(volume, "copyName"));
    return from && strcmp(from, expected) == 0;
}

static bool is_clone_of(const json_t *clone, const json_t *volume)
{
    return dc_json_text_is(clone, "spec.source.kind", "VolumeSnapshot") &&
           dc_json_text_is(clone, "spec.source.namespace", "") &&
           dc_json_text_is(clone, "spec.source.name",
                           dc_json_text_or_empty(volume, "volumeSnapshotName"));
}

/*
 * Returns the Population owned by this PVC, ignoring one left by an earlier PVC of the same
 * name.
 */
static const json_t *find_population(const struct dc_wr_observation *s, const json_t *copy)
{
    const json_t *population = copy ? find_in(s, "populations", dc_name(copy)) : NULL;

    return dc_json_find(dc_json_at(population, "metadata.ownerReferences"), "uid", dc_uid(copy))
               ? population
               : NULL;
}

static const json_t *find_populated(const json_t *population)
{
    return dc_json_find(dc_json_at(population, "status.conditions"), "type", "Populated");
}

static const char *find_problem(const struct dc_wr_observation *s,
                                const struct dc_wr_objects *x, const json_t *pv)
{
    const json_t *population = find_population(s, x->copy);
    const json_t *snapshot = json_object_get(s->found, "snapshot");
    const json_t *clone = find_in(s, "clones", dc_json_text_or_empty(x->volume, "copyName"));

    if (pv && !is_filled(s, x->volume, pv))
        return "its copy is bound to a PersistentVolume that was not populated from the "
               "snapshot; remove Available PVs of that StorageClass";
    if (x->copy && !dc_json_text_is(x->copy, "spec.dataSourceRef.kind", "Clone"))
        return "somebody else has created the PVC of its copy";
    if (clone && !is_clone_of(clone, x->volume))
        return "the Clone of its copy references a source other than the snapshot";
    if (dc_json_text_is(x->copy, "status.phase", "Lost"))
        return "its new volume was deleted";
    if (is_bound(x->copy))
        return "";
    if (dc_json_text_is(find_populated(population), "reason", "CloneSourceNotFound") &&
        (!dc_json_bool(snapshot, "status.readyToUse") || dc_json_is_deleting(snapshot)))
        return "the snapshot was deleted before the volume was copied";
    if (!dc_json_text_is(population, "status.phase", "Failed"))
        return "";
    const char *error = dc_json_text_or_empty(population, "status.lastError");
    return error[0] ? error : "its copy has failed";
}

/*
 * Returns what the copy is waiting for, or "". Progress messages are omitted because they
 * change constantly.
 */
static const char *find_wait(const struct dc_wr_observation *s, const json_t *copy)
{
    const json_t *population = find_population(s, copy);
    const char *message = dc_json_text_or_empty(find_populated(population), "message");

    if (copy && !message[0])
        return "waiting for its temporary PVC restore-*";
    if (dc_json_text_is(population, "status.phase", "Filling") &&
        !dc_json_text_is(population, "status.lastError", message))
        return "";
    return message;
}

/* --- The user's PVC and the new PV --- */

static void observe_claim(const struct dc_wr_observation *s, const struct dc_wr_objects *x,
                          struct dc_wr_volume *ret)
{
    const char *pv = dc_json_str(x->volume, "volumeName");

    ret->claim.refilled = x->data_volume && !dc_json_is_deleting(x->data_volume) &&
                          !dc_json_annotation(x->data_volume, DC_NOTE_CDI_PRE_POPULATED);
    if (!x->claim)
        return;
    ret->claim.deleting = dc_json_is_deleting(x->claim);
    if (pv && dc_json_text_is(x->claim, "spec.volumeName", pv)) {
        ret->claim.is = DC_WR_NEW_CLAIM;
        ret->claim.bound =
            is_bound(x->claim) && dc_json_text_is(x->pv, "spec.claimRef.uid", dc_uid(x->claim));
        return;
    }
    ret->claim.is = !dc_wr_knows_objects(s->restore) ||
                            dc_json_text_is(x->volume, "replacedUID", dc_uid(x->claim))
                        ? DC_WR_OLD
                        : DC_WR_FOREIGN_CLAIM;
    ret->claim.bound = !dc_json_text_is(x->claim, "spec.volumeName", "");
}

/*
 * Returns false if an administrator has given the PV to another PVC, or if its deletion has
 * begun.
 */
static bool is_available(const struct dc_wr_observation *s, const json_t *volume,
                         const json_t *pv)
{
    const json_t *ref = dc_json_at(pv, "spec.claimRef");
    bool released = dc_json_text_is(pv, "status.phase", "Released") ||
                    dc_json_text_is(pv, "status.phase", "Failed");

    return ref && !dc_json_is_deleting(pv) &&
           !(released && dc_json_text_is(pv, POLICY, "Delete")) &&
           dc_json_text_is(ref, "namespace",
                           dc_json_text_or_empty(s->restore, "metadata.namespace")) &&
           (dc_json_text_is(ref, "name", dc_json_text_or_empty(volume, "copyName")) ||
            dc_json_text_is(ref, "name", dc_json_text_or_empty(volume, "claimName")));
}

static void observe_pv(const struct dc_wr_observation *s, const struct dc_wr_objects *x,
                       struct dc_wr_volume *ret)
{
    bool named = dc_json_text_is(x->pv, "spec.claimRef.name", ret->name);
    bool taken = !dc_json_text_is(x->pv, "spec.claimRef.uid", "");

    if (!x->pv)
        return;
    ret->volume.exists = true;
    ret->volume.kept = dc_json_text_is(x->pv, POLICY, "Retain");
    ret->volume.reserved =
        named && !(taken && dc_json_text_is(x->pv, "status.phase", "Released"));
    ret->volume.settled =
        dc_json_text_is(x->pv, POLICY, dc_json_text_or_empty(x->volume, "reclaimPolicy"));
    ret->volume.disposable = is_filled(s, x->volume, x->pv) && !(named && taken) &&
                             (dc_volume_is_private(x->pv, NULL, false) ||
                              dc_json_text_is(x->volume, "reclaimPolicy", "Delete"));
    ret->volume.may_be_used = dc_json_annotation(s->restore, DC_NOTE_ETCD_RESTORED) &&
                              is_available(s, x->volume, x->pv) && !(named && taken);
    ret->volume.set_aside = !taken || dc_json_annotation(x->pv, DC_NOTE_KEPT);
    ret->volume.dropped = taken && dc_json_text_is(x->pv, POLICY, "Delete");
}

static void observe_volume(const json_t *volume, size_t i, struct dc_wr_observation *s)
{
    const json_t *pvs = json_object_get(s->found, "volumes");
    const char *copy_name = dc_json_text_or_empty(volume, "copyName");
    const char *name = dc_json_text_or_empty(volume, "claimName");
    const char *pv_name = dc_wr_volume_name(volume, json_object_get(s->found, "claims"));
    const json_t *pv = pv_name ? json_object_get(pvs, pv_name) : NULL;
    bool noted = json_object_get(volume, "volumeName") != NULL;
    struct dc_wr_objects *x = &s->objects[i];
    struct dc_wr_volume *v = &s->volumes[i];

    *x = (struct dc_wr_objects){
        .volume = volume,
        .copy = find_in(s, "claims", copy_name),
        .claim = find_in(s, "claims", name),
        .data_volume = find_in(s, "dataVolumes", name),
        .pv = is_available(s, volume, pv) && (noted || is_filled(s, volume, pv)) ? pv : NULL,
    };
    *v = (struct dc_wr_volume){
        .name = name,
        .copy = {.exists = dc_json_text_is(x->copy, "spec.dataSourceRef.kind", "Clone"),
                 .deleting = dc_json_is_deleting(x->copy),
                 .bound = is_bound(x->copy),
                 .lacks_clone = !find_in(s, "clones", copy_name),
                 .problem = find_problem(s, x, pv),
                 .wait = find_wait(s, x->copy)},
        .noted = noted,
    };
    observe_claim(s, x, v);
    observe_pv(s, x, v);
    if (v->claim.is == DC_WR_OLD)
        x->old_pv = json_object_get(pvs, dc_json_text_or_empty(x->claim, "spec.volumeName"));
    if (!dc_json_text_is(x->old_pv, "spec.claimRef.uid", dc_uid(x->claim)))
        return;
    v->claim.endangers_writes =
        dc_wr_endangers_writes(x->old_pv, json_object_get(s->found, "pods"));
    v->claim.endangers_snapshots =
        dc_wr_endangers_snapshots(x->old_pv, json_object_get(s->found, "classes"));
}

/* --- Pods --- */

/*
 * Returns true if the pod uses a PVC that the restore must delete, or one of the VM state PVCs
 * in `states`.
 */
static bool is_in_the_way(const json_t *pod, const struct dc_wr_observation *s,
                          const json_t *states)
{
    const json_t *claim;
    size_t i;

    for (i = 0; i < s->observed.n_volumes; i++) {
        const struct dc_wr_volume *v = &s->volumes[i];

        if ((v->claim.is == DC_WR_OLD && dc_wr_pod_holds(pod, v->name)) ||
            (v->copy.exists && dc_wr_pod_holds(pod, dc_name(s->objects[i].copy))))
            return true;
    }
    json_array_foreach (states, i, claim)
        if (dc_ws_pod_uses(pod, dc_name(claim)))
            return true;
    return false;
}

static void observe_pods(struct dc_wr_observation *s, const json_t *states)
{
    struct dc_wr_observed *o = &s->observed;
    const json_t *pod;
    size_t i;

    o->user = o->stranger = "";
    json_array_foreach (json_object_get(s->found, "pods"), i, pod) {
        if (o->stranger[0] || !is_in_the_way(pod, s, states))
            continue;
        o->user = dc_name(pod);
        if (!dc_wr_pod_ends_with(pod, s->workload))
            o->stranger = o->user;
    }
}

/* --- The workload --- */

/*
 * Compares only what a restore changes: the pod template, or for a VM the whole spec except the
 * run state.
 */
static bool is_restored(const json_t *workload, const json_t *wanted)
{
    if (dc_wr_is_machine(wanted))
        return dc_wr_machine_is_defined(workload, wanted);
    return json_equal(dc_json_at(workload, "spec.template"),
                      dc_json_at(wanted, "spec.template"));
}

/*
 * A workload that this restore created counts as restored even if it differs from the snapshot,
 * because admission webhooks add fields such as a VM's UUID.
 */
static enum dc_wr_workload find_workload_state(const struct dc_wr_observation *s)
{
    const json_t *wanted = dc_json_at(s->restore, "status.workload");
    const char *creator = dc_json_annotation(s->workload, DC_WR_LABEL_UID);

    if (!wanted)
        return DC_WR_NO_WORKLOAD;
    if (!s->workload)
        return DC_WR_MISSING;
    if (dc_json_is_deleting(s->workload))
        return DC_WR_DELETING;
    if (dc_wr_knows_objects(s->restore) &&
        !dc_json_text_is(s->restore, "status.targetUID", dc_uid(s->workload)))
        return s->observed.replacing && creator && strcmp(creator, dc_uid(s->restore)) == 0
                   ? DC_WR_RESTORED
                   : DC_WR_FOREIGN;
    return s->observed.memory->updated || is_restored(s->workload, wanted) ? DC_WR_RESTORED
                                                                           : DC_WR_DIFFERENT;
}

static void observe_workload(struct dc_wr_observation *s)
{
    struct dc_wr_observed *o = &s->observed;

    o->workload = find_workload_state(s);
    o->revisions =
        dc_wr_revisions_state(s->restore, json_object_get(s->found, "revisions"), s->workload);
    o->stopped =
        dc_wr_knows_objects(s->restore) ? dc_json_bool(s->restore, "status.stopped") : o->held;
    if (strcmp(o->reason, DC_WR_VOLUME_LOST) != 0)
        o->wanted = dc_json_int(s->restore, "status.replicas");
    if (o->workload != DC_WR_DIFFERENT && o->workload != DC_WR_RESTORED)
        return;
    o->replicas = dc_wr_count_replicas(s->workload);
    o->runs = dc_wr_is_machine(s->workload) ? dc_wr_machine_runs(s->workload) : o->replicas > 0;
    o->deletes_claims.is = dc_json_text_is(s->workload, DC_WR_WHEN_SCALED, "Delete");
    o->deletes_claims.was = dc_json_text_is(s->restore, "status.whenScaled", "Delete");
}

/*
 * Observes a VM's storage. Appends to `states` the outdated state PVCs, whose label must be
 * removed.
 */
static void observe_machine(struct dc_wr_observation *s, json_t *states)
{
    struct dc_wr_observed *o = &s->observed;
    json_t *claim;
    size_t i;

    json_array_foreach (json_object_get(s->found, "claims"), i, claim) {
        if (!dc_wr_is_other_state(s->restore, claim))
            continue;
        o->machine.other_state = true;
        (void)json_array_append(states, claim);
    }
    for (i = 0; i < o->n_volumes; i++) {
        o->machine.lacks_data_volume |= dc_wr_lacks_data_volume(s, i);
        o->machine.unowned_state |= dc_wr_is_machine(s->workload) &&
                                    dc_wr_is_unowned_state(s->objects[i].claim, s->workload);
    }
}

bool dc_wr_lacks_data_volume(const struct dc_wr_observation *s, size_t i)
{
    const struct dc_wr_objects *x = &s->objects[i];

    return dc_wr_find_data_volume_template(s->restore, x->volume) &&
           (!x->data_volume || dc_json_is_deleting(x->data_volume));
}

/* --- Objects that are not restored --- */

static void add_to_list(char *list, size_t size, const char *kind, const char *name)
{
    size_t len = strlen(list);

    (void)snprintf(list + len, size - len, "%s%s%s%s", len > 0 ? ", " : "", kind,
                   kind[0] ? " " : "", name);
}

static void name_missing(struct dc_wr_observation *s)
{
    const json_t *each;
    size_t i;

    json_array_foreach (dc_json_at(s->restore, "status.missing"), i, each)
        add_to_list(s->missing, sizeof s->missing, dc_json_text_or_empty(each, "kind"),
                    dc_json_text_or_empty(each, "name"));
    s->observed.missing = s->missing;
}

static void name_not_restored(struct dc_wr_observation *s)
{
    const json_t *workload =
        s->workload ? s->workload : dc_json_at(s->restore, "status.workload");
    DC_AUTO(dc_ws_volumes_done) struct dc_ws_volumes used = {0};
    json_t *each;
    size_t i;

    s->observed.not_restored = s->not_restored_text;
    if (!workload || !dc_ws_find_volumes(dc_json_at(s->restore, "spec.target"), workload,
                                         json_object_get(s->found, "claims"), &used))
        return;
    s->not_restored = json_array();
    json_array_foreach (used.claims, i, each) {
        const char *name = json_string_value(each);

        if (i >= DC_WS_VOLUMES ||
            dc_json_find(dc_json_at(s->restore, "status.volumes"), "claimName", name) ||
            dc_wr_is_other_state(s->restore, find_in(s, "claims", name)))
            continue;
        (void)json_array_append(s->not_restored, each);
        add_to_list(s->not_restored_text, sizeof s->not_restored_text, "", name);
    }
}

/* --- Entry points --- */

void dc_wr_observe(const json_t *restore, const json_t *found,
                   const struct dc_wr_memory *memory, struct dc_wr_observation *ret)
{
    const json_t *status = json_object_get(restore, "status");
    const json_t *volumes = json_object_get(status, "volumes");
    const json_t *condition =
        dc_json_find(json_object_get(status, "conditions"), "type", "Complete");
    const json_t *rival = dc_wr_find_rival(restore, status, json_object_get(found, "restores"));
    dc_autojson json_t *states = json_array();
    struct dc_wr_observed *o = &ret->observed;

    memset(ret, 0, sizeof *ret);
    ret->restore = restore;
    ret->found = found;
    ret->workload = json_object_get(found, "workload");
    *o = (struct dc_wr_observed){
        .phase = dc_wr_phase_of(dc_json_text_or_empty(status, "phase")),
        .volumes = ret->volumes,
        .n_volumes = DC_MIN(json_array_size(volumes), (size_t)DC_WS_VOLUMES),
        .held = dc_kube_has_finalizer(restore, DC_WR_FINALIZER),
        .deleting = dc_json_is_deleting(restore),
        .abandoned = dc_json_is_deleting(json_object_get(found, "namespace")),
        .replacing = dc_json_bool(status, "replacing"),
        .rival = {dc_name(rival), rival && dc_wr_comes_first(rival, restore)},
        .stops = dc_json_text_is(restore, "spec.targetReadinessPolicy", "StopTarget"),
        .memory = memory,
        .reason = dc_json_text_or_empty(condition, "reason"),
        .message = dc_json_text_or_empty(condition, "message"),
    };
    for (size_t i = 0; i < o->n_volumes; i++)
        observe_volume(json_array_get(volumes, i), i, ret);
    observe_workload(ret);
    observe_machine(ret, states);
    observe_pods(ret, states);
    name_missing(ret);
    name_not_restored(ret);
    ret->observed.warning = dc_json_str(restore, "status.warning");
    dc_wr_observe_undo(ret);
}

void dc_wr_observation_done(struct dc_wr_observation *s)
{
    json_decref(s->not_restored);
    s->not_restored = NULL;
}
