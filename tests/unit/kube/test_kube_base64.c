// SPDX-License-Identifier: Apache-2.0
/* Base64 as in Secrets and kubeconfigs. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/text/base64.h"
#include "decant/cleanup.h"
#include "lib/test.h"

TEST(valid_base64_is_decoded_and_encoded)
{
    static const struct {
        const char *text, *plain;
    } cases[] = {
        {"", ""},
        {"Zg==", "f"},
        {"Zm8=", "fo"},
        {"Zm9v", "foo"},
        {"Zm9vYg==", "foob"},
        {"Zm9vYmE=", "fooba"},
        {"Zm9vYmFy", "foobar"},
        {"Zm9v\nYmFy\n", "foobar"},
        {" Z g = = ", "f"},
        {"+/8=", "\xfb\xff"},
    };
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_err err = {0};
        dc_autofree char *plain = NULL;
        size_t len = 99;

        assert_int_equal(dc_base64_decode(cases[i].text, &plain, &len, &err), 0);
        assert_int_equal(len, strlen(cases[i].plain));
        assert_string_equal(plain, cases[i].plain);
        dc_autofree char *coded = dc_base64_encode(plain, len);
        if (!strpbrk(cases[i].text, " \n"))
            assert_string_equal(coded, cases[i].text);
    }
}

TEST(invalid_base64_is_rejected)
{
    static const char *const cases[] = {
        "Z",    "Zg",    "Zg=",   "Zm9",       "Zg===", "Zm9v=",   "=",
        "Z-8=", "Zg==x", "Zm9vZ", "Zm9v=Zm9v", "é",     "Zg=\x01="};
    for (size_t i = 0; i < DC_LEN(cases); i++) {
        struct dc_err err = {0};
        char *plain = NULL;

        if (dc_base64_decode(cases[i], &plain, NULL, &err) != -1)
            fail_msg("\"%s\" was taken", cases[i]);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_null(plain);
    }
}

TEST(a_nul_byte_is_accepted_only_if_the_length_is_returned)
{
    struct dc_err err = {0};
    char *plain = NULL;
    size_t len = 0;

    assert_int_equal(dc_base64_decode("YQBi", &plain, NULL, &err), -1);
    dc_err_clear(&err);
    assert_int_equal(dc_base64_decode("YQBi", &plain, &len, &err), 0);
    assert_int_equal(len, 3);
    assert_memory_equal(plain, "a\0b", 4);
    free(plain);
}
