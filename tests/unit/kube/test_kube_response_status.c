// SPDX-License-Identifier: Apache-2.0
/* Interpreting the API server's responses. The bodies are those of kube-apiserver v1.36. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/buf.h"
#include "base/text/json.h"
#include "kube/response_status.h"
#include "lib/test.h"

#define STATUS(reason, message, details)                               \
    "{\"kind\":\"Status\",\"status\":\"Failure\",\"reason\":\"" reason \
    "\",\"message\":\"" message "\",\"details\":" details "}"
#define UNPROCESSABLE "the server rejected our request due to an error in our request"
#define RBAC                                                                               \
    "persistentvolumeclaims \\\"c\\\" is forbidden: User \\\"x\\\" cannot patch resource " \
    "\\\"persistentvolumeclaims\\\" in API group \\\"\\\" in the namespace \\\"n\\\""

static const struct row {
    int http;
    bool json_patch;
    const char *body;
    enum dc_kube_answer answer;
    enum dc_err_kind kind;
    const char *text;
} rows[] = {
    {200, false, "{}", DC_KUBE_DONE, DC_OK, ""},
    {201, false, NULL, DC_KUBE_DONE, DC_OK, ""},
    {404, false, STATUS("NotFound", "pvc not found", "{\"name\":\"c\"}"), DC_KUBE_NOT_FOUND,
     DC_NOT_FOUND, "patch persistentvolumeclaims n/c: pvc not found (404)"},
    {404, false, STATUS("NotFound", "the server could not find the requested resource", "{}"),
     DC_KUBE_NOT_FOUND, DC_NOT_FOUND, "the API server has no persistentvolumeclaims in v1"},
    {404, false, NULL, DC_KUBE_NOT_FOUND, DC_NOT_FOUND, "no reason given"},
    {409, false, STATUS("AlreadyExists", "it exists", "{}"), DC_KUBE_EXISTS, DC_EXISTS,
     "it exists"},
    {409, false, STATUS("Conflict", "modified", "{}"), DC_KUBE_CONFLICT, DC_BUSY, "modified"},
    {409, false, NULL, DC_KUBE_CONFLICT, DC_BUSY, "(409)"},
    {422, true, STATUS("Invalid", UNPROCESSABLE, "{}"), DC_KUBE_CONFLICT, DC_BUSY,
     "a test in the JSON Patch failed"},
    {422, true,
     STATUS("Invalid", "bad", "{\"kind\":\"PersistentVolumeClaim\",\"causes\":[{}]}"),
     DC_KUBE_INVALID, DC_BAD_INPUT, "bad"},
    {422, false, STATUS("Invalid", UNPROCESSABLE, "{}"), DC_KUBE_INVALID, DC_BAD_INPUT,
     "rejected"},
    {400, true, STATUS("BadRequest", "no patch", "{}"), DC_KUBE_INVALID, DC_BAD_INPUT,
     "no patch"},
    {413, false, NULL, DC_KUBE_INVALID, DC_BAD_INPUT, "(413)"},
    {403, false, STATUS("Forbidden", RBAC, "{}"), DC_KUBE_DENIED, DC_DENIED,
     "a Role or ClusterRole must allow verb \"patch\" on resource \"persistentvolumeclaims\" "
     "in API "
     "group \"\""},
    {403, false, STATUS("Forbidden", "claims cannot use this class", "{}"), DC_KUBE_DENIED,
     DC_DENIED, "n/c: claims cannot use this class"},
    {403, false, STATUS("Forbidden", "exceeded quota: q", "{}"), DC_KUBE_DENIED, DC_DENIED,
     "n/c: exceeded quota: q"},
    {403, false, STATUS("Forbidden", "c is forbidden: not yet ready to handle request", "{}"),
     DC_KUBE_UNKNOWN, DC_UNAVAILABLE, "not yet ready"},
    {422, false,
     STATUS("Invalid",
            "failed to configure policy: failed to find resource referenced by paramKind",
            "{}"),
     DC_KUBE_UNKNOWN, DC_UNAVAILABLE, "paramKind"},
    {422, false,
     STATUS(
         "Invalid",
         "failed to configure binding: paramKind kind `x` not yet synced to use for admission",
         "{}"),
     DC_KUBE_UNKNOWN, DC_UNAVAILABLE, "paramKind"},
    {422, false, STATUS("Invalid", "failed to configure binding: no params found", "{}"),
     DC_KUBE_INVALID, DC_BAD_INPUT, "no params"},
    {401, false, STATUS("Unauthorized", "Unauthorized", "{}"), DC_KUBE_DENIED, DC_DENIED,
     "check whether the token"},
    {410, false, STATUS("Expired", "too old", "{}"), DC_KUBE_EXPIRED, DC_CHANGED, "too old"},
    {429, false, NULL, DC_KUBE_UNKNOWN, DC_UNAVAILABLE, "(429)"},
    {500, false, STATUS("InternalError", "etcd", "{}"), DC_KUBE_UNKNOWN, DC_UNAVAILABLE,
     "etcd"},
    {504, false, STATUS("Timeout", "slow", "{}"), DC_KUBE_UNKNOWN, DC_TIMEOUT, "slow"},
    {302, false, NULL, DC_KUBE_UNKNOWN, DC_UNAVAILABLE, "(302)"},
};

TEST(each_status_has_its_error_kind_and_message)
{
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct row *r = &rows[i];
        struct dc_kube_request_summary asked = {
            .verb = "patch", .ref = {DC_KUBE_PVC, "n", "c", NULL}, .json_patch = r->json_patch};
        dc_autojson json_t *body = r->body ? json_loads(r->body, 0, NULL) : NULL;
        struct dc_err err = {0};

        assert_true(!r->body == !body);
        assert_int_equal(dc_kube_classify_response(&asked, r->http, body), r->answer);
        if (r->answer == DC_KUBE_DONE)
            continue;
        assert_int_equal(dc_kube_status_fail(&asked, r->http, body, &err), -1);
        assert_int_equal(err.kind, r->kind);
        if (!strstr(err.msg, r->text))
            fail_msg("row %zu: got \"%s\"", i, err.msg);
    }
}

TEST(a_missing_kind_suggests_installing_the_crds)
{
    struct dc_kube_request_summary asked = {.verb = "list", .ref = {.kind = DC_KUBE_IMPORT}};
    struct dc_err err = {0};

    (void)dc_kube_status_fail(&asked, 404, NULL, &err);
    assert_non_null(strstr(err.msg, "list imports: the API server has no imports in "
                                    "populator.cdi.kubevirt.io/v1alpha1; are Decant's CRDs"));
}

TEST(only_throttling_and_temporary_errors_are_retried)
{
    assert_true(dc_kube_status_is_retryable(429, 0));
    assert_true(dc_kube_status_is_retryable(503, 1));
    assert_false(dc_kube_status_is_retryable(503, 0));
    assert_false(dc_kube_status_is_retryable(500, 1));
    assert_false(dc_kube_status_is_retryable(200, 1));
}

TEST(only_a_404_means_absent_and_only_a_2xx_means_done)
{
    static const struct {
        const char *statuses;
        enum dc_kube_answer answer;
    } errors[] = {{"401 403", DC_KUBE_DENIED},
                  {"404", DC_KUBE_NOT_FOUND},
                  {"409", DC_KUBE_CONFLICT},
                  {"410", DC_KUBE_EXPIRED},
                  {"400 405 406 413 415 422", DC_KUBE_INVALID}};
    const struct dc_kube_request_summary asked = {.verb = "get"};
    const struct dc_kube_request_summary eviction = {.ref.subresource = "eviction"};
    const struct dc_kube_request_summary scale = {.ref.subresource = "scale"};

    assert_int_equal(dc_kube_classify_response(&eviction, 429, NULL), DC_KUBE_CONFLICT);
    assert_int_equal(dc_kube_classify_response(&scale, 429, NULL), DC_KUBE_UNKNOWN);
    for (int status = 100; status < 600; status++) {
        enum dc_kube_answer expected = status / 100 == 2 ? DC_KUBE_DONE : DC_KUBE_UNKNOWN;
        dc_autofree char *text = dc_asprintf("%d", status);

        for (size_t i = 0; i < DC_LEN(errors); i++)
            expected = strstr(errors[i].statuses, text) ? errors[i].answer : expected;
        if (dc_kube_classify_response(&asked, status, NULL) != expected)
            fail_msg("%d is not %s", status, dc_kube_answer_name(expected));
    }
}
