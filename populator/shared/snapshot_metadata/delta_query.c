// SPDX-License-Identifier: Apache-2.0
/*
 * shared/snapshot_metadata/delta_query.c - calls GetMetadataDelta, and collects its stream.
 *
 * From the start of the call until on_stream_end(), `map` and `err` belong to the gRPC client's
 * thread. The loop's thread checks for that end with a timer, which unlike posted work can be
 * withdrawn when the query is freed.
 */
#include "shared/snapshot_metadata/delta_query.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/num.h"
#include "base/system/required_memory.h"
#include "decant/cleanup.h"
#include "proto/snapshot_metadata.pb-c.h"
#include "rpc/rpc.h"

#define POLL_MS 50
/* A range takes at most 22 bytes, so this keeps a response far below gRPC's limit. */
#define RANGES_PER_RESPONSE 4096

struct dc_delta_query {
    struct dc_loop *loop;
    dc_delta_done_fn *done;
    void *arg;
    char *ns, *target_name, *base_handle;
    uint32_t timeout_ms;

    struct dc_metadata_lookup *lookup;
    char *address;
    struct dc_rpc_client *client;
    struct dc_rpc_async *call;
    struct dc_loop_timer poll;
    _Atomic bool has_ended, is_invalid;

    struct dc_block_map map;
    struct dc_err err;
};

static int add_response(struct dc_block_map *map,
                        const Snapshotmetadata__GetMetadataDeltaResponse *response,
                        struct dc_err *err)
{
    if (dc_block_map_set_capacity(map, response->volume_capacity_bytes, err) != 0)
        return -1;
    for (size_t i = 0; i < response->n_block_metadata; i++)
        if (dc_block_map_add_range(map, response->block_metadata[i]->byte_offset,
                                   response->block_metadata[i]->size_bytes, err) != 0)
            return -1;
    return 0;
}

static void on_response(void *arg, ProtobufCMessage *response)
{
    struct dc_delta_query *q = arg;

    if (!q->is_invalid && add_response(&q->map, (const void *)response, &q->err) != 0)
        q->is_invalid = true;
    protobuf_c_message_free_unpacked(response, NULL);
}

static void on_stream_end(void *arg, const struct dc_err *err)
{
    struct dc_delta_query *q = arg;

    if (!q->is_invalid)
        q->err = *err;
    q->has_ended = true;
}

static void check_for_end(struct dc_loop_timer *timer)
{
    struct dc_delta_query *q = dc_container_of(timer, struct dc_delta_query, poll);

    if (!q->has_ended) {
        if (q->is_invalid)
            dc_rpc_async_cancel(q->call);
        dc_loop_timer_arm(q->loop, &q->poll, POLL_MS);
        return;
    }
    if (q->err.kind == DC_OK && !q->map.bits)
        (void)dc_fail(&q->err, DC_REMOTE, 0, "the driver reports no capacity");
    if (q->err.kind != DC_OK)
        (void)dc_wrap(&q->err, "the snapshot metadata service at %s", q->address);
    q->done(q->arg, q->err.kind == DC_OK ? &q->map : NULL, &q->err);
}

static int call_service(struct dc_delta_query *q, const struct dc_metadata_service *service,
                        struct dc_err *err)
{
    Snapshotmetadata__GetMetadataDeltaRequest request =
        SNAPSHOTMETADATA__GET_METADATA_DELTA_REQUEST__INIT;
    const struct dc_rpc_events events = {
        .message = on_response, .done = on_stream_end, .arg = q};
    dc_autofree char *target = dc_xasprintf("dns:///%s", service->address);

    q->address = dc_xstrdup(service->address);
    request.security_token = (char *)(uintptr_t)service->token;
    request.namespace_ = q->ns;
    request.base_snapshot_id = q->base_handle;
    request.target_snapshot_name = q->target_name;
    request.max_results = RANGES_PER_RESPONSE;
    if (dc_rpc_client_new(target, &(struct dc_rpc_tls){.ca_pem = service->ca_pem}, &q->client,
                          err) != 0)
        return -1;
    return dc_rpc_async_start(q->client, &snapshotmetadata__snapshot_metadata__descriptor,
                              "GetMetadataDelta", &request.base, q->timeout_ms, &events,
                              &q->call, err);
}

static void on_service_found(void *arg, const struct dc_metadata_service *service,
                             const struct dc_err *err)
{
    struct dc_delta_query *q = arg;
    struct dc_err failure = *err;

    if (service && call_service(q, service, &failure) == 0)
        dc_loop_timer_arm(q->loop, &q->poll, POLL_MS);
    else
        q->done(q->arg, NULL, &failure);
}

int dc_delta_query_start(struct dc_loop *loop, struct dc_kube *kube,
                         const struct dc_delta_request *request, dc_delta_done_fn *done,
                         void *arg, struct dc_delta_query **ret, struct dc_err *err)
{
    struct dc_delta_query *q = dc_xcalloc(1, sizeof *q);

    q->loop = loop;
    q->done = done;
    q->arg = arg;
    q->ns = dc_xstrdup(request->ns);
    q->target_name = dc_xstrdup(request->target_name);
    q->base_handle = dc_xstrdup(request->base_handle);
    q->timeout_ms = request->timeout_ms;
    q->poll.fire = check_for_end;
    if ((request->capacity_bytes != 0 &&
         dc_block_map_set_capacity(&q->map, request->capacity_bytes, err) != 0) ||
        dc_metadata_lookup_start(kube, request->driver, request->account_ns, on_service_found,
                                 q, &q->lookup, err) != 0) {
        dc_delta_query_free(q);
        return -1;
    }
    *ret = q;
    return 0;
}

void dc_delta_query_free(struct dc_delta_query *query)
{
    if (!query)
        return;
    dc_loop_timer_disarm(query->loop, &query->poll);
    dc_rpc_client_free(query->client); /* Waits for on_stream_end(). */
    dc_rpc_async_free(query->call);
    dc_metadata_lookup_free(query->lookup);
    dc_block_map_done(&query->map);
    free(query->address);
    free(query->base_handle);
    free(query->target_name);
    free(query->ns);
    free(query);
}
