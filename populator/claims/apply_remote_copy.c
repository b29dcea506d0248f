// SPDX-License-Identifier: Apache-2.0
/*
 * claims/apply_remote_copy.c - a copy from one node to another: lend there, then fill here.
 *
 *     read the authority -> a certificate for one reader -> the agent on the source's node lends
 *         -> the agent on the claim's node fills, with that certificate
 *
 * Where pods fill, a pod of ours is the one, and another one the other.
 *
 * The certificate names the fill and its generation, and is good for reading that one volume. The
 * authority's key is in memory for as long as one signature takes. After a crash all of it is asked
 * for again: agents find that they lend and fill already.
 */
#include <inttypes.h>
#include <stdio.h>

#include "agents/volume_message.h"
#include "agents/worker.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/num.h"
#include "claims/apply.h"
#include "claims/fill_status.h"
#include "claims/fill_stream.h"
#include "runtime/cert_secrets.h"
#include "runtime/certs.h"

#define START_MS 15000u
/* As of a fill: see apply_fill.c. */
#define CANCEL_MS  300000u
#define RELEASE_MS 5000u

/* The agents know it: node/volume_export.h. */
#define READER_PREFIX "decant-copy-"

/* A try that goes on for longer than a certificate is given another one by the next try. */
#define READER_LIFE_S (24u * 3600u)

const char *dc_run_source_node(const struct dc_action_run *run)
{
    const char *node = dc_json_annotation(run->hidden, DC_NOTE_FROM);

    return node ? node : "";
}

static Decant__V1alpha1__VolumeMode mode_of(const json_t *volume)
{
    return dc_json_text_is(volume, "spec.volumeMode", "Block")
               ? DECANT__V1ALPHA1__VOLUME_MODE__BLOCK
               : DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM;
}

/* Whoever lends. */
static int find_exporter(const struct dc_action_run *run, struct dc_agent_pod *ret,
                         struct dc_err *err)
{
    const char *from = dc_run_source_node(run);
    char name[DC_EXPORT_POD_NAME_SIZE];

    if (run->two_pods) {
        if (dc_run_worker_pod(run, dc_export_pod_name(run->entry->uid, name), ret))
            return 0;
        return dc_fail(err, DC_UNAVAILABLE, 0, "pod %s does not run", name);
    }
    if (dc_agent_pod_on(run->control->caches.pods, from, ret))
        return 0;
    return dc_fail(err, DC_UNAVAILABLE, 0, "no decant-node agent is ready on node %s", from);
}

/* --- Fill here --- */

static void start_remote_fill(struct dc_action_run *run)
{
    Decant__V1alpha1__RemoteSource remote = DECANT__V1ALPHA1__REMOTE_SOURCE__INIT;
    char target[DC_AGENT_TARGET_SIZE], name[DC_WORKER_NAME_SIZE];
    struct dc_agent_pod pod;
    struct dc_err err = {0};

    if (find_exporter(run, &pod, &err) != 0) {
        dc_run_started(run, &err);
        return;
    }
    dc_agent_target(&pod, target);
    if (run->two_pods)
        remote.name = (char *)(uintptr_t)dc_worker_name(pod.hidden_uid, name);
    remote.endpoint = target;
    remote.ca = run->bundle;
    remote.certificate = run->reader.crt;
    remote.private_key = run->reader.key;
    remote.mode = mode_of(run->copied);
    dc_run_start_here(run, NULL, &remote);
}

/* --- Lend there --- */

static void on_exported(void *arg, const ProtobufCMessage *msg)
{
    const Decant__V1alpha1__FillStatus *status = (const Decant__V1alpha1__FillStatus *)msg;
    struct dc_action_run *run = arg;

    if (status->phase != DECANT__V1ALPHA1__FILL_PHASE__FAILED || !status->error)
        return;
    dc_fail(&run->refused, dc_err_kind_of(status->error->reason), 0, "%s",
            status->error->message);
    run->stays_refused = !status->error->retryable;
}

static void on_export_done(void *arg, const struct dc_err *err)
{
    struct dc_action_run *run = arg;
    struct dc_err why = err->kind != DC_OK ? *err : run->refused;

    run->agent_call = NULL;
    if (why.kind == DC_OK) {
        start_remote_fill(run);
        return;
    }
    const char *volume = dc_json_text_or_empty(run->copied, "metadata.name");
    if (run->two_pods)
        (void)dc_wrap(&why, "lend volume %s", volume);
    else
        (void)dc_wrap(&why, "lend volume %s on node %s", volume, dc_run_source_node(run));
    dc_run_started(run, &why);
}

static void export_volume(struct dc_action_run *run)
{
    Decant__V1alpha1__StartFillRequest req = DECANT__V1ALPHA1__START_FILL_REQUEST__INIT;
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__VolumeSource volume = DECANT__V1ALPHA1__VOLUME_SOURCE__INIT;
    Decant__V1alpha1__Lend to = DECANT__V1ALPHA1__LEND__INIT;
    const struct dc_agent_events events = {
        .message = on_exported, .done = on_export_done, .arg = run};
    const char *from = dc_run_source_node(run);
    struct dc_volume_message copied = {0};
    struct dc_agent_pod pod;
    struct dc_err err = {0};
    char claim[DC_CLAIM_TEXT_SIZE];
    bool called = false;

    if (find_exporter(run, &pod, &err) == 0 &&
        dc_run_describe(run, run->copied, from, &copied, &err) == 0) {
        to.mode = mode_of(run->volume);
        volume.volume = &copied.volume;
        source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_VOLUME;
        source.volume = &volume;
        req.fill_id = run->entry->fill.hidden_uid;
        req.generation = run->generation;
        req.claim = (char *)(uintptr_t)dc_claim_text(run->entry->ns, run->entry->name, claim);
        req.source = &source;
        req.lend = &to;
        called = dc_agents_call(run->control->agents, &pod, "StartFill", &req.base, START_MS,
                                &events, &run->agent_call, &err) == 0;
    }
    dc_volume_message_done(&copied);
    if (!called)
        on_export_done(run, &err);
}

/* --- The reader's certificate --- */

static int make_reader(struct dc_action_run *run, const struct dc_rotation *ca,
                       struct dc_err *err)
{
    char name[sizeof READER_PREFIX + DC_UID_SIZE + 24];
    const struct dc_leaf_spec leaf = {
        .name = name,
        .life_s = DC_MIN(run->control->config->lifetimes.leaf_s, (uint64_t)READER_LIFE_S)};

    (void)snprintf(name, sizeof name, READER_PREFIX "%s-%" PRId64, run->entry->fill.hidden_uid,
                   run->generation);
    if (!ca->ca.now.crt || !ca->ca.now.key ||
        dc_ca_issue(&ca->ca.now, &leaf, dc_clock_wall_ms() / 1000, &run->reader, err) != 0)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "no certificate can be made for a copy from one node to another: "
                       "Secret " DC_CA_SECRET
                       " has no valid authority with its key in tls.crt and tls.key");
    run->bundle = dc_rotation_bundle(ca);
    return run->bundle ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "certificate of a copy");
}

static void on_authority(void *arg, const struct dc_kube_reply *reply)
{
    DC_AUTO(dc_rotation_done) struct dc_rotation ca = {0};
    struct dc_action_run *run = arg;
    struct dc_err err = {0};

    run->call[0] = NULL;
    if (reply->answer == DC_KUBE_DONE) {
        dc_secret_read_ca(&ca, reply->body);
        dc_secret_wipe(reply->body);
    } else if (reply->answer != DC_KUBE_NOT_FOUND) {
        err = reply->err;
    }
    if (err.kind == DC_OK && make_reader(run, &ca, &err) == 0) {
        export_volume(run);
        return;
    }
    dc_secrets_forget(&run->entry->secrets);
    dc_run_fail(run, &err);
}

void dc_run_remote_copy(struct dc_action_run *run)
{
    const struct dc_kube_request request = {
        .verb = DC_KUBE_GET,
        .ref = {DC_KUBE_SECRET, run->control->config->ns, DC_CA_SECRET, NULL},
    };

    dc_run_send(run, 0, &request, on_authority);
}

/* --- Its end --- */

static void release_fill(struct dc_action_run *run, const char *node)
{
    Decant__V1alpha1__ReleaseFillRequest req = DECANT__V1ALPHA1__RELEASE_FILL_REQUEST__INIT;
    struct dc_agent_pod pod;

    req.fill_id = run->entry->fill.hidden_uid;
    if (!dc_agent_pod_on(run->control->caches.pods, node, &pod))
        return;
    /* Best effort: an agent also forgets by itself. */
    dc_agents_notify(run->control->agents, &pod, "ReleaseFill", &req.base, RELEASE_MS);
}

static void on_ended(void *arg, const struct dc_err *err)
{
    struct dc_action_run *run = arg;
    struct dc_fill_findings *f = &run->entry->fill;

    run->agent_call = NULL;
    if (err->kind == DC_OK) {
        f->export_over = true;
        f->export_lost = 0;
        release_fill(run, dc_run_source_node(run));
    } else {
        f->export_lost++;
        f->export_ms = dc_clock_ms();
        (void)dc_text_set(&f->export_message, err->msg); /* else it is told without */
    }
    dc_run_end(run, true);
}

void dc_run_end_export(struct dc_action_run *run, const char *node)
{
    Decant__V1alpha1__CancelFillRequest req = DECANT__V1ALPHA1__CANCEL_FILL_REQUEST__INIT;
    const struct dc_agent_events events = {.done = on_ended, .arg = run};
    struct dc_err err = {0};

    dc_fill_begin(run->entry, dc_json_text_or_empty(run->hidden, "metadata.uid"),
                  run->generation);
    req.fill_id = run->entry->fill.hidden_uid;
    req.generation = run->generation;
    if (!dc_run_call(run, node, "CancelFill", &req.base, CANCEL_MS, &events, &err))
        on_ended(run, &err);
}
