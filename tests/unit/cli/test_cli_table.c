// SPDX-License-Identifier: Apache-2.0
/* test_cli_table.c - how tables are fitted to the width of the terminal. */
#include "lib/scene.h"
#include "lib/test.h"

#include "cli/common/text_output.h"

#define LONG_NAME "db-20270102-191141-20270102-191236-undo-4bff3bd6"

static void assert_table(struct cli_text how, const char *expected)
{
    static const char *const head[] = {"NAMESPACE", "NAME", "STATE", "BASE"};
    dc_autojson json_t *rows =
        json_pack("[[ssss] [ssss]]", "n", "db", "Ready", "-", "n", LONG_NAME, "Failed", "db");
    dc_autobuf struct dc_buf out = DC_BUF(1000);

    cli_format_table(&how, head, DC_LEN(head), rows, &out);
    assert_string_equal(out.data, expected);
}

TEST(a_table_that_fits_exactly_or_goes_to_a_pipe_is_complete)
{
    static const char expected[] =
        "NAME                                              STATE   BASE\n"
        "db                                                Ready   -\n" LONG_NAME
        "  Failed  db\n";

    assert_table((struct cli_text){.optional_columns = 1}, expected);
    assert_table((struct cli_text){.optional_columns = 1, .columns = 62}, expected);
}

TEST(optional_columns_are_hidden_first)
{
    assert_table((struct cli_text){.optional_columns = 1, .columns = 61},
                 "NAME                                              STATE\n"
                 "db                                                Ready\n" LONG_NAME
                 "  Failed\n");
}

TEST(a_long_name_gets_its_own_line_and_is_not_cut)
{
    assert_table((struct cli_text){.columns = 50},
                 "NAME                                  STATE   BASE\n"
                 "db                                    Ready   -\n" LONG_NAME "\n"
                 "                                      Failed  db\n");
}

TEST(several_long_columns_are_narrowed)
{
    static const char *const head[] = {"NAMESPACE", "SNAPSHOT", "SOURCE", "STATE"};
    dc_autojson json_t *rows =
        json_pack("[[ssss]]", "monitoring", LONG_NAME, "statefulset/prometheus-kube-prometheus",
                  "Ready,Held,Undo");
    dc_autobuf struct dc_buf out = DC_BUF(1000);

    cli_format_table(&(struct cli_text){.namespaces = true, .columns = 80}, head, DC_LEN(head),
                     rows, &out);
    assert_int_equal(cli_count_rows(out.data, 80), cli_count_rows(out.data, 0));
}
