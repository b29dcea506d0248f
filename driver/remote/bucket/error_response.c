// SPDX-License-Identifier: Apache-2.0
/* bucket/error_response.c - what the error responses of object stores mean. */
#include "bucket/error_response.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "xml/xml.h"

static void copy_line(const struct dc_xml_element *root, const char *name, char *ret,
                      size_t size)
{
    (void)snprintf(ret, size, "%s", dc_xml_text_below(root, name));
    for (; *ret; ret++)
        if (iscntrl((unsigned char)*ret))
            *ret = ' ';
}

void dc_bucket_error_parse(const char *body, struct dc_bucket_error *ret)
{
    DC_AUTO(dc_xml_done) struct dc_xml document = dc_xml_parse(body);

    copy_line(document.root, "Code", ret->code, sizeof ret->code);
    copy_line(document.root, "Message", ret->message, sizeof ret->message);
    copy_line(document.root, "Region", ret->region, sizeof ret->region);
    copy_line(document.root, "ServerTime", ret->time, sizeof ret->time);
}

/*
 * Messages for S3 error codes. `anonymous`, if set, replaces `text` for requests without
 * credentials.
 */
static const struct {
    const char *code;
    enum dc_err_kind kind;
    const char *text, *anonymous;
} meanings[] = {
    {"NoSuchBucket", DC_NOT_FOUND, "there is no such bucket; check the url", NULL},
    {"NoSuchKey", DC_NOT_FOUND, "the bucket has no such object; check the url", NULL},
    {"NoSuchVersion", DC_NOT_FOUND, "the object has no such version; check the url", NULL},
    {"AccessDenied", DC_DENIED,
     "these credentials may not read it, or there is no such object; allow s3:GetObject, or "
     "check the url",
     "it is not public, or there is no such object; provide credentials, or check the url"},
    {"InvalidAccessKeyId", DC_DENIED, "the server does not know the access key ID", NULL},
    {"SignatureDoesNotMatch", DC_DENIED, "the secret key does not match the access key ID",
     NULL},
    /*
     * Retryable, because temporary keys are usually rotated and the next attempt reads the
     * Secret again.
     */
    {"ExpiredToken", DC_UNAVAILABLE,
     "the session token has expired; replace the credentials with new ones", NULL},
    {"InvalidToken", DC_DENIED,
     "the session token does not match the access key ID; provide new credentials", NULL},
    {"AuthenticationRequired", DC_DENIED, "the server rejects the token; check the key", NULL},
    {"InvalidObjectState", DC_UNSUPPORTED,
     "the object is in an archive storage class; restore it first, or copy it to another "
     "storage class",
     NULL},
    {"PreconditionFailed", DC_CHANGED, "it has changed", NULL},
    {"PermanentRedirect", DC_BAD_INPUT,
     "the bucket is served elsewhere; use its own endpoint in the url", NULL},
    {"AuthorizationHeaderMalformed", DC_BAD_INPUT,
     "the server rejects the signature; check region and endpoint", NULL},
    {"RequestTimeout", DC_REMOTE, "the server timed out waiting for the request", NULL},
    {"SlowDown", DC_REMOTE, "the server is throttling requests", NULL},
    {"InternalError", DC_REMOTE, "the server cannot serve it now", NULL},
    {"ServiceUnavailable", DC_REMOTE, "the server cannot serve it now", NULL},
};

static int explain_clock_skew(const struct dc_bucket_error *r, const char *name, int status,
                              struct dc_err *err)
{
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    return dc_fail_http(err, DC_DENIED, status,
                        "%s: the clocks differ too much for a signed request: it is %s on the "
                        "server, and %s here; synchronise the clocks",
                        name, r->time[0] ? r->time : "a different time", now);
}

void dc_bucket_error_explain(const struct dc_bucket_error *r, const char *name,
                             bool credentials, struct dc_err *err)
{
    const struct dc_err by_status = *err;
    const int status = dc_err_http_status(err);

    /*
     * InvalidRange means that the object is empty. The message for the HTTP status explains
     * that better.
     */
    if (!r->code[0] || strcmp(r->code, "InvalidRange") == 0)
        return;
    dc_err_clear(err);
    if (strcmp(r->code, "RequestTimeTooSkewed") == 0) {
        (void)explain_clock_skew(r, name, status, err);
        return;
    }
    for (size_t i = 0; i < DC_LEN(meanings); i++) {
        if (strcmp(meanings[i].code, r->code) != 0)
            continue;
        const char *text =
            !credentials && meanings[i].anonymous ? meanings[i].anonymous : meanings[i].text;
        const bool has_wrong_key = strcmp(r->code, "InvalidAccessKeyId") == 0 ||
                                   strcmp(r->code, "SignatureDoesNotMatch") == 0;
        /* For these codes, the server's message only repeats ours. */
        const bool is_brief = has_wrong_key || strcmp(r->code, "NoSuchBucket") == 0;

        (void)dc_fail_http(err, meanings[i].kind, status, "%s: %s (%s%s%s)", name, text,
                           r->code, is_brief ? "" : ": ", is_brief ? "" : r->message);
        if (has_wrong_key)
            (void)dc_err_set_problem(err, DC_PROBLEM_CREDENTIALS);
        return;
    }
    (void)dc_fail_http(err, by_status.kind, status, "%s: the server refuses: %s: %s", name,
                       r->code, r->message);
}
