// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_classes.c - what is read from a StorageClass, and what temporary PVCs
 * and pods get from it.
 */
#include "base/num.h"
#include "base/text/json.h"
#include "lib/test.h"
#include "lib/view_fixture.h"
#include "runtime/process/runtime.h"
#include "runtime/storage/new_claim.h"
#include "runtime/storage/private_storage.h"
#include "runtime/storage/traits.h"
#include "shared/source_spec/source_spec.h"
#include "shared/volumes/cache_pvc.h"
#include "shared/volumes/class_traits.h"
#include "shared/volumes/quota.h"
#include "shared/volumes/scratch_class.h"
#include "shared/worker_pod/worker_pod.h"

#define RBD "rook-ceph.rbd.csi.ceph.com"

static struct dc_view *view;
static struct dc_outcome out;

static int begin(void **state)
{
    (void)state;
    view = view_begin();
    out = (struct dc_outcome){0};
    return 0;
}

static int end(void **state)
{
    (void)state;
    dc_outcome_done(&out);
    view_end(view);
    return 0;
}

static const json_t *put_class(const char *provisioner, const char *notes,
                               const char *parameters)
{
    view_put_text(
        view, DC_KUBE_STORAGECLASS,
        "{'metadata':{'name':'own','annotations':{%s}},'provisioner':'%s','parameters':{%s}}",
        notes, provisioner, parameters);
    return dc_view_get(view, DC_KUBE_STORAGECLASS, NULL, "own");
}

TEST_WITH(per_namespace_storage_classes_are_recognised, begin, end)
{
    static const struct {
        const char *name;
        const char *notes, *parameters;
        bool per_tenant, has_keys, mixes;
    } rows[] = {
        {"a directory for each PVC", "", "'subDir':'${pvc.metadata.name}'", false, false,
         false},
        {"a directory for each namespace", "", "'subDir':'${pvc.metadata.namespace}'", true,
         false, false},
        {"a path pattern with the namespace", "",
         "'pathPattern':'{{ .PVC.Namespace }}/{{ .PVC.Name }}'", true, false, false},
        {"a tag with the namespace", "", "'tagSpecification_1':'team={{ .PVCNamespace }}'",
         true, false, false},
        {"a key management service", "", "'encryptionKMSID':'vault'", true, true, false},
        {"Secrets for each namespace, but one directory", "",
         "'subDir':'all','secret-namespace':'${pvc.namespace}'", true, true, true},
        {"declared by the annotation", "'" DC_ANNOTATION_PER_TENANT "':'True'", "", true, true,
         false},
        {"the annotation declares only tags", "'" DC_ANNOTATION_PER_TENANT "':'tags'", "", true,
         false, false},
        {"the annotation overrides the parameters", "'" DC_ANNOTATION_PER_TENANT "':'false'",
         "'subDir':'${pvc.metadata.namespace}'", false, false, true},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const json_t *class = put_class("csi.example", rows[i].notes, rows[i].parameters);
        const enum dc_tenancy tenancy = dc_lookup_class_traits(view, class).tenancy;

        if ((tenancy != DC_TENANCY_NONE) != rows[i].per_tenant ||
            (tenancy == DC_TENANCY_KEYS) != rows[i].has_keys ||
            dc_class_mixes_namespaces(class, tenancy) != rows[i].mixes)
            fail_msg("%s: %s %s", rows[i].name, rows[i].notes, rows[i].parameters);
    }
}

#define TENANCY(value) "'" DC_ANNOTATION_PER_TENANT "':'" value "'"
#define KMS            "'encryptionKMSID':'vault'"
#define TAG            "'tag':'${pvc.namespace}'"

TEST_WITH(a_csidriver_can_require_the_namespace_but_not_waive_it, begin, end)
{
    static const struct {
        const char *name;
        const char *of_driver, *parameters, *of_class;
        enum dc_tenancy expected;
    } rows[] = {
        {"keys", TENANCY("true"), "", "", DC_TENANCY_KEYS},
        {"tags", TENANCY("tags"), "", "", DC_TENANCY_NAMESPACE},
        {"an invalid value", TENANCY("yes"), "", "", DC_TENANCY_NONE},
        {"false hides no keys", TENANCY("false"), KMS, "", DC_TENANCY_KEYS},
        {"false hides no template", TENANCY("false"), TAG, "", DC_TENANCY_NAMESPACE},
        {"tags hide no keys", TENANCY("tags"), KMS, "", DC_TENANCY_KEYS},
        {"a template hides no keys", TENANCY("true"), TAG, "", DC_TENANCY_KEYS},
        {"the class's tags hide no keys", TENANCY("true"), "", TENANCY("tags"),
         DC_TENANCY_KEYS},
        {"the class opts out", TENANCY("true"), "", TENANCY("false"), DC_TENANCY_NONE},
        {"the class opts in", TENANCY("false"), "", TENANCY("true"), DC_TENANCY_KEYS},
    };
    const struct dc_scratch_source source = {.driver = "csi.example", .target_class = "own"};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        view_put_text(view, DC_KUBE_CSIDRIVER,
                      "{'metadata':{'name':'csi.example','annotations':{%s}}}",
                      rows[i].of_driver);
        const json_t *class = put_class("csi.example", rows[i].of_class, rows[i].parameters);
        const bool has_scratch_class = json_array_size(dc_scratch_classes(view, &source)) > 0;

        if (dc_lookup_class_traits(view, class).tenancy != rows[i].expected ||
            has_scratch_class == (rows[i].expected == DC_TENANCY_KEYS))
            fail_msg("%s", rows[i].name);
    }
}

static const json_t *put_volume(const char *notes, const char *attributes)
{
    view_put_text(view, DC_KUBE_PV,
                  "{'metadata':{'name':'pv','annotations':{%s}},'spec':{'volumeMode':'Block',"
                  "'csi':{'driver':'" RBD "','volumeAttributes':{%s}}}}",
                  notes, attributes);
    return dc_view_get(view, DC_KUBE_PV, NULL, "pv");
}

TEST_WITH(ceph_parameters_decide_about_clones_and_zeroed_volumes, begin, end)
{
    assert_true(dc_class_clones_volumes(view, put_class(RBD, "", "")));
    assert_false(dc_class_clones_volumes(
        view, put_class(RBD, "'" DC_ANNOTATION_CLONE_STRATEGY "':'snapshot'", "")));
    assert_int_equal(dc_class_header_bytes(put_class(RBD, "", "'encrypted':'true'")),
                     16 * DC_MIB);
    assert_int_equal(
        dc_class_header_bytes(put_class("ebs.csi.aws.com", "", "'encrypted':'true'")), 0);
    assert_true(dc_volume_is_zeroed(view, put_volume("", ""), NULL));
    assert_false(dc_volume_is_zeroed(view, put_volume("", "'encrypted':'1'"), NULL));
    assert_false(dc_volume_is_zeroed(
        view, put_volume("'" DC_ANNOTATION_BOUND_BY_CONTROLLER "':'yes'", ""), NULL));
}

/* An administrator or the StorageClass requests them. Keys that identify a PVC are refused. */
TEST_WITH(only_requested_labels_and_annotations_are_copied_to_temporary_pvcs, begin, end)
{
    /* NOLINTBEGIN(bugprone-suspicious-missing-comma): names that are made of two literals */
    static const char *const refused[] = {
        DC_LABEL_CLAIM_UID,     DC_ANNOTATION_SELECTED_NODE, DC_ANNOTATION_BIND_COMPLETED,
        DC_ANNOTATION_MANIFEST, DC_LABEL_NO_BACKUP,          ""};
    /* NOLINTEND(bugprone-suspicious-missing-comma) */
    static const struct dc_runtime_config config = {.copy_labels = {{"app", "absent"}, 2},
                                                    .copy_annotations = {{"team"}, 1}};
    dc_autojson json_t *user =
        json_pack("{s{s{ss ss} s{ss ss ss}}}", "metadata", "labels", "app", "x", "other", "y",
                  "annotations", "team", "blue", "path", "a", "pat", "b");
    struct dc_err err = {0};

    view->config = &config;
    put_class("csi.example", "", "'pathPattern':'${.PVC.annotations.path}/${.PVC.name}'");
    dc_create_claim(view, user,
                    json_pack("{s{ss} s{ss}}", "metadata", "name", "new", "spec",
                              "storageClassName", "own"),
                    &out);
    dc_autojson json_t *wanted =
        json_pack("{ss s{ss} s{ss ss}}", "name", "new", "labels", "app", "x", "annotations",
                  "team", "blue", "path", "a");
    assert_true(json_equal(json_object_get(out.requests[0].body, "metadata"), wanted));
    assert_int_equal(dc_check_copied_key("app.kubernetes.io/name", &err), 0);
    for (size_t i = 0; i < DC_LEN(refused); i++) {
        assert_int_equal(dc_check_copied_key(refused[i], &err), -1);
        dc_err_clear(&err);
    }
}

TEST_WITH(a_temporary_pvc_gets_the_volume_type_annotation, begin, end)
{
    static const struct dc_runtime_config config = {0};
    dc_autojson json_t *user =
        json_pack("{s{s{ss}}}", "metadata", "annotations", "volumeType", "local");

    view->config = &config;
    put_class("rancher.io/local-path", "", "");
    dc_create_claim(view, user,
                    json_pack("{s{ss} s{ss}}", "metadata", "name", "new", "spec",
                              "storageClassName", "own"),
                    &out);
    assert_true(
        dc_json_text_is(out.requests[0].body, "metadata.annotations.volumeType", "local"));
}

static const json_t *put_claim(const char *name, const char *class, const char *attributes)
{
    view_put_text(
        view, DC_KUBE_PVC,
        "{'metadata':{'namespace':'app','name':'%s'},'spec':{'storageClassName':'%s',"
        "'volumeAttributesClassName':'%s','resources':{'requests':{'storage':'1Mi'}}}}",
        name, class, attributes);
    return dc_view_get(view, DC_KUBE_PVC, "app", name);
}

static void put_quota(const char *spec)
{
    view_put_text(view, DC_KUBE_RESOURCEQUOTA,
                  "{'metadata':{'namespace':'app','name':'quota'},'spec':{%s}}", spec);
}

#define TEN_MIB "'hard':{'requests.storage':'10Mi'}"
#define SCOPED(term)                                                                       \
    TEN_MIB ",'scopeSelector':{'matchExpressions':[{'scopeName':'VolumeAttributesClass','" \
            "operator':" term "}]}"

TEST_WITH(a_quota_applies_only_within_its_scopes, begin, end)
{
    /* The largest PV for the gold PVC, in MiB. 0: the quota does not apply. */
    static const struct {
        const char *spec;
        uint64_t most;
    } rows[] = {
        {TEN_MIB, 8},
        {TEN_MIB ",'scopes':['VolumeAttributesClass']", 9},
        {TEN_MIB ",'scopes':['PriorityClass']", 0},
        {SCOPED("'In','values':['gold']"), 10},
        {SCOPED("'In','values':['silver']"), 0},
        {SCOPED("'NotIn','values':['silver']"), 9},
        {SCOPED("'NotIn','values':['gold']"), 0},
        {SCOPED("'DoesNotExist'"), 0},
    };

    put_claim("plain", "own", "");
    put_claim("silver", "own", "silver");
    const json_t *gold = put_claim("gold", "own", "gold");

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        put_quota(rows[i].spec);
        assert_true(
            dc_quota_allows_size(view, gold, (rows[i].most ? rows[i].most : 99) * DC_MIB));
        assert_int_equal(dc_quota_allows_size(view, gold, rows[i].most * DC_MIB + 1),
                         rows[i].most == 0);
    }
}

TEST_WITH(the_quota_of_the_real_class_applies_behind_a_front_class, begin, end)
{
    struct dc_err err = {0};

    view_put_text(view, DC_KUBE_STORAGECLASS,
                  "{'metadata':{'name':'own-decant'},'provisioner':'" DC_PREFIX "front',"
                  "'parameters':{'storageClassName':'own'}}");
    put_quota("'hard':{'own.storageclass.storage.k8s.io/requests.storage':'2Mi'}");
    put_claim("elsewhere", "other", "");
    put_claim("plain", "own", "");
    const json_t *claim = put_claim("restored", "own-decant", "");

    assert_int_equal(dc_check_front_quota(view, claim, &err), 0);
    assert_true(dc_quota_allows_size(view, claim, DC_MIB));
    assert_false(dc_quota_allows_size(view, claim, DC_MIB + 1));
}

static const json_t *create_worker(void)
{
    dc_worker_create(view,
                     json_pack("{s{ss s{}} s{s[{ss s{ss}}]}}", "metadata", "namespace",
                               "hidden", "labels", "spec", "volumes", "name",
                               DC_WORKER_SOURCE_VOLUME, "persistentVolumeClaim", "claimName",
                               "source"),
                     &out);
    return json_object_get(out.requests[out.n_requests - 1].body, "spec");
}

TEST_WITH(a_worker_pod_gets_the_configured_affinity_and_tolerations, begin, end)
{
    view_put_text(view, DC_KUBE_NODE, "{'metadata':{'name':'bare'}}");
    view_put_text(
        view, DC_KUBE_NODE,
        "{'metadata':{'name':'gpu'},'spec':{'taints':[{'key':'gpu','effect':'NoSchedule'},"
        "{'key':'node.kubernetes.io/unschedulable','effect':'NoSchedule'}]}}");
    view_put_text(view, DC_KUBE_PVC,
                  "{'metadata':{'namespace':'hidden','name':'source','annotations':{"
                  "'" DC_ANNOTATION_SELECTED_NODE "':'gpu'}},'spec':{'volumeName':'pv'}}");
    put_volume("", "");
    assert_null(json_object_get(create_worker(), "affinity"));

    view_put_text(view, DC_KUBE_CSINODE,
                  "{'metadata':{'name':'gpu'},'spec':{'drivers':[{'name':'" RBD "'}]}}");
    put_volume("'" DC_ANNOTATION_DUPLICATE_PV_OF "':'theirs'", "");
    const json_t *spec = create_worker();
    dc_autojson json_t *terms =
        json_pack("[{s[{ss ss s[s]}]}]", "matchFields", "key", "metadata.name", "operator",
                  "NotIn", "values", "bare");
    dc_autojson json_t *tolerations =
        json_pack("[{ss ss ss}]", "key", "gpu", "value", "", "effect", "NoSchedule");

    assert_true(json_equal(
        terms,
        dc_json_at(spec, "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution."
                         "nodeSelectorTerms")));
    assert_true(json_equal(tolerations, json_object_get(spec, "tolerations")));
    assert_non_null(dc_json_at(spec, "affinity.podAntiAffinity"));
}

static void put_node_in_zone(const char *name, const char *zone, const char *spec)
{
    view_put_text(view, DC_KUBE_NODE,
                  "{'metadata':{'name':'%s','labels':{'zone':'%s'}},'spec':{%s}}", name, zone,
                  spec);
}

static bool tolerates_cordon(const json_t *spec)
{
    return dc_json_find(json_object_get(spec, "tolerations"), "key",
                        "node.kubernetes.io/unschedulable") != NULL;
}

TEST_WITH(worker_tolerates_a_cordon_if_its_volume_is_nowhere_else, begin, end)
{
    view_put_text(
        view, DC_KUBE_PVC,
        "{'metadata':{'namespace':'hidden','name':'source'},'spec':{'volumeName':'pv'}}");
    view_put_text(view, DC_KUBE_PV,
                  "{'metadata':{'name':'pv'},'spec':{'nodeAffinity':{'required':{"
                  "'nodeSelectorTerms':[{'matchExpressions':["
                  "{'key':'zone','operator':'In','values':['a']}]}]}}}}");
    put_node_in_zone("elsewhere", "b", "");
    /* The only node may be cordoned before the pod is scheduled. */
    put_node_in_zone("first", "a", "");
    assert_true(tolerates_cordon(create_worker()));

    put_node_in_zone("first", "a", "'unschedulable':true");
    put_node_in_zone("second", "a", "");
    assert_false(tolerates_cordon(create_worker()));

    put_node_in_zone("second", "a", "'unschedulable':true");
    assert_true(tolerates_cordon(create_worker()));
}

TEST(short_host_names_of_sources_are_recognised)
{
    static const struct {
        const char *kind, *url;
        bool is_service;
    } rows[] = {
        {"http", " http://disk-server/a.img", true},
        {"http", "https://disk-server.images/a", false},
        {"http", "http://localhost:80/a", false},
        {"http", "http://[fd00::1]/a", false},
        {"s3", "http://minio:9000/bucket/a", true},
        {"s3", "s3://bucket/a", false},
        {"nbd", "nbd://server", true},
        {"registry", "docker://registry:5000/fedora", true},
        {"registry", "docker://fedora:40", false},
        {"registry", "docker://kubevirt/fedora:40", false},
    };
    static const struct dc_opt_list all = {{"*"}, 1};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *import = json_pack("{ss s{s{ss}}}", "kind", "Import", "spec",
                                               rows[i].kind, "url", rows[i].url);
        struct dc_source_message message = {0};

        dc_source_message(json_object_get(import, "spec"), &(struct dc_credentials){0},
                          &(struct dc_server_settings){.ns = "shop"}, &message);
        assert_string_equal(message.source.connection ? message.connection.service_namespace
                                                      : "",
                            rows[i].is_service ? "shop" : "");
        assert_int_equal(dc_cache_is_shared(import, &all), !rows[i].is_service);
    }
}
