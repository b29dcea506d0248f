// SPDX-License-Identifier: Apache-2.0
/*
 * observe/clone_grants.c - finds the ReferenceGrant or the DataVolume that permits a Clone, and
 * checks the admission policy.
 */
#include "observe/clone_grants.h"

#include <stdlib.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "runtime/names.h"
#include "runtime/storage/grants.h"
#include "shared/volumes/clone_origin.h"

/* --- ReferenceGrants --- */

/* Returns the oldest ReferenceGrant that permits the clone, or NULL. */
static const json_t *find_grant(struct dc_view *view, const struct dc_clone_access *wish)
{
    const json_t *grants = dc_view_in_namespace(view, DC_KUBE_REFERENCEGRANT, wish->origin_ns);
    const json_t *grant, *oldest = NULL;
    size_t i;

    json_array_foreach (grants, i, grant) {
        if (!dc_grant_allows_clone(grant, wish->ns, wish->kind, wish->origin))
            continue;
        if (!oldest || dc_json_compare_creation(grant, oldest) < 0)
            oldest = grant;
    }
    return oldest;
}

/*
 * How long a new policy may take to be enforced. API servers reload policies every second
 * (policyRefreshInterval in apiserver/pkg/admission/plugin/policy/generic); the rest allows for
 * watch delays and clock skew.
 */
#define POLICY_DELAY_MS 10000

/*
 * The SHA-256 of each policy spec that we have shipped, oldest first, as JSON with sorted keys
 * and without defaults. test_claims_grants compares them with the manifests. All require the
 * same permissions; a policy that requires others needs a new name. Upgrades modify the policy
 * in place, so the Nth spec may have generation N.
 */
static const char *const shipped_policies[] = {
    "c540cd85193c722bd403c0ef9d8782580adc38b79e1a2072721344a2a9b892cb", /* Version 0.1.0 */
    "700b30ae22d8f8c0189d7e9ca6629cc3f95f972e313b401d4e2cb4c4d3a6964d", /* Version 0.2.0 */
    "1fbecb03731addc08978b75b37f777f8316b7a49375024b624a118d3c0226e7d",
};

/* --- The policy --- */

static void remove_default_value(json_t *object, const char *key, const char *value)
{
    const json_t *has = json_object_get(object, key);

    if (value ? dc_json_text_is(object, key, value)
              : json_is_object(has) && json_object_size(has) == 0)
        (void)json_object_del(object, key);
}

/*
 * Removes the defaults that the API server adds
 * (pkg/apis/admissionregistration/v1/defaults.go).
 */
static void remove_default_values(json_t *spec)
{
    json_t *constraints = json_object_get(spec, "matchConstraints"), *rule;
    size_t i;

    remove_default_value(constraints, "matchPolicy", "Equivalent");
    remove_default_value(constraints, "namespaceSelector", NULL);
    remove_default_value(constraints, "objectSelector", NULL);
    json_array_foreach (json_object_get(constraints, "resourceRules"), i, rule)
        remove_default_value(rule, "scope", "*");
}

static bool is_unmodified(const json_t *object)
{
    return dc_json_int(object, "metadata.generation") == 1 && !dc_json_is_deleting(object);
}

bool dc_clone_policy_is_ours(const json_t *policy)
{
    dc_autojson json_t *spec = json_deep_copy(json_object_get(policy, "spec"));
    const int64_t generation = dc_json_int(policy, "metadata.generation");
    char hash[DC_SHA256_HEX];
    struct dc_err ignored = {0};

    if (!spec || generation < 1 || dc_json_is_deleting(policy))
        return false;
    remove_default_values(spec);
    dc_autofree char *text = json_dumps(spec, JSON_SORT_KEYS | JSON_COMPACT);
    if (!text || dc_sha256_hex(text, strlen(text), hash, &ignored) != 0)
        return false;
    for (size_t i = 0; i < DC_LEN(shipped_policies); i++)
        if (strcmp(hash, shipped_policies[i]) == 0)
            return (uint64_t)generation <= i + 1;
    return false;
}

/*
 * Require an exact match, because any other field could exempt a namespace or a kind of
 * request.
 */
bool dc_clone_binding_is_ours(const json_t *binding)
{
    dc_autojson json_t *ours =
        json_pack("{ss s[s]}", "policyName", DC_CLONE_POLICY_NAME, "validationActions", "Deny");

    return is_unmodified(binding) && json_equal(json_object_get(binding, "spec"), ours);
}

/* --- The DataVolume --- */

/*
 * Whether the admission policy, if it was active, has checked this DataVolume's current spec.
 */
static bool was_checked_by_policy(const json_t *dv)
{
    return is_unmodified(dv) && !dc_json_annotation(dv, DC_ANNOTATION_CDI_PRE_POPULATED);
}

/*
 * Whether the DataVolume references the Clone's source. With sourceRef only the namespace is
 * compared, because the policy then requires access to the DataSource's whole namespace.
 */
static bool references_origin(const json_t *dv, const struct dc_clone_access *wish)
{
    const json_t *source = dc_json_at(dv, "spec.source");
    const json_t *reference = dc_json_at(dv, "spec.sourceRef");
    const json_t *named =
        json_object_get(source, wish->kind == DC_KUBE_SNAPSHOT ? "snapshot" : "pvc");

    if (wish->kind == DC_KUBE_DATASOURCE)
        return false;
    if (reference)
        return !source && dc_json_text_is(reference, "namespace", wish->origin_ns);
    return json_object_size(source) == 1 &&
           dc_json_text_is(named, "namespace", wish->origin_ns) &&
           dc_json_text_is(named, "name", wish->origin);
}

static const json_t *find_datavolume(struct dc_view *view, const struct dc_clone_access *wish)
{
    const size_t prefix = strlen(DC_DATAVOLUME_SOURCE_PREFIX);
    const json_t *dv;

    if (strncmp(wish->clone, DC_DATAVOLUME_SOURCE_PREFIX, prefix) != 0)
        return NULL;
    dv = dc_view_by_uid(view, DC_KUBE_DATAVOLUME, wish->clone + prefix);
    return dc_json_text_is(dv, "metadata.namespace", wish->ns) && was_checked_by_policy(dv) &&
                   references_origin(dv, wish)
               ? dv
               : NULL;
}

static bool is_policy_older_than(const json_t *policy, const json_t *other)
{
    static const char made[] = "metadata.creationTimestamp";
    int64_t since, created;

    return dc_clock_parse(dc_json_text_or_empty(policy, made), &since) &&
           dc_clock_parse(dc_json_text_or_empty(other, made), &created) &&
           created - since > POLICY_DELAY_MS;
}

/*
 * Generation 3 results from two upgrades, or from editing a new policy and reverting the edit.
 * Only an upgraded policy is older than the CRD that was released with the third spec, because
 * CRDs are applied before policies.
 */
static bool may_have_reverted_edit(struct dc_view *view, const json_t *policy)
{
    char name[DC_CRD_NAME_SIZE];

    return dc_json_int(policy, "metadata.generation") > 2 &&
           !is_policy_older_than(policy,
                                 dc_view_get(view, DC_KUBE_CRD, NULL,
                                             dc_kube_crd_name(DC_KUBE_IMPORTSOURCE, name)));
}

/*
 * Returns "" if the admission policy has certainly checked the DataVolume, or else advice for
 * the user.
 */
static const char *explain_unchecked_datavolume(struct dc_view *view, const json_t *dv)
{
    const json_t *policy =
        dc_view_get(view, DC_KUBE_ADMISSIONPOLICY, NULL, DC_CLONE_POLICY_NAME);
    const json_t *binding =
        dc_view_get(view, DC_KUBE_ADMISSIONBINDING, NULL, DC_CLONE_POLICY_NAME);

    if (!policy || !binding)
        return "apply deploy/cdi/admission.yaml (Helm: upgrade with cdi.enabled=true), which "
               "checks who may clone, and then create the DataVolume again";
    if (!dc_clone_policy_is_ours(policy) || !dc_clone_binding_is_ours(binding) ||
        may_have_reverted_edit(view, policy))
        return "delete the ValidatingAdmissionPolicy " DC_CLONE_POLICY_NAME
               " and its binding, which have been modified, apply deploy/cdi/admission.yaml "
               "(Helm: upgrade the release), and then create the DataVolume again";
    if (!is_policy_older_than(policy, dv) || !is_policy_older_than(binding, dv))
        return "create the DataVolume again, because it was created before the admission "
               "policy that checks who may clone";
    return "";
}

const json_t *dc_find_clone_permission(struct dc_view *view, const struct dc_clone_access *wish,
                                       const char **ret_advice)
{
    const json_t *grant = find_grant(view, wish);
    const json_t *dv = grant ? NULL : find_datavolume(view, wish);
    const char *lacks = dv ? explain_unchecked_datavolume(view, dv) : "";

    if (ret_advice)
        *ret_advice = lacks;
    return grant ? grant : lacks[0] ? NULL : dv;
}

struct dc_clone_access dc_describe_clone_access(const char *ns, const char *clone,
                                                const json_t *spec)
{
    const struct dc_kube_ref source = dc_read_clone_ref(json_object_get(spec, "source"), ns);

    return (struct dc_clone_access){ns, clone, source.ns, source.name, source.kind};
}

bool dc_may_clone(struct dc_view *view, const json_t *clone)
{
    const struct dc_clone_access wish = dc_describe_clone_access(
        dc_namespace(clone), dc_name(clone), json_object_get(clone, "spec"));

    return strcmp(wish.origin_ns, wish.ns) == 0 || dc_find_clone_permission(view, &wish, NULL);
}
