// SPDX-License-Identifier: Apache-2.0
/* sim/claims_drivers.c - Clones where the driver rounds sizes up, or refuses a snapshot, a restore or an expansion. */
#include <string.h>

#include "base/num.h"
#include "sim/claims_world.h"

#define OF_DATA \
    "source: {kind: PersistentVolumeClaim, name: data}, acceptedLosses: [UntestedStorage]"
#define OF_SNAPSHOT \
    "source: {kind: VolumeSnapshot, name: golden}, acceptedLosses: [UntestedStorage]"
#define STRICT "sizeStep: 1Gi, pool: one, restoreSize: exact"

static const json_t *create_class(const char *name, bool expands, const char *parameters)
{
    return sim_create("{kind: StorageClass, metadata: {name: %s}, provisioner: " SIM_DRIVER
                      ", allowVolumeExpansion: %s, parameters: {%s}}",
                      name, expands ? "true" : "false", parameters);
}

/* The source requests 1100Mi in the StorageClass "strict". */
static const json_t *create_source(bool expands, const char *parameters)
{
    create_class("strict", expands, parameters);
    const json_t *data = sim_create(
        "{kind: PersistentVolumeClaim, metadata: {namespace: app, name: data}, spec: "
        "{storageClassName: strict, accessModes: [ReadWriteOnce], resources: {requests: "
        "{storage: 1100Mi}}}}");

    sim_await(is_bound(data));
    sim_set_content(data, "v1");
    return data;
}

static void take_snapshot(void)
{
    const json_t *snapshot =
        sim_create("{kind: VolumeSnapshot, metadata: {namespace: app, name: golden}, spec: "
                   "{source: {persistentVolumeClaimName: data}}}");

    sim_await(dc_json_bool(sim_latest(snapshot), "status.readyToUse"));
}

static const json_t *clone_into(const char *name, const char *spec, const char *class,
                                const char *size)
{
    return create_claim(
        name, create_clone(name, spec),
        sim_text("storageClassName: %s, resources: {requests: {storage: %s}}", class, size));
}

/* The times apply to a calm run, which also has to report each fallback. */
static void expect_clone(const json_t *claim, uint64_t within_s, const char *strategy,
                         uint64_t gib, int fallbacks)
{
    sim_within(within_s * SIM_SECOND, is_bound(claim));
    sim_within(5 * SIM_SECOND, !sim_has_finalizer(sim_latest(claim), DC_CLAIM_FINALIZER));
    await_filled(claim, "v1");
    const json_t *volume =
        sim_get(DC_KUBE_PV, NULL, dc_json_str(sim_latest(claim), "spec.volumeName"));

    assert_int_equal(dc_json_quantity(volume, "spec.capacity.storage"), gib * DC_GIB);
    if (!sim_is_calm())
        return;
    assert_string_equal(dc_json_text_or_empty(population_of(claim), "status.strategy"),
                        strategy);
    assert_int_equal(sim_events(claim, "CloneFallback"), fallbacks);
}

static void await_only(size_t volumes)
{
    sim_await(sim_count(DC_KUBE_PVC, HIDDEN) == 0 && sim_count(DC_KUBE_SNAPSHOT, HIDDEN) == 0 &&
              sim_count(DC_KUBE_PV, NULL) == volumes);
}

void clone_a_source_whose_size_the_driver_rounded_up(void)
{
    const json_t *data = create_source(false, STRICT);
    const json_t *small = clone_into("small", OF_DATA, "strict", "1099Mi");

    sim_within(2 * SIM_SECOND, is_waiting_for(small, "ClaimTooSmall"));
    expect_clone(clone_into("same", OF_DATA, "strict", "1100Mi"), 5, "csi", 2, 0);
    expect_clone(clone_into("copied", OF_DATA ", strategy: copy", "fast", "1100Mi"), 5, "copy",
                 2, 0);
    take_snapshot();
    small = clone_into("less", OF_SNAPSHOT, "strict", "1099Mi");
    sim_within(2 * SIM_SECOND, is_waiting_for(small, "ClaimTooSmall"));
    sim_delete(small);
    sim_delete(sim_get(DC_KUBE_PVC, "app", "small"));
    sim_delete(data);
    sim_await(!sim_latest(data));
    expect_clone(clone_into("restored", OF_SNAPSHOT, "strict", "1100Mi"), 5, "csi", 2, 0);
    small = clone_into("least", OF_SNAPSHOT, "strict", "1Gi");
    sim_within(2 * SIM_SECOND, is_waiting_for(small, "ClaimTooSmall"));
}

void restore_a_snapshot_and_expand_the_volume(void)
{
    create_source(true, STRICT);
    const json_t *claim = clone_into("disk", OF_DATA, "strict", "4500Mi");

    expect_clone(claim, 40, "csi", 5, 1);
    /* This makes kubelet expand it when a pod uses it. */
    sim_await(dc_json_text_is(sim_latest(claim), "status.allocatedResourceStatuses.storage",
                              "NodeResizePending"));
    assert_int_equal(dc_json_quantity(sim_latest(claim), "status.capacity.storage"),
                     2 * DC_GIB);
    await_only(2);
}

void copy_without_expansion(void)
{
    create_source(false, STRICT);
    take_snapshot();
    expect_clone(clone_into("disk", OF_SNAPSHOT, "strict", "3Gi"), 40, "copy", 3, 1);
    await_only(2);
}

/* The restored volume is deleted, although its StorageClass retains volumes. */
void copy_without_resizer(void)
{
    create_source(true, STRICT);
    sim_create(
        "{kind: StorageClass, metadata: {name: kept, " SIM_PRIVATE "}, provisioner: " SIM_DRIVER
        ", allowVolumeExpansion: true, reclaimPolicy: Retain, parameters: {" STRICT "}}");
    sim_pause(&sim_resizer, true);
    expect_clone(clone_into("disk", OF_DATA, "kept", "3Gi"), 160, "copy", 3, 2);
    await_only(2);
}

/* The pool of a snapshot is unknown once its PVC is gone. */
void find_pool_of_snapshot(void)
{
    const json_t *data = create_source(false, STRICT);

    take_snapshot();
    sim_delete(data);
    sim_await(!sim_latest(data));
    expect_clone(clone_into("disk", OF_SNAPSHOT, "fast", "2Gi"), 100, "copy", 2, 3);
    await_only(1);
}

/* The second PVC is created while the first one's snapshot is failing. */
void copy_without_snapshot(void)
{
    const json_t *data = create_source(false, "sizeStep: 1Gi, snapshots: 'false'");
    const json_t *writer = create_user("writer", data, NULL);

    sim_await(dc_json_has_condition(sim_latest(writer), "Ready"));
    const json_t *first = clone_into("first", OF_DATA, "strict", "1100Mi");
    sim_within(35 * SIM_SECOND, is_waiting_for(first, "CloneSourceInUse"));
    const json_t *second = clone_into("second", OF_DATA, "strict", "1100Mi");
    sim_within(35 * SIM_SECOND, is_waiting_for(second, "CloneSourceInUse"));
    sim_delete(writer);
    expect_clone(first, 40, "copy", 2, 1);
    expect_clone(second, 40, "copy", 2, 1);
    await_only(3);
}

void copy_without_snapshotter(void)
{
    create_source(false, STRICT);
    sim_pause(&sim_snapshotter, true);
    const json_t *claim = clone_into("disk", OF_DATA, "strict", "1100Mi");

    sim_within(11 * SIM_MINUTE, is_bound(claim));
    /* A new controller keeps its finalizer until the abandoned snapshot is gone. */
    sim_pause(&sim_snapshotter, sim_is_calm());
    expect_clone(claim, 1, "copy", 2, 1);
    sim_pause(&sim_snapshotter, false);
    await_only(2);
}

/*
 * A pod cannot read the source while the PVC of a temporary volume occupies the name that it
 * needs.
 */
void copy_by_pod_after_use(void)
{
    allow_worker_pods();
    sim_create("{kind: StorageClass, metadata: {name: kept, " SIM_PRIVATE
               "}, provisioner: " SIM_DRIVER
               ", reclaimPolicy: Retain, parameters: {pool: one}}");
    const json_t *data = sim_create(
        "{kind: PersistentVolumeClaim, metadata: {namespace: app, name: data}, spec: "
        "{storageClassName: kept, accessModes: [ReadWriteOnce], resources: {requests: "
        "{storage: 1Gi}}}}");
    sim_await(is_bound(data));
    sim_set_content(data, "v1");
    const json_t *writer = create_user("writer", data, NULL);
    sim_await(dc_json_has_condition(sim_latest(writer), "Ready"));
    /*
     * Other StorageClasses are tried only if the source's is gone, and they have another pool.
     */
    sim_delete(sim_get(DC_KUBE_STORAGECLASS, NULL, "kept"));
    sim_settle();
    const json_t *claim = clone_into("disk", OF_DATA ", strategy: copy", "fast", "1Gi");

    sim_within(100 * SIM_SECOND, is_waiting_for(claim, "CloneSourceInUse"));
    sim_delete(writer);
    expect_clone(claim, 60, "copy", 1, 2);
    await_only(2);
}

void refuse_a_failing_restore_if_the_strategy_is_csi(void)
{
    create_source(false, STRICT);
    const json_t *claim = clone_into("disk", OF_DATA ", strategy: csi", "fast", "2Gi");

    sim_within(11 * SIM_MINUTE, is_waiting_for(claim, "CloneRefused"));
    assert_string_equal(dc_json_text_or_empty(population_of(claim), "status.phase"), "Failed");
    sim_patch(sim_get(DC_KUBE_CLONE, "app", "disk"), "{spec: {strategy: null}}");
    expect_clone(claim, 40, "copy", 2, 1);
    await_only(2);
}

static void clone_larger_disk(const char *name, const char *spec, const char *strategy)
{
    const json_t *claim = create_claim(
        name, create_clone(name, spec),
        "storageClassName: strict, volumeMode: Block, resources: {requests: {storage: 3Gi}}");

    expect_clone(claim, 30, strategy, 3, strcmp(strategy, "copy") == 0);
}

void zero_the_extra_space_of_a_larger_clone(void)
{
    const json_t *class = create_class("strict", false, "oldData: 'true'");
    const json_t *data =
        sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: app, name: data}, "
                   "spec: {storageClassName: strict, volumeMode: Block, accessModes: "
                   "[ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}");

    allow_worker_pods();
    sim_await(is_bound(data));
    sim_set_content(data, "v1");
    take_snapshot();
    clone_larger_disk("of-pvc", OF_DATA, "csi");
    clone_larger_disk("of-snapshot", OF_SNAPSHOT, "csi");
    /* The source's size is certain only if its PV and a snapshot agree. */
    sim_patch(class, "{metadata: {annotations: {cdi.kubevirt.io/clone-strategy: csi-clone}}}");
    sim_settle();
    clone_larger_disk("without-snapshot", OF_DATA, "copy");
    sim_delete(data);
    sim_settle();
    clone_larger_disk("without-volume", OF_SNAPSHOT, "copy");
    await_only(4);
}

void zero_the_extra_space_with_a_worker_pod(void)
{
    zero_the_extra_space_of_a_larger_clone();
}

/* The scratch volume and the clone must be as large as the volume, and not just its files. */
void ignore_used_size_of_snapshot(void)
{
    create_source(false, STRICT ", snapshotSize: used");
    take_snapshot();
    expect_clone(clone_into("disk", OF_SNAPSHOT ", strategy: copy", "fast", "1100Mi"), 10,
                 "copy", 2, 0);
}
