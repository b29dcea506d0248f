// SPDX-License-Identifier: Apache-2.0
/* Finding values in JSON text, whatever its strings contain. */
#include <string.h>

#include "base/num.h"
#include "kube/json_span.h"
#include "lib/test.h"

static const char text[] = " {\"a\":\"\\\"b\\\":1 }\\\\\", \"in\" : "
                           "{\"b\":[\"]\"]},\n\"x\":\"b\",\"b\":[true,{},-1.5]}";

static void assert_span(struct dc_json_span span, const char *want)
{
    assert_int_equal(span.len, strlen(want));
    assert_memory_equal(span.at, want, span.len);
}

TEST(object_members_and_array_items_are_found)
{
    const struct dc_json_span all = dc_span_first(text, strlen(text)),
                              b = dc_span_member(all, "b");
    struct dc_json_span item = {0};

    assert_span(b, "[true,{},-1.5]");
    assert_true(dc_span_next(b, &item) && dc_span_is_true(item));
    assert_true(dc_span_next(b, &item) && !dc_span_is_true(item));
    assert_true(dc_span_next(b, &item));
    assert_span(item, "-1.5");
    assert_false(dc_span_next(b, &item));
    assert_true(dc_span_is(dc_span_member(all, "x"), "b"));
    assert_false(dc_span_is(dc_span_member(all, "x"), ""));

    dc_autojson json_t *a = dc_span_parse(dc_span_member(all, "a"));
    assert_string_equal(json_string_value(a), "\"b\":1 }\\");
}

TEST(missing_or_malformed_values_give_an_empty_span)
{
    const struct dc_json_span all = dc_span_first(text, strlen(text));

    assert_null(dc_span_member(all, "c").at);
    assert_null(dc_span_member(dc_span_member(all, "c"), "b").at);
    assert_null(dc_span_member(dc_span_member(all, "x"), "b").at);
    assert_false(dc_span_next(all, &(struct dc_json_span){0}));
    assert_null(dc_span_parse((struct dc_json_span){0}));
    for (size_t len = 0; len < strlen(text); len++)
        assert_null(dc_span_first(text, len).at);
}
