// SPDX-License-Identifier: Apache-2.0
/* test_restores_copy_labels.c - a copy gets none of the original's traffic, and stays isolated. */
#include "lib/test.h"
#include "restore_scene.h"

#include <string.h>

#define TAKEN    "snapshot.status.workload"
#define POD_SPEC TAKEN ".spec.template.spec."
#define COPY                                                                                   \
    "r.kind=WorkloadRestore "                                                                  \
    "r.spec={'snapshotName':'snapshot','target':{'kind':'StatefulSet','"                       \
    "name':'audit'}} snapshot.kind=WorkloadSnapshot snapshot.status.readyToUse=true "          \
    "snapshot.spec.source={'kind':'StatefulSet','name':'db'} "                                 \
    "snapshot.status.volumes=[{'claimName':'data','claim':{'metadata':{'labels':{'app':'db'}}" \
    ","                                                                                        \
    "'spec':{}}}] " TAKEN ".kind=StatefulSet " TAKEN "#app=db " TAKEN                          \
    ".spec.selector.matchLabels.app=db " TAKEN ".spec.template#app=db " TAKEN                  \
    ".spec.template#tier=data show=workload.spec.template.metadata.labels "
#define SERVICE(selector) "svc.kind=Service svc.spec.selector=" selector " "
#define POLICY_FOR(key, selector, types)                                             \
    key ".kind=NetworkPolicy " key ".spec.podSelector.matchLabels=" selector " " key \
        ".spec.policyTypes=[" types "] "
#define TERM(app)  "{'labelSelector':{'matchLabels':{'app':'" app "'}}}"
#define REQUIRED   "requiredDuringSchedulingIgnoredDuringExecution"
#define PREFERRED  "preferredDuringSchedulingIgnoredDuringExecution"
#define SHOW_SPEC  "show=workload.spec.template.spec "
#define TEN(text)  text text text text text text text text text text
#define RELABELLED "db-audit data"

/* Appends the strings in a JSON value, without its keys. */
static void add_strings(struct scene *s, json_t *value)
{
    const char *key;
    json_t *member;
    size_t i;

    scene_add(s, json_is_string(value), "%s", json_string_value(value));
    json_array_foreach (value, i, member)
        add_strings(s, member);
    json_object_foreach (value, key, member)
        add_strings(s, member);
}

static void describe_copy(struct scene *s)
{
    const struct dc_wr_findings f = {
        .snapshot = scene_get(s, "snapshot"),
        .services = hold_in_view(s, scene_list(s, DC_KUBE_SERVICE)),
        .network_policies = hold_in_view(s, scene_list(s, DC_KUBE_NETWORKPOLICY)),
        .lacks_network_objects = dc_json_bool(s->objects, "denied")};
    struct dc_ws_refusal refusal = {0};
    dc_autojson json_t *status =
        dc_wr_build_initial_status(scene_get(s, "r"), &f, "now", &refusal);
    const char *path = dc_json_str(s->objects, "show");

    scene_add(s, refusal.reason, "%s", refusal.reason);
    assert_non_null(strstr(refusal.message, dc_json_text_or_empty(s->objects, "says")));
    add_strings(s, dc_json_at(status, path));
    add_strings(s, dc_json_at(json_array_get(json_object_get(status, "volumes"), 0), path));
}

static const struct scene_case a_copy_gets_its_own_labels[] = {
    {"the pods", "", RELABELLED},
    {"the selector", "show=workload.spec.selector", "db-audit"},
    {"the workload", "show=workload.metadata.labels", "db-audit"},
    {"the PVCs", "show=claim.metadata.labels", "db-audit"},
    {"future PVCs",
     TAKEN ".spec.volumeClaimTemplates=[{'metadata':{'labels':{'app':'db'}}}] "
           "show=workload.spec.volumeClaimTemplates",
     "db-audit"},
    {"another value of the label stays", TAKEN "#app=shop show=workload.metadata.labels",
     "shop"},
    {"a deleted workload is no copy", "r.spec.target.name=db denied=true", "db data"},
    {"a selector with expressions",
     TAKEN
     ".spec.selector={'matchExpressions':[{'key':'app','operator':'In','values':['x','db']"
     "},{'key':'tier','operator':'NotIn','values':['web']}]} show=workload.spec.selector",
     "app In x db-audit tier NotIn web"},
    {"an empty value", TAKEN ".spec.template#app=''", "audit data"},
    {"a Service selects another label", SERVICE("{'tier':'data'}"), "db-audit data-audit"},
    {"it also selects a label that pods get later", SERVICE("{'tier':'data','role':'main'}"),
     "db-audit data-audit"},
    {"the new selector suffices", SERVICE("{'tier':'data','app':'db'}"), RELABELLED},
    {"a Service of other pods", SERVICE("{'tier':'web'}"), RELABELLED},
    {"a Service without a selector", "svc.kind=Service", RELABELLED},
    {"a VM has no selector", TAKEN ".spec.selector=null " SERVICE("{'app':'db'}"), RELABELLED},
    {"the Services are unknown", "denied=true", "CopyNotIsolated"},
    {"its own anti-affinity",
     SHOW_SPEC POD_SPEC "affinity.podAntiAffinity={'" REQUIRED "':[" TERM("db") "," TERM(
         "web") "],'" PREFERRED "':[{'podAffinityTerm':" TERM("db") "}]}",
     "db-audit web db-audit"},
    {"its own affinity",
     SHOW_SPEC POD_SPEC "affinity.podAffinity={'" REQUIRED "':[" TERM(
         "db") "],'" PREFERRED "':[{'podAffinityTerm':" TERM("db") "}]}",
     "db-audit db-audit"},
    {"a term for other pods with the same label",
     SHOW_SPEC POD_SPEC "topologySpreadConstraints=[" TERM(
         "db") ",{'labelSelector':{'matchLabels':{'app':'db','tier':'proxy'}}}]",
     "db-audit db proxy"},
};

SCENE_TEST(a_copy_gets_its_own_labels, COPY, describe_copy);

#define ISOLATED POLICY_FOR("a", "{'app':'db'}", "'Ingress','Egress'")

static const struct scene_case a_copy_is_isolated_like_the_original[] = {
    {"a policy selects only the original", ISOLATED "says='labels app=db-audit'",
     "CopyNotIsolated"},
    {"a policy selects all pods", ISOLATED POLICY_FOR("b", "{}", "'Ingress','Egress'"),
     RELABELLED},
    {"that covers only ingress", ISOLATED POLICY_FOR("b", "{}", "'Ingress'") "says=Egress",
     "CopyNotIsolated"},
    {"that covers only egress", ISOLATED POLICY_FOR("b", "{}", "'Egress'") "says=Ingress",
     "CopyNotIsolated"},
    {"the user has created one for the copy",
     ISOLATED POLICY_FOR("b", "{'app':'db-audit'}", "'Ingress','Egress'"), RELABELLED},
    {"the policy selects a label that stays", POLICY_FOR("a", "{'tier':'data'}", "'Ingress'"),
     RELABELLED},
    {"a Service selects that label",
     POLICY_FOR("a", "{'tier':'data'}", "'Ingress'") SERVICE("{'tier':'data'}"),
     "CopyNotIsolated"},
    {"a policy for other pods", POLICY_FOR("a", "{'app':'web'}", "'Ingress'"), RELABELLED},
};

SCENE_TEST(a_copy_is_isolated_like_the_original, COPY, describe_copy);

static void measure_label(struct scene *s)
{
    describe_copy(s);
    const size_t len = s->result.len;

    dc_buf_free(&s->result);
    s->result = DC_BUF(100);
    scene_add(s, true, "%zu", len);
}

static const struct scene_case a_label_stays_valid[] = {
    {"the longest value", "r.spec.target.name=" TEN("abcdef"), "63"},
    {"a longer one", "r.spec.target.name=" TEN("abcdefg"), "63"},
};

SCENE_TEST(a_label_stays_valid, COPY "show=workload.spec.selector ", measure_label);
