// SPDX-License-Identifier: Apache-2.0
/*
 * unit/cli/test_cli_class_restores.c - where the StorageClass test restores snapshots, which
 * errors it takes for limitations of the storage, and what it concludes about changed blocks.
 */
#include "lib/scene.h"
#include "lib/test.h"

#include <string.h>

#include "cli/doctor/class_test/class_test.h"
#include "runtime/storage/traits.h"
#include "shared/snapshot_metadata/delta_report.h"

static struct scene *cluster;
/* The PVC that was created last, or NULL. */
static json_t *pvc;

/* Keeps the PVC as its provisioner would leave it. Any node may take one that selects none. */
static void store_pvc(const json_t *created)
{
    const char *node = dc_json_annotation(created, DC_ANNOTATION_SELECTED_NODE);
    json_t *taken_by = json_object_get(cluster->objects, "takenBy");

    scene_add(cluster, true, "node=%s", node ? node : "any");
    json_decref(pvc);
    pvc = json_deep_copy(created);
    json_object_set(dc_json_at(pvc, "spec"), "dataSource",
                    dc_json_at(pvc, "spec.dataSourceRef"));
    if (taken_by)
        json_object_set(dc_json_at(pvc, "metadata.annotations"), DC_ANNOTATION_SELECTED_NODE,
                        taken_by);
}

static json_t *get_object(enum dc_kube_kind kind)
{
    if (kind == DC_KUBE_PVC)
        return pvc ? json_incref(pvc) : json_pack("{s{ss}}", "spec", "volumeName", "pv");
    dc_autojson json_t *objects = scene_list(cluster, kind);

    return json_incref(json_array_get(objects, 0));
}

/* A GET returns the scene's only object of that kind. Deleted objects are gone at once. */
__typeof__(cli_send_request) __wrap_cli_send_request;
enum dc_kube_answer __wrap_cli_send_request(struct cli_session *s,
                                            const struct dc_kube_request *request, json_t **ret,
                                            struct dc_err *err)
{
    (void)s;
    if (request->verb == DC_KUBE_DELETE)
        return DC_KUBE_NOT_FOUND;
    if (request->verb == DC_KUBE_CREATE && request->ref.kind == DC_KUBE_PVC)
        store_pvc(request->body);
    if (request->verb == DC_KUBE_MERGE_PATCH && !dc_json_bool(cluster->objects, "isSilent")) {
        dc_autofree char *report = dc_json_text(dc_json_at(cluster->objects, "report"));

        json_object_set_new(dc_json_at(scene_get(cluster, "snapshot"), "metadata"),
                            "annotations", json_pack("{ss}", DC_ANNOTATION_CHANGES, report));
    }
    *ret = request->verb == DC_KUBE_GET ? get_object(request->ref.kind) : json_object();
    if (*ret)
        return DC_KUBE_DONE;
    (void)dc_fail(err, DC_NOT_FOUND, 0, "not found");
    return DC_KUBE_NOT_FOUND;
}

__typeof__(cli_list) __wrap_cli_list;
enum dc_kube_answer __wrap_cli_list(struct cli_session *s, const struct dc_kube_request *list,
                                    json_t **ret, struct dc_err *err)
{
    (void)s, (void)err;
    *ret = list->ref.kind == DC_KUBE_EVENT
               ? json_deep_copy(dc_json_at(cluster->objects, "events"))
               : scene_list(cluster, list->ref.kind);
    return DC_KUBE_DONE;
}

__typeof__(cli_get_optional) __wrap_cli_get_optional;
int __wrap_cli_get_optional(struct cli_session *s, enum dc_kube_kind kind, const char *name,
                            json_t **ret, struct dc_err *err)
{
    (void)s, (void)name;
    if (dc_json_text_is(cluster->objects, "service", "denied"))
        return dc_fail(err, DC_DENIED, 0, "forbidden");
    if (dc_json_text_is(cluster->objects, "service", dc_kube_resource(kind)->version))
        *ret = json_object();
    return 0;
}

__typeof__(class_test_delete_pvc) __wrap_class_test_delete_pvc;
int __wrap_class_test_delete_pvc(struct class_test *p, const char *role, struct dc_err *err)
{
    (void)p, (void)role, (void)err;
    return 0;
}

static void add_verdict(struct scene *s, const struct class_test *p, const struct dc_err *err)
{
    const json_t *item;
    size_t i;

    scene_add(s, true, "%s",
              err->kind == DC_OK            ? "passed"
              : err->kind == DC_UNSUPPORTED ? "not-supported"
              : err->kind == DC_CORRUPT     ? "failed"
                                            : "no-verdict");
    json_array_foreach (p->advice, i, item)
        scene_add(s, dc_json_bool(item, "measured"), "%s=%s",
                  dc_json_text_or_empty(item, "annotation") + strlen(DC_PREFIX),
                  dc_json_text_or_empty(item, "value"));
}

/* Runs exact-restore. With "afterDeletion", applies that and runs snapshot-lifetime. */
static void run_snapshot_checks(struct scene *s, struct class_test *p, struct dc_err *err)
{
    (void)class_test_check_restores(p, err);
    if (dc_json_at(s->objects, "afterDeletion")) {
        assert_int_equal(err->kind, DC_OK);
        json_object_update(s->objects, dc_json_at(s->objects, "afterDeletion"));
        scene_change(s, "pod.status=null pv=null");
        (void)class_test_check_snapshot_lifetime(p, err);
    }
}

/* Runs changed-blocks if the scene has "report", which the controller then answers with. */
static void run_checks(struct scene *s)
{
    dc_autojson json_t *created = json_array(), *advice = json_array();
    dc_autojson json_t *template = json_pack("{s{s{s[{ss ss}]}}}", "template", "spec",
                                             "containers", "name", "worker", "image", "image");
    struct class_test p = {.settings = &(struct cli_settings){.record = true},
                           .id = "test",
                           .ns = "n",
                           .node = "writer",
                           .class = scene_get(s, "class"),
                           .template = template,
                           .created = created,
                           .advice = advice};
    struct dc_err err = {0};

    cluster = s;
    if (dc_json_at(s->objects, "report"))
        (void)class_test_check_changed_blocks(&p, &err);
    else
        run_snapshot_checks(s, &p, &err);
    add_verdict(s, &p, &err);
    json_decref(dc_steal(pvc));
}

#define MANAGED_BY "content#snapshot.storage.kubernetes.io/managed-by="
#define BASE                                                               \
    "class.kind=StorageClass class.provisioner=csi.decant.dev "            \
    "snapshots.kind=VolumeSnapshotClass snapshots.driver=csi.decant.dev "  \
    "pv.kind=PersistentVolume pv.spec.nodeAffinity.required={} "           \
    "snapshot.kind=VolumeSnapshot snapshot.status.readyToUse=true "        \
    "snapshot.status.boundVolumeSnapshotContentName=content "              \
    "content.kind=VolumeSnapshotContent " MANAGED_BY "owner pod.kind=Pod " \
    "pod.status.containerStatuses=[{'name':'witness','state':{'terminated':{'exitCode':0}}}] "
#define EVENTS(code, count) \
    "events=[{'message':'rpc error: code = " code " desc = x','count':" #count "}] "
#define FAILS(code, count) "pod.status=null " EVENTS(code, count)
#define LATER(code, count) "afterDeletion." EVENTS(code, count)
#define EXPECTS_LOSS \
    "class.metadata.annotations={'" DC_ANNOTATION_SNAPSHOTS_OUTLIVE_VOLUME "':'false'} "

static const struct scene_case a_restore_is_provisioned_beside_its_snapshot[] = {
    {"a node manages the snapshot", "", "node=owner passed"},
    {"a central snapshotter, and volumes with a topology", MANAGED_BY "null",
     "node=writer passed"},
    {"every node reaches the storage", MANAGED_BY "null pv.spec=null", "node=any passed"},
    {"the VolumeSnapshotContent cannot be read", "content=null", "no-verdict"},
};

SCENE_TEST(a_restore_is_provisioned_beside_its_snapshot, BASE, run_checks);

static const struct scene_case only_a_final_refusal_makes_snapshots_unrestorable[] = {
    {"the driver has no restores", FAILS("Unimplemented", 1),
     "node=owner not-supported snapshots-restorable=false"},
    {"it rejects the request", FAILS("InvalidArgument", 1),
     "node=owner not-supported snapshots-restorable=false"},
    {"another node rejects it", FAILS("InvalidArgument", 1) "takenBy=other",
     "node=owner no-verdict"},
    {"the snapshot is not found", FAILS("NotFound", 9), "node=owner no-verdict"},
    {"the driver is unavailable", FAILS("Unavailable", 9), "node=owner no-verdict"},
    {"the pool has no room for the snapshot",
     "snapshot.status={'error':{'message':'code = ResourceExhausted desc = full'}}",
     "no-verdict"},
};

SCENE_TEST(only_a_final_refusal_makes_snapshots_unrestorable, BASE, run_checks);

static const struct scene_case only_a_lasting_error_shows_that_a_snapshot_was_lost[] = {
    {"the snapshot stays missing", LATER("NotFound", 5),
     "node=owner node=owner not-supported snapshots-outlive-volume=false"},
    {"it was missing once", LATER("NotFound", 1), "node=owner node=owner no-verdict"},
    {"it is missing on another node", LATER("NotFound", 5) "afterDeletion.takenBy=other",
     "node=owner node=owner no-verdict"},
    {"an unexpected error lasts", LATER("Internal", 9), "node=owner node=owner no-verdict"},
    {"an error lasts, and the loss is expected", EXPECTS_LOSS LATER("Internal", 9),
     "node=owner node=owner not-supported"},
    {"the driver is unavailable, and the loss is expected",
     EXPECTS_LOSS LATER("Unavailable", 9), "node=owner node=owner no-verdict"},
    {"nothing happens, and the loss is expected", EXPECTS_LOSS "afterDeletion={}",
     "node=owner node=owner no-verdict"},
};

SCENE_TEST(only_a_lasting_error_shows_that_a_snapshot_was_lost, BASE, run_checks);

#define TRACKED                                               \
    BASE "service=v1beta1 report={'changed':[[0,33554432]]} " \
         "pod.status.containerStatuses.0.state.terminated.message='33554432' "
#define DECLARED(value) \
    "class.metadata.annotations={'" DC_ANNOTATION_CHANGED_BLOCK_TRACKING "':'" value "'} "
#define LACKS_LAST_BYTE "report={'changed':[[0,33554431]]} "

static const struct scene_case only_a_complete_report_enables_changed_block_tracking[] = {
    {"every change is reported", "", "node=any passed changed-block-tracking=true"},
    {"by an older sidecar", "service=v1alpha1", "node=any passed changed-block-tracking=true"},
    {"a change is missing", LACKS_LAST_BYTE, "node=any failed changed-block-tracking=false"},
    {"although the trait is declared", LACKS_LAST_BYTE DECLARED("true"),
     "node=any failed changed-block-tracking=false"},
    {"the trait is denied", DECLARED("false"), "not-supported"},
    {"the driver has no service", "service=null", "not-supported"},
    {"the service cannot be read", "service=denied", "no-verdict"},
    {"tracking is off", "report={'reason':'Fenced'}", "node=any not-supported"},
    {"the stream fails", "report={'reason':'InternalError'}", "node=any no-verdict"},
    {"the controller does not answer", "isSilent=true", "node=any no-verdict"},
    {"the pod reports no size", "pod.status.containerStatuses.0.state.terminated.message=null",
     "node=any no-verdict"},
};

SCENE_TEST(only_a_complete_report_enables_changed_block_tracking, TRACKED, run_checks);
