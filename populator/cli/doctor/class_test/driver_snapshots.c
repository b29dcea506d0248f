// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/class_test/driver_snapshots.c - measures the traits of a driver's snapshots. It
 * uses plain Kubernetes objects, so the results do not depend on what Decant assumes.
 */
#include <string.h>

#include "base/text/json.h"
#include "cli/doctor/class_test/class_test.h"
#include "kube/object.h"
#include "runtime/storage/traits.h"

#define SNAPSHOTS 4

/* --- Taking snapshots --- */

/*
 * Poll a VolumeSnapshot. Only a refusal by the driver counts as failure, because the CSI
 * sidecars also report their own update conflicts as errors.
 */
static int poll_snapshot(struct class_test *p, const char *role, struct dc_err *err)
{
    dc_autojson json_t *snapshot = NULL;
    char name[CLASS_TEST_NAME_SIZE];

    if (class_test_get_object(p, DC_KUBE_SNAPSHOT, p->ns, class_test_make_name(p, role, name),
                              &snapshot, err) != 0)
        return 0;
    const char *error = dc_json_text_or_empty(snapshot, "status.error.message");

    /* Not our text: the CSI sidecar's message, which includes the gRPC status. */
    const char *status = strstr(error, "code = ");

    p->is_at_snapshot_limit = dc_is_snapshot_limit_error(error);
    if (status && (p->is_at_snapshot_limit || strstr(status, "Unimplemented desc")))
        return dc_fail(err, DC_UNSUPPORTED, 0, "the driver refuses a snapshot: %s", status);
    if (status && strstr(status, "ResourceExhausted desc"))
        return dc_fail(err, DC_NO_SPACE, 0, "the driver refuses a snapshot: %s", status);
    return dc_json_bool(snapshot, "status.readyToUse");
}

int class_test_take_snapshot(struct class_test *p, const char *role, const char *claim,
                             struct dc_err *err)
{
    const struct dc_kube_request list = {.ref.kind = DC_KUBE_SNAPSHOTCLASS};
    dc_autojson json_t *classes = NULL;
    const enum dc_kube_answer answer = cli_list(p->session, &list, &classes, err);
    const json_t *class, *chosen = NULL;
    char name[CLASS_TEST_NAME_SIZE];
    size_t i;

    if (answer != DC_KUBE_DONE && answer != DC_KUBE_NOT_FOUND)
        return -1;
    dc_err_clear(err);
    p->snapshot_classes = 0;
    json_array_foreach (classes, i, class) {
        if (!dc_json_text_is(class, "driver", dc_json_text_or_empty(p->class, "provisioner")))
            continue;
        p->snapshot_classes++;
        if (!chosen || dc_annotation_equals(
                           class, "snapshot.storage.kubernetes.io/is-default-class", "true"))
            chosen = class;
    }
    if (!chosen)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "there is no VolumeSnapshotClass for this provisioner");
    json_t *snapshot =
        json_pack("{s{ss s{ss}}}", "spec", "volumeSnapshotClassName", dc_name(chosen), "source",
                  "persistentVolumeClaimName", class_test_make_name(p, claim, name));
    return class_test_create_object(p, DC_KUBE_SNAPSHOT, role, snapshot, err) == 0
               ? class_test_await(p, poll_snapshot, role, err)
               : -1;
}

static void advise_on_snapshot_limit(struct class_test *p, unsigned limit)
{
    char value[16];

    (void)snprintf(value, sizeof value, "%u", limit);
    class_test_advise(p, DC_ANNOTATION_CLONE_STRATEGY, "csi-clone",
                      "clones then use up no snapshots");
    if (p->is_at_snapshot_limit)
        class_test_conclude(p, DC_ANNOTATION_MAX_SNAPSHOTS, value,
                            "schedules then make room before they take a snapshot");
    else
        class_test_advise(p, DC_ANNOTATION_MAX_SNAPSHOTS, value,
                          "schedules then make room, but first rule out a full pool or quota");
}

int class_test_check_snapshot_count(struct class_test *p, struct dc_err *err)
{
    const unsigned assumed = dc_class_traits(p->class, p->csi_drivers).max_snapshots;

    for (unsigned taken = 0; taken < SNAPSHOTS; taken++) {
        char role[32];

        (void)snprintf(role, sizeof role, "snapshot-%u", taken);
        if (class_test_take_snapshot(p, role, "empty", err) == 0)
            continue;
        if (taken > 0 && err->kind == DC_NO_SPACE)
            err->kind = DC_UNSUPPORTED;
        if (taken > 0 && err->kind == DC_UNSUPPORTED)
            advise_on_snapshot_limit(p, taken);
        return taken > 0 ? dc_wrap(err, "a volume has room for %u", taken) : -1;
    }
    if (assumed > 0 && assumed < SNAPSHOTS)
        class_test_advise(
            p, DC_ANNOTATION_MAX_SNAPSHOTS, "0",
            "the assumed limit is too low; use the real one instead of 0 if you know it");
    return pass_with(p, "a volume supports at least %d snapshots", SNAPSHOTS);
}

/* --- Restoring snapshots --- */

static const struct class_test_pvc writable = {
    .role = "exact", .source = "VolumeSnapshot", .origin = "exact"};
static const struct class_test_pvc read_only = {
    .role = "read-only", .source = "VolumeSnapshot", .origin = "exact", .read_only = true};
static const struct class_test_pvc cloned = {
    .role = "driver-clone", .source = "PersistentVolumeClaim", .origin = "files"};
static const struct class_test_pvc orphan = {
    .role = "orphan", .source = "VolumeSnapshot", .origin = "exact"};

/*
 * Choose the node for copies of the test files, because neither the scheduler nor a provisioner
 * on each node considers where a data source is. Like the controller, use the node that manages
 * the snapshot. Without one, use the node that wrote the volume, if it has a node affinity.
 */
static int choose_source_node(struct class_test *p, struct dc_err *err)
{
    dc_autojson json_t *snapshot = NULL, *content = NULL, *volume = NULL;
    char name[CLASS_TEST_NAME_SIZE];

    if (class_test_get_object(p, DC_KUBE_SNAPSHOT, p->ns,
                              class_test_make_name(p, writable.origin, name), &snapshot,
                              err) != 0 ||
        class_test_get_object(
            p, DC_KUBE_SNAPSHOTCONTENT, NULL,
            dc_json_text_or_empty(snapshot, "status.boundVolumeSnapshotContentName"), &content,
            err) != 0 ||
        class_test_get_pv(p, cloned.origin, &volume, err) != 0)
        return -1;
    const char *node = dc_json_label(content, DC_LABEL_SNAPSHOT_NODE);

    if (!node)
        node = dc_json_at(volume, "spec.nodeAffinity.required") ? p->node : "";
    (void)snprintf(p->source_node, sizeof p->source_node, "%s", node);
    return 0;
}

/* Have the driver copy the test files. Sets `err` unless a pod has read the right data. */
static enum class_test_copy try_copy(struct class_test *p, const struct class_test_pvc *claim,
                                     struct dc_err *err)
{
    if (class_test_create_pvc(p, claim, err) == 0 &&
        class_test_run_pod(p, claim->role, "check-tree", err) == 0)
        return class_test_judge_copy(p->unsupported_metadata, p->success_message);
    return err->kind == DC_UNSUPPORTED ? CLASS_TEST_REFUSED : CLASS_TEST_NOT_TRIED;
}

static void conclude_trait(struct class_test *p, const char *annotation, enum dc_trait assumed,
                           bool measured, const char *reason)
{
    const enum dc_trait trait = measured ? DC_TRAIT_YES : DC_TRAIT_NO;

    if (trait != assumed)
        class_test_conclude(p, annotation, dc_trait_name(trait), reason);
}

/*
 * A storage limitation fails the test only if Decant neither knows about it nor is about to
 * record it.
 */
static enum dc_err_kind classify_limitation(const struct class_test *p, bool is_known)
{
    return is_known || p->settings->record ? DC_UNSUPPORTED : DC_CORRUPT;
}

/* Writable restores are lossy, so look for another kind of copy that is exact. */
static int check_alternatives(struct class_test *p, const struct dc_storage_traits *assumed,
                              struct dc_err *err)
{
    char lost[sizeof p->success_message];
    struct dc_err view_error = {0};

    memcpy(lost, p->success_message, sizeof lost);
    const enum class_test_copy view = try_copy(p, &read_only, &view_error);
    const enum dc_exactness exactness = class_test_judge_exactness(CLASS_TEST_LOSSY, view);
    const bool has_views = view == CLASS_TEST_EXACT || view == CLASS_TEST_NO_LOSS_SEEN;

    if (view == CLASS_TEST_NOT_TRIED) {
        if (assumed->exact_restores == DC_EXACT ||
            assumed->exact_restores == DC_EXACTNESS_UNKNOWN)
            class_test_conclude(p, DC_ANNOTATION_EXACT_RESTORES, "false",
                                "Decant then reports the loss");
        *err = view_error;
        return dc_wrap(err, "a writable restore loses %s, and a read-only one was not read",
                       lost);
    }
    if (exactness != assumed->exact_restores)
        class_test_conclude(p, DC_ANNOTATION_EXACT_RESTORES, dc_exactness_name(exactness),
                            exactness == DC_LOSSY
                                ? "Decant then reports the loss, and keeps the last exact copy"
                                : "backups and clones then read a read-only view");
    /* exact-restores=false also changes what Decant assumes about views. */
    conclude_trait(p, DC_ANNOTATION_READ_ONLY_VIEWS,
                   exactness == assumed->exact_restores ? assumed->read_only_views
                                                        : DC_TRAIT_UNKNOWN,
                   has_views, "whether a ReadOnlyMany restore mounts the snapshot itself");

    const enum class_test_copy clone = try_copy(p, &cloned, &(struct dc_err){0});

    if (clone != CLASS_TEST_NOT_TRIED && clone != CLASS_TEST_NO_LOSS_SEEN)
        conclude_trait(p, DC_ANNOTATION_EXACT_CLONES, assumed->exact_clones,
                       clone == CLASS_TEST_EXACT,
                       "whether the driver's clone of a PVC keeps all metadata");
    return dc_fail(err,
                   classify_limitation(p, exactness == assumed->exact_restores ||
                                              assumed->exact_restores == DC_LOSSY),
                   0, "a restore by the driver loses %s%s", lost,
                   has_views ? ", unless it is read-only" : "");
}

int class_test_check_restores(struct class_test *p, struct dc_err *err)
{
    const struct dc_storage_traits assumed = dc_class_traits(p->class, p->csi_drivers);

    if (class_test_take_snapshot(p, "exact", "files", err) != 0) {
        p->lacks_snapshots = err->kind == DC_UNSUPPORTED;
        return -1;
    }
    if (choose_source_node(p, err) != 0)
        return -1;
    p->restore = try_copy(p, &writable, err);
    if (p->restore == CLASS_TEST_NOT_TRIED && err->kind != DC_CORRUPT)
        return -1;
    conclude_trait(p, DC_ANNOTATION_SNAPSHOTS_RESTORABLE, assumed.snapshots_restorable,
                   err->kind == DC_OK, "whether a snapshot that is ready can be restored");
    if (p->restore == CLASS_TEST_REFUSED)
        err->kind = classify_limitation(p, assumed.snapshots_restorable == DC_TRAIT_NO);
    if (err->kind != DC_OK)
        return dc_wrap(err, "a snapshot is ready, but cannot be restored");
    if (p->restore == CLASS_TEST_LOSSY)
        return check_alternatives(p, &assumed, err);
    if (class_test_judge_exactness(p->restore, CLASS_TEST_NOT_TRIED) != DC_EXACT)
        return pass_with(p, "no loss was seen, but the test cannot set %s",
                         p->unsupported_metadata);
    if (assumed.exact_restores != DC_EXACT)
        class_test_conclude(p, DC_ANNOTATION_EXACT_RESTORES, "true",
                            "snapshots then count as exact copies");
    return pass_with(p, "a restore by the driver keeps all metadata");
}

int class_test_require_restore(const struct class_test *p, struct dc_err *err)
{
    if (p->lacks_snapshots || p->restore == CLASS_TEST_REFUSED)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       "the class has no snapshots that can be restored");
    return p->restore == CLASS_TEST_NOT_TRIED
               ? dc_fail(err, DC_PRECONDITION, 0, "it needs the snapshot of exact-restore")
               : 0;
}

/* --- Snapshots of a deleted volume --- */

/*
 * Delete the restored and cloned PVCs before their source. They could keep the snapshot alive,
 * and one that mounts the snapshot in place would break.
 */
static int delete_copies(struct class_test *p, struct dc_err *err)
{
    const char *const roles[] = {read_only.role, writable.role, cloned.role, "copy-of-pvc",
                                 "copy-of-snapshot"};

    for (size_t i = 0; i < DC_LEN(roles); i++)
        if (class_test_delete_pvc(p, roles[i], err) != 0)
            return -1;
    return 0;
}

static int report_dependent_snapshots(struct class_test *p, struct dc_err *err)
{
    const bool is_known = !dc_class_traits(p->class, p->csi_drivers).snapshots_outlive_volume;

    if (err->kind == DC_OK)
        (void)dc_fail(err, DC_CORRUPT, 0, "the files have lost %s", p->success_message);
    /*
     * Drivers report a lost snapshot in many ways. If Decant already expects the loss, accept
     * any error that is not transient and has lasted until the timeout.
     */
    if (err->kind != DC_CORRUPT && err->kind != DC_UNSUPPORTED &&
        !(err->kind == DC_TIMEOUT && is_known && class_test_is_copy_failing(p, orphan.role)))
        return -1;
    if (!is_known)
        class_test_conclude(p, DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME, "false",
                            "Decant then keeps a volume while it has snapshots");
    err->kind = classify_limitation(p, is_known);
    return dc_wrap(err, "a snapshot needs its volume");
}

int class_test_check_snapshot_lifetime(struct class_test *p, struct dc_err *err)
{
    if (class_test_require_restore(p, err) != 0)
        return -1;
    if (p->shares_storage)
        return dc_fail(err, DC_PRECONDITION, 0, "it cannot delete a volume on shared storage");
    if (delete_copies(p, err) != 0)
        return -1;
    if (class_test_delete_pvc(p, "files", err) != 0)
        return report_dependent_snapshots(p, err);
    p->is_source_deleted = true;
    if (try_copy(p, &orphan, err) != p->restore)
        return report_dependent_snapshots(p, err);
    if (!class_test_may_trust_lifetime(p->class, p->csi_drivers, p->snapshot_classes))
        class_test_advise(
            p, DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME, "true",
            "only if the driver's manual promises it for every VolumeSnapshotClass");
    else if (!dc_class_traits(p->class, p->csi_drivers).snapshots_outlive_volume)
        class_test_conclude(p, DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME, "true",
                            "a replaced volume is then not kept for its snapshots");
    return pass_with(p, "a snapshot can be restored after its volume is deleted");
}
