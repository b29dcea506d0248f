// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/stateful_sets.c - the StatefulSet controller. Based on
 * pkg/controller/statefulset in Kubernetes 1.36, whose functions the comments name. It keeps all
 * old ControllerRevisions, and ignores maxUnavailable as Kubernetes does by default.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "sim/neighbours/workloads.h"

#define REVISION  "controller-revision-hash"
#define STRATEGY  "spec.updateStrategy.type"
#define PARTITION "spec.updateStrategy.rollingUpdate.partition"

struct sync {
    const json_t *set;
    /* The ControllerRevisions. */
    const json_t *current, *update;
    /* The set's pods when the sync began, by ascending ordinal. */
    json_t *pods;
    int64_t start, replicas;
    bool is_ordered, has_failed;
};

static void adopt_orphan(const json_t *set, const json_t *object)
{
    if (!sim_find_controller(object) && !dc_json_is_deleting(object) &&
        sim_matches(dc_json_at(set, "spec.selector"), object))
        sim_patch(object, "{metadata: {ownerReferences: [%s]}}", sim_owner_reference(set));
}

/* --- Revisions --- */

static const json_t *get_revision(const json_t *set, const char *name)
{
    return sim_get(DC_KUBE_REVISION, sim_namespace(set), name);
}

/* getStatefulSetRevisions(): a template that returns makes its revision the latest again. */
static const json_t *provide_update_revision(const json_t *set)
{
    const json_t *revision = get_revision(set, dc_json_str(set, "status.updateRevision"));
    const json_t *template = dc_json_at(set, "spec.template");
    int64_t latest = 0;

    if (revision && dc_json_int(set, "status.observedGeneration") ==
                        dc_json_int(set, "metadata.generation"))
        return revision;
    sim_each (other, DC_KUBE_REVISION, sim_namespace(set)) {
        adopt_orphan(set, other);
        if (sim_is_owned_by(sim_latest(other), set))
            latest = DC_MAX(latest, dc_json_int(other, "revision"));
    }
    const char *name = sim_text("%s-%s", sim_name(set), sim_hash_template(template));

    revision = get_revision(set, name);
    if (revision)
        return dc_json_int(revision, "revision") >= latest
                   ? revision
                   : sim_patch(revision, "{revision: %" PRId64 "}", latest + 1);
    json_t *next =
        sim_yaml("{kind: ControllerRevision, metadata: {namespace: '%s', name: '%s', "
                 "labels: %s, ownerReferences: [%s]}, revision: %" PRId64 "}",
                 sim_namespace(set), name, sim_dump(dc_json_at(template, "metadata.labels")),
                 sim_owner_reference(set), latest + 1);

    sim_put(next, "data.spec.template", json_deep_copy(template));
    sim_put(next, "data.spec.template.$patch", json_string("replace"));
    return sim_try_create(next);
}

/* newVersionedStatefulSetPod(): what the previous pod of this ordinal ran does not matter. */
static const json_t *choose_revision(const struct sync *s, int64_t index)
{
    const json_t *partition = dc_json_at(s->set, PARTITION);

    if (!partition && dc_json_text_is(s->set, STRATEGY, "RollingUpdate"))
        partition = dc_json_at(s->set, "status.currentReplicas");
    return index < json_integer_value(partition) ? s->current : s->update;
}

static bool has_revision(const json_t *pod, const json_t *revision)
{
    return dc_json_text_is(pod, "metadata.labels." REVISION, sim_name(revision));
}

/* --- PVCs --- */

static const char *name_claim(const json_t *template, const char *pod)
{
    return sim_text("%s-%s", sim_name(template), pod);
}

/* Returns whether the pod can use the PVC. */
static bool provide_claim(const json_t *set, const json_t *template, const char *name)
{
    const json_t *old = sim_get(DC_KUBE_PVC, sim_namespace(set), name);
    const char *key;
    json_t *value;

    if (old)
        return !dc_json_is_deleting(old);
    json_t *claim = sim_keep(json_deep_copy(template));
    sim_put(claim, "kind", json_string("PersistentVolumeClaim"));
    sim_put(claim, "metadata.name", json_string(name));
    sim_put(claim, "metadata.namespace", json_string(sim_namespace(set)));
    if (!dc_json_at(claim, "metadata.labels"))
        sim_put(claim, "metadata.labels", json_object());
    json_object_foreach (dc_json_at(set, "spec.selector.matchLabels"), key, value)
        json_object_set(dc_json_at(claim, "metadata.labels"), key, value);
    return sim_try_create(claim) != NULL;
}

static bool provide_claims(const json_t *set, const char *pod)
{
    const json_t *template;
    bool provided = true;
    size_t i;

    json_array_foreach (dc_json_at(set, "spec.volumeClaimTemplates"), i, template)
        provided &= provide_claim(set, template, name_claim(template, pod));
    return provided;
}

static bool deletes_claims(const json_t *set, const char *when)
{
    return dc_json_text_is(dc_json_at(set, "spec.persistentVolumeClaimRetentionPolicy"), when,
                           "Delete");
}

/*
 * The garbage collector enforces the retention policy. A PVC with another controller is
 * skipped.
 */
static void set_claim_owner(const json_t *claim, const json_t *set, const json_t *pod,
                            bool scaled_away)
{
    const json_t *owner = scaled_away && deletes_claims(set, "whenScaled") ? pod
                          : deletes_claims(set, "whenDeleted")             ? set
                                                                           : NULL;
    json_t *owners = sim_keep(json_array()), *reference;
    size_t i;

    json_array_foreach (dc_json_at(claim, SIM_OWNERS), i, reference) {
        if (dc_json_text_is(reference, "uid", sim_uid(set)) ||
            dc_json_text_is(reference, "uid", sim_uid(pod)))
            continue;
        json_array_append(owners, reference);
        if (dc_json_bool(reference, "controller"))
            owner = NULL;
    }
    if (owner)
        json_array_append(owners, sim_yaml("%s", sim_owner_reference(owner)));
    if (claim &&
        (json_array_size(owners) > 0 ? !json_equal(owners, dc_json_at(claim, SIM_OWNERS))
                                     : dc_json_at(claim, SIM_OWNERS) != NULL))
        sim_patch(claim, "{metadata: {ownerReferences: %s}}", sim_dump(owners));
}

/* --- Pods --- */

/* Returns the pod's ordinal relative to spec.ordinals.start. */
static int64_t get_index(const struct sync *s, const json_t *pod)
{
    return strtoll(strrchr(sim_name(pod), '-') + 1, NULL, 10) - s->start;
}

static bool is_condemned(const struct sync *s, const json_t *pod)
{
    return get_index(s, pod) < 0 || get_index(s, pod) >= s->replicas;
}

static bool is_available(const json_t *pod)
{
    return dc_json_has_condition(pod, "Ready") && !dc_json_is_deleting(pod);
}

static const char *name_pod(const struct sync *s, int64_t index)
{
    return sim_text("%s-%" PRId64, sim_name(s->set), s->start + index);
}

static const json_t *find_pod(const struct sync *s, int64_t index)
{
    const json_t *pod;
    size_t i;

    json_array_foreach (s->pods, i, pod)
        if (get_index(s, pod) == index)
            return pod;
    return NULL;
}

/* isMemberOf() */
static bool has_member_name(const json_t *set, const json_t *pod)
{
    const char *name = sim_name(pod), *dash = strrchr(name, '-');

    return dash && (size_t)(dash - name) == strlen(sim_name(set)) &&
           strncmp(name, sim_name(set), (size_t)(dash - name)) == 0 &&
           dash[1 + strspn(dash + 1, "0123456789")] == '\0';
}

static void collect_pods(struct sync *s)
{
    const json_t *template;
    size_t i;

    sim_each (pod, DC_KUBE_POD, sim_namespace(s->set)) {
        if (!has_member_name(s->set, pod))
            continue;
        adopt_orphan(s->set, pod);
        if (!sim_is_owned_by(sim_latest(pod), s->set))
            continue;
        size_t at = json_array_size(s->pods);

        while (at > 0 && get_index(s, json_array_get(s->pods, at - 1)) > get_index(s, pod))
            at--;
        json_array_insert(s->pods, at, (json_t *)pod);
        json_array_foreach (dc_json_at(s->set, "spec.volumeClaimTemplates"), i, template)
            set_claim_owner(
                sim_get(DC_KUBE_PVC, sim_namespace(pod), name_claim(template, sim_name(pod))),
                s->set, pod, is_condemned(s, pod));
    }
}

/* updateStorage(): a volumeClaimTemplate replaces a volume of the same name. */
static void add_claim_volumes(const json_t *set, json_t *pod)
{
    const json_t *templates = dc_json_at(set, "spec.volumeClaimTemplates");
    json_t *volumes = sim_keep(json_array()), *item;
    size_t i;

    json_array_foreach (templates, i, item)
        json_array_append_new(volumes, json_pack("{ss s{ss}}", "name", sim_name(item),
                                                 "persistentVolumeClaim", "claimName",
                                                 name_claim(item, sim_name(pod))));
    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, item)
        if (!dc_json_find(templates, "metadata.name", dc_json_str(item, "name")))
            json_array_append(volumes, item);
    if (json_array_size(volumes) > 0)
        sim_put(pod, "spec.volumes", json_incref(volumes));
}

static bool create_pod(const struct sync *s, int64_t index)
{
    const json_t *revision = choose_revision(s, index);
    const char *name = name_pod(s, index);

    if (!provide_claims(s->set, name) || sim_get(DC_KUBE_POD, sim_namespace(s->set), name))
        return false;
    json_t *pod = sim_make_pod(s->set, dc_json_at(revision, "data.spec.template"));

    sim_put(pod, "metadata.name", json_string(name));
    sim_put(pod, "metadata.labels." REVISION, json_string(sim_name(revision)));
    json_object_set_new(dc_json_at(pod, "metadata.labels"),
                        "statefulset.kubernetes.io/pod-name", json_string(name));
    add_claim_volumes(s->set, pod);
    return sim_try_create(pod) != NULL;
}

/* processReplica(). This and the next two functions return whether the sync goes on. */
static bool process_replica(struct sync *s, int64_t index)
{
    const json_t *pod = find_pod(s, index);

    if (!pod)
        s->has_failed |= !create_pod(s, index);
    else if (sim_has_finished(pod) && !dc_json_is_deleting(pod))
        sim_delete(pod);
    else if (dc_json_text_is(pod, "status.phase", "Pending"))
        s->has_failed |= !provide_claims(s->set, sim_name(pod));
    return !s->is_ordered || is_available(pod);
}

static bool process_replicas(struct sync *s)
{
    /* slowStartBatch(): after an error, a parallel set finishes only its batch of 1, 2, 4... */
    for (int64_t i = 0, next_batch = 1; i < s->replicas; i++) {
        if (i == next_batch && s->has_failed)
            return false;
        if (i == next_batch)
            next_batch = 2 * next_batch + 1;
        if (!process_replica(s, i))
            return false;
    }
    return !s->has_failed;
}

/* processCondemned(): an ordered set deletes an unready pod only if it is the lowest such pod. */
static bool process_condemned(const struct sync *s)
{
    const json_t *first_unavailable = NULL, *pod;
    size_t i;

    json_array_foreach (s->pods, i, pod)
        if (!first_unavailable && !is_available(pod))
            first_unavailable = pod;
    for (i = json_array_size(s->pods); i-- > 0;) {
        pod = json_array_get(s->pods, i);
        if (!is_condemned(s, pod))
            continue;
        if (!dc_json_is_deleting(pod) &&
            (!s->is_ordered || is_available(pod) || pod == first_unavailable))
            sim_delete(pod);
        if (s->is_ordered)
            return false;
    }
    return true;
}

/* The end of updateStatefulSet(). */
static void roll_out(const struct sync *s)
{
    if (dc_json_text_is(s->set, STRATEGY, "OnDelete"))
        return;
    for (int64_t i = s->replicas - 1; i >= dc_json_int(s->set, PARTITION); i--) {
        const json_t *pod = find_pod(s, i);

        if (pod && !has_revision(pod, s->update) && !dc_json_is_deleting(pod)) {
            sim_delete(pod);
            return;
        }
        if (!is_available(pod))
            return;
    }
}

/* computeReplicaStatus() and completeRollingUpdate(), which also holds for zero replicas. */
static void report_status(const struct sync *s)
{
    const json_int_t all = (json_int_t)json_array_size(s->pods);
    json_int_t ready = 0, current = 0, updated = 0;
    const json_t *pod;
    size_t i;

    json_array_foreach (s->pods, i, pod) {
        ready += dc_json_has_condition(pod, "Ready");
        current += !dc_json_is_deleting(pod) && has_revision(pod, s->current);
        updated += !dc_json_is_deleting(pod) && has_revision(pod, s->update);
    }
    const bool is_complete = dc_json_text_is(s->set, STRATEGY, "RollingUpdate") &&
                             all == s->replicas && ready == all && updated == all;

    sim_report_status(s->set, json_pack("{sO sI sI sI sI sI ss ss}", "observedGeneration",
                                        dc_json_at(s->set, "metadata.generation"), "replicas",
                                        all, "readyReplicas", ready, "availableReplicas", ready,
                                        "currentReplicas", is_complete ? updated : current,
                                        "updatedReplicas", updated, "currentRevision",
                                        sim_name(is_complete ? s->update : s->current),
                                        "updateRevision", sim_name(s->update)));
}

bool sim_sync_stateful_set(const json_t *set)
{
    if (dc_json_is_deleting(set))
        return true;
    dc_autojson json_t *pods = json_array();
    struct sync s = {
        .set = set,
        .update = provide_update_revision(set),
        .current = get_revision(set, dc_json_str(set, "status.currentRevision")),
        .pods = pods,
        .start = dc_json_int(set, "spec.ordinals.start"),
        .replicas = dc_json_int(set, "spec.replicas"),
        .is_ordered = dc_json_text_is(set, "spec.podManagementPolicy", "OrderedReady"),
    };

    if (!s.update)
        return false;
    if (!s.current)
        s.current = s.update;
    collect_pods(&s);
    if (process_replicas(&s) && process_condemned(&s))
        roll_out(&s);
    report_status(&s);
    return !s.has_failed;
}
