// SPDX-License-Identifier: Apache-2.0
/* test_importcrons_source_right.c - who is asked for the right to a claim of another namespace, and for which. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "importcrons/source_right.h"

static json_t *make_cron(const char *source, const char *account)
{
    json_t *cron = json_pack("{s{ss ss} s{s{s{so}} ss*}}", "metadata", "name", "c", "namespace",
                             "n", "spec", "template", "spec", "source",
                             json_loads(source, 0, NULL), "serviceAccountName", account);

    assert_non_null(cron);
    return cron;
}

static void only_other_namespaces(void **state)
{
    static const struct {
        const char *source, *foreign;
    } rows[] = {
        {"{\"pvc\":{\"name\":\"a\"}}", NULL},
        {"{\"pvc\":{\"name\":\"a\",\"namespace\":\"\"}}", NULL},
        {"{\"pvc\":{\"name\":\"a\",\"namespace\":\"n\"}}", NULL},
        {"{\"http\":{\"url\":\"http://h/a\"}}", NULL},
        {"{\"pvc\":{\"name\":\"a\",\"namespace\":\"o\"}}", "o"},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *cron = make_cron(rows[i].source, NULL);
        const char *foreign = dc_ic_foreign_namespace(cron);

        if (!foreign != !rows[i].foreign || (foreign && strcmp(foreign, rows[i].foreign) != 0))
            fail_msg("%s: %s", rows[i].source, foreign ? foreign : "none");
    }
}

static void who_is_asked_for_what(void **state)
{
    static const struct {
        const char *account, *expected;
        enum dc_ic_right right;
    } rows[] = {
        {NULL,
         "{\"groups\":[\"system:serviceaccounts\",\"system:serviceaccounts:n\",\"system:"
         "authenticated\"],"
         "\"resourceAttributes\":{\"group\":\"cdi.kubevirt.io\",\"name\":\"a\",\"namespace\":"
         "\"o\","
         "\"resource\":\"datavolumes\",\"subresource\":\"source\",\"verb\":\"create\"},"
         "\"user\":\"system:serviceaccount:n:default\"}",
         DC_IC_MAY_CLONE},
        {"images",
         "{\"groups\":[\"system:serviceaccounts\",\"system:serviceaccounts:n\",\"system:"
         "authenticated\"],"
         "\"resourceAttributes\":{\"group\":\"\",\"name\":\"a\",\"namespace\":\"o\","
         "\"resource\":"
         "\"pods\",\"verb\":\"create\"},\"user\":\"system:serviceaccount:n:images\"}",
         DC_IC_MAY_RUN_PODS},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *cron =
            make_cron("{\"pvc\":{\"name\":\"a\",\"namespace\":\"o\"}}", rows[i].account);
        dc_autojson json_t *review = dc_ic_right_make(cron, rows[i].right);
        dc_autojson json_t *expected = json_loads(rows[i].expected, 0, NULL);

        assert_non_null(expected);
        assert_true(json_equal(json_object_get(review, "spec"), expected));
        assert_string_equal(dc_json_str(review, "kind"), "SubjectAccessReview");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_other_namespaces),
        cmocka_unit_test(who_is_asked_for_what),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
