// SPDX-License-Identifier: Apache-2.0
/* bucket/google_login.c - see google_login.h. */
#include "bucket/google_login.h"

#include <stdlib.h>
#include <string.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/num.h"
#include "bucket/google_key.h"
#include "bucket/session.h"
#include "decant/cleanup.h"

#define ANSWER_MAX (128 * DC_KIB)
enum { ANSWER_MS = 30000 };

struct dc_google_login {
    struct dc_http *http;
    struct dc_http_req *req;
    struct dc_buf answer;
    void (*done)(void *arg, const struct dc_err *err);
    void *arg;
};

static void login_free(struct dc_google_login *l)
{
    if (l->answer.data)
        explicit_bzero(l->answer.data, l->answer.len);
    dc_buf_free(&l->answer);
    free(l);
}

static void login_free_at(struct dc_google_login **l)
{
    if (*l)
        login_free(*l);
}

static enum dc_http_take on_body(void *arg, const void *data, size_t len)
{
    struct dc_google_login *l = arg;

    return dc_buf_add(&l->answer, data, len) ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct dc_google_login *l = arg;
    struct dc_bucket_session *session = dc_bucket_session(l->http);
    struct dc_err why = *err;
    char *token = NULL;
    unsigned seconds = 0;

    if (why.kind != DC_OK)
        (void)dc_wrap(&why, "log in at Google");
    else if (!session)
        (void)dc_fail(&why, DC_NO_MEMORY, 0, "login");
    else if (dc_google_answer_parse(status, l->answer.data ? l->answer.data : "", &token,
                                    &seconds, &why) == 0)
        dc_bucket_session_log_in(session, token, seconds);
    void (*done)(void *, const struct dc_err *) = l->done;
    void *its = l->arg;
    login_free(l);
    done(its, &why);
}

int dc_google_login_start(struct dc_http *http, const struct dc_source_spec *spec,
                          void (*done)(void *arg, const struct dc_err *err), void *arg,
                          struct dc_google_login **ret, struct dc_err *err)
{
    DC_AUTO(login_free_at) struct dc_google_login *l = calloc(1, sizeof *l);
    DC_AUTO(dc_google_ask_done) struct dc_google_ask ask = {0};
    static const char *const headers[] = {"Content-Type: application/x-www-form-urlencoded",
                                          NULL};
    const struct dc_http_events ev = {.body = on_body, .done = on_done, .arg = l};

    if (!l)
        return dc_fail(err, DC_NO_MEMORY, 0, "login");
    *l = (struct dc_google_login){
        .http = http, .answer = DC_BUF(ANSWER_MAX), .done = done, .arg = arg};
    if (dc_google_ask_make(spec->password, dc_clock_wall_ms() / 1000, &ask, err) != 0)
        return -1;
    const struct dc_http_spec request = {.method = "POST",
                                         .url = ask.url,
                                         .headers = headers,
                                         .body = ask.form,
                                         .body_len = strlen(ask.form),
                                         .ca_pem = spec->ca_pem,
                                         .insecure = spec->insecure,
                                         .total_timeout_ms = ANSWER_MS,
                                         .use_proxy_env = true};
    if (dc_http_start(http, &request, &ev, &l->req, err) != 0)
        return -1;
    *ret = dc_steal(l);
    return 0;
}

void dc_google_login_cancel(struct dc_google_login *l)
{
    if (!l)
        return;
    dc_http_cancel(l->req);
    login_free(l);
}
