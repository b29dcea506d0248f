// SPDX-License-Identifier: Apache-2.0
/*
 * sim/core/admission.c - applies the ValidatingAdmissionPolicies of deploy/. Based on
 * pkg/admission/plugin/policy/{matching,validating} in k8s.io/apiserver.
 */
#include "sim/core/core.h"

static json_t *policies; /* Includes their bindings, which only select parameters. */
static json_t *removed;  /* Its keys are the names of the policies that this run lacks. */

void sim_add_policy(const json_t *object)
{
    if (!policies)
        policies = json_array();
    json_array_append(policies, (json_t *)object);
}

void sim_admission_begin(void)
{
    removed = sim_keep(json_object());
}

void sim_install_policy(const char *name, bool installed)
{
    sim_require(dc_json_find(policies, "metadata.name", name), "there is no policy %s", name);
    if (installed)
        json_object_del(removed, name);
    else
        json_object_set(removed, name, json_true());
}

/* --- Matching --- */

struct attempt {
    const struct sim_request *request;
    const char *operation, *resource;
    const json_t *object, *old, *ns;
};

static bool is_matched_by(const json_t *rules, const struct attempt *a)
{
    const struct sim_kind *kind = sim_kind_info(a->request->kind);
    json_t *rule;
    size_t i;

    json_array_foreach (rules, i, rule)
        if (sim_rule_covers(rule, "operations", a->operation) &&
            sim_rule_covers(rule, "resources", a->resource) &&
            sim_rule_covers(rule, "apiGroups", kind->group) &&
            !dc_json_text_is(rule, "scope", kind->namespaced ? "Cluster" : "Namespaced"))
            return true;
    return false;
}

static bool is_in_force(const json_t *policy, const struct attempt *a)
{
    const json_t *match = dc_json_at(policy, "spec.matchConstraints");
    const json_t *selector = json_object_get(match, "objectSelector");

    if (!is_matched_by(json_object_get(match, "resourceRules"), a) ||
        is_matched_by(json_object_get(match, "excludeResourceRules"), a) ||
        (a->ns && !sim_matches(json_object_get(match, "namespaceSelector"), a->ns)) ||
        !((a->object && sim_matches(selector, a->object)) ||
          (a->old && sim_matches(selector, a->old))))
        return false;
    const json_t *binding = dc_json_find(policies, "spec.policyName", sim_name(policy));

    return sim_contains(dc_json_at(binding, "spec.validationActions"), "Deny") &&
           !json_object_get(removed, sim_name(policy));
}

/* --- Evaluating --- */

/* The message of the validation that fails is added to the variables. */
static bool is_refused(const json_t *policy, json_t *variables)
{
    bool strict = !dc_json_text_is(policy, "spec.failurePolicy", "Ignore");
    json_t *item, *own = json_object();
    size_t i;

    json_object_set_new(variables, "variables", own);
    json_array_foreach (dc_json_at(policy, "spec.matchConditions"), i, item) {
        const json_t *value = sim_evaluate(dc_json_str(item, "expression"), variables);

        if (!json_is_true(value))
            return !value && strict;
    }
    json_array_foreach (dc_json_at(policy, "spec.variables"), i, item)
        json_object_set(own, dc_json_str(item, "name"),
                        sim_evaluate(dc_json_str(item, "expression"), variables));
    json_array_foreach (dc_json_at(policy, "spec.validations"), i, item) {
        const json_t *value = sim_evaluate(dc_json_str(item, "expression"), variables);

        if (value ? !json_is_true(value) : strict) {
            json_object_set_new(variables, "message",
                                value ? json_incref(json_object_get(item, "message"))
                                      : json_sprintf("this expression resulted in an error: %s",
                                                     dc_json_str(item, "expression")));
            return true;
        }
    }
    return false;
}

static bool is_refused_for_any_params(const json_t *policy, const char *ns, json_t *variables)
{
    if (!dc_json_at(policy, "spec.paramKind"))
        return is_refused(policy, variables);
    const json_t *binding = dc_json_find(policies, "spec.policyName", sim_name(policy));
    const json_t *selector = dc_json_at(binding, "spec.paramRef.selector");
    const int kind = sim_kind(dc_json_at(policy, "spec.paramKind"));

    /* Bindings are not stored in the server. */
    if (kind == DC_KUBE_ADMISSIONBINDING) {
        json_object_set(variables, "params", (json_t *)binding);
        sim_require(dc_json_text_is(binding, "spec.paramRef.name", sim_name(binding)),
                    "only a policy's own binding is simulated as its parameter");
        return is_refused(policy, variables);
    }
    sim_each (params, kind, sim_kind_info(kind)->namespaced ? ns : NULL) {
        if (selector && !sim_matches(selector, params))
            continue;
        json_object_set(variables, "params", (json_t *)params);
        if (is_refused(policy, variables))
            return true;
    }
    return false;
}

static json_t *build_variables(const struct attempt *a)
{
    const struct sim_request *r = a->request;
    const struct sim_kind *kind = sim_kind_info(r->kind);
    json_t *request = json_pack(
        "{ss ss ss sb sO* s{ss} s{ss ss}}", "operation", a->operation, "namespace",
        r->ns ? r->ns : "", "name",
        dc_json_text_or_empty(a->object ? a->object : a->old, "metadata.name"), "dryRun",
        r->dry_run, "options", a->object ? NULL : r->body, "userInfo", "username", r->user,
        "resource", "group", kind->group, "resource", kind->plural);

    return json_pack("{sO? sO? sO? so s{ss s[s]}}", "object", a->object, "oldObject", a->old,
                     "namespaceObject", a->ns, "request", request, "authorizer", "user",
                     r->user, "groups", "system:authenticated");
}

const json_t *sim_admit(const struct sim_request *r, const json_t *object, const json_t *old)
{
    json_t *policy;
    size_t i;

    if (!r->user)
        return NULL;
    const struct attempt a = {
        .request = r,
        .operation = !object ? "DELETE"
                     : old   ? "UPDATE"
                             : "CREATE",
        .resource = sim_name_resource(sim_kind_info(r->kind)->plural, r->subresource),
        .object = object,
        .old = old,
        .ns = sim_get(DC_KUBE_NAMESPACE, NULL, r->ns),
    };

    json_array_foreach (policies, i, policy) {
        if (!is_in_force(policy, &a))
            continue;
        dc_autojson json_t *variables = build_variables(&a);

        if (is_refused_for_any_params(policy, r->ns, variables))
            return sim_keep(json_pack("{sO sO*}", "policy", policy, "message",
                                      json_object_get(variables, "message")));
    }
    return NULL;
}
