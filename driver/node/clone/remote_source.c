// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/remote_source.c - reads the source of a clone from another node's agent or from a
 * reader pod, and passes it to the engine.
 */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/crypto/digest.h"
#include "base/num.h"
#include "base/text/buf.h"
#include "base/time/clock.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "export/volume_call.h"
#include "node/agent.h"
#include "node/clone/clone.h"
#include "node/clone/volume_client.h"
#include "source/fed_source.h"

/* Size of the buffer for data that was received but not yet written. */
#define BUFFER_BYTES (2u << 20)
/* How long running calls may take to finish cleanly after the engine has ended. */
#define GRACE_NS (10 * DC_NS_PER_S)
#define IDLE_NS  (10 * DC_NS_PER_MS)
#define READY_MS 200u
/*
 * Number of calls in flight: one being read and encrypted, one in transit, one being decrypted.
 */
#define READ_AHEAD_CALLS 3

typedef Decant__V1alpha1__ReadVolumeRequest request;
typedef Decant__V1alpha1__ReadVolumeResponse response;

struct dc_remote_source {
    struct dc_volume_client client;
    bool is_tree;
    uint64_t total;
    char validator[256];
    struct dc_fed_source *fed_source;
    pthread_t thread;
    atomic_bool has_engine_ended;
    struct dc_volume_read ahead[READ_AHEAD_CALLS];
    Decant__V1alpha1__TreeScan scan;
};

static request make_request(const struct dc_remote_source *r, uint64_t offset)
{
    request req = DECANT__V1ALPHA1__READ_VOLUME_REQUEST__INIT;

    req.offset = offset;
    req.target_mode = r->is_tree ? DECANT__V1ALPHA1__VOLUME_MODE__FILESYSTEM
                                 : DECANT__V1ALPHA1__VOLUME_MODE__BLOCK;
    return req;
}

static int read_at(struct dc_remote_source *r, uint64_t offset, response **ret,
                   struct dc_err *err)
{
    const request req = make_request(r, offset);

    return dc_volume_client_await(&r->client, &req, ret, err);
}

/* --- Read-ahead. A failed call is repeated by offset, which reports the error. --- */

static void start_read_ahead(struct dc_remote_source *r)
{
    request req = make_request(r, 0);

    req.follows = true;
    dc_monitor_lock(&r->client.monitor);
    for (struct dc_volume_read *c = r->ahead; c < r->ahead + READ_AHEAD_CALLS; c++)
        if (!c->runs && !c->got)
            dc_volume_read_start(&r->client, c, &req);
    dc_monitor_unlock(&r->client.monitor);
}

/*
 * Takes the completed response for `offset`, if any. Otherwise sets `*ret_running` to a call
 * that may still bring it, or NULL. The caller holds the monitor.
 */
static response *find_read_ahead(struct dc_remote_source *r, uint64_t offset,
                                 struct dc_volume_read **ret_running)
{
    *ret_running = NULL;
    for (struct dc_volume_read *c = r->ahead; c < r->ahead + READ_AHEAD_CALLS; c++) {
        if (c->runs)
            *ret_running = c;
        else if (c->got && c->got->ready && c->got->offset == offset)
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
    dc_monitor_lock(&r->client.monitor);
    for (struct dc_volume_read *c = r->ahead; c < r->ahead + READ_AHEAD_CALLS; c++) {
        while (c->runs)
            dc_volume_read_wait(c);
        dc_volume_read_done(c);
    }
    dc_monitor_unlock(&r->client.monitor);
}

/*
 * Returns the read-ahead response for `offset`. If there is none, discards the others and
 * returns NULL.
 */
static response *take_read_ahead(struct dc_remote_source *r, uint64_t offset)
{
    struct dc_volume_read *running;
    response *got;

    dc_monitor_lock(&r->client.monitor);
    while (!(got = find_read_ahead(r, offset, &running)) && running)
        dc_volume_read_wait(running);
    dc_monitor_unlock(&r->client.monitor);
    if (!got)
        drop_read_ahead(r);
    return got;
}

/* --- Reader thread --- */

/*
 * A disk has a size, which limits what a reader pod can make us write. An archive has none, so
 * it must not contain runs of zeros, which would cost the sender nothing.
 */
static bool is_valid_range(const struct dc_remote_source *r, uint64_t offset,
                           const response *got)
{
    uint64_t len, end;

    if (got->offset != offset || !dc_add(got->zeros, got->data.len, &len) ||
        !dc_add(offset, len, &end) || (len == 0 && !got->last))
        return false;
    if (r->is_tree)
        return got->total == 0 && got->zeros == 0;
    return got->total > 0 && got->total <= DC_READER_SIZE_MAX &&
           (got->last ? end == got->total : end <= got->total);
}

static int check_response(const struct dc_remote_source *r, uint64_t offset,
                          const response *got, struct dc_err *err)
{
    if (got->total != r->total || strcmp(got->validator, r->validator) != 0)
        return dc_fail(err, DC_CHANGED, 0, "the source volume was replaced during the copy");
    if (r->client.is_reader_pod && !is_valid_range(r, offset, got))
        return dc_fail_invalid_reply("range of the volume", err);
    return 0;
}

/* Feeds `data` to the fed source. Stops early if the engine seeks or closes the source. */
static int put_data(struct dc_remote_source *r, uint64_t offset,
                    const ProtobufCBinaryData *data, struct dc_err *err)
{
    struct dc_fed_source_state s;
    size_t done = 0;

    dc_fed_source_get_state(r->fed_source, &s);
    while (done < data->len && !s.closed && s.wanted == offset + done) {
        if (dc_fed_source_put(r->fed_source, offset + done, data->data + done, data->len - done,
                              READY_MS, &s, err) != 0)
            return -1;
        if (s.wanted >= offset + done && s.wanted <= offset + data->len)
            done = (size_t)(s.wanted - offset);
    }
    return 0;
}

/*
 * Feeds one response to the fed source. The engine may seek meanwhile, which the caller does
 * not treat as a failure.
 */
static int put_range(struct dc_remote_source *r, uint64_t offset, const response *got,
                     struct dc_err *err)
{
    uint64_t end = offset + got->zeros + got->data.len;
    struct dc_fed_source_state s;

    if (got->zeros > INT64_MAX - offset)
        return dc_fail(err, DC_INTERNAL, 0, "the run of zeros is longer than a volume can be");
    if (dc_fed_source_put_zeros(r->fed_source, offset, got->zeros, err) != 0 ||
        put_data(r, offset + got->zeros, &got->data, err) != 0)
        return -1;
    dc_fed_source_get_state(r->fed_source, &s);
    return got->last && s.wanted == end ? dc_fed_source_end(r->fed_source, err) : 0;
}

static int copy_range(struct dc_remote_source *r, uint64_t offset, struct dc_err *err)
{
    DC_AUTO(dc_volume_response_free_at) response *got = take_read_ahead(r, offset);

    if (!got && read_at(r, offset, &got, err) != 0)
        return -1;
    if (got->can_follow && !got->last)
        start_read_ahead(r);
    int rc = check_response(r, offset, got, err) == 0 ? put_range(r, offset, got, err) : -1;
    if (rc == 0 || err->kind != DC_PRECONDITION)
        return rc;
    dc_err_clear(err); /* The engine has moved to another offset. */
    return 0;
}

static void *run_reader(void *arg)
{
    struct dc_remote_source *r = arg;
    struct dc_err err = {0};
    struct dc_fed_source_state s;

    do {
        dc_fed_source_wait_ready(r->fed_source, READY_MS);
        dc_fed_source_get_state(r->fed_source, &s);
        if (s.closed || r->has_engine_ended)
            break;
        if (s.ended)
            (void)nanosleep(&(struct timespec){.tv_nsec = IDLE_NS}, NULL);
    } while (!s.ready || s.ended || copy_range(r, s.wanted, &err) == 0);
    if (err.kind != DC_OK)
        dc_fed_source_fail(r->fed_source, &err);
    drop_read_ahead(r);
    return NULL;
}

/* --- Summaries of a directory tree --- */

int dc_remote_source_start_scan(struct dc_remote_source *r, bool reads_data, struct dc_err *err)
{
    DC_AUTO(dc_volume_response_free_at) response *got = NULL;
    request req = make_request(r, 0);

    r->scan.number++;
    r->scan.reads_data = reads_data;
    req.scan = &r->scan;
    return dc_volume_client_call(&r->client, &req, &got, err);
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
    ret->disk_holes = summary->disk_holes;
    for (size_t i = 0; i < DC_TREE_ASPECTS; i++)
        ret->sums[i] = (struct dc_sum){summary->sums[2 * i], summary->sums[2 * i + 1]};
    return 0;
}

int dc_remote_source_await_scan(struct dc_remote_source *r, struct dc_tree_summary *ret,
                                struct dc_err *err)
{
    DC_AUTO(dc_volume_response_free_at) response *got = NULL;
    request req = make_request(r, 0);

    req.scan = &r->scan;
    if (dc_volume_client_await(&r->client, &req, &got, err) != 0)
        return -1;
    return read_summary(got->summary, ret, err);
}

/* --- Open and close --- */

static int read_volume_info(struct dc_remote_source *r, struct dc_err *err)
{
    DC_AUTO(dc_volume_response_free_at) response *got = NULL;

    if (read_at(r, 0, &got, err) != 0)
        return -1;
    r->total = got->total;
    (void)snprintf(r->validator, sizeof r->validator, "%s", got->validator);
    return check_response(r, 0, got, err);
}

static void close_at(struct dc_remote_source **r)
{
    dc_remote_source_close(*r);
}

int dc_remote_source_open(struct dc_agent *agent, struct dc_job *job,
                          const Decant__V1alpha1__RemoteSource *from, bool is_tree,
                          struct dc_remote_source **ret, struct dc_err *err)
{
    DC_AUTO(close_at) struct dc_remote_source *r = calloc(1, sizeof *r);

    if (!r)
        return dc_fail(err, DC_NO_MEMORY, 0, "the volume on another node");
    r->is_tree = is_tree;
    decant__v1alpha1__tree_scan__init(&r->scan);
    if (dc_volume_client_init(&r->client, agent, job, from, err) != 0 ||
        read_volume_info(r, err) != 0)
        return -1;
    const bool is_pod = r->client.is_reader_pod;
    dc_log(DC_LOG_INFO, "node",
           is_pod ? "copying from a reader pod" : "copying from another node",
           {"fill", job->record.fill_id}, {"claim", job->record.claim},
           {"from", is_pod ? from->reader_endpoint : from->endpoint});
    *ret = dc_steal(r);
    return 0;
}

void dc_remote_source_close(struct dc_remote_source *r)
{
    if (!r)
        return;
    dc_volume_client_done(&r->client);
    free(r);
}

/*
 * A block device may have been written between two reader pods without any trace, so a fill
 * resumes only with the same instance. The hash keeps the pod's text out of the journal.
 */
static int make_validator(const struct dc_remote_source *r, char ret[DC_SHA256_HEX],
                          struct dc_err *err)
{
    dc_autofree char *text = dc_asprintf("%s %s", r->client.instance, r->validator);

    return text ? dc_sha256_hex(text, strlen(text), ret, err)
                : dc_fail(err, DC_NO_MEMORY, 0, "the volume of a reader pod");
}

int dc_remote_source_begin(struct dc_remote_source *r, struct dc_fed_source **ret,
                           struct dc_err *err)
{
    char validator[DC_SHA256_HEX];
    const struct dc_fed_source_start start = {
        .buffer_bytes = BUFFER_BYTES,
        .total = r->total,
        .validator = r->client.is_reader_pod ? validator : r->validator};

    if (make_validator(r, validator, err) != 0 ||
        dc_fed_source_new(&start, &r->fed_source, err) != 0)
        return -1;
    r->has_engine_ended = false;
    int rc = pthread_create(&r->thread, NULL, run_reader, r);
    if (rc != 0) {
        dc_fed_source_free(dc_steal(r->fed_source));
        return dc_fail(err, DC_NO_MEMORY, rc, "thread that reads a volume");
    }
    *ret = r->fed_source;
    return 0;
}

void dc_remote_source_end(struct dc_remote_source *r)
{
    r->has_engine_ended = true;
    dc_volume_client_stop(&r->client, GRACE_NS);
    pthread_join(r->thread, NULL);
    dc_volume_client_resume(&r->client);
    dc_fed_source_free(dc_steal(r->fed_source));
}
