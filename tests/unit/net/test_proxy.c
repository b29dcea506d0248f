// SPDX-License-Identifier: Apache-2.0
/* unit/net/test_proxy.c - which proxy the environment selects, and for which hosts. */
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "net/proxy.h"

static const char *const variables[] = {"http_proxy",  "HTTP_PROXY", "https_proxy",
                                        "HTTPS_PROXY", "all_proxy",  "ALL_PROXY",
                                        "no_proxy",    "NO_PROXY",   "REQUEST_METHOD"};

static int clear(void **state)
{
    (void)state;
    for (size_t i = 0; i < DC_LEN(variables); i++)
        unsetenv(variables[i]);
    return 0;
}

static const char *found(const struct dc_proxies *p, const char *text, struct dc_url *url)
{
    struct dc_err err = {0};

    if (dc_url_parse(text, url, &err) != 0)
        fail_msg("%s", err.msg);
    const struct dc_proxy *proxy = dc_proxies_find(p, url);
    dc_url_done(url);
    return proxy ? proxy->url : "";
}

TEST_WITH(proxy_is_chosen_by_scheme, clear, NULL)
{
    static const struct {
        const char *name, *value, *http, *https; /* "": none */
    } rows[] = {
        {"http_proxy", "http://p:3128", "http://p:3128", ""},
        {"HTTP_PROXY", "http://p:3128", "http://p:3128", ""},
        {"https_proxy", "http://p:3128/", "", "http://p:3128"},
        {"HTTPS_PROXY", "p:3128", "", "http://p:3128"},
        {"all_proxy", "socks5h://p", "socks5h://p", "socks5h://p"},
        {"ALL_PROXY", "https://[fd00::1]:8080", "https://[fd00::1]:8080",
         "https://[fd00::1]:8080"},
        {"http_proxy", " http://p:3128 \r\n", "http://p:3128", ""},
        {"http_proxy", "", "", ""},
        {"no_proxy", "x", "", ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_proxies p = {0};
        struct dc_url url = {0};
        struct dc_err err = {0};

        clear(state);
        setenv(rows[i].name, rows[i].value, 1);
        assert_int_equal(dc_proxies_read(&p, &err), 0);
        assert_string_equal(found(&p, "http://example.org/x", &url), rows[i].http);
        assert_string_equal(found(&p, "https://example.org/x", &url), rows[i].https);
        dc_proxies_done(&p);
    }
}

/* In a CGI program, the client controls HTTP_PROXY. */
TEST_WITH(http_proxy_is_ignored_in_a_cgi_program, clear, NULL)
{
    struct dc_proxies p = {0};
    struct dc_err err = {0};

    setenv("HTTP_PROXY", "http://p:3128", 1);
    setenv("REQUEST_METHOD", "GET", 1);
    assert_int_equal(dc_proxies_read(&p, &err), 0);
    assert_null(p.http.url);
}

TEST_WITH(users_stay_out_of_the_text, clear, NULL)
{
    static const char *const bad[] = {"ftp://some:secret@p", "http://", "http://some:secret@",
                                      "http://some:secret@p:port", "some secret"};
    struct dc_proxies p = {0};
    struct dc_err err = {0};

    setenv("https_proxy", "http://some:sec%40ret@p:3128", 1);
    assert_int_equal(dc_proxies_read(&p, &err), 0);
    assert_string_equal(p.https.url, "http://p:3128");
    assert_string_equal(p.https.user, "some");
    assert_string_equal(p.https.password, "sec@ret");
    dc_proxies_done(&p);
    for (size_t i = 0; i < DC_LEN(bad); i++) {
        setenv("https_proxy", bad[i], 1);
        if (dc_proxies_read(&p, &err) == 0)
            fail_msg("%s is a proxy", bad[i]);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_non_null(strstr(err.msg, "https_proxy"));
        assert_null(strstr(err.msg, "secret"));
        dc_err_clear(&err);
    }
}

TEST_WITH(no_proxy_exempts_matching_hosts, clear, NULL)
{
    static const struct {
        const char *except, *url;
        bool direct;
    } rows[] = {
        {"example.org", "http://example.org/x", true},
        {"example.org", "http://Mirror.Example.org./x", true},
        {"example.org", "http://notexample.org/x", false},
        {".example.org", "http://example.org/x", true},
        {"*.example.org.", "http://a.b.example.org/x", true},
        {"a, b,,example.org\n", "http://example.org/x", true},
        {"*", "http://192.0.2.1/x", true},
        {"example.org:8080", "http://example.org:8080/x", true},
        {"example.org:8080", "http://example.org/x", false},
        {"example.org:80", "http://example.org/x", true},
        {".svc,.cluster.local,10.0.0.0/8", "https://images.default.svc/x", true},
        {".svc,.cluster.local,10.0.0.0/8", "https://10.1.2.3/x", true},
        {".svc,.cluster.local,10.0.0.0/8", "https://11.1.2.3/x", false},
        {"10.1.2.3", "http://10.1.2.3:81/x", true},
        {"10.1.2.3:82", "http://10.1.2.3:81/x", false},
        {"2.3", "http://10.1.2.3/x", false},
        {"fd00::/8", "http://[fd00::1]/x", true},
        {"fd00::1", "http://[fd00::1]/x", true},
        {"[fd00::1]:81", "http://[fd00::1]:81/x", true},
        {"[fd00::1]:82", "http://[fd00::1]:81/x", false},
        {"fd00::/8", "http://example.org/x", false},
        {".", "http://example.org/x", false},
    };

    setenv("all_proxy", "p:3128", 1);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_proxies p = {0};
        struct dc_url url = {0};
        struct dc_err err = {0};

        setenv("no_proxy", rows[i].except, 1);
        assert_int_equal(dc_proxies_read(&p, &err), 0);
        if ((found(&p, rows[i].url, &url)[0] == '\0') != rows[i].direct)
            fail_msg("%s with no_proxy=%s", rows[i].url, rows[i].except);
        dc_proxies_done(&p);
    }
}
