// SPDX-License-Identifier: Apache-2.0
/* test_cli_finding.c - how the findings of decant doctor are printed. */
#include <string.h>

#include "cli/doctor/check.h"
#include "lib/test.h"

TEST(findings_are_printed_as_safe_text_and_as_json)
{
    static struct cli_findings f;
    dc_autobuf struct dc_buf page = DC_BUF(1 << 16), narrow = DC_BUF(1 << 16);

    cli_add_finding(&f, CLI_OK, "crds", NULL, "all %d are there", 4);
    cli_add_finding(&f, CLI_WRONG, "controller", "look at its log",
                    "nobody leads\033[2J since a while");
    cli_findings_text(&f, 0, &page);
    assert_string_equal(page.data, "ok     crds        all 4 are there\n"
                                   "wrong  controller  nobody leads?[2J since a while\n"
                                   "                   -> look at its log\n"
                                   "\n1 wrong, 0 to note, 0 not checked\n");
    cli_findings_text(&f, 40, &narrow);
    assert_non_null(strstr(narrow.data, "\n                   since a while\n"));
    dc_autojson json_t *j = cli_findings_json(&f);
    assert_true(json_is_false(json_object_get(j, "healthy")));
    assert_string_equal(dc_json_str(json_array_get(json_object_get(j, "findings"), 1), "level"),
                        "wrong");
    cli_findings_done(&f);
}

TEST(findings_beyond_the_limit_are_counted)
{
    static struct cli_findings f;
    dc_autobuf struct dc_buf page = DC_BUF(1 << 20);

    for (size_t i = 0; i < CLI_FINDINGS_MAX + 3; i++)
        cli_add_finding(&f, CLI_NOTE, "claims", "wait", "claim %zu", i);
    cli_findings_text(&f, 0, &page);
    assert_non_null(strstr(page.data, "... and 3 more\n"));
    cli_findings_done(&f);
}
