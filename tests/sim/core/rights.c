// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/rights.c - authorization, by the roles and bindings in the store. Based on
 * plugin/pkg/auth/authorizer/rbac in Kubernetes.
 */
#include <string.h>

#include "sim/core/core.h"

#define ACCOUNT "system:serviceaccount:"

struct question {
    const char *user;
    const json_t *groups;
    const char *verb, *group, *ns, *name;
    const char *resource; /* Includes "/subresource". */
};

const char *sim_verb_name(enum dc_kube_verb verb)
{
    static const char *const names[] = {
        [DC_KUBE_GET] = "get",          [DC_KUBE_LIST] = "list",
        [DC_KUBE_CREATE] = "create",    [DC_KUBE_REPLACE] = "update",
        [DC_KUBE_JSON_PATCH] = "patch", [DC_KUBE_MERGE_PATCH] = "patch",
        [DC_KUBE_APPLY] = "patch",      [DC_KUBE_DELETE] = "delete"};

    return names[verb];
}

bool sim_rule_covers(const json_t *rule, const char *key, const char *value)
{
    const json_t *list = json_object_get(rule, key);

    return sim_contains(list, value) || sim_contains(list, "*");
}

static bool role_allows(const json_t *role, const struct question *q)
{
    json_t *rule;
    size_t i;

    json_array_foreach (json_object_get(role, "rules"), i, rule) {
        const json_t *names = json_object_get(rule, "resourceNames");

        if (sim_rule_covers(rule, "resources", q->resource) &&
            sim_rule_covers(rule, "verbs", q->verb) &&
            sim_rule_covers(rule, "apiGroups", q->group) &&
            (!names || sim_contains(names, q->name)))
            return true;
    }
    return false;
}

static bool is_subject(const json_t *subject, const json_t *binding, const struct question *q)
{
    const char *name = dc_json_text_or_empty(subject, "name");
    const char *ns = dc_json_str(subject, "namespace");
    char account[512];

    if (dc_json_text_is(subject, "kind", "Group"))
        return sim_contains(q->groups, name);
    if (dc_json_text_is(subject, "kind", "User"))
        return strcmp(name, q->user) == 0;
    (void)snprintf(account, sizeof account, ACCOUNT "%s:%s",
                   ns ? ns : dc_json_text_or_empty(binding, "metadata.namespace"), name);
    return strcmp(account, q->user) == 0;
}

static bool binding_allows(const json_t *binding, const struct question *q)
{
    const char *role = dc_json_str(binding, "roleRef.name");
    json_t *subject;
    size_t i;

    json_array_foreach (json_object_get(binding, "subjects"), i, subject)
        if (is_subject(subject, binding, q))
            return role_allows(dc_json_text_is(binding, "roleRef.kind", "Role")
                                   ? sim_get(SIM_ROLE, q->ns, role)
                                   : sim_get(SIM_CLUSTERROLE, NULL, role),
                               q);
    return false;
}

static bool is_allowed(const struct question *q)
{
    sim_each (binding, SIM_CLUSTERROLEBINDING, NULL)
        if (binding_allows(binding, q))
            return true;
    sim_each (binding, SIM_ROLEBINDING, q->ns ? q->ns : "")
        if (binding_allows(binding, q))
            return true;
    return sim_contains(q->groups, "system:masters");
}

const char *sim_name_resource(const char *plural, const char *subresource)
{
    return subresource && subresource[0] ? sim_text("%s/%s", plural, subresource) : plural;
}

bool sim_may(const struct sim_request *request, const char *verb)
{
    const struct sim_kind *kind = sim_kind_info(request->kind);
    const char *fields = request->field_selector ? request->field_selector : "";
    const char *named = strstr(fields, "metadata.name=");
    dc_autojson json_t *groups = json_pack("[s]", "system:authenticated");
    struct question q = {request->user,
                         groups,
                         verb,
                         kind->group,
                         request->ns,
                         request->name,
                         sim_name_resource(kind->plural, request->subresource)};

    if (named) { /* A LIST for one name is authorized for that name. */
        named += strlen("metadata.name=");
        q.name = sim_text("%.*s", (int)strcspn(named, ","), named);
    }
    return !request->user || is_allowed(&q);
}

struct sim_reply sim_review_access(const json_t *review)
{
    const json_t *asked = dc_json_at(review, "spec.resourceAttributes");
    const struct question q = {
        .user = dc_json_text_or_empty(review, "spec.user"),
        .groups = dc_json_at(review, "spec.groups"),
        .verb = dc_json_str(asked, "verb"),
        .group = dc_json_text_or_empty(asked, "group"),
        .ns = dc_json_str(asked, "namespace"),
        .name = dc_json_str(asked, "name"),
        .resource = sim_name_resource(dc_json_text_or_empty(asked, "resource"),
                                      dc_json_str(asked, "subresource")),
    };
    json_t *answer = sim_keep(json_deep_copy(review));

    sim_put(answer, "status.allowed", json_boolean(is_allowed(&q)));
    return (struct sim_reply){.status = 201, .body = answer};
}
