// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_claim_safety.c - the volume populator copies all of a consistent source, and never
 * touches unrelated data.
 */
#include <string.h>

#include "base/num.h"
#include "claims/controller.h"
#include "rpc/fill_error.h"
#include "runtime/storage/kept_volume.h"
#include "runtime/storage/traits.h"
#include "sim/claims_world.h"
#include "sim/etcd.h"
#include "sim/neighbours/storage.h"

#define OF_DATA "source: {kind: PersistentVolumeClaim, name: data}"
/*
 * A Clone with this name belongs to a DataVolume, so it waits until nothing can write to its
 * source.
 */
#define AT_REST "datavolume-0f8fad5b-d9cb-469f-a165-70867728950e"

static const json_t *create_data(void)
{
    sim_allow_faults(false);
    const json_t *data = sim_create_filled_claim("app", "data", "v1");
    sim_allow_faults(true);
    return data;
}

static const json_t *volume_of(const json_t *claim)
{
    return sim_get(DC_KUBE_PV, NULL, dc_json_str(sim_latest(claim), "spec.volumeName"));
}

/* --- Clones of a source without writers --- */

static const json_t *start_pod(const json_t *pod)
{
    sim_await(dc_json_has_condition(sim_latest(pod), "Ready"));
    return pod;
}

static void remove_pod(const json_t *pod)
{
    sim_delete(pod);
    sim_await(!sim_latest(pod));
}

/*
 * A read-only pod does not delay a clone. A node that has the volume attached without a pod may
 * not have flushed it yet.
 */
static void distinguish_reading_pods_from_writing_pods(void)
{
    const json_t *data = create_data(), *clone = create_clone(AT_REST, OF_DATA);
    const json_t *reader = start_pod(sim_create(
        "{kind: Pod, metadata: {namespace: app, name: reader}, spec: {containers: [{name: "
        "main, "
        "image: app, volumeMounts: [{name: data, mountPath: /data, readOnly: true}]}], "
        "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]}}"));

    await_filled(create_claim("beside-reader", clone, ""), "v1");
    remove_pod(reader);

    const json_t *attachment = sim_create(
        "{kind: VolumeAttachment, metadata: {name: left}, spec: {attacher: " SIM_DRIVER
        ", nodeName: node-1, source: {persistentVolumeName: %s}}}",
        sim_name(volume_of(data)));
    sim_settle();
    const json_t *claim = create_claim("after-node", clone, "");
    sim_within(2 * SIM_SECOND, is_waiting_for(claim, "CloneSourceInUse"));
    sim_set_content(data, "flushed");
    sim_delete(attachment);
    await_filled(claim, "flushed");
}

/* A writer starts and exits while one snapshot is taken for two PVCs. */
static void discard_a_snapshot_taken_during_a_write(void)
{
    const json_t *data = create_data(), *clone = create_clone(AT_REST, OF_DATA);

    sim_pause(&sim_snapshotter, true);
    const json_t *one = create_claim("one", clone, ""),
                 *other = create_claim("other", clone, "");
    sim_await(sim_count(DC_KUBE_SNAPSHOTCONTENT, NULL) > 0);
    const json_t *writer = start_pod(create_user("writer", data, NULL));
    sim_await(is_waiting_for(one, "CloneSourceInUse") &&
              is_waiting_for(other, "CloneSourceInUse"));
    remove_pod(writer);
    sim_settle();

    /* The driver took the snapshot at an unknown time after the request. */
    sim_set_content(data, "torn");
    sim_pause(&sim_snapshotter, false);
    sim_await(sim_copies("torn") > 1);
    sim_set_content(data, "v2");
    await_filled(one, "v2");
    await_filled(other, "v2");
}

/* The writer has exited by the time that the worker pod is gone. */
static void discard_a_copy_made_during_a_write(void)
{
    const json_t *data = create_data();

    allow_worker_pods();
    sim_each (class, DC_KUBE_SNAPSHOTCLASS, NULL)
        sim_delete(class);
    const json_t *claim =
        create_claim("disk", create_clone("copy", OF_DATA ", strategy: copy"), "");

    sim_await(sim_running_fills() == 1);
    const json_t *first = hidden_claim_of(claim), *worker = sim_next(DC_KUBE_POD, HIDDEN, NULL);

    sim_set_finalizer(worker, "example.org/slow", true);
    const json_t *writer = start_pod(create_user("writer", data, NULL));

    sim_await(dc_json_is_deleting(sim_latest(worker)));
    sim_stop_controller();
    remove_pod(writer);
    sim_start_controller(NULL);
    sim_set_finalizer(worker, "example.org/slow", false);
    await_filled(claim, "v1");
    /* In other runs, the copy may end before the controller sees the writer. */
    sim_require_if_calm(!sim_equal(sim_latest(claim), first, "spec.volumeName"));
}

/* --- Drivers that copy live files --- */

static const json_t *create_share(bool clones_volumes)
{
    sim_patch(sim_get(DC_KUBE_STORAGECLASS, NULL, "fast"),
              "{metadata: {annotations: {" DC_ANNOTATION_SNAPSHOTS_ATOMIC ": 'false'%s}}}",
              clones_volumes ? ", " DC_ANNOTATION_EXACT_RESTORES
                               ": 'false', " DC_ANNOTATION_EXACT_CLONES ": 'true'"
                             : "");
    return create_data();
}

static void await_writer_of(const json_t *data)
{
    const json_t *writer = start_pod(create_user("writer", data, NULL));

    sim_set_content(data, "torn");
    sim_settle();
    const json_t *claim = create_claim("disk", create_clone("copy", OF_DATA), "");

    sim_await(is_waiting_for(claim, "CloneSourceInUse"));
    await_filled(
        create_claim("live", create_clone("live", OF_DATA ", acceptedLosses: [LiveFiles]"), ""),
        "torn");
    sim_set_content(data, "v2");
    remove_pod(writer);
    await_filled(claim, "v2");
}

static void await_writer_before_cloning_live_files(void)
{
    await_writer_of(create_share(true));
}

static void await_writer_before_a_snapshot_of_live_files(void)
{
    await_writer_of(create_share(false));
}

static void discard_live_files_cloned_during_an_outage(void)
{
    const json_t *data = create_share(true);

    sim_pause(&sim_provisioner, true);
    const json_t *claim = create_claim("disk", create_clone("copy", OF_DATA), "");

    sim_await(hidden_claim_of(claim));
    sim_settle();
    sim_stop_controller();
    const json_t *writer = start_pod(create_user("writer", data, NULL));

    sim_set_content(data, "torn");
    sim_pause(&sim_provisioner, false);
    sim_await(sim_copies("torn") > 1);
    sim_set_content(data, "v2");
    remove_pod(writer);
    sim_start_controller(NULL);
    await_filled(claim, "v2");
}

/* --- Exact copies --- */

static void refuse_an_exact_copy_of_files_by_a_pod(void)
{
    create_data();
    allow_worker_pods();
    const json_t *clone = create_clone("copy", OF_DATA ", exact: true");
    const json_t *claim = create_claim("disk", clone, "");

    sim_await(is_waiting_for(claim, "CloneRefused"));
    assert_null(hidden_claim_of(claim));
    sim_patch(clone, "{spec: {acceptedLosses: [MetadataNotPreserved]}}");
    await_filled(claim, "v1");
}

/* --- A restore of etcd --- */

/* The provisioner is asked again after the restore, and may return the user's storage. */
static void await_volume_after_etcd_restore(void)
{
    sim_pause(&sim_provisioner, true);
    const json_t *import = create_import("image", URL),
                 *claim = create_claim("disk", import, "");

    sim_await(hidden_claim_of(claim));
    const json_t *first = hidden_claim_of(claim);

    sim_save_etcd();
    sim_pause(&sim_provisioner, false);
    await_filled(claim, URL);
    sim_stop_controller();
    sim_pause(&sim_provisioner, true);
    sim_restore_etcd();
    sim_patch(import, "{spec: {http: {url: '" URL "2'}}}");
    sim_start_controller(NULL);
    sim_await(is_waiting_for(claim, "VolumeMayBeUsed"));
    sim_pause(&sim_provisioner, false);
    sim_await(is_bound(first));
    /* Nothing shows what the new PV contains, so the user has to decide. */
    sim_settle();
    assert_false(is_bound(claim));
    assert_true(is_waiting_for(claim, "VolumeMayBeUsed"));
    sim_patch(claim, "{metadata: {annotations: {" DC_ANNOTATION_RETRY ": again}}}");
    sim_await(is_bound(claim));
    assert_string_equal(sim_content(claim), URL "2");
}

/* Only the two agents know that the user has had the volume. */
static void keep_volume_after_etcd_restore_without_agents(void)
{
    sim_allow_faults(false);
    allow_worker_pods();
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(sim_running_fills() == 1);
    sim_save_etcd();
    await_filled(claim, URL);
    sim_set_content(claim, "orders");
    sim_stop_controller();
    sim_restore_etcd();
    sim_set_agent_ready("node-1", false);
    sim_set_agent_ready("node-2", false);
    sim_allow_faults(true);
    sim_start_controller(NULL);
    sim_await(is_bound(claim));
    sim_settle();
    assert_string_equal(sim_content(claim), URL);
    assert_int_equal(sim_copies("orders"), 1);
}

/*
 * The plain Clone's snapshot is taken while the disk is in use, but becomes ready only after
 * the writer has exited.
 */
static void do_not_share_a_live_snapshot_with_an_exact_clone(void)
{
    const json_t *data = create_data(), *writer = start_pod(create_user("writer", data, NULL));

    sim_set_content(data, "torn");
    sim_pause(&sim_snapshot_uploader, true);
    sim_settle();
    const json_t *careful = create_claim("careful", create_clone(AT_REST, OF_DATA), "");
    sim_await(is_waiting_for(careful, "CloneSourceInUse"));
    const json_t *plain = create_claim("plain", create_clone("copy", OF_DATA), "");
    sim_await(sim_copies("torn") == 2);
    sim_each (snapshot, DC_KUBE_SNAPSHOT, HIDDEN)
        assert_null(strstr(sim_dump(snapshot), sim_uid(careful)));
    sim_set_content(data, "v2");
    remove_pod(writer);
    sim_pause(&sim_snapshot_uploader, false);
    await_filled(plain, "torn");
    await_filled(careful, "v2");
}

/* --- Journals --- */

static const Decant__V1alpha1__StartFillRequest *find_start(const struct sim_call *call)
{
    return strcmp(call->method, "StartFill") == 0 ? (const void *)call->request : NULL;
}

static void answer_start(struct sim_call *call, Decant__V1alpha1__FillStatus *status)
{
    status->fill_id = find_start(call)->fill_id;
    status->generation = find_start(call)->generation;
    status->change = 1;
    sim_answer(call, &status->base);
}

static const json_t *find_source_volume(const json_t *pod)
{
    const json_t *volume;
    size_t i;

    json_array_foreach (dc_json_at(pod, "spec.volumes"), i, volume)
        if (strstr(dc_json_text_or_empty(volume, "persistentVolumeClaim.claimName"),
                   DC_COPY_SOURCE_NAME_PREFIX))
            return volume;
    return NULL;
}

/* Simulates a worker whose driver mounts read-only volumes with norecovery. */
static bool skip_journal(struct sim_call *call)
{
    Decant__V1alpha1__FillStatus status = DECANT__V1ALPHA1__FILL_STATUS__INIT;
    const json_t *source = find_source_volume(call->pod);
    struct dc_err err = {0};

    if (!find_start(call) || !source)
        return false;
    if (!dc_json_bool(source, "persistentVolumeClaim.readOnly")) {
        sim_require(!dc_json_at(call->pod, "spec.securityContext.fsGroup"),
                    "kubelet gives the source's files to the worker's group");
        return false;
    }
    (void)dc_fail(&err, DC_NOT_REPLAYED, 0, "mounted with norecovery");
    status.phase = DECANT__V1ALPHA1__FILL_PHASE__FAILED;
    status.error = dc_fill_error_new(&err);
    answer_start(call, &status);
    protobuf_c_message_free_unpacked(&status.error->base, NULL);
    return true;
}

static void copy_with_journal(const char *template_patch)
{
    const json_t *template = sim_create_file("deploy/worker/podtemplate.yaml");

    sim_patch(template, "%s", template_patch);
    create_data();
    sim_serve_calls(skip_journal);
    await_filled(create_claim("disk", create_clone("copy", OF_DATA ", strategy: copy"), ""),
                 "v1");
}

static void replay_journal_in_pod(void)
{
    copy_with_journal("{}");
}

static void replay_journal_without_group(void)
{
    copy_with_journal("{template: {spec: {securityContext: {fsGroup: 1000}}}}");
}

static const json_t *create_snapshot_copy(void)
{
    create_data();
    sim_create("{kind: VolumeSnapshot, metadata: {namespace: app, name: shot}, spec: "
               "{source: {persistentVolumeClaimName: data}}}");
    return create_claim(
        "disk",
        create_clone("copy", "source: {kind: VolumeSnapshot, name: shot}, strategy: copy"), "");
}

/* A volume restored from a snapshot is temporary, so replaying its journal is harmless. */
static bool require_writable_source(struct sim_call *call)
{
    const Decant__V1alpha1__StartFillRequest *start = find_start(call);

    if (start && strcmp(sim_namespace(call->pod), HIDDEN) == 0)
        assert_false(
            dc_json_bool(find_source_volume(call->pod), "persistentVolumeClaim.readOnly"));
    else if (start)
        assert_true(start->source->volume->volume->temporary);
    return false;
}

static void replay_journal_of_snapshot(void)
{
    sim_serve_calls(require_writable_source);
    await_filled(create_snapshot_copy(), "v1");
}

static void replay_journal_of_snapshot_in_pod(void)
{
    allow_worker_pods();
    replay_journal_of_snapshot();
}

/* --- Preserving everything in the source --- */

static bool leave_out_socket(struct sim_call *call)
{
    Decant__V1alpha1__FillStatus status = DECANT__V1ALPHA1__FILL_STATUS__INIT;
    Decant__V1alpha1__VolumeContent content = DECANT__V1ALPHA1__VOLUME_CONTENT__INIT;
    char left_out[] = "1 socket";

    if (!find_start(call))
        return false;
    sim_set_content_at(find_start(call)->volume->volume_handle, URL);
    sim_record_version(URL, URL);
    content.left_out = left_out;
    status.content = &content;
    status.phase = DECANT__V1ALPHA1__FILL_PHASE__SUCCEEDED;
    answer_start(call, &status);
    return true;
}

static void report_files_that_were_left_out(void)
{
    sim_serve_calls(leave_out_socket);
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    await_filled(claim, URL);
    sim_within(2 * SIM_SECOND, sim_events(claim, "ContentLeftOut") == 1);
    sim_await(dc_json_text_is(population_of(claim), "status.phase", "Succeeded"));
    assert_true(dc_json_text_is(population_of(claim), "status.leftOut", "1 socket"));
}

static bool has_capability(const json_t *pod, const char *name)
{
    const json_t *container = json_array_get(dc_json_at(pod, "spec.containers"), 0);

    return sim_contains(dc_json_at(container, "securityContext.capabilities.add"), name);
}

static const json_t *find_worker(const json_t *claim)
{
    sim_each (pod, DC_KUBE_POD, HIDDEN)
        if (dc_json_find(dc_json_at(pod, "spec.volumes"), "persistentVolumeClaim.claimName",
                         sim_name(hidden_claim_of(claim))))
            return pod;
    sim_fail("no pod fills claim %s", sim_name(claim));
}

/* Another PVC needs no capability, and would otherwise share the pod. */
static void fill_with_capability(const char *name, const char *spec, const char *capability)
{
    const json_t *import = sim_create(
        "{kind: Import, metadata: {namespace: app, name: %s}, spec: {http: {url: '" URL
        "'}, %s}}",
        name, spec);
    const char *plain_name = sim_text("beside-%s", name);
    const json_t *plain = create_claim(plain_name, create_import(plain_name, URL), "");
    const json_t *claim = create_claim(name, import, "");

    /* After a failed request, one pod may start only when the other has finished. */
    sim_await(is_filling(plain) || is_filling(claim));
    const json_t *first = is_filling(plain) ? plain : claim;
    const json_t *second = first == plain ? claim : plain;

    assert_int_equal(has_capability(find_worker(first), capability), first == claim);
    sim_await(is_filling(second));
    sim_require_if_calm(is_filling(first));
    assert_int_equal(has_capability(find_worker(second), capability), second == claim);
    await_filled(claim, URL);
    await_filled(plain, URL);
}

#define OWNER "{uid: 1000, gid: 1000, mode: 384, mtime: 0}"

/* Restoring a backup needs a pod that can change file owners and create device nodes. */
static void restore_a_backup_with_a_worker_pod(void)
{
    allow_worker_pods();
    fill_with_capability(
        "disk", "exact: {size: 1048576, file: " OWNER ", directory: " OWNER "}", "CHOWN");
    fill_with_capability("tree", "contentType: archive, deviceNodes: create", "MKNOD");
}

/* --- What Decant may delete --- */

static bool is_retained(const char *name, const json_t *source, const json_t *owner)
{
    const json_t *claim = create_claim_with(
        name, source, sim_text("ownerReferences: [%s]", sim_owner_reference(owner)),
        "storageClassName: kept");

    await_filled(claim, URL);
    return dc_json_text_is(volume_of(claim), "spec.persistentVolumeReclaimPolicy", "Retain");
}

/*
 * Despite the policy Retain, an export's temporary volume is deleted with its PVC. Other
 * volumes are not.
 */
static void delete_an_exports_volume_despite_retain(void)
{
    const json_t *import = create_import("image", URL);
    const json_t *export =
        sim_create("{kind: VolumeExport, metadata: {namespace: app, name: backup}, spec: "
                   "{source: {kind: VolumeSnapshot, name: shot}}}");

    sim_create("{kind: StorageClass, metadata: {name: kept, " SIM_PRIVATE
               "}, provisioner: " SIM_DRIVER ", reclaimPolicy: Retain}");
    assert_false(
        is_retained(sim_text(DC_EXPORT_ID_PREFIX "%s", sim_uid(export)), import, export));
    assert_true(is_retained("export-of-mine", import, export));

    /* If the storage may be shared, the PV survives, and must be reported as kept. */
    sim_create("{kind: StorageClass, metadata: {name: unknown}, provisioner: " SIM_DRIVER
               ", reclaimPolicy: Retain}");
    const json_t *claim =
        create_claim_with(sim_text(DC_EXPORT_ID_PREFIX "%s.1", sim_uid(export)), import,
                          sim_text("ownerReferences: [%s]", sim_owner_reference(export)),
                          "storageClassName: unknown");

    await_filled(claim, URL);
    const json_t *volume = volume_of(claim);
    enum dc_kept_reason reason;

    sim_delete(claim);
    sim_await(dc_volume_is_kept(sim_latest(volume), HIDDEN, &reason));
    assert_int_equal(reason, DC_KEPT_MAYBE_SHARED);
}

/*
 * Another team's objects carry Decant's labels, with the UID of a PVC that is being populated
 * or of none.
 */
static void ignore_forged_labels(void)
{
    create_data();
    sim_create_filled_claim("other", "data", "theirs");
    sim_pause(&sim_snapshotter, true);
    const json_t *claim = create_claim("disk", create_clone("copy", OF_DATA), "");
    sim_await(sim_count(DC_KUBE_SNAPSHOTCONTENT, NULL) == 1);

    const json_t *ours = sim_next(DC_KUBE_SNAPSHOT, HIDDEN, NULL);
    const char *marks =
        sim_text("labels: %s, annotations: %s", sim_dump(dc_json_at(ours, "metadata.labels")),
                 sim_dump(dc_json_at(ours, "metadata.annotations")));
    const json_t *content = sim_create(
        "{kind: VolumeSnapshotContent, metadata: {name: decant-forged, %s}, spec: "
        "{driver: " SIM_DRIVER ", deletionPolicy: Retain, source: {snapshotHandle: theirs}, "
        "volumeSnapshotRef: {namespace: other, name: forged}}}",
        marks);
    sim_pause(&sim_snapshotter, false);
    await_filled(claim, "v1");
    sim_stop_controller();
    sim_start_controller(NULL);
    sim_settle();
    assert_non_null(sim_latest(content));
    assert_false(dc_json_is_deleting(sim_latest(content)));
    sim_delete(content);
}

/* --- Storage that may be shared (I18) --- */

static void refuse_a_class_with_one_shared_directory(void)
{
    sim_create("{kind: StorageClass, metadata: {name: teams}, provisioner: " SIM_DRIVER
               ", parameters: {subDir: all}}");
    const json_t *claim =
        create_claim("disk", create_import("image", URL), "storageClassName: teams");

    sim_await(is_waiting_for(claim, "SharedStorage"));
    sim_settle();
    assert_null(hidden_claim_of(claim));
    assert_int_equal(sim_count(DC_KUBE_PV, NULL), 0);
}

/* An administrator removes them in the end. */
static void expect_only_retained_volumes(void)
{
    sim_settle();
    assert_true(sim_count(DC_KUBE_PV, NULL) > 0);
    sim_require_if_calm(sim_count(DC_KUBE_PV, NULL) <= 3);
    sim_each (volume, DC_KUBE_PV, NULL) {
        assert_string_equal(dc_json_str(volume, "spec.persistentVolumeReclaimPolicy"),
                            "Retain");
        sim_patch(volume, "{spec: {persistentVolumeReclaimPolicy: Delete}}");
    }
}

static void expect_volumes_retained(const json_t *claim)
{
    sim_delete(claim);
    sim_await(!sim_latest(claim) && sim_count(DC_KUBE_PVC, HIDDEN) == 0);
    expect_only_retained_volumes();
}

static void retain_a_volume_that_may_be_shared(void)
{
    sim_create("{kind: StorageClass, metadata: {name: kept}, provisioner: " SIM_DRIVER
               ", reclaimPolicy: Retain}");
    sim_source(URL)->fill_ms = SIM_DAY;
    const json_t *claim =
        create_claim("disk", create_import("image", URL), "storageClassName: kept");

    sim_await(is_filling(claim));
    expect_volumes_retained(claim);
}

static bool find_content(struct sim_call *call)
{
    Decant__V1alpha1__FillStatus status = DECANT__V1ALPHA1__FILL_STATUS__INIT;
    struct dc_err err = {0};

    if (!find_start(call))
        return false;
    (void)dc_fail(&err, DC_NOT_EMPTY, 0, "it has \"thesis.tex\"");
    status.phase = DECANT__V1ALPHA1__FILL_PHASE__FAILED;
    status.error = dc_fill_error_new(&err);
    answer_start(call, &status);
    protobuf_c_message_free_unpacked(&status.error->base, NULL);
    return true;
}

/* The StorageClass has the policy Delete, which would destroy those files. */
static void retain_a_volume_that_contained_files(void)
{
    sim_serve_calls(find_content);
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_waiting_for(claim, "VolumeNotEmpty") &&
              dc_json_text_is(population_of(claim), "status.phase", "Failed"));
    sim_each (volume, DC_KUBE_PV, NULL)
        sim_await(dc_volume_is_retained(sim_latest(volume)));
    expect_volumes_retained(claim);
}

static void retain_content_found_by_pod(void)
{
    allow_worker_pods();
    retain_a_volume_that_contained_files();
}

static void replace_agent_pod(const json_t *pod)
{
    dc_autojson json_t *was = json_deep_copy(pod);

    sim_delete(pod);
    sim_await(!sim_latest(was));
    sim_patch_status(
        sim_create(
            "{kind: Pod, metadata: {namespace: decant-system, name: %s, labels: %s}, spec: %s}",
            sim_name(was), sim_dump(dc_json_at(was, "metadata.labels")),
            sim_dump(dc_json_at(was, "spec"))),
        "%s", sim_dump(dc_json_at(was, "status")));
}

/* An agent that shuts down cleanly reports no failure, so the generation does not increase. */
static bool find_content_in_first_volume(struct sim_call *call)
{
    return sim_count(DC_KUBE_PV, NULL) == 1 && find_content(call);
}

/* A new agent does not know what an agent of an earlier release has written. */
static void start_over_after_an_upgrade(void)
{
    sim_allow_faults(false);
    sim_source(URL)->fill_ms = 10 * SIM_MINUTE;
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_filling(claim));
    sim_run_for(SIM_MINUTE);
    const char *node = sim_text("%s", dc_json_str(population_of(claim), "status.node"));
    sim_stop_controller();
    replace_agent_pod(sim_get(DC_KUBE_POD, "decant-system", sim_text("decant-%s", node)));
    sim_serve_calls(find_content_in_first_volume);
    sim_allow_faults(true);
    sim_start_controller(NULL);
    sim_await(sim_count(DC_KUBE_PV, NULL) == 2 && is_filling(claim));
    sim_within(SIM_HOUR, dc_json_text_is(sim_latest(claim), "status.phase", "Bound"));
    expect_volumes_retained(claim);
}

/* No driver will ever delete a retained volume, so the release does not wait for that. */
static void release_beside_retained_volume(void)
{
    static const char *const options[] = {"--release-claims", NULL};

    sim_serve_calls(find_content);
    const json_t *claim = create_claim("disk", create_import("image", URL), "");

    sim_await(is_waiting_for(claim, "VolumeNotEmpty") &&
              dc_json_text_is(population_of(claim), "status.phase", "Failed"));
    sim_settle();
    sim_delete(claim);
    sim_stop_controller();
    sim_allow_faults(false);
    sim_start_controller(options);
    sim_within(2 * SIM_MINUTE, !sim_runtime());
    sim_start_controller(NULL);
    expect_only_retained_volumes();
}

/* --- Scenarios --- */

static struct dc_claims_settings by_agents = {
    .agents.direct_drivers = {.item = {SIM_DRIVER}, .n = 1}, .token_s = 3600};
static struct dc_claims_settings by_pods = {.token_s = 3600};
static const struct dc_controller_entry with_agents[] = {{&dc_claims_controller, &by_agents},
                                                         {0}};
static const struct dc_controller_entry with_pods[] = {{&dc_claims_controller, &by_pods}, {0}};
static const struct sim_neighbour *const neighbours[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet, &sim_agent, &attacher, NULL};

#define SCENARIO(function, who, runs)                                                 \
    .name = #function, .run = function, .controllers = who, .neighbours = neighbours, \
    .check = check_invariants, .max_runs = runs

static const struct sim_scenario scenarios[] = {
    {SCENARIO(distinguish_reading_pods_from_writing_pods, with_agents, 1)},
    {SCENARIO(discard_a_snapshot_taken_during_a_write, with_agents, 1)},
    {SCENARIO(discard_a_copy_made_during_a_write, with_pods, 1), .certificates = true},
    {SCENARIO(await_writer_before_cloning_live_files, with_agents, 5)},
    {SCENARIO(await_writer_before_a_snapshot_of_live_files, with_agents, 5)},
    {SCENARIO(discard_live_files_cloned_during_an_outage, with_agents, 5)},
    {SCENARIO(refuse_an_exact_copy_of_files_by_a_pod, with_pods, 1), .certificates = true},
    {SCENARIO(await_volume_after_etcd_restore, with_agents, 1)},
    {SCENARIO(keep_volume_after_etcd_restore_without_agents, with_pods, 3),
     .certificates = true},
    {SCENARIO(do_not_share_a_live_snapshot_with_an_exact_clone, with_agents, 5)},
    {SCENARIO(replay_journal_in_pod, with_pods, 5), .certificates = true},
    {SCENARIO(replay_journal_without_group, with_pods, 1), .certificates = true},
    {SCENARIO(replay_journal_of_snapshot, with_agents, 1)},
    {SCENARIO(replay_journal_of_snapshot_in_pod, with_pods, 1), .certificates = true},
    {SCENARIO(report_files_that_were_left_out, with_agents, 1)},
    {SCENARIO(restore_a_backup_with_a_worker_pod, with_pods, 1), .certificates = true},
    {SCENARIO(delete_an_exports_volume_despite_retain, with_agents, 5)},
    {SCENARIO(ignore_forged_labels, with_agents, 1)},
    {SCENARIO(refuse_a_class_with_one_shared_directory, with_agents, 0)},
    {SCENARIO(retain_a_volume_that_may_be_shared, with_agents, 0)},
    {SCENARIO(retain_a_volume_that_contained_files, with_agents, 0)},
    {SCENARIO(retain_content_found_by_pod, with_pods, 8), .certificates = true},
    {SCENARIO(start_over_after_an_upgrade, with_agents, 8)},
    {SCENARIO(release_beside_retained_volume, with_agents, 3), .allows = SIM_EXIT},
};

SIM_MAIN(scenarios)
