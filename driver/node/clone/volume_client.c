// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/volume_client.c - ReadVolume calls with retries, and the checks of a reader pod.
 */
#include "node/clone/volume_client.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/err.h"
#include "base/num.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "export/volume_call.h"
#include "node/agent.h"
#include "node/clone/zero_units.h"
#include "rpc/transfer.h"

/* The name in node agents' certificates. Worker pods have individual names. */
#define AGENT "decant-node"

/* How long and how often to retry an unreachable server before the attempt fails. */
#define UNREACHABLE_TIMEOUT_NS (10 * DC_NS_PER_S)
#define RETRY_INTERVAL_NS      (200 * DC_NS_PER_MS)
/* A server waits before it answers "not ready". One that does not must not keep us busy. */
#define NOT_READY_NS (10 * DC_NS_PER_MS)

typedef Decant__V1alpha1__ReadVolumeRequest request;
typedef Decant__V1alpha1__ReadVolumeResponse response;

void dc_volume_response_free_at(response **r)
{
    if (*r)
        protobuf_c_message_free_unpacked(&dc_steal(*r)->base, NULL);
}

/* --- What a reader pod may say --- */

/*
 * The controller and the agent act on an error's kind, so a reader pod must not report that
 * the job was fenced or cancelled, or that the target is at fault.
 */
static enum dc_err_kind restrict_error_kind(enum dc_err_kind kind)
{
    if (kind == DC_CHANGED || kind == DC_NOT_REPLAYED || kind == DC_UNSUPPORTED ||
        kind == DC_BAD_INPUT)
        return kind;
    if (kind == DC_FENCED || kind == DC_PRECONDITION)
        return DC_CHANGED;
    /* With DC_DENIED, it has refused our certificate. */
    if (kind == DC_UNAVAILABLE || kind == DC_TIMEOUT || kind == DC_BUSY || kind == DC_DENIED)
        return DC_UNAVAILABLE;
    return kind == DC_TARGET_DENIED ? DC_DENIED : DC_DEVICE;
}

/* Creates the error anew, which drops the remedy and the other fields that were sent. */
static void restrict_error(const struct dc_err *sent, struct dc_err *err)
{
    (void)dc_fail(err, restrict_error_kind(sent->kind), 0, "%.300s", sent->msg);
    if (err->kind == DC_DENIED)
        (void)dc_err_set_problem(err, DC_PROBLEM_READER_DENIED);
}

/* The caller holds the monitor. */
static int check_instance(struct dc_volume_client *c, const char *instance, struct dc_err *err)
{
    if (!instance[0] || strlen(instance) >= sizeof c->instance)
        return dc_fail_invalid_reply("instance ID", err);
    if (!c->instance[0])
        (void)snprintf(c->instance, sizeof c->instance, "%s", instance);
    if (strcmp(c->instance, instance) == 0)
        return 0;
    return dc_fail(err, DC_CHANGED, 0, "it was restarted or replaced during the transfer");
}

/* --- One call --- */

static void on_response(void *arg, ProtobufCMessage *msg)
{
    ((struct dc_volume_read *)arg)->received = (response *)msg;
}

static void on_call_done(void *arg, const struct dc_err *sent)
{
    struct dc_volume_read *read = arg;
    struct dc_volume_client *c = read->client;
    DC_AUTO(dc_volume_response_free_at) response *got = dc_steal(read->received);
    struct dc_err err = {0};

    if (sent->kind != DC_OK && c->is_reader_pod)
        restrict_error(sent, &err);
    else if (sent->kind != DC_OK)
        err = *sent;
    else if (!got)
        (void)dc_fail(&err, DC_INTERNAL, 0, "ReadVolume returned no data");
    else if (c->is_reader_pod)
        (void)dc_zero_units_restore(got, &err);
    dc_monitor_lock(&c->monitor);
    if (got && err.kind == DC_OK &&
        (!c->is_reader_pod || check_instance(c, got->instance, &err) == 0))
        read->got = dc_steal(got);
    read->err = err;
    read->runs = false;
    dc_monitor_wake_all(&c->monitor);
    dc_monitor_unlock(&c->monitor);
}

void dc_volume_read_done(struct dc_volume_read *read)
{
    dc_rpc_async_free(dc_steal(read->rpc));
    dc_volume_response_free_at(&read->got);
}

void dc_volume_read_start(struct dc_volume_client *c, struct dc_volume_read *read,
                          const request *req)
{
    const struct dc_rpc_events events = {.message = on_response,
                                         .done = on_call_done,
                                         .arg = read,
                                         .large = DC_READ_VOLUME_DATA,
                                         .unary = true};
    request whole = *req;

    dc_volume_read_done(read);
    *read = (struct dc_volume_read){.client = c};
    whole.fill_id = c->job->record.fill_id;
    whole.generation = c->job->record.generation;
    whole.is_never_written = c->is_never_written;
    read->runs = dc_rpc_async_start(c->rpc, &decant__v1alpha1__volumes__descriptor,
                                    "ReadVolume", &whole.base, DC_RPC_TRANSFER_MS, &events,
                                    &read->rpc, &read->err) == 0;
}

void dc_volume_read_wait(struct dc_volume_read *read)
{
    struct dc_volume_client *c = read->client;
    const uint64_t now = dc_clock_ns(), cancel_ns = c->cancel_ns;

    if ((cancel_ns > 0 && now >= cancel_ns) || dc_job_cancelled(c->agent->table, c->job))
        dc_rpc_async_cancel(read->rpc);
    (void)dc_monitor_wait_until(&c->monitor, now + RETRY_INTERVAL_NS);
}

/* Returns NULL on failure. */
static response *call_once(struct dc_volume_client *c, const request *req, struct dc_err *err)
{
    DC_AUTO(dc_volume_read_done) struct dc_volume_read read = {0};

    dc_monitor_lock(&c->monitor);
    dc_volume_read_start(c, &read, req);
    while (read.runs)
        dc_volume_read_wait(&read);
    dc_monitor_unlock(&c->monitor);
    *err = read.err;
    return dc_steal(read.got);
}

/* --- Retries --- */

static void sleep_until(uint64_t until_ns)
{
    const uint64_t now = dc_clock_ns();
    /* All delays are below one second. */
    const struct timespec ts = {.tv_nsec = (long)(until_ns - DC_MIN(now, until_ns))};

    if (ts.tv_nsec > 0)
        (void)nanosleep(&ts, NULL);
}

static bool is_stopped(struct dc_volume_client *c)
{
    return c->cancel_ns > 0 || dc_job_cancelled(c->agent->table, c->job);
}

/* Returns true if the error means that the server is temporarily unreachable or busy. */
static bool is_unreachable(const struct dc_err *err)
{
    return err->kind == DC_UNAVAILABLE || err->kind == DC_TIMEOUT || err->kind == DC_BUSY;
}

static int explain_failure(const struct dc_volume_client *c, struct dc_err *err)
{
    if (!c->is_reader_pod)
        return dc_wrap(err, "read the volume from the agent on its node");
    if (!is_unreachable(err))
        return dc_wrap(err, "read the volume from the reader pod");
    err->kind = DC_REMOTE;
    (void)dc_wrap(err, "cannot reach the reader pod");
    return dc_err_set_problem(err, DC_PROBLEM_READER_UNREACHABLE);
}

int dc_volume_client_call(struct dc_volume_client *c, const request *req, response **ret,
                          struct dc_err *err)
{
    const uint64_t begun_ns = dc_clock_ns();

    while (!is_stopped(c)) {
        *ret = call_once(c, req, err);
        if (*ret) {
            if ((*ret)->listed_files > 0)
                dc_job_set_listed_files(c->agent->table, c->job,
                                        DC_MIN((*ret)->listed_files, UINT32_MAX));
            if (!(*ret)->ready && (*ret)->data.len == 0)
                sleep_until(begun_ns + NOT_READY_NS);
            return 0;
        }
        if (!is_stopped(c) &&
            (!is_unreachable(err) || dc_clock_ns() - begun_ns > UNREACHABLE_TIMEOUT_NS))
            return explain_failure(c, err);
        dc_err_clear(err);
        if (!is_stopped(c))
            sleep_until(dc_clock_ns() + RETRY_INTERVAL_NS);
    }
    return dc_fail(err, DC_CANCELLED, 0, "reading the volume was cancelled");
}

int dc_volume_client_await(struct dc_volume_client *c, const request *req, response **ret,
                           struct dc_err *err)
{
    response *got = NULL;

    while (dc_volume_client_call(c, req, &got, err) == 0) {
        assert(got);
        if (got->ready) {
            *ret = got;
            return 0;
        }
        dc_volume_response_free_at(&got);
    }
    return -1;
}

/* --- The connection --- */

int dc_volume_client_init(struct dc_volume_client *c, struct dc_agent *agent,
                          struct dc_job *job, const Decant__V1alpha1__RemoteSource *from,
                          struct dc_err *err)
{
    struct dc_rpc_tls tls = {.peer_name = from->name[0] ? from->name : AGENT};

    *c = (struct dc_volume_client){.is_reader_pod = from->reader_endpoint[0] != '\0',
                                   .is_never_written = from->is_never_written,
                                   .agent = agent,
                                   .job = job};
    dc_monitor_init(&c->monitor);
    if (from->certificate[0]) {
        if (dc_rpc_identity_new(&c->identity, err) != 0 ||
            dc_rpc_identity_set(c->identity, from->ca, from->certificate, from->private_key,
                                err) != 0)
            return dc_wrap(err, "the certificate for reading the volume");
        tls.identity = c->identity;
    }
    return dc_rpc_client_new(c->is_reader_pod ? from->reader_endpoint : from->endpoint,
                             tls.identity ? &tls : NULL, &c->rpc, err);
}

void dc_volume_client_done(struct dc_volume_client *c)
{
    dc_rpc_client_free(c->rpc);
    dc_rpc_identity_free(c->identity);
    dc_monitor_done(&c->monitor);
}

void dc_volume_client_stop(struct dc_volume_client *c, uint64_t grace_ns)
{
    c->cancel_ns = dc_clock_ns() + grace_ns;
}

void dc_volume_client_resume(struct dc_volume_client *c)
{
    c->cancel_ns = 0;
}
