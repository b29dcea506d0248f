// SPDX-License-Identifier: Apache-2.0
/* node/service/fills.c - StartFill, StartExport, CancelFill, ListFills, ReleaseFill. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/program/built_features.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "location/source_kinds.h"
#include "node/features.h"
#include "node/jobs/table.h"
#include "node/service/service.h"
#include "node/volume.h"
#include "rpc/fill_error.h"
#include "rpc/msg.h"

#define FILL_ID_HINT "expected 1 to %d letters, digits, '-', '_' or '.', not starting with '.'"

/* How long StartFill waits for an older job to end. Shorter than the client's timeout. */
#define START_WAIT_MS 10000u
/* Placeholder driver name for an upload job that has no volume yet. */
#define LATER_DRIVER "later"
/* How often a waiting handler checks whether its call was cancelled. */
#define POLL_MS 200u

/* Writes the job's status to `reply`, which is an empty FillStatus or ExportStatus. */
static int reply_status(struct dc_agent *agent, const struct dc_job *job,
                        ProtobufCMessage *reply, struct dc_err *err)
{
    const bool export = reply->descriptor == &decant__v1alpha1__export_status__descriptor;

    if (export && job->kind != DC_JOB_EXPORT)
        return dc_fail(err, DC_EXISTS, 0,
                       "%s is the id of a fill on this node; use another one",
                       job->record.fill_id);
    void *status =
        export ? (void *)dc_export_status_new(agent, job) : dc_fill_status_new(agent, job);
    if (!status)
        return dc_fail(err, DC_NO_MEMORY, 0, "status");
    memcpy(reply, status, reply->descriptor->sizeof_message);
    free(status); /* The reply has taken ownership of the members. */
    return 0;
}

/*
 * Waits for a job to end. Returns false at the deadline, if the call is cancelled, or if the
 * agent stops. Also returns false, immediately, if too many calls are already waiting.
 */
static bool wait_ended(struct dc_agent *agent, struct dc_rpc_call *call, struct dc_job *job,
                       uint64_t until_ns, struct dc_job_status *ret)
{
    bool waits = false;

    for (;;) {
        dc_job_get_status(agent->table, job, ret);
        if (dc_phase_ended(ret->phase) || dc_rpc_cancelled(call) || dc_clock_ns() >= until_ns ||
            dc_table_stopping(agent->table))
            break;
        if (!waits && !dc_job_add_waiter(agent->table, job))
            break;
        waits = true;
        dc_job_wait(agent->table, job, ret->version, POLL_MS);
    }
    if (waits)
        dc_job_remove_waiter(agent->table, job);
    return dc_phase_ended(ret->phase);
}

/* Waits for a conflicting job to end, or fails with DC_BUSY. Drops the reference to `other`. */
static int wait_for_conflicting_job(struct dc_agent *agent, struct dc_rpc_call *call,
                                    struct dc_job *other, uint64_t until_ns, struct dc_err *err)
{
    struct dc_job_status v;
    bool gone = wait_ended(agent, call, other, until_ns, &v);
    int rc = 0;

    if (!gone)
        rc = dc_fail(err, DC_BUSY, 0,
                     "generation %lld of fill %s is still detaching volume %s; try again%s%s",
                     (long long)other->record.generation, other->record.fill_id,
                     other->record.volume_id, v.err.msg[0] ? ": " : "", v.err.msg);
    dc_job_unref(agent->table, other);
    return rc;
}

/* Records the job durably, then starts it. Takes ownership of `req`. */
static int accept_job(struct dc_agent *agent, struct dc_job *fresh, struct dc_request *req,
                      ProtobufCMessage *reply, struct dc_err *err)
{
    if (dc_record_started(agent, fresh, err) != 0) {
        dc_request_free(req);
        dc_job_end(agent->table, dc_job_ref(agent->table, fresh), err);
        return -1;
    }
    dc_job_start(agent, fresh, req);
    return reply_status(agent, fresh, reply, err);
}

static int set_credentials(struct dc_job *job, const struct dc_request *req, struct dc_err *err)
{
    for (size_t i = 0; i < DC_CREDENTIALS_MAX; i++)
        if (job->credentials[i] && req->credentials[i].header &&
            dc_temporary_credentials_set(job->credentials[i], &req->credentials[i], err) != 0)
            return -1;
    return 0;
}

/* Applies the fields that may change while StartExport is repeated. */
static void update_export(struct dc_agent *agent, struct dc_job *job,
                          const Decant__V1alpha1__StartExportRequest *export)
{
    if (export->action_case == DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_SERVE) {
        dc_job_renew_lease(agent->table, job, export->serve->lease_ms);
        dc_job_confirm(agent->table, job, export->serve->confirmed_read);
    } else if (export->action_case == DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_PUSH &&
               export->push->is_confirmed) {
        dc_job_confirm(agent->table, job, UINT64_MAX);
    }
}

/* Takes ownership of `req`, even on failure. */
static int admit_job(struct dc_agent *agent, struct dc_rpc_call *call, struct dc_job *fresh,
                     struct dc_request *req, ProtobufCMessage *reply, struct dc_err *err)
{
    uint64_t until = dc_clock_ns() + START_WAIT_MS * DC_NS_PER_MS;
    struct dc_job *other;
    enum dc_admit answer;
    int rc = 0;

    while ((answer = dc_table_admit(agent->table, fresh, &other, err)) == DC_ADMIT_WAIT) {
        if (dc_table_is_cancelled_in_queue(agent->table, other))
            dc_upload_keep_for_next_job(agent, other);
        dc_jobs_schedule(agent); /* Ends the other job if it is still queued. */
        if (wait_for_conflicting_job(agent, call, other, until, err) != 0) {
            dc_request_free(req);
            return -1;
        }
    }
    if (answer == DC_ADMIT_NEW)
        return accept_job(agent, fresh, req, reply, err);
    if (answer == DC_ADMIT_KNOWN)
        rc = set_credentials(other, req, err);
    if (answer == DC_ADMIT_KNOWN && req->export)
        update_export(agent, other, req->export);
    dc_request_free(req);
    if (answer == DC_ADMIT_FAIL)
        return -1;
    if (rc == 0)
        rc = reply_status(agent, other, reply, err);
    dc_job_unref(agent->table, other);
    return rc;
}

static int check_mode(const char *which, bool asked, bool is, struct dc_err *err)
{
    if (asked == is)
        return 0;
    return dc_fail(err, DC_BAD_INPUT, 0, "%s.mode %s: that volume of this worker is a %s",
                   which, asked ? "BLOCK" : "FILESYSTEM", is ? "block device" : "directory");
}

/* Records a worker pod's clone source, which is already attached and needs no detaching. */
static int record_local_source(const struct dc_agent *agent, const struct dc_request *req,
                               struct dc_journal_source *ret, struct dc_err *err)
{
    if (!agent->local_source != !req->source_volume.driver)
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       agent->local_source
                           ? "this worker copies a volume, and accepts no other source"
                           : "source.volume: this worker was given no volume to copy");
    if (!agent->local_source)
        return 0;
    (void)snprintf(ret->volume_id, sizeof ret->volume_id, "%s", agent->local_source);
    (void)snprintf(ret->paths.target, sizeof ret->paths.target, "%s", agent->local_source);
    return check_mode("source.volume.volume", req->source_volume.block,
                      agent->local_source_block, err);
}

static void record_no_target(struct dc_journal_record *ret)
{
    (void)snprintf(ret->driver, sizeof ret->driver, "%s", DC_NO_TARGET_DRIVER);
    (void)snprintf(ret->volume_id, sizeof ret->volume_id, "%s", ret->fill_id);
}

/* Builds the journal record for a worker pod that serves its already attached volume. */
static int build_serving_record(const struct dc_agent *agent, const struct dc_request *req,
                                struct dc_journal_record *ret, struct dc_err *err)
{
    record_no_target(ret);
    (void)snprintf(ret->source_volume.volume_id, sizeof ret->source_volume.volume_id, "%s",
                   agent->local_volume);
    (void)snprintf(ret->source_volume.paths.target, sizeof ret->source_volume.paths.target,
                   "%s", agent->local_volume);
    return check_mode("source.volume.volume", req->source_volume.block, agent->local_block,
                      err);
}

/* Finds the path of this fill's volume in a worker pod. */
static int find_local_volume(const struct dc_agent *agent, struct dc_journal_record *ret,
                             bool *ret_block, struct dc_err *err)
{
    char *path = ret->volume_id;
    int n =
        agent->local_many
            ? snprintf(path, sizeof ret->volume_id, "%s/%s", agent->local_volume, ret->fill_id)
            : snprintf(path, sizeof ret->volume_id, "%s", agent->local_volume);

    if (n < 0 || (size_t)n >= sizeof ret->volume_id)
        return dc_fail(err, DC_BAD_INPUT, 0, "volume %s: expected a path of at most %zu bytes",
                       path, sizeof ret->volume_id - 1);
    (void)snprintf(ret->paths.target, sizeof ret->paths.target, "%s", path);
    *ret_block = agent->local_block;
    if (!agent->local_many)
        return 0;
    if (access(path, F_OK) != 0)
        return dc_fail(err, DC_EXISTS, 0, "this worker has no volume for fill %s",
                       ret->fill_id);
    return dc_volume_inspect(path, ret_block, err);
}

static int build_local_record(const struct dc_agent *agent, const struct dc_request *req,
                              struct dc_journal_record *ret, struct dc_err *err)
{
    bool block;

    /* The controller may have used a stale IP address that belonged to another worker pod. */
    if (agent->local_fill && strcmp(agent->local_fill, ret->fill_id) != 0)
        return dc_fail(err, DC_EXISTS, 0, "this worker only runs fill %s, not %s",
                       agent->local_fill, ret->fill_id);
    if (!agent->local_volume != (req->export && req->export->remote))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       agent->local_volume
                           ? "this worker has a volume, and does not export from a reader pod"
                           : "this worker has no volume, and only exports from a reader pod");
    if (!agent->local_volume) {
        record_no_target(ret);
        return 0;
    }
    if (agent->local_serves == (req->kind == DC_JOB_FILL))
        return dc_fail(err, DC_UNSUPPORTED, 0,
                       agent->local_serves
                           ? "this worker serves its volume, and does not populate it"
                           : "this worker populates its volume, and does not serve it");
    if (agent->local_serves)
        return build_serving_record(agent, req, ret, err);
    (void)snprintf(ret->driver, sizeof ret->driver, "local");
    if (find_local_volume(agent, ret, &block, err) != 0 ||
        check_mode("volume", req->volume.block, block, err) != 0)
        return -1;
    return record_local_source(agent, req, &ret->source_volume, err);
}

static int build_journal_record(const struct dc_agent *agent, const struct dc_request *req,
                                struct dc_journal_record *ret, struct dc_err *err)
{
    *ret = (struct dc_journal_record){.generation = req->generation};
    (void)snprintf(ret->fill_id, sizeof ret->fill_id, "%s", req->id);
    (void)snprintf(ret->claim, sizeof ret->claim, "%s", req->claim);
    if (dc_agent_is_worker(agent))
        return build_local_record(agent, req, ret, err);
    /*
     * Jobs without a target volume get a unique placeholder, so that they conflict with no
     * writer.
     */
    const struct dc_csi_volume none = {.driver = req->kind == DC_JOB_FILL ? LATER_DRIVER
                                                                          : DC_NO_TARGET_DRIVER,
                                       .volume_id = req->id,
                                       .pv_name = req->id};
    const struct dc_csi_volume *volume = req->volume.driver ? &req->volume : &none;
    (void)snprintf(ret->driver, sizeof ret->driver, "%s", volume->driver);
    (void)snprintf(ret->volume_id, sizeof ret->volume_id, "%s", volume->volume_id);
    if (req->source_volume.driver) {
        struct dc_journal_source *o = &ret->source_volume;

        (void)snprintf(o->driver, sizeof o->driver, "%s", req->source_volume.driver);
        (void)snprintf(o->volume_id, sizeof o->volume_id, "%s", req->source_volume.volume_id);
        if (dc_csi_paths(agent->kubelet_dir, &req->source_volume, req->id, &o->paths, err) != 0)
            return -1;
    }
    return dc_csi_paths(agent->kubelet_dir, volume, req->id, &ret->paths, err);
}

static int keep_credentials(struct dc_job *job, struct dc_request *req, struct dc_err *err)
{
    for (size_t i = 0; i < DC_CREDENTIALS_MAX; i++) {
        if (!req->credentials[i].header)
            continue;
        job->credentials[i] = dc_temporary_credentials_new();
        if (!job->credentials[i])
            return dc_fail(err, DC_NO_MEMORY, 0, "login");
    }
    req->source.login = req->destination.login = job->credentials[0];
    return set_credentials(job, req, err);
}

/* Takes ownership of `req`, even on failure. */
static int start_job(struct dc_agent *agent, struct dc_rpc_call *call, struct dc_request *req,
                     ProtobufCMessage *reply, struct dc_err *err)
{
    struct dc_journal_record record;
    struct dc_job *fresh =
        build_journal_record(agent, req, &record, err) == 0 ? dc_job_new(&record) : NULL;

    if (!fresh || keep_credentials(fresh, req, err) != 0) {
        dc_job_unref(agent->table, fresh);
        dc_request_free(req);
        return err->kind != DC_OK ? -1 : dc_fail(err, DC_NO_MEMORY, 0, "fill");
    }
    dc_job_set_tenant(fresh, req->msg ? req->msg->tenant : "");
    fresh->kind = req->kind;
    if (req->export)
        update_export(agent, fresh, req->export);
    if (req->export &&
        req->export->action_case != DECANT__V1ALPHA1__START_EXPORT_REQUEST__ACTION_SERVE)
        fresh->lane = DC_LANE_PUSHES;
    fresh->upload =
        req->kind == DC_JOB_FILL && dc_source_has_trait(&req->source, DC_TRAIT_UPLOAD);
    fresh->attach_later = req->kind == DC_JOB_FILL && req->msg && req->msg->attach_later;
    int rc = admit_job(agent, call, fresh, req, reply, err);
    dc_job_unref(agent->table, fresh);
    return rc;
}

static int on_start_export(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                           ProtobufCMessage *reply, struct dc_err *err)
{
    const Decant__V1alpha1__StartExportRequest *export =
        (const Decant__V1alpha1__StartExportRequest *)msg;
    struct dc_agent *agent = service;
    struct dc_request *req;

    if (dc_require_feature(DC_FEATURE_PROTECTION, "exporting a volume", err) != 0 ||
        dc_request_new_export(export, dc_agent_is_worker(agent), &agent->policy, &req, err) !=
            0 ||
        start_job(agent, call, req, reply, err) != 0)
        return dc_fail_known_method(err);
    return 0;
}

static int on_start_fill(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                         ProtobufCMessage *reply, struct dc_err *err)
{
    const Decant__V1alpha1__StartFillRequest *fill =
        (const Decant__V1alpha1__StartFillRequest *)msg;
    struct dc_agent *agent = service;
    struct dc_request *req;

    if (dc_request_new(fill, dc_agent_is_worker(agent), &agent->policy, &req, err) != 0)
        return -1;
    return start_job(agent, call, req, reply, err);
}

/* Reports an unknown fill as cancelled. Its generation is already fenced and cannot start. */
static int reply_unknown(const Decant__V1alpha1__CancelFillRequest *req,
                         ProtobufCMessage *reply, struct dc_err *err)
{
    Decant__V1alpha1__FillStatus *status = (Decant__V1alpha1__FillStatus *)reply;
    struct dc_err why = {0};

    dc_fail(&why, DC_CANCELLED, 0, "no such fill on this node");
    status->fill_id = strdup(req->fill_id);
    status->generation = req->generation;
    status->phase = DECANT__V1ALPHA1__FILL_PHASE__FAILED;
    status->error = dc_fill_error_new(&why);
    if (!status->fill_id || !status->error)
        return dc_fail(err, DC_NO_MEMORY, 0, "status");
    return 0;
}

/*
 * Marks that the job will not be retried. Call before cancelling, which the job may notice
 * immediately.
 */
static void abandon_job(struct dc_table *t, const char *fill_id, int64_t generation)
{
    struct dc_job *job = dc_table_find(t, fill_id);

    if (!job)
        return;
    dc_monitor_lock(&t->monitor);
    job->abandoned |= generation >= job->record.generation;
    dc_monitor_unlock(&t->monitor);
    dc_job_unref(t, job);
}

static int on_cancel(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                     ProtobufCMessage *reply, struct dc_err *err)
{
    const Decant__V1alpha1__CancelFillRequest *req =
        (const Decant__V1alpha1__CancelFillRequest *)msg;
    struct dc_agent *agent = service;
    struct dc_job *job;
    struct dc_job_status v;

    if (!dc_fill_id_valid(req->fill_id))
        return dc_fail(err, DC_BAD_INPUT, 0, "CancelFill: fill_id is not valid: " FILL_ID_HINT,
                       DC_FILL_ID_MAX);
    if (req->abandons)
        abandon_job(agent->table, req->fill_id, req->generation);
    if (dc_table_cancel(agent->table, req->fill_id, req->generation, &job, err) != 0)
        return -1;
    dc_jobs_schedule(agent);
    if (dc_record_cancelled(agent, req->fill_id, req->generation, err) != 0) {
        dc_job_unref(agent->table, job);
        return -1;
    }
    if (!job) {
        dc_upload_drop(agent, req->fill_id);
        dc_progress_forget(agent->state_dir, req->fill_id);
        return reply_unknown(req, reply, err);
    }
    bool ended = wait_ended(agent, call, job, UINT64_MAX, &v);
    if (ended) {
        dc_upload_drop(agent, req->fill_id);
        dc_progress_forget(agent->state_dir, req->fill_id);
    }
    int rc =
        ended ? reply_status(agent, job, reply, err)
              : dc_fail(err, DC_UNAVAILABLE, 0,
                        "fill %s has not detached volume %s yet; try again%s%s", req->fill_id,
                        job->record.volume_id, v.err.msg[0] ? ": " : "", v.err.msg);
    dc_job_unref(agent->table, job);
    return rc;
}

static int on_release(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                      ProtobufCMessage *reply, struct dc_err *err)
{
    const Decant__V1alpha1__ReleaseFillRequest *req =
        (const Decant__V1alpha1__ReleaseFillRequest *)msg;
    struct dc_agent *agent = service;

    (void)call, (void)reply;
    if (!dc_fill_id_valid(req->fill_id))
        return dc_fail(err, DC_BAD_INPUT, 0, "ReleaseFill: fill_id is not valid: " FILL_ID_HINT,
                       DC_FILL_ID_MAX);
    int64_t seen = dc_table_last_generation(agent->table, req->fill_id);
    if (dc_table_release(agent->table, req->fill_id, err) != 0)
        return -1;
    dc_upload_drop(agent, req->fill_id);
    if (seen > 0 && dc_record_released(agent, req->fill_id, seen, err) != 0)
        return -1;
    dc_progress_forget(agent->state_dir, req->fill_id);
    return 0;
}

/*
 * Drops upload states and error messages if the response is too large. Clients can still get
 * them for a single fill.
 */
static void trim_list(Decant__V1alpha1__ListFillsResponse *r)
{
    if (protobuf_c_message_get_packed_size(&r->base) <= DC_RPC_MAX_MESSAGE)
        return;
    for (size_t i = 0; i < r->n_fills; i++) {
        Decant__V1alpha1__FillStatus *fill = r->fills[i];

        if (fill->upload)
            decant__v1alpha1__upload_state__free_unpacked(fill->upload, NULL);
        fill->upload = NULL;
        /* Empty strings are shared and read-only. */
        if (fill->error && fill->error->message[0])
            fill->error->message[0] = '\0';
    }
}

static int list_jobs(struct dc_agent *agent, struct dc_job *const *jobs, size_t n,
                     Decant__V1alpha1__ListFillsResponse *r, struct dc_err *err)
{
    r->fills = calloc(n + 1, sizeof *r->fills);
    for (size_t i = 0; r->fills && i < n; i++) {
        r->fills[i] = dc_fill_status_new(agent, jobs[i]);
        if (!r->fills[i])
            return dc_fail(err, DC_NO_MEMORY, 0, "list");
        r->n_fills++; /* Counted entries are freed with the reply. */
    }
    if (!r->fills)
        return dc_fail(err, DC_NO_MEMORY, 0, "list");
    trim_list(r);
    return 0;
}

static int on_list(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                   ProtobufCMessage *reply, struct dc_err *err)
{
    struct dc_agent *agent = service;
    dc_autofree struct dc_job **jobs = calloc(DC_TABLE_MAX, sizeof *jobs);
    Decant__V1alpha1__ListFillsResponse *r = (Decant__V1alpha1__ListFillsResponse *)reply;
    char parts[DC_SANDBOX_PARTS_TEXT];

    (void)call, (void)msg;
    if (!jobs)
        return dc_fail(err, DC_NO_MEMORY, 0, "list");
    (void)dc_sandbox_format_features(dc_sandbox_find_refusal(&agent->sandboxing), parts);
    if (dc_msg_text(&r->missing_sandbox, parts, err) != 0)
        return -1;
    size_t n = dc_table_list(agent->table, jobs, DC_TABLE_MAX);
    int rc = list_jobs(agent, jobs, n, r, err);
    for (size_t i = 0; i < n; i++)
        dc_job_unref(agent->table, jobs[i]);
    return rc;
}

static int on_bucket_call(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                          ProtobufCMessage *reply, struct dc_err *err)
{
    if (dc_require_feature(DC_FEATURE_PROTECTION, "accessing backups", err) != 0)
        return dc_fail_known_method(err);
    return dc_agent_features.serve_object(service, call, msg, reply, err);
}

const struct dc_rpc_method *dc_node_methods(void)
{
    static const struct dc_rpc_method methods[] = {
        {.name = "GetInfo", .unary = dc_node_get_info, .quick = true},
        {.name = "StartFill", .unary = on_start_fill},
        {.name = "StartExport", .unary = on_start_export},
        {.name = "WatchFills", .stream = dc_node_watch_all},
        {.name = "WatchConnections", .stream = dc_node_watch_connections},
        {.name = "AnswerConnection", .unary = dc_node_answer_connection, .quick = true},
        {.name = "ListFills", .unary = on_list},
        {.name = "CancelFill", .unary = on_cancel},
        {.name = "ReleaseFill", .unary = on_release},
        {.name = "RecordHandover", .unary = dc_node_record_handover},
        {.name = "FindHandovers", .unary = dc_node_find_handovers},
        {.name = "ProbeSource", .unary = dc_node_probe},
        {.name = "StoreObject", .unary = on_bucket_call},
        {.name = "LoadObject", .unary = on_bucket_call},
        {.name = "StoreLockedObject", .unary = on_bucket_call},
        {.name = "ReserveFolder", .unary = on_bucket_call},
        {.name = "SyncBackups", .unary = on_bucket_call},
        {.name = "FindBackup", .unary = on_bucket_call},
        {.name = "ExtendLocks", .unary = on_bucket_call},
        {0},
    };

    return methods;
}
