// SPDX-License-Identifier: Apache-2.0
/*
 * pipeline/test_fill_resume.c - interrupted downloads, which may resume only with the same
 * version of the file.
 */
#include "pipeline/fixture.h"

#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "lib/http_server.h"
#include "lib/image.h"
#include "lib/test.h"

#define BYTES T_PLACE_BYTES
#define ETAG  "\"v1\""
#define DATE  "Mon, 01 Jan 2024 00:00:00 GMT"
#define LATER "Mon, 01 Jan 2024 00:01:00 GMT"

TEST_WITH(a_broken_download_resumes, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    static const char *const etag[] = {ETAG, NULL, "W/\"weak\""};

    for (size_t i = 0; i < DC_LEN(etag); i++) {
        const struct t_reply base = {.body = p->image,
                                     .len = BYTES,
                                     .etag = etag[i],
                                     .last_modified = i == 0 ? NULL : DATE,
                                     .date = LATER};
        struct t_reply script[] = {base, base, base, base, base};
        struct t_fill t;

        script[0].cut = true; /* before the first byte */
        script[1].cut = true;
        script[1].cut_after = 1000001;
        script[2].silent = true;
        script[3].cut = true;
        script[3].cut_after = 1;
        t_place_fill(p, script, DC_LEN(script), DC_OK, &t);
        assert_true(t_same(p->path, p->image, BYTES, BYTES));
        assert_int_equal(t.progress.retries, 4);
    }
}

/* The server ignores the range, but the file is the same, so its first bytes are skipped. */
TEST_WITH(a_server_without_ranges_is_read_again, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    const struct t_reply base = {
        .body = p->image, .len = BYTES, .etag = ETAG, .ignore_range = true};
    struct t_reply script[] = {base, base, base};
    struct t_fill t;

    script[0].cut = script[1].cut = true;
    script[0].cut_after = 2000003;
    script[1].cut_after = 1999; /* breaks while skipping */
    t_place_fill(p, script, DC_LEN(script), DC_OK, &t);
    assert_true(t_same(p->path, p->image, BYTES, BYTES));
    script[0].chunked = true; /* the same without a Content-Length */
    script[1].no_length = true;
    t_place_fill(p, script, DC_LEN(script), DC_OK, &t);
    assert_true(t_same(p->path, p->image, BYTES, BYTES));
}

/* Returns a copy whose first byte differs. */
static char *t_copy_changed(const char *image)
{
    char *other = malloc(BYTES);

    assert_non_null(other);
    memcpy(other, image, BYTES);
    other[0]++;
    return other;
}

TEST_WITH(a_changed_source_is_never_mixed, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    const struct t_reply base = {
        .body = p->image, .len = BYTES, .etag = ETAG, .cut = true, .cut_after = 1000001};
    struct t_reply after[] = {base, base, base, base, base, base};
    char *other = t_copy_changed(p->image);
    struct t_fill t;

    after[0].wrong_total = 1;     /* a part of a larger file                */
    after[1].ignore_range = true; /* the same tag, another size             */
    after[1].len = BYTES - 5;
    after[2].len = 1000; /* shorter than what we have: 416         */
    after[2].status = 416;
    /* A file of the same size could be the same file, but this one is not. */
    after[3].etag = "\"v2\""; /* If-Range answers 200 with another file */
    after[4].etag = NULL;     /* 200 without an ETag */
    after[5].etag = NULL;     /* 206 without an ETag */
    after[5].deaf = true;
    for (size_t i = 0; i < DC_LEN(after); i++) {
        struct t_reply script[] = {base, after[i]};

        script[1].cut = false;
        script[1].body = other;
        t_place_fill(p, script, 2, after[i].status ? DC_CHANGED : DC_OK, &t);
        assert_true(after[i].status || t_same(p->path, other, after[i].len, after[i].len));
    }
    free(other);
    struct t_reply liar[] = {base, base};
    liar[1].wrong_range = 512; /* a different range than was requested */
    liar[1].cut = false;
    t_place_fill(p, liar, 2, DC_OK, &t); /* with a plain GET */
    assert_true(t_same(p->path, p->image, BYTES, BYTES));
    liar[1].status = 206; /* the plain GET gets a partial response too */
    t_place_fill(p, liar, 2, DC_REMOTE, &t);
    assert_non_null(strstr(t.err.msg, "without a valid Content-Range"));
    assert_non_null(strstr(t.err.msg, "gave up after 7 tries"));
}

TEST_WITH(download_starts_over_without_a_validator, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    const struct t_reply base = {.body = p->image, .len = BYTES};
    struct t_reply script[] = {base, base, base};
    struct t_fill t;

    script[0].cut = true;
    for (int i = 0; i < 3; i++) {
        script[0].cut_after = i < 2 ? 1000001 : 0;
        t_place_fill(p, script, 2, DC_OK, &t);
        assert_true(t_same(p->path, p->image, BYTES, BYTES));
        assert_int_equal(t.progress.retries, 1);
        /* Another version could be written within the same second. */
        script[0].last_modified = script[0].date = i == 0 ? DATE : NULL;
    }
}

TEST_WITH(a_busy_server_is_asked_again, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    const struct t_reply script[] = {
        {.status = 503, .body = "later", .len = 5},
        {.status = 429, .headers = "Retry-After: 1\r\n", .body = "later", .len = 5},
        {.body = p->image, .len = BYTES, .etag = ETAG}};
    struct t_fill t;

    uint64_t begin = dc_clock_ns();
    t_place_fill(p, script, DC_LEN(script), DC_OK, &t);
    assert_true(dc_clock_ns() - begin >= DC_NS_PER_S); /* the delay in Retry-After */
    assert_int_equal(t.progress.retries, 2);
    assert_true(t_same(p->path, p->image, BYTES, BYTES));
}

/*
 * A chunked response has no length. The next response must give the total, because it may not
 * contain all of the rest.
 */
TEST_WITH(the_end_is_known_after_a_break, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    const struct t_reply base = {.body = p->image, .len = BYTES, .etag = ETAG};
    struct t_reply script[] = {base, base, base};
    struct t_fill t;

    script[0].chunked = script[0].cut = true;
    script[0].cut_after = 1000001;
    script[1].part_max = 500000;
    t_place_fill(p, script, 3, DC_OK, &t);
    assert_true(t_same(p->path, p->image, BYTES, BYTES));
    assert_int_equal(t.progress.retries, 2);
}

/* Checks the requests after a broken connection, and that progress resets the retry count. */
TEST_WITH(a_slow_connection_is_not_abandoned, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    enum { EACH = DC_MIB + 1, BREAKS = 9 };
    const size_t len = BREAKS * EACH + 1;
    char *image = t_image_new(len, true);
    const struct t_reply reply = {
        .body = image, .len = len, .etag = ETAG, .cut = true, .cut_after = EACH};
    struct t_server *s = t_server_start(&reply, 1);
    const struct dc_fill_spec spec = {
        .source = {.kind = DC_SOURCE_HTTP, .url = t_server_url(s, "/x")},
        .target = DC_TARGET_FILE,
        .target_path = p->path,
        .retry_max_ms = 1};
    struct t_fill t;

    t_fill_run(&t, &spec, DC_OK);
    assert_int_equal(t.progress.retries, BREAKS);
    assert_true(t_same(p->path, image, len, len));
    assert_null(strstr(t_server_request(s, 0), "Range"));
    const char *second = t_server_request(s, 1);
    assert_non_null(strstr(second, "\r\nRange: bytes=1048577-\r\n"));
    assert_non_null(strstr(second, "\r\nIf-Range: " ETAG "\r\n"));
    t_server_stop(s);
    free(image);
}
