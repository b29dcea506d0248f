// SPDX-License-Identifier: Apache-2.0
/* unit/net/test_http_head.c - header lines as servers write them, and as they should not. */
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "net/http_head.h"

static void feed(struct http_head *h, const char *text)
{
    while (*text) {
        size_t n = strcspn(text, "\n") + 1;

        http_head_parse_line(h, text, n);
        text += n;
    }
}

TEST(header_fields_are_parsed)
{
    struct http_head h = {0};

    feed(&h, "HTTP/1.1 100 Continue\r\nX: y\r\n\r\n");
    assert_false(h.complete);
    feed(&h, "HTTP/2 206 \r\ncontent-length: 5\r\nContent-Range:bytes 5-9/10\r\n"
             "ETAG: \"abc\" \r\nlast-modified: Mon, 01 Jan 2024 00:00:00 GMT\r\n"
             "Content-Encoding: identity\r\nRetry-After: 7\r\nLocation: /x\r\n"
             "Range: 0-99\r\n\r\n");
    assert_true(h.complete);
    assert_int_equal(h.parsed.status, 206);
    assert_int_equal(h.parsed.content_length, 5);
    assert_true(h.parsed.has_range && h.parsed.accept_ranges);
    assert_int_equal(h.parsed.range_first, 5);
    assert_int_equal(h.parsed.range_last, 9);
    assert_int_equal(h.parsed.range_total, 10);
    assert_string_equal(h.parsed.etag, "\"abc\"");
    assert_string_equal(h.parsed.last_modified, "Mon, 01 Jan 2024 00:00:00 GMT");
    assert_null(h.parsed.content_encoding);
    assert_false(h.parsed.last_modified_is_strong); /* no Date */
    assert_string_equal(h.parsed.location, "/x");
    assert_string_equal(h.parsed.range, "0-99");
    assert_int_equal(h.parsed.retry_after_s, 7);
    feed(&h, "ETag: \"trailer\"\r\n");
    assert_string_equal(h.parsed.etag, "\"abc\"");
    http_head_done(&h);
}

TEST(invalid_header_values_are_ignored)
{
    struct http_head h = {0};
    char line[6000] = "ETag: ", where[HTTP_LOCATION_MAX + 100] = "Location: ";

    memset(line + 6, 'e', 600);
    memset(where + 10, 'l', sizeof where - 12);
    feed(&h, "HTTP/1.1 200 OK\r\nContent-Length: -5\r\nContent-Range: bytes x\r\n"
             "Retry-After: soon\r\nno colon here\r\nAccept-Ranges: none\r\n");
    feed(&h, line);
    feed(&h, where);
    assert_int_equal(h.parsed.content_length, -1);
    assert_false(h.parsed.has_range || h.parsed.accept_ranges);
    assert_int_equal(h.parsed.retry_after_s, 0);
    assert_null(h.parsed.etag);
    assert_int_equal(h.location_state, HTTP_LOCATION_TOO_LONG);
    feed(&h, "HTTP/1.1 abc\r\n\r\n");
    assert_int_equal(h.parsed.status, 0);
    assert_false(h.complete);
}

TEST(content_encoding_is_reported)
{
    struct http_head h = {0};

    feed(&h, "HTTP/1.1 200 OK\r\nContent-Encoding: gzip\r\nContent-Encoding: identity\r\n\r\n");
    assert_string_equal(h.parsed.content_encoding, "gzip");
    feed(&h,
         "HTTP/1.1 200 OK\r\nContent-Encoding: br, br, br, br, br, br, br, br, br, br\r\n\r\n");
    assert_true(strncmp(h.parsed.content_encoding, "br, br", 6) ==
                0); /* an overlong value is truncated, not dropped */
    feed(&h, "HTTP/1.1 200 OK\r\nContent-Encoding: \r\n\r\n");
    assert_null(h.parsed.content_encoding);
}

/* It identifies a version only once no other version can be written in the same second. */
TEST(last_modified_is_strong_only_when_old_enough)
{
    static const struct {
        const char *lines;
        bool want;
    } rows[] = {
        {"Last-Modified: Mon, 01 Jan 2024 00:00:00 GMT\r\n"
         "Date: Mon, 01 Jan 2024 00:01:00 GMT\r\n",
         true},
        {"Date: Mon, 01 Jan 2024 00:00:59 GMT\r\n"
         "Last-Modified: Mon, 01 Jan 2024 00:00:00 GMT\r\n",
         false},
        {"Last-Modified: Tue, 02 Jan 2024 00:00:00 GMT\r\n"
         "Date: Mon, 01 Jan 2024 00:00:00 GMT\r\n",
         false},
        /* Reproducible builds give all files this date. */
        {"Last-Modified: Thu, 01 Jan 1970 00:00:01 GMT\r\n"
         "Date: Mon, 01 Jan 2024 00:00:00 GMT\r\n",
         false},
        {"Last-Modified: Mon, 01 Jan 2024 00:00:00 GMT\r\n", false},
        {"Date: Mon, 01 Jan 2024 00:00:00 GMT\r\n", false},
        {"Last-Modified: once\r\nDate: Mon, 01 Jan 2024 00:00:00 GMT\r\n", false},
        {"Last-Modified: Mon, 01 Jan 2024 00:00:00 GMT\r\nDate: now\r\n", false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct http_head h = {0};

        feed(&h, "HTTP/1.1 200 OK\r\n");
        feed(&h, rows[i].lines);
        feed(&h, "\r\n");
        assert_int_equal(h.parsed.last_modified_is_strong, rows[i].want);
    }
}

TEST(content_range_is_parsed_or_refused)
{
    static const struct {
        const char *value;
        bool ok;
        struct http_range want;
    } rows[] = {
        {"bytes 0-0/1", true, {true, 0, 0, 1}},
        {"bytes 5-9/10", true, {true, 5, 9, 10}},
        {"bytes 5-9/*", true, {true, 5, 9, 0}},
        {"BYTES   5-9/10", true, {true, 5, 9, 10}},
        {"bytes */0", true, {false, 0, 0, 0}},
        {"bytes */77", true, {false, 0, 0, 77}},
        {"bytes 0-18446744073709551614/18446744073709551615",
         true,
         {true, 0, UINT64_MAX - 1, UINT64_MAX}},
        {"bytes 0-0/0", false, {0}},
        {"bytes 9-5/10", false, {0}},
        {"bytes 5-10/10", false, {0}},
        {"bytes 5-9/18446744073709551616", false, {0}},
        {"items 5-9/10", false, {0}},
        {"bytes 5-9", false, {0}},
        {"bytes -9/10", false, {0}},
        {"bytes 5-9/10,12-13/20", false, {0}},
        {"bytes */", false, {0}},
        {"bytes ", false, {0}},
        {"", false, {0}},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct http_range r = {.first = 99};

        assert_int_equal(http_content_range(rows[i].value, &r), rows[i].ok);
        assert_int_equal(r.first, rows[i].ok ? rows[i].want.first : 99);
        assert_int_equal(r.last, rows[i].want.last);
        assert_int_equal(r.total, rows[i].want.total);
        assert_int_equal(r.part, rows[i].want.part);
    }
}

TEST(status_416_gives_a_total_but_no_range)
{
    struct http_head h = {0};

    feed(&h, "HTTP/1.1 416 No\r\nContent-Range: bytes */77\r\n\r\n");
    assert_false(h.parsed.has_range);
    assert_int_equal(h.parsed.range_total, 77);
    feed(&h, "HTTP/1.1 206 Part\r\nContent-Range: bytes 1-2/3\r\nContent-Range: x\r\n\r\n");
    assert_false(h.parsed.has_range); /* two different values are ignored */
}

TEST(status_203_is_200)
{
    struct http_head h = {0};

    feed(&h, "HTTP/1.1 203 Non-Authoritative Information\r\n\r\n");
    assert_int_equal(h.parsed.status, 200);
    feed(&h, "HTTP/2 203\r\nContent-Range: bytes 1-2/3\r\n\r\n");
    assert_int_equal(h.parsed.status, 206);
}
