// SPDX-License-Identifier: Apache-2.0
/*
 * push/registry/registry_call.c - sequential, authenticated requests for pushing to one
 * registry repository.
 */
#include "push/registry/registry_call.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err.h"
#include "base/num.h"
#include "base/text/json.h"
#include "base/text/secret_text.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "registry/client.h"

/* Renew tokens this early, since a chunk may take a while to upload. */
#define EXPIRY_MARGIN_MS 30000

static struct dc_registry_target *target_of(const struct dc_call *c)
{
    return dc_container_of(c->server, struct dc_registry_target, server);
}

static struct dc_registry_call *registry_call_of(struct dc_call *c)
{
    return dc_container_of(c, struct dc_registry_call, call);
}

char *dc_registry_url(const struct dc_registry_target *r, const char *what)
{
    return dc_asprintf("%s%s/%s", r->base.text, r->image.name, what);
}

/*
 * Checks whether url has the registry's origin. Uploads may go to another host, which must not
 * get credentials.
 */
static int is_registry_origin(const struct dc_registry_target *r, const char *url, bool *ret,
                              struct dc_err *err)
{
    DC_AUTO(dc_url_done) struct dc_url to = {0};

    if (dc_url_parse(url, &to, err) != 0)
        return -1;
    *ret = dc_url_same_origin(&r->base, &to);
    return 0;
}

static int prepare_request(struct dc_call *call, struct dc_http_spec *ask, struct dc_err *err)
{
    struct dc_registry_call *c = registry_call_of(call);
    const struct dc_registry_target *r = target_of(call);
    size_t n = 0;

    if (!c->url)
        return dc_fail(err, DC_NO_MEMORY, 0, "url of the registry");
    if (is_registry_origin(r, c->url, &c->to_registry, err) != 0)
        return -1;
    if (c->type) {
        (void)snprintf(c->content_type, sizeof c->content_type, "Content-Type: %s", c->type);
        c->plain[n++] = c->content_type;
    }
    if (c->accept)
        c->plain[n++] = c->accept;
    if (c->part[0])
        c->plain[n++] = c->part;
    if (call->len == 0 && strcmp(call->method, "GET") != 0 && strcmp(call->method, "HEAD") != 0)
        c->plain[n++] = "Content-Length: 0";
    c->plain[n] = NULL;
    c->secret[0] = c->to_registry && !c->for_token ? r->token : NULL;
    ask->url = c->url;
    ask->headers = c->secret;
    ask->plain_headers = c->plain;
    if (c->for_token || (r->basic && c->to_registry)) {
        ask->user = r->credentials->user;
        ask->password = r->credentials->password;
    }
    return 0;
}

/* Appends the first message from an error response: {"errors":[{"code":...,"message":...}]}. */
static void add_reason(const struct dc_call *call, struct dc_err *err)
{
    struct dc_err ignored = {0};
    dc_autojson json_t *document = NULL;

    if (!call->text.data ||
        dc_json_parse(call->text.data, call->text.len, &document, &ignored) != 0)
        return;
    const json_t *first = json_array_get(json_object_get(document, "errors"), 0);
    const char *message = dc_json_text_or_empty(first, "message");
    if (message[0])
        dc_err_append(err, " (%.100s)", message);
}

static bool handle_error_status(struct dc_call *call, struct dc_err *err)
{
    const struct dc_registry_target *r = target_of(call);
    const struct dc_registry_call *c = registry_call_of(call);
    int status = call->status;

    if (status == 401 && !c->to_registry && !c->for_token)
        (void)dc_fail(err, DC_DENIED, 0,
                      "%s: the registry sends uploads to another host, which requires "
                      "credentials (401); push to the registry's external URL",
                      r->name);
    else if ((status == 401 || status == 403) && !r->credentials->user)
        (void)dc_with_problem(
            err, CREDENTIALS,
            dc_fail(err, DC_DENIED, 0, "%s: the registry denies access (%d)", r->name, status));
    else if (status == 401 || status == 403)
        (void)dc_fail(err, DC_DENIED, 0,
                      "%s: the registry denies access (%d); check user name, password and the "
                      "permission to push",
                      r->name, status);
    else if (status == 408 || status == 429 || status >= 500)
        (void)dc_fail(err, DC_REMOTE, 0, "%s: the registry answers %d", r->name, status);
    else if (status == 404 || status == 416)
        (void)dc_fail(err, DC_CHANGED, 0, "%s: the registry has no such upload (%d)", r->name,
                      status);
    else
        (void)dc_fail(err, DC_BAD_INPUT, 0,
                      "%s: the registry rejects the request with status %d", r->name, status);
    add_reason(call, err);
    if (status == 501)
        err->sys = DC_HTTP_PERSISTENT_ERROR;
    if (err->kind == DC_REMOTE && call->retry_after_s > 0)
        dc_err_append(err, ", and asks for a pause of %u s", (unsigned)call->retry_after_s);
    return false;
}

static bool handle_no_response(struct dc_call *call, struct dc_err *err)
{
    (void)call;
    dc_registry_suggest_plain_http(err);
    return false;
}

static int set_base(struct dc_registry_target *r, struct dc_err *err)
{
    dc_autofree char *base =
        dc_asprintf("%s://%s/v2/", r->image.plain_http ? "http" : "https", r->image.host);

    dc_url_done(&r->base);
    return base ? dc_url_parse(base, &r->base, err)
                : dc_fail(err, DC_NO_MEMORY, 0, "url of the registry");
}

int dc_registry_target_choose_scheme(struct dc_registry_target *r, struct dc_err *err)
{
    if (!r->may_be_plain)
        return 0;
    DC_AUTO(dc_registry_call_end)
    struct dc_registry_call c = {
        .call = {.server = &r->server, .method = "GET", .no_retry = true},
        .url = strdup(r->base.text)};
    if (dc_call_run(&c.call, err) != 0 && err->kind == DC_CANCELLED)
        return -1;
    dc_err_clear(err);
    r->image.plain_http = c.call.status == 0;
    return set_base(r, err);
}

int dc_registry_target_open(const struct dc_source_spec *to,
                            const struct dc_call_server *server, struct dc_registry_target *ret,
                            struct dc_err *err)
{
    struct dc_registry_target r = {.server = *server, .credentials = to};

    r.server.prepare_request = prepare_request;
    r.server.on_error_status = handle_error_status;
    r.server.on_no_response = handle_no_response;
    if (dc_reference_parse_source(to->url, &r.image, err) != 0)
        return -1;
    if (!r.image.tag[0])
        return dc_fail(err, DC_PRECONDITION, 0,
                       "a push cannot target a digest; expected docker://HOST/NAME:TAG");
    r.may_be_plain = r.image.plain_http && to->insecure;
    r.image.plain_http &= !r.may_be_plain;
    if (set_base(&r, err) != 0)
        return -1;
    (void)dc_reference_text(&r.image, r.name);
    *ret = r;
    return 0;
}

void dc_registry_target_close(struct dc_registry_target *r)
{
    dc_url_done(&r->base);
    dc_secret_free(&r->token);
}

/* --- Authentication --- */

static int get_token(struct dc_registry_target *r, struct dc_err *err)
{
    DC_AUTO(dc_registry_call_end)
    struct dc_registry_call c = {.call = {.server = &r->server, .method = "GET"},
                                 .for_token = true};
    dc_autojson json_t *answer = NULL;
    unsigned seconds = 0;
    char *token = NULL;

    if (dc_challenge_token_url(&r->challenge, r->image.name, r->image.plain_http, &c.url,
                               err) != 0 ||
        dc_call_run(&c.call, err) != 0 ||
        dc_json_parse(dc_call_text(&c.call), c.call.text.len, &answer, err) != 0 ||
        dc_token_parse(answer, &token, &seconds, err) != 0)
        return -1;
    if (c.call.text.data)
        explicit_bzero(c.call.text.data, c.call.text.len);
    dc_secret_free(&r->token);
    r->token = token;
    r->until_ms = dc_clock_ms() + seconds * 1000ull;
    return 0;
}

/* Handles the WWW-Authenticate header of a 401. */
static int log_in(struct dc_registry_target *r, const char *authenticate, struct dc_err *err)
{
    if (dc_challenge_parse(authenticate, &r->challenge, err) != 0)
        return -1;
    r->basic = !r->challenge.bearer;
    if (r->basic)
        return 0;
    (void)snprintf(r->challenge.scope, sizeof r->challenge.scope, "repository:%s:pull,push",
                   r->image.name);
    return get_token(r, err);
}

int dc_registry_call_run(struct dc_registry_target *r, struct dc_registry_call *c,
                         struct dc_err *err)
{
    if (r->token && dc_clock_ms() + EXPIRY_MARGIN_MS > r->until_ms && get_token(r, err) != 0)
        return -1;
    if (dc_call_run(&c->call, err) == 0)
        return 0;
    /* A 401 is expected for the first, anonymous call, and when a token expires early. */
    if (c->call.status != 401 || !c->call.authenticate[0] || r->basic)
        return -1;
    /* Only the registry may specify the token service that gets the password. */
    if (!c->to_registry)
        return -1;
    dc_err_clear(err);
    if (log_in(r, c->call.authenticate, err) != 0)
        return -1;
    return dc_call_run(&c->call, err);
}

void dc_registry_call_end(struct dc_registry_call *c)
{
    dc_call_end(&c->call);
    free(c->url);
    *c = (struct dc_registry_call){0};
}

int dc_registry_call_follow(const struct dc_registry_call *c, char **ret, struct dc_err *err)
{
    DC_AUTO(dc_url_done) struct dc_url from = {0};
    DC_AUTO(dc_url_done) struct dc_url to = {0};

    if (!c->call.location)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "the registry returned no upload location; is this a registry?");
    if (dc_url_parse(c->url, &from, err) != 0 ||
        dc_url_follow(&from, c->call.location, &to, err) != 0)
        return -1;
    if (from.https && !to.https)
        return dc_fail(err, DC_DENIED, 0,
                       "the registry redirects the upload to %s without TLS; configure its "
                       "external https URL there",
                       to.name);
    *ret = dc_steal(to.text);
    return 0;
}
