// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_temporary_pvc.c - the manifest of the temporary PVC, and the patches
 * with their preconditions.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "claims/apply/temporary_pvc.h"
#include "lib/test.h"
#include "runtime/names.h"
#include "shared/worker_pod/worker_pod.h"

static json_t *parse(const char *text)
{
    json_t *j = json_loads(text, 0, NULL);

    assert_non_null(j);
    return j;
}

static const char claim_text[] =
    "{\"metadata\":{\"namespace\":\"ns\",\"name\":\"disk\",\"uid\":\"u-1\",\"resourceVersion\":"
    "\"9\",\"labels\":{\"app\":\"x\"},\"annotations\":{\"team\":\"blue\",\"populator.cdi."
    "kubevirt.io/"
    "retry\":\"2\"}},"
    "\"spec\":{\"accessModes\":[\"ReadWriteMany\"],\"resources\":{\"requests\":{\"storage\":"
    "\"1Gi\"}},\"storageClassName\":\"fast\",\"volumeMode\":\"Block\","
    "\"volumeAttributesClassName\":"
    "\"gold\",\"dataSourceRef\":{\"apiGroup\":\"populator.cdi.kubevirt.io\",\"kind\":"
    "\"Import\","
    "\"name\":\"image\"}}}";
static const char source_text[] =
    "{\"kind\":\"Import\",\"metadata\":{\"name\":\"image\",\"uid\":\"s-1\",\"generation\":3},"
    "\"spec\":{\"http\":{\"url\":\"http://h/a\",\"secretRef\":\"login\"}}}";

static json_t *make_for(json_t *stolen, const char *node)
{
    dc_autojson json_t *claim = stolen;
    dc_autojson json_t *source = parse(source_text);
    const struct dc_temporary_pvc_spec spec = {
        .claim = claim,
        .route = {.supply = DC_SUPPLY_PROVISIONED, .writer = DC_WRITER_AGENT},
        .source = source,
        .volumes_ns = "hidden",

        .node = node,
        .validator = "\"etag\"",
        .attempt = 2};
    struct dc_err err = {0};
    json_t *hidden = NULL;

    assert_int_equal(dc_temporary_pvc_make(&spec, &hidden, &err), 0);
    return hidden;
}

static json_t *make(const char *node)
{
    return make_for(parse(claim_text), node);
}

TEST(the_temporary_pvc_has_no_data_source_and_no_user_labels)
{
    dc_autojson json_t *p = make("");

    assert_string_equal(dc_json_str(p, "metadata.name"), "prime-u-1");
    assert_string_equal(dc_json_str(p, "metadata.namespace"), "hidden");
    assert_true(dc_is_temporary_pvc(p, "hidden"));
    assert_false(dc_is_temporary_pvc(p, "ns"));
    assert_string_equal(dc_json_label(p, "velero.io/exclude-from-backup"), "true");
    assert_string_equal(dc_json_label(p, DC_LABEL_CLAIM_UID), "u-1");
    assert_string_equal(dc_json_annotation(p, DC_ANNOTATION_CLAIM), "ns/disk");
    assert_string_equal(dc_json_annotation(p, DC_ANNOTATION_ATTEMPT), "2");
    assert_string_equal(dc_json_annotation(p, DC_ANNOTATION_RETRY), "2");
    assert_null(dc_json_annotation(p, DC_ANNOTATION_SELECTED_NODE));
    assert_null(dc_json_annotation(p, DC_ANNOTATION_NODE));
    assert_string_equal(
        json_string_value(json_array_get(dc_json_at(p, "metadata.finalizers"), 0)),
        DC_TEMPORARY_PVC_FINALIZER);
    assert_string_equal(dc_json_str(p, "spec.volumeAttributesClassName"), "gold");
    assert_string_equal(dc_json_str(p, "spec.resources.requests.storage"), "1Gi");
    assert_null(dc_json_at(p, "spec.dataSourceRef")); /* Otherwise it would wait for itself. */
    assert_null(dc_json_label(p, "app"));
}

/* local-path copies the text of the request into the PV, where users see it. */
TEST(the_requested_size_has_a_unit)
{
    dc_autojson json_t *claim = parse(claim_text), *source = parse(source_text), *pvc = NULL;
    const struct dc_temporary_pvc_spec spec = {
        .claim = claim,
        .route = {.supply = DC_SUPPLY_PROVISIONED, .writer = DC_WRITER_AGENT},
        .source = source,
        .volumes_ns = "hidden",
        .node = "",
        .validator = "",
        .bytes = 134217728};
    struct dc_err err = {0};

    assert_int_equal(dc_temporary_pvc_make(&spec, &pvc, &err), 0);
    assert_string_equal(dc_json_str(pvc, "spec.resources.requests.storage"), "128Mi");
}

static json_t *with_modes(const char *one, const char *other)
{
    json_t *claim = parse(claim_text);
    json_t *modes = json_pack("[s]", one);

    if (other)
        json_array_append_new(modes, json_string(other));
    json_object_set_new(json_object_get(claim, "spec"), "accessModes", modes);
    return claim;
}

/* A read-only volume has to be written once. All other access modes are unchanged. */
TEST(a_read_only_pvc_is_populated_through_a_writable_one)
{
    static const struct {
        const char *asked[2], *first;
        size_t n;
    } rows[] = {
        {{"ReadWriteOnce", NULL}, "ReadWriteOnce", 1},
        {{"ReadWriteOncePod", NULL}, "ReadWriteOncePod", 1},
        {{"ReadOnlyMany", NULL}, "ReadWriteOnce", 1},
        {{"ReadOnlyMany", "ReadWriteMany"}, "ReadOnlyMany", 2},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        json_t *claim = with_modes(rows[i].asked[0], rows[i].asked[1]);
        dc_autojson json_t *p = make_for(claim, "");
        const json_t *modes = dc_json_at(p, "spec.accessModes");

        assert_int_equal(json_array_size(modes), rows[i].n);
        assert_string_equal(json_string_value(json_array_get(modes, 0)), rows[i].first);
    }
}

TEST(the_chosen_node_is_recorded_in_annotations)
{
    dc_autojson json_t *p = make("node-1");

    assert_string_equal(dc_json_annotation(p, DC_ANNOTATION_SELECTED_NODE), "node-1");
    assert_string_equal(dc_json_annotation(p, DC_ANNOTATION_NODE), "node-1");
    assert_string_equal(dc_json_annotation(p, DC_ANNOTATION_GENERATION), "1");
}

TEST(the_source_annotation_is_read_back_or_rejected)
{
    dc_autojson json_t *p = make("");
    dc_autojson json_t *bad =
        parse("{\"metadata\":{\"annotations\":{\"" DC_ANNOTATION_SOURCE "\":\"{\"}}}");
    dc_autojson json_t *none = parse("{}");
    dc_autojson json_t *used = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_temporary_pvc_source(p, &used, &err), 0);
    assert_string_equal(dc_json_str(used, "uid"), "s-1");
    assert_int_equal(dc_json_int(used, "generation"), 3);
    assert_string_equal(dc_json_str(used, "validator"), "\"etag\"");
    assert_string_equal(dc_json_str(used, "spec.http.secretRef"), "login");
    assert_int_equal(dc_temporary_pvc_source(none, &used, &err), -1);
    assert_int_equal(err.kind, DC_CORRUPT);
    dc_err_clear(&err);
    assert_int_equal(dc_temporary_pvc_source(bad, &used, &err), -1);
}

/* Returns the operation on this path, or NULL. */
static const json_t *op(const json_t *patch, const char *name, const char *path)
{
    const json_t *item;
    size_t i;

    json_array_foreach (patch, i, item)
        if (strcmp(dc_json_text_or_empty(item, "op"), name) == 0 &&
            strcmp(dc_json_text_or_empty(item, "path"), path) == 0)
            return item;
    return NULL;
}

#define NOTE(key) "/metadata/annotations/populator.cdi.kubevirt.io~1" key

TEST(the_rebind_patch_is_guarded_and_sets_the_users_access_modes)
{
    dc_autojson json_t *claim = parse(claim_text);
    dc_autojson json_t *hidden =
        parse("{\"metadata\":{\"namespace\":\"hidden\",\"uid\":\"p-1\",\"annotations\":{"
              "\"" DC_ANNOTATION_POPULATED "\":\"sha256:ab\"}}}");
    dc_autojson json_t *volume = parse("{\"metadata\":{\"name\":\"v\",\"uid\":\"v-1\","
                                       "\"resourceVersion\":\"7\",\"annotations\":{}},"
                                       "\"spec\":{\"claimRef\":{\"uid\":\"p-1\"}}}");
    dc_autojson json_t *bare =
        parse("{\"metadata\":{\"name\":\"v\",\"uid\":\"v-1\",\"resourceVersion\":\"7\"}}");
    dc_autojson json_t *patch = NULL;
    dc_autojson json_t *other = NULL;
    const struct dc_permit unused = {.uid = dc_uid(volume), .may_delete = true};
    struct dc_err err = {0};

    assert_int_equal(dc_volume_rebind(volume, hidden, claim, unused, &patch, &err), 0);
    assert_string_equal(dc_json_str(op(patch, "test", "/metadata/resourceVersion"), "value"),
                        "7");
    assert_string_equal(dc_json_str(op(patch, "test", "/metadata/uid"), "value"), "v-1");
    assert_string_equal(dc_json_str(op(patch, "test", "/spec/claimRef/uid"), "value"), "p-1");
    assert_string_equal(dc_json_str(op(patch, "test", "/status/phase"), "value"), "Bound");
    const json_t *ref = op(patch, "replace", "/spec/claimRef");
    assert_string_equal(dc_json_str(ref, "value.uid"), "u-1");
    assert_string_equal(dc_json_str(ref, "value.namespace"), "ns");
    assert_string_equal(dc_json_str(ref, "value.name"), "disk");
    assert_string_equal(dc_json_str(ref, "value.resourceVersion"), "9");
    assert_string_equal(dc_json_str(op(patch, "add", NOTE("populated-from")), "value"),
                        "ns/image");
    assert_string_equal(dc_json_str(op(patch, "add", NOTE("populated")), "value"), "sha256:ab");
    assert_null(op(patch, "add", "/metadata/annotations"));
    assert_null(op(patch, "replace", "/spec/accessModes"));

    assert_int_equal(dc_volume_rebind(bare, hidden, claim, unused, &other, &err), 0);
    assert_non_null(op(other, "add", "/metadata/annotations"));

    assert_null(op(patch, "replace", "/spec/persistentVolumeReclaimPolicy"));
    dc_autojson json_t *temporary =
        parse("{\"metadata\":{\"name\":\"export-e-1.0\",\"ownerReferences\":[{\"kind\":"
              "\"VolumeExport\",\"uid\":\"e-1\"}]}}");
    dc_autojson json_t *fourth = NULL;
    assert_int_equal(dc_volume_rebind(volume, hidden, temporary, unused, &fourth, &err), 0);
    assert_string_equal(
        dc_json_str(op(fourth, "replace", "/spec/persistentVolumeReclaimPolicy"), "value"),
        "Delete");

    /* The PV gets the access modes of the user's PVC, and not those used to populate it. */
    dc_autojson json_t *reader = with_modes("ReadOnlyMany", NULL);
    dc_autojson json_t *third = NULL;
    assert_int_equal(dc_volume_rebind(volume, hidden, reader, unused, &third, &err), 0);
    const json_t *modes = op(third, "replace", "/spec/accessModes");
    assert_string_equal(json_string_value(json_array_get(json_object_get(modes, "value"), 0)),
                        "ReadOnlyMany");
}

TEST(attempts_and_their_results_are_recorded_with_guarded_patches)
{
    dc_autojson json_t *p = make("node-1");
    dc_autojson json_t *fill = NULL;
    dc_autojson json_t *done = NULL;
    dc_autojson json_t *failed = NULL;
    struct dc_err err = {0};

    dc_autojson json_t *release = NULL, *early = NULL, *freed = NULL;
    dc_autojson json_t *unfilled = make("");

    json_object_set_new(json_object_get(p, "metadata"), "uid", json_string("p-1"));
    assert_int_equal(
        dc_temporary_pvc_record_fill(
            p, &(struct dc_action){.node = "node-1", .source_node = "", .generation = 2}, "",
            false, &fill, &err),
        0);
    assert_string_equal(dc_json_str(op(fill, "test", "/metadata/uid"), "value"), "p-1");
    assert_string_equal(dc_json_str(op(fill, "test", NOTE("generation")), "value"), "1");
    assert_string_equal(dc_json_str(op(fill, "add", NOTE("generation")), "value"), "2");
    assert_null(op(fill, "add", NOTE("from")));
    assert_null(op(fill, "add", NOTE("sends")));
    dc_autojson json_t *exported = NULL, *local = NULL;
    assert_int_equal(
        dc_temporary_pvc_record_fill(p,
                                     &(struct dc_action){.node = "node-1",
                                                         .source_node = "node-2",
                                                         .generation = 2,
                                                         .upload_in_progress = true},
                                     "", false, &exported, &err),
        0);
    assert_string_equal(dc_json_str(op(exported, "add", NOTE("from")), "value"), "node-2");
    assert_string_equal(dc_json_str(op(exported, "add", NOTE("sends")), "value"), "2");
    json_object_set_new(dc_json_at(p, "metadata.annotations"), DC_ANNOTATION_FROM,
                        json_string("node-2"));
    assert_int_equal(
        dc_temporary_pvc_record_fill(
            p, &(struct dc_action){.node = "node-1", .source_node = "", .generation = 3}, "",
            false, &local, &err),
        0);
    assert_string_equal(dc_json_str(op(local, "add", NOTE("from")), "value"), "");
    /* A fill that starts over must not resume from the earlier checkpoint. */
    dc_autojson json_t *over = NULL, *kept = NULL;
    assert_int_equal(
        dc_temporary_pvc_record_fill(
            p, &(struct dc_action){.node = "node-1", .source_node = "", .generation = 3}, "",
            true, &kept, &err),
        0);
    assert_null(op(kept, "add", NOTE("checkpoint")));
    json_object_set_new(dc_json_at(p, "metadata.annotations"), DC_ANNOTATION_CHECKPOINT,
                        json_string("so far"));
    assert_int_equal(
        dc_temporary_pvc_record_fill(
            p, &(struct dc_action){.node = "node-1", .source_node = "", .generation = 3}, "",
            true, &over, &err),
        0);
    assert_string_equal(dc_json_str(op(over, "add", NOTE("checkpoint")), "value"), "");
    const struct dc_fill_result result = {"sha256:ab", "", NULL, "ACLs"};
    assert_int_equal(dc_temporary_pvc_record_done(p, &result, false, &done, &err), 0);
    assert_null(op(done, "remove", "/metadata/finalizers/0"));
    assert_string_equal(dc_json_str(op(done, "test", NOTE("generation")), "value"), "1");
    assert_string_equal(dc_json_str(op(done, "add", NOTE("populated")), "value"), "sha256:ab");
    assert_string_equal(dc_json_str(op(done, "add", NOTE("left-out")), "value"), "ACLs");
    assert_int_equal(dc_temporary_pvc_record_done(p, &result, true, &freed, &err), 0);
    assert_string_equal(dc_json_str(op(freed, "test", NOTE("generation")), "value"), "1");
    assert_non_null(op(freed, "remove", "/metadata/finalizers/0"));
    const struct dc_report report = {.reason = "Why", .message = "so \"it\" is"};
    assert_int_equal(dc_temporary_pvc_record_failed(p, &report, &failed, &err), 0);
    assert_string_equal(dc_json_str(op(failed, "test", NOTE("generation")), "value"), "1");
    assert_int_equal(dc_temporary_pvc_release(p, false, &release, &err), 0);
    assert_string_equal(dc_json_str(op(release, "test", NOTE("generation")), "value"), "1");
    assert_non_null(op(release, "remove", "/metadata/finalizers/0"));
    /* Before the first attempt, the only precondition is the resourceVersion. */
    json_object_update_new(json_object_get(unfilled, "metadata"),
                           json_pack("{ss ss}", "uid", "p-1", "resourceVersion", "5"));
    assert_int_equal(dc_temporary_pvc_release(unfilled, false, &early, &err), 0);
    assert_string_equal(dc_json_str(op(early, "test", "/metadata/resourceVersion"), "value"),
                        "5");
    assert_null(op(release, "test", "/metadata/resourceVersion"));
    dc_autojson json_t *note = parse(dc_json_str(op(failed, "add", NOTE("failed")), "value"));
    assert_string_equal(dc_json_str(note, "message"), "so \"it\" is");
}

/*
 * Applies the patch to metadata.finalizers as the API server would. Returns false if a test
 * fails.
 */
static bool apply_to_finalizers(const json_t *patch, json_t *finalizers)
{
    static const char path[] = "/metadata/finalizers";
    json_t *one;
    size_t i;

    json_array_foreach (patch, i, one) {
        const char *at = dc_json_str(one, "path");

        if (strncmp(at, path, strlen(path)) != 0)
            continue;
        if (strcmp(dc_json_str(one, "op"), "remove") == 0)
            assert_int_equal(
                json_array_remove(finalizers, strtoul(at + strlen(path) + 1, NULL, 10)), 0);
        else if (!json_equal(json_object_get(one, "value"), finalizers))
            return false;
    }
    return true;
}

/* Their positions in the list do not matter. */
TEST(releasing_removes_our_finalizer_and_pvc_protection_only)
{
    static const char *const rows[][3] = {
        {DC_PROTECTION_FINALIZER, DC_TEMPORARY_PVC_FINALIZER, "x/y"},
        {DC_TEMPORARY_PVC_FINALIZER, "x/y", DC_PROTECTION_FINALIZER},
        {"x/y", DC_TEMPORARY_PVC_FINALIZER},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *p = make("node-1"), *patch = NULL;
        json_t *list = json_array();
        struct dc_err err = {0};

        for (size_t k = 0; k < DC_LEN(rows[i]) && rows[i][k]; k++)
            json_array_append_new(list, json_string(rows[i][k]));
        json_object_update_new(json_object_get(p, "metadata"),
                               json_pack("{ss so}", "uid", "p-1", "finalizers", list));
        assert_int_equal(dc_temporary_pvc_release(p, true, &patch, &err), 0);
        dc_autojson json_t *left = json_deep_copy(list);
        assert_true(apply_to_finalizers(patch, left));
        assert_int_equal(json_array_size(left), 1);
        assert_string_equal(json_string_value(json_array_get(left, 0)), "x/y");
    }
}

/* Names have 253 bytes at most, and namespaces 63. */
TEST(a_long_pvc_name_is_truncated_for_display)
{
    char ns[64], name[254], text[DC_CLAIM_TEXT_SIZE];

    assert_string_equal(dc_claim_text("ns", "disk", text), "ns/disk");
    memset(ns, 'n', sizeof ns - 1);
    memset(name, 'c', sizeof name - 1);
    ns[63] = name[253] = '\0';
    (void)dc_claim_text("n", name, text);
    assert_int_equal(strlen(text), 255);
    assert_int_equal(text[254], 'c');
    (void)dc_claim_text(ns, name, text);
    assert_int_equal(strlen(text), 255);
    assert_string_equal(text + 250, "cc...");
}

/* kubectl's last-applied manifest still has the field that the API server dropped. */
TEST(a_dropped_data_source_is_found_in_the_last_applied_manifest)
{
#define NAMED(group) "{\"spec\":{\"dataSource\":{\"apiGroup\":\"" group "\"}}}"
#define ABROAD(group, ns) \
    "{\"spec\":{\"dataSourceRef\":{\"apiGroup\":\"" group "\",\"namespace\":\"" ns "\"}}}"
    static const struct {
        const char *name;
        const char *ref, *manifest;
        enum dc_dropped dropped;
    } rows[] = {
        {"no manifest", NULL, NULL, DC_DROPPED_NOTHING},
        {"dataSource was dropped", NULL, NAMED("populator.cdi.kubevirt.io"), DC_DROPPED_SOURCE},
        {"a reference to another namespace was dropped", NULL,
         ABROAD("populator.cdi.kubevirt.io", "other"), DC_DROPPED_NAMESPACE},
        {"an empty namespace", NULL, ABROAD("populator.cdi.kubevirt.io", ""),
         DC_DROPPED_NOTHING},
        {"a snapshot in another namespace", NULL, ABROAD("snapshot.storage.k8s.io", "other"),
         DC_DROPPED_NOTHING},
        {"the reference to another namespace was kept", "image",
         ABROAD("populator.cdi.kubevirt.io", "other"), DC_DROPPED_NOTHING},
        {"a snapshot", NULL, NAMED("snapshot.storage.k8s.io"), DC_DROPPED_NOTHING},
        {"only an annotation has Decant's group", NULL,
         "{\"metadata\":{\"annotations\":{\"" DC_ANNOTATION_RETRY "\":\"1\"}}}",
         DC_DROPPED_NOTHING},
        {"invalid JSON", NULL, "{\"populator.cdi.kubevirt.io", DC_DROPPED_NOTHING},
        {"the source was kept", "image", NAMED("populator.cdi.kubevirt.io"),
         DC_DROPPED_NOTHING},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *claim = json_pack("{s{s{}}s{}}", "metadata", "annotations", "spec");

        print_message("%s\n", rows[i].name);
        if (rows[i].ref)
            json_object_set_new(json_object_get(claim, "spec"), "dataSourceRef",
                                json_pack("{ss}", "name", rows[i].ref));
        if (rows[i].manifest)
            json_object_set_new(dc_json_at(claim, "metadata.annotations"),
                                DC_ANNOTATION_MANIFEST, json_string(rows[i].manifest));
        assert_int_equal(dc_dropped_source(claim), rows[i].dropped);
    }
}

/* Without kubectl apply there is no such manifest, but managedFields lists the field. */
TEST(a_dropped_data_source_is_found_in_managed_fields)
{
    static const struct {
        const char *name;
        const char *spec, *fields, *manifest;
        enum dc_dropped dropped;
    } rows[] = {
        {"dataSourceRef was dropped", "{}", "[\"f:dataSourceRef\"]", NULL,
         DC_DROPPED_NAMESPACE},
        {"both fields were dropped", "{}", "[\"f:dataSource\",\"f:dataSourceRef\"]", NULL,
         DC_DROPPED_NAMESPACE},
        {"dataSource was dropped", "{}", "[\"f:dataSource\"]", NULL, DC_DROPPED_SOURCE},
        {"no managers", "{}", "[]", NULL, DC_DROPPED_NOTHING},
        {"a manager without these fields", "{}", "[{\"manager\":\"helm\"}]", NULL,
         DC_DROPPED_NOTHING},
        {"dataSourceRef was kept", "{\"dataSourceRef\":{}}", "[\"f:dataSourceRef\"]", NULL,
         DC_DROPPED_NOTHING},
        {"the manifest shows another group", "{}", "[\"f:dataSource\"]",
         NAMED("snapshot.storage.k8s.io"), DC_DROPPED_NOTHING},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *claim =
            json_pack("{s{s{}so}so}", "metadata", "annotations", "managedFields",
                      parse(rows[i].fields), "spec", parse(rows[i].spec));

        print_message("%s\n", rows[i].name);
        if (rows[i].manifest)
            json_object_set_new(dc_json_at(claim, "metadata.annotations"),
                                DC_ANNOTATION_MANIFEST, json_string(rows[i].manifest));
        assert_int_equal(dc_dropped_source(claim), rows[i].dropped);
    }
}

TEST(finalizer_patches_test_the_uid_of_the_pvc)
{
    dc_autojson json_t *claim = parse(claim_text);
    dc_autojson json_t *on = NULL, *off = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_claim_add_finalizer(claim, &on, &err), 0);
    assert_string_equal(dc_json_str(op(on, "test", "/metadata/uid"), "value"), "u-1");
    json_object_set_new(json_object_get(claim, "metadata"), "finalizers",
                        json_pack("[ss]", DC_CLAIM_FINALIZER, DC_PROTECTION_FINALIZER));
    assert_int_equal(dc_claim_release(claim, true, &off, &err), 0);
    assert_string_equal(dc_json_str(op(off, "test", "/metadata/uid"), "value"), "u-1");
    assert_non_null(op(off, "test", "/metadata/finalizers"));
    assert_non_null(op(off, "remove", "/metadata/finalizers/0"));
    assert_non_null(op(off, "remove", "/metadata/finalizers/1"));
}

TEST(long_names_are_shortened_to_valid_label_values)
{
    char label[DC_LABEL_SIZE], other[DC_LABEL_SIZE];
    char name[101];

    assert_string_equal(dc_label_value("disk", label), "disk");
    memset(name, 'a', 100);
    name[100] = '\0';
    dc_label_value(name, label);
    assert_int_equal(strlen(label), 63);
    name[99] = 'b';
    assert_string_not_equal(dc_label_value(name, other), label);
    memset(name + 40, '.', 20); /* A label value must not have a dot before its last part. */
    dc_label_value(name, label);
    assert_null(strstr(label, ".-"));
}
