// SPDX-License-Identifier: Apache-2.0
/*
 * base/err.c: the first cause wins, context is prepended, and truncation splits no character.
 */
#include "base/err.h"
#include "lib/test.h"

#include <errno.h>
#include <string.h>

TEST(context_is_prepended_to_the_message)
{
    struct dc_err err = {0};

    assert_int_equal(dc_fail(&err, DC_DEVICE, ENOENT, "open %s", "/dev/x"), -1);
    assert_int_equal(dc_wrap(&err, "fill %d", 7), -1);
    assert_int_equal(err.kind, DC_DEVICE);
    assert_int_equal(err.sys, ENOENT);
    assert_string_equal(err.msg, "fill 7: open /dev/x: No such file or directory");
    assert_non_null(strstr(err.at, "test_err.c:"));
    dc_err_clear(&err);
    assert_int_equal(err.kind, DC_OK);
}

TEST(long_texts_are_cut_between_characters)
{
    char name[600];

    memset(name, 'x', sizeof name);
    name[sizeof name - 1] = '\0';
    for (size_t shift = 500; shift < 511; shift++) {
        struct dc_err err = {0};
        char text[600];

        memcpy(text, name, sizeof text);
        memcpy(text + shift, "\xe2\x80\xa6\xe2\x80\xa6\xe2\x80\xa6\xe2\x80\xa6",
               12); /* U+2026 */
        (void)dc_fail(&err, DC_CORRUPT, 0, "%s", text);
        size_t len = strlen(err.msg);
        assert_in_range(len, 505, 511);
        unsigned char last = (unsigned char)err.msg[len - 1];
        assert_true(last == 'x' || last == 0xa6); /* whole characters only */
        if (last == 0xa6)
            assert_int_equal((unsigned char)err.msg[len - 3], 0xe2);
    }
}

TEST(each_kind_has_a_unique_reason_and_a_grpc_code)
{
    for (int k = DC_OK + 1; k <= DC_NOT_REPLAYED; k++) {
        const char *reason = dc_err_reason((enum dc_err_kind)k);

        assert_true(reason[0] >= 'A' && reason[0] <= 'Z');
        assert_int_equal(dc_err_kind_of(reason), k); /* reasons are unique */
        assert_in_range(dc_err_grpc((enum dc_err_kind)k), 1, 16);
    }
    assert_int_equal(dc_err_kind_of("Nonsense"), DC_INTERNAL);
    assert_false(dc_err_retryable(DC_CORRUPT));
    assert_true(dc_err_retryable(DC_REMOTE));
}

TEST(fields_outlast_any_text)
{
    struct dc_err err = {0};

    assert_int_equal(dc_fail_http(&err, DC_NOT_FOUND, 410, "%600s", "gone"), -1);
    (void)dc_err_set_checksum_differs(&err);
    (void)dc_wrap(&err, "%600s", "context");
    dc_err_append(&err, "%600s", "more");
    const struct dc_err copy = err;
    assert_int_equal(dc_err_http_status(&copy), 410);
    assert_true(dc_err_checksum_differs(&copy));
    assert_int_equal(dc_err_remedy(&copy), DC_REMEDY_SOURCE);
    assert_false(dc_err_is_temporary(&copy));

    err.kind = DC_OK; /* as a program may do instead of dc_err_clear() */
    (void)dc_fail(&err, DC_NO_SPACE, 0, "next");
    assert_int_equal(dc_err_http_status(&err), 0);
    assert_int_equal(dc_err_remedy(&err), DC_REMEDY_LARGER_VOLUME);
    (void)dc_err_set_remedy(&err, DC_REMEDY_RETRY);
    assert_true(dc_err_is_temporary(&err));
}

TEST(a_text_of_the_full_length_is_no_field)
{
    struct dc_err err = {.kind = DC_DEVICE};

    memset(err.msg, 'x', sizeof err.msg - 1);
    assert_int_equal(dc_err_http_status(&err), 0);
    (void)dc_wrap(&err, "context");
    assert_int_equal(dc_err_http_status(&err), 0);
}

TEST(error_round_trips_through_a_record)
{
    struct dc_err err = {0}, back;

    (void)dc_fail_http(&err, DC_CANCELLED, 503, "it answers 404 ");
    struct dc_err_record record = dc_err_to_record(&err);
    assert_string_equal(record.remedy, "Retry");
    dc_err_from_record(&record, &back);
    assert_int_equal(back.kind, DC_CANCELLED);
    assert_string_equal(back.msg, err.msg);
    assert_int_equal(dc_err_http_status(&back), 503);
    assert_false(dc_err_is_temporary(&back));
}

TEST(records_of_the_released_version_get_fields)
{
    static const struct {
        const char *reason, *message;
        bool temporary, checksum_differs;
        int http_status;
        enum dc_remedy remedy;
    } cases[] = {
        {"SourceNotFound", "http://a/b answers 404 (not found); check the url",
         .http_status = 404, .remedy = DC_REMEDY_SOURCE},
        {"SourceUnreachable", "http://a/b answers 503; the server cannot serve it now",
         .temporary = true, .http_status = 503, .remedy = DC_REMEDY_RETRY},
        {"SourceCorrupt", "the checksum of the source is sha256:00, expected sha256:11",
         .checksum_differs = true, .remedy = DC_REMEDY_CONTENT},
        {"SourceCorrupt", "the checksum of a gzip member is wrong",
         .remedy = DC_REMEDY_CONTENT},
        {"AccessDenied", "NodeStageVolume: no", .temporary = true, .remedy = DC_REMEDY_RETRY},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct dc_err_record record = {cases[i].reason, cases[i].message, "",
                                             .temporary = cases[i].temporary};
        struct dc_err err;

        dc_err_from_record(&record, &err);
        assert_int_equal(dc_err_http_status(&err), cases[i].http_status);
        assert_int_equal(dc_err_checksum_differs(&err), cases[i].checksum_differs);
        assert_int_equal(dc_err_remedy(&err), cases[i].remedy);
    }
}
