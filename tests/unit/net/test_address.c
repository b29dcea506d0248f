// SPDX-License-Identifier: Apache-2.0
/* unit/net/test_address.c - which addresses a policy lets through. */
#include <arpa/inet.h>
#include <string.h>
#include <sys/un.h>

#include "base/num.h"
#include "lib/test.h"
#include "net/address_policy.h"

#define LIST(...)         \
    (const char *const[]) \
    {                     \
        __VA_ARGS__, NULL \
    }

static struct sockaddr_storage address(const char *text)
{
    struct sockaddr_storage at = {.ss_family = strchr(text, ':') ? AF_INET6 : AF_INET};
    void *bytes = at.ss_family == AF_INET ? (void *)&((struct sockaddr_in *)&at)->sin_addr
                                          : (void *)&((struct sockaddr_in6 *)&at)->sin6_addr;

    assert_int_equal(inet_pton(at.ss_family, text, bytes), 1);
    return at;
}

TEST(allow_rules_override_deny_rules)
{
    static const struct {
        const char *allow[3], *deny[4], *at, *rule; /* rule NULL: let through */
    } rows[] = {
        {{NULL}, {NULL}, "10.1.2.3", NULL},
        {{"192.0.2.0/24"},
         {NULL},
         "10.1.2.3",
         NULL}, /* nothing is refused that is not denied */
        {{NULL}, {"10.0.0.0/8"}, "10.1.2.3", "10.0.0.0/8"},
        {{NULL}, {"10.0.0.0/8"}, "11.0.0.0", NULL},
        {{NULL}, {"10.9.9.9/8"}, "10.1.2.3", "10.9.9.9/8"},
        {{"10.1.0.0/16"}, {"10.0.0.0/8"}, "10.1.2.3", NULL},
        {{"10.1.2.3"}, {"10.0.0.0/8"}, "10.1.2.3", NULL},
        {{"10.1.2.4"}, {"10.0.0.0/8"}, "10.1.2.3", "10.0.0.0/8"},
        {{NULL}, {"fd00::/8", "10.0.0.0/8"}, "10.1.2.3", "10.0.0.0/8"},
        {{NULL}, {"0.0.0.0/0"}, "255.255.255.255", "0.0.0.0/0"},
        {{NULL}, {"0.0.0.0/0"}, "2001:db8::1", NULL},
        {{NULL}, {"192.0.2.64/26"}, "192.0.2.127", "192.0.2.64/26"},
        {{NULL}, {"192.0.2.64/26"}, "192.0.2.128", NULL},
        {{NULL}, {"192.0.2.1"}, "192.0.2.1", "192.0.2.1"},
        {{NULL}, {"192.0.2.1"}, "192.0.2.0", NULL},
        {{NULL}, {"fd00::/8"}, "fdff::1", "fd00::/8"},
        {{NULL}, {"fd00::/8"}, "fe00::1", NULL},
        {{NULL}, {"2001:db8::/33"}, "2001:db8:7fff::1", "2001:db8::/33"},
        {{NULL}, {"2001:db8::/33"}, "2001:db8:8000::1", NULL},
        {{NULL}, {"::1"}, "::1", "::1"},
        {{NULL}, {"::/0"}, "::1", "::/0"},
        /* IPv4-mapped IPv6 addresses */
        {{NULL}, {"10.0.0.0/8"}, "::ffff:10.1.2.3", "10.0.0.0/8"},
        {{"10.1.2.3"}, {"10.0.0.0/8"}, "::ffff:10.1.2.3", NULL},
        {{NULL}, {"::ffff:10.0.0.0/104"}, "10.1.2.3", "::ffff:10.0.0.0/104"},
        {{NULL}, {"::ffff:10.0.0.0/104"}, "::ffff:10.1.2.3", "::ffff:10.0.0.0/104"},
        {{NULL}, {"::/0"}, "::ffff:10.1.2.3", NULL},
        /* this host, by its other names */
        {{NULL}, {"127.0.0.0/8"}, "0.0.0.0", "127.0.0.0/8"},
        {{NULL}, {"127.0.0.0/8"}, "::ffff:0.0.0.0", "127.0.0.0/8"},
        {{NULL}, {"::1"}, "::", "::1"},
        {{NULL}, {"0.0.0.0"}, "127.0.0.1", NULL},
        {{NULL}, {"0.0.0.0"}, "0.0.0.0", "0.0.0.0"},
        {{"0.0.0.0"}, {"127.0.0.0/8", "0.0.0.0"}, "0.0.0.0", "127.0.0.0/8"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct sockaddr_storage at = address(rows[i].at);
        struct dc_addresses *a = NULL;
        const char *rule = NULL;
        struct dc_err err = {0};

        assert_int_equal(dc_addresses_new(rows[i].allow, rows[i].deny, &a, &err), 0);
        bool ok = dc_addresses_allow(a, (struct sockaddr *)&at, &rule);
        if (ok != !rows[i].rule)
            fail_msg("row %zu: %s, %s", i, rows[i].at, rule ? rule : "allowed");
        if (rows[i].rule)
            assert_string_equal(rule, rows[i].rule);
        assert_int_equal(dc_addresses_has_deny_rules(a), rows[i].deny[0] != NULL);
        dc_addresses_free(a);
    }
}

TEST(other_families_are_refused)
{
    const struct sockaddr_un at = {.sun_family = AF_UNIX, .sun_path = "/run/x"};
    struct dc_addresses *a = NULL;
    char text[DC_ADDRESS_TEXT];
    const char *rule = NULL;
    struct dc_err err = {0};

    assert_true(dc_addresses_allow(NULL, (const struct sockaddr *)&at, &rule));
    assert_int_equal(dc_addresses_new(NULL, LIST("10.0.0.0/8"), &a, &err), 0);
    assert_false(dc_addresses_allow(a, (const struct sockaddr *)&at, &rule));
    assert_non_null(rule);
    assert_non_null(strstr(dc_address_text((const struct sockaddr *)&at, text), "unknown"));
    dc_addresses_free(a);
    struct sockaddr_storage v6 = address("2001:db8::1");
    assert_string_equal(dc_address_text((struct sockaddr *)&v6, text), "2001:db8::1");
}

TEST(bad_entries_are_named)
{
    static const char *const bad[] = {
        "",
        "/",
        "10.0.0.0/33",
        "10.0.0.0/",
        "10.0.0.0/-1",
        "10.0.0.0/8/8",
        "10.0.0/8",
        "fd00::/129",
        "fe80::1%eth0",
        "localhost",
        "10.0.0.0/8 ",
        "[::1]",
        "010.0.0.1",
        "10.0.0.1-10.0.0.9",
        "0000000000000000000000000000000000000000000000000000000000000000000000001.2.3.4",
    };
    const char *many[DC_ADDRESSES_MAX + 2];
    struct dc_addresses *a = NULL;

    for (size_t i = 0; i < 2 * DC_LEN(bad); i++) {
        const char *const *list = LIST("192.0.2.1", bad[i / 2]);
        struct dc_err err = {0};

        int rc = dc_addresses_new(i % 2 ? list : NULL, i % 2 ? NULL : list, &a, &err);
        if (rc == 0)
            fail_msg("\"%s\" was taken", bad[i / 2]);
        assert_int_equal(err.kind, DC_BAD_INPUT);
        assert_non_null(strstr(err.msg, i % 2 ? "to allow" : "to deny"));
        char quoted[90] = "\"";
        strncat(quoted, bad[i / 2], 70);
        assert_non_null(strstr(err.msg, quoted));
        assert_null(a);
    }
    for (size_t i = 0; i <= DC_ADDRESSES_MAX; i++)
        many[i] = "192.0.2.1";
    many[DC_ADDRESSES_MAX + 1] = NULL;
    struct dc_err err = {0};
    assert_int_equal(dc_addresses_new(NULL, many, &a, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_err_clear(&err);
    assert_int_equal(dc_addresses_new(NULL, many + 1, &a, &err), 0);
    dc_addresses_free(a);
}

TEST(address_lists_are_compared_by_content)
{
    struct dc_addresses *a = NULL, *b = NULL, *c = NULL;
    struct dc_err err = {0};

    assert_int_equal(dc_addresses_new(LIST("::1"), LIST("::/0"), &a, &err), 0);
    assert_int_equal(dc_addresses_new(LIST("::1"), LIST("::/0"), &b, &err), 0);
    assert_int_equal(dc_addresses_new(LIST("::1"), NULL, &c, &err), 0);
    assert_true(dc_addresses_same(a, b));
    assert_false(dc_addresses_same(a, c));
    assert_true(dc_addresses_same(c, NULL)); /* neither refuses anything */
    assert_false(dc_addresses_same(NULL, a));
    dc_addresses_free(b);
    assert_int_equal(dc_addresses_new(LIST("::2"), LIST("::/0"), &b, &err), 0);
    assert_false(dc_addresses_same(a, b));
    dc_addresses_free(a);
    dc_addresses_free(b);
    dc_addresses_free(c);
    dc_addresses_free(NULL);
}
