// SPDX-License-Identifier: Apache-2.0
/*
 * kube/response_status.c - classifies the API server's responses, and builds error messages
 * from them.
 */
#include "kube/response_status.h"

#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"

const char *dc_kube_verb_name(enum dc_kube_verb verb)
{
    switch (verb) {
    case DC_KUBE_GET:
        return "get";
    case DC_KUBE_LIST:
        return "list";
    case DC_KUBE_CREATE:
        return "create";
    case DC_KUBE_REPLACE:
        return "update";
    case DC_KUBE_JSON_PATCH:
    case DC_KUBE_MERGE_PATCH:
    case DC_KUBE_APPLY:
        return "patch";
    case DC_KUBE_DELETE:
        return "delete";
    }
    return "?";
}

const char *dc_kube_answer_name(enum dc_kube_answer answer)
{
    static const char *const names[] = {
        [DC_KUBE_DONE] = "DONE",       [DC_KUBE_NOT_FOUND] = "NOT_FOUND",
        [DC_KUBE_EXISTS] = "EXISTS",   [DC_KUBE_CONFLICT] = "CONFLICT",
        [DC_KUBE_DENIED] = "DENIED",   [DC_KUBE_INVALID] = "INVALID",
        [DC_KUBE_EXPIRED] = "EXPIRED", [DC_KUBE_UNKNOWN] = "UNKNOWN",
    };
    return names[answer];
}

/*
 * Whether a JSON Patch failed a `test` or used a missing path. That gives 422 like a validation
 * error, but without a kind or causes in the details. See applyJSPatch in
 * apiserver/pkg/endpoints/handlers/patch.go, v1.36.
 */
static bool is_failed_test(const struct dc_kube_request_summary *asked, int http,
                           const json_t *body)
{
    return asked->json_patch && http == 422 && !dc_json_at(body, "details.causes") &&
           !dc_json_str(body, "details.kind");
}

bool dc_kube_is_eviction(const struct dc_kube_request_summary *asked)
{
    return asked->ref.subresource && strcmp(asked->ref.subresource, "eviction") == 0;
}

/*
 * Admission fails closed with 403 or 422 while an API server that has just started loads its
 * policies and their parameters. See apiserver/pkg/admission/plugin/policy, v1.36.
 */
static bool is_admission_starting(const json_t *body)
{
    /* Not our text: these errors have no reason of their own. */
    const char *message = dc_json_text_or_empty(body, "message");

    return strstr(message, "not yet ready to handle request") ||
           strstr(message, "failed to find resource referenced by paramKind") ||
           strstr(message, "not yet synced to use for admission");
}

enum dc_kube_answer dc_kube_classify_response(const struct dc_kube_request_summary *asked,
                                              int http, const json_t *body)
{
    if (http >= 200 && http < 300)
        return DC_KUBE_DONE;
    if (is_admission_starting(body))
        return DC_KUBE_UNKNOWN;
    switch (http) {
    case 401:
    case 403:
        return DC_KUBE_DENIED;
    case 404:
        return DC_KUBE_NOT_FOUND;
    case 409:
        return dc_json_text_is(body, "reason", "AlreadyExists") ? DC_KUBE_EXISTS
                                                                : DC_KUBE_CONFLICT;
    case 410:
        return DC_KUBE_EXPIRED;
    case 429:
        return dc_kube_is_eviction(asked) ? DC_KUBE_CONFLICT : DC_KUBE_UNKNOWN;
    case 400:
    case 405:
    case 406:
    case 413:
    case 415:
        return DC_KUBE_INVALID;
    case 422:
        return is_failed_test(asked, http, body) ? DC_KUBE_CONFLICT : DC_KUBE_INVALID;
    default:
        return DC_KUBE_UNKNOWN;
    }
}

static enum dc_err_kind error_kind_for_response(enum dc_kube_answer answer, int http)
{
    switch (answer) {
    case DC_KUBE_NOT_FOUND:
        return DC_NOT_FOUND;
    case DC_KUBE_EXISTS:
        return DC_EXISTS;
    case DC_KUBE_CONFLICT:
        return DC_BUSY;
    case DC_KUBE_DENIED:
        return DC_DENIED;
    case DC_KUBE_INVALID:
        return DC_BAD_INPUT;
    case DC_KUBE_EXPIRED:
        return DC_CHANGED;
    case DC_KUBE_DONE:
    case DC_KUBE_UNKNOWN:
        break;
    }
    return http == 504 ? DC_TIMEOUT : DC_UNAVAILABLE;
}

#define TARGET_MAX 400 /* Buffer size for "plural/subresource namespace/name" in a message. */

static void format_target(const struct dc_kube_ref *ref, char ret[TARGET_MAX])
{
    const char *slash = ref->ns && ref->name ? "/" : "";

    (void)snprintf(ret, TARGET_MAX, "%s%s%s %s%s%s", dc_kube_resource(ref->kind)->plural,
                   ref->subresource ? "/" : "", ref->subresource ? ref->subresource : "",
                   ref->ns ? ref->ns : "", slash, ref->name ? ref->name : "");
    size_t len = strlen(ret);
    if (len > 0 && ret[len - 1] == ' ')
        ret[len - 1] = '\0';
}

/*
 * Bytes to quote of an error from a proxy or aggregated API server, which may be a whole web
 * page.
 */
#define TEXT_MAX 200

json_t *dc_kube_status_of_text(const char *text, size_t len)
{
    char line[TEXT_MAX];
    size_t n = 0;

    for (size_t i = 0; i < len && n < sizeof line; i++)
        if (text[i] > ' ' && text[i] <= '~')
            line[n++] = text[i];
        else if (n > 0 && line[n - 1] != ' ')
            line[n++] = ' ';
    n -= n > 0 && line[n - 1] == ' ';
    return n > 0 ? json_pack("{ss%}", "message", line, n) : NULL;
}

bool dc_kube_status_is_rbac_denial(const json_t *body)
{
    /*
     * Not our text: the API server uses the reason Forbidden for both RBAC and admission, so
     * match its message.
     */
    const char *message = dc_json_text_or_empty(body, "message");
    const char *user = strstr(message, "User \"");

    /*
     * For PVCs, the policy in deploy/rbac/admission-classes.yaml checks the role instead of
     * RBAC.
     */
    return (user && strstr(user, "\" cannot ")) ||
           strstr(message, "decant-controller needs the role");
}

static int fail_denied(const struct dc_kube_request_summary *asked, int http,
                       const char *target, const json_t *body, const char *message,
                       struct dc_err *err)
{
    const struct dc_kube_resource *r = dc_kube_resource(asked->ref.kind);
    const char *sub = asked->ref.subresource;

    if (http == 401)
        return dc_fail(err, DC_DENIED, 0,
                       "%s %s: the API server rejected the credentials; check whether the "
                       "token or client certificate has expired",
                       asked->verb, target);
    if (!dc_kube_status_is_rbac_denial(body))
        return dc_fail(err, DC_DENIED, 0, "%s %s: %s", asked->verb, target, message);
    return dc_fail(
        err, DC_DENIED, 0,
        "%s %s: not allowed; a %s must allow verb \"%s\" on resource \"%s%s%s\" in API "
        "group \"%s\": %s",
        asked->verb, target, asked->ref.ns ? "Role or ClusterRole" : "ClusterRole", asked->verb,
        r->plural, sub ? "/" : "", sub ? sub : "", r->group, message);
}

int dc_kube_status_fail(const struct dc_kube_request_summary *asked, int http,
                        const json_t *body, struct dc_err *err)
{
    enum dc_kube_answer answer = dc_kube_classify_response(asked, http, body);
    const struct dc_kube_resource *r = dc_kube_resource(asked->ref.kind);
    const char *message = dc_json_text_or_empty(body, "message");
    char target[TARGET_MAX];

    format_target(&asked->ref, target);
    if (!*message)
        message = "no reason given";
    if (answer == DC_KUBE_DENIED)
        return fail_denied(asked, http, target, body, message, err);
    /* A 404 whose Status has no name means that the kind itself is unknown. */
    if (answer == DC_KUBE_NOT_FOUND && !dc_json_str(body, "details.name"))
        return dc_fail(err, DC_NOT_FOUND, 0, "%s %s: the API server has no %s in %s%s: %s",
                       asked->verb, target, r->plural, r->api_version,
                       strcmp(r->group, DC_KUBE_GROUP) == 0 ? "; are Decant's CRDs installed?"
                                                            : "",
                       message);
    if (is_failed_test(asked, http, body))
        return dc_fail(err, DC_BUSY, 0,
                       "%s %s: the object has changed (a test in the JSON Patch failed)",
                       asked->verb, target);
    return dc_fail(err, error_kind_for_response(answer, http), 0, "%s %s: %s (%d)", asked->verb,
                   target, message, http);
}

bool dc_kube_status_is_retryable(int http, uint32_t retry_after_s)
{
    return http == 429 || (http == 503 && retry_after_s > 0);
}
