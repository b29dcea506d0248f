// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/virt_controller.c - the disks and run states of KubeVirt's VM controller. Comments
 * refer to KubeVirt 1.9: vm.go is in pkg/virt-controller/watch/vm, and dv.go and pvc.go are in
 * pkg/storage/types.
 */
#include <string.h>

#include <openssl/evp.h>

#include "sim/neighbours/kubevirt.h"

#define ACCOUNT   "kubevirt-controller"
#define USER      "system:serviceaccount:kubevirt:" ACCOUNT
#define FINALIZER "kubevirt.io/virtualMachineControllerFinalize"

/*
 * Installs the required part of its role
 * (pkg/virt-operator/resource/generate/rbac/controller.go).
 */
static void install_role(void)
{
    sim_create("{kind: ClusterRole, metadata: {name: " ACCOUNT "}, rules: ["
               "{apiGroups: [cdi.kubevirt.io, kubevirt.io], resources: ['*'], verbs: ['*']}, "
               "{apiGroups: [''], resources: [pods], verbs: [create]}]}");
    sim_create("{kind: ClusterRoleBinding, metadata: {name: " ACCOUNT "}, roleRef: {apiGroup: "
               "rbac.authorization.k8s.io, kind: ClusterRole, name: " ACCOUNT "}, subjects: "
               "[{kind: ServiceAccount, namespace: kubevirt, name: " ACCOUNT "}]}");
}

/* KubeVirt's instance types and preferences, by "NAMESPACE/NAME". The value is a UID. */
static json_t *types;

static void begin_run(void)
{
    types = sim_keep(json_object());
    install_role();
}

static const char *make_owner(const json_t *owner)
{
    return sim_text("[{apiVersion: kubevirt.io/v1, kind: %s, name: %s, uid: %s, controller: "
                    "true, blockOwnerDeletion: true}]",
                    dc_json_str(owner, "kind"), sim_name(owner), sim_uid(owner));
}

/*
 * Admission policies apply. A rejected request, for example while the CRD is being deleted, is
 * retried after the next change.
 */
static void try_create(int kind, const json_t *object)
{
    (void)sim_send(&(struct sim_request){.user = USER,
                                         .verb = DC_KUBE_CREATE,
                                         .kind = kind,
                                         .ns = sim_namespace(object),
                                         .body = object});
}

/* --- DataVolumes --- */

/* Returns the PVC or snapshot in a DataVolume's source, or NULL if it is not a clone. */
static json_t *find_cloned(const json_t *source)
{
    json_t *claim = json_object_get(source, "pvc");

    return claim ? claim : json_object_get(source, "snapshot");
}

/*
 * KubeVirt resolves the DataSource itself, even if it is not ready, and uses the status of one
 * that references another. So a VM's DataVolume never has a sourceRef, or a source without a
 * namespace (dv.go, GetResolvedCloneSource). Returns false if it cannot be resolved.
 */
static bool resolve_source(json_t *dv)
{
    const char *name = dc_json_str(dv, "spec.sourceRef.name"),
               *ns = dc_json_str(dv, "spec.sourceRef.namespace");

    if (!ns)
        ns = sim_namespace(dv);
    if (name) {
        const json_t *named = sim_get(DC_KUBE_DATASOURCE, ns, name);
        const json_t *source =
            dc_json_at(named, dc_json_at(named, "spec.source.dataSource") ? "status.source"
                                                                          : "spec.source");

        if (!find_cloned(source))
            return false;
        sim_put(dv, "spec.source", json_deep_copy(source));
        sim_put(dv, "spec.sourceRef", NULL);
    }

    json_t *cloned = find_cloned(dc_json_at(dv, "spec.source"));
    if (cloned && !dc_json_text_or_empty(cloned, "namespace")[0])
        sim_put(cloned, "namespace", json_string(ns));
    return true;
}

static bool may_create(const json_t *machine, const json_t *cloned, const char *what)
{
    const char *account = dc_json_str(machine, "spec.template.spec.serviceAccountName"),
               *ns = sim_namespace(machine);
    const json_t *review =
        sim_yaml("{apiVersion: authorization.k8s.io/v1, kind: SubjectAccessReview, spec: "
                 "{user: 'system:serviceaccount:%s:%s', "
                 "groups: ['system:serviceaccounts', 'system:serviceaccounts:%s', "
                 "'system:authenticated'], "
                 "resourceAttributes: {verb: create, namespace: %s, name: %s, %s}}}",
                 ns, account ? account : "default", ns, dc_json_str(cloned, "namespace"),
                 dc_json_str(cloned, "name"), what);
    const struct sim_reply reply = sim_send(&(struct sim_request){
        .verb = DC_KUBE_CREATE, .kind = DC_KUBE_SUBJECTACCESSREVIEW, .body = review});

    return dc_json_bool(reply.body, "status.allowed");
}

/*
 * Checks the VM's ServiceAccount, even if the PVC exists (vm.go, authorizeDataVolume). The
 * permissions are those of CDI 1.66 (pkg/apis/core/v1beta1/authorize.go, AuthorizeSA, and
 * authorize_utils.go).
 */
static bool may_clone(const json_t *machine, const json_t *dv)
{
    const json_t *cloned = find_cloned(dc_json_at(dv, "spec.source"));

    if (!cloned || dc_json_text_is(cloned, "namespace", sim_namespace(machine)) ||
        dc_json_annotation(dv, "cdi.kubevirt.io/storage.prePopulated"))
        return true;
    if (!sim_get(DC_KUBE_NAMESPACE, NULL, dc_json_str(cloned, "namespace")))
        return false;
    return may_create(machine, cloned,
                      "group: cdi.kubevirt.io, resource: datavolumes, subresource: source") ||
           (may_create(machine, cloned, "resource: pods") &&
            (dc_json_at(dv, "spec.source.pvc") ||
             may_create(machine, cloned, "resource: pvcs")));
}

/* dv.go, GenerateDataVolumeFromTemplate. */
static void create_datavolume(const json_t *machine, const json_t *template)
{
    json_t *dv = sim_keep(json_deep_copy(template));
    json_t *priority = dc_json_at(machine, "spec.template.spec.priorityClassName");

    assert_int_equal(
        json_object_update_recursive(
            dv, sim_yaml("{apiVersion: cdi.kubevirt.io/v1beta1, kind: DataVolume, metadata: "
                         "{namespace: %s, ownerReferences: %s, "
                         "labels: {kubevirt.io/created-by: %s}, annotations: "
                         "{cdi.kubevirt.io/allowClaimAdoption: 'true'}}}",
                         sim_namespace(machine), make_owner(machine), sim_uid(machine))),
        0);
    if (priority && !dc_json_at(dv, "spec.priorityClassName"))
        sim_put(dv, "spec.priorityClassName", json_incref(priority));
    if (resolve_source(dv) && may_clone(machine, dv))
        try_create(DC_KUBE_DATAVOLUME, dv);
}

/* Whether a launcher pod may use the DataVolume (pvc.go, VolumeReadyToAttachToNode). */
static bool is_usable(const json_t *dv)
{
    return dc_json_text_is(dv, "status.phase", "Succeeded") ||
           dc_json_text_is(dv, "status.phase", "PendingPopulation");
}

static bool awaits_consumer(const json_t *dv)
{
    return dc_json_text_is(dv, "status.phase", "WaitForFirstConsumer");
}

/*
 * Returns whether the VM may start (vm.go, handleDataVolumes). Adopts DataVolumes without an
 * owner (ClaimMatchedDataVolumes).
 */
static bool sync_datavolumes(const json_t *machine)
{
    const json_t *template;
    bool ready = true;
    size_t i;

    json_array_foreach (dc_json_at(machine, "spec.dataVolumeTemplates"), i, template) {
        const json_t *dv =
            sim_get(DC_KUBE_DATAVOLUME, sim_namespace(machine), sim_name(template));

        if (!dv)
            create_datavolume(machine, template);
        else if (!dc_json_at(dv, "metadata.ownerReferences") && !dc_json_is_deleting(dv))
            sim_patch(dv, "{metadata: {ownerReferences: %s}}", make_owner(machine));
        ready = ready && (is_usable(dv) || awaits_consumer(dv));
    }
    return ready;
}

/* --- TPM and UEFI state: pkg/storage/backend-storage --- */

/* backend-storage.go, IsBackendStorageNeeded. The VMI gets the tracking state from its VM. */
static bool needs_state(const json_t *vm, const json_t *instance)
{
    return dc_json_text_is(vm, "status.changedBlockTracking.state", "Initializing") ||
           dc_json_text_is(vm, "status.changedBlockTracking.state", "Enabled") ||
           dc_json_bool(instance, "spec.domain.devices.tpm.persistent") ||
           dc_json_bool(instance, "spec.domain.firmware.bootloader.efi.persistent");
}

static const json_t *find_state(const json_t *vm)
{
    const json_t *legacy =
        sim_get(DC_KUBE_PVC, sim_namespace(vm), sim_text(SIM_STATE_LABEL "-%s", sim_name(vm)));

    sim_each (claim, DC_KUBE_PVC, sim_namespace(vm))
        if (dc_json_text_is(claim, "metadata.labels." SIM_STATE_LABEL, sim_name(vm)) &&
            !dc_json_is_deleting(claim))
            return claim;
    return dc_json_is_deleting(legacy) ? NULL : legacy;
}

const json_t *sim_create_state_claim(const json_t *vm, const char *label)
{
    return sim_create(
        "{kind: PersistentVolumeClaim, metadata: {namespace: %s, generateName: " SIM_STATE_LABEL
        "-%s-, labels: {%s}, ownerReferences: %s}, "
        "spec: {storageClassName: fast, accessModes: [ReadWriteOnce], resources: {requests: "
        "{storage: 10Mi}}}}",
        sim_namespace(vm), sim_name(vm), label, make_owner(vm));
}

static const json_t *provide_state(const json_t *vm)
{
    const char *label = sim_text(SIM_STATE_LABEL ": %s", sim_name(vm));
    const json_t *state = find_state(vm);

    if (!state)
        return sim_create_state_claim(vm, label);
    return dc_json_label(state, SIM_STATE_LABEL)
               ? state
               : sim_patch(state, "{metadata: {labels: {%s}}}", label);
}

static const char *get_claim_name(const json_t *volume)
{
    const char *name = dc_json_str(volume, "dataVolume.name");
    const json_t *overlay = json_object_get(volume, "ephemeral");

    return name ? name
                : dc_json_str(overlay ? overlay : volume, "persistentVolumeClaim.claimName");
}

const json_t *sim_get_vm_claim(const json_t *vm, const char *volume)
{
    const json_t *volumes = dc_json_at(sim_latest(vm), "spec.template.spec.volumes");

    if (strcmp(volume, SIM_STATE_VOLUME) == 0)
        return find_state(vm);
    return sim_get(DC_KUBE_PVC, sim_namespace(vm),
                   get_claim_name(dc_json_find(volumes, "name", volume)));
}

/* --- Instance types and preferences: pkg/instancetype/revision/store.go --- */

void sim_create_instancetype(const char *ns, const char *name)
{
    (void)json_object_set_new(types, sim_text("%s/%s", ns ? ns : "", name),
                              json_sprintf("type%zu", json_object_size(types)));
    sim_wake(&sim_virt_controller, 1);
}

/* Returns the name of the new revision, or NULL if the type does not exist. */
static const char *store_revision(const json_t *vm, const json_t *wanted, const char *kind)
{
    const char *type = dc_json_str(wanted, "name");
    const char *uid = json_string_value(json_object_get(
        types, sim_text("%s/%s", strstr(kind, "Cluster") ? "" : sim_namespace(vm), type)));

    if (!uid)
        return NULL;
    const char *name = sim_text("%s-%s-v1beta1-%s-1", sim_name(vm), type, uid);

    if (!sim_get(DC_KUBE_REVISION, sim_namespace(vm), name))
        sim_create(
            "{kind: ControllerRevision, metadata: {namespace: %s, name: %s, "
            "ownerReferences: %s, labels: {instancetype.kubevirt.io/object-name: %s, "
            "instancetype.kubevirt.io/object-kind: %s}}, revision: 0, data: {apiVersion: "
            "instancetype.kubevirt.io/v1beta1, kind: %s, metadata: {name: %s, uid: %s}}}",
            sim_namespace(vm), name, make_owner(vm), type, kind, kind, type, uid);
    return name;
}

/*
 * The status keeps its revision until the matcher's name or kind changes, or the spec pins
 * another (syncStatusWithMatcher). Returns false while the type or the revision is missing.
 */
static bool sync_revision(const json_t *vm, const char *matcher, const char *default_kind)
{
    const json_t *wanted = json_object_get(json_object_get(vm, "spec"), matcher);
    const json_t *known = dc_json_at(vm, sim_text("status.%sRef", matcher));
    const char *kind = dc_json_str(wanted, "kind") ? dc_json_str(wanted, "kind") : default_kind;
    const char *name = dc_json_str(wanted, "revisionName");
    const bool is_same =
        sim_equal(wanted, known, "name") && dc_json_text_is(known, "kind", kind);

    if (!wanted)
        return true;
    if (!name)
        name = is_same ? dc_json_str(known, "controllerRevisionRef.name")
                       : store_revision(vm, wanted, kind);
    if (!name)
        return false;
    if (!is_same || !dc_json_text_is(known, "controllerRevisionRef.name", name))
        sim_patch_status(vm, "{%sRef: {name: %s, kind: %s, controllerRevisionRef: {name: %s}}}",
                         matcher, dc_json_str(wanted, "name"), kind, name);
    return sim_get(DC_KUBE_REVISION, sim_namespace(vm), name) != NULL;
}

/* --- The firmware UUID: firmware.go, beside vm.go --- */

#define FIRMWARE_UUID "spec.template.spec.domain.firmware.uuid"

/* Without one in the spec, it is a version 5 UUID of the name (CalculateLegacyUUID). */
const char *sim_get_vm_uuid(const json_t *vm)
{
    const char *own = dc_json_str(sim_latest(vm), FIRMWARE_UUID), *text = "";
    const char *input = sim_text(
        "\x6a\x1a\x24\xa1\x40\x61\x46\x07\x8b\xf4\xa3\x96\x3d\x0c\x58\x95%s", sim_name(vm));
    unsigned char sum[EVP_MAX_MD_SIZE];

    if (own)
        return own;
    assert_true(EVP_Digest(input, strlen(input), sum, NULL, EVP_sha1(), NULL));
    sum[6] = (sum[6] & 0x0f) | 0x50;
    sum[8] = (sum[8] & 0x3f) | 0x80;
    for (size_t i = 0; i < 16; i++)
        text = sim_text("%s%s%02x", text, i >= 4 && i <= 10 && i % 2 == 0 ? "-" : "", sum[i]);
    return text;
}

/* Admission policies apply, so this waits for the end of a snapshot. */
static void try_patch(const json_t *vm, const json_t *patch)
{
    (void)sim_send(&(struct sim_request){.user = USER,
                                         .verb = DC_KUBE_MERGE_PATCH,
                                         .kind = DC_KUBE_VIRTUALMACHINE,
                                         .ns = sim_namespace(vm),
                                         .name = sim_name(vm),
                                         .body = patch});
}

static void sync_firmware(const json_t *vm)
{
    if (!dc_json_str(vm, FIRMWARE_UUID))
        try_patch(vm, sim_yaml("{spec: {template: {spec: {domain: {firmware: {uuid: '%s'}}}}}}",
                               sim_get_vm_uuid(vm)));
}

/* --- Instances --- */

#define TEMPORARY_POD "kubevirt.io/ephemeral-provisioning"

/*
 * Whether the PVC exists, and any DataVolume that owns it is usable (pvc.go,
 * VolumeReadyToAttachToNode).
 */
static bool can_attach(const char *ns, const char *name)
{
    const json_t *claim = sim_get(DC_KUBE_PVC, ns, name), *owner;
    size_t i;

    json_array_foreach (dc_json_at(claim, "metadata.ownerReferences"), i, owner)
        if (dc_json_bool(owner, "controller") && dc_json_text_is(owner, "kind", "DataVolume"))
            return is_usable(sim_get(DC_KUBE_DATAVOLUME, ns, dc_json_str(owner, "name")));
    return claim != NULL;
}

static bool has_finished(const json_t *object)
{
    return dc_json_text_is(object, "status.phase", "Succeeded") ||
           dc_json_text_is(object, "status.phase", "Failed");
}

const json_t *sim_find_launcher(const json_t *vm)
{
    const json_t *instance = sim_get(DC_KUBE_MACHINEINSTANCE, sim_namespace(vm), sim_name(vm)),
                 *oldest = NULL;

    sim_each (pod, DC_KUBE_POD, sim_namespace(vm))
        if (instance && sim_is_owned_by(pod, instance) && !has_finished(pod) &&
            !dc_json_annotation(pod, TEMPORARY_POD) &&
            (!oldest || dc_json_compare_creation(pod, oldest) < 0))
            oldest = pod;
    return oldest;
}

static bool is_hotplugged(const json_t *volume)
{
    return dc_json_bool(volume, "dataVolume.hotpluggable") ||
           dc_json_bool(volume, "persistentVolumeClaim.hotpluggable");
}

static void add_pod_volume(json_t *volumes, const char *name, const char *claim)
{
    (void)json_array_append(
        volumes, sim_yaml("{name: %s, persistentVolumeClaim: {claimName: %s}}", name, claim));
}

/* Returns the pod volumes for the hotplugged disks or for the others; NULL if one is not ready. */
static json_t *list_pod_volumes(const json_t *instance, bool hotplugged)
{
    json_t *volumes = sim_keep(json_array());
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(instance, "spec.volumes"), i, volume) {
        const char *claim = get_claim_name(volume);

        if (!claim || hotplugged != is_hotplugged(volume))
            continue;
        if (!can_attach(sim_namespace(instance), claim))
            return NULL;
        add_pod_volume(volumes, dc_json_str(volume, "name"), claim);
    }
    return volumes;
}

/* pkg/virt-controller/services/template.go. */
void sim_create_launcher(const json_t *instance, const char *name, const json_t *state)
{
    json_t *volumes = list_pod_volumes(instance, false);

    if (!volumes)
        return;
    if (state)
        add_pod_volume(volumes, SIM_STATE_VOLUME, sim_name(state));
    try_create(DC_KUBE_POD,
               sim_yaml("{apiVersion: v1, kind: Pod, metadata: {namespace: %s, name: %s, "
                        "ownerReferences: %s, annotations: {kubevirt.io/domain: %s}, "
                        "labels: {kubevirt.io: virt-launcher}}, spec: {containers: [{name: "
                        "compute, image: virt-launcher}], volumes: %s}}",
                        sim_namespace(instance), name, make_owner(instance), sim_name(instance),
                        sim_dump(volumes)));
}

/* The launcher owns a second pod for these (pkg/virt-controller/watch/vmi/volume-hotplug.go). */
static void attach_hotplugged_disks(const json_t *instance, const json_t *launcher)
{
    const json_t *volumes = list_pod_volumes(instance, true);
    const char *name = sim_text("hp-volume-%s", sim_uid(launcher));

    if (json_array_size(volumes) > 0 && !sim_get(DC_KUBE_POD, sim_namespace(instance), name))
        try_create(DC_KUBE_POD,
                   sim_yaml("{apiVersion: v1, kind: Pod, metadata: {namespace: %s, name: %s, "
                            "ownerReferences: [%s], labels: {kubevirt.io: hotplug-disk}}, "
                            "spec: {nodeName: %s, containers: [{name: hotplug-disk, image: "
                            "virt-launcher}], volumes: %s}}",
                            sim_namespace(instance), name, sim_owner_reference(launcher),
                            dc_json_str(launcher, "spec.nodeName"), sim_dump(volumes)));
}

/*
 * A pod without a guest is the first consumer of the DataVolumes that wait for one
 * (pkg/virt-controller/watch/vmi/lifecycle.go, sync).
 */
static void sync_temporary_pod(const json_t *instance)
{
    const char *ns = sim_namespace(instance),
               *name = sim_text("virt-launcher-%s-tmp", sim_name(instance));
    const json_t *pod = sim_get(DC_KUBE_POD, ns, name), *volume;
    json_t *volumes = sim_keep(json_array());
    size_t i;

    json_array_foreach (dc_json_at(instance, "spec.volumes"), i, volume) {
        const char *claim = get_claim_name(volume);

        if (claim && awaits_consumer(sim_get(DC_KUBE_DATAVOLUME, ns, claim)))
            add_pod_volume(volumes, dc_json_str(volume, "name"), claim);
    }
    if (json_array_size(volumes) > 0 && !pod)
        try_create(
            DC_KUBE_POD,
            sim_yaml("{apiVersion: v1, kind: Pod, metadata: {namespace: %s, name: %s, "
                     "ownerReferences: %s, annotations: {kubevirt.io/domain: %s, " TEMPORARY_POD
                     ": 'true'}}, spec: {containers: [{name: compute, image: "
                     "virt-launcher}], volumes: %s}}",
                     ns, name, make_owner(instance), sim_name(instance), sim_dump(volumes)));
    else if (json_array_size(volumes) == 0 && pod && !dc_json_is_deleting(pod))
        sim_delete(pod);
}

static void sync_instance(const json_t *vm, const json_t *instance)
{
    const json_t *pod = sim_find_launcher(instance);
    const bool has_started = dc_json_at(instance, "status.phase");

    sync_temporary_pod(instance);
    if (!pod && has_started)
        sim_patch_status(instance, "{phase: Failed}");
    else if (!pod)
        sim_create_launcher(instance, sim_text("virt-launcher-%s", sim_name(vm)),
                            needs_state(vm, instance) ? provide_state(vm) : NULL);
    else if (has_started)
        attach_hotplugged_disks(instance, pod);
    else if (dc_json_text_is(pod, "status.phase", "Running"))
        sim_patch_status(instance, "{phase: Running}");
    if (!has_started && dc_json_text_is(instance, "spec.startStrategy", "Paused"))
        sim_set_vm_condition(instance, "Paused", true);
}

/* --- Run strategies: vm.go, syncRunStrategy --- */

static const char *get_strategy(const json_t *vm)
{
    const char *strategy = dc_json_str(vm, "spec.runStrategy");

    return strategy ? strategy : dc_json_bool(vm, "spec.running") ? "Always" : "Halted";
}

static bool has_strategy(const json_t *vm, const char *strategy)
{
    return strcmp(get_strategy(vm), strategy) == 0;
}

/* Only the first request counts (hasStartRequest and hasStopRequestForVMI). */
static const json_t *get_request(const json_t *vm, const char *action)
{
    const json_t *first = json_array_get(dc_json_at(vm, "status.stateChangeRequests"), 0);

    return dc_json_text_is(first, "action", action) ? first : NULL;
}

static bool should_start(const json_t *vm)
{
    if (has_strategy(vm, "Halted") || dc_json_has_condition(vm, "ManualRecoveryRequired"))
        return false;
    return get_request(vm, "Start") || has_strategy(vm, "Always") || has_strategy(vm, "Once") ||
           (has_strategy(vm, "RerunOnFailure") &&
            !dc_json_text_is(vm, "status.runStrategy", "RerunOnFailure"));
}

static bool should_stop(const json_t *vm, const json_t *instance)
{
    return dc_json_is_deleting(vm) || has_strategy(vm, "Halted") ||
           (dc_json_text_is(get_request(vm, "Stop"), "uid", sim_uid(instance)) &&
            !has_strategy(vm, "Once")) ||
           (has_finished(instance) &&
            (has_strategy(vm, "Always") || has_strategy(vm, "RerunOnFailure")));
}

/* vm.go, startVMI. */
static void start_instance(const json_t *vm)
{
    json_t *instance =
        sim_yaml("{apiVersion: kubevirt.io/v1, kind: VirtualMachineInstance, metadata: "
                 "{namespace: %s, name: %s, ownerReferences: %s}, spec: %s}",
                 sim_namespace(vm), sim_name(vm), make_owner(vm),
                 sim_dump(dc_json_at(vm, "spec.template.spec")));

    sim_put(instance, "spec.domain.firmware.uuid", json_string(sim_get_vm_uuid(vm)));
    sim_set_vm_condition(vm, "RestartRequired", false);
    try_create(DC_KUBE_MACHINEINSTANCE, instance);
}

/* The VMI stays until its pods have gone (pkg/virt-controller/watch/vmi/lifecycle.go). */
static void stop_instance(const json_t *vm, const json_t *instance)
{
    if (has_strategy(vm, "RerunOnFailure") &&
        dc_json_text_is(instance, "status.phase", "Failed"))
        sim_patch_status(vm, "{stateChangeRequests: [{action: Start}]}");
    sim_delete_with(instance, DC_KUBE_FOREGROUND);
}

static bool is_active(const json_t *instance)
{
    return instance && !dc_json_is_deleting(instance) && !has_finished(instance);
}

/* vm.go, isTrimFirstChangeRequestNeeded. */
static void trim_requests(const json_t *vm, const json_t *instance)
{
    const json_t *stop = get_request(vm, "Stop");

    if (stop ? instance && dc_json_text_is(stop, "uid", sim_uid(instance))
             : !get_request(vm, "Start") || !is_active(instance))
        return;
    json_t *rest = sim_keep(json_deep_copy(dc_json_at(vm, "status.stateChangeRequests")));

    (void)json_array_remove(rest, 0);
    sim_patch_status(vm, "{stateChangeRequests: %s}",
                     sim_dump(json_array_size(rest) ? rest : NULL));
}

/* --- Conditions --- */

void sim_set_vm_condition(const json_t *object, const char *type, bool is_true)
{
    json_t *conditions = sim_keep(json_array()), *each;
    size_t i;

    object = sim_latest(object);
    if (dc_json_has_condition(object, type) == is_true)
        return;
    json_array_foreach (dc_json_at(object, "status.conditions"), i, each)
        if (!dc_json_text_is(each, "type", type))
            (void)json_array_append(conditions, each);
    if (is_true)
        (void)json_array_append(conditions, sim_yaml("{type: %s, status: 'True'}", type));
    sim_patch_status(object, "{conditions: %s}", sim_dump(conditions));
}

static json_t *strip_live_fields(const json_t *spec)
{
    json_t *copy = sim_keep(json_deep_copy(spec)), *volumes = json_object_get(copy, "volumes");

    for (size_t i = json_array_size(volumes); i > 0; i--)
        if (is_hotplugged(json_array_get(volumes, i - 1)))
            (void)json_array_remove(volumes, i - 1);
    return copy;
}

/* vm.go, syncRestartRequired. The only live updates here are hotplug and volume migration. */
static void sync_restart_required(const json_t *vm, const json_t *instance)
{
    json_t *wanted = strip_live_fields(dc_json_at(vm, "spec.template.spec"));

    sim_put(wanted, "domain.firmware.uuid", json_string(sim_get_vm_uuid(vm)));
    sim_set_vm_condition(
        vm, "RestartRequired",
        !json_equal(wanted, strip_live_fields(json_object_get(instance, "spec"))));
}

/* vm.go, syncVolumeMigration. */
static void sync_volume_migration(const json_t *vm, const json_t *instance)
{
    const json_t *migrated = dc_json_at(
                     vm, "status.volumeUpdateState.volumeMigrationState.migratedVolumes"),
                 *each;
    bool is_reverted = true;
    size_t i;

    json_array_foreach (migrated, i, each) {
        const char *claim =
            get_claim_name(dc_json_find(dc_json_at(vm, "spec.template.spec.volumes"), "name",
                                        dc_json_str(each, "volumeName")));

        is_reverted &= !claim || dc_json_text_is(each, "sourcePVCInfo.claimName", claim);
    }
    if (!migrated)
        return;
    if (is_reverted || !dc_json_text_is(vm, "spec.updateVolumesStrategy", "Migration")) {
        sim_patch_status(vm, "{volumeUpdateState: {volumeMigrationState: null}}");
        sim_set_vm_condition(vm, "VolumesChange", false);
        sim_set_vm_condition(vm, "ManualRecoveryRequired", false);
    } else if ((!instance || has_finished(instance)) &&
               dc_json_has_condition(vm, "VolumesChange")) {
        sim_set_vm_condition(vm, "ManualRecoveryRequired", true);
    }
}

/* vm.go, sync and updateStatus. */
static void sync_machine(const json_t *vm, const json_t *instance)
{
    const bool ready = sync_revision(vm, "instancetype", "VirtualMachineClusterInstancetype") &&
                       sync_revision(vm, "preference", "VirtualMachineClusterPreference") &&
                       sync_datavolumes(vm);

    sync_volume_migration(vm, instance);
    if (!instance && ready && should_start(sim_latest(vm)))
        start_instance(vm);
    else if (!instance && has_strategy(vm, "Halted") && get_request(vm, "Start"))
        try_patch(vm,
                  sim_yaml(dc_json_at(vm, "spec.running") ? "{spec: {running: true}}"
                                                          : "{spec: {runStrategy: Always}}"));
    if (is_active(instance)) {
        sync_instance(vm, instance);
        sync_restart_required(vm, instance);
    }
    if (ready)
        sync_firmware(vm);
    trim_requests(vm, instance);
    /* The status has no run strategy until the VM has had a VMI. */
    if ((instance || dc_json_at(vm, "status.runStrategy")) &&
        !dc_json_text_is(vm, "status.runStrategy", get_strategy(vm)))
        sim_patch_status(vm, "{runStrategy: %s}", get_strategy(vm));
    if (dc_json_bool(vm, "status.created") != (instance != NULL))
        sim_patch_status(vm, "{created: %s}", instance ? "true" : "null");
}

/* --- Status --- */

/* dv.go, HasDataVolumeErrors. */
static bool has_error(const json_t *dv)
{
    const json_t *running =
        dc_json_find(dc_json_at(dv, "status.conditions"), "type", "Running");

    return dc_json_text_is(dv, "status.phase", "Failed") ||
           (dc_json_text_is(running, "status", "False") &&
            (dc_json_text_is(running, "reason", "Error") ||
             dc_json_text_is(running, "reason", "ImagePullFailed")));
}

/* The states of setPrintableStatus in vm.go that depend on DataVolumes, in the same order. */
static const char *choose_status(const json_t *machine)
{
    const char *ns = sim_namespace(machine);
    const json_t *pod = sim_find_launcher(machine), *volume;
    const json_t *instance = sim_get(DC_KUBE_MACHINEINSTANCE, ns, sim_name(machine));
    bool provisions = false;
    size_t i;

    if (dc_json_text_is(pod, "status.phase", "Running"))
        return dc_json_has_condition(instance, "Paused") ? "Paused" : "Running";
    json_array_foreach (dc_json_at(machine, "spec.template.spec.volumes"), i, volume) {
        const char *name = dc_json_str(volume, "dataVolume.name");
        const json_t *dv = name ? sim_get(DC_KUBE_DATAVOLUME, ns, name) : NULL;

        if (has_error(dv))
            return "DataVolumeError";
        provisions = provisions || (dv && !is_usable(dv) && !awaits_consumer(dv));
    }
    if (provisions)
        return "Provisioning";
    return instance && !has_finished(instance) ? "Starting" : "Stopped";
}

static void sync_machines(void)
{
    sim_each (machine, DC_KUBE_VIRTUALMACHINE, NULL) {
        const char *ns = sim_namespace(machine);
        const json_t *instance = sim_get(DC_KUBE_MACHINEINSTANCE, ns, sim_name(machine));

        if (instance && !dc_json_is_deleting(instance) && should_stop(machine, instance))
            stop_instance(machine, instance);
        if (!dc_json_is_deleting(machine) || !instance)
            sim_set_finalizer(sim_latest(machine), FINALIZER, !dc_json_is_deleting(machine));
        if (dc_json_is_deleting(machine) ||
            dc_json_is_deleting(sim_get(DC_KUBE_NAMESPACE, NULL, ns)))
            continue;
        sync_machine(machine, sim_get(DC_KUBE_MACHINEINSTANCE, ns, sim_name(machine)));
        if (!dc_json_text_is(machine, "status.printableStatus", choose_status(machine)))
            sim_patch_status(machine, "{printableStatus: %s}", choose_status(machine));
    }
}

const struct sim_neighbour sim_virt_controller = {
    .name = "virt-controller", .begin = begin_run, .act = sync_machines, .serve = sim_admit_vm};
