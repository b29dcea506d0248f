// SPDX-License-Identifier: Apache-2.0
/*
 * exports/serve.c - see serve.h.
 *
 * StartFill both starts an export and asks for it: the same again answers with the present status, and goes on where a restart has ended it.
 */
#include "exports/serve.h"

#include <stdio.h>
#include <string.h>

#include "agents/volume_message.h"
#include "base/clock.h"
#include "base/num.h"
#include "decant/log.h"
#include "exports/destination.h"
#include "exports/retry.h"

#define START_MS 15000u
/* A volume may take long to be taken off. */
#define STOP_MS 300000u

/* After so long without an answer, a worker pod is replaced: its certificate may be of an authority that is gone. */
#define SILENT_S 60

static int64_t now_s(void)
{
    return dc_clock_wall_ms() / 1000;
}

/* --- What it says --- */

/* What another controller has begun may have been written since, if the agent has lost sight of it. */
static bool is_resumed_blindly(const struct dc_ex_entry *e)
{
    const json_t *export = dc_kube_cache_by_uid(e->control->context.exports, e->uid);
    const json_t *server = json_array_get(dc_json_at(export, "status.servers"), e->turn);

    return dc_ex_memory_of(e)->generation == 0 && dc_json_text_or_empty(server, "agent")[0];
}

/* The next volume has its turn, or all have had theirs. */
static bool is_last_turn(struct dc_ex_entry *e)
{
    e->turn = e->turn + 1 < e->volumes.n ? e->turn + 1 : 0;
    return e->turn == 0;
}

static struct dc_file_stat read_stat(const Decant__V1alpha1__FileStat *s)
{
    return (struct dc_file_stat){.uid = s->uid,
                                 .gid = s->gid,
                                 .mode = s->mode,
                                 .mtime_s = s->mtime,
                                 .mtime_ns = s->mtime_nanoseconds};
}

void dc_ex_note_content(struct dc_volume_content *to,
                        const Decant__V1alpha1__VolumeContent *from)
{
    const Decant__V1alpha1__DiskFile *file = from ? from->disk_file : NULL;

    *to = (struct dc_volume_content){.known = from != NULL};
    if (from)
        (void)snprintf(to->left_out, sizeof to->left_out, "%s", from->left_out);
    if (!file || !file->file || !file->directory)
        return;
    to->has_disk_file = true;
    to->file = read_stat(file->file);
    to->directory = read_stat(file->directory);
}

static void on_status(void *arg, const ProtobufCMessage *msg)
{
    const Decant__V1alpha1__FillStatus *status = (const Decant__V1alpha1__FillStatus *)msg;
    struct dc_ex_entry *e = arg;
    struct dc_ex_memory *m = dc_ex_memory_of(e);

    if (e->action == DC_EX_STOP)
        return;
    dc_ex_note_content(&m->content, status->content);
    if (status->error && status->error->refused_by[0])
        m->refused = true;
    if (e->pushes) {
        m->generation = e->generation;
        dc_ex_note_push(m, status);
        if (status->phase == DECANT__V1ALPHA1__FILL_PHASE__FAILED && status->error)
            dc_ex_note_failure(m, dc_ex_push_reason(status->error->reason),
                               status->error->message);
        return;
    }
    bool blind = is_resumed_blindly(e) && !status->export;
    m->generation = e->generation;
    m->served = DC_EX_STARTING;
    if (status->phase == DECANT__V1ALPHA1__FILL_PHASE__FAILED && status->error) {
        m->served = DC_EX_STOPPED;
        dc_ex_note_failure(m, status->error->reason, status->error->message);
    } else if (status->export) {
        m->served = DC_EX_READABLE;
        m->outdated = strcmp(status->export->token_digest, e->secret.digest) != 0;
        m->size = status->export->size;
        m->tree = status->export->tree;
        (void)snprintf(m->digest, sizeof m->digest, "%s", status->export->digest);
        dc_ex_forget_failure(m);
    } else {
        m->outdated = blind;
    }
}

/* Best effort: an agent also forgets by itself. */
static void release_export(const struct dc_ex_entry *e)
{
    Decant__V1alpha1__ReleaseFillRequest req = DECANT__V1ALPHA1__RELEASE_FILL_REQUEST__INIT;
    const json_t *export = dc_kube_cache_by_uid(e->control->context.exports, e->uid);
    const json_t *server = json_array_get(dc_json_at(export, "status.servers"), e->turn);
    char id[DC_EX_ID_SIZE];
    struct dc_agent_pod pod;

    if (!dc_agent_pod_on(e->control->context.caches.pods, dc_json_text_or_empty(server, "node"),
                         &pod))
        return;
    req.fill_id = (char *)(uintptr_t)dc_ex_volume_id(export, e->turn, id);
    dc_agents_notify(e->control->agents, &pod, "ReleaseFill", &req.base, START_MS);
}

static bool is_silent_for_long(struct dc_ex_memory *m)
{
    if (m->silent_s == 0)
        m->silent_s = now_s();
    return now_s() - m->silent_s >= SILENT_S;
}

static void on_done(void *arg, const struct dc_err *err)
{
    struct dc_ex_entry *e = arg;
    struct dc_queue *queue = &e->control->work.queue;
    struct dc_ex_memory *m = dc_ex_memory_of(e);

    e->agent_call = NULL;
    if (err->kind != DC_OK) {
        bool is_lost = e->by_worker && is_silent_for_long(m);

        if (e->action == DC_EX_SERVE && (is_lost || !dc_err_retryable(err->kind))) {
            m->generation = e->generation;
            m->served = DC_EX_STOPPED;
            m->silent_s = 0;
            dc_ex_note_failure(m, is_lost ? "WorkerUnreachable" : dc_err_reason(err->kind),
                               err->msg);
        }
        (void)is_last_turn(e);
        dc_ex_retry_later(e, err);
        return;
    }
    m->silent_s = 0;
    if (e->action == DC_EX_STOP) {
        m->generation = e->generation;
        m->served = DC_EX_STOPPED;
        m->outdated = false;
        m->digest[0] = '\0';
        release_export(e);
        dc_queue_progress(queue, &e->item);
        return;
    }
    if (!is_last_turn(e)) {
        dc_queue_progress(queue, &e->item);
        return;
    }
    dc_queue_done(queue, &e->item, (uint64_t)DC_MAX(e->wake_s - now_s(), 1) * 1000,
                  dc_clock_ms());
}

/* --- What it is asked --- */

static int start_export(struct dc_ex_entry *e, const struct dc_ex_observation *s,
                        const struct dc_agent_events *events, struct dc_err *err)
{
    Decant__V1alpha1__StartFillRequest req = DECANT__V1ALPHA1__START_FILL_REQUEST__INIT;
    Decant__V1alpha1__VolumeSource volume = DECANT__V1ALPHA1__VOLUME_SOURCE__INIT;
    Decant__V1alpha1__Source source = DECANT__V1ALPHA1__SOURCE__INIT;
    Decant__V1alpha1__Export export = DECANT__V1ALPHA1__EXPORT__INIT;
    Decant__V1alpha1__Lend lend = DECANT__V1ALPHA1__LEND__INIT;
    const struct dc_plain_registries plain = {.given = &e->control->plain_registries};
    struct dc_ex_push_message push;
    const char *driver = dc_json_text_or_empty(s->volume, "spec.csi.driver");
    const struct dc_volume_objects objects = {
        .volume = s->volume,
        .claim = s->claim,
        .temporary = s->observed.snapshot[0],
        .driver = dc_kube_cache_get(e->control->context.caches.drivers, NULL, driver),
        .pod = s->agent.pod};
    struct dc_volume_message message = {0};
    char claim[DC_CLAIM_TEXT_SIZE], version[24];
    const bool several = dc_ex_stores_workload(s->export);
    dc_autojson json_t *own = several ? dc_ex_index_destination(s->export, s->name) : NULL;

    if (several && !own)
        return dc_fail(err, DC_NO_MEMORY, 0, "VolumeExport %s", e->uid);
    if (dc_volume_message(&objects, &message, err) != 0)
        return -1;
    (void)snprintf(version, sizeof version, "%lld", (long long)e->generation);
    volume.volume = &message.volume;
    source.kind_case = DECANT__V1ALPHA1__SOURCE__KIND_VOLUME;
    source.volume = &volume;
    export.version = version;
    e->pushes = s->observed.pushes;
    if (e->pushes) {
        dc_ex_push_message(own ? own : dc_ex_destination(s->export), &e->login, &plain, &push);
        *(own ? &export.chain_push : &export.push) = &push.push;
    } else {
        export.token_digest = e->secret.digest;
    }
    lend.export = &export;
    req.fill_id = (char *)(uintptr_t)s->id;
    req.generation = e->generation;
    req.claim = (char *)(uintptr_t)dc_claim_text(e->ns, s->observed.claim, claim);
    req.source = &source;
    req.lend = &lend;
    int rc = dc_agents_call(e->control->agents, &s->agent, "StartFill", &req.base, START_MS,
                            events, &e->agent_call, err);
    dc_volume_message_done(&message);
    return rc;
}

static int stop_export(struct dc_ex_entry *e, const struct dc_ex_observation *s,
                       const struct dc_agent_events *events, struct dc_err *err)
{
    Decant__V1alpha1__CancelFillRequest req = DECANT__V1ALPHA1__CANCEL_FILL_REQUEST__INIT;

    req.fill_id = (char *)(uintptr_t)s->id;
    req.generation = e->generation;
    return dc_agents_call(e->control->agents, &s->agent, "CancelFill", &req.base, STOP_MS,
                          events, &e->agent_call, err);
}

void dc_ex_call_agent(struct dc_ex_entry *e, const struct dc_ex_observation *s,
                      const struct dc_ex_plan *plan)
{
    const struct dc_agent_events events = {.message = on_status, .done = on_done, .arg = e};
    struct dc_err err = {0};

    e->generation = plan->generation;
    e->by_worker = s->observed.worker.wanted;
    int rc = plan->action == DC_EX_STOP ? stop_export(e, s, &events, &err)
                                        : start_export(e, s, &events, &err);
    if (rc != 0)
        dc_ex_retry_later(e, &err);
}

void dc_ex_drop(struct dc_ex_control *c, const char *node, const char *id, int64_t generation)
{
    Decant__V1alpha1__CancelFillRequest req = DECANT__V1ALPHA1__CANCEL_FILL_REQUEST__INIT;
    struct dc_agent_pod pod;

    if (!dc_agent_pod_on(c->context.caches.pods, node, &pod))
        return; /* orphan_exports.c asks the agent when it is back */
    req.fill_id = (char *)(uintptr_t)id;
    req.generation = generation;
    dc_agents_notify(c->agents, &pod, "CancelFill", &req.base, STOP_MS);
}
