// SPDX-License-Identifier: Apache-2.0
/*
 * unit/claims/test_claims_grants.c - a DataVolume in the namespace `team` clones `golden` from
 * `images` without a ReferenceGrant. That is allowed only if the API server has certainly
 * checked the user's permission.
 */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "kube/yaml_parse.h"
#include "lib/test.h"
#include "lib/tool.h"
#include "lib/view_fixture.h"
#include "observe/clone_grants.h"

enum object { DATAVOLUME, POLICY, BINDING, OBJECTS };

/* Parses JSON with single quotes. */
static json_t *parse(const char *text)
{
    char *copy = strdup(text);
    json_t *j;

    for (char *c = copy; *c; c++)
        if (*c == '\'')
            *c = '"';
    j = json_loads(copy, JSON_DECODE_ANY, NULL);
    if (!j)
        fail_msg("not JSON: %s", copy);
    free(copy);
    return j;
}

/* Returns a document of the shipped manifest, counted from 0, as the API server stores it. */
static json_t *read_installed(unsigned document)
{
    size_t len;
    char *text = t_read_file(ADMISSION_YAML, &len), *at = text, *end;
    dc_autojson json_t *metadata = parse("{'generation':1,'resourceVersion':'1','uid':'p',"
                                         "'creationTimestamp':'2026-01-01T00:00:00Z'}");
    struct dc_err err = {0};
    json_t *j;

    for (; document > 0; document--)
        at = strstr(at, "\n---\n") + 5;
    end = strstr(at, "\n---\n");
    if (dc_yaml_parse(at, (size_t)(end - at), &j, &err) != 0)
        fail_msg("%s", err.msg);
    assert_int_equal(json_object_update(json_object_get(j, "metadata"), metadata), 0);
    free(text);
    return j;
}

static json_t *add_defaults(json_t *policy)
{
    dc_autojson json_t *defaults =
        parse("{'matchPolicy':'Equivalent','namespaceSelector':{},'objectSelector':{}}");
    json_t *constraints = dc_json_at(policy, "spec.matchConstraints");

    assert_int_equal(json_object_update(constraints, defaults), 0);
    assert_int_equal(
        json_object_set_new(json_array_get(json_object_get(constraints, "resourceRules"), 0),
                            "scope", json_string("*")),
        0);
    return policy;
}

#define OF(member) "{'" member "':{'namespace':'images','name':'golden'}}"
static const char datavolume[] =
    "{'metadata':{'namespace':'team','name':'disk','uid':'d-1','resourceVersion':'1',"
    "'generation':1,'creationTimestamp':'2026-01-01T00:01:00Z','labels':{'a':'b'}},"
    "'spec':{'storage':{},'source':" OF("pvc") "},'status':{'phase':'Pending'}}";

/* Changes one field. A NULL value removes it. */
struct change {
    enum object of;
    const char *in, *key, *value;
};

static void make_change(json_t *object, const struct change *c)
{
    json_t *in = c->in[0] ? dc_json_at(object, c->in) : object;

    assert_non_null(in);
    if (c->value)
        assert_int_equal(json_object_set_new(in, c->key, parse(c->value)), 0);
    else
        assert_int_equal(json_object_del(in, c->key), 0);
}

/* Returns what is missing: "" for nothing, or "-" if the Clone is not the DataVolume's. */
static const char *ask(const struct change *changes, size_t n,
                       const struct dc_clone_access *wish)
{
    static const enum dc_kube_kind kinds[] = {DC_KUBE_DATAVOLUME, DC_KUBE_ADMISSIONPOLICY,
                                              DC_KUBE_ADMISSIONBINDING};
    json_t *object[] = {parse(datavolume), add_defaults(read_installed(0)), read_installed(1)};
    struct dc_view *view = view_begin();
    const char *lacks = NULL;

    for (size_t i = 0; i < n && changes[i].in; i++)
        make_change(object[changes[i].of], &changes[i]);
    for (size_t i = 0; i < OBJECTS; i++) {
        if (dc_json_at(object[i], "metadata.uid"))
            view_put(view, kinds[i], json_incref(object[i]));
        json_decref(object[i]);
    }
    view_put_text(view, DC_KUBE_CRD,
                  "{'metadata':{'name':'volumeimportsources.cdi.kubevirt.io','"
                  "creationTimestamp':'2026-01-01T00:00:00Z'}}");
    bool permitted = dc_find_clone_permission(view, wish, &lacks) != NULL;

    view_end(view);
    if (permitted)
        assert_string_equal(lacks, "");
    return !permitted && !lacks[0] ? "-" : lacks;
}

#define INSTALL "apply deploy/cdi/admission.yaml"
#define RENEW   "delete the ValidatingAdmissionPolicy"
#define AGAIN   "create the DataVolume again"
#define NOTE    "'cdi.kubevirt.io/storage.prePopulated'"

TEST(a_tampered_datavolume_or_policy_permits_no_clone)
{
    static const struct {
        const char *what, *lacks;
        struct change changes[2];
    } rows[] = {
        {"as it should be", "", {{DATAVOLUME, NULL, NULL, NULL}}},
        /* --- The DataVolume --- */
        {"a snapshot, not the claim", "-", {{DATAVOLUME, "spec", "source", OF("snapshot")}}},
        {"another claim", "-", {{DATAVOLUME, "spec.source.pvc", "name", "'mine'"}}},
        {"another namespace", "-", {{DATAVOLUME, "spec.source.pvc", "namespace", "'team'"}}},
        {"its own namespace", "-", {{DATAVOLUME, "spec.source.pvc", "namespace", NULL}}},
        {"no clone", "-", {{DATAVOLUME, "spec", "source", "{'blank':{}}"}}},
        {"two sources, of which one was judged",
         "-",
         {{DATAVOLUME, "spec.source", "snapshot", "{'namespace':'team','name':'mine'}"}}},
        {"a DataSource there",
         "",
         {{DATAVOLUME, "spec", "source", NULL},
          {DATAVOLUME, "spec", "sourceRef", "{'namespace':'images','name':'os'}"}}},
        {"a DataSource of its own, which leads there",
         "-",
         {{DATAVOLUME, "spec", "source", NULL},
          {DATAVOLUME, "spec", "sourceRef", "{'name':'os'}"}}},
        {"a DataSource beside a source",
         "-",
         {{DATAVOLUME, "spec", "sourceRef", "{'namespace':'images','name':'os'}"}}},
        {"not judged, as it reads no source",
         "-",
         {{DATAVOLUME, "metadata", "annotations", "{" NOTE ":'disk'}"}}},
        {"changed since", "-", {{DATAVOLUME, "metadata", "generation", "2"}}},
        {"going",
         "-",
         {{DATAVOLUME, "metadata", "deletionTimestamp", "'2026-01-01T00:02:00Z'"}}},
        {"somebody else's", "-", {{DATAVOLUME, "metadata", "namespace", "'other'"}}},
        {"gone", "-", {{DATAVOLUME, "metadata", "uid", "'d-2'"}}},
        {"older than the policy",
         AGAIN,
         {{DATAVOLUME, "metadata", "creationTimestamp", "'2025-12-31T23:59:59Z'"}}},
        {"before API servers have seen the policy",
         AGAIN,
         {{DATAVOLUME, "metadata", "creationTimestamp", "'2026-01-01T00:00:10Z'"}}},
        {"after they have",
         "",
         {{DATAVOLUME, "metadata", "creationTimestamp", "'2026-01-01T00:00:11Z'"}}},
        {"the policy was deleted and created again",
         AGAIN,
         {{POLICY, "metadata", "creationTimestamp", "'2026-01-01T00:02:00Z'"}}},
        {"the binding was",
         AGAIN,
         {{BINDING, "metadata", "creationTimestamp", "'2026-01-01T00:02:00Z'"}}},
        {"nobody knows since when", AGAIN, {{POLICY, "metadata", "creationTimestamp", NULL}}},
        /* --- The policy --- */
        {"no policy", INSTALL, {{POLICY, "metadata", "uid", NULL}}},
        {"no binding", INSTALL, {{BINDING, "metadata", "uid", NULL}}},
        {"the policy was changed, and changed back",
         RENEW,
         {{POLICY, "metadata", "generation", "3"}}},
        {"the binding was", RENEW, {{BINDING, "metadata", "generation", "3"}}},
        {"errors are ignored", RENEW, {{POLICY, "spec", "failurePolicy", "'Ignore'"}}},
        {"somebody is exempt", RENEW, {{POLICY, "spec", "matchConditions", "[{'name':'a'}]"}}},
        {"namespaces are exempt",
         RENEW,
         {{POLICY, "spec.matchConstraints", "namespaceSelector", "{'matchLabels':{'a':'b'}}"}}},
        {"nothing is asked", RENEW, {{POLICY, "spec", "validations", "[]"}}},
        {"it only warns", RENEW, {{BINDING, "spec", "validationActions", "['Warn']"}}},
        {"it is for some namespaces",
         RENEW,
         {{BINDING, "spec", "matchResources", "{'namespaceSelector':{}}"}}},
        {"it is of another policy", RENEW, {{BINDING, "spec", "policyName", "'mild'"}}},
    };
    const struct dc_clone_access wish = {"team", "datavolume-d-1", "images", "golden",
                                         DC_KUBE_PVC};

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const char *lacks = ask(rows[i].changes, DC_LEN(rows[i].changes), &wish);

        if (rows[i].lacks[0] ? !strstr(lacks, rows[i].lacks) : lacks[0] != '\0')
            fail_msg("%s: expected \"%s\", got \"%s\"", rows[i].what, rows[i].lacks, lacks);
    }
}

/* Users can write any Clone, owner reference and source. */
TEST(a_users_own_clone_gets_no_datavolume_permission)
{
    static const struct dc_clone_access rows[] = {
        {"team", "mine", "images", "golden", DC_KUBE_PVC},
        {"team", "datavolume-", "images", "golden", DC_KUBE_PVC},
        {"team", "datavolume-d-2", "images", "golden", DC_KUBE_PVC},
        {"other", "datavolume-d-1", "images", "golden", DC_KUBE_PVC},
        {"team", "datavolume-d-1", "images", "secret", DC_KUBE_PVC},
        {"team", "datavolume-d-1", "images", "golden", DC_KUBE_SNAPSHOT},
        {"team", "datavolume-d-1", "images", "golden", DC_KUBE_DATASOURCE},
        {"team", "datavolume-d-1", "third", "golden", DC_KUBE_PVC},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++)
        if (strcmp(ask(NULL, 0, &rows[i]), "-") != 0)
            fail_msg("row %zu", i);
}

/* An upgrade changes the policy once, and the binding not at all. */
TEST(an_upgraded_admission_policy_is_still_trusted)
{
    const struct dc_clone_access wish = {"team", "datavolume-d-1", "images", "golden",
                                         DC_KUBE_PVC};
    const struct change policy[] = {{POLICY, "metadata", "generation", "2"},
                                    {POLICY, "spec", "failurePolicy", "'Ignore'"}};
    const struct change twice[] = {
        {POLICY, "metadata", "generation", "3"},
        {POLICY, "metadata", "creationTimestamp", "'2025-06-01T00:00:00Z'"}};
    const struct change binding = {BINDING, "metadata", "generation", "2"};

    assert_string_equal(ask(policy, 1, &wish), "");
    assert_string_equal(ask(twice, 2, &wish), "");
    assert_non_null(strstr(ask(policy, 2, &wish), RENEW));
    assert_non_null(strstr(ask(&binding, 1, &wish), RENEW));
}

/* A controller is upgraded before the manifests, or without them. */
TEST(the_admission_policy_of_a_release_is_recognised)
{
    dc_autojson json_t *policy = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_yaml_file(RELEASED_POLICY_YAML, &policy, &err), 0);
    (void)add_defaults(policy);
    make_change(policy, &(struct change){POLICY, "metadata", "generation", "1"});
    assert_true(dc_clone_policy_is_ours(policy));
    make_change(policy, &(struct change){POLICY, "metadata", "generation", "2"});
    assert_false(dc_clone_policy_is_ours(policy));
}
