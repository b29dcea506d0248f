// SPDX-License-Identifier: Apache-2.0
/*
 * source/http_object.c - what an http source does differently for an object in a bucket: signed requests,
 * tokens, regions, and the errors of object stores.
 */
#include "source/http_object.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "bucket/session.h"
#include "bucket/xml.h"
#include "decant/cleanup.h"
#include "net/url.h"

#define USUAL_REGION \
    "us-east-1" /* what stores without regions expect, and Amazon to begin with */
enum { MAX_MOVES = 3 };

#define PAGE_MAX DC_MIB

struct source_oldest {
    bool in_host; /* the bucket is not in the path */
    char *folder, *name, *url;
    struct dc_version_list list;
    struct dc_oldest_version search;
    struct dc_buf page;
    void (*done)(void *arg, const struct dc_err *err);
};

static void oldest_free(struct source_oldest *s)
{
    if (!s)
        return;
    free(s->folder);
    free(s->name);
    free(s->url);
    dc_buf_free(&s->page);
    free(s);
}

/* Where the key begins in the path. */
static size_t find_key(const struct dc_object_url *u, bool in_host)
{
    const char *slash = strchr(u->path + 1, '/');

    return u->origin && !in_host && slash ? (size_t)(slash - u->path) + 1 : 1;
}

static int begin_search(struct source_object *o, bool in_host, struct dc_err *err)
{
    struct source_oldest *s = calloc(1, sizeof *s);

    oldest_free(o->oldest);
    o->oldest = s;
    if (s)
        s->folder = dc_url_unescape(o->url.path + find_key(&o->url, in_host));
    if (!s || !s->folder)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of versions");
    char *slash = strrchr(s->folder, '/'), *name = slash ? slash + 1 : s->folder;
    s->name = strdup(name);
    *name = '\0';
    s->in_host = in_host;
    s->list.folder = s->folder;
    s->list.prefix = s->search.name = s->name;
    s->page = DC_BUF(PAGE_MAX);
    return s->name ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "list of versions");
}

void source_object_free(struct source_object *o)
{
    if (!o)
        return;
    dc_object_url_done(&o->url);
    dc_buf_free(&o->refusal);
    oldest_free(o->oldest);
    free(o->request_url);
    free(o);
}

void source_object_stop(struct source_object *o)
{
    if (o->look)
        dc_http_cancel(o->look);
    o->look = NULL;
}

static void free_at(struct source_object **o)
{
    source_object_free(*o);
}

static const char *signed_region(const struct source_object *o)
{
    return o->url.region[0] ? o->url.region : USUAL_REGION;
}

static int set_request_url(struct source_object *o, struct dc_err *err)
{
    free(o->request_url);
    o->request_url = dc_object_request_url(&o->url);
    return o->request_url ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "url");
}

static bool has_bearer(const char *const *headers)
{
    for (size_t i = 0; headers && headers[i]; i++)
        if (strncasecmp(headers[i], "Authorization:", strlen("Authorization:")) == 0)
            return true;
    return false;
}

int source_object_open(const struct dc_source_spec *spec, struct dc_http *http,
                       struct source_object **ret, struct dc_err *err)
{
    DC_AUTO(free_at) struct source_object *o = NULL;

    *ret = NULL;
    if (!dc_object_url_is(spec->url))
        return 0;
    o = calloc(1, sizeof *o);
    if (!o)
        return dc_fail(err, DC_NO_MEMORY, 0, "http source");
    *o = (struct source_object){.http = http,
                                .login = spec->user || spec->password,
                                .has_bearer = has_bearer(spec->headers),
                                .refusal = DC_BUF(DC_REFUSAL_MAX)};
    if (dc_object_url_parse(spec->url, &o->url, err) != 0 || set_request_url(o, err) != 0)
        return -1;
    if (o->url.store == DC_STORE_S3 && o->url.query &&
        strcmp(o->url.query, DC_VERSION_OLDEST) == 0 && begin_search(o, false, err) != 0)
        return -1;
    /* Google decompresses objects with Content-Encoding: gzip unless the client accepts gzip. */
    o->encoding = o->url.store == DC_STORE_GOOGLE ? "Accept-Encoding: gzip" : "";
    *ret = dc_steal(o);
    return 0;
}

/* Takes query, where NULL is out of memory. */
static int set_query(struct source_object *o, char *query, struct dc_err *err)
{
    free(o->url.query);
    o->url.query = query;
    return query ? set_request_url(o, err) : dc_fail(err, DC_NO_MEMORY, 0, "url");
}

int source_object_choose_part(struct source_object *o, unsigned number, struct dc_err *err)
{
    return set_query(o, dc_asprintf("partNumber=%u", number), err);
}

void source_object_served(const struct source_object *o)
{
    struct dc_bucket_session *session = dc_bucket_session(o->http);

    if (!session)
        return;
    session->served = true;
    session->refuses_checksums |= o->get == GET_AGAIN_PLAIN;
}

bool source_object_asks_checksum(struct source_object *o, bool is_wanted)
{
    const struct dc_bucket_session *session = dc_bucket_session(o->http);

    if (o->get != GET_AGAIN_PLAIN)
        o->get =
            is_wanted && o->url.store == DC_STORE_S3 && session && !session->refuses_checksums
                ? GET_WITH_CHECKSUM
                : GET_PLAIN;
    return o->get == GET_WITH_CHECKSUM;
}

bool source_object_needs_login(const struct source_object *o)
{
    const struct dc_bucket_session *session = dc_bucket_session(o->http);

    return o->url.store == DC_STORE_GOOGLE && o->login && session &&
           !dc_bucket_session_token(session);
}

static int ask_google(struct source_object *o, const struct dc_bucket_session *session,
                      struct dc_http_spec *ask, struct dc_err *err)
{
    if (!session)
        return dc_fail(err, DC_NO_MEMORY, 0, "login");
    ask->user = ask->password = NULL;
    ask->bearer = o->login ? session->token : NULL;
    o->token_ms = session->since_ms;
    return 0;
}

int source_object_ask(struct source_object *o, struct dc_http_spec *ask, struct dc_err *err)
{
    const struct dc_bucket_session *session = dc_bucket_session(o->http);

    if (session && dc_object_url_move(&o->url, session->region) && set_request_url(o, err) != 0)
        return -1;
    dc_buf_reset(&o->refusal);
    o->said_region[0] = '\0';
    ask->url = o->request_url;
    if (o->url.store == DC_STORE_GOOGLE)
        return ask_google(o, session, ask, err);
    if (o->login)
        ask->s3_region = signed_region(o);
    return 0;
}

bool source_object_refused(struct source_object *o, const struct dc_http_head *head)
{
    if (head->bucket_region)
        (void)snprintf(o->said_region, sizeof o->said_region, "%s", head->bucket_region);
    o->status = head->status;
    return head->status >= 300;
}

enum dc_http_take source_object_read_refusal(struct source_object *o, const void *data,
                                             size_t len)
{
    return dc_buf_add(&o->refusal, data, len) ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

/* Amazon names the region in a header, with status 301 or 400; other stores in the body. */
static bool is_elsewhere(struct source_object *o, const struct dc_refusal *why)
{
    const char *region = o->said_region[0] ? o->said_region : why->region;
    struct dc_bucket_session *session = dc_bucket_session(o->http);

    if (o->moves == MAX_MOVES || strcmp(region, signed_region(o)) == 0 ||
        !dc_object_url_move(&o->url, region))
        return false;
    o->moves++;
    if (session)
        (void)snprintf(session->region, sizeof session->region, "%s", region);
    return true;
}

/* True if the token was accepted before, or if another connection has got a newer one. */
static bool has_expired(struct source_object *o)
{
    struct dc_bucket_session *session = dc_bucket_session(o->http);

    if (o->url.store != DC_STORE_GOOGLE || !o->login || o->status != 401 || !session)
        return false;
    if (session->since_ms != o->token_ms)
        return true;
    if (!session->served)
        return false;
    dc_bucket_session_log_out(session);
    return true;
}

bool source_object_moved(struct source_object *o)
{
    struct dc_refusal why;
    struct dc_err memory = {0};

    dc_refusal_parse(o->refusal.data ? o->refusal.data : "", &why);
    return is_elsewhere(o, &why) && set_request_url(o, &memory) == 0;
}

bool source_object_explain(struct source_object *o, const char *name, struct dc_err *err)
{
    struct dc_refusal why;

    if (has_expired(o) || source_object_moved(o))
        return true;
    /* To a header that they do not know, Backblaze B2 answers 400 and Cloudflare R2 501. */
    if (o->get == GET_WITH_CHECKSUM && (o->status == 400 || o->status == 501)) {
        o->get = GET_AGAIN_PLAIN;
        return true;
    }
    o->get = GET_PLAIN;
    dc_refusal_parse(o->refusal.data ? o->refusal.data : "", &why);
    dc_refusal_explain(&why, name, o->login || o->has_bearer, err);
    return false;
}

/* --- Asks an S3 store for the SHA-256 of an object, when an image is inspected --- */

bool source_checksum_is_due(const struct source_object *o)
{
    return o->url.store == DC_STORE_S3 && !o->looked;
}

static bool on_head(void *arg, const struct dc_http_head *head)
{
    struct source_object *o = arg;

    if (head->status == 200 && head->sha256)
        (void)dc_sha256_from_base64(head->sha256, o->digest);
    (void)source_object_refused(o, head);
    return true;
}

/* Errors are ignored: the request for the object itself fails with the same reason. */
static void on_done(void *arg, int status, const struct dc_err *err)
{
    struct source_object *o = arg;

    (void)status;
    o->look = NULL;
    o->looked = err->kind != DC_OK || !source_object_moved(o);
    o->look_done(o->look_arg);
}

int source_checksum_ask(struct source_object *o, const struct dc_http_spec *ask,
                        void (*done)(void *arg), void *arg, struct dc_err *err)
{
    static const char *const headers[] = {SOURCE_ASK_CHECKSUM, NULL};
    const struct dc_http_events ev = {.head = on_head, .done = on_done, .arg = o};
    struct dc_http_spec look = *ask;

    look.method = "HEAD";
    look.plain_headers = headers;
    look.keep_mirror = false;
    o->look_done = done;
    o->look_arg = arg;
    return dc_http_start(o->http, &look, &ev, &o->look, err);
}

/* --- The oldest version --- */

static bool on_page_head(void *arg, const struct dc_http_head *head)
{
    (void)source_object_refused(arg, head);
    return true;
}

static enum dc_http_take on_page_body(void *arg, const void *data, size_t len)
{
    struct source_object *o = arg;

    if (o->status >= 300)
        return source_object_read_refusal(o, data, len);
    return dc_buf_add(&o->oldest->page, data, len) ? DC_HTTP_TAKEN : DC_HTTP_STOP;
}

/* 0: the list is asked for again, elsewhere. */
static int explain_page(struct source_object *o, struct dc_err *err)
{
    const struct source_oldest *s = o->oldest;
    const bool passes = o->status == 408 || o->status == 429 || o->status >= 500;
    struct dc_refusal why;

    if (source_object_moved(o))
        return 0;
    dc_refusal_parse(o->refusal.data ? o->refusal.data : "", &why);
    if (strcmp(why.code, "NoSuchKey") == 0 &&
        !s->in_host) /* it has taken the bucket for a key */
        return begin_search(o, true, err);
    if (strcmp(why.code, "AccessDenied") == 0)
        return dc_fail(err, DC_DENIED, 0,
                       "%s: its versions may not be listed; allow s3:ListBucketVersions to "
                       "these credentials, or name the version by its ID",
                       s->name);
    (void)dc_fail(err, passes ? DC_REMOTE : DC_BAD_INPUT, 0,
                  "%s: the server answers %d; expected the list of its versions", s->name,
                  o->status);
    dc_refusal_explain(&why, s->name, o->login, err);
    return -1;
}

static int take_page(struct source_object *o, struct dc_err *err)
{
    struct source_oldest *s = o->oldest;

    if (dc_version_list_take(&s->list, s->page.data ? s->page.data : "", dc_oldest_version_take,
                             &s->search, err) != 0)
        return dc_wrap(err, "%s", s->name);
    if (!s->list.has_ended && !s->search.is_passed)
        return 0;
    if (!s->search.id[0])
        return dc_fail(err, DC_NOT_FOUND, 0,
                       "%s: the bucket has no version of it; check the url", s->name);
    if (set_query(o, dc_asprintf("versionId=%s", s->search.id), err) != 0)
        return -1;
    oldest_free(dc_steal(o->oldest));
    return 0;
}

static void on_page_done(void *arg, int status, const struct dc_err *err)
{
    struct source_object *o = arg;
    void (*done)(void *, const struct dc_err *) = o->oldest->done;
    struct dc_err why = {0};

    (void)status;
    o->look = NULL;
    if (o->status >= 300)
        (void)explain_page(o, &why);
    else if (err->kind != DC_OK)
        why = *err;
    else
        (void)take_page(o, &why);
    done(o->look_arg, &why);
}

int source_oldest_ask(struct source_object *o, const struct dc_http_spec *ask,
                      void (*done)(void *arg, const struct dc_err *err), void *arg,
                      struct dc_err *err)
{
    const struct dc_http_events ev = {
        .head = on_page_head, .body = on_page_body, .done = on_page_done, .arg = o};
    struct source_oldest *s = o->oldest;
    const size_t key = find_key(&o->url, s->in_host);
    dc_autofree char *path = strndup(o->url.path, key > 1 ? key - 1 : 1);
    dc_autofree char *query = dc_version_list_query(&s->list);
    struct dc_object_url bucket = o->url;
    struct dc_http_spec look = *ask;

    bucket.path = path;
    bucket.query = query;
    free(s->url);
    s->url = path && query ? dc_object_request_url(&bucket) : NULL;
    if (!s->url)
        return dc_fail(err, DC_NO_MEMORY, 0, "url");
    look.url = s->url;
    look.plain_headers = NULL;
    look.keep_mirror = look.large_body = false;
    dc_buf_reset(&s->page);
    s->done = done;
    o->status = 0;
    o->look_arg = arg;
    return dc_http_start(o->http, &look, &ev, &o->look, err);
}
