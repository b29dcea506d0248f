// SPDX-License-Identifier: Apache-2.0
/*
 * test_delta_query.c - a token reaches a snapshot metadata service only if the API server does
 * not accept it, and only a complete, consistent stream gives a result.
 */
#include <stdio.h>
#include <string.h>

#include "base/num.h"
#include "lib/test.h"
#include "proto/snapshot_metadata.pb-c.h"
#include "rpc/msg.h"
#include "rpc/rpc.h"
#include "shared/snapshot_metadata/delta_query.h"
#include "unit/kube/kube_fixture.h"

#define CAPACITY (4 << 20)
/* The first line of a PEM certificate. */
#define CA "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0t"
#define SERVICE_WITH(address, audience, ca)                                    \
    {                                                                          \
        BODY("{\"spec\":{\"address\":\"" address "\",\"audience\":\"" audience \
             "\",\"caCert\":\"" ca "\"}}")                                     \
    }
#define SERVICE SERVICE_WITH("127.0.0.1:1", "driver", CA)
#define TOKEN                                       \
    {                                               \
        BODY("{\"status\":{\"token\":\"secret\"}}") \
    }
#define ACCEPTED                                      \
    {                                                 \
        BODY("{\"status\":{\"authenticated\":true}}") \
    }
#define REJECTED                           \
    {                                      \
        BODY("{\"status\":{\"user\":{}}}") \
    }
#define MISSING                   \
    {                             \
        .status = 404, BODY("{}") \
    }

/* The one range in a response of the service. */
struct range {
    int64_t capacity, offset, size;
};

static struct {
    const struct range *ranges; /* They end with a capacity of 0. */
    enum dc_err_kind end;
    unsigned calls, results;
    size_t requests;
    int bits; /* The first byte of the bitmap, or -1 if there is none. */
    struct dc_err err;
} world;

__typeof__(dc_rpc_async_start) __wrap_dc_rpc_async_start;
int __wrap_dc_rpc_async_start(struct dc_rpc_client *client,
                              const ProtobufCServiceDescriptor *service, const char *method,
                              const ProtobufCMessage *req, uint32_t timeout_ms,
                              const struct dc_rpc_events *events, struct dc_rpc_async **ret,
                              struct dc_err *err)
{
    const Snapshotmetadata__GetMetadataDeltaRequest *request = (const void *)req;

    (void)client, (void)service, (void)method, (void)ret, (void)err;
    world.calls++;
    assert_int_equal(timeout_ms, 1234);
    assert_string_equal(request->security_token, "secret");
    for (const struct range *r = world.ranges; r && r->capacity != 0; r++) {
        Snapshotmetadata__GetMetadataDeltaResponse response =
            SNAPSHOTMETADATA__GET_METADATA_DELTA_RESPONSE__INIT;
        Snapshotmetadata__BlockMetadata block = SNAPSHOTMETADATA__BLOCK_METADATA__INIT;
        Snapshotmetadata__BlockMetadata *blocks[] = {&block};

        block.byte_offset = r->offset;
        block.size_bytes = r->size;
        response.volume_capacity_bytes = r->capacity;
        response.block_metadata = blocks;
        response.n_block_metadata = 1;
        events->message(events->arg, dc_msg_copy(&response.base));
    }
    events->done(events->arg, &(struct dc_err){.kind = world.end});
    return 0;
}

static void record_result(void *arg, struct dc_block_map *map, const struct dc_err *err)
{
    (void)arg;
    world.results++;
    world.bits = map ? map->bits[0] : -1;
    world.err = *err;
    assert_null(strstr(err->msg, "secret"));
}

/* Returns the first byte of the bitmap, or -1 if the changes are unknown. */
static int run_query(const struct t_reply *script, size_t n, int64_t capacity)
{
    const struct dc_delta_request request = {"d", "system", "n", "v2", "h1", capacity, 1234};
    struct dc_delta_query *query;
    struct kube_fixture fx;
    struct dc_err err = {0};

    world.calls = world.results = 0;
    kube_begin(&fx, script, n);
    assert_int_equal(
        dc_delta_query_start(fx.loop, fx.kube, &request, record_result, NULL, &query, &err), 0);
    assert_true(kube_reaches(&fx, &world.results, 1, 60000));
    world.requests = t_server_requests(fx.server);
    if (script[0].status == 404)
        assert_non_null(strstr(t_server_request(fx.server, 1),
                               "/cbt.storage.k8s.io/v1alpha1/snapshotmetadataservices/d "));
    dc_delta_query_free(query);
    kube_end(&fx);
    return world.bits;
}

TEST(the_service_is_not_called_in_doubt)
{
    static const struct {
        const char *message;
        size_t n;
        struct t_reply script[4];
    } rows[] = {
        {"has no SnapshotMetadataService", 2, {MISSING, MISSING}},
        {"itself accepts", 1, {SERVICE_WITH("127.0.0.1:1", "", CA)}},
        {"HOST:PORT", 1, {SERVICE_WITH("", "driver", CA)}},
        {"HOST:PORT", 1, {SERVICE_WITH("dns:///127.0.0.1:1", "driver", CA)}},
        {"no PEM certificate", 1, {SERVICE_WITH("127.0.0.1:1", "driver", "")}},
        {"", 2, {SERVICE, {.status = 403, BODY("{}")}}},
        {"rejects the new token", 3, {SERVICE, TOKEN, REJECTED}},
        {"itself accepts", 4, {SERVICE, TOKEN, ACCEPTED, ACCEPTED}},
        {"itself accepts", 4, {SERVICE, TOKEN, ACCEPTED, {BODY("{}")}}},
        {"", 4, {SERVICE, TOKEN, ACCEPTED, {.status = 403, BODY("{}")}}},
    };

    for (size_t i = 0; i < DC_LEN(rows); i++) {
        assert_int_equal(run_query(rows[i].script, rows[i].n, CAPACITY), -1);
        assert_int_equal(world.calls, 0);
        assert_int_equal(world.requests, rows[i].n);
        assert_non_null(strstr(world.err.msg, rows[i].message));
    }
}

TEST(only_a_complete_and_consistent_stream_counts)
{
    static const struct t_reply script[] = {MISSING, SERVICE, TOKEN, ACCEPTED, REJECTED};
    static const struct {
        int64_t capacity;
        struct range ranges[4];
        enum dc_err_kind end;
        int bits;
    } rows[] = {
        {CAPACITY, {{CAPACITY, 0, 1}, {CAPACITY, CAPACITY - 1, 1}}, DC_OK, 0x81},
        {0, {{CAPACITY, 0, 1}}, DC_OK, 1},
        {CAPACITY, {{0}}, DC_OK, 0},
        {0, {{0}}, DC_OK, -1},
        {CAPACITY, {{CAPACITY, 0, 1}}, DC_TIMEOUT, -1},
        {CAPACITY, {{CAPACITY, 0, 1}}, DC_UNAVAILABLE, -1},
        {CAPACITY, {{CAPACITY + 1, 0, 1}}, DC_OK, -1},
        {0, {{CAPACITY, 0, 1}, {CAPACITY + 1, 1, 1}}, DC_OK, -1},
        {CAPACITY, {{CAPACITY, 9, 1}, {CAPACITY, 0, 1}, {CAPACITY, 20, 1}}, DC_OK, -1},
    };

    dc_rpc_init();
    for (size_t i = 0; i < DC_LEN(rows); i++) {
        world.ranges = rows[i].ranges;
        world.end = rows[i].end;
        assert_int_equal(run_query(script, DC_LEN(script), rows[i].capacity), rows[i].bits);
        assert_int_equal(world.calls, 1);
    }
    dc_rpc_exit();
}
