// SPDX-License-Identifier: Apache-2.0
/* rpc/client.h - what client.c and async.c share. */
#pragma once
#include <pthread.h>

#include "rpc/tls.h"

/* A channel and its certificates; replaced when they change, closed with its last call. */
struct dc_rpc_channel {
    grpc_channel *grpc;
    uint64_t stamp; /* of the certificates */
    unsigned refs;
};

struct dc_rpc_client {
    char *target, *tls_dir, *peer_name; /* the last two may be NULL */
    struct dc_rpc_tls tls;              /* of them */
    struct dc_monitor monitor;          /* guards all below and every channel's refs */
    struct dc_rpc_channel *channel;
    uint64_t looked_ns; /* when its certificates were last compared with the files */

    grpc_completion_queue *cq; /* of asynchronous calls; NULL before the first */
    pthread_t thread;
    struct dc_rpc_async *running; /* a list, doubly linked */

    pthread_mutex_t why_lock; /* guards what follows; never taken with the other */
    uint64_t why_ns;          /* of the last look at the server, 0: none         */
    char why[DC_RPC_WHY_MAX]; /* what it has shown; "": nothing                  */
};

/* The present channel, with new certificates when there are such. *ret: put it back. */
int dc_rpc_channel_get(struct dc_rpc_client *client, struct dc_rpc_channel **ret,
                       struct dc_err *err);
void dc_rpc_channel_put(struct dc_rpc_client *client, struct dc_rpc_channel *channel);

/* Put in front of a failure what is wrong with the certificates, if that is it; return -1. */
int dc_rpc_client_explain(struct dc_rpc_client *client, const struct dc_rpc_status *status,
                          struct dc_err *err);

int dc_rpc_method_find(const ProtobufCServiceDescriptor *service, const char *name,
                       const ProtobufCMethodDescriptor **ret, struct dc_err *err);
/* A call on the channel, or NULL when out of memory for its name. */
grpc_call *dc_rpc_call_new(struct dc_rpc_channel *channel, grpc_completion_queue *cq,
                           const ProtobufCServiceDescriptor *service, const char *method,
                           uint32_t timeout_ms);

/* async.c: cancel every running call, wait for their done(), end the thread. */
void dc_rpc_async_stop(struct dc_rpc_client *client);
