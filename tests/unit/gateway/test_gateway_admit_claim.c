// SPDX-License-Identifier: Apache-2.0
/* test_gateway_admit_claim.c - which claims get an Upload, Import or Clone as their source when they are created. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "frontend/admit_claim.h"
#include "kube/base64.h"

#define NOTES "\"annotations\":{\"cdi.kubevirt.io/storage.upload.target\":\"\"}"

/* What is answered for a claim with these members: the patch; "": none; or why it is refused. To be freed. */
static char *answer_to(const char *operation, const char *metadata, const char *spec)
{
    dc_autojson json_t *review = json_pack(
        "{s{ss ss s{so so}}}", "request", "uid", "u1", "operation", operation, "object",
        "metadata", json_loads(metadata, 0, NULL), "spec", json_loads(spec, 0, NULL));
    dc_autojson json_t *answer = dc_gw_admit_claim(review);
    const char *coded = dc_json_str(answer, "response.patch");
    struct dc_err err = {0};
    char *patch = NULL;

    assert_true(dc_json_text_is(answer, "response.uid", "u1"));
    assert_true(dc_json_text_is(answer, "response.patchType", coded ? "JSONPatch" : ""));
    if (!dc_json_bool(answer, "response.allowed"))
        return strdup(dc_json_text_or_empty(answer, "response.status.message"));
    if (!coded)
        return strdup("");
    assert_int_equal(dc_kube_base64(coded, &patch, NULL, &err), 0);
    return patch;
}

/* ... and the data is there. */
#define FILLED(more)                                   \
    "\"annotations\":{\"cdi.kubevirt.io/storage." more \
    "\",\"cdi.kubevirt.io/storage.pod.phase\":\"Succeeded\"}"
#define OURS   "\"apiGroup\":\"populator.cdi.kubevirt.io\",\"kind\":\"Upload\",\"name\":\"disk\""
#define SOURCE "{\"op\":\"add\",\"path\":\"/spec/dataSourceRef\",\"value\":{" OURS "}}"
#define LABEL                                                                 \
    "{\"op\":\"add\",\"path\":\"/metadata/labels/populator.cdi.kubevirt.io~1" \
    "upload-target\",\"value\":\"true\"}"
#define LABELS "{\"op\":\"add\",\"path\":\"/metadata/labels\",\"value\":{}}"

static void claims(void **state)
{
    static const struct {
        const char *operation, *metadata, *spec, *answer;
    } rows[] = {
        {"CREATE", "{\"name\":\"disk\",\"labels\":{\"a\":\"b\"}," NOTES "}", "{}",
         "[" SOURCE "," LABEL "]"},
        {"CREATE", "{\"name\":\"disk\"," NOTES "}", "{}", "[" SOURCE "," LABELS "," LABEL "]"},
        {"CREATE", "{\"name\":\"disk\"}", "{}", ""},
        {"CREATE", "{\"generateName\":\"disk\"," NOTES "}", "{}", ""},
        {"CREATE", "{\"name\":\"disk\"," NOTES "}", "{\"dataSourceRef\":{}}", ""},
        {"CREATE", "{\"name\":\"disk\"," NOTES "}", "{\"dataSource\":{}}", ""},
        {"CREATE", "{\"name\":\"disk\"," NOTES "}", "{\"volumeName\":\"pv1\"}", ""},
        {"CREATE", "{\"name\":\"disk\",\"labels\":{}," NOTES "}",
         "{\"dataSourceRef\":{" OURS "}}", "[" LABEL "]"},
        /* --no-create */
        {"UPDATE", "{\"name\":\"disk\",\"labels\":{}," NOTES "}",
         "{\"dataSourceRef\":{" OURS "}}", "[" LABEL "]"},
        {"UPDATE", "{\"name\":\"disk\"," NOTES "}", "{\"volumeName\":\"pv1\"}",
         "claim disk takes no upload, and cannot any more: only a claim that was created for "
         "one "
         "does. Delete it, and let virtctl create it"},
        {"UPDATE", "{\"name\":\"disk\"}", "{}", ""},
        /* Of a backup, or copied from a cluster. */
        {"CREATE", "{\"name\":\"disk\"," FILLED("upload.target\":\"") "}", "{}", ""},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char *answer = answer_to(rows[i].operation, rows[i].metadata, rows[i].spec);

        assert_string_equal(answer, rows[i].answer);
        free(answer);
    }
}

#define IMPORT(more) "\"annotations\":{\"cdi.kubevirt.io/storage.import." more "\"}"
#define URL          "endpoint\":\"http://h/a"
#define AND          "\",\"cdi.kubevirt.io/storage.import."
#define IMPORTED                                                                        \
    "[{\"op\":\"add\",\"path\":\"/spec/dataSourceRef\",\"value\":{\"apiGroup\":"        \
    "\"populator.cdi.kubevirt.io\",\"kind\":\"Import\",\"name\":\"claim-u1\"}}," LABELS \
    ",{\"op\":\"add\",\"path\":\"/metadata/labels/populator.cdi.kubevirt.io~1"          \
    "annotated-source\",\"value\":\"true\"}]"

static void imports(void **state)
{
    static const struct {
        const char *operation, *metadata, *spec, *answer;
    } rows[] = {
        {"CREATE", "{\"name\":\"disk\"," IMPORT(URL) "}", "{}", IMPORTED},
        {"CREATE", "{\"generateName\":\"disk\"," IMPORT(URL) "}", "{}", IMPORTED},
        {"CREATE", "{" IMPORT(URL AND "source\":\"registry") "}", "{}", IMPORTED},
        {"CREATE", "{" IMPORT("source\":\"none") "}", "{}", IMPORTED},
        {"CREATE", "{" IMPORT(URL) "}", "{\"dataSourceRef\":{}}", ""},
        {"CREATE", "{" IMPORT(URL) "}", "{\"volumeName\":\"pv1\"}", ""},
        {"CREATE", "{" FILLED("import.endpoint\":\"http://h/a") "}", "{}", ""},
        {"CREATE", "{" IMPORT(URL "\",\"cdi.kubevirt.io/storage.populatedFor\":\"dv") "}", "{}",
         ""},
        {"UPDATE", "{" IMPORT(URL) "}", "{}", ""},
        {"CREATE", "{" IMPORT("source\":\"http") "}", "{}",
         "annotation cdi.kubevirt.io/storage.import.endpoint is missing or empty; expected the "
         "URL of the image to import"},
        {"CREATE", "{" IMPORT("endpoint\":\"") "}", "{}",
         "annotation cdi.kubevirt.io/storage.import.endpoint is missing or empty; expected the "
         "URL of the image to import"},
        {"CREATE", "{" IMPORT(URL AND "source\":\"vddk") "}", "{}",
         "annotation cdi.kubevirt.io/storage.import.source: vddk is not supported; expected "
         "http, s3, gcs, registry or none"},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char *answer = answer_to(rows[i].operation, rows[i].metadata, rows[i].spec);

        assert_string_equal(answer, rows[i].answer);
        free(answer);
    }
}

#define CLONE(value, more) "\"annotations\":{\"k8s.io/CloneRequest\":\"" value "\"" more "}"

static void clones(void **state)
{
    static const struct {
        const char *metadata, *kind;
    } rows[] = {
        {"{" CLONE("ns/golden", "") "}", "Clone"},
        {"{" CLONE("golden", "") "}", ""},
        {"{" CLONE("ns/golden", ",\"cdi.kubevirt.io/createdForDataVolume\":\"u1\"") "}", ""},
        {"{" CLONE("ns/golden", ",\"k8s.io/CloneOf\":\"true\"") "}", ""},
        {"{" CLONE("ns/golden", ",\"cdi.kubevirt.io/storage.pod.phase\":\"Succeeded\"") "}",
         ""},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autofree char *answer = answer_to("CREATE", rows[i].metadata, "{}");
        dc_autojson json_t *patch = json_loads(answer, 0, NULL);

        assert_string_equal(dc_json_text_or_empty(json_array_get(patch, 0), "value.kind"),
                            rows[i].kind);
    }
}

static void no_review(void **state)
{
    dc_autojson json_t *other = json_pack("{ss}", "kind", "Pod");

    (void)state;
    assert_null(dc_gw_admit_claim(other));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(claims), cmocka_unit_test(imports),
                                       cmocka_unit_test(clones), cmocka_unit_test(no_review)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
