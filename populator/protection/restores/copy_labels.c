// SPDX-License-Identifier: Apache-2.0
/* restores/copy_labels.c - relabels the copy of a workload, and checks its isolation. */
#include "restores/copy_labels.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/num.h"
#include "base/text/text_list.h"
#include "shared/volumes/node_selection.h"

#define LABEL_VALUE_MAX 63

struct relabelling {
    const char *name;       /* The copy's name. */
    const json_t *original; /* The original's pod template. */
    json_t *values;         /* The new value of each label that changes. */
};

static json_t *get_original_value(const struct relabelling *l, const char *key)
{
    return json_object_get(dc_json_at(l->original, "metadata.labels"), key);
}

/* --- Choosing the labels --- */

/* The copy's name alone could be the label of another application. */
static json_t *make_value(const char *old, const char *name)
{
    json_t *value = json_sprintf("%s%s%s", old, old[0] ? "-" : "", name);

    if (json_string_length(value) <= LABEL_VALUE_MAX)
        return value;
    dc_autojson json_t *whole = value;

    return json_sprintf("%.46s-%016" PRIx64, json_string_value(whole),
                        dc_hash_text(json_string_value(whole)));
}

static bool change_label(const struct relabelling *l, const char *key)
{
    const char *old = json_string_value(get_original_value(l, key));

    return !old || dc_json_put(l->values, key, make_value(old, l->name));
}

static bool change_labels(const struct relabelling *l, json_t *labels)
{
    const char *key;
    json_t *value;

    json_object_foreach (labels, key, value)
        if (!change_label(l, key))
            return false;
    return true;
}

static bool change_selected_labels(const struct relabelling *l, const json_t *selector)
{
    const json_t *expression;
    size_t i;

    json_array_foreach (json_object_get(selector, "matchExpressions"), i, expression)
        if (dc_json_text_is(expression, "operator", "In") &&
            !change_label(l, dc_json_text_or_empty(expression, "key")))
            return false;
    return change_labels(l, json_object_get(selector, "matchLabels"));
}

/* A label that the template lacks may be added at run time, such as a database's role. */
static bool may_select_copy(const struct relabelling *l, json_t *selector)
{
    const char *key;
    json_t *value;

    json_object_foreach (selector, key, value)
        if (json_object_get(l->values, key) ||
            (get_original_value(l, key) && !json_equal(get_original_value(l, key), value)))
            return false;
    return true;
}

static bool leave_services(const struct relabelling *l, const json_t *services)
{
    const json_t *service;
    size_t i;

    json_array_foreach (services, i, service) {
        json_t *selector = dc_json_at(service, "spec.selector");

        if (may_select_copy(l, selector) && !change_labels(l, selector))
            return false;
    }
    return true;
}

/* --- Rewriting the copy --- */

static void rewrite_labels(const struct relabelling *l, json_t *labels)
{
    const char *key;
    json_t *value;

    json_object_foreach (l->values, key, value)
        if (json_equal(json_object_get(labels, key), get_original_value(l, key)))
            (void)json_object_set(labels, key, value);
}

static void rewrite_expression(const struct relabelling *l, const json_t *expression)
{
    const char *key = dc_json_text_or_empty(expression, "key");
    json_t *values = json_object_get(expression, "values"), *value;
    json_t *changed = json_object_get(l->values, key);
    size_t i;

    json_array_foreach (values, i, value)
        if (changed && json_equal(value, get_original_value(l, key)))
            (void)json_array_set(values, i, changed);
}

/* A LabelSelector for the original's pods becomes one for the copy's. Any other one stays. */
static void rewrite_selector(const struct relabelling *l, const json_t *selector)
{
    const json_t *expression;
    size_t i;

    if (!dc_selector_matches(selector, l->original))
        return;
    json_array_foreach (json_object_get(selector, "matchExpressions"), i, expression)
        rewrite_expression(l, expression);
    rewrite_labels(l, json_object_get(selector, "matchLabels"));
}

#define REQUIRED  "requiredDuringSchedulingIgnoredDuringExecution"
#define PREFERRED "preferredDuringSchedulingIgnoredDuringExecution"

static void rewrite_scheduling_terms(const struct relabelling *l, const json_t *pod_spec)
{
    static const char *const lists[] = {
        "affinity.podAffinity." REQUIRED, "affinity.podAffinity." PREFERRED,
        "affinity.podAntiAffinity." REQUIRED, "affinity.podAntiAffinity." PREFERRED,
        "topologySpreadConstraints"};
    const json_t *term;
    size_t i;

    for (size_t k = 0; k < DC_LEN(lists); k++)
        json_array_foreach (dc_json_at(pod_spec, lists[k]), i, term) {
            rewrite_selector(l, json_object_get(term, "labelSelector"));
            rewrite_selector(l, dc_json_at(term, "podAffinityTerm.labelSelector"));
        }
}

static void rewrite_items(const struct relabelling *l, const json_t *items, const char *path)
{
    const json_t *item;
    size_t i;

    json_array_foreach (items, i, item)
        rewrite_labels(l, dc_json_at(item, path));
}

static void rewrite_copy(const struct relabelling *l, const json_t *status)
{
    const json_t *workload = json_object_get(status, "workload");

    rewrite_labels(l, dc_json_at(workload, "metadata.labels"));
    rewrite_labels(l, dc_json_at(workload, "spec.template.metadata.labels"));
    rewrite_selector(l, dc_json_at(workload, "spec.selector"));
    rewrite_scheduling_terms(l, dc_json_at(workload, "spec.template.spec"));
    rewrite_items(l, dc_json_at(workload, "spec.volumeClaimTemplates"), "metadata.labels");
    rewrite_items(l, json_object_get(status, "volumes"), "claim.metadata.labels");
}

/* --- NetworkPolicies --- */

/* Returns a policy that isolates the pods for "Ingress" or "Egress", or NULL. */
static const json_t *find_isolating_policy(const json_t *policies, const json_t *template,
                                           const char *direction)
{
    const json_t *policy;
    size_t i;

    json_array_foreach (policies, i, policy)
        if (dc_json_strings_contain(dc_json_at(policy, "spec.policyTypes"), direction) &&
            dc_selector_matches(dc_json_at(policy, "spec.podSelector"), template))
            return policy;
    return NULL;
}

static bool refuse_exposed_copy(const struct relabelling *l, const json_t *policy,
                                const char *direction, struct dc_ws_refusal *r)
{
    const char *key;
    json_t *value;

    (void)dc_ws_refuse(r, "CopyNotIsolated",
                       "NetworkPolicy %.100s isolates the original, but would not select the "
                       "copy. First create an %s policy for pods with the labels",
                       dc_name(policy), direction);
    json_object_foreach (l->values, key, value) {
        const size_t len = strlen(r->message);

        (void)snprintf(r->message + len, sizeof r->message - len, " %s=%s", key,
                       json_string_value(value));
    }
    return false;
}

static bool check_isolation(const struct relabelling *l, const json_t *copy,
                            const json_t *policies, struct dc_ws_refusal *r)
{
    static const char *const directions[] = {"Ingress", "Egress"};

    for (size_t i = 0; i < DC_LEN(directions); i++) {
        const json_t *policy = find_isolating_policy(policies, l->original, directions[i]);

        if (policy && !find_isolating_policy(policies, copy, directions[i]))
            return refuse_exposed_copy(l, policy, directions[i], r);
    }
    return true;
}

bool dc_wr_relabel_copy(json_t *status, const struct dc_wr_findings *f, struct dc_ws_refusal *r)
{
    const json_t *copy = json_object_get(status, "workload");
    dc_autojson json_t *values = json_object();
    const struct relabelling l = {
        dc_name(copy), dc_json_at(f->snapshot, "status.workload.spec.template"), values};

    if (f->lacks_network_objects)
        return dc_ws_refuse(r, "CopyNotIsolated",
                            "Decant cannot list all Services and NetworkPolicies of the "
                            "namespace, so the copy might receive the original's traffic; ask "
                            "an administrator to apply Decant's manifests again");
    if (!change_selected_labels(&l, dc_json_at(copy, "spec.selector")) ||
        !leave_services(&l, f->services))
        return false;
    rewrite_copy(&l, status);
    return check_isolation(&l, dc_json_at(copy, "spec.template"), f->network_policies, r);
}
