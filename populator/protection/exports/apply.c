// SPDX-License-Identifier: Apache-2.0
/* exports/apply.c - see apply.h. */
#include "exports/apply.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/secret_text.h"
#include "base/text.h"
#include "exports/folder.h"
#include "exports/login.h"
#include "exports/manifests.h"
#include "exports/retry.h"
#include "exports/serve.h"
#include "exports/snapshot_copy.h"
#include "exports/status.h"
#include "exports/worker.h"
#include "kube/base64.h"
#include "kube/patch.h"
#include "runtime/cert_secrets.h"

static void on_written(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;

    e->call = NULL;
    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_NOT_FOUND ||
        reply->answer == DC_KUBE_CONFLICT || reply->answer == DC_KUBE_EXISTS)
        dc_work_loop_await(&e->control->work, &e->item);
    else
        dc_ex_retry_later(e, &reply->err);
}

/* The API server drops the fields that its CRD does not have, and without them a schedule cannot go on. */
static void on_status_written(void *arg, const struct dc_kube_reply *reply)
{
    if (reply->answer == DC_KUBE_DONE &&
        dc_json_text_is(reply->body, "status.phase", "Scheduled") &&
        !dc_json_str(reply->body, "status.backupDeadline"))
        dc_ex_note_failure(
            dc_ex_memory_of(arg), "Unsupported",
            "the CRD of VolumeExports is older than the controller, and nothing is "
            "stored: an administrator has to apply deploy/crds");
    on_written(arg, reply);
}

bool dc_ex_write_status(struct dc_ex_entry *e, const json_t *export, json_t *taken)
{
    dc_autojson json_t *status = taken;

    if (status && json_equal(status, json_object_get(export, "status")))
        return false;
    dc_autojson json_t *body = dc_kube_patch_whole_status(export, status);
    const struct dc_kube_request request = {
        .verb = DC_KUBE_JSON_PATCH,
        .ref = {DC_KUBE_VOLUMEEXPORT, e->ns, dc_json_str(export, "metadata.name"), "status"},
        .body = body,
    };
    dc_ex_start_request(e, &request, on_status_written);
    return true;
}

bool dc_ex_apply_status(struct dc_ex_entry *e, const struct dc_ex_state *all)
{
    const struct dc_ex_context *context = &e->control->context;
    const struct dc_certs *certs = e->control->runtime->certs;
    const struct dc_ex_links links = {
        .url = context->url, .ns = context->ns, .ca = certs ? dc_certs_edge_ca(certs) : NULL};
    char now[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms(), false, now);
    return dc_ex_write_status(e, all->seen.export,
                              dc_ex_status_make(all, e->volumes.n, e->snapshot, &links, now));
}

/* --- The token --- */

/* A line break at its end is none of it. */
static enum dc_ex_token read_token(const json_t *secret, char ret_digest[DC_DIGEST_TEXT])
{
    const char *coded =
        json_string_value(json_object_get(json_object_get(secret, "data"), "token"));
    DC_AUTO(dc_secret_free) char *text = NULL;
    struct dc_err ignored = {0};
    char hex[DC_SHA256_HEX];

    if (!coded || dc_kube_base64(coded, &text, NULL, &ignored) != 0)
        return DC_EX_TOKEN_EMPTY;
    dc_pasted_trim(text);
    if (!text[0] || dc_sha256_hex(text, strlen(text), hex, &ignored) != 0)
        return DC_EX_TOKEN_EMPTY;
    (void)snprintf(ret_digest, DC_DIGEST_TEXT, "sha256:%s", hex);
    return DC_EX_TOKEN_READY;
}

static void on_secret(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;
    struct dc_ex_secret *secret = &e->secret;

    e->call = NULL;
    if (reply->answer != DC_KUBE_DONE && reply->answer != DC_KUBE_NOT_FOUND) {
        dc_ex_retry_later(e, &reply->err);
        return;
    }
    secret->token = reply->answer == DC_KUBE_DONE ? read_token(reply->body, secret->digest)
                                                  : DC_EX_TOKEN_MISSING;
    if (reply->answer == DC_KUBE_DONE)
        dc_secret_wipe(reply->body);
    secret->read_s = dc_clock_wall_ms() / 1000;
    dc_queue_progress(&e->control->work.queue, &e->item);
}

static void on_secret_made(void *arg, const struct dc_kube_reply *reply)
{
    struct dc_ex_entry *e = arg;

    if (reply->answer == DC_KUBE_DONE || reply->answer == DC_KUBE_EXISTS)
        e->secret.token = DC_EX_TOKEN_UNREAD;
    on_written(arg, reply);
}

void dc_ex_apply_action(struct dc_ex_entry *e, const struct dc_ex_observation *s,
                        const struct dc_ex_plan *plan)
{
    const char *name = dc_json_str(s->export, "metadata.name");
    struct dc_kube_request request = {.verb = DC_KUBE_GET,
                                      .ref = {DC_KUBE_SECRET, e->ns, s->observed.secret, NULL}};

    e->action = plan->action;
    if (plan->action == DC_EX_READ_TOKEN) {
        dc_ex_start_request(e, &request, on_secret);
    } else if (plan->action == DC_EX_MAKE_TOKEN) {
        dc_autojson json_t *secret = dc_ex_secret_make(s);

        request = (struct dc_kube_request){
            .verb = DC_KUBE_CREATE, .ref = {DC_KUBE_SECRET, e->ns, NULL, NULL}, .body = secret};
        dc_ex_start_request(e, &request, on_secret_made);
        if (secret)
            dc_secret_wipe(secret);
    } else if (plan->action == DC_EX_READ_SNAPSHOT) {
        dc_ex_read_workload(e, s);
    } else if (plan->action == DC_EX_READ_LOGIN) {
        dc_ex_read_login(e, s->export);
    } else if (plan->action == DC_EX_RESERVE_FOLDER) {
        dc_ex_reserve_folder(e, s->export);
    } else if (plan->action == DC_EX_STORE_MANIFESTS) {
        dc_ex_store_manifests(e, s->export);
    } else if (plan->action == DC_EX_COPY) {
        dc_ex_copy_snapshot(e, s);
    } else if (plan->action == DC_EX_CREATE_WORKER || plan->action == DC_EX_REPLACE_POD ||
               plan->action == DC_EX_REMOVE_WORKER) {
        dc_ex_apply_worker(e, s, plan);
    } else if (plan->action == DC_EX_DELETE) {
        request = (struct dc_kube_request){.verb = DC_KUBE_DELETE,
                                           .ref = {DC_KUBE_VOLUMEEXPORT, e->ns, name, NULL},
                                           .uid = e->uid};
        dc_ex_start_request(e, &request, on_written);
    } else {
        dc_ex_call_agent(e, s, plan);
    }
}
