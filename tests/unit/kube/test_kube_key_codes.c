// SPDX-License-Identifier: Apache-2.0
/* test_kube_key_codes.c - a text with codes for its keys is shorter, keeps its values, and comes back as it was. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "kube/key_codes.h"

/* The shortened text. */
static char *round_trip(struct dc_kube_key_codes *c, const char *text)
{
    char *coded = strdup(text);

    assert_non_null(coded);
    dc_kube_keys_encode(c, coded);
    dc_autofree char *back = dc_kube_keys_decode(c, coded);
    assert_string_equal(back, text);
    return coded;
}

static void keys_go_and_values_stay(void **state)
{
    DC_AUTO(dc_kube_key_codes_done) struct dc_kube_key_codes c = {0};
    dc_autofree char *coded =
        round_trip(&c, "{\"metadata\":{\"name\":\"name\",\"list\":[1,\"metadata\"]}}");

    (void)state;
    assert_string_equal(coded, "{\1\200{\1\201\"name\",\1\202[1,\"metadata\"]}}");
}

static void quotes_and_colons_in_strings_are_text(void **state)
{
    DC_AUTO(dc_kube_key_codes_done) struct dc_kube_key_codes c = {0};
    dc_autofree char *coded = round_trip(
        &c,
        "{\"\":\"\\\\\",\"a\\\":\":\"{\\\"inner\\\":1}\",\"größe\":\"\\u0001:é\",\"z\":\":\"}");

    (void)state;
    assert_non_null(strstr(coded, "inner"));
    assert_null(strstr(coded, "größe"));
}

static void more_keys_than_codes(void **state)
{
    DC_AUTO(dc_kube_key_codes_done) struct dc_kube_key_codes c = {0};
    char text[64];

    (void)state;
    for (int i = 0; i < 2000; i++) {
        (void)snprintf(text, sizeof text, "{\"always\":1,\"key-%d\":2}", i);
        dc_autofree char *coded = round_trip(&c, text);
        assert_null(strstr(coded, "always"));
        assert_int_equal(strstr(coded, "key-") != NULL, i >= 511);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(keys_go_and_values_stay),
        cmocka_unit_test(quotes_and_colons_in_strings_are_text),
        cmocka_unit_test(more_keys_than_codes),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
