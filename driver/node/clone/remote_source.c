// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/remote_source.c - reads the source of a clone from another node's agent, and
 * passes it to the engine.
 */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/system/thread.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "node/agent.h"
#include "node/clone/clone.h"
#include "rpc/transfer.h"
#include "source/push_source.h"

/* The name in node agents' certificates. Worker pods have individual names. */
#define AGENT "decant-node"

/* Size of the buffer for data that was received but not yet written. */
#define BUFFER_BYTES (2u << 20)
/* How long and how often to retry an unreachable agent before the attempt fails. */
#define UNREACHABLE_TIMEOUT_NS (10 * DC_NS_PER_S)
#define RETRY_INTERVAL_NS      (200 * DC_NS_PER_MS)
#define IDLE_NS                (10 * DC_NS_PER_MS)
#define READY_MS               200u
/*
 * Number of calls in flight: one being read and encrypted, one in transit, one being decrypted.
 */
#define READ_AHEAD_CALLS 3

typedef Decant__V1alpha1__ReadVolumeResponse response;

/* One ReadVolume call. Protected by the source's monitor. */
struct read_call {
    struct dc_remote_source *source;
    bool runs;
    struct dc_rpc_async *rpc;
    struct dc_err err;
    response *got; /* The response once the call has ended, or NULL. */
};

struct dc_remote_source {
    struct dc_agent *agent;
    struct dc_job *job;
    struct dc_rpc_client *client;
    struct dc_rpc_identity *identity;
    uint64_t total;
    char validator[256];
    struct dc_push_source *push_source;
    pthread_t thread;
    /* When the engine run ended. Nonzero only while the reader thread is being stopped. */
    _Atomic uint64_t ended_ns;
    struct dc_monitor monitor;
    struct read_call ahead[READ_AHEAD_CALLS];
    Decant__V1alpha1__TreeScan scan;
    bool is_scanning; /* ReadVolume calls ask for the result of `scan` instead of data. */
};

static void sleep_ns(uint64_t ns)
{
    const struct timespec ts = {.tv_nsec = (long)ns}; /* `ns` is below one second. */

    (void)nanosleep(&ts, NULL);
}

/* --- ReadVolume calls --- */

static void on_response(void *arg, ProtobufCMessage *msg)
{
    ((struct read_call *)arg)->got = (response *)msg;
}

static void on_call_done(void *arg, const struct dc_err *err)
{
    struct read_call *c = arg;
    struct dc_monitor *monitor = &c->source->monitor;

    if (err->kind != DC_OK && c->got)
        protobuf_c_message_free_unpacked(&dc_steal(c->got)->base, NULL);
    dc_monitor_lock(monitor);
    c->err = *err;
    c->runs = false;
    dc_monitor_wake_all(monitor);
    dc_monitor_unlock(monitor);
}

/* Starts a ReadVolume call unless `c` is in use. A NULL `offset` requests the next range. */
static void start_call(struct dc_remote_source *r, struct read_call *c, const uint64_t *offset)
{
    const struct dc_rpc_events events = {.message = on_response,
                                         .done = on_call_done,
                                         .arg = c,
                                         .large = DC_READ_VOLUME_DATA,
                                         .unary = true};
    Decant__V1alpha1__ReadVolumeRequest req = DECANT__V1ALPHA1__READ_VOLUME_REQUEST__INIT;
    struct dc_err err = {0};

    dc_monitor_lock(&r->monitor);
    const bool is_free = !c->runs && !c->got;
    dc_monitor_unlock(&r->monitor);
    if (!is_free)
        return;
    dc_rpc_async_free(c->rpc);
    *c = (struct read_call){.source = r, .runs = true};
    req.fill_id = r->job->record.fill_id;
    req.generation = r->job->record.generation;
    req.offset = offset ? *offset : 0;
    req.follows = !offset;
    req.scan = r->is_scanning ? &r->scan : NULL;
    if (dc_rpc_async_start(r->client, &decant__v1alpha1__volumes__descriptor, "ReadVolume",
                           &req.base, DC_RPC_TRANSFER_MS, &events, &c->rpc, &err) != 0)
        on_call_done(c, &err);
}

/*
 * Returns true if the job is cancelled or the engine ended more than UNREACHABLE_TIMEOUT_NS
 * ago. The delay lets pending calls finish cleanly.
 */
static bool are_calls_unwanted(struct dc_remote_source *r)
{
    const uint64_t ended_ns = atomic_load(&r->ended_ns);

    return (ended_ns > 0 && dc_clock_ns() - ended_ns > UNREACHABLE_TIMEOUT_NS) ||
           dc_job_cancelled(r->agent->table, r->job);
}

/*
 * Waits briefly for a call to end, and cancels all calls if they are no longer needed. The
 * caller holds the monitor.
 */
static void await_calls(struct dc_remote_source *r)
{
    if (dc_monitor_wait_until(&r->monitor, dc_clock_ns() + RETRY_INTERVAL_NS))
        return;
    dc_monitor_unlock(&r->monitor);
    for (struct read_call *c = r->ahead; c < r->ahead + READ_AHEAD_CALLS; c++)
        if (c->rpc && are_calls_unwanted(r))
            dc_rpc_async_cancel(c->rpc);
    dc_monitor_lock(&r->monitor);
}

/* Reads the range at `offset` synchronously. No other call may be running. */
static int request_range(struct dc_remote_source *r, uint64_t offset, response **ret,
                         struct dc_err *err)
{
    struct read_call *c = r->ahead;

    start_call(r, c, &offset);
    dc_monitor_lock(&r->monitor);
    while (c->runs)
        await_calls(r);
    dc_monitor_unlock(&r->monitor);
    *ret = dc_steal(c->got);
    if (*ret)
        return 0;
    *err = c->err;
    return err->kind == DC_OK ? dc_fail(err, DC_INTERNAL, 0, "ReadVolume returned no data")
                              : -1;
}

/* Returns true if the error means that the remote agent is temporarily unreachable or busy. */
static bool is_unreachable(const struct dc_err *err)
{
    return err->kind == DC_UNAVAILABLE || err->kind == DC_TIMEOUT || err->kind == DC_BUSY;
}

static bool should_stop_reading(struct dc_remote_source *r)
{
    struct dc_push_source_state s = {0};

    if (r->push_source)
        dc_push_source_get_state(r->push_source, &s);
    return s.closed || atomic_load(&r->ended_ns) > 0 ||
           dc_job_cancelled(r->agent->table, r->job);
}

/*
 * Reads at `offset`, retrying while the remote volume is being attached or its agent is briefly
 * unreachable. Returns NULL on failure.
 */
static response *read_with_retries(struct dc_remote_source *r, uint64_t offset,
                                   struct dc_err *err)
{
    uint64_t heard = dc_clock_ns();

    while (!should_stop_reading(r)) {
        response *got = NULL;

        if (request_range(r, offset, &got, err) == 0 && got->ready)
            return got;
        if (got) {
            protobuf_c_message_free_unpacked(&got->base, NULL);
            heard = dc_clock_ns();
            continue; /* The server has already waited, so retry immediately. */
        }
        if (!is_unreachable(err) || dc_clock_ns() - heard > UNREACHABLE_TIMEOUT_NS) {
            (void)dc_wrap(err, "read the volume from the agent on its node");
            return NULL;
        }
        dc_err_clear(err);
        sleep_ns(RETRY_INTERVAL_NS);
    }
    (void)dc_fail(err, DC_CANCELLED, 0, "the fill was cancelled");
    return NULL;
}

/* --- Read-ahead. A failed call is repeated by offset, which reports the error. --- */

/* Takes the completed response for `offset`, if any. The caller holds the monitor. */
static response *find_read_ahead(struct dc_remote_source *r, uint64_t offset, bool *ret_runs)
{
    *ret_runs = false;
    for (struct read_call *c = r->ahead; c < r->ahead + READ_AHEAD_CALLS; c++) {
        *ret_runs |= c->runs;
        if (!c->runs && c->got && c->got->ready && c->got->offset == offset)
            return dc_steal(c->got);
    }
    return NULL;
}

/*
 * Waits for all read-ahead calls and discards their responses. Cancelling is not enough: a
 * cancelled call could still advance the server's position.
 */
static void drop_read_ahead(struct dc_remote_source *r)
{
    dc_monitor_lock(&r->monitor);
    for (struct read_call *c = r->ahead; c < r->ahead + READ_AHEAD_CALLS; c++) {
        while (c->runs)
            await_calls(r);
        if (c->got)
            protobuf_c_message_free_unpacked(&dc_steal(c->got)->base, NULL);
    }
    dc_monitor_unlock(&r->monitor);
}

/*
 * Returns the read-ahead response for `offset`. If there is none, discards the others and
 * returns NULL.
 */
static response *take_read_ahead(struct dc_remote_source *r, uint64_t offset)
{
    response *got;
    bool runs;

    dc_monitor_lock(&r->monitor);
    while (!(got = find_read_ahead(r, offset, &runs)) && runs)
        await_calls(r);
    dc_monitor_unlock(&r->monitor);
    if (!got)
        drop_read_ahead(r);
    return got;
}

/* --- Reader thread --- */

static int check_source_unchanged(const struct dc_remote_source *r, const response *got,
                                  struct dc_err *err)
{
    if (got->total == r->total && strcmp(got->validator, r->validator) == 0)
        return 0;
    return dc_fail(err, DC_CHANGED, 0, "the source volume was replaced during the copy");
}

/* Feeds `data` to the push source. Stops early if the engine seeks or closes the source. */
static int put_data(struct dc_remote_source *r, uint64_t offset,
                    const ProtobufCBinaryData *data, struct dc_err *err)
{
    struct dc_push_source_state s;
    size_t done = 0;

    dc_push_source_get_state(r->push_source, &s);
    while (done < data->len && !s.closed && s.wanted == offset + done) {
        if (dc_push_source_put(r->push_source, offset + done, data->data + done,
                               data->len - done, READY_MS, &s, err) != 0)
            return -1;
        if (s.wanted >= offset + done && s.wanted <= offset + data->len)
            done = (size_t)(s.wanted - offset);
    }
    return 0;
}

/*
 * Feeds one response to the push source. The engine may seek meanwhile, which the caller does
 * not treat as a failure.
 */
static int put_range(struct dc_remote_source *r, uint64_t offset, const response *got,
                     struct dc_err *err)
{
    uint64_t end = offset + got->zeros + got->data.len;
    struct dc_push_source_state s;

    if (got->zeros > INT64_MAX - offset)
        return dc_fail(err, DC_INTERNAL, 0, "the run of zeros is longer than a volume can be");
    if (dc_push_source_put_zeros(r->push_source, offset, got->zeros, err) != 0 ||
        put_data(r, offset + got->zeros, &got->data, err) != 0)
        return -1;
    dc_push_source_get_state(r->push_source, &s);
    return got->last && s.wanted == end ? dc_push_source_end(r->push_source, err) : 0;
}

static int copy_range(struct dc_remote_source *r, uint64_t offset, struct dc_err *err)
{
    response *got = take_read_ahead(r, offset);

    if (!got)
        got = read_with_retries(r, offset, err);
    if (!got)
        return -1;
    for (size_t i = 0; got->can_follow && !got->last && i < READ_AHEAD_CALLS; i++)
        start_call(r, &r->ahead[i], NULL);
    int rc = check_source_unchanged(r, got, err) == 0 ? put_range(r, offset, got, err) : -1;
    protobuf_c_message_free_unpacked(&got->base, NULL);
    if (rc == 0 || err->kind != DC_PRECONDITION)
        return rc;
    dc_err_clear(err); /* The engine has moved to another offset. */
    return 0;
}

static void *run_reader(void *arg)
{
    struct dc_remote_source *r = arg;
    struct dc_err err = {0};
    struct dc_push_source_state s;

    do {
        dc_push_source_wait_ready(r->push_source, READY_MS);
        dc_push_source_get_state(r->push_source, &s);
        if (s.closed || atomic_load(&r->ended_ns) > 0)
            break;
        if (s.ended)
            sleep_ns(IDLE_NS);
    } while (!s.ready || s.ended || copy_range(r, s.wanted, &err) == 0);
    if (err.kind != DC_OK)
        dc_push_source_fail(r->push_source, &err);
    drop_read_ahead(r);
    return NULL;
}

/* --- Summaries of a directory tree --- */

int dc_remote_source_start_scan(struct dc_remote_source *r, bool reads_data, struct dc_err *err)
{
    response *got = NULL;

    r->is_scanning = true;
    r->scan.number++;
    r->scan.reads_data = reads_data;
    if (request_range(r, 0, &got, err) == 0)
        protobuf_c_message_free_unpacked(&got->base, NULL);
    else if (is_unreachable(err))
        dc_err_clear(err); /* dc_remote_source_await_scan() repeats the request. */
    return err->kind == DC_OK ? 0 : -1;
}

static int read_summary(const Decant__V1alpha1__TreeSummary *summary,
                        struct dc_tree_summary *ret, struct dc_err *err)
{
    if (!summary || summary->n_sums / 2 < DC_TREE_ASPECTS)
        return dc_fail(
            err, DC_UNAVAILABLE, 0,
            "the agent on the source's node is too old to verify a copy; upgrade it");
    ret->entries = summary->entries;
    ret->bytes = summary->bytes;
    for (size_t i = 0; i < DC_TREE_ASPECTS; i++)
        ret->sums[i] = (struct dc_sum){summary->sums[2 * i], summary->sums[2 * i + 1]};
    return 0;
}

int dc_remote_source_await_scan(struct dc_remote_source *r, struct dc_tree_summary *ret,
                                struct dc_err *err)
{
    response *got = read_with_retries(r, 0, err);

    if (!got)
        return -1;
    const int rc = read_summary(got->summary, ret, err);
    protobuf_c_message_free_unpacked(&got->base, NULL);
    return rc;
}

/* --- Open and close --- */

static int connect_to_agent(struct dc_remote_source *r,
                            const Decant__V1alpha1__RemoteSource *from, struct dc_err *err)
{
    struct dc_rpc_tls tls = {.peer_name = from->name[0] ? from->name : AGENT};

    if (from->certificate[0]) {
        if (dc_rpc_identity_new(&r->identity, err) != 0 ||
            dc_rpc_identity_set(r->identity, from->ca, from->certificate, from->private_key,
                                err) != 0)
            return dc_wrap(err, "the certificate for reading the volume");
        tls.identity = r->identity;
    }
    return dc_rpc_client_new(from->endpoint, tls.identity ? &tls : NULL, &r->client, err);
}

static int read_volume_info(struct dc_remote_source *r, struct dc_err *err)
{
    response *got = read_with_retries(r, 0, err);

    if (!got)
        return -1;
    r->total = got->total;
    (void)snprintf(r->validator, sizeof r->validator, "%s", got->validator);
    protobuf_c_message_free_unpacked(&got->base, NULL);
    return 0;
}

static void close_at(struct dc_remote_source **r)
{
    dc_remote_source_close(*r);
}

int dc_remote_source_open(struct dc_agent *agent, struct dc_job *job,
                          const Decant__V1alpha1__RemoteSource *from,
                          struct dc_remote_source **ret, struct dc_err *err)
{
    DC_AUTO(close_at) struct dc_remote_source *r = calloc(1, sizeof *r);

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "the volume on another node");
    dc_monitor_init(&r->monitor);
    r->agent = agent;
    r->job = job;
    decant__v1alpha1__tree_scan__init(&r->scan);
    if (connect_to_agent(r, from, err) != 0 || read_volume_info(r, err) != 0)
        return -1;
    dc_log(DC_LOG_INFO, "node", "copying from another node", {"fill", job->record.fill_id},
           {"claim", job->record.claim}, {"from", from->endpoint});
    *ret = dc_steal(r);
    return 0;
}

void dc_remote_source_close(struct dc_remote_source *r)
{
    if (!r)
        return;
    for (size_t i = 0; i < READ_AHEAD_CALLS; i++)
        dc_rpc_async_free(r->ahead[i].rpc);
    dc_rpc_client_free(r->client);
    dc_rpc_identity_free(r->identity);
    dc_monitor_done(&r->monitor);
    free(r);
}

int dc_remote_source_begin(struct dc_remote_source *r, struct dc_push_source **ret,
                           struct dc_err *err)
{
    const struct dc_push_source_start start = {
        .buffer_bytes = BUFFER_BYTES, .total = r->total, .validator = r->validator};

    if (dc_push_source_new(&start, &r->push_source, err) != 0)
        return -1;
    r->is_scanning = false;
    int rc = pthread_create(&r->thread, NULL, run_reader, r);
    if (rc != 0) {
        dc_push_source_free(dc_steal(r->push_source));
        return dc_fail(err, DC_NO_MEMORY, rc, "thread that reads a volume");
    }
    *ret = r->push_source;
    return 0;
}

void dc_remote_source_end(struct dc_remote_source *r)
{
    atomic_store(&r->ended_ns, dc_clock_ns());
    pthread_join(r->thread, NULL);
    atomic_store(&r->ended_ns, 0);
    dc_push_source_free(dc_steal(r->push_source));
}
