// SPDX-License-Identifier: Apache-2.0
/* cli/protect_object.c: what decant snapshot and decant restore create. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/num.h"
#include "cli/commands.h"

#define NOW_MS 1767225600000 /* 2026-01-01T00:00:00Z */

static void workloads(void **state)
{
    static const struct {
        const char *text, *group, *kind, *name;
    } rows[] = {
        {"statefulset/db", "apps", "StatefulSet", "db"},
        {"deploy/web", "apps", "Deployment", "web"},
        {"po/p", "", "Pod", "p"},
        {"pvc/data", "", "PersistentVolumeClaim", "data"},
        {"vm/vm1", "kubevirt.io", "VirtualMachine", "vm1"},
    };
    static const char *const wrong[] = {"db", "statefulset/", "/db", "job/db", "s/db", ""};

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *workload = NULL;
        struct dc_err err = {0};

        assert_int_equal(cli_parse_workload(rows[i].text, &workload, &err), 0);
        assert_true(dc_json_text_is(workload, "apiGroup", rows[i].group));
        assert_true(dc_json_text_is(workload, "kind", rows[i].kind));
        assert_true(dc_json_text_is(workload, "name", rows[i].name));
    }
    for (size_t i = 0; i < DC_LEN(wrong); i++) {
        struct dc_err err = {0};
        json_t *workload;

        assert_int_equal(cli_parse_workload(wrong[i], &workload, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
    }
}

static void objects(void **state)
{
    const struct cli_restore plain = {.snapshot = "monday"};
    const struct cli_restore full = {"back", "monday", "fast", true};
    dc_autojson json_t *source = json_pack("{ss ss}", "kind", "StatefulSet", "name", "db");
    dc_autojson json_t *snapshot = cli_snapshot_make("n", NULL, source, NOW_MS);
    dc_autojson json_t *restore = cli_restore_make("n", &full, source, NOW_MS);
    dc_autojson json_t *other = cli_restore_make("n", &plain, source, NOW_MS);

    (void)state;
    assert_string_equal(dc_json_text_or_empty(snapshot, "metadata.name"), "db-20260101-000000");
    assert_string_equal(dc_json_text_or_empty(snapshot, "spec.source.name"), "db");
    assert_string_equal(dc_json_text_or_empty(restore, "metadata.name"), "back");
    assert_string_equal(dc_json_text_or_empty(restore, "spec.targetReadinessPolicy"),
                        "StopTarget");
    assert_string_equal(dc_json_text_or_empty(restore, "spec.storageClassName"), "fast");
    assert_string_equal(dc_json_text_or_empty(other, "metadata.name"),
                        "monday-20260101-000000");
    assert_string_equal(dc_json_text_or_empty(other, "spec.targetReadinessPolicy"),
                        "FailImmediate");
    assert_null(dc_json_at(other, "spec.storageClassName"));
}

/* As the kind of a WorkloadRestore takes them. */
static void targets(void **state)
{
    static const char *const rows[][2] = {
        {"{\"kind\":\"StatefulSet\",\"name\":\"db\"}",
         "{\"kind\":\"StatefulSet\",\"name\":\"db\"}"},
        {"{\"apiGroup\":\"\",\"kind\":\"Pod\",\"name\":\"p\"}",
         "{\"apiGroup\":\"\",\"kind\":\"PersistentVolumeClaim\"}"},
        {"{\"kind\":\"PersistentVolumeClaim\",\"selector\":{}}",
         "{\"kind\":\"PersistentVolumeClaim\"}"},
    };

    (void)state;
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        dc_autojson json_t *snapshot =
            json_pack("{s{so}}", "spec", "source", json_loads(rows[i][0], 0, NULL));
        dc_autojson json_t *target = cli_restore_target(snapshot);
        dc_autojson json_t *expected = json_loads(rows[i][1], 0, NULL);

        assert_true(json_equal(target, expected));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(workloads), cmocka_unit_test(objects),
                                       cmocka_unit_test(targets)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
