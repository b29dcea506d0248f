// SPDX-License-Identifier: Apache-2.0
/*
 * unit/bucket/test_bucket_error_response.c - how the error responses of object stores are
 * explained.
 */
#include <string.h>

#include "base/num.h"
#include "bucket/error_response.h"
#include "lib/test.h"

#define XML(inside) "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Error>" inside "</Error>"

TEST(error_responses_are_explained)
{
    static const struct {
        const char *body;
        bool login;
        enum dc_err_kind kind;
        const char *text;
    } rows[] = {
        {XML("<Code>NoSuchKey</Code><Message>The &lt;key&gt;\ndoes not exist.</Message>"), true,
         DC_NOT_FOUND,
         "b/k: the bucket has no such object; check the url (NoSuchKey: The <key> does not "
         "exist.)"},
        {XML("<Code>Odd</Code><Message>&#39;a&#39; &#34;b&#34;</Message>"), true, DC_BAD_INPUT,
         "Odd: 'a' \"b\""},
        {XML("<Code>NoSuchBucket</Code>"), true, DC_NOT_FOUND, "no such bucket"},
        {XML("<Code>AccessDenied</Code>"), true, DC_DENIED, "allow s3:GetObject"},
        {XML("<Code>AccessDenied</Code>"), false, DC_DENIED, "it is not public"},
        {XML("<Code>SignatureDoesNotMatch</Code><StringToSign>x</StringToSign>"), true,
         DC_DENIED, "secret key does not match"},
        {XML("<Code>InvalidAccessKeyId</Code>"), true, DC_DENIED,
         "does not know the access key ID"},
        {XML("<Code>ExpiredToken</Code>"), true, DC_UNAVAILABLE, "has expired"},
        {XML("<Code>RequestTimeTooSkewed</Code><ServerTime>2026-01-02T03:04:05Z</ServerTime>"),
         true, DC_DENIED, "it is 2026-01-02T03:04:05Z on the server"},
        {XML("<Code>SlowDown</Code>"), true, DC_REMOTE, "throttling requests"},
        {XML("<Code>InvalidObjectState</Code>"), true, DC_UNSUPPORTED, "in an archive"},
        {XML("<Code>PreconditionFailed</Code>"), true, DC_CHANGED, "has changed"},
        {XML("<Code>Odd</Code><Message>Something.</Message>"), true, DC_BAD_INPUT,
         "the server refuses: Odd: Something."},
        {XML("<Code>InvalidRange</Code>"), true, DC_BAD_INPUT, "by status"},
        {"<html><title>Busy</title></html>", true, DC_BAD_INPUT, "by status"},
        {"", true, DC_BAD_INPUT, "by status"},
        {"<Code>", true, DC_BAD_INPUT, "by status"},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_err err = {0};
        struct dc_bucket_error r;

        (void)dc_fail(&err, DC_BAD_INPUT, 0, "by status");
        dc_bucket_error_parse(rows[i].body, &r);
        dc_bucket_error_explain(&r, "b/k", rows[i].login, &err);
        assert_int_equal(err.kind, rows[i].kind);
        if (!strstr(err.msg, rows[i].text))
            fail_msg("%s: %s", rows[i].body, err.msg);
        assert_null(strstr(err.msg, "StringToSign"));
    }
}

TEST(long_texts_are_cut)
{
    char body[1000] = "<Error><Code>C</Code><Message>";
    struct dc_bucket_error r;

    memset(body + strlen(body), 'x', 900);
    dc_bucket_error_parse(body, &r);
    assert_int_equal(strlen(r.message), sizeof r.message - 1);
}
