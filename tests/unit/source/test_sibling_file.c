// SPDX-License-Identifier: Apache-2.0
/*
 * unit/source/test_sibling_file.c - the URL of a file next to a source stays in the same
 * directory, on the same host.
 */
#include "base/num.h"
#include "decant/cleanup.h"
#include "lib/test.h"
#include "source/sibling_file.h"

TEST(sibling_url_is_built_and_escaped)
{
    static const char *const rows[][3] = {
        {"https://h/d/a.vmdk", "b c.vmdk", "https://h/d/b%20c.vmdk"},
        {"https://h/a.vmdk?dcPath=x/y&dsName=z", "b", "https://h/b?dcPath=x/y&dsName=z"},
        {"https://h", "@b", "https://h/%40b"},
        {"https://me:p%2F@h:8/a", "%2e%2e?#;", "https://me:p%2F@h:8/%252e%252e%3F%23%3B"},
        {"s3://bucket/a.vmdk#eu-west-1", "b", "s3://bucket/b#eu-west-1"},
        {"s3+https://h/bucket/d/a.vmdk", "b+c", "s3+https://h/bucket/d/b%2Bc"},
        {"s3://bucket/a.vmdk?versionId=1", "b", NULL},
        {"gs://bucket/a.vmdk?generation=1", "b", NULL},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct dc_source_spec spec = {.kind = DC_SOURCE_HTTP, .url = rows[i][0]};
        struct dc_err err = {0};
        dc_autofree char *url = source_sibling_locate(&spec, rows[i][1], &err);

        assert_int_equal(err.kind, rows[i][2] ? DC_OK : DC_UNSUPPORTED);
        if (rows[i][2])
            assert_string_equal(url, rows[i][2]);
    }
}
