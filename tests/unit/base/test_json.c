// SPDX-License-Identifier: Apache-2.0
/* base/text/json.c: accessors return nothing for missing values and wrong types. */
#include "base/text/json.h"
#include "lib/test.h"

#include <string.h>

static const char text[] = "{\"metadata\":{\"name\":\"p\",\"labels\":{\"a.b/c\":\"v\"},"
                           "\"annotations\":{\"x/y\":\"z\",\"nul\":\"a\\u0000b\"}},"
                           "\"spec\":{\"size\":\"10Ki\",\"n\":9007199254740993,\"on\":true,"
                           "\"claimRef\":{\"uid\":\"u-1\"}}}";

TEST(paths_return_only_values_of_the_right_type)
{
    struct dc_err err = {0};
    dc_autojson json_t *j = NULL;

    assert_int_equal(dc_json_parse(text, strlen(text), &j, &err), 0);
    assert_string_equal(dc_json_str(j, "spec.claimRef.uid"), "u-1");
    assert_null(dc_json_str(j, "spec.claimRef.uid.more"));
    assert_null(dc_json_str(j, "spec.n"));
    assert_string_equal(dc_json_text_or_empty(j, "spec.missing"), "");
    assert_true(dc_json_text_is(j, "metadata.name", "p"));
    assert_false(dc_json_text_is(j, "metadata.name", ""));
    assert_true(dc_json_text_is(j, "spec.missing", ""));
    assert_false(dc_json_is_deleting(j));
    assert_false(dc_json_has_condition(j, "Ready"));
    assert_int_equal(dc_json_quantity(j, "spec.size"), 10240);
    assert_int_equal(dc_json_quantity(j, "metadata.name"), 0);
    assert_true(dc_json_int(j, "spec.n") == 9007199254740993);
    assert_int_equal(dc_json_int(j, "spec.on"), 0);
    assert_true(dc_json_bool(j, "spec.on"));
    assert_null(dc_json_at(NULL, "spec"));
}

TEST(labels_and_annotations_are_found_by_key)
{
    struct dc_err err = {0};
    dc_autojson json_t *j = NULL;

    assert_int_equal(dc_json_parse(text, strlen(text), &j, &err), 0);
    assert_string_equal(dc_json_label(j, "a.b/c"), "v");
    assert_string_equal(dc_json_annotation(j, "x/y"), "z");
    assert_null(dc_json_annotation(j, "nul")); /* it contains a NUL, so strlen would be wrong */
    assert_null(dc_json_label(j, "x/y"));
}

TEST(parse_error_gives_the_line)
{
    static const char *const bad[] = {"", "{", "{\"a\":1,\"a\":2}", "[1,2] x",
                                      "{\"a\":\"\xff\"}"};

    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct dc_err err = {0};
        json_t *j = NULL;

        assert_int_equal(dc_json_parse(bad[i], strlen(bad[i]), &j, &err), -1);
        assert_int_equal(err.kind, DC_CORRUPT);
        assert_non_null(strstr(err.msg, "line"));
        assert_null(j);
    }
}

TEST(find_returns_the_first_matching_element)
{
    struct dc_err err = {0};
    static const char list[] = "[{\"type\":\"A\",\"n\":1},3,{\"type\":\"B\",\"n\":2},"
                               "{\"type\":\"B\",\"n\":3},{\"type\":4}]";
    dc_autojson json_t *array = NULL;

    assert_int_equal(dc_json_parse(list, strlen(list), &array, &err), 0);
    assert_int_equal(dc_json_int(dc_json_find(array, "type", "A"), "n"), 1);
    assert_int_equal(dc_json_int(dc_json_find(array, "type", "B"), "n"), 2); /* the first */
    assert_null(dc_json_find(array, "type", "C"));
    assert_null(dc_json_find(array, "name", "A"));
    assert_null(dc_json_find(json_array_get(array, 0), "type", "A")); /* no array */
    assert_null(dc_json_find(NULL, "type", "A"));
}

TEST(conditions_are_found_by_type)
{
    dc_autojson json_t *object =
        json_pack("{s{s[{ss ss} {ss ss}]}}", "status", "conditions", "type", "Bound", "status",
                  "True", "type", "Ready", "status", "False");
    const json_t *ready = json_array_get(dc_json_at(object, "status.conditions"), 1);

    assert_ptr_equal(dc_json_condition(object, "Ready"), ready);
    assert_ptr_equal(dc_json_status_condition(dc_json_at(object, "status"), "Ready"), ready);
    assert_null(dc_json_condition(object, "Other"));
    assert_null(dc_json_condition(NULL, "Ready"));
    assert_true(dc_json_has_condition(object, "Bound"));
    assert_false(dc_json_has_condition(object, "Ready"));
}

TEST(an_unusable_annotation_is_empty)
{
    dc_autojson json_t *j = json_loads(text, JSON_ALLOW_NUL, NULL);

    assert_string_equal(dc_json_annotation_or_empty(j, "x/y"), "z");
    assert_string_equal(dc_json_annotation_or_empty(j, "nul"), "");
    assert_string_equal(dc_json_annotation_or_empty(j, "other"), "");
    assert_string_equal(dc_json_annotation_or_empty(NULL, "x/y"), "");
}

TEST(times_are_read_and_written)
{
    dc_autojson json_t *j =
        json_pack("{ss ss so so}", "exact", "1970-01-01T00:01:01.500Z", "bad", "soon", "first",
                  dc_time_to_json(1), "last", dc_time_to_json(INT64_MAX));

    assert_int_equal(dc_time_ms(j, "exact"), 61500);
    assert_int_equal(dc_time_s(j, "exact"), 61);
    assert_int_equal(dc_time_s(j, "bad"), 0);
    assert_int_equal(dc_time_ms(j, "missing"), 0);
    assert_int_equal(dc_time_age_s(j, "exact", 64499), 2);
    assert_int_equal(dc_time_age_s(j, "exact", 1000), 0);
    assert_int_equal(dc_time_age_s(j, "bad", 1000), -1);
    assert_string_equal(dc_json_str(j, "first"), "1970-01-01T00:00:01Z");
    assert_string_equal(dc_json_str(j, "last"), "9999-12-31T23:59:59Z");
    assert_null(dc_time_to_json(0));
    assert_null(dc_time_to_json(-1));
}
