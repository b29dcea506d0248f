// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/download.c - the reconciler for downloads. Its links have the format of
 * KubeVirt's VirtualMachineExport, so the same tools work.
 */
#include "exports/transfer/download.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/base64.h"
#include "base/text/hex.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "exports/bucket_layout.h"
#include "runtime/process/runtime.h"

/* How long an expired export is kept, so that clients can see why it stopped. */
#define KEEP_S 3600
/* How often to check that the agent is still serving. */
#define POLL_S 10
/* How long the agent serves a user's PVC without hearing from the controller. */
#define LEASE_MS 30000u
/* How often to reread the token, since Secrets are not watched. */
#define TOKEN_S     30
#define TOKEN_BYTES 20

struct download_state {
    struct dc_ex_memories volumes; /* Must be the first member. */
    enum dc_ex_token token;
    char digest[DC_DIGEST_TEXT]; /* The token's digest, valid with DC_EX_TOKEN_READY. */
    int64_t read_s;
    char refusal[256]; /* The error from creating the token Secret. */
};

/* --- The plan --- */

static bool waits_for_token(const struct dc_ex_observed *o, const struct dc_ex_serving *s,
                            struct dc_ex_plan *p)
{
    if (s->token == DC_EX_TOKEN_READY)
        return false;
    if (s->token == DC_EX_TOKEN_UNREAD) {
        p->unknown = true;
        p->action = DC_EX_READ_TOKEN;
        return true;
    }
    if (s->token == DC_EX_TOKEN_MISSING && s->makes_token) {
        if (s->refusal && s->refusal[0])
            dc_ex_plan_report(p, DC_EX_PENDING, "TokenRefused", "retrying automatically: %s",
                              s->refusal);
        p->action = DC_EX_MAKE_TOKEN;
        return true;
    }
    if (s->token == DC_EX_TOKEN_EMPTY)
        dc_ex_plan_report(p, DC_EX_PENDING, "TokenEmpty",
                          "Secret %s needs the key token, with a non-empty value", s->secret);
    else
        dc_ex_plan_report(p, DC_EX_PENDING, "TokenNotFound",
                          "waiting for Secret %s, which does not exist", s->secret);
    dc_ex_plan_release(o, p);
    if (p->action == DC_EX_NO_ACTION && o->now_s >= s->token_s)
        p->action = DC_EX_READ_TOKEN;
    p->wake_s = s->token_s;
    return true;
}

/* A download is waiting for its end, and no pod has used the PVC up to that read. */
static bool can_confirm_read(const struct dc_ex_observed *o)
{
    return o->confirmation == DC_EX_AWAITS_CONFIRMATION && !o->awaits_pods &&
           o->served == DC_EX_READABLE && o->node[0];
}

void dc_ex_plan_serve(const struct dc_ex_observed *o, const struct dc_ex_serving *s,
                      struct dc_ex_plan *ret)
{
    dc_ex_plan_begin(o, ret);
    if (o->now_s >= s->expires_s) {
        dc_ex_plan_report(ret, DC_EX_TERMINATED, "Expired",
                          "the export has expired (spec.ttlDuration); create another one");
        dc_ex_plan_end(o, s->expires_s + KEEP_S, ret);
        dc_ex_plan_read_lock(o, ret);
        return;
    }
    if (!s->url) {
        dc_ex_plan_report(ret, DC_EX_PENDING, "NoGateway",
                          "the controller does not know the address of decant-gateway: an "
                          "administrator has to set --upload-url");
        dc_ex_plan_release(o, ret);
    } else if (!dc_ex_waits_for_claim(o, ret) && !waits_for_token(o, s, ret) &&
               dc_ex_plan_attach(o, can_confirm_read(o) ? 0 : POLL_S, ret)) {
        dc_ex_plan_report(ret, DC_EX_READY, "Ready",
                          "the volume can be downloaded; status.links has the URLs");
        if (o->now_s >= s->token_s)
            ret->action = DC_EX_READ_TOKEN;
    }
    dc_ex_plan_read_lock(o, ret);
    ret->wake_s = DC_MIN(ret->wake_s, s->expires_s);
}

/* --- Links --- */

/* The download formats. Size and digest are reported only for the first of each list. */
static const struct format {
    const char *format, *file;
} disk[] = {{"raw", "disk.img"},
            {"gzip", "disk.img.gz"},
            {"zstd", "disk.img.zst"},
            {"qcow2", "disk.qcow2"}},
  tree[] = {{"tar", "disk.tar"},
            {"tar.gz", "disk.tar.gz"},
            {"tar.zst", "disk.tar.zst"},
            {"dir", "dir/"}};

/* Lists a volume's download links. `base` is the export's URL. */
static json_t *make_formats(const char *base, const struct dc_ex_volume *volume)
{
    const struct dc_ex_memory *m = volume->memory;
    const struct format *formats = m->tree ? tree : disk;
    const size_t n = m->tree ? DC_LEN(tree) : DC_LEN(disk);
    dc_autojson json_t *all = json_array();

    for (size_t i = 0; i < n; i++) {
        json_t *url = json_sprintf("%s/volumes/%s/%s", base, volume->name, formats[i].file);

        if (json_array_append_new(
                all, json_pack("{ss so}", "format", formats[i].format, "url", url)) != 0)
            return NULL;
    }
    json_t *first = json_array_get(all, 0);
    return (!m->digest[0] || dc_json_put(first, "digest", json_string(m->digest))) &&
                   dc_json_put(first, "size", json_integer((json_int_t)m->size))
               ? dc_steal(all)
               : NULL;
}

static json_t *make_manifest(const char *base, const char *where, const char *type,
                             const char *file)
{
    return json_pack("{ss so}", "type", type, "url",
                     json_sprintf("%s/%s/manifests/%s", base, where, file));
}

/*
 * Builds status.links.internal or .external, according to `where`. The Imports in the linked
 * manifests use the same kind of URL.
 */
static json_t *make_link(const struct dc_ex_export *x, const char *gateway, const char *where,
                         const char *ca)
{
    dc_autofree char *base = dc_xasprintf("%s/v1/export/%s/%s", gateway,
                                          dc_namespace(x->object), dc_name(x->object));
    dc_autojson json_t *volumes = json_array();

    for (unsigned i = 0; i < x->n; i++)
        if (json_array_append_new(volumes,
                                  json_pack("{ss so}", "name", x->volumes[i].name, "formats",
                                            make_formats(base, &x->volumes[i]))) != 0)
            return NULL;
    return json_pack("{ss sO s[oo]}", "cert", ca ? ca : "", "volumes", volumes, "manifests",
                     make_manifest(base, where, "all", "all"),
                     make_manifest(base, where, "auth-header-secret", "secret"));
}

/* Returns true if the host is a Service name, which resolves only inside the cluster. */
static bool is_internal(const char *url)
{
    size_t len = strcspn(url + strcspn(url, ":") + 3, ":/");
    const char *end = url + strcspn(url, ":") + 3 + len;

    return (len > 4 && strncmp(end - 4, ".svc", 4) == 0) ||
           (len > 18 && strncmp(end - 18, ".svc.cluster.local", 18) == 0);
}

static json_t *make_links(const struct dc_ex_export *x, const struct dc_ex_serving *s)
{
    const bool internal = is_internal(s->url);
    char service[128];

    (void)snprintf(service, sizeof service, "https://decant-gateway.%.63s.svc", s->ns);
    return json_pack("{so so*}", "internal",
                     make_link(x, internal ? s->url : service, "internal", s->ca), "external",
                     internal ? NULL : make_link(x, s->url, "external", s->ca));
}

/* Returns NULL if no file has been listed. */
static json_t *count_listed_files(const struct dc_ex_export *x)
{
    uint64_t files = 0;

    for (unsigned i = 0; i < x->n; i++)
        files += x->volumes[i].memory->listed_files;
    return files > 0 ? json_integer((json_int_t)files) : NULL;
}

void dc_ex_report_serve(const struct dc_ex_export *x, const struct dc_ex_serving *s,
                        struct dc_outcome *out)
{
    const bool ready = dc_ex_get_representative_volume(x)->plan.phase == DC_EX_READY;

    dc_ex_report(x, s->expires_s,
                 json_pack("{ss so* so*}", "tokenSecretRef", s->secret, "links",
                           ready ? make_links(x, s) : NULL, "listedFiles",
                           ready ? NULL : count_listed_files(x)),
                 out);
}

/* --- The token --- */

/* Computes the digest of the Secret's token, ignoring a trailing newline. */
static enum dc_ex_token read_token(const json_t *secret, char ret_digest[DC_DIGEST_TEXT])
{
    const char *coded =
        json_string_value(json_object_get(json_object_get(secret, "data"), "token"));
    DC_AUTO(dc_secret_free) char *text = NULL;
    struct dc_err ignored = {0};
    char hex[DC_SHA256_HEX];

    if (!coded || dc_base64_decode(coded, &text, NULL, &ignored) != 0)
        return DC_EX_TOKEN_EMPTY;
    dc_pasted_trim(text);
    if (!text[0] || dc_sha256_hex(text, strlen(text), hex, &ignored) != 0)
        return DC_EX_TOKEN_EMPTY;
    (void)snprintf(ret_digest, DC_DIGEST_TEXT, "sha256:%s", hex);
    return DC_EX_TOKEN_READY;
}

/* Builds a Secret with a random token. Returns NULL if getrandom() fails. */
static json_t *make_secret(const json_t *export, const char *name)
{
    unsigned char bytes[TOKEN_BYTES];
    char token[2 * TOKEN_BYTES + 1];

    if (getrandom(bytes, sizeof bytes, 0) != (ssize_t)sizeof bytes)
        return NULL;
    (void)dc_hex_encode(bytes, sizeof bytes, token);
    json_t *labels = json_pack("{ss}", "app.kubernetes.io/managed-by", DC_CONTROLLER);
    json_t *made = json_pack("{ss ss so ss s{ss}}", "apiVersion", "v1", "kind", "Secret",
                             "metadata", dc_ex_owned_metadata(export, name, labels), "type",
                             "Opaque", "stringData", "token", token);
    explicit_bzero(token, sizeof token);
    return made;
}

static void handle_token_response(const struct dc_view *v, struct download_state *s)
{
    const enum dc_kube_answer answer = v->answers->answer;

    if (v->step == DC_EX_STEP_MAKE_TOKEN) {
        s->token = DC_EX_TOKEN_UNREAD; /* The Secret may exist even if the request failed. */
        (void)snprintf(s->refusal, sizeof s->refusal, "%.255s",
                       dc_is_refusal(v, v->answers) ? v->answers->err.msg : "");
    } else if (answer == DC_KUBE_DONE || answer == DC_KUBE_NOT_FOUND) {
        s->token = answer == DC_KUBE_DONE ? read_token(v->answers->body, s->digest)
                                          : DC_EX_TOKEN_MISSING;
        s->read_s = dc_ex_now(v);
    }
}

/*
 * virtctl creates the Secret right after the export, so a new export polls for it more often.
 */
static int64_t get_next_token_read_time(const struct download_state *s, int64_t created_s,
                                        int64_t now_s)
{
    const int64_t wait_s =
        s->token == DC_EX_TOKEN_READY ? TOKEN_S : DC_MAX((s->read_s - created_s) / 2, 1);

    return now_s < s->read_s ? now_s : s->read_s + DC_MIN(wait_s, TOKEN_S);
}

/* --- The agent --- */

/* A controller that cannot see pods does not extend the lease. */
static uint32_t choose_lease(const struct dc_view *v, const struct dc_ex_volume *volume)
{
    if (volume->is_protected)
        return 0;
    return dc_caches_are_streaming(v->caches, DC_KUBE_POD) ||
                   volume->observed.served != DC_EX_READABLE
               ? LEASE_MS
               : 1;
}

static void start_serving(const struct dc_ex_export *x, struct dc_ex_volume *volume,
                          struct download_state *s, struct dc_outcome *out)
{
    Decant__V1alpha1__StartExportRequest request = DECANT__V1ALPHA1__START_EXPORT_REQUEST__INIT;
    Decant__V1alpha1__ServeExport serve = DECANT__V1ALPHA1__SERVE_EXPORT__INIT;
    char version[24];

    (void)snprintf(version, sizeof version, "%" PRId64, volume->plan.generation);
    serve.version = version;
    serve.token_digest = s->digest;
    serve.lease_ms = choose_lease(x->view, volume);
    if (can_confirm_read(&volume->observed)) {
        serve.confirmed_read = volume->memory->unconfirmed_read;
        /* Any read that the response reports is a later one, and needs its own check. */
        volume->memory->confirmation = DC_EX_CONFIRMED;
    }
    request.action_case = DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_SERVE;
    request.serve = &serve;
    dc_ex_start(x, volume, &request, out);
}

static void handle_serve_response(const struct dc_view *v, struct download_state *s,
                                  struct dc_outcome *out)
{
    struct dc_ex_memory *m = &s->volumes.all[s->volumes.turn];
    Decant__V1alpha1__ExportStatus status;

    if (!dc_ex_handle_start_response(v, &s->volumes, true, &status, out) ||
        m->served == DC_EX_STOPPED)
        return;
    if (status.phase != DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_SERVING) {
        m->outdated = false;
        return;
    }
    m->served = DC_EX_READABLE;
    m->outdated = strcmp(status.token_digest, s->digest) != 0;
    dc_ex_record_content(m, &status);
    dc_ex_forget_failure(&m->failure);
}

/* --- The reconciler --- */

static struct dc_ex_serving observe_serving(const struct dc_view *v, const json_t *export,
                                            const struct download_state *s,
                                            char id[DC_EX_ID_SIZE])
{
    const struct dc_ex_context *c = v->context;
    const struct dc_certs *certs = dc_work_runtime(c->work)->certs;
    const int64_t created_s = dc_time_s(export, "metadata.creationTimestamp");
    const char *secret = dc_json_str(export, "spec.tokenSecretRef");

    return (struct dc_ex_serving){.expires_s = created_s + dc_ex_ttl(export),
                                  .url = v->config->upload_url,
                                  .ns = v->config->ns,
                                  .ca = certs ? dc_certs_get_public_ca(certs) : NULL,
                                  .secret = secret ? secret : dc_ex_id(export, id),
                                  .makes_token = !secret,
                                  .refusal = s->refusal,
                                  .token = s->token,
                                  .token_s =
                                      get_next_token_read_time(s, created_s, dc_ex_now(v))};
}

static void reconcile_download(struct dc_view *v, const json_t *export, void *state,
                               struct dc_outcome *out)
{
    DC_AUTO(dc_ex_export_done) struct dc_ex_export x = {0};
    struct download_state *s = state;
    char id[DC_EX_ID_SIZE];

    if (v->step == DC_EX_STEP_READ_TOKEN || v->step == DC_EX_STEP_MAKE_TOKEN)
        handle_token_response(v, s);
    else if (v->step == DC_EX_STEP_START)
        handle_serve_response(v, s, out);
    if (dc_ex_handle_step_response(v, export, &s->volumes, out))
        return;
    dc_ex_observe(v, export, &s->volumes, &x);

    const struct dc_ex_serving serving = observe_serving(v, export, s, id);
    for (unsigned i = 0; i < x.n; i++) {
        x.volumes[i].observed.confirmation = x.volumes[i].memory->confirmation;
        dc_ex_plan_serve(&x.volumes[i].observed, &serving, &x.volumes[i].plan);
    }
    dc_ex_explain_delays(&x);
    if (!dc_ex_has_unknown_volume(&x))
        dc_ex_report_serve(&x, &serving, out);

    struct dc_ex_volume *volume = dc_ex_pick_next_volume(&x, out);
    if (!volume)
        return;
    if (volume->plan.action == DC_EX_READ_TOKEN) {
        out->step = DC_EX_STEP_READ_TOKEN;
        dc_read(out, DC_KUBE_SECRET, dc_namespace(export), serving.secret);
    } else if (volume->plan.action == DC_EX_MAKE_TOKEN) {
        out->step = DC_EX_STEP_MAKE_TOKEN;
        dc_create(out, DC_KUBE_SECRET, make_secret(export, serving.secret));
    } else if (volume->plan.action == DC_EX_START) {
        start_serving(&x, volume, s, out);
    } else {
        dc_ex_apply_action(&x, volume, out);
    }
}

static bool is_download(const struct dc_runtime_config *config, const json_t *export)
{
    (void)config;
    return !dc_ex_destination(export) && !dc_json_is_deleting(export);
}

static void clear_state(void *context, void *state)
{
    (void)context;
    dc_ex_memories_done(&((struct download_state *)state)->volumes);
}

const struct dc_reconciler dc_ex_serve_reconciler = {
    .kind = DC_KUBE_VOLUMEEXPORT,
    .selects = is_download,
    .log_key = "export",
    .state_size = sizeof(struct download_state),
    .clear = clear_state,
    .reconcile = reconcile_download,
    .act = dc_ex_open_job_watches,
};
