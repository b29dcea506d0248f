// SPDX-License-Identifier: Apache-2.0
/*
 * test_push_read_back.c - reading an object back after storing it, from an unreliable server.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "push/read_back.h"

enum { SIZE = 300000 };
static char body[SIZE + 1];

static bool never(void *arg)
{
    (void)arg;
    return false;
}

static void count(void *arg, uint64_t bytes)
{
    *(uint64_t *)arg = bytes;
}

/* Records the checksums of the body, which is sent in equal parts. */
static void describe_parts(unsigned parts, struct dc_multipart *ret)
{
    const size_t len = SIZE / parts;
    char digest[DC_DIGEST_TEXT] = "sha256:";
    struct dc_err err = {0};

    for (size_t i = 0; i < SIZE; i++)
        body[i] = (char)(i * i >> 7);
    for (unsigned i = 0; i < parts; i++) {
        assert_int_equal(dc_sha256_hex(body + i * len, len, digest + strlen("sha256:"), &err),
                         0);
        assert_int_equal(dc_multipart_set_part(ret, i + 1, len, "", digest, &err), 0);
    }
}

/* Reads back an object that should have SIZE bytes, and returns how many were read. */
static uint64_t read_parts(const struct t_reply *script, size_t n, unsigned parts,
                           enum dc_read_back_mode mode, struct dc_err *err,
                           size_t *ret_requests)
{
    struct t_server *server = t_server_start(script, n);
    char url[200];
    const struct dc_source_spec spec = {.kind = DC_SOURCE_HTTP, .url = url};
    struct dc_store_access s = {.spec = &spec, .stopped = never, .max_tries = 3};
    struct dc_store *store = NULL;
    uint64_t seen = 0;
    DC_AUTO(dc_multipart_done) struct dc_multipart sent = {0};
    const struct dc_read_back what = {.name = "key",
                                      .sent = &sent,
                                      .mode = mode,
                                      .connections = 4,
                                      .progress = count,
                                      .arg = &seen};

    describe_parts(parts, &sent);
    (void)snprintf(url, sizeof url, "s3+%s", t_server_url(server, "/bucket/key"));
    assert_int_equal(dc_loop_new(&s.loop, err), 0);
    assert_int_equal(dc_store_open(&s, &store, err), 0);
    const struct dc_store_prefix folder = dc_store_get_prefix(store);
    int rc = dc_read_back(&folder, &what, err);
    assert_int_equal(rc, err->kind == DC_OK ? 0 : -1);
    *ret_requests = t_server_requests(server);
    dc_store_close(&store);
    dc_loop_free(s.loop);
    t_server_stop(server);
    return seen;
}

static void read_object(const struct t_reply *script, size_t n, struct dc_err *err,
                        size_t *ret_requests)
{
    const uint64_t seen = read_parts(script, n, 1, DC_READ_BACK_ALL, err, ret_requests);

    assert_true(err->kind != DC_OK || seen == SIZE);
}

TEST(intact_object_passes_despite_interruptions)
{
    const struct t_reply whole = {.body = body, .len = SIZE},
                         all = {.body = body, .len = SIZE, .ignore_range = true};
    const struct t_reply cut[] = {{.body = body, .len = SIZE, .cut = true, .cut_after = 100001},
                                  {.silent = true},
                                  {.body = body, .len = SIZE}};
    struct dc_err err = {0};
    size_t requests;

    read_object(&whole, 1, &err, &requests);
    assert_int_equal(err.kind, DC_OK);
    assert_int_equal(requests, 1);
    read_object(&all, 1, &err, &requests);
    assert_int_equal(err.kind, DC_OK);
    read_object(cut, 3, &err, &requests); /* it goes on where it was */
    assert_int_equal(err.kind, DC_OK);
    assert_int_equal(requests, 3);
}

TEST(changed_or_missing_object_fails)
{
    static char other[SIZE];
    const struct t_reply changed = {.body = other, .len = SIZE},
                         shorter = {.body = body, .len = 1000},
                         longer = {.body = body, .len = SIZE + 1, .ignore_range = true},
                         gone = {.status = 404};
    struct dc_err err = {0};
    size_t requests;

    read_object(&changed, 1, &err, &requests);
    assert_int_equal(err.kind, DC_CHANGED);
    assert_non_null(strstr(err.msg, "Store it again"));
    err = (struct dc_err){0};
    read_object(&shorter, 1, &err, &requests);
    assert_true(err.kind != DC_OK);
    err = (struct dc_err){0};
    read_object(&longer, 1, &err, &requests);
    assert_int_equal(err.kind, DC_UNSUPPORTED);
    err = (struct dc_err){0};
    read_object(&gone, 1, &err, &requests);
    assert_int_equal(err.kind, DC_NOT_FOUND);
}

/* The SHA-256 of the SHA-256s of ten parts, computed with Python's hashlib. */
#define COMPOSITE "x-amz-checksum-sha256: KEJSoF+DP7W781T3qJ2Ol5qqkTMcSgbHbJbO/2BKQfA="

TEST(only_the_expected_checksum_reduces_the_read_back_to_a_sample)
{
    static const struct {
        const char *name;
        const char *headers;
        enum dc_read_back_mode mode;
        uint64_t bytes;
    } rows[] = {
        {"the expected checksum and number of parts", COMPOSITE "-10\r\n", DC_READ_BACK_SAMPLE,
         SIZE / 10},
        {"the expected checksum without a number of parts", COMPOSITE "\r\n",
         DC_READ_BACK_SAMPLE, SIZE / 10},
        {"another number of parts", COMPOSITE "-9\r\n", DC_READ_BACK_SAMPLE, SIZE},
        {"no checksum", NULL, DC_READ_BACK_SAMPLE, SIZE},
        {"a full read-back is requested", COMPOSITE "-10\r\n", DC_READ_BACK_ALL, SIZE},
        {"no read-back is requested", NULL, DC_READ_BACK_NOTHING, 0},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        const struct t_reply reply = {.headers = rows[i].headers, .body = body, .len = SIZE};
        struct dc_err err = {0};
        size_t requests;

        print_message("%s\n", rows[i].name);
        assert_int_equal(read_parts(&reply, 1, 10, rows[i].mode, &err, &requests),
                         rows[i].bytes);
        assert_int_equal(err.kind, DC_OK);
    }
}

TEST(damage_is_found_in_a_sample_and_in_each_part)
{
    static char damaged[SIZE];
    const struct t_reply reply = {.headers = COMPOSITE "-10\r\n", .body = damaged, .len = SIZE};
    struct dc_err err = {0};
    size_t requests;

    (void)read_parts(&reply, 1, 10, DC_READ_BACK_SAMPLE, &err, &requests);
    assert_int_equal(err.kind, DC_CHANGED);
    for (size_t part = 0; part < 10; part++) {
        memcpy(damaged, body, SIZE);
        damaged[part * SIZE / 10] ^= 1;
        dc_err_clear(&err);
        (void)read_parts(&reply, 1, 10, DC_READ_BACK_ALL, &err, &requests);
        assert_int_equal(err.kind, DC_CHANGED);
    }
}
