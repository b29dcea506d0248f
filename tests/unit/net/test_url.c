// SPDX-License-Identifier: Apache-2.0
/* unit/net/test_url.c - origins, redirects, and secrets that are removed from a URL's text. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "net/url.h"

TEST(credentials_are_removed_from_the_url)
{
    struct dc_url u = {0};
    struct dc_err err = {0};

    assert_int_equal(
        dc_url_parse("https://a%40b:p%3Aw@Host.example/disk.img?token=1#x", &u, &err), 0);
    assert_string_equal(u.user, "a@b");
    assert_string_equal(u.password, "p:w");
    assert_string_equal(u.origin, "https://host.example:443");
    assert_null(strstr(u.text, "p%3Aw"));
    assert_null(strchr(u.text, '#'));
    assert_non_null(strstr(u.text, "?token=1"));
    assert_null(strstr(u.name, "token"));
    assert_true(u.https);
    dc_url_done(&u);
}

TEST(only_http_urls_are_accepted)
{
    static const char *const bad[] = {"",         "ftp://host/x",  "file:///etc/passwd",
                                      "https://", "http://ho st/", "nonsense://x"};

    for (size_t i = 0; i < DC_LEN(bad); i++) {
        struct dc_url u = {0};
        struct dc_err err = {0};

        assert_int_equal(dc_url_parse(bad[i], &u, &err), -1);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_null(u.text);
    }
}

/* As people paste them, and as servers redirect. */
TEST(pasted_urls_are_cleaned_up)
{
    static const char *const rows[][2] = {
        {" http://a/x ", "http://a/x"},
        {"http://a/x\r\n", "http://a/x"},
        {"\xef\xbb\xbfhttp://a/x", "http://a/x"},
        {"\"http://a/x\"", "http://a/x"},
        {"'http://a/x'", "http://a/x"},
        {"http://a/x'", "http://a/x'"},
        {"http://a/my disk.img?a=b c", "http://a/my%20disk.img?a=b%20c"},
        {"http://a/my%20disk.img", "http://a/my%20disk.img"},
    };
    struct dc_url url = {0}, next = {0};
    struct dc_err err = {0};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_int_equal(dc_url_parse(rows[i][0], &url, &err), 0);
        assert_string_equal(url.text, rows[i][1]);
        assert_int_equal(dc_url_follow(&url, "/my disk.img", &next, &err), 0);
        assert_string_equal(next.text, "http://a/my%20disk.img");
        dc_url_done(&url);
        dc_url_done(&next);
    }
    assert_int_equal(dc_url_parse("http://a/x\ny", &url, &err), -1);
    assert_non_null(strstr(err.msg, "the url: character 11 is a line break"));
    char *plain = dc_url_unescape("/a%20b%2Fc");
    assert_string_equal(plain, "/a b/c");
    free(plain);
    assert_null(dc_url_unescape("/a%00b"));
}

TEST(redirect_location_is_resolved_against_the_base)
{
    static const struct {
        const char *base, *location, *want;
        bool same;
    } rows[] = {
        {"http://a/x/y", "z", "http://a/x/z", true},
        {"http://a/x/y?q", "/z?r", "http://a/z?r", true},
        {"http://a/x", "http://A:80/z", "http://A:80/z", true},
        {"http://a/x", "http://a:81/z", "http://a:81/z", false},
        {"http://a/x", "https://a/z", "https://a/z", false},
        {"http://a/x", "//b/z", "http://b/z", false},
        {"http://a/x", "http://u:p@b/z", "http://b/z", false},
        {"https://a/x", "https://a:443/", "https://a:443/", true},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_url base = {0}, next = {0};
        struct dc_err err = {0};

        assert_int_equal(dc_url_parse(rows[i].base, &base, &err), 0);
        assert_int_equal(dc_url_follow(&base, rows[i].location, &next, &err), 0);
        assert_string_equal(next.text, rows[i].want);
        assert_null(next.user);
        assert_int_equal(dc_url_same_origin(&base, &next), rows[i].same);
        dc_url_done(&base);
        dc_url_done(&next);
    }
}

TEST(refuses_other_schemes_on_the_way)
{
    struct dc_url base = {0}, next = {0};
    struct dc_err err = {0};

    assert_int_equal(dc_url_parse("http://a/x", &base, &err), 0);
    assert_int_equal(dc_url_follow(&base, "file:///etc/passwd", &next, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_url_done(&base);
}
