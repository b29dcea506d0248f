// SPDX-License-Identifier: Apache-2.0
/*
 * test_datavolumes_objects.c - the source, the PVC and the status that are built for a
 * DataVolume.
 */
#include <string.h>

#include "base/num.h"
#include "datavolumes/objects.h"
#include "lib/test.h"

#define META "\"metadata\":{\"name\":\"d\",\"namespace\":\"n\",\"uid\":\"u-1\"}"

static json_t *parse(const char *text)
{
    json_t *j = json_loads(text, 0, NULL);

    if (!j)
        fail_msg("not JSON: %s", text);
    return j;
}

static json_t *make_dv(const char *spec)
{
    dc_autojson json_t *meta = parse("{" META "}");
    json_t *dv = json_pack("{so}", "spec", parse(spec));

    (void)json_object_update(dv, meta);
    return dv;
}

static void expect_json(const char *what, const json_t *got, const char *want)
{
    dc_autojson json_t *expected = parse(want);

    if (!json_equal(got, expected)) {
        char *text = dc_json_text(got);

        fail_msg("%s: expected %s, got %s", what, want, text ? text : "nothing");
    }
}

TEST(each_source_becomes_an_import_clone_or_upload)
{
    static const struct {
        const char *dv, *kind, *spec;
    } rows[] = {
        {"{'source':{'http':{'url':'http://h/"
         "a','secretRef':'','checksum':'md5:0','insecureSkipVerify':false}}}",
         "Import", "{'http':{'url':'http://h/a'},'checksum':'md5:0'}"},
        {"{'source':{'http':{'url':'https://h/a','insecureSkipVerify':true}}}", "Import",
         "{'http':{'url':'https://h/a','insecureSkipVerify':true}}"},
        {"{'contentType':'archive','preallocation':true,'source':{'s3':{'url':'s3://b/"
         "k','secretRef':'s'}}}",
         "Import",
         "{'s3':{'url':'s3://b/"
         "k','secretRef':'s'},'preallocation':true,'contentType':'archive'}"},
        {"{'preallocation':false,'source':{'registry':{'url':'docker://"
         "a','pullMethod':'node','platform':{}}}}",
         "Import", "{'registry':{'url':'docker://a','pullMethod':'node'}}"},
        {"{'source':{'registry':{'url':'docker://a','platform':{'architecture':'arm64'}}}}",
         "Import", "{'registry':{'url':'docker://a','platform':{'architecture':'arm64'}}}"},
        {"{'source':{'blank':{}}}", "Import", "{'blank':{}}"},
        {"{'source':{'upload':{}}}", "Upload", "{}"},
        {"{'contentType':'kubevirt','source':{'pvc':{'namespace':'g','name':'a'}}}", "Clone",
         "{'source':{'kind':'PersistentVolumeClaim','namespace':'g','name':'a'}}"},
        {"{'source':{'snapshot':{'name':'a','namespace':''}}}", "Clone",
         "{'source':{'kind':'VolumeSnapshot','name':'a'}}"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char spec[512], want[512];

        for (size_t c = 0; c <= strlen(rows[i].dv); c++)
            spec[c] = rows[i].dv[c] == '\'' ? '"' : rows[i].dv[c];
        for (size_t c = 0; c <= strlen(rows[i].spec); c++)
            want[c] = rows[i].spec[c] == '\'' ? '"' : rows[i].spec[c];
        dc_autojson json_t *dv = make_dv(spec);
        const struct dc_ds_ref origin = dc_ds_read_source(dc_json_at(dv, "spec.source"), "n");
        dc_autojson json_t *made = dc_dv_source_make(dv, &origin, &(struct dc_dv_defaults){0});
        assert_non_null(made);
        assert_string_equal(dc_json_text_or_empty(made, "kind"), rows[i].kind);
        assert_string_equal(dc_json_text_or_empty(made, "metadata.name"), "datavolume-u-1");
        expect_json(rows[i].dv, json_object_get(made, "spec"), want);
        expect_json(
            "owner", dc_json_at(made, "metadata.ownerReferences"),
            "[{\"apiVersion\":\"cdi.kubevirt.io/v1beta1\",\"kind\":\"DataVolume\",\"name\":"
            "\"d\",\"uid\":\"u-1\",\"controller\":true}]");
    }
}

TEST(the_pvc_gets_class_modes_and_size)
{
    static const struct {
        const char *name;
        const char *storage;
        struct dc_dv_defaults defaults;
        const char *class_name, *mode, *size;
    } rows[] = {
        {"the default overhead",
         "{\"resources\":{\"requests\":{\"storage\":\"94Mi\"}}}",
         {.storage.class_name = ""},
         "",
         "Filesystem",
         "\"112Mi\""},
        {"a size in bytes, and the default StorageClass",
         "{\"resources\":{\"requests\":{\"storage\":98566144}}}",
         {.storage.class_name = "virt"},
         "virt",
         "Filesystem",
         "\"112Mi\""},
        {"a configured overhead",
         "{\"resources\":{\"requests\":{\"storage\":\"100Mi\"}}}",
         {.storage.class_name = "", .storage.overhead = 500},
         "",
         "Filesystem",
         "\"150Mi\""},
        {"Block mode has no overhead",
         "{\"volumeMode\":\"Block\",\"storageClassName\":\"c\",\"resources\":{\"requests\":{"
         "\"storage\":\"94Mi\"}}}",
         {.storage.class_name = "virt"},
         "c",
         "Block",
         "\"94Mi\""},
        {"the size and mode of the source",
         "{}",
         {.storage.class_name = "", .bytes = 94 * DC_MIB, .block = true},
         "",
         "Block",
         "98566144"},
        {"Filesystem mode for a Block source",
         "{\"volumeMode\":\"Filesystem\"}",
         {.storage.class_name = "", .bytes = 94 * DC_MIB, .block = true},
         "",
         "Filesystem",
         "117440512"},
        {"FromStorageProfile without a profile",
         "{\"volumeMode\":\"FromStorageProfile\"}",
         {.storage.class_name = "", .bytes = DC_MIB},
         "",
         "Filesystem",
         "1048576"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *dv = make_dv("{\"source\":{\"pvc\":{\"name\":\"a\"}}}");

        print_message("%s\n", rows[i].name);
        (void)json_object_set_new(json_object_get(dv, "spec"), "storage",
                                  parse(rows[i].storage));
        dc_autojson json_t *made = dc_dv_claim_make(dv, &rows[i].defaults);
        const json_t *spec = json_object_get(made, "spec");
        dc_autojson json_t *size = json_loads(rows[i].size, JSON_DECODE_ANY, NULL);
        assert_non_null(made);
        assert_string_equal(dc_json_text_or_empty(spec, "storageClassName"),
                            rows[i].class_name);
        assert_string_equal(dc_json_text_or_empty(spec, "volumeMode"), rows[i].mode);
        assert_true(json_equal(dc_json_at(spec, "resources.requests.storage"), size));
        expect_json("modes", json_object_get(spec, "accessModes"), "[\"ReadWriteOnce\"]");
        expect_json("source", json_object_get(spec, "dataSourceRef"),
                    "{\"apiGroup\":\"populator.cdi.kubevirt.io\",\"kind\":\"Clone\",\"name\":"
                    "\"datavolume-u-1\"}");
    }
}

TEST(the_disk_size_excludes_the_file_system_overhead)
{
#define OF(size) "\"resources\":{\"requests\":{\"storage\":\"" size "\"}}"
    static const struct {
        const char *name;
        const char *spec;
        struct dc_dv_defaults defaults;
        const char *disk;
    } rows[] = {
        {"the requested size",
         "{\"storage\":{" OF("2Gi") "}}",
         {.storage.overhead = 500},
         "2048Mi"},
        {"rounded down to a MiB",
         "{\"storage\":{" OF("500M") "}}",
         {.storage.overhead = 60},
         "476Mi"},
        {"a Block volume",
         "{\"storage\":{\"volumeMode\":\"Block\"," OF("2Gi") "}}",
         {.bytes = 0},
         ""},
        {"an archive",
         "{\"contentType\":\"archive\",\"storage\":{" OF("2Gi") "}}",
         {.bytes = 0},
         ""},
        {"the size of the image, rounded up",
         "{\"storage\":{}}",
         {.image = true, .bytes = DC_MIB + 1},
         "2Mi"},
        {"a clone of files", "{\"storage\":{}}", {.files = true, .bytes = DC_GIB}, ""},
        {"spec.pvc includes a configured overhead",
         "{\"pvc\":{" OF("3Gi") "}}",
         {.storage.overhead = 500},
         "2048Mi"},
        {"spec.pvc with the default overhead",
         "{\"pvc\":{" OF("3Gi") "}}",
         {.storage.overhead = 60},
         ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_dv_defaults defaults = rows[i].defaults;
        dc_autojson json_t *dv = make_dv(rows[i].spec);

        print_message("%s\n", rows[i].name);
        defaults.storage.class_name = "";
        dc_autojson json_t *made = dc_dv_claim_make(dv, &defaults);
        const char *disk = dc_json_annotation(made, DC_ANNOTATION_DISK_SIZE);
        assert_non_null(made);
        assert_string_equal(disk ? disk : "", rows[i].disk);
    }
}

/* Settings that have an effect are not listed. */
TEST(settings_without_effect_are_listed)
{
#define NOTE(key, value) "\"metadata\":{\"annotations\":{\"" key "\":\"" value "\"}},"
    static const struct {
        const char *dv, *named;
    } rows[] = {
        {"{\"spec\":{\"preallocation\":true,\"priorityClassName\":\"high\"}}", ""},
        {"{\"spec\":{\"contentType\":\"archive\"}}", ""},
        {"{\"spec\":{\"contentType\":\"archive\",\"preallocation\":true}}",
         "spec.preallocation"},
        {"{\"spec\":{\"pvc\":{\"dataSourceRef\":{}}}}", "preallocation of the CDI object"},
        {"{\"spec\":{\"priorityClassName\":\"system-node-critical\"}}",
         "spec.priorityClassName"},
        {"{" NOTE(DC_ANNOTATION_CHECKSUM, "md5:0") "\"spec\":{\"source\":{\"upload\":{}}}}",
         ""},
        {"{" NOTE(DC_ANNOTATION_CHECKSUM, "md5:0") "\"spec\":{\"sourceRef\":{}}}",
         "the annotation " DC_ANNOTATION_CHECKSUM},
        {"{" NOTE("k8s.v1.cni.cncf.io/networks", "n") "\"spec\":{}}",
         "the annotation k8s.v1.cni"},
        {"{" NOTE("sidecar.istio.io/inject", "false") "\"spec\":{}}", ""},
    };
    dc_autojson json_t *config = parse("{\"status\":{\"preallocation\":true}}");
    const struct dc_dv_defaults defaults = {.storage.config = config};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *dv = parse(rows[i].dv);
        struct dc_ignored ignored = {0};

        dc_dv_list_ignored(dv, &defaults, &ignored);
        if (strncmp(ignored.text, rows[i].named, DC_MAX(strlen(rows[i].named), (size_t)1)) != 0)
            fail_msg("%s: %s", rows[i].dv, ignored.text);
    }
}

TEST(an_upload_pvc_has_the_metadata_that_virtctl_expects)
{
    const struct dc_dv_defaults defaults = {.storage.class_name = ""};
    dc_autojson json_t *dv = make_dv("{\"source\":{\"upload\":{}},\"storage\":{}}");
    dc_autojson json_t *made = dc_dv_claim_make(dv, &defaults);

    assert_string_equal(dc_json_label(made, DC_LABEL_UPLOAD_TARGET), "true");
    assert_string_equal(dc_json_annotation(made, DC_ANNOTATION_CDI_TARGET), "");
}

/* The StorageClass specifies the file system. */
TEST(the_size_of_the_pvc_allows_for_xfs)
{
    dc_autojson json_t *xfs = parse("{\"parameters\":{\"csi.storage.k8s.io/fstype\":\"xfs\"}}");
    const struct dc_dv_defaults defaults = {.storage.class_name = "", .storage.class = xfs};
    dc_autojson json_t *dv =
        parse("{\"spec\":{\"source\":{\"blank\":{}},\"storage\":{\"resources\":{\"requests\":{"
              "\"storage\":\"500Mi\"}}}}}");
    dc_autojson json_t *made = dc_dv_claim_make(dv, &defaults);

    assert_string_equal(dc_json_text_or_empty(made, "spec.resources.requests.storage"),
                        "612Mi");
}

/* Labels and annotations are copied too, except for those that do not apply to a PVC. */
TEST(spec_pvc_is_used_unchanged)
{
    const struct dc_dv_defaults defaults = {.storage.class_name = "virt"};
    dc_autojson json_t *dv = parse(
        "{\"metadata\":{\"name\":\"d\",\"namespace\":\"n\",\"uid\":\"u-1\",\"labels\":{\"a\":"
        "\"b\"},"
        "\"annotations\":{\"c\":\"d\",\"kubectl.kubernetes.io/"
        "last-applied-configuration\":\"x\","
        "\"cdi.kubevirt.io/storage.populatedFor\":\"x\"}},\"spec\":{\"preallocation\":true,"
        "\"source\":{\"blank\":{}},\"pvc\":{\"accessModes\":[\"ReadWriteMany\"]}}}");
    dc_autojson json_t *made = dc_dv_claim_make(dv, &defaults);

    expect_json(
        "spec", json_object_get(made, "spec"),
        "{\"accessModes\":[\"ReadWriteMany\"],\"dataSourceRef\":{\"apiGroup\":"
        "\"populator.cdi.kubevirt.io\",\"kind\":\"Import\",\"name\":\"datavolume-u-1\"}}");
    expect_json("labels", dc_json_at(made, "metadata.labels"),
                "{\"a\":\"b\",\"" DC_DV_LABEL_FULL "\":\"disabled\"}");
    expect_json("annotations", dc_json_at(made, "metadata.annotations"),
                "{\"c\":\"d\",\"cdi.kubevirt.io/storage.contentType\":\"kubevirt\","
                "\"cdi.kubevirt.io/createdForDataVolume\":\"u-1\","
                "\"cdi.kubevirt.io/storage.usePopulator\":\"true\","
                "\"cdi.kubevirt.io/storage.pod.restarts\":\"0\","
                "\"cdi.kubevirt.io/storage.preallocation.requested\":\"true\","
                "\"cdi.kubevirt.io/storage.preallocation\":\"true\"}");
}

/* For custom kinds, Kubernetes reads only dataSourceRef. */
TEST(a_users_data_source_is_passed_as_data_source_ref)
{
#define GIVEN(group, kind) "{\"apiGroup\":\"" group "\",\"kind\":\"" kind "\",\"name\":\"s\"}"
    static const struct {
        const char *spec, *ref;
        enum dc_dv_source source;
    } rows[] = {
        {"{\"storage\":{\"dataSourceRef\":" GIVEN(DC_KUBE_GROUP, "Upload") "}}",
         GIVEN(DC_KUBE_GROUP, "Upload"), DC_DV_UPLOAD},
        {"{\"storage\":{\"dataSource\":" GIVEN(DC_KUBE_GROUP, "Clone") "}}",
         GIVEN(DC_KUBE_GROUP, "Clone"), DC_DV_CLONE},
        {"{\"pvc\":{\"dataSource\":" GIVEN(DC_KUBE_GROUP, "Import") "}}",
         GIVEN(DC_KUBE_GROUP, "Import"), DC_DV_IMPORT},
        {"{\"pvc\":{\"dataSourceRef\":{\"kind\":\"PersistentVolumeClaim\",\"name\":\"s\"}}}",
         "{\"kind\":\"PersistentVolumeClaim\",\"name\":\"s\"}", DC_DV_CLONE},
        {"{\"storage\":{\"dataSourceRef\":" GIVEN("example.org", "Upload") "}}",
         GIVEN("example.org", "Upload"), DC_DV_IMPORT},
    };
    const struct dc_dv_defaults defaults = {.storage.class_name = "", .bytes = DC_MIB};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *dv = make_dv(rows[i].spec);
        dc_autojson json_t *made = dc_dv_claim_make(dv, &defaults);

        assert_int_equal(dc_dv_source(dv), rows[i].source);
        expect_json(rows[i].spec, dc_json_at(made, "spec.dataSourceRef"), rows[i].ref);
        assert_null(dc_json_at(made, "spec.dataSource"));
    }
}

/* A volume of files may fill up later, but a file system with a disk is full from the start. */
TEST(full_file_systems_are_marked)
{
    static const struct {
        const char *dv, *labels;
    } rows[] = {
        {"{\"spec\":{\"pvc\":{}}}", "{\"" DC_DV_LABEL_FULL "\":\"disabled\"}"},
        {"{\"spec\":{\"pvc\":{\"volumeMode\":\"Block\"}}}", "{}"},
        {"{\"spec\":{\"contentType\":\"archive\",\"pvc\":{}}}", "{}"},
        {"{\"metadata\":{\"labels\":{\"" DC_DV_LABEL_FULL "\":\"x\"}},\"spec\":{\"pvc\":{}}}",
         "{\"" DC_DV_LABEL_FULL "\":\"x\"}"},
    };
    const struct dc_dv_defaults defaults = {.storage.class_name = ""};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *dv = parse(rows[i].dv);
        dc_autojson json_t *made = dc_dv_claim_make(dv, &defaults);

        expect_json("labels", dc_json_at(made, "metadata.labels"), rows[i].labels);
    }
}

/* One time records the last change of the status, and the other that of any field. */
TEST(condition_times_change_only_with_the_condition)
{
    const struct dc_dv_observed o = {.name = "d"};
    struct dc_dv_plan p = {.progress = "N/A",
                           .bound = {.reason = "Pending"},
                           .running = {.reason = ""},
                           .ready = {.reason = ""}};
    dc_autojson json_t *first = dc_dv_status_make(&o, &p, NULL, "t1");
    dc_autojson json_t *same = dc_dv_status_make(&o, &p, first, "t2");

    assert_true(json_equal(first, same));
    p.bound.reason = "Lost";
    p.running.is = true;
    dc_autojson json_t *next = dc_dv_status_make(&o, &p, first, "t3");
    const json_t *conditions = json_object_get(next, "conditions");
    const json_t *bound = dc_json_find(conditions, "type", "Bound");
    const json_t *running = dc_json_find(conditions, "type", "Running");
    assert_string_equal(dc_json_text_or_empty(bound, "lastTransitionTime"), "t1");
    assert_string_equal(dc_json_text_or_empty(bound, "lastHeartbeatTime"), "t3");
    assert_string_equal(dc_json_text_or_empty(running, "lastTransitionTime"), "t3");
}

/* A user's own retry annotation is not counted. */
TEST(retries_are_kept_on_the_claim)
{
    static const char *const others[] = {
        "{}", "{\"metadata\": {\"annotations\": {\"" DC_ANNOTATION_RETRY "\": \"7\"}}}"};

    for (size_t i = 0; i < DC_LEN(others); i++) {
        dc_autojson json_t *claim = json_loads(others[i], 0, NULL);
        dc_autojson json_t *patch = dc_dv_make_retry_patch(3);

        assert_int_equal(dc_dv_retries(claim), 0);
        assert_int_equal(dc_dv_retries(patch), 3);
        assert_string_equal(dc_json_annotation(patch, DC_DV_ANNOTATION_RESTARTS), "3");
    }
}

/* What CDI's tests and KubeVirt's restores read on a DataVolume. */
TEST(a_datavolume_gets_the_annotations_that_cdi_clients_read)
{
    static const struct {
        const char *name;
        const char *dv, *claim, *clone_type,
            *notes; /* Annotations. `notes` is NULL if none are missing. */
        const char *spec;
    } all[] = {
        {"not a clone", "{}", "{}", "", NULL, NULL},
        {"a clone through a snapshot", "{}", "{}", "snapshot",
         "{\"cdi.kubevirt.io/cloneType\":\"snapshot\"}", NULL},
        {"a copy", "{}", "{}", "copy", "{\"cdi.kubevirt.io/cloneType\":\"copy\"}", NULL},
        {"the clone type is already set", "{\"cdi.kubevirt.io/cloneType\":\"copy\"}", "{}",
         "copy", NULL, NULL},
        {"a source in the same namespace", "{\"cdi.kubevirt.io/cloneType\":\"copy\"}", "{}",
         "copy", NULL, "{\"source\":{\"pvc\":{\"namespace\":\"own\"}}}"},
        {"a source in another namespace", "{\"cdi.kubevirt.io/cloneType\":\"copy\"}", "{}",
         "copy", "{\"cdi.kubevirt.io/storage.extended.clone.token\":\"\"}",
         "{\"source\":{\"snapshot\":{\"namespace\":\"other\"}}}"},
        {"the token is already set",
         "{\"cdi.kubevirt.io/cloneType\":\"copy\","
         "\"cdi.kubevirt.io/storage.extended.clone.token\":\"t\"}",
         "{}", "copy", NULL, "{\"sourceRef\":{\"namespace\":\"other\"}}"},
        {"the PVC was populated for it", "{}",
         "{\"cdi.kubevirt.io/storage.populatedFor\":\"d\"}", "",
         "{\"cdi.kubevirt.io/storage.prePopulated\":\"d\"}", NULL},
        {"the PVC was populated for another DataVolume", "{}",
         "{\"cdi.kubevirt.io/storage.populatedFor\":\"other\"}", "", NULL, NULL},
        {"prePopulated is already set", "{\"cdi.kubevirt.io/storage.prePopulated\":\"\"}",
         "{\"cdi.kubevirt.io/storage.populatedFor\":\"d\"}", "", NULL, NULL},
    };

    for (size_t i = 0; i < DC_LEN(all); i++) {
        dc_autojson json_t *dv = json_pack(
            "{s{ss ss so} so}", "metadata", "name", "d", "namespace", "own", "annotations",
            parse(all[i].dv), "spec", all[i].spec ? parse(all[i].spec) : json_object());
        dc_autojson json_t *claim =
            json_pack("{s{so}}", "metadata", "annotations", parse(all[i].claim));
        dc_autojson json_t *notes = dc_dv_annotations_make(dv, claim, all[i].clone_type);

        print_message("%s\n", all[i].name);
        if (all[i].notes)
            expect_json("notes", notes, all[i].notes);
        else
            assert_null(notes);
    }
}

TEST(instance_type_labels_are_copied_for_kubevirt)
{
#define LABELS(value)                                                    \
    "{\"metadata\":{\"labels\":{\"a\":\"b\",\"instancetype.kubevirt.io/" \
    "default-preference\":\"" value "\"}}}"
    static const struct {
        const char *dv, *claim, *origin, *preference; /* NULL if no label is copied. */
    } all[] = {
        {"{}", "{}", "{}", NULL},
        {"{}", LABELS("claim"), LABELS("origin"), "claim"},
        {"{}", "{}", LABELS("origin"), "origin"},
        {LABELS("own"), LABELS("claim"), "{}", NULL},
    };

    for (size_t i = 0; i < DC_LEN(all); i++) {
        dc_autojson json_t *dv = parse(all[i].dv), *claim = parse(all[i].claim);
        dc_autojson json_t *origin = parse(all[i].origin);
        dc_autojson json_t *labels = dc_dv_labels_make(dv, claim, origin);

        assert_int_equal(json_object_size(labels), all[i].preference ? 1 : 0);
        if (all[i].preference)
            assert_string_equal(json_string_value(json_object_get(
                                    labels, "instancetype.kubevirt.io/default-preference")),
                                all[i].preference);
    }
}

TEST(only_an_orphan_finalizer_that_decant_set_is_removed)
{
#define HELD "\"" DC_DATAVOLUME_FINALIZER "\""
    static const struct {
        const char *name;
        const char *metadata, *finalizers;
        bool leaves, noted; /* noted: the patch sets or removes the annotation */
    } rows[] = {
        {"no finalizers", "", "[" HELD "]", false, false},
        {"the user's orphan finalizer stays", "\"finalizers\":[\"orphan\"]",
         "[\"orphan\"," HELD "]", false, false},
        {"Decant's orphan finalizer is removed",
         "\"finalizers\":[\"a/b\",\"orphan\"],\"annotations\":{\"" DC_DV_ANNOTATION_ORPHAN
         "\":\"true\"}",
         "[\"a/b\"," HELD "]", false, true},
        {"an orphan finalizer is added and recorded", "\"finalizers\":[" HELD ",\"a/b\"]",
         "[\"a/b\",\"orphan\"]", true, true},
        {"an existing orphan finalizer is not recorded", "\"finalizers\":[\"orphan\"," HELD "]",
         "[\"orphan\"]", true, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char text[256];

        print_message("%s\n", rows[i].name);
        (void)snprintf(text, sizeof text, "{\"metadata\":{%s}}", rows[i].metadata);
        dc_autojson json_t *dv = json_loads(text, 0, NULL);
        dc_autojson json_t *patch =
            rows[i].leaves ? dc_dv_make_orphan_patch(dv) : dc_dv_make_finalizer_patch(dv);
        dc_autofree char *list =
            json_dumps(dc_json_at(patch, "metadata.finalizers"), JSON_COMPACT);
        assert_string_equal(list, rows[i].finalizers);
        assert_int_equal(dc_json_at(patch, "metadata.annotations") != NULL, rows[i].noted);
    }
}
