// SPDX-License-Identifier: Apache-2.0
/*
 * test_agent_credentials.c - fills with temporary credentials, which a repeated StartFill
 * replaces. This program also runs as the sandboxed child.
 */
#include "agent_fixture.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "decant/err.h"
#include "lib/test.h"
#include "node/tasks/tasks.h"
#include "rpc/rpc.h"
#include "sandbox/sandbox.h"

#define IMAGE_BYTES (1u << 20)
#define REFUSAL     "<Error><Code>InvalidAccessKeyId</Code></Error>"

static char image[IMAGE_BYTES];

struct login_fixture {
    struct resume_fixture w;
    const char *scheme;
};

static void start_agent(struct login_fixture *l, const struct t_reply *script, size_t n,
                        enum dc_sandboxing mode)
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

/* Each response ends early, so that requests continue until one has the new credentials. */
static void renew(const char *scheme, enum dc_sandboxing mode)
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

TEST(s3_keys_are_renewed)
{
    renew("s3", DC_SANDBOXING_OFF);
}

TEST(bearer_token_is_renewed)
{
    renew("gs", DC_SANDBOXING_OFF);
}

/* With REQUIRED, a fill that cannot go to a child fails. */
static enum dc_sandboxing find_strictest_mode(void)
{
    struct dc_err err = {0};
    unsigned missing;

    return dc_sandbox_check(&(struct dc_sandbox_options){.mode = DC_SANDBOXING_REQUIRED},
                            &missing, &err) == 0 &&
                   !(missing & 1u << DC_SANDBOX_DIRECTORY)
               ? DC_SANDBOXING_REQUIRED
               : DC_SANDBOXING_AUTO;
}

TEST(credentials_are_renewed_in_a_sandbox)
{
    renew("s3", find_strictest_mode());
}

static void expect_refusal(int64_t seconds, const char *reason, bool retryable)
{
    const struct t_reply refusal = {.status = 403, .body = REFUSAL, .len = strlen(REFUSAL)};
    struct login_fixture l = {.scheme = "s3"};

    start_agent(&l, &refusal, 1, DC_SANDBOXING_AUTO);
    send_login(&l, "FIRST", seconds);
    expect_end(&l.w.f, "fill-1", reason);
    send_login(&l, "SECOND", 3600); /* too late, but harmless */
    Decant__V1alpha1__FillStatus *status = call_list_one(&l.w.f, "fill-1");
    assert_int_equal(status->error->retryable, retryable);
    free_status(status);
    resume_teardown(&l.w);
}

TEST(only_expired_credentials_are_retried)
{
    expect_refusal(-1, dc_err_reason(DC_UNAVAILABLE), true);
    expect_refusal(3600, dc_err_reason(DC_DENIED), false);
}

/*
 * --- Directories with one store each. The first is public, and the others need credentials.
 * ---
 */

#define N_FOLDERS 3
#define LISTING                                                                                \
    "<ListBucketResult><IsTruncated>false</IsTruncated><Contents><Key>d/a</Key><Size>3</Size>" \
    "<ETag>\"v1\"</ETag></Contents></ListBucketResult>"

static const struct t_reply listing = {.body = LISTING, .len = sizeof LISTING - 1},
                            file = {.body = "abc", .len = 3, .etag = "\"v1\""};

struct folder_message {
    Decant__V1alpha1__Folder folder;
    Decant__V1alpha1__Source source;
    Decant__V1alpha1__HttpSource http;
    char name[8], url[160], user[32], header[64], *headers[1];
};

/* The credentials of directory N are NAME-N. */
static void send_folders(struct login_fixture *l, struct t_server *const *stores,
                         const char *name, int64_t seconds)
{
    Decant__V1alpha1__Files all = DECANT__V1ALPHA1__FILES__INIT, own = all;
    Decant__V1alpha1__Folder *list[N_FOLDERS];
    struct folder_message messages[N_FOLDERS];
    struct fill_request r;

    for (int i = 0; i < N_FOLDERS; i++) {
        struct folder_message *m = &messages[i];

        *m = (struct folder_message){.folder = DECANT__V1ALPHA1__FOLDER__INIT,
                                     .source = DECANT__V1ALPHA1__SOURCE__INIT,
                                     .http = DECANT__V1ALPHA1__HTTP_SOURCE__INIT,
                                     .headers = {m->header}};
        (void)snprintf(m->name, sizeof m->name, "f%d", i);
        (void)snprintf(m->url, sizeof m->url, "s3+%s", t_server_url(stores[i], "/data/d/"));
        list[i] = &m->folder;
        m->folder.name = m->name;
        m->folder.source = &m->source;
        m->source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_HTTP;
        m->source.http = &m->http;
        m->source.files = &own;
        m->http.url = m->url;
        if (i == 0)
            continue;
        (void)snprintf(m->user, sizeof m->user, "%s-%d", name, i);
        (void)snprintf(m->header, sizeof m->header, "x-amz-security-token: %s-%d", name, i);
        m->http.user = m->http.password = m->user;
        m->http.headers = m->headers;
        m->http.n_headers = 1;
        m->http.login_expires = dc_clock_wall_ms() / 1000 + seconds;
    }
    all.folders = list;
    all.n_folders = N_FOLDERS;
    fill_request(&r, "fill-1", 1, false, l->w.url);
    r.source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND__NOT_SET;
    r.source.files = &all;
    r.msg.content_type = DECANT__V1ALPHA1__CONTENT_TYPE__FILES;
    begin_fill(&l->w.f, &r);
}

static bool has_login(const char *request, const char *name, int folder)
{
    char key[48], token[48];

    (void)snprintf(key, sizeof key, "Credential=%s-%d/", name, folder);
    (void)snprintf(token, sizeof token, "token: %s-%d\r\n", name, folder);
    return strstr(request, key) && strstr(request, token);
}

/*
 * SECOND arrives before the private directories are listed, and THIRD while the last one is
 * being retried.
 */
static void renew_folders(enum dc_sandboxing mode)
{
    const struct t_reply held = {.body = LISTING, .len = sizeof LISTING - 1, .hold_after = 1};
    const struct t_reply first[] = {held, listing, file, listing},
                         second[] = {listing, listing, file, listing},
                         third[] = {listing, listing, {.status = 503}};
    struct login_fixture l = {.scheme = "s3"};
    struct dc_err err = {0};
    const char *request;

    start_agent(&l, first, DC_LEN(first), mode);
    l.w.f.plugin.has_tree = true;
    struct t_server *stores[] = {l.w.web, t_server_start(second, DC_LEN(second)),
                                 t_server_start(third, DC_LEN(third))};
    send_folders(&l, stores, "FIRST", 3600);
    send_folders(&l, stores, "SECOND", 3600);
    t_server_go(stores[0]);
    assert_true(has_login(await_request(stores[2], "GET /data/d/a"), "SECOND", 2));
    send_folders(&l, stores, "THIRD", 3600);
    (void)await_request(stores[2], "THIRD");
    free_status(call_cancel(&l.w.f, "fill-1", 1, &err));
    assert_int_equal(err.kind, DC_OK);

    for (size_t k = 0; (request = t_server_request(stores[0], k)); k++)
        assert_true(!strstr(request, "Authorization") && !strstr(request, "security-token"));
    for (int i = 1; i < N_FOLDERS; i++) {
        for (size_t k = 0; (request = t_server_request(stores[i], k)); k++)
            assert_true(has_login(request, "SECOND", i) || has_login(request, "THIRD", i));
        t_server_stop(stores[i]);
    }
    resume_teardown(&l.w);
}

TEST(credentials_of_each_directory_are_renewed)
{
    renew_folders(DC_SANDBOXING_OFF);
    renew_folders(find_strictest_mode());
}

/* One store serves all directories, and refuses requests after this many responses. */
static void expect_folder_refusal(size_t answers, int64_t seconds, enum dc_err_kind kind)
{
    struct t_reply script[] = {listing, listing, listing, listing,
                               file,    listing, listing, file};
    struct login_fixture l = {.scheme = "s3"};

    script[answers] = (struct t_reply){.status = 403, .body = REFUSAL, .len = strlen(REFUSAL)};
    start_agent(&l, script, answers + 1, DC_SANDBOXING_AUTO);
    l.w.f.plugin.has_tree = true;
    send_folders(&l, (struct t_server *[]){l.w.web, l.w.web, l.w.web}, "FIRST", seconds);
    expect_end(&l.w.f, "fill-1", dc_err_reason(kind));
    resume_teardown(&l.w);
}

TEST(only_a_directory_with_expired_credentials_is_retried)
{
    enum { OWN_LISTING = 1, PUBLIC_FILE = 4, OWN_FILE = 7 };

    expect_folder_refusal(OWN_LISTING, -1, DC_UNAVAILABLE);
    expect_folder_refusal(OWN_FILE, -1, DC_UNAVAILABLE);
    expect_folder_refusal(OWN_FILE, 3600, DC_DENIED);
    expect_folder_refusal(PUBLIC_FILE, -1, DC_DENIED);
}

int main(int argc, char **argv)
{
    dc_sandboxed_main(argc, argv, dc_agent_tasks);
    for (size_t i = 0; i < sizeof image; i++)
        image[i] = (char)(i * 2654435761u >> 13);
    dc_rpc_init();
    int failed = t_run_tests(NULL, NULL);
    dc_rpc_exit();
    return failed;
}
