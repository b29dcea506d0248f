// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/process/scraper_access.c - reviews the tokens of scrapers, one at a time.
 *
 * The server's thread consults the cache, and otherwise waits while the event loop's thread
 * sends the two reviews.
 */
#include "runtime/process/scraper_access.h"

#include <stdlib.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/secret_text.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "kube/review.h"
#include "runtime/process/loop_call.h"
#include "runtime/process/review_cache.h"

/* Both reviews and the scrape must fit into the 10 s that a connection may last. */
#define REQUEST_MS 3000u
#define REVIEWS_MS (2 * REQUEST_MS + 1000)

struct dc_scraper_access {
    struct dc_kube *kube;
    struct dc_review_cache cache; /* Belongs to the server's thread. */
    struct dc_loop_call call;
    /* These belong to the loop's thread while `call` is pending. */
    struct dc_kube_call *request;
    char *token;
    enum dc_review_result result;
    bool is_failure_logged;
};

/* --- On the loop's thread --- */

static void finish_reviews(struct dc_scraper_access *a, enum dc_review_result result)
{
    a->is_failure_logged = result == DC_REVIEW_FAILED;
    a->result = result;
    dc_secret_free(&a->token);
    dc_loop_call_finish(&a->call);
}

static void fail_reviews(struct dc_scraper_access *a, const struct dc_err *err)
{
    if (!a->is_failure_logged)
        dc_log_err(DC_LOG_WARN, "control", "cannot review the token of a scraper", err, NULL);
    finish_reviews(a, DC_REVIEW_FAILED);
}

/* Takes ownership of `review`, which is NULL if the token is not valid UTF-8. */
static void send_review(struct dc_scraper_access *a, enum dc_kube_kind kind, json_t *review,
                        dc_kube_done_fn *done)
{
    dc_autojson json_t *body = review;
    const struct dc_kube_request request = {
        .verb = DC_KUBE_CREATE, .ref.kind = kind, .body = body, .timeout_ms = REQUEST_MS};
    struct dc_err err = {0};

    if (!body)
        (void)dc_fail(&err, DC_BAD_INPUT, 0, "the token is not valid UTF-8");
    if (!body || dc_kube_start(a->kube, &request, done, a, &a->request, &err) != 0)
        fail_reviews(a, &err);
}

static void on_access_reviewed(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_scraper_access *a = arg;

    a->request = NULL;
    if (reply->answer != DC_KUBE_DONE)
        fail_reviews(a, &reply->err);
    else if (dc_json_bool(reply->body, "status.allowed"))
        finish_reviews(a, DC_REVIEW_ALLOWED);
    else
        finish_reviews(a, DC_REVIEW_FORBIDDEN);
}

static void on_token_reviewed(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_scraper_access *a = arg;

    a->request = NULL;
    if (reply->answer != DC_KUBE_DONE)
        fail_reviews(a, &reply->err);
    else if (!dc_json_bool(reply->body, "status.authenticated"))
        finish_reviews(a, DC_REVIEW_UNAUTHENTICATED);
    else
        send_review(a, DC_KUBE_SUBJECTACCESSREVIEW,
                    dc_kube_make_access_review(dc_json_at(reply->body, "status.user"),
                                               json_pack("{s{ss ss}}", "nonResourceAttributes",
                                                         "path", "/metrics", "verb", "get")),
                    on_access_reviewed);
}

static void start_reviews(struct dc_loop_call *call)
{
    struct dc_scraper_access *a = dc_container_of(call, struct dc_scraper_access, call);

    send_review(a, DC_KUBE_TOKENREVIEW, dc_kube_make_token_review(a->token), on_token_reviewed);
}

/* --- On the server's thread --- */

static enum dc_review_result review_token(struct dc_scraper_access *a, const char *token)
{
    /* Reviews that have outlasted their timeout are those of another token. */
    if (dc_loop_call_is_pending(&a->call))
        return DC_REVIEW_FAILED;
    dc_secret_free(&a->token);
    a->token = dc_xstrdup(token);
    return dc_loop_call_run(&a->call, REVIEWS_MS) ? a->result : DC_REVIEW_FAILED;
}

static bool is_well_formed(const char *token)
{
    for (const char *c = token; *c; c++)
        if (*c <= ' ' || *c > '~')
            return false;
    return token[0] != '\0';
}

static enum dc_review_result check_token(struct dc_scraper_access *a, const char *token,
                                         const char *client)
{
    struct dc_err ignored = {0};
    char digest[DC_SHA256_HEX];

    if (!token || !is_well_formed(token))
        return DC_REVIEW_UNAUTHENTICATED;
    if (dc_sha256_hex(token, strlen(token), digest, &ignored) != 0)
        return DC_REVIEW_FAILED;
    enum dc_review_result result =
        dc_review_cache_check(&a->cache, digest, client, dc_clock_ns() / DC_NS_PER_MS);
    if (result != DC_REVIEW_NEEDED)
        return result;
    result = review_token(a, token);
    dc_review_cache_add(&a->cache, digest, result, dc_clock_ns() / DC_NS_PER_MS);
    return result;
}

int dc_authorize_scraper(void *arg, const char *token, const char *client, struct dc_buf *ret)
{
    switch (check_token(arg, token, client)) {
    case DC_REVIEW_ALLOWED:
        return 200;
    case DC_REVIEW_UNAUTHENTICATED:
        dc_buf_adds(ret, "Send a bearer token that the API server accepts.\n");
        return 401;
    case DC_REVIEW_FORBIDDEN:
        dc_buf_adds(ret,
                    "This token may not get the non-resource URL /metrics. Bind its user to a "
                    "ClusterRole that allows that.\n");
        return 403;
    case DC_REVIEW_RATE_LIMITED:
        dc_buf_adds(ret, "Too many new tokens have arrived. Try again later.\n");
        return 429;
    case DC_REVIEW_NEEDED:
    case DC_REVIEW_FAILED:
        break;
    }
    dc_buf_adds(ret, "The API server has not reviewed the token. See the controller's log.\n");
    return 503;
}

/* --- Starting and stopping --- */

struct dc_scraper_access *dc_scraper_access_new(struct dc_loop *loop, struct dc_kube *kube)
{
    struct dc_scraper_access *a = dc_xcalloc(1, sizeof *a);

    a->kube = kube;
    dc_loop_call_init(&a->call, loop, start_reviews);
    return a;
}

void dc_scraper_access_cancel(struct dc_scraper_access *a)
{
    if (!a)
        return;
    dc_loop_call_cancel(&a->call);
    dc_kube_cancel(a->request);
    a->request = NULL;
}

void dc_scraper_access_free(struct dc_scraper_access *a)
{
    if (!a)
        return;
    dc_secret_free(&a->token);
    if (dc_loop_call_done(&a->call))
        free(a);
}
