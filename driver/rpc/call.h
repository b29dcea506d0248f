// SPDX-License-Identifier: Apache-2.0
/* rpc/call.h - what server.c, call.c and health.c share. */
#pragma once
#include "rpc/tls.h"

struct dc_rpc_health;

struct dc_rpc_server {
    grpc_server *grpc;
    grpc_completion_queue *cq;
    pthread_t thread;
    bool thread_runs;
    struct dc_rpc_workers **workers; /* of each service, or one for all */
    unsigned n_workers;
    struct dc_rpc_unix *listener;  /* NULL on TCP  */
    struct dc_rpc_server_tls *tls; /* NULL on unix */
    char *peer_name;               /* NULL: anyone whose certificate is valid */
    const struct dc_rpc_guest *guests;
    unsigned n_guests;
    const struct dc_rpc_service *services;
    unsigned n_services;
    struct dc_rpc_health *health; /* NULL: not offered */
    bool log_calls;
    int port;
    _Atomic bool closing; /* no new calls         */
    _Atomic bool cut;     /* the grace is over    */
    struct dc_rpc_tag down_tag;
    struct dc_monitor monitor; /* guards all below */
    bool down;                 /* the library has let go of every connection */
    unsigned live;  /* calls that have come and are not yet freed; without watches of health */
    unsigned calls; /* in memory, with those that are expected: each may start a batch       */
};

/* A call has come (+1) or is freed (-1). */
void dc_rpc_server_count(struct dc_rpc_server *server, int change);
/* Memory of a call was taken (+1) or given back (-1). */
void dc_rpc_server_hold(struct dc_rpc_server *server, int change);

/* Ask the library for one more incoming call; false when out of memory or shutting down. */
bool dc_rpc_call_expect(struct dc_rpc_server *server);

enum dc_rpc_send { DC_RPC_SEND_IDLE, DC_RPC_SEND_RUNNING, DC_RPC_SEND_OK, DC_RPC_SEND_FAILED };

/* A call of grpc.health.v1.Health.Watch; guarded by its health's lock. */
struct dc_rpc_watch {
    struct dc_rpc_call *next, **prev; /* in the list of watches; prev NULL: not in it */
    unsigned which;                   /* the service it asks for */
    int told;                         /* the last status sent    */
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
    struct dc_rpc_range bulk; /* in payload */
    struct dc_rpc_bulk reply; /* release NULL: none */
    grpc_slice status_text;
    grpc_metadata trailing;
    int was_cancelled; /* written by the library before closed runs */

    const struct dc_rpc_service *service;
    const struct dc_rpc_method *method;
    const ProtobufCMethodDescriptor *desc;
    enum dc_rpc_health_method health;
    struct dc_rpc_watch watch;
    uint64_t since_ns;
    bool headers_sent;
    bool counted;   /* among the server's live calls */
    bool owes_slot; /* no memory for the next call's slot: made when this one is freed */
    _Atomic bool cancelled;
    _Atomic unsigned refs;

    struct dc_monitor monitor; /* guards send */
    enum dc_rpc_send send;
};

/* The last batch: the reply in call->out when there is one, and the status. */
void dc_rpc_call_finish(struct dc_rpc_call *call, const struct dc_err *err);
void dc_rpc_call_refuse(struct dc_rpc_call *call, enum dc_err_kind kind, const char *text);

/* --- health.c: all of it on the completion queue's thread, no worker is needed --- */

int dc_rpc_health_new(const struct dc_rpc_service *services, unsigned n,
                      struct dc_rpc_health **ret, struct dc_err *err);
/* Once every call is gone. NULL is allowed, here and below. */
void dc_rpc_health_free(struct dc_rpc_health *health);
/* Answer a call whose request has come. */
void dc_rpc_health_answer(struct dc_rpc_health *health, struct dc_rpc_call *call);
/* The client of a watch has gone. */
void dc_rpc_health_closed(struct dc_rpc_health *health, struct dc_rpc_call *call);
/* A watch's message is home. */
void dc_rpc_health_sent(struct dc_rpc_health *health, struct dc_rpc_call *call, bool ok);
/* As dc_rpc_health_set() says. */
void dc_rpc_health_note(struct dc_rpc_health *health, const char *service, bool serving);
/* Nothing is SERVING any more, whatever is set from now on. */
void dc_rpc_health_stopping(struct dc_rpc_health *health);
/* End the watches, and those that may still come; false when there were none. */
bool dc_rpc_health_end(struct dc_rpc_health *health);
