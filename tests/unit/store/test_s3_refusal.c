// SPDX-License-Identifier: Apache-2.0
/* unit/store/test_s3_refusal.c - an S3 store points out a badly pasted key. */
#include <string.h>

#include "base/text/buf.h"
#include "lib/http_server.h"
#include "lib/test.h"
#include "store/store.h"

static bool is_never_stopped(void *arg)
{
    (void)arg;
    return false;
}

TEST(quoted_key_is_explained)
{
    static const struct t_reply denied = {.status = 403, .body = ""};
    struct t_server *server = t_server_start(&denied, 1);
    dc_autofree char *url = dc_asprintf("s3+%s", t_server_url(server, "/bucket/object"));
    const struct dc_source_spec spec = {
        .kind = DC_SOURCE_HTTP, .url = url, .user = "me", .password = "'hunter2'"};
    struct dc_store_access access = {.spec = &spec, .stopped = is_never_stopped};
    struct dc_store_call call = {.op = DC_STORE_STAT, .name = "object"};
    struct dc_store *store;
    struct dc_err err = {0};

    assert_int_equal(dc_loop_new(&access.loop, &err), 0);
    assert_int_equal(dc_store_open(&access, &store, &err), 0);
    call.store = store;
    assert_int_equal(dc_store_run(&call, NULL, NULL, &err), -1);
    assert_int_equal(err.kind, DC_DENIED);
    assert_non_null(strstr(err.msg, "secret key is enclosed in quotes"));
    assert_null(strstr(err.msg, "hunter2"));
    dc_store_close(&store);
    dc_loop_free(access.loop);
    t_server_stop(server);
}
