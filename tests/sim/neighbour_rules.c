// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbour_rules.c - tests of Kubernetes and CSI controllers, which run against both the
 * simulated and the real ones.
 */
#include "sim/rules.h"

static bool is_in_phase(const json_t *object, const char *phase)
{
    return dc_json_text_is(sim_latest(object), "status.phase", phase);
}

static const json_t *create_map(const char *ns, const char *name, const char *metadata)
{
    return sim_create("{kind: ConfigMap, metadata: {namespace: %s, name: %s, %s}}", ns, name,
                      metadata);
}

static const char *owned_by(const json_t *owner)
{
    return sim_text("ownerReferences: [%s]", sim_owner_reference(owner));
}

static void background_deletion_collects_dependents(const struct rule_place *at)
{
    const json_t *owner = create_map(at->ns, "owner", ""),
                 *second = create_map(at->ns, "second", "");
    const json_t *child = create_map(at->ns, "child", owned_by(owner));
    const json_t *grandchild = create_map(at->ns, "grandchild", owned_by(child));
    const json_t *shared = create_map(
        at->ns, "shared",
        sim_text(
            "ownerReferences: [%s, {apiVersion: v1, kind: ConfigMap, name: second, uid: '%s'}]",
            sim_owner_reference(owner), sim_uid(second)));

    sim_delete(owner);
    assert_null(sim_latest(owner));
    sim_await(!sim_latest(grandchild) && !sim_is_owned_by(sim_latest(shared), owner));
    assert_true(sim_is_owned_by(sim_latest(shared), second));

    create_map(at->ns, "owner", ""); /* A matching name does not make it the owner. */
    const json_t *late = create_map(at->ns, "late", owned_by(owner));
    sim_await(!sim_latest(late));
}

static void an_owner_in_another_namespace_does_not_count(const struct rule_place *at)
{
    const json_t *owner = create_map(at->ns, "owner", "");
    const json_t *child = create_map("default", at->ns, owned_by(owner));

    sim_await(!sim_latest(child));
    assert_non_null(sim_latest(owner));
}

/*
 * The real collector knows only the dependents in its cache. Once it deletes this orphan, it
 * has seen all earlier ones.
 */
static void await_collector(const struct rule_place *at)
{
    const json_t *stray = create_map(
        at->ns, "stray",
        "ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: none, uid: none}]");

    sim_await(!sim_latest(stray));
}

static void foreground_deletion_waits_for_dependents(const struct rule_place *at)
{
    const json_t *owner = create_map(at->ns, "owner", "");
    const json_t *child =
        create_map(at->ns, "child", sim_text("finalizers: [a/a], %s", owned_by(owner)));

    await_collector(at);
    sim_delete_with(owner, DC_KUBE_FOREGROUND);
    sim_await(dc_json_is_deleting(sim_latest(child)));
    await_collector(at);
    assert_json(sim_latest(owner), "metadata.finalizers", "[foregroundDeletion]");
    sim_set_finalizer(child, "a/a", false);
    sim_await(!sim_latest(owner));
}

static void orphaning_keeps_dependents(const struct rule_place *at)
{
    const json_t *owner = create_map(at->ns, "owner", ""),
                 *child = create_map(at->ns, "child", owned_by(owner));
    const json_t *keeper =
        create_map(at->ns, "keeper", sim_text("finalizers: [orphan], %s", owned_by(child)));
    const json_t *kept = create_map(at->ns, "kept", owned_by(keeper));

    await_collector(at);
    sim_delete_with(owner, DC_KUBE_ORPHAN);
    sim_await(!sim_latest(owner));
    assert_non_null(sim_latest(child));
    assert_null(dc_json_at(sim_latest(child), "metadata.ownerReferences"));
    sim_delete(child); /* The collector respects a dependent's finalizer. */
    sim_await(!sim_latest(keeper));
    await_collector(at);
    assert_non_null(sim_latest(kept));
}

static void deleting_a_namespace_deletes_its_objects(const struct rule_place *at)
{
    const json_t *held = create_map(at->ns, "held", "finalizers: [a/a]"),
                 *plain = create_map(at->ns, "plain", "");
    const json_t *ns = sim_get(DC_KUBE_NAMESPACE, NULL, at->ns);
    const struct sim_request create = {.verb = DC_KUBE_CREATE,
                                       .kind = DC_KUBE_CONFIGMAP,
                                       .ns = at->ns,
                                       .body = sim_yaml("{metadata: {name: new}}")};

    sim_delete(ns);
    sim_await(!sim_latest(plain) && dc_json_is_deleting(sim_latest(held)));
    assert_true(is_in_phase(ns, "Terminating"));
    struct sim_reply refused = sim_send(&create);
    assert_int_equal(refused.status, 403);
    assert_non_null(dc_json_find(dc_json_at(refused.body, "details.causes"), "reason",
                                 "NamespaceTerminating"));
    sim_set_finalizer(held, "a/a", false);
    sim_await(!sim_latest(ns));
}

/* --- PVCs and PVs --- */

static const json_t *create_claim(const struct rule_place *at, const char *name,
                                  const char *class, const char *more)
{
    return sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: %s, name: %s}, "
                      "spec: {storageClassName: %s, "
                      "volumeMode: Block, accessModes: [ReadWriteOnce], resources: {requests: "
                      "{storage: 16Mi}}, %s}}",
                      at->ns, name, class, more);
}

static const json_t *await_volume(const json_t *claim)
{
    sim_await(is_in_phase(claim, "Bound"));
    return sim_get(DC_KUBE_PV, NULL, dc_json_str(sim_latest(claim), "spec.volumeName"));
}

static void volumes_are_provisioned_cloned_and_deleted(const struct rule_place *at)
{
    const json_t *claim = create_claim(at, "a", at->fast_class, ""),
                 *volume = await_volume(claim);

    assert_string_equal(sim_name(volume), sim_text("pvc-%s", sim_uid(claim)));
    assert_text(volume, "spec.claimRef.uid", sim_uid(claim));
    assert_text(volume, "spec.persistentVolumeReclaimPolicy", "Delete");
    assert_text(volume, "status.phase", "Bound");
    assert_non_null(dc_json_annotation(volume, "pv.kubernetes.io/provisioned-by"));
    assert_non_null(dc_json_annotation(sim_latest(claim), "pv.kubernetes.io/bind-completed"));
    assert_text(sim_latest(claim), "status.capacity.storage", "16Mi");

    const json_t *clone = create_claim(at, "b", at->fast_class,
                                       "dataSource: {kind: PersistentVolumeClaim, name: a}");
    await_volume(clone);
    sim_delete(claim);
    sim_await(!sim_latest(volume));
}

static void a_pv_can_be_rebound_to_another_pvc(const struct rule_place *at)
{
    const json_t *waiting =
        create_claim(at, "a", at->fast_class,
                     "dataSourceRef: {apiGroup: example.org, kind: Thing, name: t}");
    const json_t *first = create_claim(at, "b", at->fast_class, ""),
                 *volume = await_volume(first);

    assert_true(is_in_phase(waiting, "Pending"));
    sim_patch(volume, "{spec: {claimRef: {name: a, uid: '%s', resourceVersion: null}}}",
              sim_uid(waiting));
    assert_true(dc_json_is_same_object(await_volume(waiting), volume));
    sim_delete(first);
    sim_await(!sim_latest(first));
    assert_true(is_in_phase(volume, "Bound"));
}

static void an_available_pv_is_bound_despite_a_data_source(const struct rule_place *at)
{
    const json_t *volume = sim_create("{kind: PersistentVolume, metadata: {name: %s}, spec: "
                                      "{storageClassName: %s, volumeMode: Block, accessModes: "
                                      "[ReadWriteOnce], capacity: {storage: 1Gi}, csi: "
                                      "{driver: example.org, volumeHandle: h}}}",
                                      at->ns, at->ns);

    sim_await(is_in_phase(volume, "Available"));
    /* The binder ignores the data source. */
    const json_t *claim = create_claim(
        at, "a", at->ns, "dataSourceRef: {apiGroup: example.org, kind: Thing, name: t}");
    assert_true(dc_json_is_same_object(await_volume(claim), volume));
    sim_delete(claim);
    sim_await(is_in_phase(volume, "Released"));
    assert_text(sim_latest(volume), "spec.claimRef.uid", sim_uid(claim));

    claim = create_claim(at, "b", at->ns, "");
    sim_patch(volume, "{spec: {claimRef: {name: b, uid: null, resourceVersion: null}}}");
    assert_text(await_volume(claim), "spec.claimRef.uid", sim_uid(claim));
    sim_delete(volume);
    assert_non_null(sim_latest(volume));
    sim_set_finalizer(volume, "kubernetes.io/pv-protection", false);
    sim_await(is_in_phase(claim, "Lost"));
}

static void provisioning_waits_for_the_first_consumer(const struct rule_place *at)
{
    const json_t *claim = create_claim(at, "a", at->late_class, "");
    const json_t *pod =
        sim_create("{kind: Pod, metadata: {namespace: %s, name: p, finalizers: [a/a]}, spec: "
                   "{containers: [{name: c, image: none, "
                   "volumeDevices: [{name: v, devicePath: /dev/v}]}], "
                   "volumes: [{name: v, persistentVolumeClaim: {claimName: a}}]}}",
                   at->ns);

    sim_await(dc_json_str(sim_latest(pod), "spec.nodeName"));
    assert_non_null(dc_json_at(await_volume(claim), "spec.nodeAffinity"));
    assert_text(sim_latest(pod), "spec.nodeName",
                dc_json_annotation(sim_latest(claim), "volume.kubernetes.io/selected-node"));

    const json_t *unused = create_claim(at, "b", "none", "");
    sim_delete(claim);
    sim_delete(unused);
    sim_await(!sim_latest(unused));
    assert_non_null(sim_latest(claim));
    sim_delete(pod);
    sim_set_finalizer(pod, "a/a", false);
    assert_int_equal(dc_json_int(sim_latest(pod), "metadata.deletionGracePeriodSeconds"), 30);
    sim_delete_by(pod, sim_yaml("{gracePeriodSeconds: 0}"));
    sim_await(!sim_latest(claim));
}

/* --- Snapshots --- */

static const json_t *take_snapshot(const struct rule_place *at, const char *name)
{
    const json_t *snapshot =
        sim_create("{kind: VolumeSnapshot, metadata: {namespace: %s, name: %s}, spec: {"
                   "volumeSnapshotClassName: %s, source: {persistentVolumeClaimName: a}}}",
                   at->ns, name, at->snapshot_class);

    sim_await(dc_json_bool(sim_latest(snapshot), "status.readyToUse"));
    return sim_latest(snapshot);
}

static const json_t *get_content(const json_t *snapshot)
{
    return sim_get(DC_KUBE_SNAPSHOTCONTENT, NULL,
                   dc_json_str(snapshot, "status.boundVolumeSnapshotContentName"));
}

static void snapshots_are_taken_restored_and_deleted(const struct rule_place *at)
{
    const json_t *volume = await_volume(create_claim(at, "a", at->fast_class, ""));
    const json_t *snapshot = take_snapshot(at, "s"), *content = get_content(snapshot);

    assert_text(snapshot, "status.restoreSize", "16Mi");
    assert_non_null(dc_json_str(snapshot, "status.creationTime"));
    assert_string_equal(sim_name(content), sim_text("snapcontent-%s", sim_uid(snapshot)));
    assert_text(content, "spec.source.volumeHandle",
                dc_json_str(volume, "spec.csi.volumeHandle"));
    assert_text(content, "spec.sourceVolumeMode", "Block");
    assert_int_equal(dc_json_int(content, "status.restoreSize"), 16 << 20);
    await_volume(create_claim(at, "b", at->fast_class,
                              "dataSource: {apiGroup: " DC_SNAPSHOT_GROUP
                              ", kind: VolumeSnapshot, name: s}"));
    sim_await(
        sim_has_finalizer(sim_latest(snapshot),
                          "snapshot.storage.kubernetes.io/volumesnapshot-bound-protection"));
    sim_delete(snapshot);
    sim_await(!sim_latest(snapshot));
    assert_null(sim_latest(content));

    const json_t *failed =
        sim_create("{kind: VolumeSnapshot, metadata: {namespace: %s, name: f}, spec: {"
                   "volumeSnapshotClassName: %s, source: {persistentVolumeClaimName: none}}}",
                   at->ns, at->snapshot_class);
    sim_await(dc_json_str(sim_latest(failed), "status.error.message"));
}

const struct rule neighbour_rules[] = {
    RULE(background_deletion_collects_dependents),
    RULE(an_owner_in_another_namespace_does_not_count),
    RULE(foreground_deletion_waits_for_dependents),
    RULE(orphaning_keeps_dependents),
    RULE(deleting_a_namespace_deletes_its_objects),
    RULE(volumes_are_provisioned_cloned_and_deleted),
    RULE(a_pv_can_be_rebound_to_another_pvc),
    RULE(an_available_pv_is_bound_despite_a_data_source),
    RULE(provisioning_waits_for_the_first_consumer),
    RULE(snapshots_are_taken_restored_and_deleted),
    {0},
};
