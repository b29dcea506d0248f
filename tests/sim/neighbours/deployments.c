// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/deployments.c - the controllers of Deployments and ReplicaSets. Based on
 * pkg/controller/{deployment,replicaset} in Kubernetes 1.36, whose functions the comments name.
 * They adopt no orphans.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "base/num.h"
#include "sim/neighbours/workloads.h"

#define HASH     "pod-template-hash"
#define REVISION "deployment.kubernetes.io/revision"
#define DESIRED  "deployment.kubernetes.io/desired-replicas"
#define LABELS   "spec.template.metadata.labels"

/* --- ReplicaSets --- */

/* Pods that terminate do not count, though they still run. Unready pods are deleted first. */
bool sim_sync_replica_set(const json_t *set)
{
    const int64_t wanted = dc_json_int(set, "spec.replicas");
    json_int_t n = 0, ready = 0;
    const json_t *surplus = NULL;
    bool has_failed = false;

    sim_each (pod, DC_KUBE_POD, sim_namespace(set)) {
        if (!sim_is_owned_by(pod, set) || dc_json_is_deleting(pod) || sim_has_finished(pod))
            continue;
        n++;
        ready += dc_json_has_condition(pod, "Ready");
        if (!surplus || dc_json_has_condition(surplus, "Ready"))
            surplus = pod;
    }
    if (n > wanted) {
        sim_delete(surplus);
    } else if (n < wanted && !dc_json_is_deleting(set)) {
        json_t *pod = sim_make_pod(set, dc_json_at(set, "spec.template"));

        sim_put(pod, "metadata.generateName", json_sprintf("%s-", sim_name(set)));
        has_failed = !sim_try_create(pod);
    }
    sim_report_status(set, json_pack("{sO sI sI sI}", "observedGeneration",
                                     dc_json_at(set, "metadata.generation"), "replicas", n,
                                     "readyReplicas", ready, "availableReplicas", ready));
    return !has_failed;
}

/* --- The ReplicaSets of a Deployment --- */

struct sync {
    const json_t *deployment;
    /* The ReplicaSet of the current template, or NULL. */
    const json_t *new_set;
    /* Arrays of all ReplicaSets, and of those with replicas, by ascending revision. */
    json_t *sets, *active;
    int64_t replicas;
};

static int64_t get_replicas(const json_t *set)
{
    return dc_json_int(set, "spec.replicas");
}

static int64_t get_available(const json_t *set)
{
    return dc_json_int(set, "status.availableReplicas");
}

static int64_t read_annotation(const json_t *set, const char *key)
{
    const char *text = dc_json_annotation(set, key);

    return text ? strtoll(text, NULL, 10) : 0;
}

static json_int_t sum_field(const json_t *sets, const char *path)
{
    const json_t *set;
    json_int_t n = 0;
    size_t i;

    json_array_foreach (sets, i, set)
        n += dc_json_int(set, path);
    return n;
}

static const json_t *get_latest_set(const struct sync *s)
{
    return json_array_get(s->sets, json_array_size(s->sets) - 1);
}

/* EqualIgnoreHash() */
static bool has_current_template(const json_t *set, const json_t *deployment)
{
    dc_autojson json_t *labels = json_copy(dc_json_at(set, LABELS));

    json_object_del(labels, HASH);
    return json_equal(labels, dc_json_at(deployment, LABELS)) &&
           sim_equal(set, deployment, "spec.template.metadata.annotations") &&
           sim_equal(set, deployment, "spec.template.spec");
}

static void collect_sets(struct sync *s)
{
    json_t *item;
    size_t i;

    sim_each (set, DC_KUBE_REPLICASET, sim_namespace(s->deployment)) {
        if (!sim_is_owned_by(set, s->deployment))
            continue;
        size_t at = json_array_size(s->sets);

        while (at > 0 && read_annotation(json_array_get(s->sets, at - 1), REVISION) >
                             read_annotation(set, REVISION))
            at--;
        json_array_insert(s->sets, at, (json_t *)set);
        if (has_current_template(set, s->deployment))
            s->new_set = set;
    }
    json_array_foreach (s->sets, i, item)
        if (get_replicas(item) > 0)
            json_array_append(s->active, item);
}

static int64_t choose_next_revision(const struct sync *s)
{
    return read_annotation(get_latest_set(s), REVISION) + 1;
}

/* getNewReplicaSet(). The name may be taken by the ReplicaSet of a deleted Deployment. */
static void create_new_set(const struct sync *s, int64_t replicas)
{
    const json_t *deployment = s->deployment;
    const char *hash = sim_hash_template(dc_json_at(deployment, "spec.template"));

    while (sim_get(DC_KUBE_REPLICASET, sim_namespace(deployment),
                   sim_text("%s-%s", sim_name(deployment), hash)))
        hash = sim_hash_template(sim_yaml("[%s]", hash));
    json_t *set =
        sim_yaml("{kind: ReplicaSet, metadata: {namespace: '%s', name: '%s-%s', "
                 "annotations: {" REVISION ": '%" PRId64 "', " DESIRED ": '%" PRId64
                 "'}, ownerReferences: [%s]}, spec: {replicas: %" PRId64 "}}",
                 sim_namespace(deployment), sim_name(deployment), hash, choose_next_revision(s),
                 s->replicas, sim_owner_reference(deployment), replicas);

    sim_put(set, "spec.selector", json_deep_copy(dc_json_at(deployment, "spec.selector")));
    sim_put(set, "spec.selector.matchLabels." HASH, json_string(hash));
    sim_put(set, "spec.template", json_deep_copy(dc_json_at(deployment, "spec.template")));
    sim_put(set, LABELS "." HASH, json_string(hash));
    sim_put(set, "metadata.labels", json_deep_copy(dc_json_at(set, LABELS)));
    sim_try_create(set);
}

static void scale_set(const struct sync *s, const json_t *set, int64_t replicas)
{
    if (get_replicas(set) != replicas || read_annotation(set, DESIRED) != s->replicas)
        sim_patch(set,
                  "{metadata: {annotations: {" DESIRED ": '%" PRId64
                  "'}}, spec: {replicas: %" PRId64 "}}",
                  s->replicas, replicas);
}

static void scale_old_sets_to_zero(const struct sync *s)
{
    const json_t *set;
    size_t i;

    json_array_foreach (s->active, i, set)
        if (set != s->new_set)
            scale_set(s, set, 0);
}

/* cleanupDeployment() */
static void delete_history(const struct sync *s)
{
    const json_t *limit = dc_json_at(s->deployment, "spec.revisionHistoryLimit"), *set;
    int64_t surplus = (int64_t)json_array_size(s->sets) - (s->new_set != NULL) -
                      (limit ? json_integer_value(limit) : 10);
    size_t i;

    json_array_foreach (s->sets, i, set)
        if (set != s->new_set && surplus-- > 0 && get_replicas(sim_latest(set)) == 0 &&
            dc_json_int(set, "status.replicas") == 0)
            sim_delete(set);
}

/* --- Scaling and rollouts --- */

static int64_t resolve_limit(const struct sync *s, const char *name, bool rounds_up)
{
    const json_t *value =
        json_object_get(dc_json_at(s->deployment, "spec.strategy.rollingUpdate"), name);
    dc_autojson json_t *usual = json_string("25%");

    return sim_resolve_percentage(value ? value : usual, s->replicas, rounds_up);
}

/* Returns how many replicas the ReplicaSets may gain, or must lose if it is negative. */
static int64_t count_room(const struct sync *s)
{
    return (s->replicas > 0 ? s->replicas + resolve_limit(s, "maxSurge", true) : 0) -
           sum_field(s->active, "spec.replicas");
}

/*
 * scale() and FindActiveOrLatest(): after zero replicas, only the newest ReplicaSet returns.
 * Kubernetes spreads a change over several active ones in proportion. Here the oldest takes it.
 */
static void scale_without_rollout(const struct sync *s)
{
    const json_t *set = json_array_get(s->active, 0);
    int64_t room = count_room(s);
    size_t i;

    if (!set)
        set = s->new_set ? s->new_set : get_latest_set(s);
    if (json_array_size(s->active) <= 1) {
        if (set)
            scale_set(s, set, s->replicas);
    } else if (s->replicas > 0 && get_replicas(s->new_set) == s->replicas &&
               get_available(s->new_set) == s->replicas &&
               read_annotation(s->new_set, DESIRED) == s->replicas) {
        scale_old_sets_to_zero(s);
    } else {
        json_array_foreach (s->active, i, set) {
            const int64_t change = DC_MAX(room, -get_replicas(set));

            scale_set(s, set, get_replicas(set) + change);
            room -= change;
        }
    }
}

static bool is_scaling_event(const struct sync *s)
{
    const json_t *set;
    size_t i;

    json_array_foreach (s->active, i, set)
        if (read_annotation(set, DESIRED) != s->replicas)
            return true;
    return false;
}

/* rolloutRecreate() */
static void recreate_pods(const struct sync *s)
{
    const json_t *set;
    size_t i;

    scale_old_sets_to_zero(s);
    json_array_foreach (s->sets, i, set) {
        if (set == s->new_set)
            continue;
        sim_each (pod, DC_KUBE_POD, sim_namespace(set))
            if (sim_is_owned_by(pod, set) && !sim_has_finished(pod))
                return;
    }
    if (s->new_set)
        scale_set(s, s->new_set, s->replicas);
    else
        create_new_set(s, s->replicas);
}

/* reconcileOldReplicaSets(): unavailable pods go first, and one ReplicaSet changes at a time. */
static void scale_old_sets_down(const struct sync *s)
{
    const int64_t unavailable = resolve_limit(s, "maxUnavailable", false);
    const int64_t needed =
        s->replicas - DC_MAX(unavailable, resolve_limit(s, "maxSurge", true) == 0);
    const int64_t most = sum_field(s->active, "spec.replicas") - needed -
                         (get_replicas(s->new_set) - get_available(s->new_set));
    const int64_t spare = sum_field(s->active, "status.availableReplicas") - needed;
    const json_t *set;
    size_t i;

    json_array_foreach (s->active, i, set) {
        const int64_t unready = get_replicas(set) - get_available(set);
        const int64_t n =
            DC_MIN(unready > 0 ? unready : DC_MIN(spare, get_replicas(set)), most);

        if (set != s->new_set && n > 0) {
            scale_set(s, set, get_replicas(set) - n);
            return;
        }
    }
}

/* rolloutRolling() and NewRSNewReplicas() */
static void roll_pods(const struct sync *s)
{
    const int64_t has = get_replicas(s->new_set), room = DC_MAX(count_room(s), 0);
    const int64_t wanted = DC_MIN(has + room, s->replicas);

    if (!s->new_set)
        create_new_set(s, wanted);
    else if (wanted != has)
        scale_set(s, s->new_set, wanted);
    else
        scale_old_sets_down(s);
}

/* syncDeployment(): a paused Deployment gets no new ReplicaSet. */
void sim_sync_deployment(const json_t *deployment)
{
    dc_autojson json_t *sets = json_array(), *active = json_array();
    struct sync s = {deployment, NULL, sets, active, get_replicas(deployment)};
    const bool is_paused = dc_json_bool(deployment, "spec.paused");

    if (dc_json_is_deleting(deployment))
        return;
    collect_sets(&s);
    if (s.new_set && s.new_set != get_latest_set(&s))
        sim_patch(s.new_set, "{metadata: {annotations: {" REVISION ": '%" PRId64 "'}}}",
                  choose_next_revision(&s));
    if (is_paused || is_scaling_event(&s))
        scale_without_rollout(&s);
    else if (dc_json_text_is(deployment, "spec.strategy.type", "Recreate"))
        recreate_pods(&s);
    else
        roll_pods(&s);
    const json_int_t all = sum_field(sets, "status.replicas");
    const json_int_t ready = sum_field(sets, "status.readyReplicas");
    const json_int_t updated = dc_json_int(s.new_set, "status.replicas");

    if (is_paused || (s.new_set && all == s.replicas && ready == all && updated == all))
        delete_history(&s);
    sim_report_status(deployment,
                      json_pack("{sO sI sI sI sI}", "observedGeneration",
                                dc_json_at(deployment, "metadata.generation"), "replicas", all,
                                "readyReplicas", ready, "availableReplicas", ready,
                                "updatedReplicas", updated));
}
