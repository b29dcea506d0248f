// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/api_server.c - endpoints that the API server calls: upload tokens for virtctl, and
 * webhooks for PVCs and DataVolumes. See the Kubernetes API conventions and CDI's
 * pkg/apiserver.
 */
#include "frontend/server.h"

#include <openssl/ssl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/system/required_memory.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "frontend/admit_claim.h"
#include "frontend/api_client.h"
#include "frontend/front_proxy.h"
#include "gateway/request.h"
#include "kube/patch.h"
#include "runtime/names.h"

#define GROUP      "upload.cdi.kubevirt.io"
#define VERSION    "v1beta1"
#define RESOURCE   "uploadtokenrequests"
#define GROUP_PATH "/apis/" GROUP "/" VERSION
#define AUTH_MAP   "kube-system/extension-apiserver-authentication"

/* The API server makes few concurrent calls, and a PVC has at most 256 KiB of annotations. */
#define THREADS  16
#define BODY_MAX (1u << 20)
/*
 * How long to wait for a deleted DataVolume to disappear. Must be below the timeout in
 * deploy/cdi/virtctl/webhook.yaml.
 */
#define RELEASE_MS      4000
#define RELEASE_POLL_MS 50

/* --- Responses --- */

static void reply_status(struct dc_gw_request *r, int code, const char *reason,
                         const char *message)
{
    dc_autojson json_t *status =
        json_pack("{ss ss s{} ss ss ss si}", "kind", "Status", "apiVersion", "v1", "metadata",
                  "status", "Failure", "message", message, "reason", reason, "code", code);

    dc_gw_reply_json(r, code, NULL, status);
}

static void reply_resources(struct dc_gw_request *r)
{
    json_t *resource =
        json_pack("{ss ss sb ss s[s] s[ss]}", "name", RESOURCE, "singularName",
                  "uploadtokenrequest", "namespaced", true, "kind", "UploadTokenRequest",
                  "verbs", "create", "shortNames", "utr", "utrs");
    dc_autojson json_t *list =
        json_pack("{ss ss ss s[o]}", "kind", "APIResourceList", "apiVersion", "v1",
                  "groupVersion", GROUP "/" VERSION, "resources", resource);

    dc_gw_reply_json(r, 200, NULL, list);
}

/* Parses the request body as a JSON object. On failure, responds with 400 and returns NULL. */
static json_t *read_object(struct dc_gw_request *r)
{
    dc_autobuf struct dc_buf body = DC_BUF(BODY_MAX);
    struct dc_err err = {0};
    json_t *object = NULL;
    char part[16 * 1024];
    int n;

    while ((n = dc_gw_read_body(r, part, sizeof part)) > 0 &&
           dc_buf_add(&body, part, (size_t)n))
        ;
    if (n == 0 && body.data && dc_json_parse(body.data, body.len, &object, &err) == 0 &&
        json_is_object(object))
        return object;
    json_decref(object);
    reply_status(r, 400, "BadRequest", "expected a JSON object");
    return NULL;
}

/* --- Tokens --- */

/*
 * Authenticates a forwarded request and returns its user. On failure, sends an error and
 * returns NULL.
 */
static json_t *find_user(struct dc_gw_request *r)
{
    const struct mg_client_cert *client = r->info->client_cert;
    dc_autojson json_t *config = NULL;
    struct dc_err err = {0};
    json_t *user = NULL;

    if (dc_gw_object_get(dc_gw_server_of(r)->api_client, DC_KUBE_CONFIGMAP, AUTH_MAP, &config,
                         &err) != DC_KUBE_DONE) {
        reply_status(r, 500, "InternalError", err.msg);
        return NULL;
    }
    if (dc_gw_front_proxy_user(config, client ? client->peer_cert : NULL, r->info->http_headers,
                               (size_t)r->info->num_headers, &user, &err) == 0)
        return user;
    dc_log_err(DC_LOG_WARN, "gateway", "refused a request for an upload token", &err, NULL);
    if (err.kind == DC_DENIED)
        reply_status(r, 401, "Unauthorized", err.msg);
    else
        reply_status(r, 500, "InternalError", err.msg);
    return NULL;
}

/*
 * Repeats the API server's authorization check, as every aggregated API must. Sends an error if
 * it fails.
 */
static bool may_create(struct dc_gw_request *r, const json_t *user, const char *ns)
{
    const struct dc_gw_permission right = {
        .verb = "create", .group = GROUP, .version = VERSION, .resource = RESOURCE, .ns = ns};
    dc_autofree char *message = dc_xasprintf("%s is not allowed to create " RESOURCE "." GROUP
                                             " in namespace %s; ask for the role edit there",
                                             dc_json_text_or_empty(user, "username"), ns);
    struct dc_err err = {0};

    switch (dc_gw_check_permission(dc_gw_server_of(r)->api_client, user, &right, &err)) {
    case DC_GW_REVIEW_YES:
        return true;
    case DC_GW_REVIEW_NO:
    case DC_GW_REVIEW_UNKNOWN:
        reply_status(r, 403, "Forbidden", message);
        return false;
    case DC_GW_REVIEW_FAILED:
        reply_status(r, 500, "InternalError", err.msg);
        return false;
    }
    return false;
}

static void reply_token(struct dc_gw_request *r, json_t *request, const char *claim)
{
    dc_autofree char *token = NULL;
    struct dc_err err = {0};

    if (dc_gw_claim_token_make(dc_gw_server_of(r)->config->tls_dir, claim, &token, &err) != 0) {
        dc_log_err(DC_LOG_ERROR, "gateway", "cannot issue a token", &err, NULL);
        reply_status(r, 500, "InternalError", err.msg);
        return;
    }
    (void)json_object_set_new(request, "status", json_pack("{ss}", "token", token));
    dc_gw_reply_json(r, 200, NULL, request);
}

static void create_token(struct dc_gw_request *r, const char *ns)
{
    dc_autojson json_t *user = dc_gw_server_of(r)->api_client ? find_user(r) : NULL;
    dc_autojson json_t *request = NULL;

    if (!dc_gw_server_of(r)->api_client)
        reply_status(r, 500, "InternalError", "decant-gateway runs with --no-reviews");
    if (!user || !may_create(r, user, ns))
        return;
    request = read_object(r);
    if (!request)
        return;
    const char *name = dc_json_text_or_empty(request, "spec.pvcName");
    dc_autofree char *claim = dc_xasprintf("%s/%s", ns, name);
    if (!dc_gw_is_name(name, strlen(name))) {
        reply_status(r, 422, "Invalid", "spec.pvcName: expected the name of a PVC");
        return;
    }
    dc_log(DC_LOG_INFO, "gateway", "an upload token was requested", {"claim", claim},
           {"user", dc_json_text_or_empty(user, "username")});
    reply_token(r, request, claim);
}

/* --- Routing --- */

/* Extracts NS from "GROUP_PATH/namespaces/NS/uploadtokenrequests". */
static bool parse_namespace(const char *path, char *ret, size_t size)
{
    static const char prefix[] = GROUP_PATH "/namespaces/", suffix[] = "/" RESOURCE;
    const char *ns = path + strlen(prefix);

    if (strncmp(path, prefix, strlen(prefix)) != 0)
        return false;
    size_t len = strcspn(ns, "/");
    return strcmp(ns + len, suffix) == 0 && dc_gw_is_name(ns, len) &&
           (size_t)snprintf(ret, size, "%.*s", (int)len, ns) < size;
}

static bool is_being_released(struct dc_gw_api_client *client, const char *name)
{
    dc_autojson json_t *dv = NULL;
    struct dc_err ignored = {0};

    (void)dc_gw_object_get(client, DC_KUBE_DATAVOLUME, name, &dv, &ignored);
    return dc_json_is_deleting(dv) && dc_kube_has_finalizer(dv, DC_DATAVOLUME_FINALIZER);
}

/*
 * Delays admission while a deleted DataVolume of the same name still has our finalizer
 * (cdi/datavolumes/pvc_protection.c). CDI clients recreate a DataVolume right after deleting
 * it, and the API server checks for conflicts only after admission.
 */
static void await_deleted_datavolume(struct dc_gw_api_client *client, const json_t *review)
{
    const struct timespec pause = {.tv_nsec = RELEASE_POLL_MS * DC_NS_PER_MS};
    const uint64_t end_ns = dc_clock_ns() + RELEASE_MS * DC_NS_PER_MS;
    dc_autofree char *name =
        dc_xasprintf("%s/%s", dc_json_text_or_empty(review, "request.namespace"),
                     dc_json_text_or_empty(review, "request.name"));

    while (client && is_being_released(client, name) && dc_clock_ns() < end_ns)
        (void)nanosleep(&pause, NULL);
}

static json_t *answer_review(struct dc_gw_request *r, const json_t *review)
{
    struct dc_gw_api_client *client = dc_gw_server_of(r)->api_client;

    if (strcmp(r->info->local_uri, DC_GW_UPLOAD_TARGETS) == 0)
        return dc_gw_admit_claim(review);
    if (strcmp(r->info->local_uri, DC_GW_STORAGE_PROFILES) == 0)
        return dc_gw_apply_profile(review, dc_gw_read_cluster_object, client);
    await_deleted_datavolume(client, review);
    return dc_gw_admit_unchanged(review);
}

static void admit_object(struct dc_gw_request *r)
{
    dc_autojson json_t *review = read_object(r);
    dc_autojson json_t *answer = answer_review(r, review);

    if (answer)
        dc_gw_reply_json(r, 200, NULL, answer);
    else if (review)
        reply_status(r, 400, "BadRequest", "expected an AdmissionReview");
}

static int on_api_request(struct mg_connection *conn)
{
    const struct mg_request_info *info = mg_get_request_info(conn);
    struct dc_gw_request r = {.gw = info->user_data,
                              .conn = conn,
                              .info = info,
                              .method = info->request_method,
                              .protocol = DC_GW_API};
    bool posts = strcmp(r.method, "POST") == 0;
    char ns[DC_GW_NAME_MAX];

    if (strcmp(info->local_uri, GROUP_PATH) == 0 && strcmp(r.method, "GET") == 0)
        reply_resources(&r);
    else if (posts && parse_namespace(info->local_uri, ns, sizeof ns))
        create_token(&r, ns);
    else if (posts && (strcmp(info->local_uri, DC_GW_UPLOAD_TARGETS) == 0 ||
                       strcmp(info->local_uri, DC_GW_STORAGE_PROFILES) == 0 ||
                       strcmp(info->local_uri, DC_GW_DATAVOLUMES) == 0))
        admit_object(&r);
    else
        reply_status(&r, 404, "NotFound", "only " RESOURCE " can be created here");
    return r.replied ? r.status : 500;
}

/* --- Startup --- */

static int accept_cert(int preverified, X509_STORE_CTX *ctx)
{
    (void)preverified, (void)ctx;
    return 1; /* dc_gw_front_proxy_user() verifies the certificate against the current CA. */
}

static int init_tls(void *ssl_ctx, void *user_data)
{
    SSL_CTX_set_verify(ssl_ctx, SSL_VERIFY_PEER, accept_cert);
    dc_gw_tls_profile_attach(dc_container_of(user_data, struct dc_gw_server, gw)->tls_profile,
                             ssl_ctx);
    return 0;
}

int dc_gw_api_start(struct dc_gw_server *server, struct dc_err *err)
{
    static const struct mg_callbacks callbacks = {.begin_request = on_api_request,
                                                  .log_message = dc_gw_log_message,
                                                  .init_ssl = init_tls};
    const struct dc_opt_list *certs = &server->config->certs;
    const struct dc_gw_listener_spec spec = {.address = server->config->api_listen,
                                             .cert_dir = certs->item[certs->n - 1],
                                             .threads = THREADS,
                                             .callbacks = &callbacks,
                                             .user_data = &server->gw};

    return dc_gw_listen(&server->api, &spec, err);
}
