// SPDX-License-Identifier: Apache-2.0
/* net/http_err.c - maps curl error codes to error kinds and advice. */
#include "net/http_internal.h"

#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "net/http.h"

static const struct {
    CURLcode rc;
    enum dc_err_kind kind;
    const char *hint;
} meanings[] = {
    {CURLE_UNSUPPORTED_PROTOCOL, DC_BAD_INPUT, "expected http:// or https://"},
    {CURLE_URL_MALFORMAT, DC_BAD_INPUT, "expected http://host/path or https://host/path"},
    {CURLE_COULDNT_RESOLVE_PROXY, DC_REMOTE, "check http_proxy and https_proxy"},
    {CURLE_COULDNT_RESOLVE_HOST, DC_REMOTE,
     "check the host name and DNS; for a Service in another namespace, use NAME.NAMESPACE"},
    {CURLE_COULDNT_CONNECT, DC_REMOTE,
     "check that the server is running and can be reached from here"},
    {CURLE_PARTIAL_FILE, DC_REMOTE, "the server closed the connection too early"},
    {CURLE_GOT_NOTHING, DC_REMOTE, "the server closed the connection without a response"},
    {CURLE_OUT_OF_MEMORY, DC_NO_MEMORY, "out of memory"},
    {CURLE_PEER_FAILED_VERIFICATION, DC_DENIED,
     "the server's certificate is not trusted, because its CA is unknown"},
    {CURLE_SSL_CACERT_BADFILE, DC_BAD_INPUT,
     "the CA certificates cannot be read; expected PEM"},
    {CURLE_SSL_CERTPROBLEM, DC_BAD_INPUT,
     "the client certificate cannot be used; expected PEM"},
    {CURLE_SSL_CONNECT_ERROR, DC_REMOTE, "TLS failed; check that the port serves https"},
    {CURLE_WEIRD_SERVER_REPLY, DC_REMOTE, "the response is not HTTP; check the port"},
};

/*
 * Not our text: curl has no error code for the ALPN alert (RFC 7301 section 3.2), so match
 * OpenSSL's message.
 */
bool http_is_alpn_error(CURLcode rc, const char *detail)
{
    return rc == CURLE_SSL_CONNECT_ERROR && strstr(detail, "no application protocol");
}

/*
 * Not our text: curl uses one error code for all certificate problems, so match the messages of
 * OpenSSL and curl.
 */
static const char *get_certificate_hint(const char *detail)
{
    if (strstr(detail, "subject name") || strstr(detail, "host name") ||
        strstr(detail, "mismatch"))
        return "the server's certificate is for another host name; use a host name that the "
               "certificate covers";
    if (strstr(detail, "expired"))
        return "the server's certificate has expired; renew it, or correct the local clock";
    if (strstr(detail, "not yet valid"))
        return "the server's certificate is not valid yet; check the local clock";
    return NULL;
}

void http_err_set(struct dc_err *err, CURLcode rc, const char *name, const char *detail,
                  bool connected)
{
    const char *what = detail[0] ? detail : curl_easy_strerror(rc);

    if (rc == CURLE_OPERATION_TIMEDOUT) {
        (void)dc_fail(err, connected ? DC_TIMEOUT : DC_REMOTE, 0, "%s: %s; %s", name, what,
                      connected
                          ? "the server took too long"
                          : "check that the server is running and can be reached from here");
        return;
    }
    if (http_is_alpn_error(rc, detail)) {
        (void)dc_fail(err, DC_UNSUPPORTED, 0,
                      "%s: the server supports neither HTTP/1.1 nor HTTP/2; configure it to "
                      "offer http/1.1 or h2",
                      name);
        return;
    }
    /* Newer versions of curl detect a missing close_notify before http_is_truncated() does. */
    if (rc == CURLE_RECV_ERROR && strstr(what, "unexpected eof")) {
        (void)dc_fail(err, DC_REMOTE, 0,
                      "%s: the TLS connection was closed before the response was complete",
                      name);
        return;
    }
    for (size_t i = 0; i < DC_LEN(meanings); i++) {
        if (meanings[i].rc != rc)
            continue;
        const char *hint =
            rc == CURLE_PEER_FAILED_VERIFICATION ? get_certificate_hint(what) : NULL;
        (void)dc_fail(err, meanings[i].kind, 0, "%s: %s; %s", name, what,
                      hint ? hint : meanings[i].hint);
        /* Set afterwards, so that no strerror() text is appended. */
        if (rc == CURLE_COULDNT_RESOLVE_HOST)
            err->sys = DC_HTTP_PERSISTENT_ERROR;
        if (rc == CURLE_PEER_FAILED_VERIFICATION && !hint)
            (void)dc_err_set_problem(err, DC_PROBLEM_UNTRUSTED_CA);
        /* OpenSSL reports "wrong version number" if the peer does not speak TLS. */
        if (rc == CURLE_SSL_CONNECT_ERROR && strstr(what, "wrong version number"))
            err->sys = DC_HTTP_NO_TLS;
        return;
    }
    (void)dc_fail(err, DC_REMOTE, 0, "%s: %s", name, what);
}
