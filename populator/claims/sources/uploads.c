// SPDX-License-Identifier: Apache-2.0
/*
 * claims/sources/uploads.c - writes the status of an Upload and the Secret with its token.
 * Field names: deploy/crds/uploads.yaml.
 */
#include "claims/sources/uploads.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/crypto/hash.h"
#include "base/crypto/signed_token.h"
#include "base/num.h"
#include "base/system/required_memory.h"
#include "base/text/secret_text.h"
#include "decant/log.h"
#include "observe/workers_and_agents.h"
#include "runtime/frame/health.h"

#define RETRY_MS 3000u
#define FIRST_MS 1000u /* The delay before reporting why an Upload is not ready. */
/* The delay before reporting a deleted PVC, in case more follow. */
#define DELETION_DELAY_MS 3000u
#define LATEST_MS         60000u /* The longest wait for a burst of deletions to end. */
#define TURN_MS           50u    /* The interval between the reports of two deleted PVCs. */
#define NAME_SIZE         (DC_UID_SIZE + 8)

enum upload_step { STEP_NONE, STEP_PATCH_SECRET, STEP_CREATE_SECRET };

/*
 * Failed writes of the Secret before an error is reported. The runtime does not count these,
 * because the entry sleeps between tries.
 */
#define FAILURES_MAX 3u

/* Where the gateway must send an upload. */
struct dc_upload_target {
    bool pod; /* A worker pod receives the upload. */
    /* An agent waits until a worker pod takes over, so the token must not specify a node. */
    bool awaits_worker_pod;
    uint64_t capacity; /* The size of the volume in bytes. */
    char node[256];    /* "" if no node has been chosen yet. */
    /* The agent's address. "" for a worker pod, or if it is unknown. */
    char agent[DC_AGENT_TARGET_SIZE];
    char agent_name[DC_AGENT_NAME_SIZE]; /* In the certificate of that agent. */
};

/* The in-memory state of one Upload. */
struct upload_state {
    bool ready;             /* A writer is waiting for data, or receiving it. */
    bool failed;            /* The PVC's fill has failed. */
    char *reason, *message; /* NULL until a PVC has reported. */
    char fill_id[DC_UID_SIZE];
    struct dc_upload_target target;
    unsigned moves; /* How often the target has changed. */

    uint64_t due_ms;       /* The earliest time for the next write, or 0. */
    bool ending;           /* Drop this entry after the last write. */
    bool claim_is_deleted; /* The PVC was deleted. */
    bool has_turn;         /* A time has been reserved for reporting the deletion. */
    uint64_t latest_ms;    /* When to stop waiting for other PVCs to be deleted. */

    unsigned failures;   /* Consecutive failures to write the Secret. */
    bool secret_missing; /* The Secret must be created instead of patched. */
    /* The token in the Secret, and the token that is being written. */
    struct token {
        char fill_id[DC_UID_SIZE]; /* "" if there is no token. */
        unsigned moves;
        uint64_t trust;   /* The result of hash_certificates(). */
        int64_t renew_ms; /* Wall-clock time. */
    } token, sent;
};

/* --- The desired status --- */

static void set_condition(struct upload_state *u, bool ready, const char *reason,
                          const char *message)
{
    u->ready = ready;
    dc_text_set(&u->reason, reason[0] ? reason : "Waiting");
    dc_text_set(&u->message, message);
}

/* Updates the target. The address of an agent that is temporarily not ready is kept. */
static void set_target(struct upload_state *u, const struct dc_upload_target *p)
{
    bool there = strcmp(p->node, u->target.node) == 0 && p->pod == u->target.pod;

    if (there && (!p->agent[0] || (strcmp(p->agent, u->target.agent) == 0 &&
                                   strcmp(p->agent_name, u->target.agent_name) == 0)))
        return;
    u->target = *p;
    u->moves++;
}

/*
 * Estimates when a burst of deletions ends. Deleting the PVs takes about as long again as
 * deleting the PVCs.
 */
static uint64_t estimate_burst_end_ms(const struct dc_claims *c)
{
    return c->uploads.gone_ms +
           DC_MAX((uint64_t)DELETION_DELAY_MS, c->uploads.gone_ms - c->uploads.begun_ms);
}

static void close_upload(struct dc_claims *c, struct upload_state *u, bool filled,
                         uint64_t now_ms)
{
    if (filled) {
        set_condition(u, false, "Filled",
                      "the PVC is populated; a PVC accepts only one upload");
        u->claim_is_deleted = false;
        u->due_ms = 0;
        return;
    }
    set_condition(u, false, "NoClaim",
                  "no PVC is waiting for this Upload: reference it in a PVC's dataSourceRef");
    if (u->claim_is_deleted)
        return;
    u->claim_is_deleted = true;
    u->has_turn = false;
    u->due_ms = now_ms + DELETION_DELAY_MS;
    u->latest_ms = now_ms + LATEST_MS;
    if (now_ms > estimate_burst_end_ms(c))
        c->uploads.begun_ms = now_ms;
    c->uploads.gone_ms = now_ms;
}

void dc_upload_end(struct dc_claims *c, struct dc_entry *e, bool filled, uint64_t now_ms)
{
    struct upload_state *u =
        e->upload_uid[0] ? dc_wake_or_add(c->work, &dc_upload_reconciler, e->upload_uid) : NULL;

    e->upload_uid[0] = '\0';
    if (!u)
        return;
    u->ending = true;
    close_upload(c, u, filled, now_ms);
}

/*
 * Whether a client can upload now. That includes the time in which the volume or a worker pod
 * is being set up or removed, because the waiting agent holds the upload meanwhile.
 */
static bool accepts_upload(const struct dc_fill_findings *f, const struct dc_observed *o)
{
    const struct dc_obs_temporary_pvc *p = &o->temporary_pvc;
    bool known = f->upload_ready && strcmp(f->temporary_pvc_uid, p->uid) == 0;
    bool runs = f->state == DC_FILL_RUNNING;

    if (dc_writer_is_pod(p->route.writer) && p->upload_in_progress && o->second_agent.agent &&
        !o->second_agent.has_ended)
        return true;
    return known && (f->use == DC_USE_WRITES ? runs && f->generation == p->generation
                                             : runs || f->state == DC_FILL_FAILED);
}

static void find_target(const struct dc_claims *c, struct dc_view *view,
                        const struct dc_observation *s, struct dc_upload_target *ret)
{
    const struct dc_obs_temporary_pvc *p = &s->observed.temporary_pvc;
    const struct dc_obs_second_agent *l = &s->observed.second_agent;
    bool taken = p->upload_in_progress && s->observed.fill.state == DC_FILL_RUNNING;
    bool passing = dc_writer_is_pod(p->route.writer) && l->node[0] && !taken;
    struct dc_agent_pod pod;

    /* A PV that has yet to be provisioned will have at least the requested size. */
    *ret = (struct dc_upload_target){.capacity = s->volume ? s->observed.volume.capacity_bytes
                                                           : s->observed.claim.request_bytes,
                                     .pod = dc_writer_is_pod(p->route.writer) && !passing,
                                     .awaits_worker_pod = passing};
    (void)snprintf(ret->node, sizeof ret->node, "%s",
                   passing ? l->node : dc_get_writer_node(&s->observed));
    if (!ret->node[0] || ret->pod || !dc_find_agent_on_node(view, s->bundle, ret->node, &pod))
        return;
    const struct dc_agent_endpoint agent = dc_agents_get_endpoint(c->agents, &pod);

    memcpy(ret->agent, agent.target, sizeof ret->agent);
    memcpy(ret->agent_name, agent.peer_name, sizeof ret->agent_name);
}

void dc_upload_report(struct dc_claims *c, struct dc_view *view, struct dc_entry *e,
                      const struct dc_observation *s, const struct dc_report *report)
{
    const struct dc_observed *o = &s->observed;
    bool filled = o->temporary_pvc.populated[0] || o->volume.populated;
    struct dc_upload_target target;

    if (filled || !o->claim.exists) {
        dc_upload_end(c, e, filled, view->now_ms);
        return;
    }
    if (!s->source || !dc_source_is_upload(s) || report->phase == DC_PHASE_NONE ||
        o->source.refusal[0])
        return;
    struct upload_state *u = dc_wake_or_add(c->work, &dc_upload_reconciler, dc_uid(s->source));
    (void)snprintf(e->upload_uid, sizeof e->upload_uid, "%s", dc_uid(s->source));
    u->ending = false;
    if (o->claim.deleting) {
        close_upload(c, u, false, view->now_ms);
        return;
    }
    bool takes = accepts_upload(&e->fill, o), ready = takes && view->config->upload_url;
    if (ready || u->ready)
        u->due_ms = 0;
    else if (u->claim_is_deleted || u->due_ms == 0)
        u->due_ms = view->now_ms + FIRST_MS;
    u->claim_is_deleted = false;
    u->failed = report->phase == DC_PHASE_Failed;
    find_target(c, view, s, &target);
    set_target(u, &target);
    if (ready)
        (void)snprintf(u->fill_id, sizeof u->fill_id, "%s", o->temporary_pvc.uid);
    if (takes && !ready)
        set_condition(u, false, "NoGateway",
                      "the controller does not know the address of decant-gateway: an "
                      "administrator has to set "
                      "--upload-url");
    else
        set_condition(u, ready, report->reason, report->message);
}

/*
 * Closes an Upload that an earlier controller published, unless an unbound PVC still references
 * it.
 */
static void close_orphaned_upload(struct dc_view *view, const json_t *upload,
                                  struct upload_state *u)
{
    const json_t *claims = dc_claims_of_source(view, DC_KUBE_UPLOAD, dc_namespace(upload),
                                               dc_name(upload)),
                 *claim;
    size_t i;

    json_array_foreach (claims, i, claim)
        if (!dc_json_str(claim, "spec.volumeName"))
            return;
    u->ending = true;
    close_upload(view->context, u, json_array_size(claims) > 0, view->now_ms);
}

/* --- The Secret --- */

static const char *get_secret_name(const json_t *upload, char ret[NAME_SIZE])
{
    (void)snprintf(ret, NAME_SIZE, "upload-%s", dc_uid(upload));
    return ret;
}

static json_t *make_url(const struct dc_view *view, const json_t *upload)
{
    return json_sprintf("%s/v1/upload/%s/%s", view->config->upload_url, dc_namespace(upload),
                        dc_name(upload));
}

/* Builds the token's Secret. Takes ownership of `data`. */
static json_t *make_secret(const json_t *upload, const char *name, json_t *data)
{
    json_t *labels = json_pack("{ss ss}", "app.kubernetes.io/managed-by", DC_CONTROLLER,
                               DC_LABEL_NO_BACKUP, "true");
    json_t *metadata =
        json_pack("{ss ss so s[o]}", "name", name, "namespace", dc_namespace(upload), "labels",
                  labels, "ownerReferences", dc_plain_owner_ref(DC_KUBE_UPLOAD, upload));

    return json_pack("{ss ss so ss so}", "apiVersion", "v1", "kind", "Secret", "metadata",
                     metadata, "type", "Opaque", "stringData", data);
}

/* Creates a token, signed with the controller's TLS key, which the agents trust. */
static int make_token(const struct dc_view *view, const json_t *upload,
                      const struct upload_state *u, char **ret, struct dc_err *err)
{
    const struct dc_claims *c = view->context;
    int64_t expires = view->wall_ms / 1000 + (int64_t)c->settings->token_s;
    /* Without a node in the token, the gateway uses the Upload's status. */
    bool passing = u->target.awaits_worker_pod;
    dc_autojson json_t *claims =
        json_pack("{ss so ss ss* ss* ss* sI sI}", "use", "upload", "upload",
                  json_sprintf("%s/%s", dc_namespace(upload), dc_name(upload)), "fill",
                  u->fill_id, "node", passing ? NULL : u->target.node, "agent",
                  passing || !u->target.agent[0] ? NULL : u->target.agent, "agentName",
                  passing || !u->target.agent[0] ? NULL : u->target.agent_name, "expires",
                  (json_int_t)expires, "capacity", (json_int_t)u->target.capacity);
    dc_autofree char *text = claims ? dc_json_text(claims) : NULL;
    const char *crt, *key;

    if (!text)
        return dc_fail(err, DC_INTERNAL, 0, "a name for the upload token is not valid UTF-8");
    if (view->config->tls_dir)
        return dc_signed_token_create_from_dir(view->config->tls_dir, text, ret, err);
    if (!dc_certs_get_identity(dc_work_runtime(c->work)->certs, &crt, &key))
        return dc_fail(err, DC_UNAVAILABLE, 0, "this controller has no certificate yet");
    return dc_signed_token_create(crt, key, text, ret, err);
}

/*
 * Hashes the certificate that signs tokens and the gateway's CA, to detect a rotation of
 * either.
 */
static uint64_t hash_certificates(struct dc_view *view)
{
    const struct dc_claims *c = view->context;
    const struct dc_certs *certs = dc_work_runtime(c->work)->certs;
    const char *ca = dc_view_gateway_ca(view), *crt, *key;

    if (!certs || !dc_certs_get_identity(certs, &crt, &key))
        return 0;
    return dc_hash_text(crt) ^ dc_hash_text(ca ? ca : "");
}

static bool is_token_due(struct dc_view *view, const struct upload_state *u)
{
    if (!u->ready)
        return u->token.fill_id[0];
    return strcmp(u->token.fill_id, u->fill_id) != 0 || u->token.moves != u->moves ||
           view->wall_ms >= u->token.renew_ms || u->token.trust != hash_certificates(view);
}

/* Writes a new token to the Secret, or clears the token if the Upload is not ready. */
static void write_secret(struct dc_view *view, const json_t *upload, struct upload_state *u,
                         struct dc_outcome *out)
{
    const struct dc_claims *c = view->context;
    const struct dc_certs *certs = dc_work_runtime(c->work)->certs;
    DC_AUTO(dc_secret_free) char *token = NULL;
    bool creates = u->secret_missing && u->ready;
    char name[NAME_SIZE];
    const struct dc_kube_request request = {
        .verb = creates ? DC_KUBE_CREATE : DC_KUBE_MERGE_PATCH,
        .ref = {DC_KUBE_SECRET, dc_namespace(upload),
                creates ? NULL : get_secret_name(upload, name), NULL}};

    if (u->ready && make_token(view, upload, u, &token, &out->failure) != 0)
        return;
    json_t *data = token
                       ? json_pack("{ss so ss*}", "token", token, "url", make_url(view, upload),
                                   "ca.crt", certs ? dc_certs_get_public_ca(certs) : NULL)
                       : json_pack("{ss}", "token", "");
    u->sent = (struct token){.moves = u->moves,
                             .trust = hash_certificates(view),
                             .renew_ms = view->wall_ms + (int64_t)c->settings->token_s * 500};
    (void)snprintf(u->sent.fill_id, sizeof u->sent.fill_id, "%s", token ? u->fill_id : "");
    out->step = creates ? STEP_CREATE_SECRET : STEP_PATCH_SECRET;
    out->tolerates_4xx = true;
    dc_add_request(out, &request, make_secret(upload, get_secret_name(upload, name), data));
}

/*
 * Reports that the token cannot be stored. The PVC asks the user to upload, so the Upload must
 * explain why that fails.
 */
static void report_refusal(const struct dc_view *view, const json_t *upload,
                           const struct dc_err *why, struct dc_outcome *out)
{
    dc_autofree char *message = dc_xasprintf("retrying automatically: %s", why->msg);

    dc_set_condition(out, view, upload, "Ready", false, "TokenRefused", message);
    dc_add_event(out, DC_KUBE_WARNING, "TokenRefused", "%s", message);
}

static void handle_secret_response(const struct dc_view *view, const json_t *upload,
                                   struct upload_state *u, struct dc_outcome *out)
{
    const struct dc_answer *a = &view->answers[0];
    const struct dc_field fields[] = {
        {"upload", dc_name(upload)}, {"ns", dc_namespace(upload)}, {NULL, NULL}};

    u->secret_missing = view->step == STEP_PATCH_SECRET && a->answer == DC_KUBE_NOT_FOUND;
    if (a->answer == DC_KUBE_DONE || (u->secret_missing && !u->sent.fill_id[0])) {
        u->token = u->sent;
        u->failures = 0;
    } else if (!u->secret_missing && a->answer != DC_KUBE_EXISTS) {
        dc_log_err(DC_LOG_WARN, "control", "cannot write the URL and token of an Upload",
                   &a->err, fields);
        u->due_ms = view->now_ms + RETRY_MS;
        if (!dc_is_refusal(view, a) && ++u->failures < FAILURES_MAX)
            return;
        if (u->ready && strcmp(u->token.fill_id, u->fill_id) != 0)
            report_refusal(view, upload, &a->err, out);
        if (u->ending) /* Give up clearing the token, which expires anyway. */
            u->token.fill_id[0] = '\0';
    }
}

/* --- The reconciler --- */

static void write_status(const struct dc_view *view, const json_t *upload,
                         const struct upload_state *u, struct dc_outcome *out)
{
    char name[NAME_SIZE];

    dc_set_status(out, json_pack("{so* ss* ss ss ss* sI}", "url",
                                 u->ready ? make_url(view, upload) : NULL, "tokenSecret",
                                 u->ready ? get_secret_name(upload, name) : NULL, "node",
                                 u->target.node, "agent", u->target.agent, "agentName",
                                 u->target.agent[0] ? u->target.agent_name : NULL, "capacity",
                                 (json_int_t)u->target.capacity));
    out->is_failing = u->failed;
    dc_set_condition(out, view, upload, "Ready", u->ready, u->reason, dc_text(u->message));
    (void)dc_json_put(json_array_get(json_object_get(out->status, "conditions"), 0),
                      "observedGeneration",
                      json_integer(dc_json_int(upload, "metadata.generation")));
}

/*
 * Schedules the report of a deleted PVC. To spare the API server, reports wait for a burst of
 * deletions to end, and are then spaced out.
 */
static void schedule_deletion_report(struct dc_claims *c, struct upload_state *u,
                                     uint64_t now_ms)
{
    u->due_ms = DC_MIN(estimate_burst_end_ms(c), u->latest_ms);
    if (now_ms < u->due_ms)
        return;
    u->has_turn = true;
    u->due_ms = c->uploads.turn_ms = DC_MAX(c->uploads.turn_ms + TURN_MS, now_ms);
}

/*
 * The Secret is written before the status, so the status never references a missing token, and
 * a crash leaves no token behind.
 */
static void reconcile_upload(struct dc_view *view, const json_t *upload, void *state,
                             struct dc_outcome *out)
{
    struct upload_state *u = state;

    out->finished = true;
    out->forget = !upload;
    if (!upload)
        return;
    if (view->step)
        handle_secret_response(view, upload, u, out);
    else if (!u->token.fill_id[0] && !u->sent.renew_ms &&
             dc_json_str(upload, "status.tokenSecret"))
        (void)snprintf(u->token.fill_id, sizeof u->token.fill_id, "unknown");
    if (!u->reason)
        close_orphaned_upload(view, upload, u);
    if (!u->reason)
        return;
    if (u->claim_is_deleted && !u->has_turn && view->now_ms >= u->due_ms)
        schedule_deletion_report(view->context, u, view->now_ms);
    if (dc_wait_until(out, view, u->due_ms))
        return;
    u->due_ms = 0;
    if (is_token_due(view, u)) {
        write_secret(view, upload, u, out);
        return;
    }
    write_status(view, upload, u, out);
    out->forget = u->ending;
    if (u->ready)
        dc_wake_in(out, (uint64_t)(u->token.renew_ms - view->wall_ms));
}

static bool has_token(const struct dc_runtime_config *config, const json_t *upload)
{
    (void)config;
    return dc_json_str(upload, "status.tokenSecret");
}

static void clear_upload(void *context, void *state)
{
    struct upload_state *u = state;

    (void)context;
    free(u->reason);
    free(u->message);
}

const struct dc_reconciler dc_upload_reconciler = {
    .kind = DC_KUBE_UPLOAD,
    .selects = has_token,
    .outlives = true,
    .state_size = sizeof(struct upload_state),
    .clear = clear_upload,
    .reconcile = reconcile_upload,
};

static bool needs_health_refresh(const struct dc_runtime_config *config, const json_t *upload)
{
    return !config->release && !has_token(config, upload) &&
           dc_health_is_stale(DC_KUBE_UPLOAD, upload);
}

const struct dc_reconciler dc_upload_health_reconciler = {
    .kind = DC_KUBE_UPLOAD,
    .selects = needs_health_refresh,
    .log_key = "upload",
    .reconcile = dc_health_refresh,
};
