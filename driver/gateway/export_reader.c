// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/export_reader.c - reads an exported file from its agent. The JSON fields are defined
 * in deploy/crds/volumeexports.yaml.
 */
#include "gateway/export_reader.h"

#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "base/text/json.h"
#include "base/time/clock.h"
#include "base/volume/extents.h"
#include "decant/log.h"
#include "gateway/peer_health.h"
#include "rpc/transfer.h"

/* The most data that an agent returns per call. */
#define PIECE_BYTES (512u * 1024)
#define DATA_FIELD  6u /* Field number of ReadExportResponse.data. */
#define DESCRIBE_MS 60000u
/* How long a download waits for an unreachable agent. */
#define RECONNECT_TIMEOUT_NS (60 * DC_NS_PER_S)
#define RETRY_MS             1000

enum { UNAUTHORIZED = 401, NOT_FOUND = 404, GONE = 410, FAILED = 500, UNAVAILABLE = 503 };

/* --- Locating the agent --- */

int dc_gw_export_fail_unready(const json_t *object, const char *export, int *ret_status,
                              struct dc_err *err)
{
    const json_t *ready = dc_json_condition(object, "Ready");
    bool over = dc_json_text_is(object, "status.phase", "Terminated");

    *ret_status = over ? GONE : UNAVAILABLE;
    return dc_fail(err, over ? DC_NOT_FOUND : DC_UNAVAILABLE, 0,
                   "VolumeExport %s is %s (%s); see kubectl describe volumeexport for details",
                   export, over ? "over" : "not ready", dc_json_text_or_empty(ready, "reason"));
}

static int connect_to_server(struct dc_gw_export_reader *r, const json_t *object,
                             int *ret_status, struct dc_err *err)
{
    const json_t *all = dc_json_at(object, "status.servers");
    const json_t *server = dc_json_find(all, "volume", r->file->volume);
    const char *agent = dc_json_text_or_empty(server, "agent");

    if (json_array_size(all) == 0 || (server && !agent[0]))
        return dc_gw_export_fail_unready(object, r->file->export, ret_status, err);
    if (!server) {
        *ret_status = NOT_FOUND;
        return dc_fail(err, DC_NOT_FOUND, 0, "VolumeExport %s has no volume %s",
                       r->file->export, r->file->volume);
    }
    *ret_status = FAILED;
    (void)snprintf(r->id, sizeof r->id, "%s", dc_json_text_or_empty(server, "id"));
    (void)snprintf(r->node, sizeof r->node, "%s", dc_json_text_or_empty(server, "node"));
    const char *name =
        dc_json_text_or_empty(server, dc_json_at(server, "worker") ? "worker" : "agentName");

    return dc_gw_agents_get_by_address(r->gw->agents, agent, name, &r->agent, err);
}

int dc_gw_export_get(struct dc_gw *gw, const char *export, json_t **ret, int *ret_status,
                     struct dc_err *err)
{
    *ret_status = UNAVAILABLE;
    if (!gw->objects)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "exports need the API server, and decant-gateway runs with --no-reviews");
    if (gw->objects->get(gw->objects->arg, DC_GW_KIND_EXPORT, export, ret, err) == 0)
        return 0;
    if (err->kind != DC_NOT_FOUND)
        return -1;
    *ret_status = NOT_FOUND;
    dc_err_clear(err);
    return dc_fail(err, DC_NOT_FOUND, 0,
                   "there is no VolumeExport %s: it was deleted, or has expired", export);
}

static int locate_server(struct dc_gw_export_reader *r, int *ret_status, struct dc_err *err)
{
    dc_autojson json_t *object = NULL;

    return dc_gw_export_get(r->gw, r->file->export, &object, ret_status, err) == 0
               ? connect_to_server(r, object, ret_status, err)
               : -1;
}

/* --- File metadata --- */

static void fill_request(const struct dc_gw_export_reader *r,
                         Decant__V1alpha1__ReadExportRequest *req)
{
    decant__v1alpha1__read_export_request__init(req);
    req->fill_id = (char *)(uintptr_t)r->id;
    req->token = (char *)(uintptr_t)r->token;
    req->format = (char *)(uintptr_t)r->file->format;
    req->accepts_extents = true;
    req->wants_extents_digest = r->file->wants_extents;
    if (r->file->path) { /* Include the preceding slash, so that the path is never empty. */
        req->path.data = (uint8_t *)(uintptr_t)(r->file->path - 1);
        req->path.len = strlen(r->file->path) + 1;
    }
}

static int get_http_status(const struct dc_err *err)
{
    return err->kind == DC_DENIED                                  ? UNAUTHORIZED
           : err->kind == DC_UNSUPPORTED                           ? NOT_FOUND
           : err->kind == DC_BAD_INPUT || err->kind == DC_INTERNAL ? FAILED
                                                                   : UNAVAILABLE;
}

static int describe_file(struct dc_gw_export_reader *r, int *ret_status, struct dc_err *err)
{
    Decant__V1alpha1__ReadExportRequest req;
    ProtobufCMessage *reply = NULL;

    fill_request(r, &req);
    if (dc_rpc_call(dc_gw_agent_client(r->agent), &decant__v1alpha1__exports__descriptor,
                    "ReadExport", &req.base, DESCRIBE_MS, &reply, NULL, err) != 0) {
        dc_gw_record_call(DC_GW_AGENTS, err->kind != DC_UNAVAILABLE && err->kind != DC_REMOTE &&
                                            err->kind != DC_TIMEOUT);
        *ret_status = get_http_status(err);
        return -1;
    }
    dc_gw_record_call(DC_GW_AGENTS, true);
    const Decant__V1alpha1__ReadExportResponse *got =
        (const Decant__V1alpha1__ReadExportResponse *)reply;
    r->ready = got->ready;
    r->total = got->total;
    r->pieces = got->pieces;
    r->is_listing = got->page;
    r->has_extents = got->has_extents;
    r->scan = (struct dc_gw_scan){got->scanned_bytes, got->scan_total};
    (void)snprintf(r->etag, sizeof r->etag, "%s", got->etag);
    (void)snprintf(r->digest, sizeof r->digest, "%s", got->digest);
    protobuf_c_message_free_unpacked(reply, NULL);
    *ret_status = UNAVAILABLE;
    /* A download by offset can resume only after the agent has scanned the volume again. */
    return r->ready || (r->pieces > 0 && (r->by_piece || r->end == 0))
               ? 0
               : dc_fail(
                     err, DC_UNAVAILABLE, 0,
                     "the volume is being read for the first time, to find out where its data "
                     "is; try again soon, or download the raw disk, which is ready earlier");
}

int dc_gw_export_open(struct dc_gw_export_reader *r, struct dc_gw *gw,
                      const struct dc_gw_file *file, const char *token, int *ret_status,
                      struct dc_err *err)
{
    *r = (struct dc_gw_export_reader){.gw = gw, .file = file, .token = token};
    dc_monitor_init(&r->monitor);
    return locate_server(r, ret_status, err) == 0 ? describe_file(r, ret_status, err) : -1;
}

/* --- Pieces --- */

static void on_message(void *arg, ProtobufCMessage *msg)
{
    struct dc_gw_export_piece *p = arg;

    p->got = (Decant__V1alpha1__ReadExportResponse *)msg;
}

static void on_done(void *arg, const struct dc_err *err)
{
    struct dc_gw_export_piece *p = arg;
    struct dc_gw_export_reader *r = p->reader;

    dc_monitor_lock(&r->monitor);
    p->err = *err;
    p->over = true;
    dc_monitor_wake_all(&r->monitor);
    dc_monitor_unlock(&r->monitor);
}

/* Requests the piece that begins `skip` bytes or pieces after `r->next`. */
static void request_piece(struct dc_gw_export_reader *r, struct dc_gw_export_piece *p,
                          uint64_t skip)
{
    const struct dc_rpc_events events = {
        .message = on_message, .done = on_done, .arg = p, .large = DATA_FIELD, .unary = true};
    Decant__V1alpha1__ReadExportRequest req;
    struct dc_rpc_async *call = NULL;
    struct dc_err err = {0};

    r->next += skip;
    /* Aligned pieces let the agent find the disk's blocks of zeros after a resumption too. */
    *p = (struct dc_gw_export_piece){
        .asked = true,
        .offset = r->next,
        .length =
            r->by_piece ? 1 : DC_MIN(r->end - r->next, PIECE_BYTES - r->next % PIECE_BYTES),
        .skipped = skip,
        .reader = r};
    r->next += p->length;
    fill_request(r, &req);
    if (r->by_piece) {
        req.piece = p->offset + 1;
    } else {
        req.offset = p->offset;
        req.length = p->length;
    }
    if (dc_rpc_async_start(dc_gw_agent_client(r->agent), &decant__v1alpha1__exports__descriptor,
                           "ReadExport", &req.base, DC_RPC_TRANSFER_MS, &events, &call,
                           &err) != 0)
        on_done(p, &err);
    dc_rpc_async_free(call);
}

/* Waits for the piece's call to complete, and frees its response. */
static void drop_piece(struct dc_gw_export_piece *p)
{
    struct dc_gw_export_reader *r = p->reader;

    if (!p->asked)
        return;
    dc_monitor_lock(&r->monitor);
    while (!p->over)
        dc_monitor_wait(&r->monitor);
    dc_monitor_unlock(&r->monitor);
    if (p->got)
        protobuf_c_message_free_unpacked(&p->got->base, NULL);
    *p = (struct dc_gw_export_piece){0};
}

static void start_prefetch(struct dc_gw_export_reader *r, uint64_t first, uint64_t end)
{
    for (unsigned i = 0; i < DC_GW_AHEAD; i++)
        drop_piece(&r->piece[i]);
    r->next_piece = 0;
    r->next = first;
    r->end = end;
    for (unsigned i = 0; i < DC_GW_AHEAD && r->next < r->end; i++)
        request_piece(r, &r->piece[i], 0);
}

void dc_gw_export_seek(struct dc_gw_export_reader *r, uint64_t first, uint64_t end)
{
    r->by_piece = false;
    start_prefetch(r, first, end);
}

void dc_gw_export_stream(struct dc_gw_export_reader *r)
{
    r->by_piece = true;
    start_prefetch(r, 0, r->pieces);
}

/* Sets the piece's extents. Returns false unless they cover exactly what was requested. */
static bool read_extents(struct dc_gw_export_piece *p)
{
    const Decant__V1alpha1__ReadExportResponse *got = p->got;
    uint64_t len;

    p->only_extent[0] = got->zeros;
    p->only_extent[1] = got->data.len;
    p->extents = got->n_extents > 0 ? got->extents : p->only_extent;
    p->n_extents = got->n_extents > 0 ? got->n_extents : DC_LEN(p->only_extent);
    if (p->reader->by_piece)
        return got->zeros == 0 && got->n_extents == 0 && got->data.len > 0;
    return dc_extents_measure(p->extents, p->n_extents, got->data.len, p->length, &len) &&
           len == p->length;
}

static int await_piece(struct dc_gw_export_piece *p, struct dc_err *err)
{
    struct dc_gw_export_reader *r = p->reader;

    dc_monitor_lock(&r->monitor);
    while (!p->over)
        dc_monitor_wait(&r->monitor);
    *err = p->err;
    dc_monitor_unlock(&r->monitor);
    if (err->kind != DC_OK)
        return -1;
    if (!p->got || (!p->got->ready && !r->by_piece))
        return dc_fail(err, DC_UNAVAILABLE, 0, "the agent is not ready yet");
    if (!read_extents(p))
        return dc_fail(err, DC_INTERNAL, 0, "the agent returned a different range");
    return strcmp(p->got->etag, r->etag) == 0
               ? 0
               : dc_fail(err, DC_CHANGED, 0, "the volume was modified during the download");
}

/* Waits until an agent serves the same file again, and resumes at `from`. */
static int reopen_export(struct dc_gw_export_reader *r, uint64_t from, struct dc_err *err)
{
    uint64_t until = dc_clock_ns() + RECONNECT_TIMEOUT_NS, end = r->end;
    char etag[sizeof r->etag];
    int status;

    memcpy(etag, r->etag, sizeof etag);
    for (unsigned i = 0; i < DC_GW_AHEAD; i++)
        drop_piece(&r->piece[i]);
    while (dc_clock_ns() < until) {
        dc_gw_agent_unref(r->gw->agents, dc_steal(r->agent));
        dc_err_clear(err);
        if (locate_server(r, &status, err) == 0 && describe_file(r, &status, err) == 0) {
            if (strcmp(etag, r->etag) != 0)
                return dc_fail(err, DC_CHANGED, 0,
                               "the volume was modified during the download");
            start_prefetch(r, from, end);
            return 0;
        }
        if (status != UNAVAILABLE)
            return -1;
        (void)poll(NULL, 0, RETRY_MS);
    }
    return -1;
}

int dc_gw_export_read(struct dc_gw_export_reader *r, const struct dc_gw_export_piece **ret,
                      struct dc_err *err)
{
    struct dc_gw_export_piece *p = &r->piece[r->next_piece];
    uint64_t from = p->offset - p->skipped;

    while (await_piece(p, err) != 0) {
        if (err->kind == DC_CHANGED || err->kind == DC_DENIED || err->kind == DC_INTERNAL ||
            reopen_export(r, from, err) != 0)
            return -1;
        p = &r->piece[r->next_piece];
    }
    *ret = p;
    return 0;
}

/*
 * Returns how many bytes or pieces at `r->next` are zeros, according to a piece that was
 * delivered. Never includes the last one, so that a piece follows them.
 */
static uint64_t count_skippable(const struct dc_gw_export_reader *r,
                                const struct dc_gw_export_piece *p)
{
    const uint64_t requested = r->next - (p->offset + p->length), zeros = p->got->zeros_after;

    if (r->next >= r->end || zeros <= requested)
        return 0;
    return DC_MIN(zeros - requested, r->end - r->next - 1);
}

void dc_gw_export_next(struct dc_gw_export_reader *r)
{
    struct dc_gw_export_piece *p = &r->piece[r->next_piece];
    const uint64_t skip = count_skippable(r, p);

    drop_piece(p);
    if (r->next < r->end)
        request_piece(r, p, skip);
    r->next_piece = (r->next_piece + 1) % DC_GW_AHEAD;
}

void dc_gw_export_close(struct dc_gw_export_reader *r)
{
    for (unsigned i = 0; i < DC_GW_AHEAD; i++)
        drop_piece(&r->piece[i]);
    dc_gw_agent_unref(r->gw->agents, r->agent);
    dc_monitor_done(&r->monitor);
}
