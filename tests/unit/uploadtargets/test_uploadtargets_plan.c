// SPDX-License-Identifier: Apache-2.0
/* test_uploadtargets_plan.c - what clients of CDI see on a PVC, from its creation to its end; what it is filled from; whom
 * the API server trusts. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "kube/resource.h"
#include "lib/test.h"
#include "lib/view_fixture.h"
#include "runtime/names.h"
#include "runtime/storage/claim_data.h"
#include "uploadtargets/uploadtargets.h"

#define REF                                                                    \
    "\"spec\":{\"dataSourceRef\":{\"apiGroup\":\"populator.cdi.kubevirt.io\"," \
    "\"kind\":\"Upload\",\"name\":\"up\"}}"
#define IMPORT                                                                 \
    "\"spec\":{\"dataSourceRef\":{\"apiGroup\":\"populator.cdi.kubevirt.io\"," \
    "\"kind\":\"Import\",\"name\":\"claim-r1\"}}"
#define CDI_CLONE                                                    \
    "\"spec\":{\"dataSourceRef\":{\"apiGroup\":\"cdi.kubevirt.io\"," \
    "\"kind\":\"VolumeCloneSource\",\"name\":\"source\"}}"
#define LABEL "\"labels\":{\"populator.cdi.kubevirt.io/annotated-source\":\"true\"}"
#define NOTES(ready, phase)                                           \
    "\"annotations\":{\"cdi.kubevirt.io/storage.pod.ready\":\"" ready \
    "\",\"cdi.kubevirt.io/storage.pod.phase\":\"" phase "\"}"
#define META(more) \
    "\"metadata\":{\"name\":\"disk\",\"namespace\":\"ns\",\"uid\":\"u1\"" more "}"
#define BOUND "\"status\":{\"phase\":\"Bound\"}"
#define READY "{\"status\":{\"conditions\":[{\"type\":\"Ready\",\"status\":\"True\"}]}}"

static json_t *parse(const char *text)
{
    json_t *j = text ? json_loads(text, 0, NULL) : NULL;

    assert_true(!text || j);
    return j;
}

enum action { REST, CREATE_SOURCE, ANNOTATE };

/*
 * Returns the action for the PVC, and its request's body. `source` has the members of the
 * referenced object, or is NULL.
 */
static enum action reconcile(json_t *claim, const char *source, enum dc_claim_data data,
                             json_t **ret)
{
    const json_t *ref = dc_json_at(claim, "spec.dataSourceRef");
    DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};
    struct dc_view *v = view_begin();

    if (source)
        view_put(v, dc_json_text_is(ref, "kind", "Import") ? DC_KUBE_IMPORT : DC_KUBE_UPLOAD,
                 dc_object_new(DC_KUBE_UPLOAD, "ns", dc_json_str(ref, "name"), parse(source)));
    if (data != DC_DATA_AWAITED) {
        (void)dc_json_put(json_object_get(claim, "spec"), "volumeName", json_string("pv"));
        view_put_text(v, DC_KUBE_PV,
                      "{'metadata':{'name':'pv','annotations':{'%s':'ns/"
                      "x'}},'spec':{'claimRef':{'uid':'u1'}}}",
                      data == DC_DATA_PRESENT ? DC_ANNOTATION_POPULATED_FROM : "other");
    }
    dc_upload_targets.reconcile(v, claim, NULL, &out);
    view_end(v);
    assert_false(out.incomplete);
    assert_in_range(out.n_requests, 0, 1);
    *ret = out.n_requests ? json_deep_copy(out.requests[0].body) : NULL;
    return !*ret ? REST : out.requests[0].verb == DC_KUBE_CREATE ? CREATE_SOURCE : ANNOTATE;
}

static json_t *make_source(json_t *claim)
{
    json_t *source;

    assert_int_equal(reconcile(claim, NULL, DC_DATA_AWAITED, &source), CREATE_SOURCE);
    return source;
}

TEST(each_pvc_gets_the_expected_action)
{
    static const struct {
        const char *name;
        const char *claim, *upload;
        enum action action;
        const char *ready, *phase;
    } rows[] = {
        {"the Upload is missing", "{" META("") "," REF "}", NULL, CREATE_SOURCE, "", ""},
        {"a DataVolume owns the PVC",
         "{" META(",\"ownerReferences\":[{\"kind\":\"DataVolume\"}]") "," REF "}", NULL, REST,
         "", ""},
        {"another kind owns the PVC",
         "{" META(",\"ownerReferences\":[{\"kind\":\"Cluster\"}]") "," REF "}", NULL,
         CREATE_SOURCE, "", ""},
        {"the Import is missing", "{" META("," LABEL) "," IMPORT "}", NULL, CREATE_SOURCE, "",
         ""},
        {"the Import exists", "{" META("," LABEL) "," IMPORT "}", "{}", REST, "", ""},
        {"the import is complete", "{" META("," LABEL) "," IMPORT "," BOUND "}", "{}", ANNOTATE,
         "false", "Succeeded"},
        /* Imports that the user has to create. */
        {"an Import with another name",
         "{" META("," LABEL) ",\"spec\":{\"dataSourceRef\":{\"apiGroup\":"
                             "\"populator.cdi.kubevirt.io\",\"kind\":\"Import\",\"name\":"
                             "\"other\"}}}",
         NULL, REST, "", ""},
        {"a PVC without the label", "{" META("") "," IMPORT "}", NULL, REST, "", ""},
        {"the Upload is not ready", "{" META("") "," REF "}", "{}", REST, "", ""},
        {"the Upload is ready", "{" META("") "," REF "}", READY, ANNOTATE, "true", "Running"},
        {"still pending", "{" META("," NOTES("false", "Pending")) "," REF "}", "{}", REST, "",
         ""},
        {"the Upload becomes ready", "{" META("," NOTES("false", "Pending")) "," REF "}", READY,
         ANNOTATE, "true", "Running"},
        {"still ready", "{" META("," NOTES("true", "Running")) "," REF "}", READY, REST, "",
         ""},
        /* The agent is gone for a while. */
        {"the Upload stops being ready", "{" META("," NOTES("true", "Running")) "," REF "}",
         "{}", ANNOTATE, "false", "Pending"},
        {"the upload is complete", "{" META("," NOTES("true", "Running")) "," REF "," BOUND "}",
         READY, ANNOTATE, "false", "Succeeded"},
        {"completion is already recorded",
         "{" META("," NOTES("false", "Succeeded")) "," REF "," BOUND "}", NULL, REST, "", ""},
        /* Decant did not populate it, despite its label. */
        {"a bound PVC without a source", "{" META("") "," BOUND "}", NULL, REST, "", ""},
        {"the PVC is being deleted", "{" META(",\"deletionTimestamp\":\"now\"") "," REF "}",
         NULL, REST, "", ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *claim = parse(rows[i].claim), *body = NULL;
        enum action action =
            reconcile(claim, rows[i].upload,
                      dc_json_at(claim, "status") ? DC_DATA_PRESENT : DC_DATA_AWAITED, &body);

        print_message("%s\n", rows[i].name);
        if (action != rows[i].action)
            fail_msg("%s: action %d", rows[i].name, (int)action);
        if (action != ANNOTATE)
            continue;
        assert_string_equal(dc_json_annotation(body, DC_ANNOTATION_CDI_POD_READY),
                            rows[i].ready);
        assert_string_equal(dc_json_annotation(body, DC_ANNOTATION_CDI_POD_PHASE),
                            rows[i].phase);
    }
}

TEST(a_bound_pvc_is_not_assumed_to_be_populated)
{
    dc_autojson json_t *claim = parse("{" META(
        "," LABEL ",\"annotations\":{\"k8s.io/CloneOf\":\"true\"}") "," IMPORT "," BOUND "}");
    dc_autojson json_t *patch = NULL;

    assert_int_equal(reconcile(claim, NULL, DC_DATA_AWAITED, &patch), REST);
    assert_int_equal(reconcile(claim, NULL, DC_DATA_MISSING, &patch), ANNOTATE);
    assert_string_equal(dc_json_annotation(patch, DC_ANNOTATION_CDI_POD_PHASE), "Failed");
    assert_true(json_is_null(json_object_get(dc_json_at(patch, "metadata.annotations"),
                                             DC_ANNOTATION_CDI_CLONE_DONE)));
}

TEST(a_finished_clone_from_a_cdi_source_is_annotated)
{
    dc_autojson json_t *claim = parse("{" META(",\"annotations\":{\"" DC_ANNOTATION_TRANSLATED
                                               "\":\"claim-u1\"}") "," CDI_CLONE "," BOUND "}");
    dc_autojson json_t *filled = NULL, *empty = NULL;

    assert_int_equal(reconcile(claim, NULL, DC_DATA_PRESENT, &filled), ANNOTATE);
    assert_string_equal(dc_json_annotation(filled, DC_ANNOTATION_CDI_CLONE_PHASE), "Succeeded");
    assert_string_equal(dc_json_annotation(filled, DC_ANNOTATION_CDI_PROGRESS), "100.0%");
    assert_int_equal(reconcile(claim, NULL, DC_DATA_MISSING, &empty), ANNOTATE);
    assert_null(dc_json_annotation(empty, DC_ANNOTATION_CDI_CLONE_PHASE));
    assert_null(dc_json_annotation(empty, DC_ANNOTATION_CDI_PROGRESS));
}

TEST(an_upload_is_created_and_owned_by_its_pvc)
{
    dc_autojson json_t *claim = parse("{" META(
        ",\"annotations\":{\"cdi.kubevirt.io/storage.contentType\":\"archive\"}") "," REF "}");
    dc_autojson json_t *upload = make_source(claim);

    assert_true(dc_json_text_is(upload, "metadata.name", "up"));
    assert_true(dc_json_text_is(upload, "metadata.namespace", "ns"));
    assert_true(dc_json_text_is(upload, "spec.contentType", "archive"));
    assert_true(dc_json_text_is(
        json_array_get(dc_json_at(upload, "metadata.ownerReferences"), 0), "uid", "u1"));
}

/* The keys are those in CDI's documentation, after "cdi.kubevirt.io/storage.". */
TEST(cdi_import_annotations_become_an_import)
{
    static const struct {
        const char *notes, *spec;
    } rows[] = {
        {"import.endpoint=http://h/a import.secretName=",
         "{\"http\":{\"url\":\"http://h/a\"}}"},
        {"import.endpoint=http://h/a import.source=glance contentType=kubevirt "
         "preallocation.requested=false import.registryImportMethod=node",
         "{\"http\":{\"url\":\"http://h/a\"}}"},
        {"import.endpoint=https://h/a import.source=http import.secretName=s "
         "import.certConfigMap=c contentType=archive import.extraHeaders.0=A:b "
         "import.secretExtraHeaders.0=t import.checksum=md5:1 preallocation.requested=true",
         "{\"checksum\":\"md5:1\",\"contentType\":\"archive\",\"http\":{\"certConfigMap\":"
         "\"c\","
         "\"extraHeaders\":[\"A:b\"],\"secretExtraHeaders\":[\"t\"],\"secretRef\":\"s\","
         "\"url\":"
         "\"https://h/a\"},\"preallocation\":true,\"trustSystemCAs\":true}"},
        {"import.endpoint=docker://h/a import.source=registry import.registryImportMethod=node "
         "import.certConfigMap=c import.extraHeaders=A:b",
         "{\"registry\":{\"certConfigMap\":\"c\",\"pullMethod\":\"node\",\"url\":\"docker://h/"
         "a\"},\"trustSystemCAs\":true}"},
        {"import.endpoint=s3://b/a import.source=S3 import.secretName=s",
         "{\"s3\":{\"secretRef\":\"s\",\"url\":\"s3://b/a\"}}"},
        {"import.endpoint=gs://b/a import.source=gcs import.certConfigMap=c",
         "{\"gcs\":{\"url\":\"gs://b/a\"}}"},
        {"import.source=none import.endpoint=http://h/a", "{\"blank\":{}}"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *claim = parse("{" META("," LABEL) "," IMPORT "}");
        dc_autofree char *notes = strdup(rows[i].notes), *spec = NULL;
        json_t *all = json_object();
        char *rest = notes;

        for (char *key; (key = strsep(&rest, " "));) {
            char *value = strchr(key, '='), name[128];

            *value = '\0';
            (void)snprintf(name, sizeof name, "cdi.kubevirt.io/storage.%s", key);
            assert_int_equal(json_object_set_new(all, name, json_string(value + 1)), 0);
        }
        assert_true(dc_json_put(dc_json_at(claim, "metadata"), "annotations", all));
        dc_autojson json_t *import = make_source(claim);
        assert_true(dc_json_text_is(import, "kind", "Import"));
        assert_true(dc_json_text_is(import, "metadata.name", "claim-r1"));
        spec = json_dumps(dc_json_at(import, "spec"), JSON_COMPACT | JSON_SORT_KEYS);
        assert_string_equal(spec, rows[i].spec);
    }
}

TEST(cdi_clone_annotations_become_a_clone)
{
    static const struct {
        const char *source, *spec;
    } rows[] = {
        {"ns/golden", "{\"source\":{\"kind\":\"PersistentVolumeClaim\",\"name\":\"golden\"}}"},
        {"n/golden", "{\"source\":{\"kind\":\"PersistentVolumeClaim\",\"name\":\"golden\","
                     "\"namespace\":\"n\"}}"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *claim =
            json_pack("{s{ss s{ss} s{ss}} s{s{ss ss ss}}}", "metadata", "namespace", "ns",
                      "labels", DC_LABEL_ANNOTATED, "true", "annotations",
                      DC_ANNOTATION_CDI_CLONE, rows[i].source, "spec", "dataSourceRef",
                      "apiGroup", DC_KUBE_GROUP, "kind", "Clone", "name", "claim-r1");
        dc_autojson json_t *clone = make_source(claim);
        dc_autofree char *spec =
            json_dumps(dc_json_at(clone, "spec"), JSON_COMPACT | JSON_SORT_KEYS);
        dc_autojson json_t *notes = NULL;

        assert_true(dc_json_put(claim, "status", json_pack("{ss}", "phase", "Bound")));
        assert_true(dc_json_put(dc_json_at(claim, "metadata"), "uid", json_string("u1")));
        assert_int_equal(reconcile(claim, NULL, DC_DATA_PRESENT, &notes), ANNOTATE);
        assert_true(dc_json_text_is(clone, "kind", "Clone"));
        assert_string_equal(spec, rows[i].spec);
        assert_string_equal(dc_json_annotation(notes, DC_ANNOTATION_CDI_CLONE_DONE), "true");
    }
}

TEST(the_gateway_ca_is_patched_into_api_service_and_webhook)
{
    static const struct {
        enum dc_kube_kind caller;
        /* `path` is that of the last operation, or NULL without a patch. */
        const char *object, *path;
    } rows[] = {
        {DC_KUBE_APISERVICE, "{\"spec\":{}}", "/spec/caBundle"},
        {DC_KUBE_APISERVICE, "{\"spec\":{\"caBundle\":\"b2xk\"}}", "/spec/caBundle"},
        {DC_KUBE_APISERVICE, "{\"spec\":{\"caBundle\":\"Y2E=\"}}", NULL},
        {DC_KUBE_MUTATINGWEBHOOK, "{\"webhooks\":[{\"clientConfig\":{}}]}",
         "/webhooks/0/clientConfig/caBundle"},
        {DC_KUBE_MUTATINGWEBHOOK, "{\"webhooks\":[{\"clientConfig\":{\"caBundle\":\"Y2E=\"}}]}",
         NULL},
        {DC_KUBE_MUTATINGWEBHOOK,
         "{\"webhooks\":[{\"clientConfig\":{\"caBundle\":\"Y2E=\"}},{\"clientConfig\":{}}]}",
         "/webhooks/1/clientConfig/caBundle"},
        {DC_KUBE_MUTATINGWEBHOOK, "{}", NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const char *name =
            rows[i].caller == DC_KUBE_APISERVICE ? DC_UPLOAD_API_SERVICE : DC_UPLOAD_WEBHOOK;
        DC_AUTO(dc_outcome_done) struct dc_outcome out = {0};
        struct dc_view *v = view_begin();

        view_put(v, rows[i].caller,
                 dc_object_new(rows[i].caller, NULL, name, parse(rows[i].object)));
        dc_ca_bundles.reconcile(v, NULL, NULL, &out);
        assert_int_equal(out.n_requests, 0); /* An administrator supplies the certificate. */
        dc_caches_set_gateway_ca(v->caches, "ca");
        dc_ca_bundles.reconcile(v, NULL, NULL, &out);
        view_end(v);

        const json_t *patch = out.n_requests ? out.requests[0].body : NULL;
        const json_t *last = json_array_get(patch, json_array_size(patch) - 1);

        assert_int_equal(patch != NULL, rows[i].path != NULL);
        assert_true(!patch || (dc_json_text_is(last, "path", rows[i].path) &&
                               dc_json_text_is(last, "value", "Y2E=")));
    }
}
