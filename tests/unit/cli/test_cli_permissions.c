// SPDX-License-Identifier: Apache-2.0
/* test_cli_permissions.c - the permissions that decant doctor checks. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "cli/doctor/check.h"
#include "lib/test.h"

static bool are_equal(const char *a, const char *b)
{
    return (!a && !b) || (a && b && strcmp(a, b) == 0);
}

TEST(permissions_are_read_from_the_rbac_manifests)
{
    static const struct cli_permission wanted[] = {
        {"decant-controller", NULL, "", "persistentvolumes", NULL, "patch", true},
        {"decant-controller", NULL, "populator.cdi.kubevirt.io", "imports/status", NULL,
         "patch", true},
        {"decant-controller", NULL, "storage.k8s.io", "csidrivers", NULL, "watch", true},
        {"decant-controller", "volumes", "", "persistentvolumeclaims", NULL, "create", true},
        {"decant-controller", NULL, "", "pods", NULL, "list", true},
        {"decant-controller", "system", "coordination.k8s.io", "leases", "decant-controller",
         "update", true},
        {"decant-gateway", NULL, "authentication.k8s.io", "tokenreviews", NULL, "create", true},
        {"decant-node", NULL, "", "secrets", NULL, "get", false},
    };
    static struct cli_permissions rights;
    struct dc_err err = {0};

    assert_int_equal(cli_permissions_read("system", "volumes", NULL, &rights, &err), 0);
    assert_true(rights.n > 40 &&
                rights.n < CLI_PERMISSIONS_MAX); /* The list is not truncated. */
    for (size_t i = 0; i < DC_LEN(wanted); i++) {
        const struct cli_permission *w = &wanted[i];
        size_t n = 0;

        for (size_t k = 0; k < rights.n; k++) {
            const struct cli_permission *r = &rights.item[k];

            n += are_equal(r->account, w->account) && are_equal(r->ns, w->ns) &&
                 are_equal(r->group, w->group) && are_equal(r->resource, w->resource) &&
                 are_equal(r->name, w->name) && are_equal(r->verb, w->verb) &&
                 r->needed == w->needed;
        }
        if (n != 1)
            fail_msg("%s %s: %zu times", w->verb, w->resource, n);
    }
    for (size_t k = 0; k < rights.n; k++) {
        const struct cli_permission *r = &rights.item[k];

        assert_true(r->account[0] && r->group && r->resource && r->resource[0] && r->verb);
        assert_true(!r->ns || are_equal(r->ns, "system") || are_equal(r->ns, "volumes"));
    }
    cli_permissions_done(&rights);
}

TEST(unused_roles_are_not_required)
{
    dc_autojson json_t *deployment =
        json_pack("{s{s{s{s[{s[s]}]}}}}", "spec", "template", "spec", "containers", "args",
                  "--disable-feature=cdi");
    static struct cli_permissions rights;
    struct dc_err err = {0};

    assert_int_equal(cli_permissions_read("system", "volumes", deployment, &rights, &err), 0);
    assert_true(rights.n > 40);
    for (size_t i = 0; i < rights.n; i++) {
        assert_string_not_equal(rights.item[i].account, "decant-gateway");
        /* Every installation reads DataSources, for the Clones that reference one. */
        if (strcmp(rights.item[i].group, "cdi.kubevirt.io") == 0) {
            assert_string_equal(rights.item[i].resource, "datasources");
            assert_true(strcmp(rights.item[i].verb, "list") == 0 ||
                        strcmp(rights.item[i].verb, "watch") == 0);
        }
    }
    cli_permissions_done(&rights);
}

TEST(an_access_review_specifies_account_and_resource)
{
    const struct cli_permission right = {.account = "decant-controller",
                                         .group = "storage.k8s.io",
                                         .resource = "csinodes",
                                         .verb = "get"};
    const struct cli_permission below = {.account = "decant-controller",
                                         .ns = "v",
                                         .group = "",
                                         .resource = "imports/status",
                                         .name = "x",
                                         .verb = "patch"};
    dc_autojson json_t *a = cli_make_access_review(&right, "s"),
                       *b = cli_make_access_review(&below, "s");

    assert_string_equal(dc_json_str(a, "spec.user"),
                        "system:serviceaccount:s:decant-controller");
    assert_string_equal(json_string_value(json_array_get(dc_json_at(a, "spec.groups"), 1)),
                        "system:serviceaccounts:s");
    assert_string_equal(dc_json_str(a, "spec.resourceAttributes.group"), "storage.k8s.io");
    assert_string_equal(dc_json_str(a, "spec.resourceAttributes.resource"), "csinodes");
    assert_null(dc_json_at(a, "spec.resourceAttributes.namespace"));
    assert_null(dc_json_at(a, "spec.resourceAttributes.subresource"));
    assert_null(dc_json_at(a, "spec.resourceAttributes.name"));
    assert_string_equal(dc_json_str(b, "spec.resourceAttributes.resource"), "imports");
    assert_string_equal(dc_json_str(b, "spec.resourceAttributes.subresource"), "status");
    assert_string_equal(dc_json_str(b, "spec.resourceAttributes.namespace"), "v");
    assert_string_equal(dc_json_str(b, "spec.resourceAttributes.name"), "x");
}
