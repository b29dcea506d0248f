// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_source_version.c - which changes of ETag, date and size make another version. */
#include "base/num.h"
#include "lib/test.h"
#include "source/http/file_version.h"

#define MONDAY  "Mon, 01 Jan 2024 00:00:00 GMT"
#define TUESDAY "Tue, 02 Jan 2024 00:00:00 GMT"

TEST(every_known_validator_counts)
{
    static const struct {
        const char *name;
        struct dc_version known, seen;
        enum dc_version_match match;
    } rows[] = {
        {"nothing differs", {"\"1\"", MONDAY, 9}, {"\"1\"", MONDAY, 9}, DC_VERSION_SAME},
        {"another ETag", {"\"1\"", MONDAY, 9}, {"\"2\"", MONDAY, 9}, DC_VERSION_DOUBTFUL},
        {"another date", {"\"1\"", MONDAY, 9}, {"\"1\"", TUESDAY, 9}, DC_VERSION_DOUBTFUL},
        {"the ETag is gone", {"\"1\"", MONDAY, 9}, {"", MONDAY, 9}, DC_VERSION_DOUBTFUL},
        {"another weak ETag",
         {"W/\"1\"", MONDAY, 9},
         {"W/\"2\"", MONDAY, 9},
         DC_VERSION_DOUBTFUL},
        {"another size", {"\"1\"", MONDAY, 9}, {"\"1\"", MONDAY, 8}, DC_VERSION_RESIZED},
        {"only the date was known", {"", MONDAY, 0}, {"\"1\"", MONDAY, 9}, DC_VERSION_SAME},
        {"an ETag with a space, and no size",
         {"\"a b\"", "", 9},
         {"\"a b\"", MONDAY, 0},
         DC_VERSION_SAME},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        char text[DC_VERSION_TEXT];

        print_message("%s\n", rows[i].name);
        dc_version_print(&rows[i].known, text);
        const struct dc_version known = dc_version_parse(text, rows[i].known.bytes);
        assert_string_equal(known.etag, rows[i].known.etag);
        assert_string_equal(known.date, rows[i].known.date);
        assert_int_equal(dc_version_compare(&known, &rows[i].seen), rows[i].match);
    }
}

TEST(conditions_prefer_a_strong_etag)
{
    const struct dc_version strong = {"\"1\"", MONDAY, 0}, weak = {"W/\"1\"", MONDAY, 0};

    assert_string_equal(dc_version_get_condition(&strong), "\"1\"");
    assert_string_equal(dc_version_get_condition(&weak), MONDAY);
}
