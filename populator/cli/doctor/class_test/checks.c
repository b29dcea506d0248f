// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/checks.c - the checks of a StorageClass test, in the order of the
 * report.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "base/text/json.h"
#include "base/volume/test_pattern.h"
#include "cli/common/storage_warnings.h"
#include "cli/doctor/class_test/class_test.h"
#include "kube/object.h"
#include "runtime/storage/bundle.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"

static const char *get_driver(const struct class_test *p)
{
    return dc_json_text_or_empty(p->class, "provisioner");
}

static int require_csi(const struct class_test *p, struct dc_err *err)
{
    return strcmp(p->populator_class, dc_name(p->class)) == 0
               ? 0
               : dc_fail(err, DC_UNSUPPORTED, 0, "the class has no CSI driver");
}

/* --- PVCs without a data source --- */

static int test_plain_pvc(struct class_test *p, const char *role, bool block, const char *task,
                          struct dc_err *err)
{
    const struct class_test_pvc claim = {.role = role, .block = block};

    return class_test_create_pvc(p, &claim, err) == 0 ? class_test_run_pod(p, role, task, err)
                                                      : -1;
}

static int compare_two_volumes(struct class_test *p, struct dc_err *err)
{
    struct dc_err ignored = {0};

    if (test_plain_pvc(p, "files", false, "write-tree", err) != 0)
        return -1;
    (void)snprintf(p->unsupported_metadata, sizeof p->unsupported_metadata, "%.127s",
                   p->success_message);
    if (test_plain_pvc(p, "empty", false, "check-empty", err) == 0)
        return 0;
    (void)class_test_run_pod(p, "files", "remove-tree", &ignored);
    return -1;
}

/*
 * Restrict the test to one volume, because all volumes of a namespace share a directory. Refuse
 * an existing namespace, whose directory may contain users' files.
 */
static int limit_to_one_volume(struct class_test *p, struct dc_err *err)
{
    if (p->settings->test_ns)
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the volumes of a namespace share one directory. Run the test without "
                       "--proof-namespace");
    p->directory_per_namespace = p->lacks_block = true;
    return dc_fail(
        err, DC_UNSUPPORTED, 0,
        "the volumes of a namespace share one directory, so only one volume is tested");
}

static int check_volume_isolation(struct class_test *p, struct dc_err *err)
{
    char place[200];

    if (dc_class_is_static(p->class))
        return dc_fail(err, DC_PRECONDITION, 0,
                       "the volumes of this class are provisioned statically, and the test "
                       "would use them up");
    if (dc_class_mixes_namespaces(p->class, dc_class_traits(p->class, p->csi_drivers).tenancy))
        return dc_fail(err, DC_CORRUPT, 0, "its parameters give several volumes one directory");
    if (dc_class_shares_storage(p->class, place, sizeof place))
        return limit_to_one_volume(p, err);
    p->is_private = compare_two_volumes(p, err) == 0;
    p->shares_storage = err->kind == DC_CORRUPT;
    if (p->shares_storage)
        class_test_conclude(p, DC_ANNOTATION_PRIVATE, "false",
                            "Decant then refuses to populate its PVCs");
    if (!p->is_private)
        return -1;
    return pass_with(p, "two new volumes are empty, and do not see each other's files");
}

static int check_topology(struct class_test *p, struct dc_err *err)
{
    dc_autojson json_t *volume = NULL;

    if (class_test_get_pv(p, "files", &volume, err) != 0)
        return -1;
    if (!dc_json_at(volume, "spec.nodeAffinity.required"))
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "volumes have no node affinity, so any node with the driver can populate them");
    return pass_with(p, "volumes have a node affinity");
}

static int require_block_mode(const struct class_test *p, struct dc_err *err)
{
    return p->lacks_block
               ? dc_fail(err, DC_UNSUPPORTED, 0, "the class does not support Block volumes")
               : 0;
}

static int check_zeros(struct class_test *p, struct dc_err *err)
{
    const struct dc_storage_traits traits = dc_class_traits(p->class, p->csi_drivers);
    const enum dc_new_space space = traits.new_space;
    const bool is_assumed = space == DC_SPACE_ZEROS;

    if (test_plain_pvc(p, "old", true, "write-disk", err) != 0) {
        p->lacks_block = err->kind == DC_UNSUPPORTED;
        if (p->lacks_block)
            dc_err_clear(err);
        return p->lacks_block ? require_block_mode(p, err) : -1;
    }
    if (space == DC_SPACE_ERASED && traits.zero_beyond_image == DC_TRAIT_UNKNOWN)
        class_test_advise(p, DC_ANNOTATION_ZERO_BEYOND_IMAGE, "false",
                          "saves time, and new disks of this driver contain nobody's data");
    if (class_test_delete_pvc(p, "old", err) == 0 &&
        test_plain_pvc(p, "new", true, "check-zeros", err) == 0) {
        if (space == DC_SPACE_UNKNOWN)
            class_test_advise(p, DC_ANNOTATION_ZEROED, "true",
                              "saves zeroing, but only if the driver's manual promises zeros");
        return pass_with(p, "a new device reads as zeros, after one with data was deleted");
    }
    if (err->kind != DC_CORRUPT)
        return -1;
    if (is_assumed)
        class_test_conclude(p, DC_ANNOTATION_ZEROED, "false",
                            "otherwise populated volumes can contain old data");
    else
        err->kind = DC_UNSUPPORTED;
    return dc_wrap(err, "a new device has to be zeroed when it is populated");
}

/* --- Populating and exporting PVCs --- */

static int poll_population(struct class_test *p, const char *role, struct dc_err *err)
{
    dc_autojson json_t *population = NULL;
    char name[CLASS_TEST_NAME_SIZE];

    if (class_test_get_object(p, DC_KUBE_POPULATION, p->ns, class_test_make_name(p, role, name),
                              &population, err) != 0)
        return 0;
    if (dc_json_text_is(population, "status.phase", "Succeeded"))
        return 1;
    (void)dc_fail(
        err, DC_CORRUPT, 0, "%s",
        dc_json_text_or_empty(json_array_get(dc_json_at(population, "status.conditions"), 0),
                              "message"));
    return dc_json_text_is(population, "status.phase", "Failed") ? -1 : 0;
}

static int upload_and_verify(struct class_test *p, const char *role, bool archive,
                             struct dc_err *err)
{
    if (class_test_upload(p, role, archive ? "files.tar" : "disk.img", err) != 0 ||
        class_test_await(p, poll_population, role, err) != 0)
        return -1;
    return class_test_run_pod(p, role, archive ? "check-tree" : "check-disk", err);
}

static int create_upload_pvc(struct class_test *p, struct class_test_pvc claim, bool archive,
                             struct dc_err *err)
{
    json_t *upload = json_pack("{s{ss*}}", "spec", "contentType", archive ? "archive" : NULL);

    claim.source = "Upload";
    return class_test_create_object(p, DC_KUBE_UPLOAD, claim.role, upload, err) == 0
               ? class_test_create_pvc(p, &claim, err)
               : -1;
}

static int populate_by_upload(struct class_test *p, struct class_test_pvc claim, bool archive,
                              struct dc_err *err)
{
    return create_upload_pvc(p, claim, archive, err) == 0
               ? upload_and_verify(p, claim.role, archive, err)
               : -1;
}

static const char *find_fill_mode(struct class_test *p, const char *role)
{
    struct dc_err ignored = {0};

    return class_test_find_event(p, role, "WorkerStarting", &ignored) ? "worker" : "direct";
}

static int check_upload(struct class_test *p, struct dc_err *err)
{
    dc_autoclose int image = class_test_open_file(p, "disk.img", O_WRONLY | O_CREAT, err);

    p->has_disk =
        image >= 0 && dc_pattern_write(image, p->seed, err) == 0 &&
        populate_by_upload(p, (struct class_test_pvc){.role = "disk", .block = !p->lacks_block},
                           false, err) == 0;
    if (p->has_disk && p->lacks_block)
        p->image_file_role = "disk";
    return p->has_disk ? pass_with(p, "populated in %s mode, and a pod has read every byte",
                                   find_fill_mode(p, "disk"))
                       : -1;
}

/*
 * Create a copy of the StorageClass that selects direct or worker mode. A PVC cannot choose
 * the mode, because that is up to administrators.
 */
static int copy_class(struct class_test *p, const char *role, const char *mode,
                      struct dc_err *err)
{
    json_t *copy = json_deep_copy(p->class), *annotations = json_object();
    const char *key;
    json_t *value;

    json_object_foreach (dc_json_at(p->class, "metadata.annotations"), key, value)
        if (strncmp(key, DC_PREFIX, strlen(DC_PREFIX)) == 0)
            (void)json_object_set(annotations, key, value);
    (void)dc_json_put(annotations, DC_ANNOTATION_FILL_MODE, json_string(mode));
    (void)dc_json_put(copy, "metadata", json_pack("{so}", "annotations", annotations));
    return class_test_create_object(p, DC_KUBE_STORAGECLASS, role, copy, err);
}

/*
 * Waits until the controller has chosen an agent as the PVC's writer. The lack of a worker
 * pod's Event would not show that, since Events can be lost.
 */
static int poll_agent_route(struct class_test *p, const char *role, struct dc_err *err)
{
    dc_autojson json_t *claim = NULL, *temporary = NULL;
    char name[CLASS_TEST_NAME_SIZE];

    if (class_test_get_object(p, DC_KUBE_PVC, p->ns, class_test_make_name(p, role, name),
                              &claim, err) != 0)
        return 0;
    (void)snprintf(name, sizeof name, DC_TEMPORARY_PVC_NAME_PREFIX "%s", dc_uid(claim));
    if (class_test_get_object(p, DC_KUBE_PVC, p->volumes_ns, name, &temporary, err) != 0)
        return 0;
    const char *route = dc_json_annotation(temporary, DC_PREFIX "route");

    return route && strstr(route, "/agent/")
               ? 1
               : dc_fail(err, DC_UNSUPPORTED, 0,
                         "the controller's options do not allow direct mode");
}

static int try_mode(struct class_test *p, const char *mode, bool block, struct dc_err *err)
{
    const bool has_csi = strcmp(p->populator_class, dc_name(p->class)) == 0;
    char role[32], class[CLASS_TEST_NAME_SIZE];

    (void)snprintf(role, sizeof role, "%s-%s", mode, block ? "block" : "filesystem");
    const struct class_test_pvc claim = {.role = role,
                                         .class = has_csi ? class_test_make_name(p, role, class)
                                                          : NULL,
                                         .block = block};

    if ((block && require_block_mode(p, err) != 0) ||
        (has_csi && copy_class(p, role, mode, err) != 0) ||
        create_upload_pvc(p, claim, false, err) != 0 ||
        (strcmp(mode, "direct") == 0 &&
         class_test_await(p, poll_agent_route, role, err) != 0) ||
        upload_and_verify(p, role, false, err) != 0)
        return -1;
    if (strcmp(find_fill_mode(p, role), mode) != 0)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the controller's options do not allow %s mode",
                       mode);
    return pass_with(p, "a pod has read the image%s",
                     block && class_test_is_tail_exempt(p) ? "" : ", and zeros up to the end");
}

static int require_agent(struct class_test *p, struct dc_err *err)
{
    const struct dc_kube_request list = {.ref = {DC_KUBE_POD, p->system_ns, NULL, NULL},
                                         .label_selector = "app.kubernetes.io/name=decant-node",
                                         .metadata_only = true};
    dc_autojson json_t *agents = NULL;

    if (dc_driver_bundle(dc_find_csi_driver(p->class, p->csi_drivers))[0])
        return 0;

    if (cli_list(p->session, &list, &agents, err) != DC_KUBE_DONE)
        return -1;
    return json_array_size(agents) > 0
               ? 0
               : dc_fail(err, DC_UNSUPPORTED, 0, "Decant is installed without node agents");
}

static int try_direct(struct class_test *p, bool block, struct dc_err *err)
{
    if (dc_class_traits(p->class, p->csi_drivers).safe_direct_mode == DC_TRAIT_NO)
        return dc_fail(err, DC_UNSUPPORTED, 0, "the storage has safe-direct-mode: false");
    return require_csi(p, err) == 0 && require_agent(p, err) == 0
               ? try_mode(p, "direct", block, err)
               : -1;
}

static int check_direct_block(struct class_test *p, struct dc_err *err)
{
    const int rc = try_direct(p, true, err);

    p->direct_block = err->kind;
    return rc;
}

static int check_direct_filesystem(struct class_test *p, struct dc_err *err)
{
    const int rc = try_direct(p, false, err);
    const enum class_test_result result = class_test_judge_direct_mode(
        p->lacks_block ? DC_OK : p->direct_block, err->kind, p->has_disk);

    class_test_conclude_safety(
        p, DC_ANNOTATION_SAFE_DIRECT_MODE,
        dc_class_traits(p->class, p->csi_drivers).safe_direct_mode, result,
        result == CLASS_TEST_SAFE ? "volumes are then populated without a worker pod"
                                  : "direct mode has failed");
    if ((result == CLASS_TEST_UNSAFE || result == CLASS_TEST_UNDECIDED) &&
        dc_class_traits(p->class, p->csi_drivers).fill_mode != DC_DECLARED_WORKER)
        class_test_advise(p, DC_ANNOTATION_FILL_MODE, "worker",
                          "direct mode was not shown to work");
    return rc;
}

static int check_worker_block(struct class_test *p, struct dc_err *err)
{
    return try_mode(p, "worker", true, err);
}

static int check_worker_filesystem(struct class_test *p, struct dc_err *err)
{
    return try_mode(p, "worker", false, err);
}

static int require_disk(const struct class_test *p, struct dc_err *err)
{
    return p->has_disk ? 0
                       : dc_fail(err, DC_PRECONDITION, 0, "it needs the volume of the upload");
}

static int check_second_attempt(struct class_test *p, struct dc_err *err)
{
    static const char role[] = "retried";
    dc_autojson json_t *retained = NULL;
    struct dc_err ignored = {0};

    if (require_disk(p, err) != 0 || class_test_discard_first_attempt(p, role, err) != 0 ||
        upload_and_verify(p, role, false, err) != 0)
        return -1;
    p->image_file_role = role;
    if (class_test_compare_attempts(p, role, err) != 0) {
        p->shares_storage = err->kind == DC_CORRUPT;
        return -1;
    }
    p->attempts_are_separate = true;
    if (class_test_get_object(p, DC_KUBE_PV, NULL, dc_name(p->discarded), &retained,
                              &ignored) == 0 ||
        cli_class_may_keep_copies(p->session, p->class))
        class_test_conclude(p, DC_ANNOTATION_PRIVATE, "true",
                            "volumes of backups and failed imports are then deleted");
    return pass_with(p, "after a corrected checksum, the second attempt has its own volume");
}

static int check_non_root(struct class_test *p, struct dc_err *err)
{
    if (!p->image_file_role)
        return dc_fail(err, DC_PRECONDITION, 0, "it needs a populated Filesystem volume");
    if (class_test_run_non_root_pod(p, p->image_file_role, "check-disk", err) == 0)
        return pass_with(p, "a pod with fsGroup can read disk.img without root");
    if (err->kind != DC_UNSUPPORTED)
        return -1;
    if (strstr(get_driver(p), "local-path"))
        class_test_advise(p, "defaultVolumeType", "local",
                          "fsGroup then applies to new volumes");
    return dc_wrap(err, "fsGroup has no effect, so pods need the supplemental group 107");
}

static int compare_export(const struct class_test *p, int image, struct dc_err *err)
{
    return !p->lacks_block && class_test_is_tail_exempt(p)
               ? dc_pattern_compare_start(image, p->seed, err)
               : dc_pattern_compare(image, p->seed, DC_PATTERN_BYTES, err);
}

static int check_export(struct class_test *p, struct dc_err *err)
{
    if (class_test_require_exports(p, err) != 0 || require_disk(p, err) != 0 ||
        class_test_require_allowed_directory(p, "disk", err) != 0 ||
        class_test_download(p, "disk", "export.img", "raw", err) != 0)
        return -1;
    dc_autoclose int image = class_test_open_file(p, "export.img", O_RDONLY, err);

    if (image < 0 || compare_export(p, image, err) != 0 ||
        class_test_run_pod(p, "disk", "check-disk", err) != 0)
        return -1;
    return pass_with(p, "the download is correct, and the PVC's pod starts afterwards");
}

/*
 * Fail if a copy of the test files lacks other metadata than the original did. Call after a
 * test pod has checked the copy.
 */
static int compare_metadata(struct class_test *p, struct dc_err *err)
{
    if (strcmp(p->success_message, p->unsupported_metadata) != 0)
        return dc_fail(err, DC_CORRUPT, 0, "the files have lost %s", p->success_message);
    if (p->unsupported_metadata[0])
        return pass_with(p, "all metadata that the storage supports is kept; it lacks %s",
                         p->unsupported_metadata);
    return pass_with(p, "owners, modes, times, ACLs, attributes and links are kept");
}

static int check_files(struct class_test *p, struct dc_err *err)
{
    if (class_test_require_exports(p, err) != 0 ||
        class_test_require_allowed_directory(p, "files", err) != 0 ||
        class_test_download(p, "files", "files.tar", "tar", err) != 0 ||
        populate_by_upload(p, (struct class_test_pvc){.role = "archive"}, true, err) != 0)
        return -1;
    return compare_metadata(p, err);
}

/* --- Clones and snapshots --- */

static int populate_by_clone(struct class_test *p, const struct class_test_pvc *claim,
                             const char *kind, const char *origin, struct dc_err *err)
{
    char name[CLASS_TEST_NAME_SIZE];
    json_t *clone = json_pack("{s{s{ss ss}}}", "spec", "source", "kind", kind, "name",
                              class_test_make_name(p, origin, name));

    /* Finding these losses is the purpose of the test. */
    (void)dc_json_put(json_object_get(clone, "spec"), "acceptedLosses",
                      json_pack("[ss]", "MetadataNotPreserved", "UntestedStorage"));
    if (class_test_create_object(p, DC_KUBE_CLONE, claim->role, clone, err) != 0 ||
        class_test_create_pvc(p, claim, err) != 0)
        return -1;
    return class_test_await(p, poll_population, claim->role, err);
}

static int try_clone(struct class_test *p, const struct class_test_pvc *claim, const char *kind,
                     const char *origin, struct dc_err *err)
{
    dc_autojson json_t *population = NULL;
    char name[CLASS_TEST_NAME_SIZE];

    if (populate_by_clone(p, claim, kind, origin, err) != 0 ||
        class_test_run_pod(p, claim->role, "check-disk", err) != 0 ||
        class_test_get_object(p, DC_KUBE_POPULATION, p->ns,
                              class_test_make_name(p, claim->role, name), &population,
                              err) != 0)
        return -1;
    return pass_with(p, "by strategy %s: %s",
                     dc_json_text_or_empty(population, "status.strategy"),
                     dc_json_text_or_empty(population, "status.strategyReason"));
}

static int check_clone(struct class_test *p, struct dc_err *err)
{
    const struct class_test_pvc claim = {
        .role = "clone", .source = "Clone", .block = !p->lacks_block, .larger = true};

    return require_disk(p, err) == 0 &&
                   class_test_require_allowed_directory(p, "disk", err) == 0
               ? try_clone(p, &claim, "PersistentVolumeClaim", "disk", err)
               : -1;
}

static int check_snapshot(struct class_test *p, struct dc_err *err)
{
    const struct class_test_pvc claim = {
        .role = "restored", .source = "Clone", .block = !p->lacks_block};

    if (p->restore == CLASS_TEST_REFUSED)
        return class_test_require_restore(p, err);
    if (require_disk(p, err) != 0 || class_test_take_snapshot(p, "snapshot", "disk", err) != 0)
        return -1;
    return try_clone(p, &claim, "VolumeSnapshot", "snapshot", err);
}

/* Copy the test files by the method that Decant chooses, and read the copy in a pod. */
static int clone_files(struct class_test *p, const char *role, const char *kind,
                       const char *origin, struct dc_err *err)
{
    const struct class_test_pvc claim = {.role = role, .source = "Clone"};

    return populate_by_clone(p, &claim, kind, origin, err) == 0
               ? class_test_run_pod(p, role, "check-tree", err)
               : -1;
}

static int check_file_clone(struct class_test *p, struct dc_err *err)
{
    if (class_test_require_allowed_directory(p, "files", err) != 0 ||
        clone_files(p, "copy-of-pvc", "PersistentVolumeClaim", "files", err) != 0)
        return -1;
    return compare_metadata(p, err);
}

static int check_file_restore(struct class_test *p, struct dc_err *err)
{
    if (class_test_require_restore(p, err) != 0 ||
        clone_files(p, "copy-of-snapshot", "VolumeSnapshot", "exact", err) != 0)
        return -1;
    if (compare_metadata(p, err) == 0)
        return 0;
    if (dc_class_traits(p->class, p->csi_drivers).exact_restores != DC_LOSSY)
        return -1;
    err->kind = DC_UNSUPPORTED;
    return dc_wrap(err, "snapshots, backups and restores report this loss");
}

const struct class_test_check *class_test_get_checks(void)
{
    static const struct class_test_check checks[] = {
        {"private", .run = check_volume_isolation},
        {"topology", .run = check_topology},
        {"zeros", .run = check_zeros},
        {"upload", .run = check_upload, .needs_only_one_volume = true},
        {"direct-block", .run = check_direct_block},
        {"direct-filesystem", .run = check_direct_filesystem},
        {"worker-block", .run = check_worker_block},
        {"worker-filesystem", .run = check_worker_filesystem},
        {"start-over", .run = check_second_attempt},
        {"non-root", .run = check_non_root, .needs_only_one_volume = true},
        {"duplicate-pv", .run = class_test_check_duplicate},
        {"export", .run = check_export, .needs_only_one_volume = true},
        {"file-metadata", .run = check_files},
        {"exact-restore", .run = class_test_check_restores},
        {"clone", .run = check_clone},
        {"snapshot", .run = check_snapshot},
        {"file-clone", .run = check_file_clone},
        {"file-restore", .run = check_file_restore},
        {"snapshot-count", .run = class_test_check_snapshot_count},
        {"changed-blocks", .run = class_test_check_changed_blocks},
        {"snapshot-lifetime", .run = class_test_check_snapshot_lifetime},
        {0},
    };

    return checks;
}
