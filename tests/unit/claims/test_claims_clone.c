// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_clone.c - ReferenceGrants, and the objects that share a snapshot
 * between namespaces.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "lib/view_fixture.h"
#include "observe/clone.h"
#include "observe/clone_grants.h"
#include "observe/snapshot.h"
#include "observe_fixture.h"
#include "runtime/storage/traits.h"
#include "shared/agent_client/pod_lookup.h"
#include "shared/volumes/clone_source_pvc.h"

/* Parses JSON with single quotes. */
static json_t *parse(const char *text)
{
    char *copy = strdup(text);
    json_t *j;

    for (char *c = copy; *c; c++)
        if (*c == '\'')
            *c = '"';
    j = json_loads(copy, 0, NULL);
    if (!j)
        fail_msg("not JSON: %s", copy);
    free(copy);
    return j;
}

#define CLAIMS(ns) "{'group':'','kind':'PersistentVolumeClaim','namespace':'" ns "'}"
#define TO_CLAIM   "'group':'','kind':'PersistentVolumeClaim'"
#define TO_SNAP    "'group':'snapshot.storage.k8s.io','kind':'VolumeSnapshot'"

/* The namespace `mine` clones the PVC golden from `theirs`. */
TEST(a_reference_grant_must_match_both_namespaces_and_the_source)
{
    static const struct {
        const char *name;
        const char *from, *to, *ns;
        bool snapshot, granted;
    } rows[] = {
        {"all PVCs are granted", CLAIMS("mine"), "{" TO_CLAIM "}", "theirs", false, true},
        {"the PVC is granted by name", CLAIMS("mine"), "{" TO_CLAIM ",'name':'golden'}",
         "theirs", false, true},
        {"another PVC is granted", CLAIMS("mine"), "{" TO_CLAIM ",'name':'gold'}", "theirs",
         false, false},
        {"the grant is in a third namespace", CLAIMS("mine"), "{" TO_CLAIM "}", "third", false,
         false},
        {"another namespace is granted", CLAIMS("yours"), "{" TO_CLAIM "}", "theirs", false,
         false},
        {"the second entry of each list matches", CLAIMS("yours") "," CLAIMS("mine"),
         "{" TO_SNAP "},{" TO_CLAIM "}", "theirs", false, true},
        {"a grant of snapshots for a PVC", CLAIMS("mine"), "{" TO_SNAP "}", "theirs", false,
         false},
        {"a grant of snapshots for a snapshot", CLAIMS("mine"), "{" TO_SNAP "}", "theirs", true,
         true},
        {"a grant of PVCs for a snapshot", CLAIMS("mine"), "{" TO_CLAIM "}", "theirs", true,
         false},
        {"granted to Clones",
         "{'group':'populator.cdi.kubevirt.io','kind':'Clone','namespace':'mine'}",
         "{" TO_CLAIM "}", "theirs", false, true},
        {"granted to pods", "{'group':'','kind':'Pod','namespace':'mine'}", "{" TO_CLAIM "}",
         "theirs", false, false},
        {"granted to another API group",
         "{'group':'apps','kind':'PersistentVolumeClaim','namespace':'mine'}", "{" TO_CLAIM "}",
         "theirs", false, false},
        {"granted to nobody", "", "{" TO_CLAIM "}", "theirs", false, false},
        {"nothing is granted", CLAIMS("mine"), "", "theirs", false, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_clone_access wish = {"mine", "copy", "theirs", "golden",
                                             rows[i].snapshot ? DC_KUBE_SNAPSHOT : DC_KUBE_PVC};
        struct dc_view *view = view_begin();
        char text[1024];

        (void)snprintf(text, sizeof text,
                       "{'metadata':{'namespace':'%s','name':'g','uid':'1','resourceVersion':"
                       "'1'},'spec':{'from':[%s],'to':[%s]}}",
                       rows[i].ns, rows[i].from, rows[i].to);
        view_put(view, DC_KUBE_REFERENCEGRANT, parse(text));
        if ((dc_find_clone_permission(view, &wish, NULL) != NULL) != rows[i].granted)
            fail_msg("%s", rows[i].name);
        view_end(view);
    }
}

static const char pv_text[] =
    "{'metadata':{'name':'pv','uid':'v-1'},'spec':{'volumeMode':'Block','csi':{'driver':"
    "'csi.example','volumeHandle':'h-1'}}}";
static const char content_text[] =
    "{'metadata':{'name':'snapcontent-x','uid':'c-1'},'spec':{'driver':'csi.example',"
    "'sourceVolumeMode':'Block','deletionPolicy':'Delete'},'status':{'snapshotHandle':'s-1'}}";
static const char class_text[] =
    "{'metadata':{'name':'fast'},'parameters':{'csi.storage.k8s.io/snapshotter-secret-name':"
    "'keys','csi.storage.k8s.io/snapshotter-secret-namespace':'ceph',"
    "'csi.storage.k8s.io/snapshotter-list-secret-name':'keys',"
    "'csi.storage.k8s.io/snapshotter-list-secret-namespace':'ceph'}}";
#define DELETION_SECRET "snapshot.storage.kubernetes.io/deletion-secret-"
static const char origin_text[] = "{'metadata':{'namespace':'ns','name':'o','uid':'o-1'}}";

static void make(bool snapshot, json_t **ret_snapshot, json_t **ret_content)
{
    dc_autojson json_t *origin = parse(origin_text);
    dc_autojson json_t *volume = parse(snapshot ? content_text : pv_text);
    dc_autojson json_t *class = parse(class_text);
    const struct dc_shared_snapshot_spec spec = {
        "hidden", "clone-u-1", "u-1 u-2", origin, volume, class, "node-1", snapshot, false};

    *ret_snapshot = dc_shared_snapshot_make(&spec);
    *ret_content = dc_shared_snapshot_make_content(&spec, snapshot ? NULL : "s-uid");
}

/* The driver creates this content for Decant alone. */
TEST(a_temporary_snapshot_of_a_pvc_is_deleted_with_its_content)
{
    json_t *snapshot = NULL, *content = NULL;

    make(false, &snapshot, &content);
    assert_string_equal(dc_json_str(snapshot, "metadata.namespace"), "hidden");
    assert_string_equal(dc_json_str(snapshot, "spec.volumeSnapshotClassName"), "fast");
    assert_string_equal(dc_json_str(snapshot, "spec.source.persistentVolumeClaimName"),
                        "clone-u-1");
    assert_string_equal(dc_json_str(content, "metadata.name"), "snapcontent-s-uid");
    assert_null(dc_json_str(content, "metadata.namespace"));
    assert_string_equal(dc_json_str(content, "spec.source.volumeHandle"), "h-1");
    assert_string_equal(dc_json_str(content, "spec.volumeSnapshotRef.uid"), "s-uid");
    assert_string_equal(dc_json_str(content, "spec.deletionPolicy"), "Delete");
    assert_string_equal(dc_json_str(content, "spec.sourceVolumeMode"), "Block");
    assert_string_equal(dc_json_label(content, "snapshot.storage.kubernetes.io/managed-by"),
                        "node-1");
    assert_string_equal(dc_json_annotation(content, DELETION_SECRET "name"), "keys");
    assert_string_equal(dc_json_annotation(content, DELETION_SECRET "namespace"), "ceph");
    assert_null(dc_json_annotation(snapshot, DELETION_SECRET "name"));
    json_decref(snapshot);
    json_decref(content);
}

TEST(a_temporary_copy_of_a_users_snapshot_retains_its_data)
{
    json_t *snapshot = NULL, *content = NULL;

    make(true, &snapshot, &content);
    assert_string_equal(dc_json_str(snapshot, "spec.source.volumeSnapshotContentName"),
                        "decant-clone-u-1");
    assert_string_equal(dc_json_str(content, "metadata.name"), "decant-clone-u-1");
    assert_string_equal(dc_json_str(content, "spec.source.snapshotHandle"), "s-1");
    assert_string_equal(dc_json_str(content, "spec.deletionPolicy"), "Retain");
    assert_null(dc_json_str(content, "spec.volumeSnapshotRef.uid"));
    assert_null(dc_json_annotation(content, DELETION_SECRET "name"));
    assert_string_equal(dc_json_str(content, "spec.volumeSnapshotClassName"), "fast");
    json_decref(snapshot);
    json_decref(content);
}

/* So a Clone whose source is replaced gets a new snapshot. */
TEST(the_snapshot_name_depends_on_the_source_uid)
{
    const char *uid = "3b1e7c52-0a9d-4c55-9a35-0f4d7e6f1a2b";
    char name[DC_SHARED_SNAPSHOT_NAME_SIZE];

    assert_string_equal(dc_shared_snapshot_name(uid, "77aa0000-1111", name),
                        "clone-3b1e7c52-0a9d-4c55-9a35-0f4d7e6f1a2b-77aa");
    assert_true(dc_snapshot_name_matches_source(name, "77aa0000-1111"));
    assert_false(dc_snapshot_name_matches_source(name, "77ab0000-1111"));
    assert_false(dc_snapshot_name_matches_source("clone-3b1e7c52-0a9d-4c55-9a35-0f4d7e6f1a2b",
                                                 "0f4d7e"));
    assert_false(dc_snapshot_name_matches_source("", "77aa0000-1111"));
}

TEST(a_shared_snapshot_lists_the_pvcs_that_use_it)
{
    json_t *snapshot = NULL, *content = NULL;
    const char *at = NULL, *name;
    char uid[DC_UID_SIZE];

    make(false, &snapshot, &content);
    assert_true(dc_shared_snapshot_is_ours(snapshot, "hidden", &name));
    assert_string_equal(name, "clone-u-1");
    /* A user's snapshot with Decant's label. */
    assert_false(dc_shared_snapshot_is_ours(snapshot, "other", &name));
    assert_false(dc_shared_snapshot_is_ours(content, "other", &name));
    assert_true(dc_shared_snapshot_is_ours(content, "hidden", &name));
    assert_string_equal(name, "clone-u-1");
    assert_true(dc_next_member(content, &at, uid));
    assert_string_equal(uid, "u-1");
    assert_true(dc_next_member(content, &at, uid));
    assert_string_equal(uid, "u-2");
    assert_false(dc_next_member(content, &at, uid));
    json_decref(snapshot);
    json_decref(content);
}

/* It differs from an ordinary PVC only in its label and its source. */
TEST(the_pvc_that_a_copy_reads_is_recognised_as_ours)
{
    struct dc_copy_source_spec spec = {"hidden", "u-1",    "clone-u-1", "o-1", "slow",
                                       NULL,     "node-1", NULL,        true,  7};
    json_t *claim = NULL;
    const char *uid;

    claim = dc_copy_source_make(&spec);
    assert_true(dc_copy_source_is_ours(claim, "hidden", &uid));
    assert_string_equal(uid, "u-1");
    assert_false(dc_copy_source_is_ours(claim, "other", &uid));
    assert_false(dc_is_temporary_pvc(claim, "hidden"));
    assert_string_equal(dc_json_str(claim, "metadata.namespace"), "hidden");
    assert_string_equal(dc_json_str(claim, "spec.dataSource.kind"), "VolumeSnapshot");
    assert_string_equal(dc_json_str(claim, "spec.dataSource.name"), "clone-u-1");
    assert_string_equal(dc_json_str(claim, "spec.storageClassName"), "slow");
    assert_string_equal(dc_json_str(claim, "spec.volumeMode"), "Block");
    assert_string_equal(dc_json_str(claim, "spec.resources.requests.storage"), "7");
    assert_string_equal(dc_json_annotation(claim, DC_ANNOTATION_SELECTED_NODE), "node-1");
    assert_string_equal(dc_json_annotation(claim, DC_ANNOTATION_ORIGIN), "o-1");
    json_decref(claim);

    spec.node = "";
    spec.block = false;
    claim = dc_copy_source_make(&spec);
    assert_string_equal(dc_json_str(claim, "spec.volumeMode"), "Filesystem");
    assert_null(dc_json_annotation(claim, DC_ANNOTATION_SELECTED_NODE));
    (void)json_object_del(dc_json_at(claim, "metadata.labels"), DC_LABEL_MANAGED_BY);
    /* A user's PVC with the same name. */
    assert_false(dc_copy_source_is_ours(claim, "hidden", &uid));
    assert_false(dc_copy_source_is_ours(NULL, "hidden", &uid));
    json_decref(claim);
}

TEST_WITH(a_duplicate_pv_cannot_delete_the_original_volume, observe_setup, observe_teardown)
{
    dc_autojson json_t *origin = parse(
        "{'metadata':{'name':'v','annotations':{'pv.kubernetes.io/"
        "provisioned-by':'d'}},'spec':{"
        "'accessModes':['ReadWriteOncePod','ReadOnlyMany'],'capacity':{'storage':'7Gi'},"
        "'persistentVolumeReclaimPolicy':'Delete','storageClassName':'fast','volumeMode':"
        "'Block',"
        "'claimRef':{'uid':'theirs'},'csi':{'driver':'csi.decant.dev','volumeHandle':'h'},"
        "'nodeAffinity':{'required':{}}}}");
    dc_autojson json_t *volume = NULL, *claim = NULL;
    struct dc_err err = {0};
    const struct dc_duplicate_pv_spec spec = {.origin = origin,
                                              .volumes_ns = "hidden",
                                              .claim = "source-u-1",
                                              .label = DC_LABEL_CLAIM_UID,
                                              .value = "u-1"};
    const char *uid;

    struct observe_world *w = *state;

    assert_int_equal(dc_duplicate_pv_make(w->view, &spec, &volume, &err), 0);
    assert_string_equal(dc_json_str(volume, "metadata.name"), "decant-source-u-1");
    assert_true(dc_is_ours(volume, &uid));
    assert_string_equal(uid, "u-1");
    assert_string_equal(dc_duplicate_pv_of(volume), "v");
    assert_string_equal(dc_duplicate_pv_of(origin), "");
    assert_null(dc_json_annotation(volume, DC_ANNOTATION_PROVISIONED_BY));
    assert_string_equal(dc_json_str(volume, "spec.persistentVolumeReclaimPolicy"), "Retain");
    assert_string_equal(dc_json_str(volume, "spec.csi.volumeHandle"), "h");
    assert_non_null(dc_json_at(volume, "spec.nodeAffinity.required"));
    assert_null(dc_json_at(volume, "spec.storageClassName"));
    assert_null(dc_json_at(volume, "spec.claimRef.uid"));
    assert_string_equal(dc_json_str(volume, "spec.claimRef.name"), "source-u-1");

    claim = dc_duplicate_pv_make_claim(&spec);
    assert_true(dc_copy_source_is_ours(claim, "hidden", &uid));
    assert_string_equal(uid, "u-1");
    assert_false(dc_is_temporary_pvc(claim, "hidden"));
    assert_string_equal(dc_json_str(claim, "spec.volumeName"), "decant-source-u-1");
    assert_string_equal(dc_json_str(claim, "spec.storageClassName"), "");
    assert_string_equal(dc_json_str(claim, "spec.resources.requests.storage"), "7Gi");
    const json_t *modes = dc_json_at(claim, "spec.accessModes");
    assert_true(json_equal(modes, dc_json_at(volume, "spec.accessModes")));
    assert_string_equal(json_string_value(json_array_get(modes, 0)), "ReadWriteOnce");
    assert_string_equal(json_string_value(json_array_get(modes, 1)), "ReadOnlyMany");
}

/* Such names would be expanded with the temporary PVC or snapshot instead of the user's. */
TEST(secret_names_that_depend_on_the_pvc_are_detected)
{
    static const struct {
        const char *parameters, *claim;
        bool snapshot;
    } rows[] = {
        {"", "", false},
        {"'type':'ssd'", "", false},
        {"'subDir':'${pvc.metadata.namespace}/${pvc.metadata.name}'", "", false},
        {"'csi.storage.k8s.io/node-stage-secret-name':'keys'", "", false},
        {"'csi.storage.k8s.io/node-stage-secret-name':'${pv.name}'", "", false},
        {"'csi.storage.k8s.io/node-stage-secret-namespace':'${pvc.namespace}'", "", false},
        {"'csiProvisionerSecretName':'of-${pvc.name}'",
         "csiProvisionerSecretName: of-${pvc.name}", false},
        {"'csi.storage.k8s.io/secret-name':'${pvc.annotations[x]}'", "", false},
        {"'csi.storage.k8s.io/snapshotter-secret-name':'${volumesnapshot.name}'", "", true},
        {"'csi.storage.k8s.io/snapshotter-secret-namespace':'${volumesnapshot.namespace}'", "",
         true},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char text[320], found[128];

        (void)snprintf(text, sizeof text, "{'parameters':{%s}}", rows[i].parameters);
        dc_autojson json_t *class = parse(text);
        assert_int_equal(dc_class_has_per_pvc_secret(
                             class, dc_class_traits(class, NULL).tenancy, found, sizeof found),
                         rows[i].claim[0] != '\0');
        assert_string_equal(found, rows[i].claim);
        assert_int_equal(dc_class_has_secret_template(class), rows[i].snapshot);
    }
}

/* The cache keeps only a pod's volumes, and only scheduled, unfinished pods count as users. */
/* Returns a new reference to the pod as the controller caches it. */
static json_t *cache_pod(const char *text)
{
    struct dc_view *view = view_begin();

    view_put(view, DC_KUBE_POD, parse(text));
    json_t *pod = json_deep_copy(dc_view_get(view, DC_KUBE_POD, "ns", "web"));
    view_end(view);
    return pod;
}

TEST(a_cached_pod_keeps_only_its_pvcs_and_state)
{
    static const struct {
        const char *node, *phase;
        bool runs;
    } rows[] = {{"n", "Running", true},    {"n", "Pending", true}, {"", "Pending", false},
                {"n", "Succeeded", false}, {"n", "Failed", false}, {"n", "Unknown", true}};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char text[640];
        size_t at = 0;

        (void)snprintf(
            text, sizeof text,
            "{'metadata':{'name':'web','namespace':'ns','labels':{'a':'b'}},'spec':{'nodeName':"
            "'%s','containers':[{'image':'large'}],'volumes':[{'name':'x','emptyDir':{}},"
            "{'name':'d','persistentVolumeClaim':{'claimName':'disk'}},{'name':'tmp',"
            "'ephemeral':{}}]},'status':{'phase':'%s','podIP':'1'}}",
            rows[i].node, rows[i].phase);
        dc_autojson json_t *pod = cache_pod(text);
        assert_null(dc_json_at(pod, "spec.containers"));
        assert_null(dc_json_at(pod, "metadata.labels"));
        assert_int_equal(dc_pod_runs(pod), rows[i].runs);
        assert_string_equal(dc_next_pod_claim(pod, &at), "disk");
        assert_string_equal(dc_next_pod_claim(pod, &at), "web-tmp");
        assert_null(dc_next_pod_claim(pod, &at));
    }
}

TEST(a_pod_counts_as_a_writer_unless_its_pvc_is_read_only)
{
    static const struct {
        const char *name;
        const char *volume, *container;
        bool writes;
    } rows[] = {
        {"a mount", "", "'volumeMounts':[{'name':'d'}]", true},
        {"a device", "", "'volumeDevices':[{'name':'d'}]", true},
        {"only another volume is read-only", "",
         "'volumeMounts':[{'name':'other','readOnly':true}]", true},
        {"one of two mounts is writable", "",
         "'volumeMounts':[{'name':'d','readOnly':true},{'name':'d'}]", true},
        {"only another volume is writable", "",
         "'volumeMounts':[{'name':'d','readOnly':true},{'name':'other'}]", false},
        {"the volume is read-only", ",'readOnly':true", "'volumeDevices':[{'name':'d'}]",
         false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char text[640];

        print_message("%s\n", rows[i].name);
        (void)snprintf(text, sizeof text,
                       "{'metadata':{'name':'web','namespace':'ns'},'spec':{'containers':[{%s}]"
                       ",'volumes':[{'name':'d',"
                       "'persistentVolumeClaim':{'claimName':'disk'%s}}]}}",
                       rows[i].container, rows[i].volume);
        dc_autojson json_t *pod = cache_pod(text);
        assert_int_equal(json_array_size(dc_json_at(pod, "spec.written")), rows[i].writes);
    }
}

/* The cache does not store the names of that many PVCs. */
TEST(pods_with_very_many_pvcs_are_handled)
{
    struct dc_view *view = view_begin();
    json_t *pod = parse("{'metadata':{'name':'web','namespace':'ns'},'spec':{'nodeName':'n'}}");

    for (int i = 0; i < 300; i++)
        dc_json_append(json_object_get(pod, "spec"), "volumes",
                       json_pack("{so s{}}", "name", json_sprintf("v%d", i), "ephemeral"));
    view_put(view, DC_KUBE_POD, pod);
    assert_string_equal(dc_name(dc_pod_writing_claim(view, "ns", "web-v299")), "web");
    assert_string_equal(dc_name(dc_find_pod_using_claim(view, "ns", "web-v0", false)), "web");
    assert_null(dc_find_pod_using_claim(view, "other", "web-v0", false));
    view_end(view);
}
