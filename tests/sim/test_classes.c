// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_classes.c - the volume populator with per-tenant StorageClasses, with Ceph, and
 * without CSI.
 */
#include <string.h>

#include "base/num.h"
#include "base/text/text_list.h"
#include "claims/controller.h"
#include "runtime/storage/new_claim.h"
#include "runtime/storage/storage_class.h"
#include "runtime/storage/traits.h"
#include "sim/claims_world.h"

#define OF_DATA    "source: {kind: PersistentVolumeClaim, name: data}"
#define TENANT_KEY "parameters: {encryptionKMSID: tenants}"

/* The controller's requests so far in this run. */
static struct asked {
    unsigned snapshots, views, selected_nodes, zeroed_fills, other_fills;
} asked;

static void check_and_count(const struct sim_change *change)
{
    const json_t *object = change->after;

    check_invariants(change);
    if (change->before || strcmp(change->by, "controller") != 0)
        return;
    asked.snapshots += change->kind == DC_KUBE_SNAPSHOT;
    if (change->kind != DC_KUBE_PVC)
        return;
    asked.views +=
        dc_json_strings_contain(dc_json_at(object, "spec.accessModes"), "ReadOnlyMany");
    asked.selected_nodes += dc_json_annotation(object, DC_ANNOTATION_SELECTED_NODE) != NULL;
    sim_require(dc_json_label(object, "team"), "claim %s lacks the label of --copy-label",
                sim_name(object));
}

/* Creates the StorageClass "own", and waits until the controller has seen it. */
static void create_class(const char *provisioner, const char *notes, const char *more)
{
    asked = (struct asked){0};
    sim_create(
        "{kind: StorageClass, metadata: {name: own, annotations: {%s}}, provisioner: %s, %s}",
        notes, provisioner, more);
    sim_settle();
}

static const json_t *create_in(const char *class, const char *name, const json_t *source,
                               const char *more)
{
    return create_claim_with(name, source, "labels: {team: a}",
                             sim_text("storageClassName: %s, %s", class, more));
}

static const json_t *create_data(const char *class)
{
    sim_allow_faults(false);
    const json_t *data = create_in(class, "data", create_import("image", URL), "");
    await_filled(data, URL);
    sim_settle();
    sim_allow_faults(true);
    return data;
}

static const json_t *volume_of(const json_t *claim)
{
    return sim_get(DC_KUBE_PV, NULL, dc_json_str(sim_latest(claim), "spec.volumeName"));
}

static void await_only(size_t claims)
{
    sim_await(sim_count(DC_KUBE_PVC, NULL) == claims && sim_count(DC_KUBE_PV, NULL) == claims);
}

/* --- Per-tenant StorageClasses --- */

static void await_made_for_tenant(const json_t *claim)
{
    await_filled(claim, URL);
    assert_string_equal(dc_json_str(volume_of(claim), "spec.csi.volumeAttributes.namespace"),
                        "app");
}

static void provision_in_the_users_namespace(void)
{
    create_class(SIM_DRIVER, "",
                 "parameters: {subDir: '${pvc.metadata.namespace}/${pv.metadata.name}'}");
    await_made_for_tenant(create_in("own", "disk", create_import("image", URL), ""));
    await_only(1);
}

static void restore_a_snapshot_in_the_users_namespace(void)
{
    create_class(SIM_DRIVER, DC_ANNOTATION_EXACT_RESTORES ": 'true'", TENANT_KEY);
    create_data("own");
    sim_create("{kind: VolumeSnapshot, metadata: {namespace: app, name: monday}, spec: "
               "{source: {persistentVolumeClaimName: data}}}");
    await_made_for_tenant(create_in(
        "own", "restored",
        create_clone("csi", "source: {kind: VolumeSnapshot, name: monday}, strategy: csi"),
        ""));
    await_made_for_tenant(create_in(
        "own", "copied",
        create_clone("copy", "source: {kind: VolumeSnapshot, name: monday}, strategy: copy"),
        ""));
    await_only(3);
}

static const json_t *find_tenant_claim(const json_t *claim)
{
    return sim_get(DC_KUBE_PVC, "app", sim_text("prime-%s", sim_uid(claim)));
}

/* Deleting the volume would delete the directory that the tenant's other PVCs use. */
static void retain_directory_of_tenant(void)
{
    create_class(SIM_DRIVER, "", "parameters: {subDir: '${pvc.metadata.namespace}'}");
    sim_source(URL)->fill_ms = SIM_HOUR;
    const json_t *claim = create_in("own", "disk", create_import("image", URL), "");

    sim_await(find_tenant_claim(claim) || sim_count(DC_KUBE_PV, NULL) > 0);
    sim_delete(claim);
    sim_await(sim_count(DC_KUBE_PVC, NULL) == 0);
    sim_settle();
    assert_int_equal(sim_count(DC_KUBE_PV, NULL), 1);
    assert_non_null(strstr(sim_metrics(), "kept_volumes{reason=\"SharedStorage\"} 1"));
}

static void replace_edited_tenant_claim(void)
{
    create_class(SIM_DRIVER, "", TENANT_KEY);
    sim_pause(&sim_provisioner, true);
    const json_t *claim = create_in("own", "disk", create_import("image", URL), "");

    sim_await(find_tenant_claim(claim));
    const json_t *edited = sim_patch(find_tenant_claim(claim), "{spec: {volumeName: other}}");
    sim_await(!sim_latest(edited));
    sim_pause(&sim_provisioner, false);
    await_made_for_tenant(claim);
    await_only(1);
}

static bool forbid_deletions(const struct sim_request *request, struct sim_reply *ret)
{
    *ret = sim_refusal(403, "Forbidden", "only the team deletes PVCs");
    return request->verb == DC_KUBE_DELETE && request->kind == DC_KUBE_PVC &&
           strcmp(request->ns, "app") == 0;
}

static void retry_beside_undeletable_proxy(void)
{
    create_class(SIM_DRIVER, "", TENANT_KEY);
    sim_source(URL)->wrong_checksum = true;
    const json_t *claim = create_in("own", "disk", create_import("image", URL), "");

    sim_await(is_waiting_for(claim, "SourceCorrupt"));
    sim_source(URL)->wrong_checksum = false;
    sim_patch(claim, "{metadata: {annotations: {" DC_ANNOTATION_RETRY ": again}}}");
    await_made_for_tenant(claim);
    assert_int_equal(sim_count(DC_KUBE_PVC, "app"), 3);
    sim_each (proxy, DC_KUBE_PVC, "app")
        sim_delete(proxy);
    await_only(0);
}

static void relay_error_of_provisioner(void)
{
    create_class(SIM_DRIVER, "", TENANT_KEY);
    sim_pause(&sim_provisioner, true);
    const json_t *claim = create_in("own", "disk", create_import("image", URL), "");

    sim_await(find_tenant_claim(claim));
    sim_create("{kind: Event, metadata: {namespace: app, name: refusal}, type: Warning, "
               "reason: ProvisioningFailed, "
               "message: no such pool, involvedObject: {namespace: app, uid: '%s'}}",
               sim_uid(find_tenant_claim(claim)));
    sim_within(10 * SIM_SECOND, is_waiting_for(claim, "ProvisioningFailed"));
    assert_non_null(strstr(sim_dump(population_of(claim)), "no such pool"));
    sim_pause(&sim_provisioner, false);
    await_made_for_tenant(claim);
}

/* --- Drivers that Decant does not know --- */

static void abandon_import(const char *name)
{
    const json_t *claim = create_in("own", name, create_import(name, URL), "");

    sim_await(is_filling(claim));
    sim_delete(claim);
    sim_await(sim_count(DC_KUBE_PVC, NULL) == 0);
    sim_settle();
}

static void trust_driver_with_private_volumes(void)
{
    create_class(SIM_DRIVER, "", "reclaimPolicy: Retain");
    sim_source(URL)->fill_ms = SIM_HOUR;
    abandon_import("undeclared");
    assert_int_equal(sim_count(DC_KUBE_PV, NULL), 1);

    sim_patch(sim_get(DC_KUBE_CSIDRIVER, NULL, SIM_DRIVER), "{metadata: {" SIM_PRIVATE "}}");
    sim_settle();
    abandon_import("declared");
    sim_await(sim_count(DC_KUBE_PV, NULL) == 1);
}

/* --- Ceph --- */

static void clone_a_pvc_without_a_snapshot(void)
{
    create_class(SIM_DRIVER, DC_ANNOTATION_CLONE_STRATEGY ": csi-clone", "");
    create_user("writer", create_data("own"), NULL);
    await_filled(create_in("own", "copy",
                           create_clone("data", OF_DATA
                                        ", strategy: csi, acceptedLosses: [UntestedStorage]"),
                           ""),
                 URL);
    await_only(2);
    assert_int_equal(asked.snapshots, 0);
}

static void copy_from_a_read_only_view_of_a_snapshot(void)
{
    create_class(SIM_DRIVER, DC_ANNOTATION_EXACT_RESTORES ": 'false'", "");
    sim_allow_faults(false);
    create_user("writer", create_data("own"), NULL);
    sim_settle();
    const json_t *claim =
        create_in("own", "copy",
                  create_clone("data", OF_DATA ", acceptedLosses: [MetadataNotPreserved]"), "");

    sim_await(is_filling(claim));
    await_filled(claim, URL);
    sim_require_if_calm(asked.views == 1);
    await_only(2);
}

static void copy_to_other_file_system(void)
{
    create_class(SIM_DRIVER, "", "parameters: {csi.storage.k8s.io/fstype: xfs}");
    create_data("fast");
    await_filled(create_in("own", "copy", create_clone("data", OF_DATA), ""), URL);
    assert_int_equal(asked.snapshots, 0);
}

static void set_drivers(const char *node, const char *drivers)
{
    sim_allow_faults(false);
    sim_patch(sim_get(DC_KUBE_CSINODE, NULL, node), "{spec: {drivers: [%s]}}", drivers);
    sim_settle();
    sim_allow_faults(true);
}

static void upload_without_topology(void)
{
    set_drivers("node-1", "{name: " SIM_DRIVER ", nodeID: node-1}");
    set_drivers("node-2", "");
    create_class(SIM_DRIVER, "", "");
    const json_t *claim = create_in("own", "disk", create_upload("image"), "");

    sim_send_upload("app", "image", "sent");
    await_filled(claim, "sent");
    assert_int_equal(asked.selected_nodes, 0);
}

static void count_fills(const struct sim_call *call)
{
    const Decant__V1alpha1__StartFillRequest *request = (const void *)call->request;

    if (strcmp(call->method, "StartFill") == 0)
        ++*(request->volume->reads_as_zeros ? &asked.zeroed_fills : &asked.other_fills);
}

static void trust_a_new_volume_to_be_zeroed_only_on_the_first_attempt(void)
{
    create_class(SIM_DRIVER, DC_ANNOTATION_ZEROED ": 'true'", "");
    sim_watch_calls(count_fills);
    sim_source(URL)->fill_ms = 10 * SIM_MINUTE;
    const json_t *claim =
        create_in("own", "disk", create_import("image", URL), "volumeMode: Block");

    sim_await(is_filling(claim));
    sim_run_for(2 * SIM_MINUTE);
    const unsigned before = asked.zeroed_fills;
    sim_require_if_calm(before == 1 && asked.other_fills == 0);
    sim_restart_agent(dc_json_annotation(hidden_claim_of(claim), DC_ANNOTATION_NODE));
    sim_run_for(10 * SIM_MINUTE);
    await_filled(claim, URL);
    assert_int_equal(asked.zeroed_fills, before);
    assert_true(asked.other_fills > 0);
}

/* --- StorageClasses without CSI --- */

static const json_t *find_front(void)
{
    return sim_get(DC_KUBE_STORAGECLASS, NULL, "own-decant");
}

static void delete_the_front_class_when_a_csi_driver_appears(void)
{
    create_class("disks.example.org", "", "");
    sim_await(find_front());
    sim_create("{kind: CSIDriver, metadata: {name: disks.example.org}, spec: {}}");
    sim_await(!find_front());
}

static const json_t *create_static(const char *name, const char *labels)
{
    sim_set_content_at(name, labels[0] ? "" : "old");
    return sim_create("{kind: PersistentVolume, metadata: {name: %s, labels: {%s}}, spec: {"
                      "storageClassName: own, capacity: {storage: 1Gi}, volumeMode: Block, "
                      "accessModes: [ReadWriteOnce], csi: {driver: " SIM_DRIVER
                      ", volumeHandle: %s}}}",
                      name, labels, name);
}

static void distribute_labelled_static_pvs_among_pvcs(void)
{
    allow_worker_pods();
    create_class("kubernetes.io/no-provisioner", "", "volumeBindingMode: WaitForFirstConsumer");
    const json_t *kept = create_static("a", ""), *import = create_import("image", URL);
    const json_t *claims[] = {create_in("own-decant", "one", import, "volumeMode: Block"),
                              create_in("own-decant", "two", import, "volumeMode: Block")};

    sim_await(is_waiting_for(claims[0], "NoMarkedVolume") &&
              is_waiting_for(claims[1], "NoMarkedVolume"));
    create_static("b", DC_LABEL_FILLABLE ": 'true'");
    create_static("c", DC_LABEL_FILLABLE ": 'true'");
    for (size_t i = 0; i < DC_LEN(claims); i++) {
        await_filled(claims[i], URL);
        assert_null(dc_json_label(volume_of(claims[i]), DC_LABEL_FILLABLE));
    }
    assert_string_equal(sim_content(kept), "old");
}

static void reuse_a_labelled_static_pv_after_a_failure(void)
{
    allow_worker_pods();
    sim_allow_used_volumes();
    create_class("kubernetes.io/no-provisioner", "", "");
    create_static("only", DC_LABEL_FILLABLE ": 'true'");
    sim_source(URL)->wrong_checksum = true;
    const json_t *claim =
        create_in("own-decant", "disk", create_import("image", URL), "volumeMode: Block");

    sim_await(is_waiting_for(claim, "SourceCorrupt"));
    sim_source(URL)->wrong_checksum = false;
    sim_patch(claim, "{metadata: {annotations: {" DC_ANNOTATION_RETRY ": again}}}");
    await_filled(claim, URL);
}

#define OWN_QUOTA "own.storageclass.storage.k8s.io/"

/* Returns an Import. */
static const json_t *prepare_static_class(unsigned volumes)
{
    allow_worker_pods();
    create_class("kubernetes.io/no-provisioner", "", "volumeBindingMode: WaitForFirstConsumer");
    for (unsigned i = 0; i < volumes; i++)
        create_static(sim_text("static-%u", i), DC_LABEL_FILLABLE ": 'true'");
    return create_import("image", URL);
}

static const json_t *create_quota(const char *hard)
{
    const json_t *quota = sim_create(
        "{kind: ResourceQuota, metadata: {namespace: app, name: storage}, spec: {hard: {%s}}}",
        hard);

    sim_settle();
    return quota;
}

static void obey_quota_of_real_class(void)
{
    const json_t *import = prepare_static_class(2);
    const json_t *quota = create_quota(OWN_QUOTA "persistentvolumeclaims: '0'");
    const json_t *plain =
        sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: app, name: plain}, "
                   "spec: {storageClassName: own, accessModes: [ReadWriteOnce], resources: "
                   "{requests: {storage: 1Gi}}}}");
    const json_t *one = create_in("own-decant", "one", import, "volumeMode: Block");
    const json_t *two = create_in("own-decant", "two", import, "volumeMode: Block");

    sim_await(is_waiting_for(one, "WaitingForQuota") && is_waiting_for(two, "WaitingForQuota"));
    sim_patch(quota, "{spec: {hard: {" OWN_QUOTA "persistentvolumeclaims: null, " OWN_QUOTA
                     "requests.storage: 2Gi}}}");
    await_filled(one, URL);
    sim_run_for(SIM_MINUTE);
    assert_true(is_waiting_for(two, "WaitingForQuota"));
    sim_delete(plain);
    await_filled(two, URL);
}

static void bind_retained_volume_again(void)
{
    const json_t *import = prepare_static_class(1);
    const json_t *claim = create_in("own-decant", "data", import, "volumeMode: Block");

    await_filled(claim, URL);
    const json_t *volume = volume_of(claim);
    sim_settle();
    sim_delete(claim);
    sim_await(!sim_latest(claim));
    claim = create_in("own-decant", "data", import, "volumeMode: Block, volumeName: static-0");
    sim_settle();
    assert_true(dc_json_text_is(sim_latest(volume), "status.phase", "Released"));

    const json_t *quota = create_quota(OWN_QUOTA "requests.storage: '0'");
    sim_patch(volume, "{spec: {claimRef: null}}");
    sim_settle();
    assert_null(dc_json_at(sim_latest(volume), "spec.claimRef"));
    sim_delete(quota);
    sim_await(dc_json_text_is(sim_latest(claim), "status.phase", "Bound"));
    assert_string_equal(sim_content(sim_latest(claim)), URL);
}

static const json_t *find_proxy_of(const json_t *claim)
{
    sim_each (each, DC_KUBE_PVC, "app")
        if (dc_annotation_equals(each, DC_ANNOTATION_FOR, dc_uid(hidden_claim_of(claim))))
            return each;
    return NULL;
}

static bool skips_recovery_queue(const json_t *claim)
{
    sim_await(find_proxy_of(claim));
    return dc_annotation_equals(find_proxy_of(claim), DC_ANNOTATION_SKIP_RECOVERY, "true");
}

static void skip_recovery_queue_for_scratch_volumes(void)
{
    sim_allow_faults(false);
    allow_worker_pods();
    sim_create("{kind: CSIDriver, metadata: {name: csi.trident.netapp.io}, spec: {}}");
    create_class("csi.trident.netapp.io", "", TENANT_KEY);
    const json_t *import = create_import(DC_DRILL_PREFIX "a", URL);
    const json_t *drill = create_claim_with(
        sim_name(import), import,
        sim_text("labels: {team: a, " DC_LABEL_DRILL_OF ": e}, ownerReferences: [{apiVersion: "
                 "%s, kind: Import, name: %s, uid: '%s'}]",
                 dc_json_str(import, "apiVersion"), sim_name(import), sim_uid(import)),
        "storageClassName: own");

    assert_true(skips_recovery_queue(drill));
    assert_false(skips_recovery_queue(create_in("own", "data", import, "")));
}

static struct dc_claims_settings settings = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static const struct dc_controller_entry controllers[] = {{&dc_claims_controller, &settings},
                                                         {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet, &sim_agent, NULL};

static const char *const args[] = {"--copy-label=team", NULL};

#define SCENARIO(function)                                                                    \
    .name = #function, .run = function, .controllers = controllers, .neighbours = neighbours, \
    .check = check_and_count, .args = args, .max_runs = 8

static const struct sim_scenario scenarios[] = {
    {SCENARIO(provision_in_the_users_namespace)},
    {SCENARIO(restore_a_snapshot_in_the_users_namespace)},
    {SCENARIO(skip_recovery_queue_for_scratch_volumes), .certificates = true},
    {SCENARIO(retain_directory_of_tenant)},
    {SCENARIO(replace_edited_tenant_claim)},
    {SCENARIO(retry_beside_undeletable_proxy), .serve = forbid_deletions},
    {SCENARIO(relay_error_of_provisioner)},
    {SCENARIO(reuse_a_labelled_static_pv_after_a_failure), .certificates = true},
    {SCENARIO(trust_driver_with_private_volumes)},
    {SCENARIO(clone_a_pvc_without_a_snapshot)},
    {SCENARIO(copy_from_a_read_only_view_of_a_snapshot)},
    {SCENARIO(copy_to_other_file_system)},
    {SCENARIO(upload_without_topology)},
    {SCENARIO(trust_a_new_volume_to_be_zeroed_only_on_the_first_attempt)},
    {SCENARIO(delete_the_front_class_when_a_csi_driver_appears)},
    {SCENARIO(distribute_labelled_static_pvs_among_pvcs), .certificates = true},
    {SCENARIO(obey_quota_of_real_class), .certificates = true},
    {SCENARIO(bind_retained_volume_again), .certificates = true},
};

SIM_MAIN(scenarios)
