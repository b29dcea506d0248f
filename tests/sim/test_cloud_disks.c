// SPDX-License-Identifier: Apache-2.0
/* sim/test_cloud_disks.c - disks that live in a zone, outlive their nodes and have to be attached. */
#include <string.h>

#include "base/num.h"
#include "cache/controller.h"
#include "claims/controller.h"
#include "runtime/storage/traits.h"
#include "shared/volumes/clone_source_pvc.h"
#include "sim/cache_world.h"

#define IN_A    "storageClassName: zone-a"
#define OF_DATA "source: {kind: PersistentVolumeClaim, name: data}"

static void move_node(const char *name, const char *zone)
{
    sim_patch(sim_get(DC_KUBE_NODE, NULL, name), "{metadata: {labels: {" SIM_ZONE ": %s}}}",
              zone);
}

static void annotate_class(const char *name, const char *annotations)
{
    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, name), "{metadata: {annotations: {%s}}}",
              annotations);
}

/* node-1 is in zone a, and node-2 in zone b. Each zone has an Immediate class. */
static void create_zones(const char *annotations)
{
    move_node("node-1", "a");
    move_node("node-2", "b");
    for (const char *zone = "ab"; zone[0]; zone++)
        sim_create("{kind: StorageClass, metadata: {name: zone-%c, annotations: {%s}}, "
                   "provisioner: " SIM_DRIVER
                   ", allowedTopologies: [{matchLabelExpressions: [{key: " SIM_ZONE
                   ", values: [%c]}]}]}",
                   zone[0], annotations, zone[0]);
    allow_worker_pods();
    require_attachments();
}

/* --- Zones --- */

static void keep_volumes_of_empty_zone(void)
{
    create_zones(DC_ANNOTATION_DETACH_STOPS_WRITES ": 'true'");
    use_image("app", "cached", "first", IN_A);
    sim_source(URL)->fill_ms = 10 * SIM_MINUTE;
    const json_t *claim = create_claim("disk", create_import("image", URL), IN_A);

    sim_await(is_filling(claim));
    const json_t *volume = volume_of(hidden_claim_of(claim)), *cached = find_cached("cached");

    sim_set_agent_ready("node-1", false);
    sim_restart_agent("node-1");
    sim_delete(sim_get(DC_KUBE_NODE, NULL, "node-1"));
    sim_await(is_waiting_for(claim, "WaitingForNode"));
    sim_run_for(20 * SIM_MINUTE);
    move_node("node-2", "a");
    await_filled(claim, URL);
    assert_string_equal(sim_uid(volume_of(claim)), sim_uid(volume));
    assert_non_null(sim_latest(cached));
}

static void wait_for_a_node_in_an_empty_zone(void)
{
    create_zones("");
    move_node("node-1", "b");
    const json_t *claim = create_claim("disk", create_import("image", URL), IN_A);

    sim_within(20 * SIM_SECOND, sim_count(DC_KUBE_POD, HIDDEN) == 1);
    sim_run_for(20 * SIM_MINUTE);
    sim_require_if_calm(sim_requests(DC_KUBE_CREATE, DC_KUBE_PVC) == 1);
    move_node("node-1", "a");
    await_filled(claim, URL);
    sim_within(20 * SIM_SECOND, sim_count(DC_KUBE_POD, HIDDEN) == 0);
}

static void scale_up_an_empty_zone_with_a_worker_pod(void)
{
    wait_for_a_node_in_an_empty_zone();
}

static void guard_node_during_snapshot(void)
{
    allow_worker_pods();
    sim_patch(sim_get(DC_KUBE_NODE, NULL, "node-1"),
              "{metadata: {labels: {karpenter.sh/nodepool: spot}}}");
    sim_create_filled_claim("app", "data", "v1");
    sim_pause(&sim_snapshot_uploader, true);
    const json_t *claim = create_on_node("disk", create_clone("copy", OF_DATA), 1);

    sim_within(14 * SIM_SECOND,
               dc_json_text_is(sim_next(DC_KUBE_POD, HIDDEN, NULL), "spec.nodeName", "node-1"));
    sim_pause(&sim_snapshot_uploader, false);
    await_filled(claim, "v1");
    sim_within(20 * SIM_SECOND, sim_count(DC_KUBE_POD, HIDDEN) == 0);
}

static void clone_into_zone_b(const char *strategy)
{
    await_filled(create_claim("data", create_import("image", URL), IN_A), URL);
    const json_t *clone = create_clone("copy", OF_DATA ", acceptedLosses: [UntestedStorage]");
    const json_t *claims[] = {create_claim("by-class", clone, "storageClassName: zone-b"),
                              create_on_node("by-pod", clone, 2)};

    for (size_t i = 0; i < DC_LEN(claims); i++) {
        await_filled(claims[i], URL);
        sim_require_if_calm(
            dc_json_text_is(population_of(claims[i]), "status.strategy", strategy));
    }
}

static void restore_across_zones(void)
{
    annotate_class("late", DC_ANNOTATION_SNAPSHOTS_CROSS_ZONES ": 'true'");
    create_zones(DC_ANNOTATION_SNAPSHOTS_CROSS_ZONES ": 'true'");
    clone_into_zone_b("csi");
}

static void copy_across_zones(void)
{
    create_zones("");
    clone_into_zone_b("copy");
}

/* --- Attachments --- */

static void give_nodes_four_slots(void)
{
    sim_each (node, DC_KUBE_CSINODE, NULL)
        sim_patch(node,
                  "{spec: {drivers: [{name: " SIM_DRIVER
                  ", nodeID: %s, allocatable: {count: 4}}]}}",
                  sim_name(node));
}

static void leave_attach_slots_for_pods(void)
{
    const json_t *import = create_import("image", URL), *claims[8];
    size_t most = 0;

    give_nodes_four_slots();
    create_zones("");
    sim_source(URL)->fill_ms = 20 * SIM_SECOND;
    for (size_t i = 0; i < DC_LEN(claims); i++)
        claims[i] =
            create_claim_with(sim_text("disk-%zu", i), import,
                              "annotations: {" DC_ANNOTATION_IMMEDIATE ": 'true'}", LATE);
    for (unsigned second = 0; second < 60; second++) {
        sim_run_for(SIM_SECOND);
        most = DC_MAX(most, sim_running_fills());
    }
    sim_require_if_calm(most == 4);
    for (size_t i = 0; i < DC_LEN(claims); i++)
        await_filled(claims[i], URL);
}

static void leave_attach_slots_for_pods_beside_workers(void)
{
    leave_attach_slots_for_pods();
}

static const json_t *populate_for_pod(void)
{
    require_attachments();
    const json_t *claim = create_claim("disk", create_import("image", URL), LATE);

    create_user("user", claim, "node-1");
    sim_await(is_bound(claim));
    return claim;
}

static void pass_attachment_to_pod(void)
{
    const json_t *claim = populate_for_pod();
    const unsigned detaches = attacher_state.detaches;

    /* As kube-controller-manager does. */
    const json_t *theirs = sim_create(
        "{kind: VolumeAttachment, metadata: {name: csi-1}, spec: {attacher: " SIM_DRIVER
        ", nodeName: node-1, source: {persistentVolumeName: %s}}}",
        sim_name(volume_of(claim)));

    await_filled(claim, URL);
    assert_int_equal(sim_count(DC_KUBE_VOLUMEATTACHMENT, NULL), 1);
    assert_int_equal(attacher_state.detaches, detaches);
    sim_require_if_calm(detaches == 0);
    sim_delete(theirs);
}

static void detach_if_pod_leaves(void)
{
    const json_t *claim = populate_for_pod();

    sim_delete(sim_get(DC_KUBE_POD, "app", "user"));
    await_filled(claim, URL);
    assert_int_equal(sim_count(DC_KUBE_VOLUMEATTACHMENT, NULL), 0);
    assert_int_equal(attacher_state.detaches, 1);
}

#define READ_ONLY "accessModes: [ReadOnlyMany]"

static void check_read_only_mode(void)
{
    const json_t *import = create_import("image", URL);

    create_zones(DC_ANNOTATION_ACCESS_MODES ": ReadWriteOnce");
    const json_t *refused = create_claim("known", import, IN_A ", " READ_ONLY);

    sim_await(is_waiting_for(refused, "AccessModeUnsupported"));
    assert_int_equal(sim_count(DC_KUBE_PV, NULL), 0);
    await_filled(create_claim("works", import, READ_ONLY), URL);

    attacher_state.refuses_read_only = true;
    refused = create_claim("tried", import, READ_ONLY);
    sim_await(is_waiting_for(refused, "AccessModeUnsupported"));
    sim_await(sim_count(DC_KUBE_VOLUMEATTACHMENT, NULL) == 0);
    sim_settle();
    assert_false(is_bound(refused));
}

static void check_read_only_mode_after_worker(void)
{
    check_read_only_mode();
}

/* --- Snapshots and copies --- */

static void share_snapshot_of_cache(void)
{
    const json_t *import = create_cached("app", "image", URL, 0);

    create_zones(DC_ANNOTATION_SNAPSHOTS_CROSS_ZONES ": 'true'");
    const json_t *first = create_claim("first", import, IN_A);

    await_filled(create_claim("second", import, IN_A), URL);
    await_filled(first, URL);
    sim_stop_controller();
    sim_start_controller(NULL);
    await_filled(create_claim("third", import, IN_A), URL);
    sim_require_if_calm(sim_requests(DC_KUBE_CREATE, DC_KUBE_SNAPSHOT) == 1);

    sim_delete(sim_next(DC_KUBE_SNAPSHOT, HIDDEN, NULL));
    await_filled(create_claim("fourth", import, IN_A), URL);
    sim_source(URL)->content = "v2";
    sim_run_for(SIM_MINUTE);
    await_filled(create_claim("fifth", import, IN_A), "v2");
    assert_fills(URL, 2);
    sim_delete(import);
    sim_await(sim_count(DC_KUBE_SNAPSHOTCONTENT, NULL) == 0);
}

static void read_in_tree_disk(void)
{
    allow_worker_pods();
    sim_create("{kind: StorageClass, metadata: {name: tested, annotations: "
               "{" DC_ANNOTATION_SAFE_DUPLICATES
               ": 'true'}}, provisioner: kubernetes.io/aws-ebs}");
    const json_t *own = sim_create(
        "{kind: PersistentVolume, metadata: {name: gp2}, spec: {capacity: {storage: 1Gi}, "
        "storageClassName: tested, accessModes: [ReadWriteOnce], awsElasticBlockStore: "
        "{volumeID: vol-1}}}");

    sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: app, name: data}, spec: "
               "{storageClassName: tested, "
               "volumeName: gp2, accessModes: [ReadWriteOnce], resources: {requests: {storage: "
               "1Gi}}}}");
    sim_pause(&sim_scheduler, true); /* Simulated workers cannot open such a disk. */
    const json_t *claim = create_claim("disk", create_clone("copy", OF_DATA), "");
    char name[DC_DUPLICATE_PV_NAME_SIZE];

    sim_await(sim_count(DC_KUBE_POD, HIDDEN) == 1);
    assert_true(sim_equal(own,
                          sim_get(DC_KUBE_PV, NULL, dc_duplicate_pv_name(sim_uid(claim), name)),
                          "spec.awsElasticBlockStore"));
    sim_delete(claim);
    sim_await(sim_count(DC_KUBE_PV, NULL) == 1);
}

/* vSphere has snapshots, but no clones. */
static void read_device_through_snapshot(void)
{
    allow_worker_pods();
    sim_create("{kind: StorageClass, metadata: {name: plain}, provisioner: " SIM_DRIVER
               ", parameters: {clones: 'false'}}");
    await_filled(
        create_claim("data", create_import("image", URL), BLOCK ", storageClassName: plain"),
        URL);
    const json_t *claim =
        create_claim("disk", create_clone("copy", OF_DATA ", strategy: copy"), BLOCK);

    sim_within(SIM_MINUTE, is_bound(claim));
    await_filled(claim, URL);
    assert_int_equal(sim_events(claim, "DeviceShared"), 0);
    sim_await(sim_count(DC_KUBE_PV, NULL) == 2 &&
              sim_count(DC_KUBE_SNAPSHOTCONTENT, NULL) == 0);
}

static void let_other_pvcs_overtake_failing_imports(void)
{
    const json_t *import = create_import("image", URL);

    give_nodes_four_slots();
    create_zones("");
    sim_source(URL)->fill_ms = SIM_HOUR;
    create_claim("one", import, IN_A);
    create_claim("two", import, IN_A);
    sim_await(sim_running_fills() == 2);
    sim_source(URL)->http_status = 503;
    sim_source(URL)->fill_ms = SIM_SECOND;
    sim_restart_agent("node-1");
    await_filled(create_claim("three", create_import("other", URL "2"), IN_A), URL "2");
}

static void clean_up_failed_device_snapshot(void)
{
    allow_worker_pods();
    sim_create("{kind: StorageClass, metadata: {name: thick}, provisioner: " SIM_DRIVER
               ", parameters: {clones: 'false', snapshots: 'false'}}");
    await_filled(
        create_claim("data", create_import("image", URL), BLOCK ", storageClassName: thick"),
        URL);
    await_filled(create_claim("disk", create_clone("copy", OF_DATA ", strategy: copy"), BLOCK),
                 URL);
    sim_await(sim_count(DC_KUBE_PV, NULL) == 2 && sim_count(DC_KUBE_SNAPSHOT, NULL) == 0);
}

/* KubeVirt replaces its temporary pod as soon as the PVC is bound. */
static void keep_attachment_between_pods(void)
{
    const json_t *claim = populate_for_pod();

    sim_delete(sim_get(DC_KUBE_POD, "app", "user"));
    sim_run_for(5 * SIM_SECOND);
    sim_require_if_calm(attacher_state.detaches == 0);
    sim_create("{kind: Pod, metadata: {namespace: app, name: next}, spec: {nodeName: node-2, "
               "containers: [{name: main, image: app}], volumes: [{name: data, "
               "persistentVolumeClaim: {claimName: disk}}]}}");
    sim_within(5 * SIM_SECOND, attacher_state.detaches == 1);
    await_filled(claim, URL);
}

static void check_read_only_copy_in_other_zone(void)
{
    create_zones("");
    await_filled(create_claim("data", create_import("image", URL), IN_A), URL);
    await_filled(create_claim("disk", create_clone("copy", OF_DATA ", strategy: copy"),
                              "storageClassName: zone-b, " READ_ONLY),
                 URL);
}

static void let_other_pvcs_overtake_failing_attachments(void)
{
    const json_t *import = create_import("image", URL);

    give_nodes_four_slots();
    create_zones("");
    attacher_state.refuses_all = true;
    const json_t *one = create_claim("one", import, IN_A),
                 *two = create_claim("two", import, IN_A);

    sim_await(is_waiting_for(one, "AttachFailed") && is_waiting_for(two, "AttachFailed"));
    const json_t *three = create_claim("three", import, IN_A);

    sim_await(is_waiting_for(three, "AttachFailed"));
}

static void replace_disk_that_cannot_be_attached(void)
{
    create_zones("");
    attacher_state.refuses_all = true;
    const json_t *claim = create_claim("disk", create_import("image", URL), IN_A);

    sim_await(is_waiting_for(claim, "AttachFailed"));
    const json_t *first = hidden_claim_of(claim);

    sim_patch(claim, "{metadata: {annotations: {" DC_ANNOTATION_RETRY ": '1'}}}");
    sim_within(SIM_MINUTE, !sim_latest(first) && hidden_claim_of(claim));
    const json_t *second = hidden_claim_of(claim);

    sim_within(11 * SIM_MINUTE, !sim_latest(second));
    attacher_state.refuses_all = false;
    await_filled(claim, URL);
}

static void keep_attachment_of_last_disk(void)
{
    require_attachments();
    const json_t *import = create_import("image", URL);
    const json_t *one = create_claim("one", import, LATE),
                 *two = create_claim("two", import, LATE);

    sim_create("{kind: Pod, metadata: {namespace: app, name: vm}, spec: {containers: [{name: "
               "main, image: app}], volumes: [{name: a, persistentVolumeClaim: {claimName: "
               "one}}, {name: b, persistentVolumeClaim: {claimName: two}}]}}");
    sim_await(is_bound(one) && is_bound(two));
    sim_require_if_calm(attacher_state.detaches < 2);
}

/* --- The scenarios --- */

static struct dc_claims_settings by_agents = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .guard_s = 30};
static struct dc_claims_settings by_pods;
static struct dc_cache_limits limits = {
    .cluster_bytes = 10 * DC_GIB, .namespace_bytes = 10 * DC_GIB, .max_days = 1};
static const struct dc_controller_entry with_agents[] = {
    {&dc_claims_controller, &by_agents}, {&dc_cache_controller, &limits}, {0}};
static const struct dc_controller_entry with_pods[] = {{&dc_claims_controller, &by_pods}, {0}};
static const struct sim_neighbour *const neighbours[] = {SIM_STORAGE, SIM_SNAPSHOTS, SIM_PODS,
                                                         &sim_agent,  &attacher,     NULL};

#define SCENARIO(function, who, runs)                                                 \
    .name = #function, .run = function, .controllers = who, .neighbours = neighbours, \
    .check = check_invariants, .max_runs = runs

static const struct sim_scenario scenarios[] = {
    {SCENARIO(keep_volumes_of_empty_zone, with_agents, 3)},
    {SCENARIO(wait_for_a_node_in_an_empty_zone, with_agents, 4)},
    {SCENARIO(scale_up_an_empty_zone_with_a_worker_pod, with_pods, 3), .certificates = true},
    {SCENARIO(guard_node_during_snapshot, with_agents, 3)},
    {SCENARIO(restore_across_zones, with_agents, 4)},
    {SCENARIO(copy_across_zones, with_pods, 3), .certificates = true},
    {SCENARIO(leave_attach_slots_for_pods, with_agents, 3), .certificates = true},
    {SCENARIO(leave_attach_slots_for_pods_beside_workers, with_pods, 3), .certificates = true},
    {SCENARIO(pass_attachment_to_pod, with_agents, 12)},
    {SCENARIO(detach_if_pod_leaves, with_agents, 4)},
    {SCENARIO(check_read_only_mode, with_agents, 6)},
    {SCENARIO(check_read_only_mode_after_worker, with_pods, 3), .certificates = true},
    {SCENARIO(share_snapshot_of_cache, with_agents, 5)},
    {SCENARIO(read_in_tree_disk, with_pods, 3), .certificates = true},
    {SCENARIO(read_device_through_snapshot, with_pods, 4), .certificates = true},
    {SCENARIO(let_other_pvcs_overtake_failing_imports, with_agents, 3)},
    {SCENARIO(clean_up_failed_device_snapshot, with_pods, 3), .certificates = true},
    {SCENARIO(keep_attachment_between_pods, with_agents, 3), .certificates = true},
    {SCENARIO(check_read_only_copy_in_other_zone, with_pods, 3), .certificates = true},
    {SCENARIO(let_other_pvcs_overtake_failing_attachments, with_agents, 3)},
    {SCENARIO(replace_disk_that_cannot_be_attached, with_agents, 3)},
    {SCENARIO(keep_attachment_of_last_disk, with_agents, 3)},
};

SIM_MAIN(scenarios)
