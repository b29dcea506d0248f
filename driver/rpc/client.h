// SPDX-License-Identifier: Apache-2.0
/* rpc/client.h - client internals shared by client.c and async.c. */
#pragma once
#include <pthread.h>

#include "rpc/tls.h"

/*
 * A reference-counted gRPC channel. It is replaced when the certificates change, and closed
 * after its last call.
 */
struct dc_rpc_channel {
    grpc_channel *grpc;
    uint64_t stamp; /* dc_rpc_tls_stamp() when the channel was created. */
    unsigned refs;
};

struct dc_rpc_client {
    char *target, *tls_dir, *peer_name; /* `tls_dir` and `peer_name` may be NULL. */
    struct dc_rpc_tls tls;              /* Points to the strings above. */
    /* Protects the fields down to `running`, and each channel's `refs`. */
    struct dc_monitor monitor;
    struct dc_rpc_channel *channel;
    uint64_t certs_checked_ns; /* When the certificates were last checked for changes. */

    grpc_completion_queue *cq; /* For asynchronous calls. Created on first use. */
    pthread_t thread;
    struct dc_rpc_async *running; /* Doubly linked list of calls in progress. */

    /* Protects the fields below. Never held together with `monitor`. */
    pthread_mutex_t diagnosis_lock;
    uint64_t diagnosis_ns; /* Time of the last TLS diagnosis, or 0. */
    /* Result of the last TLS diagnosis. Empty if it found nothing. */
    char diagnosis[DC_RPC_DIAGNOSIS_MAX];
};

/*
 * Returns the current channel, recreating it if the certificates have changed. Release it with
 * dc_rpc_channel_put().
 */
int dc_rpc_channel_get(struct dc_rpc_client *client, struct dc_rpc_channel **ret,
                       struct dc_err *err);
void dc_rpc_channel_put(struct dc_rpc_client *client, struct dc_rpc_channel *channel);

/* Prefixes `err` with a diagnosis if a certificate problem caused the failure. Returns -1. */
int dc_rpc_client_explain(struct dc_rpc_client *client, const struct dc_rpc_status *status,
                          struct dc_err *err);

int dc_rpc_method_find(const ProtobufCServiceDescriptor *service, const char *name,
                       const ProtobufCMethodDescriptor **ret, struct dc_err *err);
/* Creates a call on the channel. Returns NULL if out of memory. */
grpc_call *dc_rpc_call_new(struct dc_rpc_channel *channel, grpc_completion_queue *cq,
                           const ProtobufCServiceDescriptor *service, const char *method,
                           uint32_t timeout_ms);

/*
 * Cancels all asynchronous calls, waits for their done() callbacks and stops the client's
 * thread.
 */
void dc_rpc_async_stop(struct dc_rpc_client *client);
