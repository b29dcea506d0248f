// SPDX-License-Identifier: Apache-2.0
/* restores/observe.c - turns the objects read from the API server into the plan's input. */
#include "restores/restores.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "kube/patch.h"
#include "restores/definition.h"
#include "restores/empty_claims.h"
#include "restores/objects.h"
#include "restores/unchanged_claims.h"
#include "runtime/names.h"
#include "runtime/storage/storage_class.h"
#include "schedules/scheduled_snapshot.h"
#include "workloads/replica_checks.h"

/* --- Pods --- */

/*
 * Returns true if the pod uses a PVC that the restore must delete, or one of the VM state PVCs
 * in `states`.
 */
static bool is_blocking_pod(const json_t *pod, const struct dc_wr_observation *s,
                            const json_t *states)
{
    const json_t *claim;
    size_t i;

    for (i = 0; i < s->observed.n_volumes; i++) {
        const struct dc_wr_volume *v = &s->volumes[i];

        if (v->turn != DC_GROUP_CURRENT)
            continue;
        if ((v->claim.is == DC_WR_OLD && dc_workload_pod_holds_pvc(pod, v->name)) ||
            (v->copy.exists && dc_workload_pod_holds_pvc(pod, dc_name(s->objects[i].copy))))
            return true;
    }
    json_array_foreach (states, i, claim)
        if (dc_workload_pod_uses_pvc(pod, dc_name(claim)))
            return true;
    return false;
}

static void observe_pods(struct dc_wr_observation *s, const json_t *states)
{
    struct dc_wr_observed *o = &s->observed;
    const json_t *pod;
    size_t i;

    o->blocking_pod = o->unrelated_pod = "";
    json_array_foreach (s->related->pods, i, pod) {
        if (o->unrelated_pod[0] || !is_blocking_pod(pod, s, states))
            continue;
        o->blocking_pod = dc_name(pod);
        if (!dc_stop_find_owner(&s->stop, pod))
            o->unrelated_pod = o->blocking_pod;
    }
}

/* --- The workload --- */

static enum dc_wr_workload find_workload_state(const struct dc_wr_observation *s)
{
    const json_t *wanted = dc_json_at(s->restore, "status.workload");
    const bool is_created =
        s->observed.replacing &&
        dc_annotation_equals(s->workload, DC_WR_LABEL_UID, dc_uid(s->restore));
    const bool keeps_definition = dc_wr_keeps_definition(s->restore);

    if (!wanted)
        return DC_WR_NO_WORKLOAD;
    if (!s->workload)
        return keeps_definition ? DC_WR_NO_WORKLOAD : DC_WR_MISSING;
    if (dc_json_is_deleting(s->workload))
        return DC_WR_DELETING;
    if (dc_wr_has_recorded_uids(s->restore) && !is_created &&
        !dc_json_text_is(s->restore, "status.targetUID", dc_uid(s->workload)))
        return DC_WR_FOREIGN;
    return keeps_definition || dc_wr_has_definition(s) ? DC_WR_RESTORED : DC_WR_DIFFERENT;
}

static void observe_workload(struct dc_wr_observation *s)
{
    struct dc_wr_observed *o = &s->observed;

    o->workload = find_workload_state(s);
    o->revisions = dc_wr_revisions_state(s->restore, s->related->revisions, s->workload);
    o->stopped = dc_wr_has_recorded_uids(s->restore)
                     ? dc_json_bool(s->restore, "status.stopped")
                     : o->has_finalizer;
    s->stop = (struct dc_stop){
        .operation = s->restore,
        .target = o->workload == DC_WR_DIFFERENT || o->workload == DC_WR_RESTORED ? s->workload
                                                                                  : NULL,
        .workloads = s->related->workloads,
        .related = s->related->stop_objects,
        .pods = s->related->pods,
        .restores_template = !dc_json_at(s->restore, "status.operation") &&
                             (o->workload == DC_WR_DIFFERENT ||
                              dc_json_at(s->restore, "status.canaryTemplate") ||
                              !dc_workload_runs_its_template(s->workload, s->related->pods)),
        .stays_down = strcmp(o->reason, DC_WR_VOLUME_LOST) == 0};
    o->state = dc_stop_observe(&s->stop);
}

/*
 * Observes a VM's storage. Appends to `states` the outdated state PVCs, whose label must be
 * removed.
 */
static void observe_vm_storage(struct dc_wr_observation *s, json_t *states)
{
    struct dc_wr_observed *o = &s->observed;
    json_t *claim;
    size_t i;

    json_array_foreach (s->related->claims, i, claim) {
        if (!dc_wr_is_outdated_state_pvc(s->restore, claim))
            continue;
        o->vm.other_state = true;
        (void)json_array_append(states, claim);
    }
    for (i = 0; i < o->n_volumes; i++) {
        o->vm.other_state |=
            dc_wr_find_missing_state_label(s->objects[i].volume, s->objects[i].claim) != NULL;
        o->vm.lacks_data_volume |= dc_wr_lacks_data_volume(s, i);
        o->vm.unowned_state |= dc_workload_is_vm(s->workload) &&
                               dc_wr_is_unowned_state_pvc(s->objects[i].claim, s->workload);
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

static void list_missing_objects(struct dc_wr_observation *s)
{
    const json_t *each;
    size_t i;

    json_array_foreach (dc_json_at(s->restore, "status.missing"), i, each)
        add_to_list(s->missing, sizeof s->missing, dc_json_text_or_empty(each, "kind"),
                    dc_json_text_or_empty(each, "name"));
    s->observed.missing = s->missing;
}

/* Moves, their undos and restores of selected volumes leave the other PVCs out on purpose. */
static bool restores_whole_workload(const json_t *restore)
{
    return !dc_json_at(restore, "status.operation") ||
           (dc_json_at(restore, "spec.backup") && !dc_json_at(restore, "spec.claimNames"));
}

static void add_unrestored_pvc(struct dc_wr_observation *s, json_t *name)
{
    const json_t *status = json_object_get(s->restore, "status");

    if (json_array_size(s->not_restored) == DC_WORKLOAD_VOLUMES ||
        dc_wr_is_unchanged(status, json_string_value(name)) ||
        dc_wr_is_without_data(status, json_string_value(name)))
        return;
    (void)json_array_append(s->not_restored, name);
    add_to_list(s->not_restored_text, sizeof s->not_restored_text, "", json_string_value(name));
}

static size_t count_replaceable_volumes(const struct dc_wr_observation *s)
{
    const json_t *taken;
    size_t i, n = 0;

    json_array_foreach (dc_json_at(s->related->snapshot, "status.volumes"), i, taken)
        n += !dc_wr_is_unchanged(json_object_get(s->restore, "status"),
                                 dc_json_text_or_empty(taken, "claimName"));
    return n;
}

/* Without a workload, only the snapshot knows which PVCs belong with the restored ones. */
static void list_excluded_pvcs(struct dc_wr_observation *s)
{
    const json_t *snapshot = s->related->snapshot, *excluded;
    size_t i;

    if ((!s->workload && dc_json_at(s->restore, "spec.target.name")) ||
        json_array_size(dc_json_at(s->restore, "status.volumes")) !=
            count_replaceable_volumes(s))
        return;
    json_array_foreach (dc_json_at(snapshot, "status.excludedVolumes"), i, excluded)
        if (dc_snapshot_excludes_claim(excluded))
            add_unrestored_pvc(s, json_object_get(excluded, "name"));
}

static void list_unrestored_pvcs(struct dc_wr_observation *s)
{
    const json_t *workload =
        s->workload ? s->workload : dc_json_at(s->restore, "status.workload");
    DC_AUTO(dc_workload_volumes_done) struct dc_workload_volumes used = {0};
    json_t *each;
    size_t i;

    s->observed.not_restored = s->not_restored_text;
    s->not_restored = json_array();
    if (!workload || !restores_whole_workload(s->restore)) {
        list_excluded_pvcs(s);
        return;
    }
    dc_workload_find_volumes(dc_json_at(s->restore, "spec.target"), workload,
                             s->related->claims, &used);
    json_array_foreach (used.claims, i, each) {
        const char *name = json_string_value(each);

        if (dc_json_find(dc_json_at(s->restore, "status.volumes"), "claimName", name) ||
            dc_wr_is_outdated_state_pvc(s->restore,
                                        dc_wr_find_by_name(s->related->claims, name)))
            continue;
        add_unrestored_pvc(s, each);
    }
}

/* --- Entry points --- */

void dc_wr_observe(const json_t *restore, const struct dc_wr_related *related,
                   const struct dc_wr_memory *memory, struct dc_wr_observation *ret)
{
    const json_t *status = json_object_get(restore, "status");
    const json_t *volumes = json_object_get(status, "volumes");
    const json_t *condition = dc_json_status_condition(status, "Complete");
    const json_t *rival = dc_lock_find_conflict(restore, status, related->restores);
    dc_autojson json_t *states = json_array();
    dc_autojson json_t *empty = dc_wr_build_missing_empty_claim(restore, related->claims);
    struct dc_wr_observed *o = &ret->observed;

    memset(ret, 0, sizeof *ret);
    ret->restore = restore;
    ret->related = related;
    ret->workload = related->workload;
    *o = (struct dc_wr_observed){
        .phase = dc_wr_parse_phase(dc_json_text_or_empty(status, "phase")),
        .volumes = ret->volumes,
        .n_volumes = DC_MIN(json_array_size(volumes), (size_t)DC_WORKLOAD_VOLUMES),
        .has_finalizer = dc_kube_has_finalizer(restore, DC_WR_FINALIZER),
        .deleting = dc_json_is_deleting(restore),
        .namespace_deleting = dc_json_is_deleting(related->namespace),
        .replacing = dc_json_bool(status, "replacing"),
        .is_move = dc_json_at(restore, "spec.move") != NULL,
        .fenced = dc_json_bool(status, "fenced"),
        .group = dc_group_get_current(status),
        .n_groups = dc_group_count(status),
        .lost_node = dc_stop_find_lost_node(status, related->nodes),
        .not_preserved = dc_json_str(status, "notPreserved"),
        .conflict = {dc_name(rival), rival && dc_lock_has_precedence(rival, restore),
                     dc_json_str(related->copying_snapshot, "metadata.name")},
        .may_stop = dc_json_text_is(restore, "spec.targetReadinessPolicy", "StopTarget"),
        .lacks_empty_claim = empty != NULL,
        .memory = memory,
        .reason = dc_json_text_or_empty(condition, "reason"),
        .message = dc_json_text_or_empty(condition, "message"),
    };
    dc_wr_find_undo_snapshot(ret);
    for (size_t i = 0; i < o->n_volumes; i++)
        dc_wr_observe_volume(json_array_get(volumes, i), i, ret);
    observe_workload(ret);
    observe_vm_storage(ret, states);
    observe_pods(ret, states);
    list_missing_objects(ret);
    list_unrestored_pvcs(ret);
    ret->observed.drops_staged_template =
        dc_wr_replaces_staged_template(restore) && !dc_wr_has_partition(related->workload);
    ret->observed.warning = dc_json_str(restore, "status.warning");
    dc_wr_observe_undo(ret);
}

void dc_wr_observation_done(struct dc_wr_observation *s)
{
    json_decref(s->not_restored);
    s->not_restored = NULL;
}
