// SPDX-License-Identifier: Apache-2.0
/* unit/cli/test_cli_proof_report.c - the output formats of decant doctor --storage-class. */
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cli/common/text_output.h"
#include "cli/doctor/class_test/class_test.h"
#include "lib/test.h"
#include "runtime/storage/traits.h"

/* Returns what the test prints as its report, in a static buffer. */
static const char *print_report(struct class_test *p)
{
    dc_autoclose int saved = dup(STDOUT_FILENO), output = memfd_create("output", 0);
    static char text[8192];

    memset(text, 0, sizeof text);
    assert_int_equal(dup2(output, STDOUT_FILENO), STDOUT_FILENO);
    const int rc = class_test_print_report(p, &(struct dc_err){0});
    assert_int_equal(dup2(saved, STDOUT_FILENO), STDOUT_FILENO);
    assert_int_equal(rc, 0);
    assert_true(pread(output, text, sizeof text - 1, 0) > 0);
    return text;
}

static bool report_contains(const char *expected)
{
    const struct cli_settings settings = {.output = CLI_OUTPUT_JSON};
    dc_autojson json_t *none = json_array();
    dc_autojson json_t *class =
        json_pack("{s{ss} ss}", "metadata", "name", "fast", "provisioner", "example");
    struct class_test p = {
        .settings = &settings, .class = class, .lines = none, .advice = none, .retained = none};

    return strstr(print_report(&p), expected);
}

TEST(prints_traits_to_paste_into_the_csi_driver)
{
    const struct cli_settings settings = {0};
    dc_autojson json_t *advice = json_array();
    dc_autojson json_t *class =
        json_pack("{s{ss s{ss ss ss}} ss}", "metadata", "name", "fast", "annotations",
                  DC_ANNOTATION_MAX_SNAPSHOTS, "8", DC_ANNOTATION_SLOW_RESTORES, "invalid",
                  DC_ANNOTATION_FILL_MODE, "worker", "provisioner", "example");
    dc_autojson json_t *drivers =
        json_pack("[{s{ss s{ss}}}]", "metadata", "name", "example", "annotations",
                  DC_ANNOTATION_SNAPSHOTS_RESTORABLE, "true");
    struct class_test p = {
        .settings = &settings, .class = class, .csi_drivers = drivers, .advice = advice};

    class_test_conclude(&p, DC_ANNOTATION_EXACT_RESTORES, "true", "measured");
    class_test_conclude(&p, DC_ANNOTATION_SNAPSHOTS_RESTORABLE, "true", "already declared");
    class_test_advise(&p, DC_ANNOTATION_ZEROED, "true", "only a guess");
    const char *text = print_report(&p), *snippet = strstr(text, "CSIDriver example:");

    assert_non_null(strstr(text, DC_ANNOTATION_SNAPSHOTS_RESTORABLE " of the CSIDriver"));
    assert_non_null(snippet);
    assert_string_equal(snippet, "CSIDriver example:\nmetadata:\n  annotations:\n"
                                 "    " DC_ANNOTATION_MAX_SNAPSHOTS ": \"8\"\n"
                                 "    " DC_ANNOTATION_FILL_MODE ": \"worker\"\n"
                                 "    " DC_ANNOTATION_EXACT_RESTORES ": \"true\"\n");
    p.csi_drivers = NULL;
    assert_null(strstr(print_report(&p), "CSIDriver"));
}

TEST(prints_json_and_yaml)
{
    assert_true(report_contains("\"storageClass\":"));
    cli_use_yaml();
    assert_true(report_contains("storageClass: fast\n"));
}
