// SPDX-License-Identifier: Apache-2.0
/* test_runtime_listed_pods.c - what is kept of the pods in an uncached list. */
#include <string.h>

#include "lib/test.h"
#include "runtime/frame/listed_pods.h"

/* Single quotes stand for double ones. `expected` is NULL if the pod is skipped. */
static void expect_pod(const struct dc_kube_reader *reader, const char *given,
                       const char *expected)
{
    dc_autofree char *text = strdup(given), *kept = NULL;
    dc_autojson json_t *pod = NULL;
    struct dc_err err = {0};

    for (char *at = text; (at = strchr(at, '\''));)
        *at = '"';
    assert_int_equal(
        reader->read(reader->arg, (struct dc_json_span){text, strlen(text)}, &pod, &err), 0);
    assert_int_equal(pod != NULL, expected != NULL);
    if (!pod)
        return;
    kept = json_dumps(pod, JSON_COMPACT);
    for (char *at = kept; (at = strchr(at, '"'));)
        *at = '\'';
    assert_string_equal(kept, expected);
}

TEST(containers_keep_their_name_and_resources)
{
    expect_pod(&dc_all_pods,
               "{'metadata':{'name':'p','managedFields':[{'manager':'m'}]},'spec':{"
               "'initContainers':[{'name':'i'}],'containers':[{'name':'a','args':[']','{'],"
               "'resources':{'requests':{'cpu':'1'}}},{'env':[{'name':'X'}],'name':'b'}],"
               "'ephemeralContainers':[],'nodeName':'n'},'status':{'containers':[1]}}",
               "{'metadata':{'name':'p','managedFields':[]},'spec':{'initContainers':[],"
               "'containers':[{'name':'a','resources':{'requests':{'cpu':'1'}}},{'name':'b'}],"
               "'ephemeralContainers':[],'nodeName':'n'},'status':{'containers':[1]}}");
    expect_pod(&dc_all_pods, "{'spec':{'containers':null}}", "{'spec':{'containers':null}}");
    expect_pod(&dc_all_pods, "{'metadata':{}}", "{'metadata':{}}");
}

TEST(pods_without_a_pvc_are_skipped)
{
    static const char claim[] =
        "{'spec':{'volumes':[{'emptyDir':{}},{'persistentVolumeClaim':{}}]}}";
    static const char ephemeral[] = "{'spec':{'volumes':[{'ephemeral':{}}]}}";

    expect_pod(&dc_pods_with_claims, "{'spec':{'volumes':[{'configMap':{}}]}}", NULL);
    expect_pod(&dc_pods_with_claims, "{'spec':{}}", NULL);
    expect_pod(&dc_pods_with_claims, claim, claim);
    expect_pod(&dc_pods_with_claims, ephemeral, ephemeral);
}

#define READER(name, label, spec)                                                      \
    "{'metadata':{'name':'" name "','labels':{'app.kubernetes.io/name':'" label "'}}," \
    "'spec':{" spec "}}"
#define CLAIM(read_only)                                                                    \
    "'volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'c','readOnly':" read_only \
    "}}]"

#define READ_ONLY ",'readOnlyClaims':['c']"

TEST(a_pod_lists_the_pvcs_that_no_container_can_write_to)
{
#define MOUNT(read_only) "[{'name':'a','volumeMounts':[{'name':'v','readOnly':" read_only "}]}]"
#define WITH(more)       "{'spec':{" CLAIM("false") more "}}"
    expect_pod(&dc_all_pods, WITH(",'containers':" MOUNT("true")),
               WITH(",'containers':[{'name':'a'}]" READ_ONLY));
    expect_pod(&dc_all_pods,
               WITH(",'containers':" MOUNT("true") ",'ephemeralContainers':" MOUNT("false")),
               WITH(",'containers':[{'name':'a'}],'ephemeralContainers':[]"));
}

TEST(only_a_pod_that_cannot_write_is_a_reader)
{
    static const char *const others[] = {
        READER("decant-reader-1", "decant-reader", CLAIM("false")),
        READER("decant-reader-1", "web", CLAIM("true") READ_ONLY),
        READER("web", "decant-reader", CLAIM("true") READ_ONLY)};

    expect_pod(
        &dc_pods_with_claims, READER("decant-reader-1", "decant-reader", CLAIM("true")),
        READER("decant-reader-1", "decant-reader", CLAIM("true") ",'isReader':true" READ_ONLY));
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        expect_pod(&dc_pods_with_claims, others[i], others[i]);
}

TEST(a_partial_list_is_no_list)
{
    dc_autojson json_t *body = json_pack("{s[] s{}}", "items", "metadata");

    assert_non_null(
        dc_get_listed_pods(&(struct dc_answer){.answer = DC_KUBE_DONE, .body = body}));
    assert_null(
        dc_get_listed_pods(&(struct dc_answer){.answer = DC_KUBE_UNKNOWN, .body = body}));
    assert_true(
        dc_json_put(json_object_get(body, "metadata"), "continue", json_string("next")));
    assert_null(dc_get_listed_pods(&(struct dc_answer){.answer = DC_KUBE_DONE, .body = body}));
}
