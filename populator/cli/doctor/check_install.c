// SPDX-License-Identifier: Apache-2.0
/*
 * cli/doctor/check_install.c - checks of what was applied to the cluster: namespaces, RBAC and
 * certificates.
 */
#include "cli/doctor/check.h"

#include <stdio.h>
#include <string.h>

#include "base/crypto/pem.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/base64.h"
#include "base/text/text_list.h"
#include "base/time/clock.h"
#include "cli/common/text_output.h"
#include "kube/yaml_parse.h"
#include "runtime/features.h"

#define APPLY                                                                       \
    "apply your kustomization for this version of Decant, as in: kubectl apply -k " \
    "build/registry"

bool cli_check_response(const struct cli_api_call *q, const char *topic, const char *what,
                        const char *advice, struct cli_findings *f)
{
    if (q->answer == DC_KUBE_DONE)
        return true;
    if (q->answer == DC_KUBE_NOT_FOUND) {
        if (advice)
            cli_add_finding(f, CLI_WRONG, topic, advice, "%s does not exist", what);
    } else if (q->answer == DC_KUBE_DENIED) {
        cli_add_finding(f, CLI_SKIPPED, topic, NULL, "%s: access denied: %s", what, q->err.msg);
    } else {
        cli_add_finding(f, CLI_WRONG, topic, NULL, "%s cannot be checked: %s", what,
                        q->err.msg);
    }
    return false;
}

/* Helm annotates the objects that it creates. */
bool cli_is_installed_by_helm(const struct cli_observation *s)
{
    return dc_json_annotation(s->object[CLI_DEPLOYMENT].body, "meta.helm.sh/release-name");
}

const char *cli_install_advice(const struct cli_observation *s)
{
    return cli_is_installed_by_helm(s)
               ? "helm upgrade, with the chart of this version of Decant"
               : APPLY;
}

static void add_values(const json_t *words, const char *option, json_t *ret)
{
    const size_t len = strlen(option);

    for (size_t i = 0; i < json_array_size(words); i++) {
        const char *word = json_string_value(json_array_get(words, i));

        if (!word || strncmp(word, option, len) != 0)
            continue;
        if (word[len] == '=')
            (void)json_array_append_new(ret, json_string(word + len + 1));
        else if (!word[len])
            (void)json_array_append(ret, json_array_get(words, i + 1));
    }
}

json_t *cli_pod_option_values(const json_t *pod_spec, const char *option)
{
    json_t *values = json_array();
    const json_t *container;
    size_t i;

    json_array_foreach (dc_json_at(pod_spec, "containers"), i, container) {
        add_values(json_object_get(container, "command"), option, values);
        add_values(json_object_get(container, "args"), option, values);
    }
    return values;
}

json_t *cli_option_values(const json_t *deployment, const char *option)
{
    return cli_pod_option_values(dc_json_at(deployment, "spec.template.spec"), option);
}

bool cli_is_feature_disabled(const json_t *deployment, const char *feature)
{
    dc_autojson json_t *disabled = cli_option_values(deployment, "--disable-feature");

    return feature && dc_json_strings_contain(disabled, feature);
}

/* --- Namespaces --- */

static bool check_namespace(const struct cli_observation *s, enum cli_object which,
                            const char *name, struct cli_findings *f)
{
    const struct cli_api_call *q = &s->object[which];
    dc_autofree char *wait =
        dc_xasprintf("wait until it is gone, then %s", cli_install_advice(s));
    char what[300];

    (void)snprintf(what, sizeof what, "namespace %s", name);
    if (!cli_check_response(q, "namespaces", what, cli_install_advice(s), f))
        return false;
    if (dc_json_is_deleting(q->body)) {
        cli_add_finding(f, CLI_WRONG, "namespaces", wait, "namespace %s is being deleted",
                        name);
        return false;
    }
    return true;
}

void cli_check_namespaces(const struct cli_observation *s, struct cli_findings *f)
{
    bool system = check_namespace(s, CLI_NS_SYSTEM, s->ns, f);
    bool volumes = check_namespace(s, CLI_NS_VOLUMES, s->volumes_ns, f);

    if (system && volumes)
        cli_add_finding(f, CLI_OK, "namespaces", NULL, "%s and %s exist", s->ns, s->volumes_ns);
}

/* --- RBAC permissions of the ServiceAccounts --- */

#define AGENT "decant-node"

/*
 * Agents need no Kubernetes permissions. These are the most dangerous ones that they might have
 * been granted.
 */
static const struct {
    const char *resource, *verb;
} forbidden_for_agents[] = {
    {"secrets", "get"}, {"persistentvolumeclaims", "patch"}, {"pods", "list"}};

/* --- Reading permissions from the manifests --- */

static void add_permission(struct cli_permissions *r, const struct cli_permission *right)
{
    if (r->n < CLI_PERMISSIONS_MAX)
        r->item[r->n++] = *right;
}

/* Add one permission for each verb of the RBAC rule. */
static void add_verbs(struct cli_permissions *r, const json_t *rule,
                      struct cli_permission right)
{
    const json_t *verb;
    size_t i;

    json_array_foreach (json_object_get(rule, "verbs"), i, verb) {
        right.verb = json_string_value(verb);
        add_permission(r, &right);
    }
}

static void add_names(struct cli_permissions *r, const json_t *rule,
                      struct cli_permission right)
{
    const json_t *name, *names = json_object_get(rule, "resourceNames");
    size_t i;

    if (!names)
        add_verbs(r, rule, right);
    json_array_foreach (names, i, name) {
        right.name = json_string_value(name);
        add_verbs(r, rule, right);
    }
}

static void add_rule(struct cli_permissions *r, const json_t *rule, struct cli_permission right)
{
    const json_t *group, *resource;
    size_t i, k;

    json_array_foreach (json_object_get(rule, "apiGroups"), i, group)
        json_array_foreach (json_object_get(rule, "resources"), k, resource) {
            right.group = json_string_value(group);
            right.resource = json_string_value(resource);
            add_names(r, rule, right);
        }
}

static void add_role(struct cli_permissions *r, const json_t *role, const char *ns,
                     const char *volumes_ns)
{
    const char *in = dc_json_str(role, "metadata.namespace");
    const json_t *binding = dc_json_find(r->manifests, "roleRef.name",
                                         dc_json_text_or_empty(role, "metadata.name"));
    const json_t *subject = json_array_get(json_object_get(binding, "subjects"), 0);
    struct cli_permission right = {.account = dc_json_text_or_empty(subject, "name"),
                                   .needed = true};
    const json_t *rule;
    size_t i;

    if (!binding) /* A role without a binding is meant for administrators to grant to users. */
        return;
    if (in)
        right.ns = strcmp(in, "decant-volumes") == 0 ? volumes_ns : ns;
    json_array_foreach (json_object_get(role, "rules"), i, rule)
        add_rule(r, rule, right);
}

static bool is_role_used(const json_t *role, const json_t *deployment)
{
    dc_autojson json_t *gateways = cli_option_values(deployment, "--upload-url");

    if (deployment && json_array_size(gateways) == 0 &&
        strstr(dc_json_text_or_empty(role, "metadata.name"), "decant-gateway"))
        return false;
    return !cli_is_feature_disabled(deployment, dc_json_label(role, DC_LABEL_FEATURE));
}

int cli_permissions_read(const char *ns, const char *volumes_ns, const json_t *deployment,
                         struct cli_permissions *ret, struct dc_err *err)
{
    static const char end[] = "\n---\n";
    const char *at = cli_rbac;

    *ret = (struct cli_permissions){.manifests = json_array()};
    for (const char *next = at; next; at = next + strlen(end)) {
        json_t *manifest = NULL;

        next = strstr(at, end);
        if (dc_yaml_parse(at, next ? (size_t)(next - at) : strlen(at), &manifest, err) != 0)
            return dc_wrap(err, "the manifests of deploy/rbac");
        (void)json_array_append_new(ret->manifests, manifest);
        if (!next)
            break;
    }
    for (size_t i = 0; i < json_array_size(ret->manifests); i++)
        if (is_role_used(json_array_get(ret->manifests, i), deployment))
            add_role(ret, json_array_get(ret->manifests, i), ns, volumes_ns);
    for (size_t i = 0; i < DC_LEN(forbidden_for_agents); i++)
        add_permission(ret,
                       &(struct cli_permission){.account = AGENT,
                                                .group = "",
                                                .resource = forbidden_for_agents[i].resource,
                                                .verb = forbidden_for_agents[i].verb});
    return 0;
}

void cli_permissions_done(struct cli_permissions *r)
{
    json_decref(r->manifests);
    r->manifests = NULL;
    r->n = 0;
}

/* --- Access reviews --- */

json_t *cli_make_access_review(const struct cli_permission *r, const char *ns)
{
    size_t plural = strcspn(r->resource, "/");
    const char *below = r->resource[plural] ? r->resource + plural + 1 : NULL;

    return json_pack("{ss ss s{so s[so s] s{ss* ss ss% ss* ss* ss}}}", "apiVersion",
                     "authorization.k8s.io/v1", "kind", "SubjectAccessReview", "spec", "user",
                     json_sprintf("system:serviceaccount:%s:%s", ns, r->account), "groups",
                     "system:serviceaccounts", json_sprintf("system:serviceaccounts:%s", ns),
                     "system:authenticated", "resourceAttributes", "namespace", r->ns, "group",
                     r->group, "resource", r->resource, plural, "subresource", below, "name",
                     r->name, "verb", r->verb);
}

/* Describe a permission, such as "update secrets decant-ca in decant-system". */
static void describe_permission(const struct cli_permission *r, char *ret, size_t size)
{
    (void)snprintf(ret, size, "%s %s%s%s%s%s", r->verb, r->resource, r->name ? " " : "",
                   r->name ? r->name : "", r->ns ? " in " : "", r->ns ? r->ns : "");
}

static void check_permission(const struct cli_observation *s, size_t i, size_t *good,
                             struct cli_findings *f)
{
    const struct cli_permission *r = &s->permissions.item[i];
    const struct cli_api_call *q = &s->access_reviews[i];
    const char *ns = s->ns;
    bool allowed = dc_json_bool(q->body, "status.allowed");
    char name[256];

    describe_permission(r, name, sizeof name);
    if (allowed == r->needed)
        (*good)++;
    else if (r->needed)
        cli_add_finding(f, CLI_WRONG, "rights", cli_install_advice(s),
                        "account %s/%s may not %s", ns, r->account, name);
    else
        cli_add_finding(
            f, CLI_NOTE, "rights",
            "remove this permission: an attacker on a node would have it, and agents need none",
            "account %s/%s may %s", ns, r->account, name);
}

void cli_check_permissions(const struct cli_observation *s, struct cli_findings *f)
{
    size_t good = 0;

    for (size_t i = 0; i < s->permissions.n; i++) {
        if (!cli_check_response(&s->access_reviews[i], "rights",
                                "the permissions of the ServiceAccounts", NULL, f))
            return; /* The remaining access reviews would report the same error. */
        check_permission(s, i, &good, f);
    }
    if (good == s->permissions.n)
        cli_add_finding(
            f, CLI_OK, "rights", NULL,
            "the ServiceAccounts have the permissions they need, and %s has no forbidden ones",
            AGENT);
}

/* --- Certificates for mutual TLS --- */

/*
 * Remaining validity at which renewal is overdue. The controller renews its certificates after
 * two thirds of their lifetime.
 */
#define RENEWAL_OVERDUE_S(life_s) ((life_s) / 6)
#define MANAGED_BY                DC_KUBE_GROUP "/managed-by"

#define MANAGED_CERT_ADVICE \
    "the leading controller creates and renews it; check its log for errors"
#define SUPPLIED_CERT_ADVICE                                                                 \
    "it was supplied by an administrator: renew it with deploy/certs, or delete the Secret " \
    "to let the controller create one"

#define CONTROLLER "decant-controller-tls"
#define NODE       "decant-node-tls"
#define GATEWAY    "decant-gateway-tls"
#define MISSING_CERT_ADVICE                                               \
    MANAGED_CERT_ADVICE ". If you have supplied " CONTROLLER " and " NODE \
                        ", supply this one too"

static const char *const keys[] = {"ca.crt", "tls.crt", "tls.key"};

/*
 * Return the decoded value of a Secret's key, or NULL if it is missing or invalid. The caller
 * frees it.
 */
static char *decode_secret_value(const json_t *secret, const char *key)
{
    const char *coded =
        json_string_value(json_object_get(json_object_get(secret, "data"), key));
    struct dc_err ignored = {0};
    char *text = NULL;

    if (!coded || dc_base64_decode(coded, &text, NULL, &ignored) != 0)
        return NULL;
    return text;
}

static const char *get_renewal_advice(const json_t *secret)
{
    return dc_json_label(secret, MANAGED_BY) ? MANAGED_CERT_ADVICE : SUPPLIED_CERT_ADVICE;
}

static void check_dates(const struct dc_x509 *cert, const char *name, const char *advice,
                        int64_t now_ms, struct cli_findings *f)
{
    char at[DC_RFC3339_SIZE], age[CLI_AGE_TEXT];
    int64_t left_s = (cert->not_after_ms - now_ms) / 1000;
    bool late = left_s < RENEWAL_OVERDUE_S((cert->not_after_ms - cert->not_before_ms) / 1000);

    dc_clock_rfc3339(cert->not_after_ms, false, at);
    if (left_s <= 0) {
        cli_add_finding(f, CLI_WRONG, "tls", advice,
                        "the certificate in Secret %s has expired at %s", name, at);
    } else if (cert->not_before_ms > now_ms) {
        dc_clock_rfc3339(cert->not_before_ms, false, at);
        cli_add_finding(f, CLI_WRONG, "tls", advice,
                        "the certificate in Secret %s is not valid before %s", name, at);
    } else {
        cli_add_finding(f, late ? CLI_NOTE : CLI_OK, "tls", late ? advice : NULL,
                        "the certificate of %s in Secret %s is valid for %s, until %s",
                        cert->name, name, cli_age_text(left_s, age), at);
    }
}

/*
 * Check a TLS Secret. Returns its ca.crt and tls.crt in *ret_ca and *ret_cert, for
 * check_trust().
 */
static void check_secret(const struct cli_observation *s, enum cli_object which,
                         const char *name, char **ret_ca, char **ret_cert,
                         struct cli_findings *f)
{
    struct dc_err err = {0};
    struct dc_x509 cert;
    char what[300];

    (void)snprintf(what, sizeof what, "Secret %s/%s", s->ns, name);
    if (!cli_check_response(&s->object[which], "tls", what, MISSING_CERT_ADVICE, f))
        return;
    const char *advice = get_renewal_advice(s->object[which].body);
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (json_object_get(json_object_get(s->object[which].body, "data"), keys[i]))
            continue;
        cli_add_finding(f, CLI_WRONG, "tls", advice, "%s has no key %s", what, keys[i]);
        return;
    }
    dc_autofree char *pem = decode_secret_value(s->object[which].body, "tls.crt");
    if (!pem || dc_x509_parse(pem, &cert, &err) != 0) {
        cli_add_finding(f, CLI_WRONG, "tls", advice, "tls.crt of %s is not a certificate",
                        what);
        return;
    }
    check_dates(&cert, name, advice, s->now_ms, f);
    *ret_ca = decode_secret_value(s->object[which].body, "ca.crt");
    *ret_cert = dc_steal(pem);
}

/*
 * Check that `cert` is signed by `ca`. If either is NULL, the problem has already been
 * reported.
 */
static void check_trust(const char *who, const char *ca, const char *whom, const char *cert,
                        const char *secrets, struct cli_findings *f)
{
    if (ca && cert && !dc_x509_signed_by(cert, ca))
        cli_add_finding(f, CLI_WRONG, "tls", SUPPLIED_CERT_ADVICE,
                        "%s do not trust %s: ca.crt has not signed tls.crt in %s", who, whom,
                        secrets);
}

void cli_check_tls(const struct cli_observation *s, struct cli_findings *f)
{
    dc_autofree char *controller_ca = NULL, *controller = NULL, *node_ca = NULL, *node = NULL;
    dc_autofree char *gateway_ca = NULL, *gateway = NULL;

    check_secret(s, CLI_SECRET_CONTROLLER, CONTROLLER, &controller_ca, &controller, f);
    check_secret(s, CLI_SECRET_NODE, NODE, &node_ca, &node, f);
    check_secret(s, CLI_SECRET_GATEWAY, GATEWAY, &gateway_ca, &gateway, f);
    check_trust("controllers", controller_ca, "an agent", node, CONTROLLER " and " NODE, f);
    check_trust("agents", node_ca, "a controller", controller, NODE " and " CONTROLLER, f);
    check_trust("gateways", gateway_ca, "an agent", node, GATEWAY " and " NODE, f);
    check_trust("agents", node_ca, "a gateway", gateway, NODE " and " GATEWAY, f);
}
