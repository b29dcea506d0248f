// SPDX-License-Identifier: Apache-2.0
/* test_error_details.c - google.rpc.Status as it travels, and bytes that are none. */
#include <string.h>

#include "lib/test.h"
#include "proto/status.pb-c.h"
#include "rpc/rpc_priv.h"

static grpc_slice pack_text(const char *text, const char *reason)
{
    struct dc_err err = {.kind = DC_FENCED};

    memcpy(err.msg, text, strlen(text) + 1);
    return dc_rpc_details_pack(&err, reason);
}

static bool read_bytes(const void *bytes, size_t len, struct dc_rpc_details *ret)
{
    grpc_slice slice = grpc_slice_from_copied_buffer(bytes, len);
    bool found = dc_rpc_details_read(&slice, ret);

    grpc_slice_unref(slice);
    return found;
}

TEST(details_survive_packing)
{
    struct dc_rpc_details d = {0};

    grpc_slice slice = pack_text("no \xc3\xa4", "Fenced");
    assert_true(dc_rpc_details_read(&slice, &d));
    assert_string_equal(d.reason, "Fenced");
    assert_true(d.ours);
    Google__Rpc__Status *status = google__rpc__status__unpack(NULL, GRPC_SLICE_LENGTH(slice),
                                                              GRPC_SLICE_START_PTR(slice));
    assert_non_null(status);
    assert_int_equal(status->code, 9);
    assert_string_equal(status->message, "no \xc3\xa4");
    assert_string_equal(status->details[0]->type_url,
                        "type.googleapis.com/google.rpc.ErrorInfo");
    google__rpc__status__free_unpacked(status, NULL);
    grpc_slice_unref(slice);
}

/*
 * Messages are truncated at a byte, and a Go peer would reject the whole status for half a
 * character.
 */
TEST(truncated_text_stays_valid_utf8)
{
    static const struct {
        const char *text, *want;
    } cases[] = {
        {"ab\xc3", "ab"},
        {"ab\xe2\x82", "ab"},
        {"ab\xf0\x9f\x98", "ab"},
        {"ab\xe2\x82\xac", "ab\xe2\x82\xac"},
        {"\xff", ""},
        {"a\xff\xff\xff\xff\xff", ""},
        {"", ""},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        grpc_slice slice = pack_text(cases[i].text, "x");
        Google__Rpc__Status *status = google__rpc__status__unpack(
            NULL, GRPC_SLICE_LENGTH(slice), GRPC_SLICE_START_PTR(slice));

        assert_non_null(status);
        assert_string_equal(status->message, cases[i].want);
        google__rpc__status__free_unpacked(status, NULL);
        grpc_slice_unref(slice);
    }
}

/* Of other servers: the first ErrorInfo counts, others' domains are not ours. */
TEST(first_error_info_of_another_server_is_used)
{
#define ANY_HELP "\x1a\x0f\x0a\x0bx/q.rpc.Help\x12\x00"
#define INFO   \
    "\x0a\x04" \
    "LATE"     \
    "\x12\x01" \
    "d"
#define ANY_INFO             \
    "\x1a\x23\x0a\x16"       \
    "x/google.rpc.ErrorInfo" \
    "\x12\x09" INFO
#define CASE(bytes, found, reason)              \
    {                                           \
        bytes, sizeof(bytes) - 1, found, reason \
    }
    static const struct {
        const char *bytes;
        size_t len;
        bool found;
        const char *reason;
    } cases[] = {
        CASE("", false, ""),
        CASE("\x08\x05", false, ""),
        CASE(ANY_INFO, true, "LATE"),
        CASE("\x1a\x04\x0a\x02x/" ANY_INFO, true, "LATE"),
        CASE("\x1a\x17\x0a\x15"
             "google.rpc.ErrorInfo_",
             false, ""), /* no slash, not it */
        CASE("\x1a\x1c\x0a\x16"
             "x/google.rpc.ErrorInfo"
             "\x12\x02\x0a\x09",
             false, ""), /* cut off */
        CASE("\x1a\xff", false, ""),
        CASE("\x12\x01\xff", false, ""), /* no UTF-8 */
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct dc_rpc_details d = {.ours = true};

        assert_int_equal(read_bytes(cases[i].bytes, cases[i].len, &d), cases[i].found);
        assert_string_equal(d.reason, cases[i].reason);
        assert_int_equal(d.ours, !cases[i].found);
    }
}

TEST(overlong_reason_is_dropped)
{
    char text[200];
    struct dc_rpc_details d = {.reason = "old"};

    memset(text, 'x', sizeof text - 1);
    text[sizeof text - 1] = '\0';
    for (size_t len = 62; len < 66; len++) {
        text[len] = '\0';
        grpc_slice slice = pack_text("", text);
        assert_true(dc_rpc_details_read(&slice, &d));
        assert_string_equal(d.reason, len < 64 ? text : "");
        text[len] = 'x';
        grpc_slice_unref(slice);
    }
}

TEST(a_failed_call_has_the_fields_of_its_error)
{
    struct dc_err sent = {0}, got = {0};
    struct dc_rpc_status status;

    (void)dc_fail_http(&sent, DC_DENIED, 403, "no");
    (void)dc_err_set_checksum_differs(&sent);
    (void)dc_err_set_remedy(&sent, DC_REMEDY_RETRY);
    grpc_metadata trailing = {.key = grpc_slice_from_static_string(DC_RPC_DETAILS_KEY),
                              .value = dc_rpc_details_pack(&sent, "AccessDenied")};
    const struct dc_rpc_end end = {.status = GRPC_STATUS_PERMISSION_DENIED,
                                   .text = grpc_slice_from_static_string("no"),
                                   .trailing = {.count = 1, .metadata = &trailing}};

    assert_int_equal(dc_rpc_end_read(&end, "Method", &status, &got), -1);
    assert_int_equal(got.kind, DC_DENIED);
    assert_int_equal(dc_err_http_status(&got), 403);
    assert_true(dc_err_checksum_differs(&got));
    assert_int_equal(dc_err_remedy(&got), DC_REMEDY_RETRY);
    grpc_slice_unref(trailing.value);
}
