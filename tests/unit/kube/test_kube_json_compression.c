// SPDX-License-Identifier: Apache-2.0
/*
 * test_kube_json_compression.c - replacing keys and common values with codes shortens JSON
 * text, and is reversible.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "kube/json_compression.h"
#include "lib/test.h"

static const struct dc_kube_own_values own = {{"disk", "7c9d0a9e", ""}};

/* Returns the compressed text. */
static char *round_trip(struct dc_kube_text_codes *c, const char *text)
{
    char *coded = strdup(text);

    assert_non_null(coded);
    dc_kube_text_encode(c, &own, coded);
    dc_autofree char *back = dc_kube_text_decode(c, &own, coded);
    assert_string_equal(back, text);
    return coded;
}

TEST(keys_and_values_without_digits_are_replaced_by_codes)
{
    DC_AUTO(dc_kube_text_codes_done) struct dc_kube_text_codes c = {0};
    dc_autofree char *coded =
        round_trip(&c, "{\"metadata\":{\"name\":\"name\",\"list\":[1,\"name\",\"v1\"]}}");

    assert_string_equal(coded, "{\1\200{\1\201\1\202,\1\203[1,\1\202,\"v1\"]}}");
}

TEST(an_objects_own_values_are_replaced_only_as_whole_strings)
{
    DC_AUTO(dc_kube_text_codes_done) struct dc_kube_text_codes c = {0};
    dc_autofree char *coded =
        round_trip(&c, "{\"disk\":[\"disk\",\"7c9d0a9e\",\"7c9d\",\"7c9d0a9e-1\",\"\"]}");

    assert_string_equal(coded, "{\1\200[\"\21\",\"\22\",\"7c9d\",\"7c9d0a9e-1\",\1\201]}");
}

TEST(values_leave_codes_for_keys)
{
    DC_AUTO(dc_kube_text_codes_done) struct dc_kube_text_codes c = {0};
    char text[64];

    for (int i = 0; i < 26 * 26; i++) {
        (void)snprintf(text, sizeof text, "[\"value-%c%c\",\"Value-%c%c\"]", 'a' + i / 26,
                       'a' + i % 26, 'a' + i / 26, 'a' + i % 26);
        free(round_trip(&c, text));
    }
    dc_autofree char *coded = round_trip(&c, "{\"late\":[\"value-aa\",\"value-zz\"]}");
    assert_string_equal(coded, "{\3\200[\1\200,\"value-zz\"]}");
}

TEST(quotes_and_colons_in_strings_are_text)
{
    DC_AUTO(dc_kube_text_codes_done) struct dc_kube_text_codes c = {0};
    dc_autofree char *coded = round_trip(
        &c,
        "{\"\":\"\\\\\",\"a\\\":\":\"{\\\"inner\\\":1}\",\"größe\":\"\\u0001:é\",\"z\":\":\"}");

    assert_non_null(strstr(coded, "inner"));
    assert_null(strstr(coded, "größe"));
}

TEST(keys_stay_as_text_when_the_codes_run_out)
{
    DC_AUTO(dc_kube_text_codes_done) struct dc_kube_text_codes c = {0};
    char text[64];

    for (int i = 0; i < 2000; i++) {
        (void)snprintf(text, sizeof text, "{\"always\":1,\"key-%d\":2}", i);
        dc_autofree char *coded = round_trip(&c, text);
        assert_null(strstr(coded, "always"));
        assert_int_equal(strstr(coded, "key-") != NULL, i >= 767);
    }
}
