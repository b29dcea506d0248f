// SPDX-License-Identifier: Apache-2.0
/* unit/source/test_http_response.c - every response that a server may give to a request. */
#include "base/num.h"
#include "lib/test.h"
#include "source/http/response.h"

#define V1   "\"v1\""
#define DATE "Mon, 01 Jan 2024 00:00:00 GMT"

static const struct row {
    const char *about;
    struct dc_http_head head;
    struct http_expectation wish;
    enum dc_err_kind want;
    uint64_t skip;
} rows[] = {
    {"whole", {.status = 200, .content_length = 9}, {.validator = ""}, DC_OK, 0},
    {"whole, expected", {.status = 200, .etag = V1}, {.validator = V1}, DC_OK, 0},
    {"whole, another", {.status = 200, .etag = "\"v2\""}, {.validator = V1}, DC_CHANGED, 0},
    {"whole, no tag now", {.status = 200}, {.validator = V1}, DC_CHANGED, 0},
    {"whole, by date",
     {.status = 200, .etag = V1, .last_modified = DATE},
     {.validator = DATE},
     DC_OK,
     0},
    {"part unasked", {.status = 206, .has_range = true}, {.validator = ""}, DC_REMOTE, 0},
    {"head asked",
     {.status = 206, .has_range = true, .range_total = 9},
     {.validator = "", .to = 512, .ranged = true},
     DC_OK,
     0},
    {"head, whole instead",
     {.status = 200},
     {.validator = "", .to = 512, .ranged = true},
     DC_OK,
     0},
    {"rest",
     {.status = 206,
      .has_range = true,
      .range_first = 5,
      .range_last = 7,
      .range_total = 9,
      .etag = V1},
     {.got = 5, .ranged = true, .conditional = true, .total = 9, .validator = V1},
     DC_OK,
     0},
    {"rest, tag left out",
     {.status = 206, .has_range = true, .range_first = 5, .range_last = 7, .range_total = 9},
     {.got = 5, .ranged = true, .conditional = true, .total = 9, .validator = V1},
     DC_CHANGED,
     0},
    {"rest, date left out",
     {.status = 206, .has_range = true, .range_first = 5, .range_last = 7, .range_total = 9},
     {.got = 5, .ranged = true, .conditional = true, .total = 9, .validator = DATE},
     DC_OK,
     0},
    {"head, date left out",
     {.status = 206, .has_range = true, .range_total = 9},
     {.validator = DATE, .to = 512, .ranged = true},
     DC_CHANGED,
     0},
    {"rest of another, by date",
     {.status = 206,
      .has_range = true,
      .range_first = 5,
      .range_last = 7,
      .range_total = 9,
      .last_modified = "x"},
     {.got = 5, .ranged = true, .conditional = true, .total = 9, .validator = DATE},
     DC_CHANGED,
     0},
    {"rest, total not told again",
     {.status = 206, .has_range = true, .range_first = 5, .range_last = 7, .etag = V1},
     {.got = 5, .ranged = true, .conditional = true, .total = 9, .validator = V1},
     DC_OK,
     0},
    {"rest, total never told",
     {.status = 206, .has_range = true, .range_first = 5, .range_last = 7, .etag = V1},
     {.got = 5, .ranged = true, .conditional = true, .validator = V1},
     DC_REMOTE,
     0},
    {"rest, total told at last",
     {.status = 206,
      .has_range = true,
      .range_first = 5,
      .range_last = 7,
      .range_total = 9,
      .etag = V1},
     {.got = 5, .ranged = true, .conditional = true, .validator = V1},
     DC_OK,
     0},
    {"packed", {.status = 200, .content_encoding = "br"}, {.validator = ""}, DC_BAD_INPUT, 0},
    {"stored packed", {.status = 200, .content_encoding = "gzip"}, {.validator = ""}, DC_OK, 0},
    {"the same, Apache",
     {.status = 200, .content_encoding = "X-GZip"},
     {.validator = ""},
     DC_OK,
     0},
    {"uploaded by an S3 client",
     {.status = 200, .content_encoding = "aws-chunked"},
     {.validator = ""},
     DC_OK,
     0},
    {"the same of a .gz",
     {.status = 200, .content_encoding = "gzip,aws-chunked"},
     {.validator = ""},
     DC_OK,
     0},
    {"begins as a known one",
     {.status = 200, .content_encoding = "gz"},
     {.validator = ""},
     DC_BAD_INPUT,
     0},
    {"packed twice",
     {.status = 200, .content_encoding = "gzip, br"},
     {.validator = ""},
     DC_BAD_INPUT,
     0},
    {"packed, but busy",
     {.status = 503, .content_encoding = "gzip"},
     {.validator = ""},
     DC_REMOTE,
     0},
    {"rest of another",
     {.status = 206, .has_range = true, .range_first = 5, .range_last = 7, .etag = "\"v2\""},
     {.got = 5, .ranged = true, .conditional = true, .total = 9, .validator = V1},
     DC_CHANGED,
     0},
    {"rest, other total",
     {.status = 206,
      .has_range = true,
      .range_first = 5,
      .range_last = 7,
      .range_total = 8,
      .etag = V1},
     {.got = 5, .ranged = true, .conditional = true, .total = 9, .validator = V1},
     DC_CHANGED,
     0},
    {"other rest",
     {.status = 206,
      .has_range = true,
      .range_first = 4,
      .range_last = 7,
      .range_total = 9,
      .etag = V1},
     {.got = 5, .ranged = true, .conditional = true, .total = 9, .validator = V1},
     DC_REMOTE,
     0},
    {"rest without saying which",
     {.status = 206, .etag = V1},
     {.got = 5, .ranged = true, .conditional = true, .total = 9, .validator = V1},
     DC_REMOTE,
     0},
    {"range ignored",
     {.status = 200, .content_length = 9, .etag = V1},
     {.got = 5, .ranged = true, .conditional = true, .total = 9, .validator = V1},
     DC_OK,
     5},
    {"range ignored, other size",
     {.status = 200, .content_length = 8, .etag = V1},
     {.got = 5, .ranged = true, .conditional = true, .total = 9, .validator = V1},
     DC_CHANGED,
     0},
    {"shorter now",
     {.status = 416},
     {.got = 5, .ranged = true, .validator = V1},
     DC_CHANGED,
     0},
    {"shorter now, and how",
     {.status = 416, .range_total = 4},
     {.got = 5, .ranged = true, .validator = V1},
     DC_CHANGED,
     0},
    {"the end of what told no length",
     {.status = 416, .range_total = 5, .content_encoding = "gzip"},
     {.got = 5, .ranged = true, .validator = V1},
     DC_OK,
     0},
    {"the end of another",
     {.status = 416, .range_total = 5, .etag = "\"v2\""},
     {.got = 5, .ranged = true, .validator = V1},
     DC_CHANGED,
     0},
    {"no such byte, with more after it",
     {.status = 416, .range_total = 9},
     {.got = 5, .total = 9, .ranged = true, .validator = V1},
     DC_UNSUPPORTED,
     0},
    {"a window past the end",
     {.status = 416, .range_total = 5},
     {.from = 7, .got = 7, .ranged = true, .validator = ""},
     DC_BAD_INPUT,
     0},
    {"416 unasked", {.status = 416, .range_total = 5}, {.validator = ""}, DC_BAD_INPUT, 0},
    {"empty", {.status = 416}, {.validator = "", .to = 512, .ranged = true}, DC_BAD_INPUT, 0},
    {"window",
     {.status = 206, .has_range = true, .range_first = 5, .range_last = 6, .etag = V1},
     {.from = 5, .got = 5, .to = 7, .ranged = true, .validator = V1},
     DC_OK,
     0},
    {"window, and more than it",
     {.status = 206, .has_range = true, .range_first = 5, .range_last = 7, .etag = V1},
     {.from = 5, .got = 5, .to = 7, .ranged = true, .validator = V1},
     DC_REMOTE,
     0},
    {"window, another length inside",
     {.status = 206, .has_range = true, .range_first = 5, .range_last = 6, .content_length = 3},
     {.from = 5, .got = 5, .to = 7, .ranged = true, .validator = ""},
     DC_REMOTE,
     0},
    {"window, the whole instead",
     {.status = 200, .content_length = 9, .etag = V1},
     {.from = 5, .got = 5, .to = 7, .ranged = true, .total = 9, .validator = V1},
     DC_UNSUPPORTED,
     0},
    {"window, another whole instead",
     {.status = 200, .content_length = 9, .etag = "\"v2\""},
     {.from = 5, .got = 5, .to = 7, .ranged = true, .total = 9, .validator = V1},
     DC_CHANGED,
     0},
    {"window, date left out unvouched",
     {.status = 206, .has_range = true, .range_first = 5, .range_last = 6},
     {.from = 5, .got = 5, .to = 7, .ranged = true, .validator = DATE},
     DC_CHANGED,
     0},
    {"gone", {.status = 410}, {.validator = ""}, DC_NOT_FOUND, 0},
    {"proxy wants a user", {.status = 407}, {.validator = ""}, DC_DENIED, 0},
    {"timeout", {.status = 408}, {.validator = ""}, DC_REMOTE, 0},
    {"too many", {.status = 429}, {.validator = ""}, DC_REMOTE, 0},
    {"internal", {.status = 500}, {.validator = ""}, DC_REMOTE, 0},
    {"not implemented", {.status = 501}, {.validator = ""}, DC_BAD_INPUT, 0},
    {"redirect without a place", {.status = 302}, {.validator = ""}, DC_BAD_INPUT, 0},
    {"nonsense", {.status = 0}, {.validator = ""}, DC_BAD_INPUT, 0},
};

TEST(response_is_checked_against_the_request)
{
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct dc_http_head head = rows[i].head;
        struct http_expectation wish = rows[i].wish;
        struct dc_err err = {0};
        uint64_t skip = 77;

        wish.name = "host/path";
        wish.to = wish.to > 0 ? wish.to : UINT64_MAX;
        if (head.content_length == 0)
            head.content_length = -1;
        int rc = http_response_check(&head, &wish, &skip, &err);
        if (err.kind != rows[i].want)
            print_message("%s: %s\n", rows[i].about, err.msg);
        assert_int_equal(err.kind, rows[i].want);
        assert_int_equal(rc, rows[i].want == DC_OK ? 0 : -1);
        assert_int_equal(skip, rows[i].want == DC_OK ? rows[i].skip : 77);
    }
}

TEST(response_gives_size_validator_and_seekability)
{
    struct dc_source_info info;

    http_response_get_info(&(struct dc_http_head){.status = 200,
                                                  .content_length = 9,
                                                  .etag = V1,
                                                  .last_modified = DATE,
                                                  .accept_ranges = true},
                           "", &info);
    assert_int_equal(info.served_bytes, 9);
    assert_string_equal(info.validator, V1);
    assert_true(info.seekable);
    http_response_get_info(
        &(struct dc_http_head){
            .status = 200, .content_length = -1, .etag = "W/\"v1\"", .last_modified = DATE},
        "", &info);
    assert_int_equal(info.served_bytes, 0);
    assert_string_equal(info.validator, DATE); /* a weak ETag cannot join two responses */
    assert_false(info.seekable);
    http_response_get_info(
        &(struct dc_http_head){
            .status = 206, .accept_ranges = true, .range_total = 99, .etag = "W/\"v1\""},
        "", &info);
    assert_int_equal(info.served_bytes, 99);
    assert_false(info.seekable); /* its parts may be of two versions */
    assert_string_equal(info.validator, "");

    struct dc_http_head mirror = {
        .status = 200, .etag = V1, .last_modified = DATE, .last_modified_is_strong = true};
    http_response_get_info(&mirror, "", &info);
    assert_string_equal(info.validator, DATE); /* each mirror has a tag of its own */
    const struct dc_version version = http_response_get_version(&mirror);
    assert_string_equal(version.etag, V1);
    assert_string_equal(version.date, DATE);
    http_response_get_info(&mirror, V1, &info);
    /* But the caller identifies the file by this ETag. */
    assert_string_equal(info.validator, V1);
    mirror.last_modified_is_strong = false;
    http_response_get_info(&mirror, "", &info);
    assert_string_equal(info.validator, V1);
}

TEST(only_strong_validators_allow_joining_responses)
{
    static const struct {
        struct dc_http_head head;
        bool want;
    } heads[] = {
        {{.etag = V1}, true},
        {{.etag = "W/\"v1\""}, false},
        {{.etag = "W/\"v1\"", .last_modified = DATE, .last_modified_is_strong = true}, true},
        {{.last_modified = DATE, .last_modified_is_strong = true}, true},
        {{.last_modified = DATE}, false},
        {{0}, false},
    };

    for (size_t i = 0; i < DC_LEN(heads); i++)
        assert_int_equal(http_has_strong_validator(&heads[i].head), heads[i].want);
}
