// SPDX-License-Identifier: Apache-2.0
/* rpc/call.h - server internals shared by server.c, call.c and health.c. */
#pragma once
#include "rpc/tls.h"

struct dc_rpc_health;

struct dc_rpc_server {
    grpc_server *grpc;
    grpc_completion_queue *cq;
    pthread_t thread;
    bool thread_runs;
    struct dc_rpc_workers **workers; /* One thread pool per service, or a single shared one. */
    unsigned n_workers;
    struct dc_rpc_unix *listener;  /* NULL for TCP. */
    struct dc_rpc_server_tls *tls; /* NULL for a Unix socket. */
    char *peer_name; /* Required client common name, or NULL to accept any valid certificate. */
    const struct dc_rpc_guest *guests;
    unsigned n_guests;
    const struct dc_rpc_service *services;
    unsigned n_services;
    struct dc_rpc_health *health; /* NULL if the health service is disabled. */
    bool log_calls;
    int port;
    _Atomic bool closing;       /* New calls are rejected. */
    _Atomic bool grace_expired; /* The shutdown grace period has expired. */
    struct dc_rpc_tag down_tag;
    struct dc_monitor monitor; /* Protects the fields below. */
    bool down;                 /* gRPC has closed all connections. */
    unsigned live; /* Received calls that are not yet freed, excluding health watches. */
    /* Allocated calls, including those waiting for a client. Each may still start a batch. */
    unsigned calls;
};

/* Adjusts the number of active calls: +1 when one arrives, -1 when it is freed. */
void dc_rpc_server_count_active_call(struct dc_rpc_server *server, int change);
/* Adjusts the number of allocated call structs by +1 or -1. */
void dc_rpc_server_count_allocated_call(struct dc_rpc_server *server, int change);

/* Asks gRPC for one more incoming call. Returns false if out of memory or shutting down. */
bool dc_rpc_call_expect(struct dc_rpc_server *server);

enum dc_rpc_send { DC_RPC_SEND_IDLE, DC_RPC_SEND_RUNNING, DC_RPC_SEND_OK, DC_RPC_SEND_FAILED };

/* State of a grpc.health.v1.Health.Watch call. Protected by the health service's lock. */
struct dc_rpc_watch {
    /* Links in the list of watches. `prev` is NULL while unlinked. */
    struct dc_rpc_call *next, **prev;
    unsigned service_index; /* Index of the watched service. */
    int sent_status;        /* The last status sent. */
    bool sending, over;
};

enum dc_rpc_health_method { DC_RPC_HEALTH_NONE, DC_RPC_HEALTH_CHECK, DC_RPC_HEALTH_WATCH };

struct dc_rpc_call {
    struct dc_rpc_server *server;
    grpc_call *call;
    grpc_call_details details;
    grpc_metadata_array metadata;
    struct dc_rpc_tag requested, received, closed, sent, finished;
    struct dc_rpc_job job;
    grpc_byte_buffer *payload, *out;
    struct dc_rpc_range bulk; /* Position of the zero-copy field in `payload`. */
    struct dc_rpc_bulk reply; /* Zero-copy response field. Unused if `release` is NULL. */
    grpc_slice status_text;
    grpc_metadata trailing;
    int was_cancelled; /* Written by gRPC before the `closed` tag completes. */

    const struct dc_rpc_service *service;
    const struct dc_rpc_method *method;
    const ProtobufCMethodDescriptor *desc;
    enum dc_rpc_health_method health;
    struct dc_rpc_watch watch;
    uint64_t since_ns;
    bool headers_sent;
    bool counted; /* Included in the server's count of active calls. */
    /* Requesting the next incoming call failed. Retry when this one is freed. */
    bool owes_slot;
    _Atomic bool cancelled;
    _Atomic unsigned refs;

    struct dc_monitor monitor; /* Protects `send`. */
    enum dc_rpc_send send;
};

/* Ends the call by sending the response in `call->out`, if any, and the status. */
void dc_rpc_call_finish(struct dc_rpc_call *call, const struct dc_err *err);
void dc_rpc_call_refuse(struct dc_rpc_call *call, enum dc_err_kind kind, const char *text);

/* --- health.c: serves calls on the completion queue's thread, without a worker --- */

int dc_rpc_health_new(const struct dc_rpc_service *services, unsigned n,
                      struct dc_rpc_health **ret, struct dc_err *err);
/* Call after all calls have been freed. Accepts NULL. */
void dc_rpc_health_free(struct dc_rpc_health *health);
/* Handles a received Check or Watch request. */
void dc_rpc_health_answer(struct dc_rpc_health *health, struct dc_rpc_call *call);
/* Handles the disconnection of a watch's client. */
void dc_rpc_health_closed(struct dc_rpc_health *health, struct dc_rpc_call *call);
/* Handles the completion of a watch's send operation. */
void dc_rpc_health_sent(struct dc_rpc_health *health, struct dc_rpc_call *call, bool ok);
/* Implements dc_rpc_health_set(). */
void dc_rpc_health_update(struct dc_rpc_health *health, const char *service, bool serving);
/* Reports all services as NOT_SERVING permanently. Accepts NULL. */
void dc_rpc_health_stopping(struct dc_rpc_health *health);
/* Ends all watches and rejects new ones. Returns false if there were none. Accepts NULL. */
bool dc_rpc_health_end(struct dc_rpc_health *health);
