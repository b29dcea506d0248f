// SPDX-License-Identifier: Apache-2.0
/*
 * pipeline/test_fill_http.c - servers that refuse requests or send wrong data, and file
 * sources.
 */
#include "pipeline/fixture.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/num.h"
#include "lib/fault.h"
#include "lib/http_server.h"
#include "lib/image.h"
#include "lib/test.h"

#define BYTES T_PLACE_BYTES
#define ETAG  "\"v1\""

TEST_WITH(http_statuses_map_to_error_kinds, t_place_open, t_place_close)
{
    static const struct {
        int status;
        enum dc_err_kind want;
        const char *says;
    } rows[] = {
        {404, DC_NOT_FOUND, "404 (not found)"},  {410, DC_NOT_FOUND, "410"},
        {401, DC_DENIED, "401 (access denied)"}, {403, DC_DENIED, "403 (access denied)"},
        {400, DC_BAD_INPUT, "expected 200"},     {204, DC_BAD_INPUT, "204"},
    };
    const struct t_place *p = *state;
    struct t_fill t;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_reply reply = {.status = rows[i].status, .body = "no", .len = 2};

        t_place_fill(p, &reply, 1, rows[i].want, &t);
        assert_non_null(strstr(t.err.msg, rows[i].says));
        assert_non_null(strstr(t.err.msg, "/disk.img"));
        assert_int_equal(t.progress.retries, 0);
    }
}

TEST_WITH(wrong_or_missing_content_length_is_handled, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    const struct t_reply base = {.body = p->image, .len = BYTES, .etag = ETAG};
    struct t_reply script[] = {base, base};
    struct t_fill t;

    /* The first Content-Length is too large, and the second is right. */
    script[0].more_length = 10;
    t_place_fill(p, script, 2, DC_OK, &t);
    assert_true(t_same(p->path, p->image, BYTES, BYTES));
    script[0].more_length = 0; /* the body is longer than its Content-Length */
    script[0].len = BYTES - 5;
    script[0].cut = script[1].chunked = script[1].ignore_range = true;
    script[0].cut_after = 1000001;
    t_place_fill(p, script, 2, DC_OK, &t);
    assert_true(t_same(p->path, p->image, BYTES, BYTES));
    assert_int_equal(t.progress.retries, 2); /* one retry to resume, and one to start over */
    const struct t_reply open_end = {.body = p->image, .len = BYTES, .no_length = true};
    t_place_fill(p, &open_end, 1, DC_UNSUPPORTED, &t); /* it might be incomplete */
    const struct t_reply chunks = {.body = p->image, .len = BYTES, .chunked = true};
    t_place_fill(p, &chunks, 1, DC_OK, &t);
    assert_true(t_same(p->path, p->image, BYTES, BYTES));
    assert_int_equal(t.progress.total, 0);
}

/* A body that the server compressed in transit is not the stored file. */
TEST_WITH(a_content_encoded_response_is_refused, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    const struct t_reply reply = {
        .body = p->image, .len = BYTES, .headers = "Content-Encoding: br\r\n"};
    struct t_server *s = t_server_start(&reply, 1);
    const struct dc_fill_spec spec = {
        .source = {.kind = DC_SOURCE_HTTP, .url = t_server_url(s, "/x")},
        .target = DC_TARGET_FILE,
        .target_path = p->path};
    struct t_fill t;

    t_fill_run(&t, &spec, DC_BAD_INPUT);
    assert_non_null(strstr(t.err.msg, "Content-Encoding: br"));
    assert_non_null(strstr(t_server_request(s, 0), "Accept-Encoding: identity\r\n"));
    t_server_stop(s);
}

TEST_WITH(not_an_image_is_refused_by_name, t_place_open, t_place_close)
{
    static const struct {
        const char *head;
        size_t len;
        enum dc_err_kind want;
        const char *says;
    } rows[] = {
        {"QFI\xfb\0\0\0\3", 8, DC_CORRUPT, "qcow2"},
        {"QED\0", 4, DC_UNSUPPORTED, "QED"},
        {"\x1f\x8b\x08", 3, DC_CORRUPT, "ends too early"},
        {"<!DOCTYPE html><html>", 21, DC_BAD_INPUT, "web page"},
        {"", 0, DC_BAD_INPUT, "empty"},
    };
    const struct t_place *p = *state;
    struct t_fill t;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_reply reply = {.body = rows[i].head, .len = rows[i].len};

        t_place_fill(p, &reply, 1, rows[i].want, &t);
        assert_non_null(strstr(t.err.msg, rows[i].says));
        assert_int_equal(access(p->path, F_OK), -1); /* the target was not touched */
    }
}

TEST_WITH(checksum_is_validated_and_compared, t_place_open, t_place_close)
{
    static const struct {
        const char *checksum;
        enum dc_err_kind want;
        const char *digest;
    } rows[] = {
        {"sha256:2CF24DBA5FB0A30E26E83B2AC5B9E29E1B161E5C1FA7425E73043362938B9824", DC_OK,
         "sha256:2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824"},
        {"md5:5d41402abc4b2a76b9719d911017c592", DC_OK, "md5:5d41402abc4b2a76b9719d911017c592"},
        {"md5", DC_OK, "md5:5d41402abc4b2a76b9719d911017c592"},
        {NULL, DC_OK, ""},
        {"md5:00000000000000000000000000000000", DC_CORRUPT, NULL},
        {"sha256:0000000000000000000000000000000000000000000000000000000000000000", DC_CORRUPT,
         NULL},
    };
    static const struct t_reply reply = {.body = "hello", .len = 5};
    const struct t_place *p = *state;
    struct t_server *s = t_server_start(&reply, 1);
    struct dc_fill_spec spec = {
        .source = {.kind = DC_SOURCE_HTTP, .url = t_server_url(s, "/x")},
        .target = DC_TARGET_FILE,
        .target_path = p->path,
        .format = "raw"}; /* without this, text is refused as not being a disk */
    struct dc_err err = {0};
    struct t_fill t;

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        spec.checksum = rows[i].checksum;
        t_fill_run(&t, &spec, rows[i].want);
        if (rows[i].want == DC_OK)
            assert_string_equal(t.progress.digest, rows[i].digest);
    }
    spec.checksum = "sha256:12";
    const struct dc_fill_events ev = {.done = (void (*)(void *, const struct dc_fill_progress *,
                                                        const struct dc_err *))abort};
    struct dc_loop *loop = NULL;
    assert_int_equal(dc_loop_new(&loop, &err), 0);
    assert_int_equal(dc_fill_start(loop, &spec, &ev, &t.fill, &err), -1);
    assert_int_equal(err.kind, DC_BAD_INPUT);
    dc_loop_free(loop);
    t_server_stop(s);
}

/* Writes old data, none of which may remain after the fill. */
static void old_content(const char *path, size_t len)
{
    char *old = malloc(len);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    memset(old, 0xa5, len);
    assert_int_equal(write(fd, old, len), len);
    close(fd);
    free(old);
}

TEST_WITH(files_get_the_size_they_should, t_place_open, t_place_close)
{
    static const struct {
        const char *name;
        uint64_t file, max, want; /* `want` is 0 if the fill is refused */
    } rows[] = {
        {"no sizes", 0, 0, BYTES},
        {"a file larger than the image", BYTES + 5, 0, BYTES + 5},
        {"a file smaller than the image", 100, 0, BYTES},
        {"the image just fits", 0, BYTES, BYTES},
        {"the image is one byte too large", 0, BYTES - 1, 0},
        {"the limit applies despite a larger file", 8 * DC_MIB, BYTES - 1, 0},
        {"the file is as large as the limit", 8 * DC_MIB, 8 * DC_MIB, 8 * DC_MIB},
    };
    const struct t_place *p = *state;

    for (size_t i = 0; i < 2 * DC_LEN(rows); i++) {
        const size_t r = i / 2;
        const struct t_reply reply = {.body = p->image, .len = BYTES, .chunked = i % 2};
        struct t_server *s = t_server_start(&reply, 1);
        const struct dc_fill_spec spec = {
            .source = {.kind = DC_SOURCE_HTTP, .url = t_server_url(s, "/x")},
            .target = DC_TARGET_FILE,
            .target_path = p->path,
            .file_bytes = rows[r].file,
            .max_bytes = rows[r].max};
        struct stat st;
        struct t_fill t;

        print_message("%s\n", rows[r].name);
        old_content(p->path, 5 * DC_MIB);
        t_fill_run(&t, &spec, rows[r].want ? DC_OK : DC_NO_SPACE);
        if (rows[r].want) {
            assert_int_equal(stat(p->path, &st), 0);
            assert_int_equal(st.st_size, rows[r].want);
            assert_true(t_same(p->path, p->image, BYTES, rows[r].want));
            assert_true((uint64_t)st.st_blocks * 512 < BYTES * 3 / 4); /* holes stay holes */
        }
        t_server_stop(s);
    }
}

TEST_WITH(a_file_is_a_source_too, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    char from[112];
    struct dc_fill_spec spec = {.source = {.kind = DC_SOURCE_FILE, .url = from},
                                .target = DC_TARGET_FILE,
                                .target_path = p->path};
    struct t_fill t;

    snprintf(from, sizeof from, "%s/from", p->dir);
    t_fill_run(&t, &spec, DC_NOT_FOUND);
    int fd = open(from, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(write(fd, p->image, BYTES), BYTES);
    close(fd);
    t_fill_run(&t, &spec, DC_OK);
    assert_true(t_same(p->path, p->image, BYTES, BYTES));
    spec.validator = "another";
    t_fill_run(&t, &spec, DC_CHANGED);
    spec.source.url = p->dir;
    spec.validator = NULL;
    struct dc_err err = {0};
    assert_int_equal(t_fill_try(&t, &spec, &err), -1); /* a directory */
    assert_int_equal(err.kind, DC_BAD_INPUT);
    unlink(from);
}

/* Fails each allocation in turn. Each run must report an error without a leak or crash. */
TEST_WITH(every_failed_allocation_is_handled, t_place_open, t_place_close)
{
    const struct t_place *p = *state;
    const struct t_reply reply = {.body = p->image, .len = BYTES, .etag = ETAG};
    struct t_server *s = t_server_start(&reply, 1);
    bool fired = true;

    for (long nth = 0; fired; nth++) {
        const struct dc_fill_spec spec = {
            .id = "torture",
            .source = {.kind = DC_SOURCE_HTTP,
                       .url = t_server_url(s, "/x"),
                       .user = "u",
                       .password = "p",
                       .headers = (const char *const[]){"A: b", NULL}},
            .target = DC_TARGET_FILE,
            .target_path = p->path,
            .checksum = NULL};
        struct t_fill t = {0};
        struct dc_err err = {0};

        assert_true(nth < 1000);
        t_fault_arm(nth);
        int rc = t_fill_try(&t, &spec, &err);
        fired = t_fault_disarm();
        if (rc == 0)
            err = t.err;
        if (fired && err.kind == DC_OK)
            continue; /* a retry has recovered from the failed allocation */
        assert_int_equal(err.kind, fired ? DC_NO_MEMORY : DC_OK);
    }
    assert_true(t_same(p->path, p->image, BYTES, BYTES));
    t_server_stop(s);
}
