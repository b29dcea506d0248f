// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/volumes.c - the controllers of PVCs and PVs. After Kubernetes 1.36,
 * pkg/controller/volume/{persistentvolume,pvcprotection,pvprotection}, and external-provisioner 6.3 with its library.
 */
#include <inttypes.h>
#include <string.h>

#include "base/num.h"
#include "runtime/storage/traits.h"
#include "sim/core/core.h"
#include "sim/neighbours/neighbours.h"

#define BY_CONTROLLER  "pv.kubernetes.io/bound-by-controller"
#define COMPLETED      "pv.kubernetes.io/bind-completed"
#define PROVISIONED_BY "pv.kubernetes.io/provisioned-by"
#define PROVISIONER    "volume.kubernetes.io/storage-provisioner"
#define SELECTED_NODE  "volume.kubernetes.io/selected-node"
#define DELETES_VOLUME "external-provisioner.volume.kubernetes.io/finalizer"
#define BEING_RESTORED "provisioner.storage.kubernetes.io/volumesnapshot-as-source-protection"
#define PRE_RESIZE     "volume.alpha.kubernetes.io/pre-resize-capacity"
#define STORAGE        "spec.resources.requests.storage"
#define CLASS          "spec.storageClassName"

const json_t *sim_create_filled_claim(const char *ns, const char *name, const char *content)
{
    const json_t *claim =
        sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: '%s', name: '%s'}, "
                   "spec: {storageClassName: fast, "
                   "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}",
                   ns, name);

    sim_await(sim_content(claim));
    sim_set_content(claim, content);
    sim_await(dc_json_text_is(sim_latest(claim), "status.phase", "Bound"));
    return sim_latest(claim);
}

/* --- Protection --- */

/* A finished pod counts until it is deleted. */
static bool is_used(const json_t *claim)
{
    sim_each (pod, DC_KUBE_POD, sim_namespace(claim))
        if (dc_json_str(pod, "spec.nodeName") &&
            dc_json_find(dc_json_at(pod, "spec.volumes"), "persistentVolumeClaim.claimName",
                         sim_name(claim)))
            return true;
    return false;
}

static void update_protection_finalizers(void)
{
    sim_each (claim, DC_KUBE_PVC, NULL)
        if (!dc_json_is_deleting(claim) || !is_used(claim))
            sim_set_finalizer(claim, "kubernetes.io/pvc-protection",
                              !dc_json_is_deleting(claim));
    sim_each (volume, DC_KUBE_PV, NULL)
        if (!dc_json_is_deleting(volume) || !dc_json_text_is(volume, "status.phase", "Bound"))
            sim_set_finalizer(volume, "kubernetes.io/pv-protection",
                              !dc_json_is_deleting(volume));
}

const struct sim_neighbour sim_protection = {.name = "protection",
                                             .act = update_protection_finalizers};

/* --- The binder --- */

static void set_phase(const json_t *object, const char *phase)
{
    if (!dc_json_text_is(object, "status.phase", phase))
        sim_patch_status(object, "{phase: %s}", phase);
}

static const json_t *get_class(const json_t *claim)
{
    return sim_get(DC_KUBE_STORAGECLASS, NULL, dc_json_str(claim, CLASS));
}

static bool binds_late(const json_t *claim)
{
    return dc_json_text_is(get_class(claim), "volumeBindingMode", "WaitForFirstConsumer");
}

static bool is_reserved_for(const json_t *volume, const json_t *claim)
{
    const char *uid = dc_json_str(volume, "spec.claimRef.uid");

    return dc_json_text_is(volume, "spec.claimRef.name", sim_name(claim)) &&
           dc_json_text_is(volume, "spec.claimRef.namespace", sim_namespace(claim)) &&
           (!uid || strcmp(uid, sim_uid(claim)) == 0);
}

static bool can_hold(const json_t *volume, const json_t *claim)
{
    json_t *mode;
    size_t i;

    json_array_foreach (dc_json_at(claim, "spec.accessModes"), i, mode)
        if (!sim_contains(dc_json_at(volume, "spec.accessModes"), json_string_value(mode)))
            return false;
    return !dc_json_is_deleting(volume) && sim_equal(volume, claim, "spec.volumeMode") &&
           dc_json_quantity(volume, "spec.capacity.storage") >=
               dc_json_quantity(claim, STORAGE);
}

static bool is_free_for(const json_t *volume, const json_t *claim)
{
    return !dc_json_at(volume, "spec.claimRef") && can_hold(volume, claim) &&
           dc_json_text_is(volume, CLASS, dc_json_text_or_empty(claim, CLASS));
}

/*
 * Returns a PV that is reserved for the PVC, or else the smallest Available one. Like
 * Kubernetes, this ignores dataSourceRef.
 */
static const json_t *find_volume(const json_t *claim)
{
    const json_t *best = NULL;

    sim_each (volume, DC_KUBE_PV, NULL) {
        if (is_reserved_for(volume, claim) && can_hold(volume, claim))
            return volume;
        if (is_free_for(volume, claim) && !binds_late(claim) &&
            dc_json_text_is(volume, "status.phase", "Available") &&
            sim_matches(dc_json_at(claim, "spec.selector"), volume) &&
            (!best || dc_json_quantity(volume, "spec.capacity.storage") <
                          dc_json_quantity(best, "spec.capacity.storage")))
            best = volume;
    }
    return best;
}

static const char *refer_to_claim(const json_t *claim)
{
    return sim_text(
        "{apiVersion: v1, kind: PersistentVolumeClaim, namespace: '%s', name: '%s', uid: '%s', "
        "resourceVersion: '%s'}",
        sim_namespace(claim), sim_name(claim), sim_uid(claim),
        dc_json_str(claim, "metadata.resourceVersion"));
}

/* Binding takes four writes. This performs the next one. */
static void bind_claim(const json_t *volume, const json_t *claim)
{
    if (!dc_json_text_is(volume, "spec.claimRef.uid", sim_uid(claim)))
        sim_patch(volume, "{metadata: {annotations: {%s}}, spec: {claimRef: %s}}",
                  is_reserved_for(volume, claim) ? "" : BY_CONTROLLER ": 'yes'",
                  refer_to_claim(claim));
    else if (!dc_json_text_is(volume, "status.phase", "Bound"))
        set_phase(volume, "Bound");
    else if (!dc_json_annotation(claim, COMPLETED))
        sim_patch(claim,
                  "{metadata: {annotations: {" COMPLETED
                  ": 'yes', %s}}, spec: {volumeName: '%s'}}",
                  dc_json_str(claim, "spec.volumeName") ? "" : BY_CONTROLLER ": 'yes'",
                  sim_name(volume));
    else if (!dc_json_text_is(claim, "status.phase", "Bound"))
        sim_patch_status(
            claim, "{phase: Bound, accessModes: %s, capacity: %s}",
            sim_dump(dc_json_at(volume, "spec.accessModes")),
            dc_json_annotation(volume, PRE_RESIZE)
                ? sim_text("{storage: '%s'}", dc_json_annotation(volume, PRE_RESIZE))
                : sim_dump(dc_json_at(volume, "spec.capacity")));
}

static void ask_provisioner(const json_t *claim)
{
    const char *provisioner = dc_json_str(get_class(claim), "provisioner");

    if (!dc_json_at(claim, CLASS) && sim_default_class())
        sim_patch(claim, "{spec: {storageClassName: '%s'}}", sim_name(sim_default_class()));
    else if (provisioner &&
             strncmp(provisioner, "kubernetes.io/", strlen("kubernetes.io/")) != 0 &&
             !dc_json_annotation(claim, PROVISIONER) &&
             (!binds_late(claim) || dc_json_annotation(claim, SELECTED_NODE)))
        sim_patch(claim,
                  "{metadata: {annotations: {" PROVISIONER ": %s, "
                  "volume.beta.kubernetes.io/storage-provisioner: %s}}}",
                  provisioner, provisioner);
}

static void sync_claim(const json_t *claim)
{
    const char *name = dc_json_str(claim, "spec.volumeName");
    const json_t *volume = name ? sim_get(DC_KUBE_PV, NULL, name) : find_volume(claim);

    if (dc_json_annotation(claim, COMPLETED)) {
        if (name && volume &&
            (!dc_json_at(volume, "spec.claimRef") ||
             dc_json_text_is(volume, "spec.claimRef.uid", sim_uid(claim))))
            bind_claim(volume, claim);
        else if (!dc_json_text_is(claim, "status.phase", "Lost"))
            sim_patch_status(claim, "{phase: Lost, accessModes: null, capacity: null}");
    } else if (volume && (is_reserved_for(volume, claim) || is_free_for(volume, claim))) {
        bind_claim(volume, claim);
    } else if (!name) {
        ask_provisioner(claim);
    }
}

static bool is_deleted_on_release(const json_t *volume)
{
    return dc_json_annotation(volume, PROVISIONED_BY) &&
           dc_json_text_is(volume, "spec.persistentVolumeReclaimPolicy", "Delete");
}

static void sync_volume(const json_t *volume)
{
    const json_t *ref = dc_json_at(volume, "spec.claimRef");
    const json_t *claim =
        sim_get(DC_KUBE_PVC, dc_json_str(ref, "namespace"), dc_json_str(ref, "name"));

    if (!dc_json_str(ref, "uid"))
        set_phase(volume, "Available");
    else if (!claim || !is_reserved_for(volume, claim))
        set_phase(volume, "Released");
    else if (dc_json_text_is(claim, "spec.volumeName", sim_name(volume)))
        set_phase(volume, "Bound");
    else if (!dc_json_str(claim, "spec.volumeName"))
        return;
    else if (is_deleted_on_release(volume)) /* Its PVC is bound to another PV. */
        set_phase(volume, "Released");
    else if (dc_json_annotation(volume, BY_CONTROLLER))
        sim_patch(volume, "{metadata: {annotations: {" BY_CONTROLLER
                          ": null}}, spec: {claimRef: null}}");
    else
        sim_patch(volume, "{spec: {claimRef: {uid: null}}}");
}

static void bind_all(void)
{
    sim_each (claim, DC_KUBE_PVC, NULL)
        sync_claim(claim);
    sim_each (volume, DC_KUBE_PV, NULL)
        sync_volume(volume);
}

const struct sim_neighbour sim_binder = {.name = "binder", .act = bind_all};

/* --- The provisioner --- */

static struct {
    uint64_t create_ms, delete_ms;
    json_t *busy; /* the names of the PVs that are being created or deleted */
} operations;

void sim_delay_provisioner(uint64_t create_ms, uint64_t delete_ms)
{
    operations.create_ms = create_ms;
    operations.delete_ms = delete_ms;
}

static bool is_busy(const char *volume_name)
{
    return json_object_get(operations.busy, volume_name) != NULL;
}

static void start_operation(uint64_t ms, void (*finish)(void *volume), const json_t *volume)
{
    json_object_set(operations.busy, sim_name(volume), json_true());
    if (ms > 0)
        sim_after(ms, finish, (void *)(uintptr_t)volume);
    else
        finish((void *)(uintptr_t)volume);
}

static void finish_creation(void *volume)
{
    json_object_del(operations.busy, sim_name(volume));
    if (!sim_get(DC_KUBE_PV, NULL, sim_name(volume)))
        sim_create_json(volume);
}

static void finish_deletion(void *volume)
{
    json_object_del(operations.busy, sim_name(volume));
    if (sim_content(volume))
        sim_set_content_at(sim_get_handle(volume), NULL);
    if (!dc_json_is_deleting(sim_latest(volume)))
        sim_delete(volume);
    sim_set_finalizer(volume, DELETES_VOLUME, false);
}

static const char *read_snapshot(const json_t *claim, const json_t *snapshot)
{
    const json_t *content =
        sim_get(DC_KUBE_SNAPSHOTCONTENT, NULL,
                dc_json_str(snapshot, "status.boundVolumeSnapshotContentName"));

    if (!content || dc_json_is_deleting(snapshot) ||
        !dc_json_bool(snapshot, "status.readyToUse") ||
        !dc_json_text_is(content, "spec.volumeSnapshotRef.uid", sim_uid(snapshot)) ||
        !dc_json_text_is(content, "spec.driver", dc_json_annotation(claim, PROVISIONER)) ||
        dc_json_quantity(claim, STORAGE) < dc_json_quantity(snapshot, "status.restoreSize"))
        return NULL;
    if (dc_json_str(content, "spec.sourceVolumeMode") &&
        !dc_json_text_is(content, "spec.sourceVolumeMode",
                         dc_json_str(claim, "spec.volumeMode")) &&
        !dc_json_annotation(content, "snapshot.storage.kubernetes.io/allow-volume-mode-change"))
        return NULL;
    return sim_content(content);
}

static const char *read_claim(const json_t *claim, const json_t *source)
{
    const json_t *volume = sim_get(DC_KUBE_PV, NULL, dc_json_str(source, "spec.volumeName"));

    if (!dc_json_text_is(source, "status.phase", "Bound") || dc_json_is_deleting(source) ||
        !dc_json_text_is(volume, "spec.csi.driver", dc_json_annotation(claim, PROVISIONER)) ||
        !sim_equal(claim, source, "spec.volumeMode") ||
        dc_json_quantity(claim, STORAGE) < dc_json_quantity(source, STORAGE))
        return NULL;
    return sim_content(volume);
}

/*
 * Returns the content of the new volume, or NULL if it cannot be created or a populator handles
 * the PVC.
 */
static const char *read_source(const json_t *claim)
{
    const json_t *ref = dc_json_at(claim, "spec.dataSourceRef");
    const char *ns = sim_namespace(claim), *name = dc_json_str(ref, "name");

    if (dc_json_text_is(ref, "kind", "VolumeSnapshot"))
        return read_snapshot(claim, sim_get(DC_KUBE_SNAPSHOT, ns, name));
    if (dc_json_text_is(ref, "kind", "PersistentVolumeClaim"))
        return read_claim(claim, sim_get(DC_KUBE_PVC, ns, name));
    return ref ? NULL : "";
}

/* Rounds the requested size as the driver does. */
static const char *round_size(const json_t *claim)
{
    uint64_t step = dc_json_quantity(get_class(claim), "parameters.sizeStep");

    if (step == 0)
        return dc_json_str(claim, STORAGE);
    return sim_text("%" PRIu64, (dc_json_quantity(claim, STORAGE) + step - 1) / step * step);
}

static uint64_t round_bytes(const json_t *claim)
{
    uint64_t bytes;

    assert_true(dc_parse_quantity(round_size(claim), &bytes));
    return bytes;
}

/*
 * When the provisioner next removes its finalizer from snapshots that no PVC waits for, or 0
 * for never; see snapshot_finalizer_controller.go.
 */
static uint64_t sweep_ms;

static void plan_sweep(void)
{
    sweep_ms = sim_now() + 5 * SIM_MINUTE;
    sim_wake(&sim_provisioner, 5 * SIM_MINUTE);
}

static void sweep_snapshots(void)
{
    if (sweep_ms == 0 || sim_now() < sweep_ms)
        return;
    sweep_ms = 0;
    sim_each (snapshot, DC_KUBE_SNAPSHOT, NULL) {
        if (sim_is_being_restored(snapshot))
            plan_sweep();
        else
            sim_set_finalizer(snapshot, BEING_RESTORED, false);
    }
}

/* The PVC or VolumeSnapshot to copy, or NULL. */
static const json_t *find_source(const json_t *claim)
{
    const json_t *ref = dc_json_at(claim, "spec.dataSourceRef");
    int kind = dc_json_text_is(ref, "kind", "VolumeSnapshot") ? DC_KUBE_SNAPSHOT : DC_KUBE_PVC;

    return sim_get(kind, sim_namespace(claim), dc_json_str(ref, "name"));
}

/*
 * Refuses with INVALID_ARGUMENT. The provisioner does not retry that for minutes, so there is
 * only one Event.
 */
static bool refuse_source(const json_t *claim)
{
    const json_t *object = find_source(claim), *class = get_class(claim);
    const json_t *source = object ? sim_traits_at(sim_get_handle(object)) : NULL;
    const char *problem = NULL;

    if (source && strcmp(dc_json_text_or_empty(source, "pool"),
                         dc_json_text_or_empty(class, "parameters.pool")) != 0)
        problem = "the source is in another pool";
    else if (source && dc_json_text_is(class, "parameters.restoreSize", "exact") &&
             round_bytes(claim) != (uint64_t)dc_json_int(source, "bytes"))
        problem = "the source has another size";
    else if (dc_json_text_is(source, "clones", "false") && sim_kind(object) == DC_KUBE_PVC)
        problem = "the driver cannot clone";
    else if (dc_json_text_is(source, "restores", "refused"))
        problem = "the driver cannot restore";
    if (!problem || sim_get(DC_KUBE_EVENT, sim_namespace(claim), sim_uid(claim)))
        return problem;
    sim_create("{kind: Event, metadata: {namespace: '%s', name: '%s'}, type: Warning, "
               "reason: ProvisioningFailed, count: 1, message: %s, involvedObject: %s}",
               sim_namespace(claim), sim_uid(claim), problem, refer_to_claim(claim));
    if (sim_kind(object) == DC_KUBE_SNAPSHOT) {
        sim_set_finalizer(object, BEING_RESTORED, true);
        plan_sweep();
    }
    return true;
}

static const char *find_zone(const json_t *class)
{
    const json_t *term = json_array_get(json_object_get(class, "allowedTopologies"), 0);
    const json_t *zones =
        dc_json_find(json_object_get(term, "matchLabelExpressions"), "key", SIM_ZONE);

    return json_string_value(json_array_get(json_object_get(zones, "values"), 0));
}

/* topology.go, GenerateAccessibilityRequirements. */
static bool is_outside_zone(const json_t *class, const char *node)
{
    const char *zone = dc_json_label(sim_get(DC_KUBE_NODE, NULL, node), SIM_ZONE);

    return zone && find_zone(class) && strcmp(zone, find_zone(class)) != 0;
}

static void set_affinity(json_t *volume, const char *key, const char *value)
{
    sim_put(
        volume, "spec.nodeAffinity.required.nodeSelectorTerms",
        json_incref(sim_yaml("[{matchExpressions: [{key: %s, operator: In, values: ['%s']}]}]",
                             key, value)));
}

static void provision(const json_t *claim)
{
    const char *driver = dc_json_annotation(claim, PROVISIONER);
    const char *node = dc_json_annotation(claim, SELECTED_NODE);
    const json_t *class = get_class(claim);

    if (!driver || !class || strcmp(driver, DC_FRONT_PROVISIONER) == 0 ||
        dc_json_str(claim, "spec.volumeName") || dc_json_is_deleting(claim) ||
        dc_json_at(claim, "spec.selector") || (binds_late(claim) && !node) ||
        is_outside_zone(class, node))
        return;
    const char *name = sim_text("pvc-%s", sim_uid(claim)), *content = read_source(claim);
    if (!content || sim_get(DC_KUBE_PV, NULL, name) || is_busy(name) || refuse_source(claim))
        return;
    json_t *volume = sim_yaml(
        "{kind: PersistentVolume, metadata: {name: %s, annotations: {" PROVISIONED_BY
        ": %s}}, spec: {"
        "csi: {driver: %s, volumeHandle: volume-%s}, claimRef: %s, storageClassName: '%s', "
        "volumeMode: %s, "
        "accessModes: %s, capacity: {storage: '%s'}, persistentVolumeReclaimPolicy: %s}}",
        name, driver, driver, sim_uid(claim), refer_to_claim(claim), sim_name(class),
        dc_json_str(claim, "spec.volumeMode"), sim_dump(dc_json_at(claim, "spec.accessModes")),
        round_size(claim), dc_json_str(class, "reclaimPolicy"));
    /* What a driver learns from --extra-create-metadata. */
    sim_put(volume, "spec.csi.volumeAttributes.namespace", json_string(sim_namespace(claim)));
    if (!node)
        node = dc_json_str(class, "parameters.defaultNode");
    if (find_zone(class))
        set_affinity(volume, SIM_ZONE, find_zone(class));
    else if (node)
        set_affinity(volume, "kubernetes.io/hostname", node);
    if (is_deleted_on_release(volume))
        sim_put(volume, "metadata.finalizers", json_pack("[s]", DELETES_VOLUME));
    sim_create_storage(volume, claim, class, sim_get_handle(find_source(claim)));
    json_t *traits = sim_keep(json_pack(
        "{sI}", "sourceBytes",
        (json_int_t)dc_json_int(sim_traits_at(sim_get_handle(find_source(claim))), "bytes")));

    (void)json_object_update(traits, json_object_get(class, "parameters"));
    sim_set_traits_at(sim_get_handle(volume), traits, round_bytes(claim));
    start_operation(operations.create_ms, finish_creation, volume);
}

static bool is_attached(const json_t *volume)
{
    sim_each (attachment, DC_KUBE_VOLUMEATTACHMENT, NULL)
        if (dc_json_text_is(attachment, "spec.source.persistentVolumeName", sim_name(volume)))
            return true;
    return false;
}

static void reclaim(const json_t *volume)
{
    if (!is_deleted_on_release(volume)) {
        sim_set_finalizer(volume, DELETES_VOLUME, false);
    } else if (dc_json_text_is(volume, "status.phase", "Released") && !is_attached(volume)) {
        if (!is_busy(sim_name(volume)))
            start_operation(operations.delete_ms, finish_deletion, volume);
    } else if (dc_json_text_is(volume, "status.phase", "Bound") &&
               !dc_json_is_deleting(volume)) {
        sim_set_finalizer(volume, DELETES_VOLUME, true);
    }
}

static void provision_all(void)
{
    sim_each (claim, DC_KUBE_PVC, NULL)
        provision(claim);
    sim_each (volume, DC_KUBE_PV, NULL)
        reclaim(volume);
    sweep_snapshots();
}

static void install_driver(void)
{
    sweep_ms = 0;
    operations.busy = sim_keep(json_object());
    sim_delay_provisioner(0, 0);
    sim_create("{kind: CSIDriver, metadata: {name: " SIM_DRIVER ", " SIM_DRIVER_TRAITS
               "}, spec: {attachRequired: false}}\n---\n"
               "{kind: StorageClass, provisioner: " SIM_DRIVER ", metadata: {name: fast, "
               "annotations: {storageclass.kubernetes.io/is-default-class: "
               "'true', " DC_ANNOTATION_EXACT_RESTORES ": 'true', " SIM_SNAPSHOTS_OUTLIVE
               ": 'true'}}}\n---\n"
               "{kind: StorageClass, provisioner: " SIM_DRIVER ", metadata: {name: late}, "
               "volumeBindingMode: WaitForFirstConsumer}");
}

/* Mayastor 2.7: process_object in pvwatcher.rs. vSphere: csiPVDeleted. */
static void watch_pv_deletions(const struct sim_change *change)
{
    if (change->kind != DC_KUBE_PV || change->after ||
        !dc_json_text_is(change->before, "spec.persistentVolumeReclaimPolicy", "Retain"))
        return;
    const char *handle = dc_json_str(change->before, "spec.csi.volumeHandle");

    if (dc_json_text_is(sim_traits_at(handle), "watchesPVs", "true"))
        sim_set_content_at(handle, NULL);
}

const struct sim_neighbour sim_provisioner = {.name = "provisioner",
                                              .act = provision_all,
                                              .changed = watch_pv_deletions,
                                              .begin = install_driver};

/* --- The resizer: external-resizer 2.1, pkg/controller/expand_and_recover.go --- */

static void resize_all(void)
{
    sim_each (claim, DC_KUBE_PVC, NULL) {
        const json_t *volume = sim_get(DC_KUBE_PV, NULL, dc_json_str(claim, "spec.volumeName"));

        if (!dc_json_text_is(claim, "status.phase", "Bound") ||
            !dc_json_text_is(volume, "spec.claimRef.uid", sim_uid(claim)) ||
            dc_json_quantity(claim, STORAGE) <=
                dc_json_quantity(claim, "status.capacity.storage"))
            continue;
        if (dc_json_quantity(volume, "spec.capacity.storage") <
            dc_json_quantity(claim, STORAGE))
            sim_patch(volume, "{spec: {capacity: {storage: '%s'}}}", round_size(claim));
        else if (!dc_json_at(claim, "status.allocatedResourceStatuses"))
            sim_patch_status(claim,
                             "{allocatedResourceStatuses: {storage: NodeResizePending}}");
    }
}

const struct sim_neighbour sim_resizer = {.name = "resizer", .act = resize_all};
