// SPDX-License-Identifier: Apache-2.0
/* unit/cli/test_cli_proof_report.c - the output formats of decant doctor --storage-class. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cmocka.h>

#include "cli/common/text_output.h"
#include "cli/doctor/class_test/class_test.h"

static bool report_contains(const char *expected)
{
    const struct cli_settings settings = {.output = CLI_OUTPUT_JSON};
    dc_autojson json_t *none = json_array();
    dc_autojson json_t *class =
        json_pack("{s{ss} ss}", "metadata", "name", "fast", "provisioner", "example");
    struct class_test p = {
        .settings = &settings, .class = class, .lines = none, .advice = none, .retained = none};
    dc_autoclose int saved = dup(STDOUT_FILENO), output = memfd_create("output", 0);
    char text[4096] = "";

    assert_int_equal(dup2(output, STDOUT_FILENO), STDOUT_FILENO);
    const int rc = class_test_print_report(&p, &(struct dc_err){0});
    assert_int_equal(dup2(saved, STDOUT_FILENO), STDOUT_FILENO);
    return rc == 0 && pread(output, text, sizeof text - 1, 0) > 0 && strstr(text, expected);
}

static void prints_json_and_yaml(void **state)
{
    (void)state;
    assert_true(report_contains("\"storageClass\":"));
    cli_use_yaml();
    assert_true(report_contains("storageClass: fast\n"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(prints_json_and_yaml)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
