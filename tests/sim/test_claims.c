// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_claims.c - the whole volume populator: Imports, Clones and Uploads, through agents
 * and worker pods.
 */
#include <string.h>

#include "base/num.h"
#include "claims/controller.h"
#include "sim/claims_world.h"

#define OF_DATA "source: {kind: PersistentVolumeClaim, name: data}"
/*
 * A Clone with this name belongs to a DataVolume, so it waits until nothing can write to its
 * source.
 */
#define AT_REST "datavolume-0f8fad5b-d9cb-469f-a165-70867728950e"

static void await_no_leftovers(void)
{
    sim_await(sim_count(DC_KUBE_PVC, HIDDEN) == 0 && sim_count(DC_KUBE_POD, HIDDEN) == 0 &&
              sim_count(DC_KUBE_SNAPSHOT, HIDDEN) == 0 &&
              sim_count(DC_KUBE_VOLUMEATTACHMENT, NULL) == 0 && sim_running_fills() == 0 &&
              sim_copies(SIM_PARTIAL) == 0);
}

static void restart_controller(void)
{
    sim_stop_controller();
    sim_start_controller(NULL);
}

/* --- Imports --- */

static void import_in_direct_mode(void)
{
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_within(4 * SIM_SECOND, is_bound(claim));
    await_filled(claim, URL);
    await_no_leftovers();
    assert_int_equal(sim_copies(URL), 1);
}

static const char *fill_for_content_type(const json_t *claim)
{
    sim_await(is_bound(claim));
    const char *content =
        dc_json_annotation(sim_latest(claim), "cdi.kubevirt.io/storage.contentType");
    return content ? content : "";
}

/* KubeVirt uses this annotation to distinguish a disk image from files. */
static void annotate_pvcs_that_contain_a_disk_image(void)
{
    const json_t *image = create_import("image", URL);
    const json_t *tree = sim_create("{kind: Import, metadata: {namespace: app, name: tree}, "
                                    "spec: {contentType: archive, http: {url: '" URL "'}}}");
    const char *mode = "volumeMode: Filesystem";

    assert_string_equal(fill_for_content_type(create_claim("data", image, mode)), "kubevirt");
    assert_string_equal(
        fill_for_content_type(create_claim("copy", create_clone("copy", OF_DATA), mode)),
        "kubevirt");
    assert_string_equal(
        fill_for_content_type(create_claim("device", image, "volumeMode: Block")), "");
    assert_string_equal(fill_for_content_type(create_claim("files", tree, mode)), "");
    const json_t *of_files =
        create_clone("more", "source: {kind: PersistentVolumeClaim, name: files}");
    assert_string_equal(fill_for_content_type(create_claim("more", of_files, mode)), "");
    assert_string_equal(
        fill_for_content_type(create_claim_with(
            "own", image, "annotations: {cdi.kubevirt.io/storage.contentType: archive}", mode)),
        "archive");
    await_no_leftovers();
}

static void import_attached_with_secret(void)
{
    require_attachments();
    const json_t *import = sim_create(
        "{kind: Import, metadata: {namespace: app, name: image}, spec: {http: {url: '" URL
        "', secretRef: login}}}");
    const json_t *claim = create_claim("disk", import, "storageClassName: late");

    create_user("web", claim, "node-2");
    sim_within(2 * SIM_SECOND, is_waiting_for(claim, "SecretNotFound"));
    sim_create("{kind: Secret, metadata: {namespace: app, name: login}, stringData: "
               "{accessKeyId: a, secretKey: b}}");
    await_filled(claim, URL);
    await_no_leftovers();
}

static void import_by_shared_pod(void)
{
    allow_worker_pods();
    const json_t *import = create_import("image", URL);
    const json_t *one = create_claim("one", import, ""),
                 *other = create_claim("other", import, "");

    await_filled(one, URL);
    await_filled(other, URL);
    await_no_leftovers();
    sim_require(!sim_is_calm() || sim_requests(DC_KUBE_CREATE, DC_KUBE_POD) == 1,
                "each has had a pod");
}

static void lose_agent_and_source(void)
{
    sim_source(URL)->fill_ms = 10 * SIM_MINUTE;
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_filling(claim));
    sim_restart_agent(dc_json_annotation(hidden_claim_of(claim), DC_ANNOTATION_NODE));
    sim_await(is_filling(claim));
    sim_source(URL)->content = "newer";
    await_filled(claim, "newer");
    await_no_leftovers();
}

/* The volume is deleted despite the policy Retain, because it contains half an image. */
static void delete_a_pvc_while_it_is_populated(void)
{
    sim_create("{kind: StorageClass, metadata: {name: kept, " SIM_PRIVATE
               "}, provisioner: " SIM_DRIVER ", reclaimPolicy: Retain}");
    sim_source(URL)->fill_ms = SIM_DAY;
    const json_t *claim =
        create_claim("disk", create_import("image", URL), "storageClassName: kept");

    sim_await(is_filling(claim));
    sim_delete(claim);
    sim_within(2 * SIM_SECOND, !sim_latest(claim));
    await_no_leftovers();
    sim_await(sim_count(DC_KUBE_PV, NULL) == 0);
}

/*
 * I16: an agent that is down delays the deletion of a PVC, and so of its namespace, by two
 * minutes.
 */
static void delete_a_pvc_while_its_agent_is_down(void)
{
    sim_source(URL)->fill_ms = SIM_DAY;
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_filling(claim));
    const char *node = dc_json_annotation(hidden_claim_of(claim), DC_ANNOTATION_NODE);
    sim_set_agent_ready(node, false);
    sim_delete(claim);
    sim_within(125 * SIM_SECOND, !sim_latest(claim));
    assert_true(is_filling(claim));
    restart_controller();
    sim_set_agent_ready(node, true);
    await_no_leftovers();
}

static void warn_of_stall(void)
{
    sim_pause(&sim_provisioner, true);
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_within(2 * SIM_SECOND, sim_events(claim, "Provisioning") > 0);
    sim_within(11 * SIM_MINUTE, dc_json_at(population_of(claim), "status.lastError"));
    sim_pause(&sim_provisioner, false);
    await_filled(claim, URL);
}

/* I3: the PV is reserved for the temporary PVC's name, so Kubernetes binds the two. */
static void never_write_to_an_unrelated_volume(void)
{
    sim_stop_controller();
    const json_t *claim =
        create_claim("disk", create_import("image", URL), "storageClassName: late");
    const json_t *volume = sim_create(
        "{kind: PersistentVolume, metadata: {name: theirs}, spec: {storageClassName: late, "
        "accessModes: [ReadWriteOnce], "
        "capacity: {storage: 1Gi}, csi: {driver: " SIM_DRIVER
        ", volumeHandle: theirs}, claimRef: {namespace: " HIDDEN ", name: prime-%s}}}",
        sim_uid(claim));

    sim_set_content(volume, "their data");
    create_user("web", claim, NULL);
    sim_pause(&sim_provisioner, true);
    sim_start_controller(NULL);
    sim_await(dc_json_text_is(hidden_claim_of(claim), "spec.volumeName", "theirs"));
    sim_pause(&sim_provisioner, false);
    await_filled(claim, URL);
    sim_await(sim_latest(volume) && !dc_json_at(sim_latest(volume), "spec.claimRef"));
    assert_string_equal(sim_content(volume), "their data");
}

/* I13: a kept volume counts as populated only from its original source. */
static void do_not_accept_a_volume_populated_from_another_source(void)
{
    sim_create("{kind: StorageClass, metadata: {name: kept, " SIM_PRIVATE
               "}, provisioner: " SIM_DRIVER ", reclaimPolicy: Retain}");
    const json_t *first =
        create_claim("disk", create_import("image", URL), "storageClassName: kept");

    await_filled(first, URL);
    const json_t *volume =
        sim_get(DC_KUBE_PV, NULL, dc_json_str(sim_latest(first), "spec.volumeName"));
    sim_delete(first);
    sim_await(!sim_latest(first));
    sim_pause(&sim_provisioner, true);
    const json_t *second =
        create_claim("disk", create_import("other", URL "?other"), "storageClassName: kept");
    sim_await(hidden_claim_of(second));
    sim_patch(volume, "{spec: {claimRef: {uid: null, resourceVersion: null}}}");
    sim_await(is_bound(second));
    sim_pause(&sim_provisioner, false);
    sim_settle();
    /* A Population is best effort: a lost write and a crash leave an earlier status. */
    assert_true(is_waiting_for(second, "ClaimBoundElsewhere") ||
                (!sim_is_calm() &&
                 !dc_json_text_is(population_of(second), "status.phase", "Succeeded")));
}

static unsigned count_on_node(const char *node)
{
    unsigned n = 0;

    sim_each (volume, DC_KUBE_PV, NULL)
        n += strstr(sim_dump(dc_json_at(volume, "spec.nodeAffinity")), node) != NULL;
    return n;
}

/* A new controller continues where the previous one stopped. */
static void spread_replicas_over_nodes(void)
{
    const json_t *import = create_import("image", URL);

    for (int i = 0; i < 4; i++) {
        await_filled(create_claim_with(sim_text("data-db-%d", i), import,
                                       "annotations: {" DC_ANNOTATION_IMMEDIATE ": 'true'}",
                                       "storageClassName: late"),
                     URL);
        assert_in_range(count_on_node("node-1"), (unsigned)(i + 1) / 2, (unsigned)(i + 2) / 2);
        restart_controller();
    }
}

/* --- Structured errors --- */

static void check_error(const json_t *object, const char *remedy, int http_status,
                        bool checksum_differs)
{
    const json_t *error = dc_json_at(object, "status.error");

    assert_string_equal(dc_json_text_or_empty(error, "reason"), reason_of(object));
    assert_string_equal(dc_json_text_or_empty(error, "remedy"), remedy);
    assert_int_equal(dc_json_int(error, "httpStatus"), http_status);
    assert_int_equal(dc_json_bool(error, "checksumDiffers"), checksum_differs);
    assert_null(strstr(dc_json_text_or_empty(error, "message"), ". Fix"));
}

static void report_missing_source(void)
{
    sim_source(URL)->http_status = 404;
    const json_t *import = create_import("image", URL),
                 *claim = create_claim("disk", import, "");

    sim_within(2 * SIM_SECOND,
               is_waiting_for(claim, "SourceNotFound") &&
                   strcmp(reason_of(sim_latest(import)), "SourceNotFound") == 0);
    check_error(population_of(claim), "CorrectSource", 404, false);
    check_error(sim_latest(import), "CorrectSource", 404, false);

    /*
     * The next error has its own fields, which a new controller reads from the temporary PVC.
     */
    sim_source(URL)->http_status = 0;
    sim_source(URL)->wrong_checksum = true;
    sim_patch(claim, "{metadata: {annotations: {" DC_ANNOTATION_RETRY ": '1'}}}");
    sim_await(is_waiting_for(claim, "SourceCorrupt") &&
              dc_json_annotation(hidden_claim_of(claim), DC_ANNOTATION_FAILED));
    sim_delete(population_of(claim));
    restart_controller();
    sim_await(is_waiting_for(claim, "SourceCorrupt"));
    check_error(population_of(claim), "CorrectContent", 0, true);

    sim_source(URL)->wrong_checksum = false;
    sim_patch(claim, "{metadata: {annotations: {" DC_ANNOTATION_RETRY ": '2'}}}");
    await_filled(claim, URL);
    sim_require(!sim_is_calm() || !dc_json_at(population_of(claim), "status.error"),
                "the error has stayed");
}

static void note_released_failure(const json_t *claim, const char *reason, const char *message)
{
    sim_stop_controller();
    sim_patch(hidden_claim_of(claim),
              "{metadata: {annotations: {" DC_ANNOTATION_FAILED
              ": '{\"reason\":\"%s\",\"message\":\"%s\"}'}}}",
              reason, message);
    sim_start_controller(NULL);
}

/* Uses the errors and annotations of version 0.1. */
static void read_the_state_stored_by_release_0_1(void)
{
    sim_use_released_agents();
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_filling(claim));
    sim_source(URL)->http_status = 403;
    sim_await(is_waiting_for(claim, "AccessDenied") &&
              dc_json_annotation(hidden_claim_of(claim), DC_ANNOTATION_FAILED));
    check_error(population_of(claim), "CorrectAccess", 403, false);
    note_released_failure(
        claim, "SourceNotFound",
        "the server answers 410 (gone); correct the file, or the url of Import image");
    sim_await(is_waiting_for(claim, "SourceNotFound"));
    check_error(population_of(claim), "CorrectSource", 410, false);
    sim_source(URL)->http_status = 0;
    note_released_failure(claim, "SourceUnreachable", "given up after 5 attempts");
    await_filled(claim, URL);
}

/* --- Uploads --- */

static void populate_from_an_upload(void)
{
    const json_t *upload = create_upload("image");
    const json_t *claim = create_claim("disk", upload, "");

    sim_within(2 * SIM_SECOND, dc_json_has_condition(sim_latest(upload), "Ready"));
    const json_t *second = create_claim("second", upload, "");
    sim_within(2 * SIM_SECOND, is_waiting_for(second, "InvalidSource"));
    assert_int_equal(sim_count(DC_KUBE_PV, NULL), 0);
    sim_send_upload("app", "image", "sent");
    sim_await(is_bound(claim));
    assert_false(is_bound(second));
    sim_delete(second); /* Otherwise the Upload would serve this PVC next. */
    await_filled(claim, "sent");
    await_no_leftovers();
}

static void populate_from_an_upload_with_a_worker_pod(void)
{
    allow_worker_pods();
    populate_from_an_upload();
}

/* --- Clones --- */

static const json_t *create_data(void)
{
    sim_allow_faults(false);
    const json_t *data = sim_create_filled_claim("app", "data", "v1");
    sim_allow_faults(true);
    return data;
}

static void clone_by_one_snapshot(void)
{
    create_data();
    const json_t *clone = create_clone("copy", OF_DATA);
    const json_t *one = create_claim("one", clone, ""),
                 *other = create_claim("other", clone, "");

    await_filled(one, "v1");
    await_filled(other, "v1");
    await_no_leftovers();
    sim_await(sim_copies("v1") == 3);
}

static void clone_granted_snapshot(void)
{
    sim_create_filled_claim("images", "data", "golden");
    const json_t *snapshot =
        sim_create("{kind: VolumeSnapshot, metadata: {namespace: images, name: golden}, spec: "
                   "{source: {persistentVolumeClaimName: data}}}");
    const json_t *claim = create_claim(
        "disk",
        create_clone(
            "copy",
            "source: {kind: VolumeSnapshot, namespace: images, name: golden}, strategy: copy"),
        "");

    sim_within(2 * SIM_SECOND, is_waiting_for(claim, "CloneNotGranted"));
    sim_create("{kind: ReferenceGrant, metadata: {namespace: images, name: app}, spec: {"
               "from: [{group: '', kind: PersistentVolumeClaim, namespace: app}], to: "
               "[{group: " DC_SNAPSHOT_GROUP ", kind: VolumeSnapshot}]}}");
    await_filled(claim, "golden");
    await_no_leftovers();
    assert_string_equal(sim_content(snapshot), "golden");
}

static void copy_between_nodes(void)
{
    const json_t *data =
        sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: app, name: data, "
                   "annotations: {" DC_ANNOTATION_SELECTED_NODE ": node-1}}, "
                   "spec: {storageClassName: late, accessModes: [ReadWriteOnce], resources: "
                   "{requests: {storage: 1Gi}}}}");

    sim_await(is_bound(data));
    sim_set_content(data, "v1");
    const json_t *claim =
        create_claim("disk", create_clone("copy", OF_DATA), "storageClassName: late");
    create_user("web", claim, "node-2");
    await_filled(claim, "v1");
    await_no_leftovers();
    sim_await(sim_count(DC_KUBE_PV, NULL) == 2);
    assert_string_equal(sim_content(data), "v1");
}

static void copy_between_pods(void)
{
    allow_worker_pods();
    copy_between_nodes();
}

/*
 * A second PV for the same device must never be used on a node, because the user's pod could
 * not start there.
 */
static void check_device(const struct sim_change *change)
{
    const json_t *volume;
    size_t i;

    check_invariants(change);
    if (change->kind == DC_KUBE_POD && !change->before)
        json_array_foreach (dc_json_at(change->after, "spec.volumes"), i, volume)
            assert_null(strstr(dc_json_text_or_empty(volume, "persistentVolumeClaim.claimName"),
                               DC_COPY_SOURCE_NAME_PREFIX));
}

static void copy_device_by_pod(void)
{
    allow_worker_pods();
    const json_t *data = sim_create("{kind: PersistentVolumeClaim, metadata: {namespace: app, "
                                    "name: data}, spec: {storageClassName: fast, "
                                    "volumeMode: Block, accessModes: [ReadWriteOnce], "
                                    "resources: {requests: {storage: 1Gi}}}}");

    sim_await(is_bound(data));
    sim_set_content(data, "v1");
    await_filled(create_claim("disk", create_clone("copy", OF_DATA ", strategy: copy"),
                              "volumeMode: Block"),
                 "v1");
    await_no_leftovers();
    sim_await(sim_copies("v1") == 2);
}

static void write_and_leave(const json_t *data, const json_t *writer, const char *content)
{
    sim_set_content(data, content);
    sim_delete(writer);
    sim_await(!sim_latest(writer));
}

static const json_t *start_writer(const json_t *data)
{
    const json_t *writer = create_user("writer", data, NULL);

    sim_await(dc_json_has_condition(sim_latest(writer), "Ready"));
    sim_set_content(data, "torn");
    return writer;
}

static void wait_until_the_source_has_no_writer(void)
{
    const json_t *data = create_data(), *writer = start_writer(data);

    sim_settle();
    const json_t *claim = create_claim("disk", create_clone(AT_REST, OF_DATA), "");
    sim_within(2 * SIM_SECOND, is_waiting_for(claim, "CloneSourceInUse"));
    write_and_leave(data, writer, "v2");
    await_filled(claim, "v2");
    await_no_leftovers();
}

/* A writer starts and exits during the snapshot, while no controller runs. */
static void distrust_unwatched_snapshot(void)
{
    const json_t *data = create_data();

    sim_pause(&sim_snapshotter, true);
    const json_t *claim = create_claim("disk", create_clone(AT_REST, OF_DATA), "");
    sim_await(sim_count(DC_KUBE_SNAPSHOTCONTENT, NULL) == 1);
    sim_stop_controller();
    const json_t *writer = start_writer(data);
    sim_pause(&sim_snapshotter, false);
    sim_await(sim_copies("torn") == 2);
    write_and_leave(data, writer, "v2");
    sim_start_controller(NULL);
    await_filled(claim, "v2");
    await_no_leftovers();
}

static void start_over_when_the_snapshot_is_deleted(void)
{
    create_data();
    sim_pause(&sim_provisioner, true);
    const json_t *claim = create_claim("disk", create_clone("copy", OF_DATA), "");

    sim_await(hidden_claim_of(claim));
    sim_delete(sim_next(DC_KUBE_SNAPSHOT, HIDDEN, NULL));
    sim_pause(&sim_provisioner, false);
    await_filled(claim, "v1");
    await_no_leftovers();
}

/* Kubernetes has bound the source to an Available PV, so it lacks its data. */
static void refuse_an_unpopulated_source(void)
{
    const json_t *volume = sim_create("{kind: PersistentVolume, metadata: {name: any}, spec: "
                                      "{storageClassName: fast, accessModes: [ReadWriteOnce], "
                                      "capacity: {storage: 1Gi}, csi: {driver: " SIM_DRIVER
                                      ", volumeHandle: any}}}");

    sim_set_content(volume, "not the image");
    const json_t *data = create_claim("data", create_import("image", URL), "volumeName: any");
    sim_await(is_bound(data));
    const json_t *claim = create_claim("disk", create_clone("copy", OF_DATA), "");
    sim_settle();
    assert_true(is_waiting_for(claim, "CloneSourceNotBound"));
}

/* --- Scenarios --- */

static struct dc_claims_settings by_agents = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static struct dc_claims_settings by_pods = {.token_s = 3600};
static const struct dc_controller_entry with_agents[] = {{&dc_claims_controller, &by_agents},
                                                         {0}};
static const struct dc_controller_entry with_pods[] = {{&dc_claims_controller, &by_pods}, {0}};
static const char *const args[] = {"--upload-url=https://gateway.example.org", NULL};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE,  SIM_SNAPSHOTS, &sim_resizer, &sim_scheduler,
    &sim_kubelet, &sim_agent,    &attacher,    NULL};

#define SCENARIO(function, who, runs)                                     \
    .name = #function, .run = function, .controllers = who, .args = args, \
    .neighbours = neighbours, .max_runs = runs
#define CHECKED(function, who, runs) SCENARIO(function, who, runs), .check = check_invariants

static const struct sim_scenario scenarios[] = {
    {CHECKED(import_in_direct_mode, with_agents, 0)},
    {CHECKED(annotate_pvcs_that_contain_a_disk_image, with_agents, 3)},
    {CHECKED(import_attached_with_secret, with_agents, 30)},
    {CHECKED(import_by_shared_pod, with_pods, 20), .certificates = true},
    {CHECKED(lose_agent_and_source, with_agents, 10)},
    {CHECKED(delete_a_pvc_while_it_is_populated, with_agents, 30)},
    {CHECKED(delete_a_pvc_while_its_agent_is_down, with_agents, 5)},
    {CHECKED(warn_of_stall, with_agents, 1)},
    {CHECKED(never_write_to_an_unrelated_volume, with_agents, 15)},
    {CHECKED(do_not_accept_a_volume_populated_from_another_source, with_agents, 0)},
    {CHECKED(spread_replicas_over_nodes, with_agents, 1)},
    {CHECKED(report_missing_source, with_agents, 5)},
    {CHECKED(read_the_state_stored_by_release_0_1, with_agents, 1)},
    {CHECKED(retry_after_the_secret_is_corrected, with_agents, 3)},
    {CHECKED(retry_after_the_secret_is_corrected_during_a_restart, with_agents, 1)},
    {CHECKED(populate_from_an_upload, with_agents, 20), .certificates = true},
    {CHECKED(populate_from_an_upload_with_a_worker_pod, with_pods, 10), .certificates = true},
    {CHECKED(clone_by_one_snapshot, with_agents, 20)},
    {CHECKED(clone_granted_snapshot, with_agents, 15)},
    {CHECKED(copy_between_nodes, with_agents, 10), .certificates = true},
    {CHECKED(copy_between_pods, with_pods, 20), .certificates = true},
    {SCENARIO(copy_device_by_pod, with_pods, 5), .check = check_device, .certificates = true},
    {CHECKED(wait_until_the_source_has_no_writer, with_agents, 5)},
    {CHECKED(distrust_unwatched_snapshot, with_agents, 1)},
    {CHECKED(start_over_when_the_snapshot_is_deleted, with_agents, 1)},
    {CHECKED(refuse_an_unpopulated_source, with_agents, 1)},
    {CHECKED(clone_a_source_whose_size_the_driver_rounded_up, with_agents, 1)},
    {CHECKED(restore_a_snapshot_and_expand_the_volume, with_agents, 0)},
    {CHECKED(copy_without_expansion, with_agents, 20)},
    {CHECKED(copy_without_resizer, with_agents, 20)},
    {CHECKED(find_pool_of_snapshot, with_agents, 20)},
    {CHECKED(copy_without_snapshot, with_agents, 10)},
    {CHECKED(copy_without_snapshotter, with_agents, 1)},
    {CHECKED(copy_by_pod_after_use, with_pods, 5), .certificates = true},
    {CHECKED(zero_the_extra_space_of_a_larger_clone, with_agents, 10)},
    {CHECKED(zero_the_extra_space_with_a_worker_pod, with_pods, 5), .certificates = true},
    {CHECKED(ignore_used_size_of_snapshot, with_agents, 1)},
    {CHECKED(refuse_a_failing_restore_if_the_strategy_is_csi, with_agents, 1)},
    {CHECKED(populate_only_on_nodes_that_the_cdi_object_allows, with_agents, 1)},
    {CHECKED(run_worker_pods_only_on_allowed_nodes, with_agents, 1), .certificates = true},
    {CHECKED(write_the_population_once_for_a_fast_import, with_agents, 1)},
    {CHECKED(replace_older_population, with_agents, 5)},
    {CHECKED(survive_refused_populations, with_agents, 1), .serve = serve_refusals},
    {CHECKED(defer_status_writes_while_pvcs_keep_arriving, with_agents, 1)},
    {CHECKED(skip_counting_layers_for_a_pvc, with_agents, 5)},
    {CHECKED(download_layers_once_for_all_probes, with_agents, 5)},
    {CHECKED(report_failing_webhook, with_agents, 1), .serve = serve_refusals},
    {CHECKED(report_refused_token, with_agents, 1), .serve = serve_refusals,
     .certificates = true},
    {CHECKED(await_long_listing, with_agents, 1)},
    {CHECKED(refuse_large_certificates, with_agents, 1)},
    {CHECKED(probe_imports_once_an_agent_is_ready, with_agents, 5)},
    {CHECKED(share_probe_slots_fairly_between_namespaces, with_agents, 1)},
    {CHECKED(close_uploads_when_their_pvcs_are_deleted, with_agents, 1), .certificates = true},
    {CHECKED(close_uploads_whose_pvcs_were_deleted_during_a_restart, with_agents, 0),
     .certificates = true},
};

SIM_MAIN(scenarios)
