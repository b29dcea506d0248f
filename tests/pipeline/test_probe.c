// SPDX-License-Identifier: Apache-2.0
/* pipeline/test_probe.c - what a probe reports about a source, and how little it reads. */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "fill/probe.h"
#include "lib/flat_make.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "net/loop.h"

struct look {
    struct dc_source_info info;
    struct dc_err err;
    bool done;
    char version[DC_SOURCE_VERSION_SIZE];
};

static void on_done(void *arg, const struct dc_source_info *info, const struct dc_err *err)
{
    struct look *l = arg;

    assert_false(l->done);
    l->info = *info;
    l->err = *err;
    l->done = true;
}

static struct look probe(const char *url, bool cancel)
{
    const struct dc_source_spec spec = {.kind = DC_SOURCE_HTTP, .url = url};
    struct look l = {0};
    const struct dc_probe_events ev = {.done = on_done, .arg = &l};
    struct dc_probe *p = NULL;
    struct dc_loop *loop = NULL;
    struct dc_err err = {0};
    uint64_t end = dc_clock_ns() + (cancel ? DC_NS_PER_S / 5 : 10 * DC_NS_PER_S);

    assert_int_equal(dc_loop_new(&loop, &err), 0);
    assert_int_equal(dc_probe_start(loop, &spec, &ev, &p, &err), 0);
    dc_probe_request_version(p, l.version);
    while (!l.done && dc_clock_ns() < end)
        assert_int_equal(dc_loop_step(loop, 20, &err), 0);
    if (cancel)
        dc_probe_cancel(p);
    dc_loop_free(loop);
    return l;
}

TEST(probe_reads_only_the_head)
{
    static char image[300000];
    static const struct {
        const char *name;
        struct t_reply reply;
        enum dc_err_kind want;
        const char *format;
        uint64_t served, size;
        bool seekable;
    } rows[] = {
        {"a server with ranges",
         {.body = image, .len = sizeof image, .etag = "\"1\""},
         DC_OK,
         "raw",
         sizeof image,
         sizeof image,
         true},
        {"a server that ignores ranges",
         {.body = image, .len = sizeof image, .ignore_range = true},
         DC_OK,
         "raw",
         sizeof image,
         sizeof image,
         false},
        {"a chunked response",
         {.body = image, .len = sizeof image, .ignore_range = true, .chunked = true},
         DC_OK,
         "raw",
         0,
         0,
         false},
        {"no validator", {.body = image, .len = 100}, DC_OK, "raw", 100, 100, false},
        {"a truncated qcow2 header",
         {.body = "QFI\xfb\0\0\0\3\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\1\0\0\0\0",
          .len = 32,
          .etag = "\"1\""},
         DC_CORRUPT,
         "qcow2",
         32,
         1ull << 32,
         true},
        {"gzip",
         {.body = "\x1f\x8b\x08", .len = 3, .etag = "\"1\""},
         DC_OK,
         "gzip",
         3,
         0,
         true},
        {"an empty file",
         {.status = 416, .headers = "Content-Range: bytes */0\r\n", .body = "", .len = 0},
         DC_BAD_INPUT,
         "",
         0,
         0,
         false},
        {"not found", {.status = 404, .body = "", .len = 0}, DC_NOT_FOUND, "", 0, 0, false},
        {"unavailable", {.status = 503, .body = "", .len = 0}, DC_REMOTE, "", 0, 0, false},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        struct t_server *s = t_server_start(&rows[i].reply, 1);
        struct look l = probe(t_server_url(s, "/x"), false);

        assert_true(l.done);
        if (l.err.kind != rows[i].want)
            print_message("%s: %s\n", rows[i].name, l.err.msg);
        assert_int_equal(l.err.kind, rows[i].want);
        assert_string_equal(l.info.format, rows[i].format);
        assert_int_equal(l.info.served_bytes, rows[i].served);
        assert_int_equal(l.info.virtual_bytes, rows[i].size);
        assert_int_equal(l.info.seekable, rows[i].seekable);
        /*
         * A probe does not retry, because its caller does. But a refused range is followed by a
         * plain GET.
         */
        assert_int_equal(t_server_requests(s), rows[i].reply.status == 416 ? 2 : 1);
        assert_non_null(strstr(t_server_request(s, 0), "Range: bytes=0-393215\r\n"));
        t_server_stop(s);
    }
}

/* The tables refer to data past the end. This is only checked if the server supports ranges. */
TEST(probe_detects_a_truncated_file)
{
    static const struct t_flat_ways layout = {.format = T_VDI, .blocks = "ab.cdefgh"};
    static const struct {
        const char *name;
        size_t missing;
        bool ignore_range;
        enum dc_err_kind want;
    } rows[] = {
        {"a complete file", 0, false, DC_OK},
        {"one byte is missing", 1, false, DC_CORRUPT},
        {"20000 bytes are missing", 20000, false, DC_CORRUPT},
        {"truncated, on a server without ranges", 1, true, DC_OK},
    };
    struct t_flat f;

    t_flat_new(&f, &layout);
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_reply reply = {.body = f.file,
                                      .len = f.len - rows[i].missing,
                                      .etag = "\"1\"",
                                      .ignore_range = rows[i].ignore_range};
        const struct t_reply script[] = {reply, reply};
        struct t_server *s = t_server_start(script, DC_LEN(script));
        struct look l = probe(t_server_url(s, "/x"), false);

        print_message("%s\n", rows[i].name);
        assert_true(l.done);
        if (l.err.kind != rows[i].want)
            fail_msg("%s: %s", rows[i].name, l.err.msg);
        assert_int_equal(l.info.virtual_bytes, f.size);
        assert_true(l.err.kind == DC_OK || strstr(l.err.msg, "fetch the image again"));
        t_server_stop(s);
    }
    t_flat_free(&f);
}

#define EARLIER "Mon, 05 Jan 2026 10:00:00 GMT"
#define NOW     "Mon, 05 Jan 2026 12:00:00 GMT"

TEST(probe_reports_only_reliable_versions)
{
    static const char image[4096];
    static const struct {
        const char *name;
        const char *etag, *modified;
        bool redirected;
        const char *version;
    } rows[] = {
        {"a strong ETag", "\"1\"", NULL, false, "\"1\" 4096"},
        {"a strong ETag and a date", "\"1\"", EARLIER, false, "\"1\" 4096"},
        {"only a date", NULL, EARLIER, false, EARLIER " 4096"},
        {"a weak ETag and a date", "W/\"1\"", EARLIER, false, EARLIER " 4096"},
        {"a redirect, with an ETag and a date", "\"1\"", EARLIER, true, EARLIER " 4096"},
        {"a redirect, with only an ETag", "\"1\"", NULL, true, ""},
        {"only a weak ETag", "W/\"1\"", NULL, false, ""},
        {"modified in the current second", NULL, NOW, false, ""},
        {"a placeholder date", NULL, "Thu, 01 Jan 1970 00:00:01 GMT", false, ""},
        {"no validator", NULL, NULL, false, ""},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_reply replies[] = {{.status = 302, .headers = "Location: /mirror\r\n"},
                                          {.body = image,
                                           .len = sizeof image,
                                           .etag = rows[i].etag,
                                           .last_modified = rows[i].modified,
                                           .date = NOW}};
        struct t_server *s =
            rows[i].redirected ? t_server_start(replies, 2) : t_server_start(replies + 1, 1);
        const struct look l = probe(t_server_url(s, "/x"), false);

        print_message("%s\n", rows[i].name);
        assert_int_equal(l.err.kind, DC_OK);
        const char *variant_end = strchr(l.version, '\n');
        assert_string_equal(variant_end ? variant_end + 1 : l.version, rows[i].version);
        t_server_stop(s);
    }
}

/* Each probe gets its own server, which redirects unless `location` is NULL. */
static struct look probe_dated(const char *location, const char *etag)
{
    static const char image[4096];
    char header[64];

    snprintf(header, sizeof header, "Location: %s\r\n", location ? location : "");
    const struct t_reply replies[] = {{.status = 302, .headers = header},
                                      {.body = image,
                                       .len = sizeof image,
                                       .etag = etag,
                                       .last_modified = EARLIER,
                                       .date = NOW}};
    struct t_server *s = location ? t_server_start(replies, 2) : t_server_start(replies + 1, 1);
    const struct look l = probe(t_server_url(s, "/latest"), false);

    assert_true(l.err.kind == DC_OK && l.version[0]);
    t_server_stop(s);
    return l;
}

TEST(any_sign_is_another_version)
{
    static const struct {
        const char *name;
        const char *location[2], *etag[2];
        bool same;
    } rows[] = {
        {"the same weak ETag", {NULL, NULL}, {"W/\"1\"", "W/\"1\""}, true},
        {"another weak ETag", {NULL, NULL}, {"W/\"1\"", "W/\"2\""}, false},
        {"the same location with another ETag", {"/v1", "/v1"}, {"\"1\"", "\"2\""}, false},
        {"another location with the same ETag", {"/v1", "/v2"}, {"\"1\"", "\"1\""}, false},
        {"another location without an ETag", {"/v1", "/v2"}, {NULL, NULL}, false},
        {"only the query differs", {"/v1?signed=a", "/v1?signed=b"}, {"\"1\"", "\"1\""}, true},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct look one = probe_dated(rows[i].location[0], rows[i].etag[0]),
                          other = probe_dated(rows[i].location[1], rows[i].etag[1]);

        print_message("%s\n", rows[i].name);
        assert_int_equal(strcmp(one.version, other.version) == 0, rows[i].same);
    }
}

TEST(a_cancelled_probe_reports_nothing)
{
    static const struct t_reply reply = {.body = "abc", .len = 3, .stall = true};
    struct t_server *s = t_server_start(&reply, 1);

    assert_false(probe(t_server_url(s, "/x"), true).done);
    t_server_stop(s);
}
