// SPDX-License-Identifier: Apache-2.0
/* test_agent_logins.c - fills with a temporary login, which the same StartFill again replaces. This program is its own child. */
#include "agent_fixture.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"

#define IMAGE_BYTES (1u << 20)
#define REFUSAL     "<Error><Code>InvalidAccessKeyId</Code></Error>"

static char image[IMAGE_BYTES];

struct login_fixture {
    struct resume_fixture w;
    const char *scheme;
};

static void start_agent(struct login_fixture *l, const struct t_reply *script, size_t n,
                        enum dc_confinement mode)
{
    struct resume_fixture *w = &l->w;

    resume_setup(w, image, IMAGE_BYTES);
    w->web = t_server_start(script, n);
    (void)snprintf(w->url, sizeof w->url, "%s+%s", l->scheme,
                   t_server_url(w->web, "/images/disk.raw"));
    w->f.confinement = &mode;
    agent_start(&w->f);
    w->f.confinement = NULL;
}

static void send_login(struct login_fixture *l, const char *name, int64_t seconds)
{
    struct fill_request *r = &l->w.r;
    const bool is_s3 = strcmp(l->scheme, "s3") == 0;
    char header[64], user[32], *headers[] = {header};

    (void)snprintf(user, sizeof user, "%s", is_s3 ? name : "");
    (void)snprintf(header, sizeof header, "%s %s",
                   is_s3 ? "x-amz-security-token:" : "Authorization: Bearer", name);
    fill_request(r, "fill-1", 1, false, l->w.url);
    r->volume.capacity_bytes = RESUME_CAPACITY;
    r->http.user = r->http.password = user;
    r->http.headers = headers;
    r->http.n_headers = 1;
    r->http.login_expires = dc_clock_wall_ms() / 1000 + seconds;
    begin_fill(&l->w.f, r);
}

static const char *await_request(struct t_server *web, const char *text)
{
    for (size_t i = 0, tries = 0; tries < 12000;) {
        const char *request = t_server_request(web, i);

        if (request && strstr(request, text))
            return request;
        i += request != NULL;
        tries += !request && nanosleep(&(struct timespec){.tv_nsec = 10000000}, NULL) == 0;
    }
    fail_msg("no request has \"%s\"", text);
    return "";
}

/* Each answer ends after a small part, so that requests keep coming until one has the new login. */
static void renew(const char *scheme, enum dc_confinement mode)
{
    const struct t_reply slow = {.body = image,
                                 .len = IMAGE_BYTES,
                                 .etag = RESUME_ETAG,
                                 .cut = true,
                                 .cut_after = 2048,
                                 .fragment = 1024,
                                 .pace_ms = 100};
    struct login_fixture l = {.scheme = scheme};
    struct dc_err err = {0};

    start_agent(&l, &slow, 1, mode);
    send_login(&l, "FIRST", 3600);
    (void)await_request(l.w.web, " FIRST\r\n");
    send_login(&l, "SECOND", 3600);
    const char *request = await_request(l.w.web, " SECOND\r\n");
    assert_null(strstr(request, "FIRST"));
    assert_non_null(strstr(request, "Range: bytes="));
    if (strcmp(scheme, "s3") == 0)
        assert_non_null(strstr(request, "Credential=SECOND/"));
    free_status(call_cancel(&l.w.f, "fill-1", 1, &err));
    assert_int_equal(err.kind, DC_OK);
    resume_teardown(&l.w);
}

static void renews_keys(void **state)
{
    (void)state;
    renew("s3", DC_CONFINEMENT_OFF);
}

static void renews_a_bearer_token(void **state)
{
    (void)state;
    renew("gs", DC_CONFINEMENT_OFF);
}

/* With REQUIRED, a fill that cannot go to a child fails. */
static void renews_in_a_child(void **state)
{
    struct dc_err err = {0};
    unsigned missing;

    (void)state;
    renew("s3", dc_confine_check(&(struct dc_confine_options){.mode = DC_CONFINEMENT_REQUIRED},
                                 &missing, &err) == 0
                    ? DC_CONFINEMENT_REQUIRED
                    : DC_CONFINEMENT_AUTO);
}

static void expect_refusal(int64_t seconds, const char *reason, bool retryable)
{
    const struct t_reply refusal = {.status = 403, .body = REFUSAL, .len = strlen(REFUSAL)};
    struct login_fixture l = {.scheme = "s3"};

    start_agent(&l, &refusal, 1, DC_CONFINEMENT_AUTO);
    send_login(&l, "FIRST", seconds);
    expect_end(&l.w.f, "fill-1", reason);
    send_login(&l, "SECOND", 3600); /* too late, and no harm */
    Decant__V1alpha1__FillStatus *status = call_list_one(&l.w.f, "fill-1");
    assert_int_equal(status->error->retryable, retryable);
    free_status(status);
    resume_teardown(&l.w);
}

static void only_an_ended_login_is_tried_again(void **state)
{
    (void)state;
    expect_refusal(-1, dc_err_reason(DC_UNAVAILABLE), true);
    expect_refusal(3600, dc_err_reason(DC_DENIED), false);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(renews_keys),
        cmocka_unit_test(renews_a_bearer_token),
        cmocka_unit_test(renews_in_a_child),
        cmocka_unit_test(only_an_ended_login_is_tried_again),
    };

    dc_confined_main(argc, argv);
    for (size_t i = 0; i < sizeof image; i++)
        image[i] = (char)(i * 2654435761u >> 13);
    dc_rpc_init();
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    dc_rpc_exit();
    return failed;
}
