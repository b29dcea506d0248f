// SPDX-License-Identifier: Apache-2.0
/*
 * store/s3/s3.c - runs a store call: fetches a Google token if needed, sends the request, and
 * retries if the bucket name may be in the host instead of the path.
 */
#include "store/s3/s3.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "bucket/session.h"
#include "decant/cleanup.h"
#include "location/source_kinds.h"
#include "net/url.h"

#define PAGE_MAX (4 * DC_MIB) /* Room for a page of 1,000 fully escaped keys of 1,024 bytes. */

static struct s3_store *store_of(struct dc_store *s)
{
    return dc_container_of(s, struct s3_store, base);
}

/* --- Detecting the URL style: ENDPOINT/BUCKET/KEY or BUCKET.ENDPOINT/KEY --- */

/*
 * Returns whether the error suggests a virtual-hosted URL, in which the presumed bucket name is
 * really part of the key.
 */
static bool may_be_virtual_hosted(const struct s3_call *s, const struct dc_err *err)
{
    const struct s3_store *store = s->store;

    if (s->action->flags != S3_BUCKET_LEVEL || store->has_found_bucket ||
        store->base.bucket_len == 0 || store->bucket.url.bucket || s->http.status == 0 ||
        s3_has_code(s, "NoSuchBucket"))
        return false;
    /* Stores return all sorts of errors when asked to list uploads on a key. */
    if (s->call->op == DC_STORE_LIST_UPLOADS)
        return !dc_call_is_retryable(&s->http);
    /* Versity responds with InvalidRequest to a listing request on a key. */
    return err->kind == DC_NOT_FOUND ||
           (s->action->document && s3_has_code(s, "InvalidRequest"));
}

static void try_virtual_hosted(struct s3_call *s, const struct dc_err *err)
{
    s->before_guess.top = s->store->base.bucket_len;
    s->before_guess.err = *err;
    memcpy(s->before_guess.region, s->store->bucket.session->region, DC_REGION_SIZE);
    s->store->has_found_bucket = s3_has_code(s, "NoSuchKey");
    s->store->base.bucket_len = 0;
}

/*
 * If the virtual-hosted retry failed too, restores the previous state and the original error.
 */
static void finish_virtual_hosted_attempt(struct s3_call *s, struct dc_err *err)
{
    if (s->before_guess.top > 0 && !s->store->has_found_bucket) {
        s->store->base.bucket_len = s->before_guess.top;
        memcpy(s->store->bucket.session->region, s->before_guess.region, DC_REGION_SIZE);
        *err = s->before_guess.err;
    }
    s->before_guess.top = 0;
}

/* --- A call --- */

static void send_call(struct s3_call *s, bool wakes);

/* Processes a response. Returns true if another request must follow. */
static bool process_response(struct s3_call *s, struct dc_err *err)
{
    const struct s3_action *action = s->action;

    *err = s->http.err;
    s->call->tries += s->http.tries;
    if (err->kind == DC_OK) {
        if (s->http.date_s > 0 && s->http.date_s < DC_LAST_DATE_S && !s->call->range)
            s->store->base.clock_skew_s = s->http.date_s - dc_clock_wall_ms() / 1000;
        s->store->bucket.session->token_was_accepted = true;
        s->store->has_found_bucket |= action->flags & S3_BUCKET_LEVEL;
        if (action->on_success)
            (void)action->on_success(s, err);
    } else if (action->on_error) {
        action->on_error(s, err);
    }
    dc_xml_done(&s->response);
    if (err->kind != DC_OK && may_be_virtual_hosted(s, err)) {
        try_virtual_hosted(s, err);
        return true;
    }
    finish_virtual_hosted_attempt(s, err);
    return s->wants_token || s->action != action;
}

static void on_response(struct dc_call *http)
{
    struct s3_call *s = dc_container_of(http, struct s3_call, http);

    s->pause_ms = 0;
    if (!process_response(s, &s->call->err))
        dc_store_finish(s->call, true);
    else if (s->pause_ms > 0)
        dc_loop_timer_arm(s->store->base.access.loop, &s->pause, s->pause_ms);
    else
        send_call(s, true);
}

static void send_request(struct s3_call *s, bool wakes)
{
    s->http.method = s->action->method;
    dc_call_start(&s->http);
    s->call->err = s->http.err;
    if (s->http.finished)
        dc_store_finish(s->call, wakes);
}

static void on_credentials(void *arg, const struct dc_err *err)
{
    struct s3_call *s = arg;
    const struct dc_store_access *access = &s->store->base.access;

    s->token_fetch = NULL;
    s->call->err = *err;
    if (err->kind == DC_OK)
        send_request(s, true);
    else if ((err->kind == DC_REMOTE || err->kind == DC_TIMEOUT) &&
             s->credentials_tries < access->max_tries)
        dc_loop_timer_arm(access->loop, &s->pause,
                          dc_retry_wait_ms(&access->backoff, s->credentials_tries++, 0));
    else
        dc_store_finish(s->call, true);
}

static void end_pause(struct dc_loop_timer *t)
{
    send_call(dc_container_of(t, struct s3_call, pause), true);
}

static void send_call(struct s3_call *s, bool wakes)
{
    const struct s3_store *store = s->store;

    dc_err_clear(&s->call->err);
    s->wants_token = false;
    if (!dc_bucket_needs_token(&store->bucket))
        send_request(s, wakes);
    else if (dc_google_token_fetch_start(store->server.http, store->bucket.credentials,
                                         on_credentials, s, &s->token_fetch,
                                         &s->call->err) != 0)
        dc_store_finish(s->call, wakes);
}

static void start_call(struct dc_store_call *c)
{
    struct s3_call *s = c->private_data ? c->private_data : calloc(1, sizeof *s);

    if (!s) {
        (void)dc_fail(&c->err, DC_NO_MEMORY, 0, "request to the store");
        dc_store_finish(c, false);
        return;
    }
    c->private_data = s;
    s->call = c;
    s->store = store_of(c->store);
    s->store->server.max_tries = c->store->access.max_tries;
    s->action = s3_choose_action(s);
    s->pause.fire = end_pause;
    dc_call_end(&s->http);
    s->http = (struct dc_call){.server = &s->store->server,
                               .no_retry = c->no_retry,
                               .read = c->range,
                               .done = on_response,
                               .text.max = s->action->flags & S3_BUCKET_LEVEL ? PAGE_MAX : 0};
    memset(&s->completion, 0, sizeof s->completion);
    send_call(s, false);
}

static void end_call(struct dc_store_call *c)
{
    struct s3_call *s = c->private_data;

    dc_loop_timer_disarm(c->store->access.loop, &s->pause);
    dc_google_token_fetch_cancel(s->token_fetch);
    dc_call_end(&s->http);
    dc_bucket_request_done(&s->request);
    dc_xml_done(&s->response);
    dc_buf_free(&s->directory);
    dc_buf_free(&s->body);
    while (s->n_held > 0)
        free(s->held[--s->n_held].name);
    free(s->held);
    free(s->marker);
    free(s->version_marker);
    free(s);
}

/* --- The store --- */

static bool is_bucket_spec(const struct dc_source_spec *spec)
{
    return dc_source_has_trait(spec, DC_TRAIT_WEB) && dc_is_object_url(spec->url);
}

static int init_from_url(struct dc_store *s, const struct dc_object_url *url,
                         struct dc_err *err)
{
    dc_autofree char *key = dc_url_unescape(url->path);

    if (!key)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the url contains %%00, which is not allowed in a key");
    char *name = strrchr(key, '/') + 1;
    s->name = strdup(name);
    *name = '\0';
    s->path = url->bucket ? dc_asprintf("%s%s", url->bucket, key) : strdup(key + 1);
    s->bucket_len = s->path && s->path[0] ? strcspn(s->path, "/") + 1 : 0;
    s->reads_oldest_version = url->query && strcmp(url->query, DC_VERSION_OLDEST) == 0;
    s->is_read_only = url->store != DC_STORE_S3 || url->query;
    return 0;
}

static int open_store(struct dc_store *base, struct dc_err *err)
{
    const struct dc_store_access *a = &base->access;
    struct s3_store *s = store_of(base);

    s->server = (struct dc_call_server){.loop = a->loop,
                                        .http = a->http,
                                        .ca_pem = a->spec->ca_pem,
                                        .insecure = a->spec->insecure,
                                        .backoff = a->backoff,
                                        .prepare_request = s3_prepare_request,
                                        .on_error_status = s3_handle_error_status,
                                        .check = s3_check_response,
                                        .display_name = a->is_source ? "the source" : NULL};
    base->wait_reason = s->server.wait_reason;
    if (!a->http && (dc_http_new(a->loop, &s->server.http, err) != 0 ||
                     dc_http_apply_network_settings(s->server.http, a->spec, err) != 0))
        return -1;
    if (!a->http)
        dc_http_follow_rate_limit(s->server.http, &a->spec->bytes_per_s);
    if (dc_bucket_open(a->spec, a->is_directory, s->server.http, &s->bucket, err) != 0)
        return -1;
    return init_from_url(base, &s->bucket.url, err);
}

static void close_store(struct dc_store *base)
{
    dc_bucket_close(&store_of(base)->bucket);
    if (!base->access.http)
        dc_http_free(store_of(base)->server.http);
}

const struct dc_store_type dc_store_bucket = {
    .name = "a bucket",
    .size = sizeof(struct s3_store),
    .handles_spec = is_bucket_spec,
    .open = open_store,
    .close = close_store,
    .start = start_call,
    .end = end_call,
};
