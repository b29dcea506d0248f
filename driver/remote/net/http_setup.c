// SPDX-License-Identifier: Apache-2.0
/* net/http_setup.c - sets the curl options of a request. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/num.h"
#include "base/system/sandbox_broker.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "net/ca_bundle.h"
#include "net/http_internal.h"
#include "net/temporary_credentials.h"

/* --- Detecting truncated TLS connections --- */

/*
 * OpenSSL info callback that records a close_notify alert. A new handshake clears the record,
 * because the SSL object's address may be reused.
 */
static void on_tls(const SSL *ssl, int where, int alert)
{
    struct http_multi *m = SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl));

    if (where == SSL_CB_READ_ALERT && (alert & 0xff) == SSL_AD_CLOSE_NOTIFY)
        m->closed_tls = ssl;
    else if (where == SSL_CB_HANDSHAKE_START && m->closed_tls == ssl)
        m->closed_tls = NULL;
}

/* Configures the SSL_CTX of each new connection to a server or proxy. */
static CURLcode on_context(CURL *easy, void *context, void *arg)
{
    const struct dc_http_req *req = arg;
    struct dc_http *http = req->http;
    bool is_set = true;

    (void)easy;
    SSL_CTX_set_app_data((SSL_CTX *)context, req->multi);
    SSL_CTX_set_info_callback(context, on_tls);
    if (req->shares_trust && http->trust.store)
        is_set = SSL_CTX_set1_verify_cert_store(context, http->trust.store) == 1;
    else if (http->proxy_ca) /* curl can only replace the CAs, not add one. */
        is_set = http_trust_add(SSL_CTX_get_cert_store(context), http->proxy_ca);
    return is_set ? CURLE_OK : CURLE_OUT_OF_MEMORY;
}

CURLcode http_watch_tls_end(struct dc_http_req *req)
{
    CURLcode rc;

    if (!http_has_openssl())
        return CURLE_OK;
    rc = curl_easy_setopt(req->easy, CURLOPT_SSL_CTX_DATA, req);
    return rc == CURLE_OK ? curl_easy_setopt(req->easy, CURLOPT_SSL_CTX_FUNCTION, on_context)
                          : rc;
}

void http_record_tls_connection(struct dc_http_req *req)
{
    const struct curl_tlssessioninfo *session = NULL;
    int status = req->head.parsed.status;

    req->tls = NULL;
    if (req->only_head || status == 204 || status == 304)
        return; /* These responses have no body (RFC 9112 section 6.3). */
    if (req->head.ends_with_connection &&
        curl_easy_getinfo(req->easy, CURLINFO_TLS_SSL_PTR, &session) == CURLE_OK && session &&
        session->backend == CURLSSLBACKEND_OPENSSL)
        req->tls = session->internals;
    /* TLS to a proxy says nothing about its connection to the server. */
    req->head.parsed.has_unmarked_end =
        req->head.ends_with_connection && !(req->tls && req->url.https);
}

bool http_is_truncated(const struct dc_http_req *req)
{
    return req->tls && req->tls != req->multi->closed_tls;
}

/* --- Options --- */

enum {
    CONNECT_TIMEOUT_MS = 10000,
    /* A larger buffer does not help, since curl delivers 16 KiB at a time. */
    LARGE_BUFFER = 128 * 1024,
    SMALL_BUFFER = 16 * 1024,
    SEND_BUFFER = 256 * 1024,
};

/* The SHA-256 of an empty body. */
#define NO_BODY "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

/*
 * Records the first curl_easy_setopt() failure, so that options can be set without checking
 * each one.
 */
struct setter {
    CURL *easy;
    CURLcode rc;
};

#define SET(s, option, value)                                     \
    do {                                                          \
        if ((s)->rc == CURLE_OK)                                  \
            (s)->rc = curl_easy_setopt((s)->easy, option, value); \
    } while (0)

static void set_blob(struct setter *s, CURLoption option, const char *pem)
{
    /* Casting away const is safe, because curl only copies the data. */
    struct curl_blob blob = {
        .data = (void *)(uintptr_t)pem, .len = strlen(pem), .flags = CURL_BLOB_COPY};

    SET(s, option, &blob);
}

static void set_system_bundle(struct setter *s)
{
    const char *usual = curl_version_info(CURLVERSION_NOW)->cainfo;
    const char *found = dc_ca_bundle_find(usual);

    if (found == usual)
        return;
    SET(s, CURLOPT_CAINFO, found);
    SET(s, CURLOPT_PROXY_CAINFO, found);
}

static void set_tls(struct setter *s, const struct dc_http_spec *spec)
{
    if (!dc_broker()) /* A sandboxed process gets the CAs from its parent. */
        set_system_bundle(s);
    if (spec->insecure) {
        SET(s, CURLOPT_SSL_VERIFYPEER, 0L);
        SET(s, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    if (spec->ca_pem || spec->ca_file)
        SET(s, CURLOPT_CAPATH, NULL); /* Custom CAs replace the system CAs. */
    if (spec->ca_pem)
        set_blob(s, CURLOPT_CAINFO_BLOB, spec->ca_pem);
    else if (spec->ca_file)
        SET(s, CURLOPT_CAINFO, spec->ca_file);
    if (spec->cert_file)
        SET(s, CURLOPT_SSLCERT, spec->cert_file);
    if (spec->key_file)
        SET(s, CURLOPT_SSLKEY, spec->key_file);
    if (spec->cert_pem)
        set_blob(s, CURLOPT_SSLCERT_BLOB, spec->cert_pem);
    if (spec->key_pem)
        set_blob(s, CURLOPT_SSLKEY_BLOB, spec->key_pem);
}

static void set_method(struct setter *s, const struct dc_http_spec *spec)
{
    const char *method = spec->method ? spec->method : "GET";

    if (strcmp(method, "HEAD") == 0) {
        SET(s, CURLOPT_NOBODY, 1L);
        return;
    }
    if (spec->body) {
        SET(s, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)spec->body_len);
        SET(s, CURLOPT_COPYPOSTFIELDS, spec->body);
        /* The default would allocate 64 KiB per request. */
        SET(s, CURLOPT_UPLOAD_BUFFERSIZE, (long)SMALL_BUFFER);
    }
    if (spec->send_bytes > 0) {
        SET(s, CURLOPT_UPLOAD, 1L);
        SET(s, CURLOPT_INFILESIZE_LARGE,
            spec->send_bytes == UINT64_MAX ? (curl_off_t)-1 : (curl_off_t)spec->send_bytes);
        SET(s, CURLOPT_UPLOAD_BUFFERSIZE, (long)SEND_BUFFER);
    }
    if (spec->body || strcmp(method, "GET") != 0)
        SET(s, CURLOPT_CUSTOMREQUEST, method);
}

static int set_user_timeout(void *seconds, curl_socket_t fd, curlsocktype purpose)
{
    const unsigned ms = (unsigned)(uintptr_t)seconds * 1000;

    (void)purpose;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &ms, sizeof ms);
    return CURL_SOCKOPT_OK;
}

/*
 * Keepalives cover an idle connection. Without a user timeout, TCP resends data for 15 minutes.
 */
static void detect_dead_peer(struct setter *s, uint32_t seconds)
{
    const long interval_s = DC_MAX((long)seconds / 3, 1L);

    SET(s, CURLOPT_TCP_KEEPIDLE, interval_s);
    SET(s, CURLOPT_TCP_KEEPINTVL, interval_s);
    SET(s, CURLOPT_SOCKOPTFUNCTION, set_user_timeout);
    SET(s, CURLOPT_SOCKOPTDATA, (void *)(uintptr_t)seconds);
}

static void set_limits(struct setter *s, const struct dc_http_spec *spec)
{
    SET(s, CURLOPT_NOSIGNAL, 1L);
    SET(s, CURLOPT_QUICK_EXIT, 1L); /* Do not wait for the resolver thread when cancelling. */
    SET(s, CURLOPT_PROTOCOLS_STR, "http,https");
    SET(s, CURLOPT_FOLLOWLOCATION, 0L);
    SET(s, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    SET(s, CURLOPT_TCP_KEEPALIVE, 1L);
    if (spec->dead_peer_s > 0)
        detect_dead_peer(s, spec->dead_peer_s);
    SET(s, CURLOPT_TIMEOUT_MS, (long)spec->total_timeout_ms);
    SET(s, CURLOPT_BUFFERSIZE, (long)(spec->large_body ? LARGE_BUFFER : SMALL_BUFFER));
}

static int headers_add(struct curl_slist **list, const char *line, struct dc_err *err)
{
    /* A line break would allow header injection. */
    if (strpbrk(line, "\r\n") || !strchr(line, ':'))
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "an extra header is not \"Name: value\" on one line");

    struct curl_slist *more = curl_slist_append(*list, line);
    if (!more)
        return dc_fail(err, DC_NO_MEMORY, 0, "http headers");
    *list = more;
    return 0;
}

/*
 * Sends "Expect: 100-continue" only for streamed bodies, because it costs a second if the
 * server ignores it. curl's own choice depends on its version.
 */
static int set_expect(struct dc_http_req *req, const struct dc_http_spec *spec,
                      struct dc_err *err)
{
    const char *line = spec->send_bytes > 0 ? "Expect: 100-continue" : "Expect:";

    return headers_add(&req->plain_headers, line, err) == 0
               ? headers_add(&req->all_headers, line, err)
               : -1;
}

/* Builds the header lists. `renewed`, if not NULL, replaces any header of the same name. */
static int set_headers(struct dc_http_req *req, const struct dc_http_spec *spec,
                       const char *renewed, struct dc_err *err)
{
    if (set_expect(req, spec, err) != 0)
        return -1;
    for (size_t i = 0; spec->plain_headers && spec->plain_headers[i]; i++) {
        if (headers_add(&req->plain_headers, spec->plain_headers[i], err) != 0 ||
            (!spec->plain_headers_after_redirect &&
             headers_add(&req->all_headers, spec->plain_headers[i], err) != 0))
            return -1;
    }
    for (size_t i = 0; spec->headers && spec->headers[i]; i++) {
        if (renewed && strncasecmp(spec->headers[i], renewed, strcspn(renewed, ":") + 1) == 0)
            continue;
        if (headers_add(&req->all_headers, spec->headers[i], err) != 0)
            return -1;
    }
    if (renewed && headers_add(&req->all_headers, renewed, err) != 0)
        return -1;
    if (spec->bearer) {
        dc_autofree char *line = dc_asprintf("Authorization: Bearer %s", spec->bearer);

        if (!line)
            return dc_fail(err, DC_NO_MEMORY, 0, "http headers");
        return headers_add(&req->all_headers, line, err);
    }
    return 0;
}

/*
 * Uses the parent's copy of the system CAs, which a sandboxed process cannot read. If there is
 * none, curl reports the error.
 */
static void use_parent_cas(struct setter *s, CURLoption blob_option, CURLoption path_option)
{
    const char *pem = dc_broker()->get_default_cas(true);

    if (!pem)
        return;
    struct curl_blob blob = {
        .data = (void *)(uintptr_t)pem, .len = strlen(pem), .flags = CURL_BLOB_NOCOPY};
    SET(s, blob_option, &blob);
    SET(s, path_option, NULL);
}

/*
 * Connects to `to` ("HOST:[PORT]"), or to the URL's host if it is NULL. The Host header and TLS
 * server name still come from the URL.
 */
static int set_connect_to(struct dc_http_req *req, const char *to, struct dc_err *err)
{
    dc_autofree char *way = to ? dc_asprintf("::%s", to) : NULL;

    curl_slist_free_all(req->connect_to);
    req->connect_to = way ? curl_slist_append(NULL, way) : NULL;
    if (curl_easy_setopt(req->easy, CURLOPT_CONNECT_TO, req->connect_to) != CURLE_OK ||
        (to && !req->connect_to))
        return dc_fail(err, DC_NO_MEMORY, 0, "http request");
    return 0;
}

static bool get_service_name(const struct dc_http_req *req, char ret[DC_SERVICE_NAME_SIZE])
{
    return dc_service_name(strstr(req->url.origin, "://") + strlen("://"),
                           req->http->service_namespace, ret);
}

static int route_to_service(struct dc_http_req *req, struct dc_err *err)
{
    char name[DC_SERVICE_NAME_SIZE] = "", to[DC_SERVICE_NAME_SIZE + 1];

    if (!req->http->service_namespace[0])
        return 0;
    req->to_service = get_service_name(req, name) && strcmp(name, req->http->no_service) != 0;
    (void)snprintf(to, sizeof to, "%s:", name);
    return set_connect_to(req, req->to_service ? to : NULL, err);
}

bool http_service_lookup_failed(struct dc_http_req *req, CURLcode rc, bool connected)
{
    const bool has_no_address = rc == CURLE_COULDNT_RESOLVE_HOST ||
                                (rc == CURLE_OPERATION_TIMEDOUT && !connected && !req->tried);

    if (req->to_service)
        return has_no_address && get_service_name(req, req->http->no_service);
    if (rc != CURLE_OK && !req->stopped) /* The Service may exist by the next attempt. */
        req->http->no_service[0] = '\0';
    return false;
}

int dc_http_set_redirect_header(struct dc_http *http, const char *url, const char *line,
                                struct dc_err *err)
{
    DC_AUTO(dc_url_done) struct dc_url to = {0};

    if (dc_url_parse(url, &to, err) != 0)
        return -1;
    char *copy = strdup(line);
    if (!copy)
        return dc_fail(err, DC_NO_MEMORY, 0, "http headers");
    free(http->redirect_origin);
    free(http->redirect_header);
    http->redirect_origin = dc_steal(to.origin);
    http->redirect_header = copy;
    return 0;
}

/*
 * Adds the header set by dc_http_set_redirect_header(). http_forget_secrets() removes it when a
 * redirect leaves this origin.
 */
static int add_redirect_header(struct dc_http_req *req, struct dc_err *err)
{
    const char *origin = req->http->redirect_origin;

    if (!req->cross_origin || !origin || strcmp(origin, req->url.origin) != 0)
        return 0;
    curl_slist_free_all(dc_steal(req->url_headers));
    int rc = headers_add(&req->url_headers, req->http->redirect_header, err);
    for (const struct curl_slist *h = req->plain_headers; rc == 0 && h; h = h->next)
        rc = headers_add(&req->url_headers, h->data, err);
    /* This only stores the pointer, so it cannot fail. */
    curl_easy_setopt(req->easy, CURLOPT_HTTPHEADER, req->url_headers);
    return rc;
}

/* The signature covers the URL, so each redirect within the origin needs a new one. */
static int add_signature(struct dc_http_req *req, struct dc_err *err)
{
    struct curl_slist *headers = NULL;

    if (!req->signer.access_key)
        return 0;
    if (dc_s3_sign_request(&req->signer, req->url.text, req->all_headers, dc_clock_wall_ms(),
                           &headers, err) != 0)
        return -1;
    curl_easy_setopt(req->easy, CURLOPT_HTTPHEADER, headers);
    curl_slist_free_all(req->url_headers);
    req->url_headers = headers;
    return 0;
}

int http_setup_url(struct dc_http_req *req, struct dc_err *err)
{
    struct setter s = {.easy = req->easy};

    if (route_to_service(req, err) != 0 || http_proxy_setup(req, err) != 0 ||
        add_redirect_header(req, err) != 0 || add_signature(req, err) != 0)
        return -1;
    SET(&s, CURLOPT_URL, req->url.text);
    if (req->url.https && req->shares_trust && http_trust_open(req->http)) {
        SET(&s, CURLOPT_CAINFO, NULL);
        SET(&s, CURLOPT_CAINFO_BLOB, NULL);
        SET(&s, CURLOPT_CAPATH, NULL);
    } else if (dc_broker() && req->url.https && !req->own_trust) {
        use_parent_cas(&s, CURLOPT_CAINFO_BLOB, CURLOPT_CAPATH);
    }
    if (dc_broker() && req->proxy && dc_proxy_has_tls(req->proxy))
        use_parent_cas(&s, CURLOPT_PROXY_CAINFO_BLOB, CURLOPT_PROXY_CAPATH);
    return s.rc == CURLE_OK ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "http request");
}

void http_forget_secrets(struct dc_http_req *req)
{
    dc_s3_signer_done(&req->signer);
    /* Clearing options cannot fail. */
    curl_easy_setopt(req->easy, CURLOPT_USERNAME, NULL);
    curl_easy_setopt(req->easy, CURLOPT_PASSWORD, NULL);
    curl_easy_setopt(req->easy, CURLOPT_HTTPHEADER, req->plain_headers);
    curl_easy_setopt(req->easy, CURLOPT_SSLCERT, NULL);
    curl_easy_setopt(req->easy, CURLOPT_SSLKEY, NULL);
    curl_easy_setopt(req->easy, CURLOPT_SSLCERT_BLOB, NULL);
    curl_easy_setopt(req->easy, CURLOPT_SSLKEY_BLOB, NULL);
}

static bool has_header(const struct dc_http_spec *spec, const char *name_and_colon)
{
    for (size_t i = 0; spec->headers && spec->headers[i]; i++) {
        if (strncasecmp(spec->headers[i], name_and_colon, strlen(name_and_colon)) == 0)
            return true;
    }
    return false;
}

/* An Authorization header of the user takes priority. */
static void set_auth(struct setter *s, struct dc_http_req *req, const struct dc_http_spec *spec,
                     const char *user, const char *password)
{
    struct dc_s3_signer *signer = &req->signer;

    if (has_header(spec, "Authorization:"))
        return;
    if (!spec->s3_region) {
        SET(s, CURLOPT_HTTPAUTH, (long)CURLAUTH_BASIC);
        SET(s, CURLOPT_USERNAME, user);
        SET(s, CURLOPT_PASSWORD, password);
        return;
    }
    *signer = (struct dc_s3_signer){
        .method = strdup(spec->method ? spec->method : "GET"),
        .region = strdup(spec->s3_region),
        .access_key = strdup(user),
        .secret_key = strdup(password),
        .body_sha256 = strdup(spec->s3_body ? spec->s3_body : NO_BODY),
    };
    if (!signer->method || !signer->region || !signer->access_key || !signer->secret_key ||
        !signer->body_sha256)
        s->rc = CURLE_OUT_OF_MEMORY;
}

/* Some download pages set a cookie and redirect. A Cookie header of the user takes priority. */
static void enable_cookies(struct setter *s, const struct dc_http_spec *spec)
{
    if (spec->keep_mirror && !has_header(spec, "Cookie:"))
        SET(s, CURLOPT_COOKIEFILE, "");
}

int http_setup(struct dc_http_req *req, const struct dc_http_spec *spec, struct dc_err *err)
{
    struct setter s = {.easy = req->easy};
    const char *user = spec->user ? spec->user : req->url.user;
    const char *password = spec->user ? spec->password : req->url.password;
    DC_AUTO(dc_session_credentials_done) struct dc_session_credentials credentials = {0};

    if (dc_temporary_credentials_get(spec->credentials, &credentials, err) != 0 ||
        set_headers(req, spec, credentials.header, err) != 0 ||
        set_connect_to(req, spec->connect_to, err) != 0)
        return -1;
    if (credentials.user) {
        user = credentials.user;
        password = credentials.password;
    }
    req->own_trust = spec->ca_pem || spec->ca_file || spec->insecure;
    req->shares_trust = http_trust_is_shared(req->http, spec);
    req->proxied = spec->use_proxy_env;
    req->connect_timeout_ms =
        (long)(spec->connect_timeout_ms ? spec->connect_timeout_ms : CONNECT_TIMEOUT_MS);
    SET(&s, CURLOPT_PRIVATE, req);
    SET(&s, CURLOPT_ERRORBUFFER, req->detail);
    SET(&s, CURLOPT_USERAGENT, "decant/" DECANT_VERSION);
    SET(&s, CURLOPT_HTTPHEADER, req->all_headers);
    if (user)
        set_auth(&s, req, spec, user, password ? password : "");
    set_limits(&s, spec);
    if (req->large && !req->http2)
        SET(&s, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    enable_cookies(&s, spec);
    set_method(&s, spec);
    set_tls(&s, spec);
    if (s.rc == CURLE_OK)
        s.rc = http_watch_tls_end(req);
    if (s.rc == CURLE_OK)
        s.rc = http_limits_setup(req);
    if (s.rc != CURLE_OK)
        return dc_fail(err, s.rc == CURLE_OUT_OF_MEMORY ? DC_NO_MEMORY : DC_INTERNAL, 0,
                       "set up a request to %s: %s", req->url.name, curl_easy_strerror(s.rc));
    return http_setup_url(req, err);
}
