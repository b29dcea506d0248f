// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/serve_source.c - ReadVolume: serves the source of a clone to the agent that fills
 * it on another node.
 */
#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/time/clock.h"
#include "node/agent.h"
#include "node/clone/clone.h"
#include "node/clone/copy_stream.h"

/* How long one call waits until the volume is attached. */
#define WAIT_MS 1000u
/* How long a read-ahead call waits for earlier calls to finish. */
#define BUSY_TIMEOUT_NS (5 * DC_NS_PER_S)
#define IDLE_MS         60000u

struct dc_clone_source {
    struct dc_job *job;
    const struct dc_source_volume *source_volume;
    struct dc_copy_stream *stream;
    bool busy; /* A call is reading. Protected by the list's monitor. */
    struct dc_clone_source *next;
};

void dc_clone_sources_init(struct dc_clone_sources *all)
{
    dc_monitor_init(&all->monitor);
    all->first = NULL;
}

void dc_clone_sources_done(struct dc_clone_sources *all)
{
    dc_monitor_done(&all->monitor);
}

/* --- The job --- */

static void add_source(struct dc_clone_sources *all, struct dc_clone_source *l)
{
    dc_monitor_lock(&all->monitor);
    l->next = all->first;
    all->first = l;
    dc_monitor_unlock(&all->monitor);
}

/* Unlinks the source and waits until no call is using it. */
static void remove_source(struct dc_clone_sources *all, struct dc_clone_source *l)
{
    struct dc_clone_source **at = &all->first;

    dc_monitor_lock(&all->monitor);
    while (*at != l)
        at = &(*at)->next;
    *at = l->next;
    while (l->busy)
        dc_monitor_wait(&all->monitor);
    dc_monitor_unlock(&all->monitor);
}

int dc_clone_source_serve(struct dc_agent *agent, struct dc_job *job,
                          const struct dc_request *req,
                          const struct dc_source_volume *source_volume, struct dc_err *err)
{
    struct dc_clone_source l = {.job = job, .source_volume = source_volume};

    if (dc_copy_stream_open(job->record.source_volume.paths.target, req->source_volume.block,
                            req->msg->lend->mode, &agent->tree_opener, &l.stream, err) != 0)
        return -1;
    add_source(&agent->clone_sources, &l);
    dc_job_set_phase(agent->table, job, DECANT__V1ALPHA1__FILL_PHASE__WRITING);
    while (!dc_job_sleep(agent->table, job, IDLE_MS))
        continue;
    remove_source(&agent->clone_sources, &l);
    dc_copy_stream_close_at(&l.stream);
    return dc_fail(err, DC_CANCELLED, 0, "the volume is no longer being served");
}

/* --- ReadVolume --- */

/* The caller holds `all->monitor`. */
static struct dc_clone_source *find_source(const struct dc_clone_sources *all,
                                           const struct dc_job *job)
{
    struct dc_clone_source *l = all->first;

    while (l && l->job != job)
        l = l->next;
    return l;
}

/* Acquires the job's source for exclusive use. Sets `*ret` to NULL if it is not served yet. */
static int acquire_source(struct dc_clone_sources *all, const struct dc_job *job, bool waits,
                          struct dc_clone_source **ret, struct dc_err *err)
{
    const uint64_t until = dc_clock_ns() + BUSY_TIMEOUT_NS;
    int rc = 0;

    dc_monitor_lock(&all->monitor);
    struct dc_clone_source *l = find_source(all, job);
    while (waits && l && l->busy) {
        waits = dc_monitor_wait_until(&all->monitor, until);
        l = find_source(all, job);
    }
    if (l && l->busy)
        rc = dc_fail(err, DC_BUSY, 0,
                     "another call is reading this volume; only one can read it at a time");
    else if (l)
        l->busy = true;
    *ret = rc == 0 ? l : NULL;
    dc_monitor_unlock(&all->monitor);
    return rc;
}

static void release_source(struct dc_clone_sources *all, struct dc_clone_source *l)
{
    dc_monitor_lock(&all->monitor);
    l->busy = false;
    dc_monitor_wake_all(&all->monitor);
    dc_monitor_unlock(&all->monitor);
}

/* Fails with a retryable error: the controller restarts the serving job on its next attempt. */
static int fail_not_served(const char *fill_id, struct dc_err *err)
{
    return dc_fail(err, DC_RESTARTED, 0,
                   "the agent on the source's node is not serving the volume for transfer %s, "
                   "possibly after a restart; the next attempt resumes the copy",
                   fill_id);
}

/*
 * Checks that the job matches the request and can still serve it. Waits briefly if the volume
 * is being attached.
 */
static int await_source(struct dc_agent *agent, const struct dc_job *job,
                        const Decant__V1alpha1__ReadVolumeRequest *req, struct dc_err *err)
{
    struct dc_job_status v;

    if (job->record.generation != req->generation)
        return dc_fail(
            err, DC_FENCED, 0,
            "fill %s: generation %lld was requested, but this node has generation %lld",
            req->fill_id, (long long)req->generation, (long long)job->record.generation);
    if (strcmp(job->record.driver, DC_NO_TARGET_DRIVER) != 0)
        return fail_not_served(req->fill_id, err);
    dc_job_get_status(agent->table, job, &v);
    if (v.phase == DECANT__V1ALPHA1__FILL_PHASE__ATTACHING) {
        dc_job_wait(agent->table, job, v.version, WAIT_MS);
        dc_job_get_status(agent->table, job, &v);
    }
    if (job->recovering)
        return fail_not_served(req->fill_id, err);
    if (v.err.kind != DC_OK && v.err.kind != DC_CANCELLED) {
        *err = v.err;
        /* Blame the CSI driver, so that the reader does not take this for an invalid source. */
        if (dc_err_is_temporary(err) && !dc_err_retryable(err->kind))
            err->kind = DC_DEVICE;
        return -1;
    }
    return v.phase > DECANT__V1ALPHA1__FILL_PHASE__WRITING ? fail_not_served(req->fill_id, err)
                                                           : 0;
}

static int read_job_volume(struct dc_agent *agent, const struct dc_job *job,
                           const Decant__V1alpha1__ReadVolumeRequest *req,
                           Decant__V1alpha1__ReadVolumeResponse *reply, struct dc_err *err)
{
    struct dc_clone_source *l = NULL;

    if (await_source(agent, job, req, err) != 0 ||
        acquire_source(&agent->clone_sources, job, req->follows, &l, err) != 0)
        return -1;
    if (!l)
        return 0;
    int rc = dc_copy_stream_serve(l->stream, req, reply, err);
    if (rc == 0 && reply->last)
        rc = dc_source_volume_check(l->source_volume, err);
    release_source(&agent->clone_sources, l);
    return rc;
}

int dc_check_volume_caller(const struct dc_rpc_call *call,
                           const Decant__V1alpha1__ReadVolumeRequest *req, struct dc_err *err)
{
    char name[sizeof DC_READER_PREFIX + DC_FILL_ID_MAX + 24];

    if (!dc_fill_id_valid(req->fill_id) || req->generation < 1)
        return dc_fail(err, DC_BAD_INPUT, 0,
                       "ReadVolume: expected the id and the generation of a fill");
    (void)snprintf(name, sizeof name, DC_READER_PREFIX "%s-%lld", req->fill_id,
                   (long long)req->generation);
    return dc_rpc_check_caller(call, name, err);
}

static int on_read(void *service, struct dc_rpc_call *call, const ProtobufCMessage *msg,
                   ProtobufCMessage *reply, struct dc_err *err)
{
    const Decant__V1alpha1__ReadVolumeRequest *req =
        (const Decant__V1alpha1__ReadVolumeRequest *)msg;
    struct dc_agent *agent = service;

    if (dc_check_volume_caller(call, req, err) != 0)
        return -1;
    struct dc_job *job = dc_table_find(agent->table, req->fill_id);
    if (!job)
        return fail_not_served(req->fill_id, err);
    Decant__V1alpha1__ReadVolumeResponse *r = (Decant__V1alpha1__ReadVolumeResponse *)reply;
    int rc = read_job_volume(agent, job, req, r, err);
    dc_job_unref(agent->table, job);
    if (rc == 0 && r->data.len > 0)
        dc_rpc_reply_bytes(call, DC_READ_VOLUME_DATA, &r->data);
    return rc;
}

const struct dc_rpc_method *dc_clone_source_methods(void)
{
    static const struct dc_rpc_method methods[] = {
        {.name = "ReadVolume", .unary = on_read},
        {0},
    };

    return methods;
}
