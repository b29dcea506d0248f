// SPDX-License-Identifier: Apache-2.0
/*
 * Sends one signed S3 request, for tests/cli/s3-signatures:
 *
 *   signed_request METHOD URL REGION ACCESS-KEY SECRET-KEY BODY [HEADER...]
 */
#include <stdio.h>
#include <string.h>

#include "base/crypto/digest.h"
#include "net/http.h"
#include "net/loop.h"

enum { METHOD = 1, URL, REGION, ACCESS_KEY, SECRET_KEY, BODY, HEADERS };

struct result {
    bool done;
    struct dc_err err;
};

static void record_result(void *arg, int status, const struct dc_err *err)
{
    (void)status;
    *(struct result *)arg = (struct result){.done = true, .err = *err};
}

static int send_request(struct dc_loop *loop, struct dc_http *http, char **argv,
                        struct dc_err *err)
{
    char body_sha256[DC_SHA256_HEX];
    const size_t body_len = strlen(argv[BODY]);
    const struct dc_http_spec spec = {
        .method = argv[METHOD],
        .url = argv[URL],
        .s3_region = argv[REGION],
        .user = argv[ACCESS_KEY],
        .password = argv[SECRET_KEY],
        .body = body_len > 0 ? argv[BODY] : NULL,
        .body_len = body_len,
        .s3_body = body_len > 0 ? body_sha256 : NULL,
        .headers = (const char *const *)argv + HEADERS,
        .max_redirects = 2,
    };
    struct result result = {0};
    const struct dc_http_events events = {.done = record_result, .arg = &result};
    struct dc_http_req *request = NULL;

    if (dc_sha256_hex(argv[BODY], body_len, body_sha256, err) != 0 ||
        dc_http_start(http, &spec, &events, &request, err) != 0)
        return -1;
    while (!result.done) {
        if (dc_loop_step(loop, 100, err) != 0)
            return -1;
    }
    *err = result.err;
    return err->kind == DC_OK ? 0 : -1;
}

int main(int argc, char **argv)
{
    struct dc_loop *loop = NULL;
    struct dc_http *http = NULL;
    struct dc_err err = {0};

    if (argc < HEADERS)
        return 2;
    if (dc_loop_new(&loop, &err) != 0 || dc_http_new(loop, &http, &err) != 0 ||
        send_request(loop, http, argv, &err) != 0)
        (void)fprintf(stderr, "%s\n", err.msg);
    dc_http_free(http);
    dc_loop_free(loop);
    return err.kind == DC_OK ? 0 : 1;
}
