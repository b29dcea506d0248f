// SPDX-License-Identifier: Apache-2.0
/* fuzz/fuzz_http_head.c - HTTP response headers, and what they mean for a download. */
#include "fuzz/fuzz.h"
#include "net/http_head.h"
#include "source/http/response.h"

static void judge(const struct http_head *h, unsigned choice)
{
    const struct http_expectation wish = {
        .name = "host/path",
        .got = choice & 1 ? 1000 : 0,
        .from = choice & 1 ? 500 : 0,
        .to = choice & 2 ? 4000 : UINT64_MAX,
        .total = choice & 4 ? 5000 : 0,
        .validator = choice & 8 ? "\"abc\"" : "",
        .ranged = choice & 16,
        .conditional = choice & 32,
    };
    struct dc_source_info info = {0};
    struct dc_err err = {0};
    uint64_t skip = 0;

    int rc = http_response_check(&h->parsed, &wish, &skip, &err);
    assert((rc == 0) == (err.kind == DC_OK));
    if (rc == 0)
        assert(skip <= wish.got || h->parsed.status == 416);
    http_response_get_info(&h->parsed, wish.validator, &info);
    assert(memchr(info.validator, '\0', sizeof info.validator));
    const struct dc_version version = http_response_get_version(&h->parsed);
    char text[DC_VERSION_TEXT];
    dc_version_print(&version, text);
    const struct dc_version parsed = dc_version_parse(text, version.bytes);
    assert(dc_version_compare(&parsed, &version) == DC_VERSION_SAME);
    (void)http_has_strong_validator(&h->parsed);
}

static void terminated(const struct http_head *h)
{
    assert(memchr(h->etag, '\0', sizeof h->etag));
    assert(memchr(h->last_modified, '\0', sizeof h->last_modified));
    assert(memchr(h->content_encoding, '\0', sizeof h->content_encoding));
    assert(!h->location || strlen(h->location) <= HTTP_LOCATION_MAX);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    unsigned choice = fuzz_choice(&data, &size);
    struct http_head *h = calloc(1, sizeof *h);

    assert(h);
    while (size > 0) {
        const uint8_t *end = memchr(data, '\n', size);
        size_t len = end ? (size_t)(end - data) + 1 : size;
        char *line = malloc(len); /* not NUL-terminated */

        assert(line);
        memcpy(line, data, len);
        http_head_parse_line(h, line, len);
        free(line);
        terminated(h);
        data += len;
        size -= len;
    }
    if (h->parsed.has_range)
        assert(h->parsed.range_first <= h->parsed.range_last);
    judge(h, choice);
    http_head_done(h);
    free(h);
    return 0;
}
