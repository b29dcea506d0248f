// SPDX-License-Identifier: Apache-2.0
/* frontend/server.c - starts the gateway, routes its requests and reloads its TLS settings. */
#include "frontend/server.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/num.h"
#include "base/program/built_features.h"
#include "base/system/required_memory.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "frontend/api_client.h"
#include "frontend/features.h"
#include "gateway/metrics.h"
#include "gateway/request.h"
#include "gateway/resolve.h"
#include "runtime/cdi_names.h"

/* --- Routing --- */

struct virtctl_path {
    const char *name;
    bool async, form;
};

static const struct virtctl_path virtctl_paths[] = {
    {"upload", false, false},         {"upload-async", true, false},
    {"upload-form", false, true},     {"upload-form-async", true, true},
    {"upload-archive", false, false}, {"upload-archive-async", true, false},
};

/* Matches exactly "/v1/upload/NAMESPACE/NAME", and sets `r->upload`. */
static bool parse_upload_path(struct dc_gw_request *r, const char *path)
{
    static const char prefix[] = "/v1/upload/";
    const char *name = path + strlen(prefix), *slash;

    if (strncmp(path, prefix, strlen(prefix)) != 0)
        return false;
    slash = strchr(name, '/');
    if (!slash || !dc_gw_is_name(name, (size_t)(slash - name)) ||
        !dc_gw_is_name(slash + 1, strlen(slash + 1)))
        return false;
    (void)snprintf(r->upload, sizeof r->upload, "%s", name);
    return true;
}

static const struct virtctl_path *virtctl_path(const char *path)
{
    const char *name = strncmp(path, "/v1beta1/", 9) == 0     ? path + 9
                       : strncmp(path, "/v1alpha1/", 10) == 0 ? path + 10
                                                              : "";

    for (size_t i = 0; i < DC_LEN(virtctl_paths); i++)
        if (strcmp(virtctl_paths[i].name, name) == 0)
            return &virtctl_paths[i];
    return NULL;
}

/* Sets `r->upload` from "?upload=NAMESPACE/NAME", for tokens that do not specify an Upload. */
static void parse_upload_query(struct dc_gw_request *r)
{
    const char *query = r->info->query_string;
    const char *slash;
    char name[DC_GW_NAME_MAX];

    if (!query || mg_get_var(query, strlen(query), "upload", name, sizeof name) <= 0)
        return;
    slash = strchr(name, '/');
    if (slash && dc_gw_is_name(name, (size_t)(slash - name)) &&
        dc_gw_is_name(slash + 1, strlen(slash + 1)))
        memcpy(r->upload, name, sizeof name);
}

static void reply_unknown_path(struct dc_gw_request *r)
{
    dc_gw_reply(r, 404, "NotFound", NULL,
                "there is nothing at this path; use status.url of an Upload "
                "(/v1/upload/NAMESPACE/NAME), or status.links of a VolumeExport");
}

static bool is_authorized(struct dc_gw_request *r)
{
    struct dc_err err = {0};
    int status;

    if (dc_gw_authorize(r, &err, &status) == 0)
        return true;
    dc_gw_reply(r, status, dc_err_reason(err.kind),
                status == 401 ? "WWW-Authenticate: Bearer realm=\"decant\"\r\n" : NULL, "%s",
                err.msg);
    return false;
}

static bool is_tus(const struct dc_gw_request *r)
{
    return dc_gw_header(r, "Tus-Resumable") || strcmp(r->method, "POST") == 0 ||
           (strcmp(r->method, "PATCH") == 0 && !dc_gw_has_extents(r));
}

/* Replies with 501, and returns true, if this build leaves out the feature. */
static bool refuse_if_missing(struct dc_gw_request *r, const char *feature, const char *what)
{
    struct dc_err err = {0};

    if (dc_require_feature(feature, what, &err) == 0)
        return false;
    dc_gw_reply(r, 501, dc_err_reason(err.kind), NULL, "%s", err.msg);
    return true;
}

/* Returns false if the path is not that of an export. */
static bool route_export(struct dc_gw_request *r)
{
    static const char prefix[] = "/v1/export/";

    if (dc_gw_features.handle_download)
        return dc_gw_features.handle_download(r) || dc_gw_features.handle_manifests(r);
    return strncmp(r->info->local_uri, prefix, strlen(prefix)) == 0 &&
           refuse_if_missing(r, DC_FEATURE_PROTECTION, "downloading an export");
}

static void route_request(struct dc_gw_request *r)
{
    const char *path = r->info->local_uri;
    const struct virtctl_path *v = virtctl_path(path);

    if (route_export(r) || (v && refuse_if_missing(r, DC_FEATURE_CDI, "virtctl image-upload")))
        return;
    if (v) {
        r->protocol = DC_GW_VIRTCTL;
        parse_upload_query(r);
        if (strcmp(r->method, "OPTIONS") == 0)
            dc_gw_tus_options(r);
        else if (is_authorized(r))
            dc_gw_features.handle_virtctl(r, v->async, v->form);
        return;
    }
    if (!parse_upload_path(r, path)) {
        reply_unknown_path(r);
        return;
    }
    r->protocol = is_tus(r) ? DC_GW_TUS : DC_GW_PLAIN;
    if (strcmp(r->method, "OPTIONS") == 0) {
        r->protocol = DC_GW_TUS;
        dc_gw_tus_options(r);
        return;
    }
    if (!is_authorized(r))
        return;
    if (r->protocol == DC_GW_TUS)
        dc_gw_handle_tus(r);
    else
        dc_gw_handle_plain_upload(r);
}

static void log_request(const struct dc_gw_request *r, const char *protocol)
{
    char status[16], bytes[24];

    (void)snprintf(status, sizeof status, "%d", r->status);
    (void)snprintf(bytes, sizeof bytes, "%llu", (unsigned long long)(r->body_read + r->sent));
    dc_log(DC_LOG_INFO, "gateway", r->replied ? "request answered" : "the client disconnected",
           {"door", protocol}, {"method", r->method}, {"upload", r->upload},
           {"from", r->info->remote_addr}, {"status", status}, {"bytes", bytes},
           {"node", r->location.node[0] ? r->location.node : NULL},
           {"error", r->error[0] ? r->error : NULL});
}

static int on_request(struct mg_connection *conn)
{
    static const char *const protocols[] = {"plain", "tus", "virtctl", "export"};
    const struct mg_request_info *info = mg_get_request_info(conn);
    struct dc_gw_request r = {
        .gw = info->user_data, .conn = conn, .info = info, .method = info->request_method};

    if (strcmp(info->local_uri, "/healthz") == 0) {
        dc_gw_reply(&r, 200, "OK", NULL, "OK");
        return 200;
    }
    dc_gw_metrics_begun(r.gw->metrics);
    route_request(&r);
    dc_gw_metrics_ended(r.gw->metrics, protocols[r.protocol], r.status);
    log_request(&r, protocols[r.protocol]);
    return r.replied ? r.status : 500;
}

/* --- Start and stop --- */

/*
 * Returns the first directory with a certificate. A missing optional Secret is mounted as an
 * empty directory.
 */
static const char *find_cert_directory(const struct dc_gw_config *config)
{
    for (size_t i = 0; i < config->certs.n; i++) {
        dc_autofree char *path = dc_xasprintf("%s/tls.crt", config->certs.item[i]);

        if (access(path, F_OK) == 0)
            return config->certs.item[i];
    }
    return config->certs.item[0];
}

int dc_gw_refresh_certs(struct dc_gw_server *server, struct dc_err *err)
{
    const struct dc_opt_list *certs = &server->config->certs;

    if (server->api.server &&
        dc_gw_listener_refresh(&server->api, certs->item[certs->n - 1], err) != 0)
        return -1;
    return dc_gw_listener_refresh(&server->public_listener, find_cert_directory(server->config),
                                  err);
}

static void report_tls_profile(void *arg, const struct dc_err *err)
{
    struct dc_gw_server *server = arg;

    if (!server->tls_profile_fails)
        dc_log_err(DC_LOG_WARN, "gateway",
                   "cannot apply the TLS profile; keeping the previous one", err, NULL);
    server->tls_profile_fails = true;
}

/* `config` is NULL if there is no CDIConfig. */
static void set_tls_profile(struct dc_gw_server *server, const json_t *config)
{
    struct dc_err err = {0};

    if (dc_gw_tls_profile_set(server->tls_profile,
                              dc_json_at(config, "spec.tlsSecurityProfile"), &err) != 0)
        report_tls_profile(server, &err);
    else
        server->tls_profile_fails = false;
}

static bool obeys_tls_profile(const struct dc_gw_server *server)
{
    return server->config->api_listen && server->api_client;
}

void dc_gw_read_tls_profile(struct dc_gw_server *server)
{
    dc_autojson json_t *config = NULL;
    struct dc_err err = {0};

    if (!obeys_tls_profile(server))
        return;
    if (dc_gw_read_cluster_object(server->api_client, DC_KUBE_CDICONFIG, DC_CDI_CONFIG_NAME,
                                  &config, &err) != 0)
        report_tls_profile(server, &err);
    else
        set_tls_profile(server, config);
}

static void on_config(void *arg, enum dc_kube_change change, json_t *old, json_t *now)
{
    (void)old;
    set_tls_profile(arg, change == DC_KUBE_DELETED ? NULL : now);
}

int dc_gw_watch_tls_profile(struct dc_gw_server *server, struct dc_err *err)
{
    static const struct dc_kube_watch_spec spec = {.kind = DC_KUBE_CDICONFIG,
                                                   .field_selector =
                                                       "metadata.name=" DC_CDI_CONFIG_NAME,
                                                   .optional = true};
    const struct dc_kube_watch_events events = {
        .changed = on_config, .on_error = report_tls_profile, .arg = server};

    return obeys_tls_profile(server)
               ? dc_gw_api_client_watch(server->api_client, &spec, &events, err)
               : 0;
}

static int init_tls(void *ssl_ctx, void *user_data)
{
    dc_gw_tls_profile_attach(dc_container_of(user_data, struct dc_gw_server, gw)->tls_profile,
                             ssl_ctx);
    return 0;
}

static int start_public_listener(struct dc_gw_server *server, struct dc_err *err)
{
    static const struct mg_callbacks callbacks = {
        .begin_request = on_request, .log_message = dc_gw_log_message, .init_ssl = init_tls};
    const struct dc_gw_listener_spec spec = {.address = server->config->listen,
                                             .cert_dir = find_cert_directory(server->config),
                                             .threads = server->config->requests,
                                             .callbacks = &callbacks,
                                             .user_data = &server->gw};

    return dc_gw_listen(&server->public_listener, &spec, err);
}

static int start_api_client(struct dc_gw_server *server, struct dc_err *err)
{
    if (server->config->no_reviews)
        return 0;
    if (dc_gw_api_client_new(server->config->kubeconfig, &server->api_client, err) != 0)
        return -1;
    server->objects =
        (struct dc_gw_objects){.get = dc_gw_get_upload_or_export, .arg = server->api_client};
    server->gw.objects = &server->objects;
    dc_gw_read_tls_profile(server); /* Apply the profile before any client connects. */
    return 0;
}

int dc_gw_start(const struct dc_gw_config *config, struct dc_gw_server **ret,
                struct dc_err *err)
{
    if (config->api_listen && dc_require_feature(DC_FEATURE_CDI, "--api-listen", err) != 0)
        return -1;
    struct dc_gw_server *server = dc_xcalloc(1, sizeof *server);

    server->config = config;
    server->gw.allow_origin = config->allow_origin;
    server->gw.agents = dc_gw_agents_new(&config->agents, config->workers, config->tls_dir);
    server->tls_profile = dc_gw_tls_profile_new();
    if (dc_gw_resolver_new(&config->agents, config->workers, &server->resolver, err) != 0 ||
        dc_gw_metrics_new(config->http, server->resolver, &server->gw.metrics, err) != 0 ||
        start_api_client(server, err) != 0 || start_public_listener(server, err) != 0 ||
        (config->api_listen && dc_gw_features.start_api(server, err) != 0)) {
        dc_gw_stop(server);
        return -1;
    }
    *ret = server;
    return 0;
}

static void *stop_api(void *arg)
{
    dc_gw_listener_stop(arg);
    return NULL;
}

/* Stops both listeners in parallel, because each can take two seconds to notice. */
static void stop_listeners(struct dc_gw_server *server)
{
    pthread_t thread;
    bool beside =
        server->api.server && pthread_create(&thread, NULL, stop_api, &server->api) == 0;

    dc_gw_listener_stop(&server->public_listener);
    if (beside)
        pthread_join(thread, NULL);
    else
        dc_gw_listener_stop(&server->api);
}

void dc_gw_stop(struct dc_gw_server *server)
{
    if (!server)
        return;
    server->stopping = true;
    stop_listeners(server);
    dc_gw_metrics_free(server->gw.metrics);
    dc_gw_resolver_free(server->resolver);
    dc_gw_api_client_free(server->api_client);
    /* The API client's watch must be stopped first. */
    dc_gw_tls_profile_free(server->tls_profile);
    dc_gw_agents_free(server->gw.agents);
    free(server);
}

int dc_gw_port(const struct dc_gw_server *server)
{
    return dc_gw_listener_port(&server->public_listener);
}
