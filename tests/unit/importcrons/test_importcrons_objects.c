// SPDX-License-Identifier: Apache-2.0
/* test_importcrons_objects.c - what is created for a DataImportCron, and what is written to it. */
#include <string.h>

#include "base/num.h"
#include "importcrons/objects.h"
#include "lib/test.h"

#define NOW    "2026-01-31T12:00:00Z"
#define DIGEST "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static json_t *make_cron(const char *source, const char *more)
{
    json_t *cron = json_loads(
        "{\"metadata\":{\"name\":\"cron\",\"namespace\":\"n\",\"uid\":\"u-1\",\"labels\":{"
        "\"instancetype.kubevirt.io/default-preference\":\"os\",\"app\":\"x\"}},"
        "\"spec\":{\"managedDataSource\":\"os\",\"template\":{\"metadata\":{\"labels\":{\"a\":"
        "\"b\"}},\"spec\":{\"storage\":{}}}}}",
        0, NULL);
    json_t *member = json_loads(source, 0, NULL), *extra = json_loads(more, 0, NULL);

    assert_non_null(member);
    assert_int_equal(
        json_object_set_new(dc_json_at(cron, "spec.template.spec"), "source", member), 0);
    assert_int_equal(json_object_update(json_object_get(cron, "spec"), extra), 0);
    json_decref(extra);
    return cron;
}

TEST(the_datavolume_of_an_image_is_pinned_to_its_digest)
{
    static const struct {
        const char *url, *pinned;
    } rows[] = {
        {"docker://h:5000/a/b:latest", "docker://h:5000/a/b@" DIGEST},
        {"docker://h/a", "docker://h/a@" DIGEST},
        {"docker://h/a@sha256:00", "docker://h/a@" DIGEST},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char source[128];

        (void)snprintf(source, sizeof source,
                       "{\"registry\":{\"url\":\"%s\",\"secretRef\":\"s\"}}", rows[i].url);
        dc_autojson json_t *cron = make_cron(source, "{}");
        dc_autojson json_t *image = dc_ic_build_image(cron, "os-0123456789ab", DIGEST, NOW);

        assert_string_equal(dc_json_str(image, "metadata.name"), "os-0123456789ab");
        assert_string_equal(dc_json_str(image, "metadata.namespace"), "n");
        assert_string_equal(dc_json_str(image, "spec.source.registry.url"), rows[i].pinned);
        assert_string_equal(dc_json_str(image, "spec.source.registry.secretRef"), "s");
        assert_string_equal(dc_json_label(image, DC_DS_LABEL_CRON), "cron");
        assert_string_equal(dc_json_label(image, "instancetype.kubevirt.io/default-preference"),
                            "os");
        assert_string_equal(dc_json_label(image, "a"), "b");
        assert_null(dc_json_label(image, "app"));
        assert_string_equal(dc_json_annotation(image, DC_ANNOTATION_CDI_IMMEDIATE), "true");
        assert_string_equal(dc_json_annotation(image, DC_DV_ANNOTATION_ADOPTION), "true");
        assert_string_equal(dc_json_annotation(image, DC_IC_ANNOTATION_LAST_USE), NOW);
        assert_null(dc_json_at(image, "metadata.ownerReferences"));
        /* The template stays as it is. */
        assert_string_equal(dc_json_str(cron, "spec.template.spec.source.registry.url"),
                            rows[i].url);
    }
}

TEST(the_retention_policy_decides_what_the_cron_owns)
{
    static const struct dc_ic_image nothing = {.name = ""};
    dc_autojson json_t *cron =
        make_cron("{\"http\":{\"url\":\"http://h/a\"}}", "{\"retentionPolicy\":\"None\"}");
    dc_autojson json_t *image = dc_ic_build_image(cron, "os-0123456789ab", DIGEST, NOW);
    dc_autojson json_t *datasource = dc_ic_build_datasource(cron, &nothing);

    assert_string_equal(dc_json_str(image, "spec.source.http.url"), "http://h/a");
    assert_non_null(dc_json_find(dc_json_at(image, "metadata.ownerReferences"), "uid", "u-1"));
    assert_non_null(
        dc_json_find(dc_json_at(datasource, "metadata.ownerReferences"), "uid", "u-1"));
    assert_int_equal(json_object_size(dc_json_at(datasource, "spec.source")), 0);
}

TEST(a_poll_is_an_import_labelled_with_its_cron)
{
    dc_autojson json_t *cron =
        make_cron("{\"registry\":{\"url\":\"docker://h/a:1\",\"pullMethod\":\"node\"}}", "{}");
    dc_autojson json_t *import = dc_ic_build_poll(cron);

    assert_string_equal(dc_json_str(import, "kind"), "Import");
    assert_string_equal(dc_json_str(import, "metadata.name"), "dataimportcron-u-1");
    assert_string_equal(dc_json_str(import, "spec.registry.url"), "docker://h/a:1");
    assert_null(dc_json_at(import, "spec.registry.pullMethod"));
    assert_string_equal(dc_json_label(import, DC_DS_LABEL_CRON), "cron");
    assert_non_null(
        dc_json_find(dc_json_at(import, "metadata.ownerReferences"), "kind", "DataImportCron"));
}

TEST(the_digest_is_derived_from_the_poll_result)
{
    static const struct {
        const char *status, *digest; /* A prefix of the digest. */
    } rows[] = {
        {"{\"digest\":\"" DIGEST "\",\"validator\":\"x\"}", DIGEST},
        {"{\"validator\":\"\\\"5f-1\\\"\"}", "sha256:b"},
        {"{}", ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *status = json_loads(rows[i].status, 0, NULL);
        dc_autojson json_t *import = json_pack("{sO}", "status", status);
        char digest[DC_DIGEST_TEXT];

        dc_ic_digest_of(import, digest);
        assert_memory_equal(digest, rows[i].digest, strlen(rows[i].digest) > 10 ? 71 : 0);
        assert_int_equal(strlen(digest), rows[i].digest[0] ? 71 : 0);
    }
}

TEST(the_status_records_only_completed_imports)
{
    const struct dc_ic_plan plan = {.last_poll_s = 86400,
                                    .progressing = {false, "NoImport", "none"},
                                    .up_to_date = {true, "UpToDate", "yes"}};
    struct dc_ic_observed o = {
        .digest = DIGEST, .has_image = true, .image = {.name = "os-1", .step = DC_IC_RUNNING}};
    dc_autojson json_t *cron = make_cron("{}", "{}");
    dc_autojson json_t *running = dc_ic_build_status(&o, &plan, cron, NOW);

    assert_string_equal(dc_json_str(running, "lastExecutionTimestamp"), "1970-01-02T00:00:00Z");
    assert_string_equal(
        dc_json_str(json_array_get(dc_json_at(running, "currentImports"), 0), "DataVolumeName"),
        "os-1");
    assert_null(dc_json_at(running, "lastImportedPVC"));
    o.image.step = DC_IC_COMPLETE;
    dc_autojson json_t *complete = dc_ic_build_status(&o, &plan, cron, NOW);
    assert_string_equal(dc_json_str(complete, "lastImportedPVC.name"), "os-1");
    assert_string_equal(dc_json_str(complete, "lastImportTimestamp"), NOW);
    /* Later nothing changes, and the next import does not count until it is complete. */
    (void)json_object_set(cron, "status", complete);
    dc_autojson json_t *later = dc_ic_build_status(&o, &plan, cron, "2027-01-01T00:00:00Z");
    assert_true(json_equal(later, complete));
    o.image = (struct dc_ic_image){.name = "os-2", .step = DC_IC_RUNNING};
    dc_autojson json_t *next = dc_ic_build_status(&o, &plan, cron, "2027-01-01T00:00:00Z");
    assert_string_equal(dc_json_str(next, "lastImportedPVC.name"), "os-1");
    assert_string_equal(dc_json_str(next, "lastImportTimestamp"), NOW);
}

TEST(patches_record_the_digest_and_switch_the_datasource)
{
    dc_autojson json_t *cron = make_cron("{}", "{}");
    dc_autojson json_t *noted = dc_ic_build_digest_patch(DIGEST, 86400);
    dc_autojson json_t *never = dc_ic_build_digest_patch(DIGEST, DC_SCHEDULE_NEVER);
    dc_autojson json_t *datasource =
        json_loads("{\"metadata\":{\"resourceVersion\":\"7\"}}", 0, NULL);
    struct dc_ic_image image = {.name = "os-1"};
    dc_autojson json_t *moved = dc_ic_datasource_patch(cron, datasource, &image);

    image.snapshot = true;
    dc_autojson json_t *to_snapshot = dc_ic_datasource_patch(cron, datasource, &image);

    assert_string_equal(dc_json_annotation(noted, DC_IC_ANNOTATION_DIGEST), DIGEST);
    assert_string_equal(dc_json_annotation(noted, DC_IC_ANNOTATION_NEXT_POLL),
                        "1970-01-02T00:00:00Z");
    assert_true(json_is_null(json_object_get(dc_json_at(never, "metadata.annotations"),
                                             DC_IC_ANNOTATION_NEXT_POLL)));
    assert_string_equal(dc_json_str(moved, "metadata.resourceVersion"), "7");
    assert_string_equal(dc_json_str(moved, "spec.source.pvc.name"), "os-1");
    assert_true(json_is_null(dc_json_at(moved, "spec.source.snapshot")));
    assert_string_equal(dc_json_str(to_snapshot, "spec.source.snapshot.name"), "os-1");
    assert_true(json_is_null(dc_json_at(to_snapshot, "spec.source.pvc")));
}

/* The PVC has the labels of the container image. */
TEST(an_image_snapshot_gets_the_labels_of_its_pvc)
{
    dc_autojson json_t *cron = make_cron("{}", "{}");
    dc_autojson json_t *claim = json_loads(
        "{\"metadata\":{\"name\":\"os-1\",\"labels\":{\"instancetype.kubevirt.io/"
        "default-preference\":\"p\",\"a\":\"b\"}},\"spec\":{\"volumeMode\":\"Block\","
        "\"storageClassName\":\"fast\"},\"status\":{\"capacity\":{\"storage\":\"1Gi\"}}}",
        0, NULL);
    dc_autojson json_t *made = dc_ic_build_snapshot(cron, "os-1", claim, "class", NOW);

    assert_string_equal(dc_json_str(made, "spec.source.persistentVolumeClaimName"), "os-1");
    assert_string_equal(dc_json_str(made, "spec.volumeSnapshotClassName"), "class");
    assert_non_null(dc_json_label(made, DC_DS_LABEL_CRON));
    assert_string_equal(dc_json_label(made, "instancetype.kubevirt.io/default-preference"),
                        "p");
    assert_null(dc_json_label(made, "a"));
    assert_string_equal(dc_json_annotation(made, DC_DV_ANNOTATION_SOURCE_MODE), "Block");
    assert_string_equal(dc_json_annotation(made, DC_DV_ANNOTATION_SOURCE_SIZE), "1Gi");
    assert_string_equal(dc_json_annotation(made, DC_IC_ANNOTATION_CLASS), "fast");
    assert_string_equal(dc_json_annotation(made, DC_IC_ANNOTATION_LAST_USE), NOW);
}

static json_t *make_cron_of_account(const char *source, const char *account)
{
    json_t *cron = json_pack("{s{ss ss} s{s{s{so}} ss*}}", "metadata", "name", "c", "namespace",
                             "n", "spec", "template", "spec", "source",
                             json_loads(source, 0, NULL), "serviceAccountName", account);

    assert_non_null(cron);
    return cron;
}

TEST(only_a_source_in_another_namespace_needs_permission)
{
    static const struct {
        const char *source, *foreign;
    } rows[] = {
        {"{\"pvc\":{\"name\":\"a\"}}", NULL},
        {"{\"pvc\":{\"name\":\"a\",\"namespace\":\"\"}}", NULL},
        {"{\"pvc\":{\"name\":\"a\",\"namespace\":\"n\"}}", NULL},
        {"{\"http\":{\"url\":\"http://h/a\"}}", NULL},
        {"{\"pvc\":{\"name\":\"a\",\"namespace\":\"o\"}}", "o"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *cron = make_cron_of_account(rows[i].source, NULL);
        const char *foreign = dc_ic_foreign_namespace(cron);

        if (!foreign != !rows[i].foreign || (foreign && strcmp(foreign, rows[i].foreign) != 0))
            fail_msg("%s: %s", rows[i].source, foreign ? foreign : "none");
    }
}

TEST(the_access_review_specifies_account_and_resource)
{
    static const struct {
        const char *account, *expected;
        enum dc_ic_permission right;
    } rows[] = {
        {NULL,
         "{\"groups\":[\"system:serviceaccounts\",\"system:serviceaccounts:n\",\"system:"
         "authenticated\"],"
         "\"resourceAttributes\":{\"group\":\"cdi.kubevirt.io\",\"name\":\"a\",\"namespace\":"
         "\"o\","
         "\"resource\":\"datavolumes\",\"subresource\":\"source\",\"verb\":\"create\"},"
         "\"user\":\"system:serviceaccount:n:default\"}",
         DC_IC_MAY_CLONE},
        {"images",
         "{\"groups\":[\"system:serviceaccounts\",\"system:serviceaccounts:n\",\"system:"
         "authenticated\"],"
         "\"resourceAttributes\":{\"group\":\"\",\"name\":\"a\",\"namespace\":\"o\","
         "\"resource\":"
         "\"pods\",\"verb\":\"create\"},\"user\":\"system:serviceaccount:n:images\"}",
         DC_IC_MAY_RUN_PODS},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *cron = make_cron_of_account(
            "{\"pvc\":{\"name\":\"a\",\"namespace\":\"o\"}}", rows[i].account);
        dc_autojson json_t *review = dc_ic_build_access_review(cron, rows[i].right);
        dc_autojson json_t *expected = json_loads(rows[i].expected, 0, NULL);

        assert_non_null(expected);
        assert_true(json_equal(json_object_get(review, "spec"), expected));
        assert_string_equal(dc_json_str(review, "kind"), "SubjectAccessReview");
    }
}
