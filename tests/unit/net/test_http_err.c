// SPDX-License-Identifier: Apache-2.0
/* unit/net/test_http_err.c - each way in which a certificate can be wrong has its own advice. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "net/http.h"
#include "net/http_internal.h"

TEST(certificate_errors_get_specific_advice)
{
    /* The words of curl 7.88 with OpenSSL 3. */
    static const struct {
        const char *detail, *advice;
    } rows[] = {
        {"SSL: no alternative certificate subject name matches target host name 'a.example'",
         "is for another host name"},
        {"SSL: certificate subject name 'b.example' does not match target host name "
         "'a.example'",
         "is for another host name"},
        {"SSL certificate problem: certificate has expired", "has expired"},
        {"SSL certificate problem: certificate is not yet valid", "not valid yet"},
        {"SSL certificate problem: self-signed certificate", "its CA is unknown"},
        {"SSL certificate problem: unable to get local issuer certificate",
         "its CA is unknown"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};

        http_err_set(&err, CURLE_PEER_FAILED_VERIFICATION, "a.example/x", rows[i].detail, true);
        assert_int_equal(err.kind, DC_DENIED);
        if (!strstr(err.msg, rows[i].advice))
            fail_msg("%s", err.msg);
    }
}

TEST(unknown_host_is_persistent_but_a_refused_connection_is_not)
{
    struct dc_err unknown = {0}, down = {0};

    http_err_set(&unknown, CURLE_COULDNT_RESOLVE_HOST, "a.example/x", "", false);
    http_err_set(&down, CURLE_COULDNT_CONNECT, "a.example/x", "", false);
    assert_int_equal(unknown.kind, DC_REMOTE);
    assert_int_equal(unknown.sys, DC_HTTP_PERSISTENT_ERROR);
    assert_int_equal(down.sys, 0);
}
