// SPDX-License-Identifier: Apache-2.0
/* test_cli_images.c - the output of decant images. */
#include <string.h>

#include "cli/commands.h"
#include "lib/test.h"

#define NOW_MS 1767225600000 /* 2026-01-01T00:00:00Z */

static const char crons[] =
    "[{\"metadata\":{\"namespace\":\"os\",\"name\":\"c\"},\"spec\":{\"managedDataSource\":"
    "\"debian\"},\"status\":{\"lastImportedPVC\":{\"name\":\"debian-1\"},"
    "\"lastImportTimestamp\":\"2025-12-29T00:00:00Z\",\"lastExecutionTimestamp\":"
    "\"2025-12-31T21:00:00Z\",\"conditions\":[{\"type\":\"UpToDate\",\"status\":\"True\","
    "\"reason\":\"UpToDate\",\"message\":\"m\"}]}},"
    "{\"metadata\":{\"namespace\":\"os\",\"name\":\"d\"},\"spec\":{\"managedDataSource\":"
    "\"fedora\"},\"status\":{\"conditions\":[{\"type\":\"UpToDate\",\"status\":\"False\","
    "\"reason\":\"NoDigest\",\"message\":\"HTTP 404\"}]}},"
    "{\"metadata\":{\"namespace\":\"os\",\"name\":\"e\"},\"spec\":{\"managedDataSource\":"
    "\"new\"}}]";

TEST(the_table_shows_each_image_and_its_state)
{
    dc_autojson json_t *all = json_loads(crons, 0, NULL);
    dc_autobuf struct dc_buf page = DC_BUF(1 << 16);

    cli_images_table(&(struct cli_text){0}, all, NOW_MS, &page);
    assert_string_equal(page.data, "DATASOURCE  IMAGE     AGE     CHECKED  STATE\n"
                                   "debian      debian-1  3 days  3 h      UpToDate\n"
                                   "fedora      -         -       -        NoDigest\n"
                                   "    HTTP 404\n"
                                   "new         -         -       -        NotSeen\n"
                                   "    no controller has reported on it yet\n");
    dc_autobuf struct dc_buf wide = DC_BUF(1 << 16);
    cli_images_table(&(struct cli_text){.namespaces = true}, all, NOW_MS, &wide);
    assert_non_null(strstr(wide.data, "\nos         debian "));
}

/* A managed DataSource is shown in its DataImportCron's row instead. */
TEST(only_unmanaged_datasources_get_their_own_row)
{
    dc_autojson json_t *all = json_loads(crons, 0, NULL);
    dc_autojson json_t *datasources = json_loads(
        "[{\"metadata\":{\"namespace\":\"os\",\"name\":\"debian\"}},"
        "{\"metadata\":{\"namespace\":\"other\",\"name\":\"debian\"},\"created\":"
        "\"2025-12-30T00:00:00Z\",\"status\":{\"source\":{\"pvc\":{\"name\":\"disk\"}},"
        "\"conditions\":[{\"type\":\"Ready\",\"status\":\"True\",\"reason\":\"Ready\"}]}},"
        "{\"metadata\":{\"namespace\":\"os\",\"name\":\"win\"},\"status\":{\"source\":{"
        "\"snapshot\":{\"name\":\"w-1\"}},\"conditions\":[{\"type\":\"Ready\",\"status\":"
        "\"False\",\"reason\":\"NotFound\",\"message\":\"gone\"}]}}]",
        0, NULL);
    dc_autojson json_t *made = cli_find_unmanaged_datasources(all, datasources);
    dc_autobuf struct dc_buf page = DC_BUF(1 << 16);

    cli_images_table(&(struct cli_text){0}, made, NOW_MS, &page);
    assert_string_equal(page.data, "DATASOURCE  IMAGE  AGE     CHECKED  STATE\n"
                                   "debian      disk   2 days  -        Ready\n"
                                   "win         w-1    -       -        NotFound\n"
                                   "    gone\n");
}

TEST(json_has_ages_in_seconds_or_null)
{
    dc_autojson json_t *all = json_loads(crons, 0, NULL);
    dc_autojson json_t *made = cli_images_json(all, NOW_MS);
    const json_t *items = json_object_get(made, "items");

    assert_int_equal(json_array_size(items), 3);
    assert_int_equal(dc_json_int(json_array_get(items, 0), "age_seconds"), 3 * 86400);
    assert_true(dc_json_bool(json_array_get(items, 0), "up_to_date"));
    assert_true(json_is_null(json_object_get(json_array_get(items, 1), "age_seconds")));
}
