// SPDX-License-Identifier: Apache-2.0
/* test_push_read_back.c - an object that is read after it was stored, from a server that is not always well. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "lib/http_server.h"
#include "push/store_directory.h"
#include "push/write_and_verify.h"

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

/* What comes of it, of an object that is to have SIZE bytes. */
static void read_object(const struct t_reply *script, size_t n, struct dc_err *err,
                        size_t *ret_requests)
{
    struct t_server *server = t_server_start(script, n);
    char url[200];
    const struct dc_source_spec spec = {.kind = DC_SOURCE_HTTP, .url = url};
    struct dc_store_access s = {.spec = &spec, .stopped = never, .max_tries = 3};
    struct dc_store *store = NULL;
    uint64_t seen = 0;
    struct dc_written_object what = {.name = "key",
                                     .reads_back = true,
                                     .bytes = SIZE,
                                     .digest = "sha256:",
                                     .progress = count,
                                     .arg = &seen};

    for (size_t i = 0; i < SIZE; i++)
        body[i] = (char)(i * i >> 7);
    assert_int_equal(dc_sha256_hex(body, SIZE, what.digest + strlen(what.digest), err), 0);
    (void)snprintf(url, sizeof url, "s3+%s", t_server_url(server, "/bucket/key"));
    assert_int_equal(dc_loop_new(&s.loop, err), 0);
    assert_int_equal(dc_store_open(&s, &store, err), 0);
    const struct dc_store_directory folder = dc_store_get_directory(store);
    int rc = dc_verify_written_object(&folder, &what, err);
    assert_int_equal(rc, err->kind == DC_OK ? 0 : -1);
    assert_int_equal(seen, rc == 0 ? SIZE : seen);
    *ret_requests = t_server_requests(server);
    dc_store_close(&store);
    dc_loop_free(s.loop);
    t_server_stop(server);
}

static void good(void **state)
{
    const struct t_reply whole = {.body = body, .len = SIZE},
                         all = {.body = body, .len = SIZE, .ignore_range = true};
    const struct t_reply cut[] = {{.body = body, .len = SIZE, .cut = true, .cut_after = 100001},
                                  {.silent = true},
                                  {.body = body, .len = SIZE}};
    struct dc_err err = {0};
    size_t requests;

    (void)state;
    read_object(&whole, 1, &err, &requests);
    assert_int_equal(err.kind, DC_OK);
    assert_int_equal(requests, 1);
    read_object(&all, 1, &err, &requests);
    assert_int_equal(err.kind, DC_OK);
    read_object(cut, 3, &err, &requests); /* it goes on where it was */
    assert_int_equal(err.kind, DC_OK);
    assert_int_equal(requests, 3);
}

static void bad(void **state)
{
    static char other[SIZE];
    const struct t_reply changed = {.body = other, .len = SIZE},
                         shorter = {.body = body, .len = 1000},
                         longer = {.body = body, .len = SIZE + 1, .ignore_range = true},
                         gone = {.status = 404};
    struct dc_err err = {0};
    size_t requests;

    (void)state;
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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(good), cmocka_unit_test(bad)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}
