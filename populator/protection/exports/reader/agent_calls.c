// SPDX-License-Identifier: Apache-2.0
/*
 * exports/reader/agent_calls.c - calls to the node agent or worker pod that start, poll and
 * stop a volume's export.
 *
 * StartExport is idempotent: repeating it returns the current status, and resumes an export
 * that a restart interrupted.
 */
#include <stdio.h>

#include "base/problem.h"
#include "exports/bucket_layout.h"
#include "exports/reader/volume.h"
#include "exports/transfer/bucket_calls.h"
#include "rpc/fill_error.h"
#include "shared/agent_client/job_calls.h"
#include "shared/agent_client/volume_message.h"
#include "shared/volumes/new_pv_binding.h"
#include "shared/volumes/read_lock.h"

#define START_MS 15000u

/*
 * After this long without a response, the error is reported. A worker pod is also replaced,
 * because its certificate may be from a CA that has been retired.
 */
#define SILENT_S 60
/* After this many failures in a row, the next attempt runs on another node. */
#define TRIES_PER_NODE 3u

static struct dc_agents *get_agents(const struct dc_view *v)
{
    return ((const struct dc_ex_context *)v->context)->agents;
}

/* --- Starting --- */

/* A download that is being served is watched only for reads that await a confirmation. */
static void watch_job(const struct dc_view *v, const struct dc_ex_volume *volume,
                      const Decant__V1alpha1__StartExportRequest *request)
{
    struct dc_ex_context *c = v->context;
    struct dc_ex_job_watch *w = &volume->memory->watch;
    const struct dc_agent_endpoint to = dc_agents_get_endpoint(c->agents, &volume->agent);

    (void)snprintf(w->id, sizeof w->id, "%s", request->export_id);
    w->generation = request->generation;
    w->is_download =
        request->action_case == DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_SERVE;
    w->is_poll_due = false;
    w->expects_reads = w->is_download && !volume->is_protected;
    if (!w->is_download || w->expects_reads || volume->observed.served != DC_EX_READABLE)
        dc_job_stream_join(&c->job_streams, &w->subscription, &to);
}

void dc_ex_start(const struct dc_ex_export *x, struct dc_ex_volume *volume,
                 Decant__V1alpha1__StartExportRequest *request, struct dc_outcome *out)
{
    const struct dc_volume_objects objects = {
        .volume = volume->volume,
        .claim = volume->claim,
        .attachment = dc_read_lock_find_attachment(x->view, dc_uid(volume->volume)),
        .temporary = volume->snapshot[0] && !dc_is_read_only(volume->volume),
        .driver = dc_view_get(x->view, DC_KUBE_CSIDRIVER, NULL,
                              dc_json_str(volume->volume, "spec.csi.driver")),
        .pod = volume->agent.pod};
    struct dc_volume_message message = {0};
    struct dc_reader_source reader;
    char claim[DC_CLAIM_TEXT_SIZE];

    if (volume->route == DC_EX_BY_READER) {
        if (!dc_ex_prepare_connection(x->view, volume, out))
            return;
        dc_describe_reader_source(&volume->reader, volume->volume,
                                  volume->memory->reader.certificate, &reader);
        request->remote = &reader.remote;
    } else {
        dc_volume_message(&objects, &message);
        request->volume = &message.volume;
    }
    request->export_id = volume->id;
    request->generation = volume->plan.generation;
    request->claim = dc_ex_cast_away_const(
        dc_claim_text(dc_namespace(x->object), volume->observed.claim, claim));
    if (!volume->observed.node[0]) /* The new attempt may use a different agent. */
        volume->memory->silent_s = 0;
    out->step = DC_EX_STEP_START;
    (void)snprintf(volume->memory->node, sizeof volume->memory->node, "%s", volume->plan.node);
    watch_job(x->view, volume, request);
    dc_call_agent(out, get_agents(x->view), &volume->agent, "StartExport", &request->base,
                  START_MS);
    dc_volume_message_done(&message);
}

/* Returns true once calls have been failing for a while. */
static bool record_silence(const struct dc_view *v, struct dc_ex_memory *m,
                           const struct dc_err *err)
{
    if (m->silent_s == 0)
        m->silent_s = dc_ex_now(v);
    const bool is_long = dc_ex_now(v) - m->silent_s >= SILENT_S;

    (void)snprintf(m->silence, sizeof m->silence, "%.255s", is_long ? err->msg : "");
    return is_long;
}

static void record_unreachable_agent(const struct dc_view *v, struct dc_ex_memories *memories,
                                     const struct dc_err *err, struct dc_outcome *out)
{
    struct dc_ex_memory *m = &memories->all[memories->turn];
    const bool is_lost = record_silence(v, m, err) && memories->by_worker;

    out->failure = *err;
    if (is_lost || !dc_err_retryable(err->kind)) {
        m->generation = memories->generation;
        m->served = DC_EX_STOPPED;
        m->silent_s = 0;
        dc_ex_record_failure(
            &m->failure, v, is_lost ? "WorkerUnreachable" : dc_err_reason(err->kind), err->msg);
    }
}

static void record_unfit_agent(const struct dc_view *v, struct dc_ex_memory *m)
{
    (void)snprintf(m->unfit_agent_uid, sizeof m->unfit_agent_uid, "%s",
                   dc_agent_answer(v)->pod_uid);
}

/*
 * The agent cannot take the request, but may still run this job for a controller of its own
 * version. So the plan must cancel the job, or replace the worker pod, before it releases the
 * volume.
 */
static void record_outdated_agent(const struct dc_view *v, struct dc_ex_memories *memories,
                                  const struct dc_err *err)
{
    struct dc_ex_memory *m = &memories->all[memories->turn];

    m->generation = memories->generation;
    m->served = memories->by_worker ? DC_EX_STOPPED : DC_EX_UNKNOWN;
    m->outdated = !memories->by_worker;
    m->silent_s = 0;
    if (err->kind == DC_UNSUPPORTED) {
        dc_ex_record_failure(&m->failure, v, "AgentOutdated", DC_EX_AGENT_OUTDATED);
        return;
    }
    record_unfit_agent(v, m);
    dc_ex_record_failure(&m->failure, v, "DirectModeFailed", err->msg);
}

static void record_failed_job(const struct dc_view *v, const Decant__V1alpha1__FillError *error,
                              bool serves, struct dc_ex_memory *m)
{
    const char *reason = serves ? error->reason : dc_ex_push_reason(error->reason);
    struct dc_err err = {0};

    dc_fill_error_read(error, &err);
    m->served = DC_EX_STOPPED;
    if (dc_ex_handle_reader_failure(v, &err, m))
        return;
    m->refused = m->refused || error->refused_by[0];
    if (dc_err_problem(&err) == DC_PROBLEM_NEEDS_WORKER) {
        record_unfit_agent(v, m);
        reason = "DirectModeFailed";
    }
    dc_ex_record_failure(&m->failure, v, reason, error->message);
    if (m->failure.count % TRIES_PER_NODE == 0 && !m->has_stored)
        memcpy(m->failed_node, m->node, sizeof m->failed_node);
}

/* `status` is NULL if the call has failed, after which the job may have begun again. */
static void record_end_of_reading(const struct dc_view *v,
                                  const Decant__V1alpha1__ExportStatus *status,
                                  int64_t generation, struct dc_ex_memory *m)
{
    if (!status || m->generation != generation ||
        status->phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_ATTACHING ||
        status->phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_FAILED) {
        m->confirmation = DC_EX_UNCONFIRMED;
        m->read_ms = 0;
    }
    if (!status)
        return;
    if (status->awaits_confirmation) {
        if (m->confirmation != DC_EX_AWAITS_CONFIRMATION) {
            m->read_ms = v->now_ms;
            m->unconfirmed_read = status->unconfirmed_read;
        }
        m->confirmation = DC_EX_AWAITS_CONFIRMATION;
    } else if (m->confirmation == DC_EX_AWAITS_CONFIRMATION) {
        m->confirmation = DC_EX_CONFIRMED;
    } else if (m->read_ms == 0 &&
               status->phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_SUCCEEDED) {
        m->read_ms = v->now_ms; /* Agents up to 0.6.0 do not wait. */
    }
}

static bool needs_watch(const struct dc_ex_job_watch *w,
                        const Decant__V1alpha1__ExportStatus *status)
{
    if (status->phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_SERVING)
        return w->expects_reads;
    return status->phase != DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_SUCCEEDED &&
           status->phase != DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_FAILED;
}

bool dc_ex_handle_start_response(const struct dc_view *v, struct dc_ex_memories *memories,
                                 bool serves, Decant__V1alpha1__ExportStatus *ret,
                                 struct dc_outcome *out)
{
    struct dc_ex_memory *m = &memories->all[memories->turn];
    const struct dc_agent_answer *answer = dc_agent_answer(v);
    const ProtobufCMessage *reply = answer ? answer->reply : NULL;

    if (!reply || !needs_watch(&m->watch, (const void *)reply))
        dc_job_stream_leave(&m->watch.subscription);
    if (!reply) {
        record_end_of_reading(v, NULL, memories->generation, m);
        if (answer && (answer->err.kind == DC_UNSUPPORTED ||
                       dc_err_problem(&answer->err) == DC_PROBLEM_NEEDS_WORKER))
            record_outdated_agent(v, memories, &answer->err);
        else if (answer)
            record_unreachable_agent(v, memories, &answer->err, out);
        else if (v->last_error) /* The call could not be sent. */
            record_unreachable_agent(v, memories, v->last_error, out);
        return false;
    }
    *ret = *(const Decant__V1alpha1__ExportStatus *)reply;
    if (ret->phase != DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_ATTACHING || ret->waits_for[0] ||
        m->served != DC_EX_STARTING || m->generation != memories->generation ||
        ret->listed_files != m->listed_files)
        m->attaching_s = dc_ex_now(v);
    m->listed_files = ret->listed_files;
    m->is_listing = ret->listed_files > 0 && ret->size == 0 && !ret->error;
    record_end_of_reading(v, ret, memories->generation, m);
    m->generation = memories->generation;
    m->served = DC_EX_STARTING;
    m->asked_s = dc_ex_now(v);
    m->silent_s = 0;
    m->has_stored |= ret->stored_bytes > 0;
    if (ret->phase == DECANT__V1ALPHA1__EXPORT_PHASE__EXPORT_FAILED && ret->error) {
        record_failed_job(v, ret->error, serves, m);
    } else if (m->route == DC_EX_BY_READER && ret->size > 0) {
        m->reader.failed_connections = 0;
        m->reader.problem[0] = '\0';
    }
    return true;
}

static struct dc_file_stat read_stat(const Decant__V1alpha1__FileStat *s)
{
    return (struct dc_file_stat){.uid = s->uid,
                                 .gid = s->gid,
                                 .mode = s->mode,
                                 .mtime_s = s->mtime,
                                 .mtime_ns = s->mtime_nanoseconds};
}

void dc_ex_record_content(struct dc_ex_memory *m, const Decant__V1alpha1__ExportStatus *status)
{
    const Decant__V1alpha1__VolumeContent *from = status->content;
    const Decant__V1alpha1__DiskFile *file = from ? from->disk_file : NULL;
    struct dc_volume_content *to = &m->content;

    m->size = status->size;
    m->tree = status->tree;
    (void)snprintf(m->digest, sizeof m->digest, "%s", status->digest);
    *to = (struct dc_volume_content){.known = from != NULL};
    if (from)
        (void)snprintf(to->left_out, sizeof to->left_out, "%s", from->left_out);
    if (!file || !file->file || !file->directory)
        return;
    to->has_disk_file = true;
    to->file = read_stat(file->file);
    to->directory = read_stat(file->directory);
}

/* --- Stopping --- */

void dc_ex_stop(struct dc_view *v, const struct dc_agent_pod *agent, const char *id,
                int64_t generation, bool is_deleted, struct dc_outcome *out)
{
    out->step = DC_EX_STEP_STOP;
    dc_call_cancel_job((struct dc_job_call){get_agents(v), agent, out}, id, generation,
                       is_deleted);
}

bool dc_ex_handle_stop_response(struct dc_view *v, const json_t *export,
                                struct dc_ex_memories *memories, struct dc_outcome *out)
{
    const struct dc_agent_answer *answer = dc_agent_answer(v);
    const json_t *server = dc_ex_get_server_status(export, memories->turn);
    struct dc_ex_memory *m = &memories->all[memories->turn];
    struct dc_agent_pod agent;
    char id[DC_EX_ID_SIZE];

    dc_job_stream_leave(&m->watch.subscription);
    if (answer)
        out->failure = answer->err;
    if (answer && !answer->reply && !memories->by_worker)
        (void)record_silence(v, m, &answer->err);
    if (!answer || !answer->reply)
        return false;
    m->generation = memories->generation;
    m->served = DC_EX_STOPPED;
    m->outdated = false;
    m->silent_s = 0;
    m->digest[0] = '\0';
    if (memories->by_worker ||
        !dc_find_agent_on_node(v, dc_json_str(server, "bundle"),
                               dc_json_text_or_empty(server, "node"), &agent))
        return false;
    out->step = DC_EX_STEP_NONE; /* Ignore the response. */
    dc_call_release_job((struct dc_job_call){get_agents(v), &agent, out},
                        dc_ex_volume_id(export, memories->turn, id));
    return true;
}
