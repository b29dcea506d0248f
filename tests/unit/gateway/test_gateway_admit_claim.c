// SPDX-License-Identifier: Apache-2.0
/*
 * test_gateway_admit_claim.c - which new PVCs get an Upload, Import or Clone as their source,
 * and what their StorageProfile adds.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/base64.h"
#include "base/text/buf.h"
#include "frontend/admit_claim.h"
#include "lib/test.h"

#define NOTES "\"annotations\":{\"cdi.kubevirt.io/storage.upload.target\":\"\"}"

/*
 * Returns a new string with the patch for this PVC, "" for no patch, or the reason for refusal.
 */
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
    assert_int_equal(dc_base64_decode(coded, &patch, NULL, &err), 0);
    return patch;
}

/* The annotations of a PVC that is already populated. */
#define FILLED(more)                                   \
    "\"annotations\":{\"cdi.kubevirt.io/storage." more \
    "\",\"cdi.kubevirt.io/storage.pod.phase\":\"Succeeded\"}"
#define OURS   "\"apiGroup\":\"populator.cdi.kubevirt.io\",\"kind\":\"Upload\",\"name\":\"disk\""
#define SOURCE "{\"op\":\"add\",\"path\":\"/spec/dataSourceRef\",\"value\":{" OURS "}}"
#define LABEL                                                                 \
    "{\"op\":\"add\",\"path\":\"/metadata/labels/populator.cdi.kubevirt.io~1" \
    "upload-target\",\"value\":\"true\"}"
#define LABELS "{\"op\":\"add\",\"path\":\"/metadata/labels\",\"value\":{}}"

TEST(upload_pvcs_get_an_upload_as_their_source)
{
    static const struct {
        const char *name;
        const char *operation, *metadata, *spec, *answer;
    } rows[] = {
        {"a PVC with labels", "CREATE",
         "{\"name\":\"disk\",\"labels\":{\"a\":\"b\"}," NOTES "}", "{}",
         "[" SOURCE "," LABEL "]"},
        {"a PVC without labels", "CREATE", "{\"name\":\"disk\"," NOTES "}", "{}",
         "[" SOURCE "," LABELS "," LABEL "]"},
        {"no annotation", "CREATE", "{\"name\":\"disk\"}", "{}", ""},
        {"a generated name", "CREATE", "{\"generateName\":\"disk\"," NOTES "}", "{}", ""},
        {"another dataSourceRef", "CREATE", "{\"name\":\"disk\"," NOTES "}",
         "{\"dataSourceRef\":{}}", ""},
        {"a dataSource", "CREATE", "{\"name\":\"disk\"," NOTES "}", "{\"dataSource\":{}}", ""},
        {"a volume name", "CREATE", "{\"name\":\"disk\"," NOTES "}", "{\"volumeName\":\"pv1\"}",
         ""},
        {"it already references its Upload", "CREATE",
         "{\"name\":\"disk\",\"labels\":{}," NOTES "}", "{\"dataSourceRef\":{" OURS "}}",
         "[" LABEL "]"},
        /* --no-create */
        {"virtctl --no-create annotates it", "UPDATE",
         "{\"name\":\"disk\",\"labels\":{}," NOTES "}", "{\"dataSourceRef\":{" OURS "}}",
         "[" LABEL "]"},
        {"an existing PVC is annotated", "UPDATE", "{\"name\":\"disk\"," NOTES "}",
         "{\"volumeName\":\"pv1\"}",
         "PVC disk does not accept uploads, because it was not created for "
         "one. Delete it, and let virtctl create it"},
        {"an update without the annotation", "UPDATE", "{\"name\":\"disk\"}", "{}", ""},
        /* Restored from a backup, or copied from another cluster. */
        {"a PVC that was already populated", "CREATE",
         "{\"name\":\"disk\"," FILLED("upload.target\":\"") "}", "{}", ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char *answer = answer_to(rows[i].operation, rows[i].metadata, rows[i].spec);

        print_message("%s\n", rows[i].name);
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

TEST(annotated_pvcs_get_an_import_as_their_source)
{
    static const struct {
        const char *name;
        const char *operation, *metadata, *spec, *answer;
    } rows[] = {
        {"a URL", "CREATE", "{\"name\":\"disk\"," IMPORT(URL) "}", "{}", IMPORTED},
        {"a generated name", "CREATE", "{\"generateName\":\"disk\"," IMPORT(URL) "}", "{}",
         IMPORTED},
        {"a registry", "CREATE", "{" IMPORT(URL AND "source\":\"registry") "}", "{}", IMPORTED},
        {"a blank disk", "CREATE", "{" IMPORT("source\":\"none") "}", "{}", IMPORTED},
        {"another dataSourceRef", "CREATE", "{" IMPORT(URL) "}", "{\"dataSourceRef\":{}}", ""},
        {"a volume name", "CREATE", "{" IMPORT(URL) "}", "{\"volumeName\":\"pv1\"}", ""},
        {"a PVC that was already populated", "CREATE",
         "{" FILLED("import.endpoint\":\"http://h/a") "}", "{}", ""},
        {"a PVC that was populated for a DataVolume", "CREATE",
         "{" IMPORT(URL "\",\"cdi.kubevirt.io/storage.populatedFor\":\"dv") "}", "{}", ""},
        {"an update", "UPDATE", "{" IMPORT(URL) "}", "{}", ""},
        {"no URL", "CREATE", "{" IMPORT("source\":\"http") "}", "{}",
         "annotation cdi.kubevirt.io/storage.import.endpoint is missing or empty; expected the "
         "URL of the image to import"},
        {"an empty URL", "CREATE", "{" IMPORT("endpoint\":\"") "}", "{}",
         "annotation cdi.kubevirt.io/storage.import.endpoint is missing or empty; expected the "
         "URL of the image to import"},
        {"an unsupported source", "CREATE", "{" IMPORT(URL AND "source\":\"vddk") "}", "{}",
         "annotation cdi.kubevirt.io/storage.import.source: vddk is not supported; expected "
         "http, s3, gcs, registry or none"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char *answer = answer_to(rows[i].operation, rows[i].metadata, rows[i].spec);

        print_message("%s\n", rows[i].name);
        assert_string_equal(answer, rows[i].answer);
        free(answer);
    }
}

#define CLONE(value, more) "\"annotations\":{\"k8s.io/CloneRequest\":\"" value "\"" more "}"

TEST(annotated_pvcs_get_a_clone_as_their_source)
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

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autofree char *answer = answer_to("CREATE", rows[i].metadata, "{}");
        dc_autojson json_t *patch = json_loads(answer, 0, NULL);

        assert_string_equal(dc_json_text_or_empty(json_array_get(patch, 0), "value.kind"),
                            rows[i].kind);
    }
}

/* --- The label applyStorageProfile --- */

static json_t *parse_quoted(const char *text)
{
    dc_autofree char *copy = strdup(text);

    for (char *c = strchr(copy, '\''); c; c = strchr(c, '\''))
        *c = '"';
    json_t *object = json_loads(copy, 0, NULL);
    assert_non_null(object);
    return object;
}

/*
 * The class "ceph" is the default for VMs, "large" has a minimum size, and "down" cannot be
 * read. `arg` is the CDIConfig.
 */
static int read_object(void *arg, enum dc_kube_kind kind, const char *name, json_t **ret,
                       struct dc_err *err)
{
    dc_autojson json_t *all = parse_quoted(
        kind == DC_KUBE_STORAGECLASS
            ? "[{'metadata':{'name':'large'}},{'metadata':{'name':'ceph','annotations':{"
              "'storageclass.kubevirt.io/is-default-virt-class':'true'}}}]"
            : "[{'metadata':{'name':'large','annotations':{"
              "'cdi.kubevirt.io/minimumSupportedPvcSize':'4Gi'}}},"
              "{'metadata':{'name':'ceph'},'spec':{'claimPropertySets':["
              "{'accessModes':['ReadWriteMany'],'volumeMode':'Block'},"
              "{'accessModes':['ReadWriteOnce'],'volumeMode':'Filesystem'}]}}]");

    if (name && strcmp(name, "down") == 0)
        return dc_fail(err, DC_UNAVAILABLE, 0, "no answer");
    *ret = json_incref(kind == DC_KUBE_CDICONFIG ? arg
                       : name ? (json_t *)(uintptr_t)dc_json_find(all, "metadata.name", name)
                              : all);
    return 0;
}

/* The patch as "PATH=VALUE ...", or the warning. To be freed. */
static char *profile_for(const char *operation, const char *metadata, const char *spec,
                         const char *config)
{
    dc_autojson json_t *settings = config ? parse_quoted(config) : NULL;
    dc_autojson json_t *review =
        json_pack("{s{ss ss s{so so}}}", "request", "uid", "u1", "operation", operation,
                  "object", "metadata", parse_quoted(metadata), "spec", parse_quoted(spec));
    dc_autojson json_t *answer = dc_gw_apply_profile(review, read_object, settings);
    const json_t *warning = json_array_get(dc_json_at(answer, "response.warnings"), 0), *op;
    const char *coded = dc_json_str(answer, "response.patch");
    dc_autobuf struct dc_buf said = DC_BUF(1024);
    dc_autofree char *text = NULL;
    struct dc_err err = {0};
    size_t i;

    assert_true(dc_json_bool(answer, "response.allowed"));
    if (!coded)
        return strdup(warning ? strstr(json_string_value(warning), ": ") + 2 : "");
    assert_int_equal(dc_base64_decode(coded, &text, NULL, &err), 0);
    dc_autojson json_t *patch = json_loads(text, 0, NULL);
    json_array_foreach (patch, i, op) {
        const json_t *value = json_object_get(op, "value");

        dc_buf_addf(&said, "%s%s=%s", i ? " " : "", dc_json_str(op, "path") + strlen("/spec/"),
                    json_string_value(json_is_array(value) ? json_array_get(value, 0) : value));
    }
    return dc_steal(said.data);
}

#define APPLY        "'labels':{'cdi.kubevirt.io/applyStorageProfile':'true'}"
#define ASKS(size)   "'resources':{'requests':{'storage':'" size "'}}"
#define IN(class)    "'storageClassName':'" class "',"
#define FILES        "'volumeMode':'Filesystem','accessModes':['ReadWriteOnce'],"
#define RESIZED      "resources/requests/storage="
#define HALF_IS_LOST "{'status':{'filesystemOverhead':{'global':'0.5'}}}"

TEST(labelled_pvcs_are_completed_from_the_storage_profile)
{
    static const struct {
        const char *name;
        const char *metadata, *spec, *config, *answer;
    } rows[] = {
        {"the default StorageClass and its modes", "{" APPLY "}",
         "{'volumeMode':'FromStorageProfile'," ASKS("10Gi") "}", NULL,
         "storageClassName=ceph accessModes=ReadWriteMany volumeMode=Block"},
        {"the file system overhead is added", "{" APPLY "}",
         "{" IN("ceph") "'volumeMode':'Filesystem'," ASKS("10Gi") "}", HALF_IS_LOST,
         "accessModes=ReadWriteOnce " RESIZED "15360Mi"},
        {"the access mode decides the volume mode", "{" APPLY "}",
         "{" IN("ceph") "'volumeMode':'FromStorageProfile','accessModes':['ReadWriteOnce']}",
         NULL, "volumeMode=Filesystem"},
        {"an archive needs a file system",
         "{" APPLY ",'annotations':{'cdi.kubevirt.io/storage.contentType':'archive'}}",
         "{" IN("ceph") "'volumeMode':'FromStorageProfile'}", NULL,
         "accessModes=ReadWriteOnce volumeMode=Filesystem"},
        /* The state of a virtual machine, as KubeVirt creates it. */
        {"the size is raised to the minimum", "{" APPLY "}",
         "{" IN("large") FILES ASKS("10Mi") "}", NULL, RESIZED "4096Mi"},
        {"the StorageClass is in the beta annotation",
         "{" APPLY ",'annotations':{'volume.beta.kubernetes.io/storage-class':'large'}}",
         "{" FILES ASKS("10Mi") "}", NULL, "storageClassName=large " RESIZED "4096Mi"},
        /* Sizes of volumes. */
        {"a restore keeps its size", "{" APPLY "}",
         "{" IN("ceph") FILES "'dataSource':{'kind':'VolumeSnapshot'}," ASKS("1Gi") "}", NULL,
         ""},
        {"a clone keeps its size", "{" APPLY "}",
         "{" IN("ceph") FILES "'dataSourceRef':{'kind':'Clone'}," ASKS("1Gi") "}", NULL, ""},
        {"an existing PV keeps its size", "{" APPLY "}",
         "{" IN("ceph") FILES "'volumeName':'pv1'," ASKS("1Gi") "}", NULL, ""},
        {"a DataVolume's PVC keeps its size",
         "{" APPLY ",'annotations':{'cdi.kubevirt.io/createdForDataVolume':'u'}}",
         "{" IN("ceph") FILES ASKS("1Gi") "}", NULL, ""},
        /* Not asked for, or not possible. */
        {"no label", "{}", "{" ASKS("1Gi") "}", NULL, ""},
        {"rendering is disabled", "{" APPLY "}", "{" ASKS("1Gi") "}",
         "{'spec':{'webhookPvcRendering':'Disabled'}}", ""},
        {"a missing StorageClass", "{" APPLY "}", "{" IN("none") ASKS("1Gi") "}", NULL,
         "the PVC has no StorageClass, or it does not exist"},
        {"an empty StorageClass name", "{" APPLY "}", "{" IN("") ASKS("1Gi") "}", NULL,
         "the PVC has no StorageClass, or it does not exist"},
        {"the lookup fails", "{" APPLY "}", "{" IN("down") ASKS("1Gi") "}", NULL, "no answer"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autofree char *answer =
            profile_for("CREATE", rows[i].metadata, rows[i].spec, rows[i].config);
        dc_autofree char *later =
            profile_for("UPDATE", rows[i].metadata, rows[i].spec, rows[i].config);

        print_message("%s\n", rows[i].name);
        assert_string_equal(answer, rows[i].answer);
        assert_string_equal(later, "");
    }
}

TEST(a_request_that_is_no_admission_review_is_rejected)
{
    dc_autojson json_t *other = json_pack("{ss}", "kind", "Pod");

    assert_null(dc_gw_admit_claim(other));
    assert_null(dc_gw_apply_profile(other, read_object, NULL));
}
