// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/rpc.h - gRPC services over protobuf-c messages; rpc_client.h has the calls. The only room
 * that includes gRPC headers; everyone else sees these two files and the generated *.pb-c.h.
 *
 * Messages are protobuf-c structs. Strings received are valid UTF-8 without NUL, and every
 * message is at most DC_RPC_MAX_MESSAGE bytes: a call that breaks either fails before a handler
 * sees it.
 *
 * Server threads: one completion-queue thread, which runs handlers of quick methods alone, and a
 * bounded pool of workers; a handler runs on a worker and may block. Client calls: dc_rpc_call() blocks its
 * thread; dc_rpc_async_start() runs its callbacks on the client's own thread.
 */
#pragma once
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

#include "decant/err.h"
#include "rpc/rpc_client.h"

#define DC_RPC_MAX_MESSAGE (1u << 20)

/* Once per process, before any other call and after signals are blocked; pairs with _exit. */
void dc_rpc_init(void);
void dc_rpc_exit(void);
/* Give back pages that only the start has needed. For main(), once everything runs. Takes milliseconds. */
void dc_rpc_settle(void);
/* Keep some MiB that were freed for what comes next. For main() of a program that moves images. */
void dc_rpc_keep_memory(void);

struct dc_rpc_call; /* one incoming call; valid until its handler returns */

/*
 * Answer one unary call: fill reply (already initialised; strings and arrays from malloc, freed
 * by the runtime with the message) and return 0, or record why not in *err and return -1: its
 * kind becomes the gRPC status, its text the message.
 */
typedef int dc_rpc_unary_fn(void *service, struct dc_rpc_call *call,
                            const ProtobufCMessage *req, ProtobufCMessage *reply,
                            struct dc_err *err);

/* Answer a server-streaming call: dc_rpc_send() as often as wanted, then return. */
typedef int dc_rpc_stream_fn(void *service, struct dc_rpc_call *call,
                             const ProtobufCMessage *req, struct dc_err *err);

struct dc_rpc_method {
    const char *name;       /* as in the .proto file; NULL ends the table */
    dc_rpc_unary_fn *unary; /* exactly one of the two                     */
    dc_rpc_stream_fn *stream;
    uint32_t bulk; /* number of a bytes field that is in dc_rpc_bulk(), not in req; 0: none */
    bool quick;    /* unary, and never waits: answered by the thread that receives calls   */
};

/* Methods of the descriptor that are not in the table answer UNIMPLEMENTED. */
struct dc_rpc_service {
    const ProtobufCServiceDescriptor *desc;
    const struct dc_rpc_method *methods;
    void *service; /* given to each handler */
};

/*
 * Send one message of a stream and wait until it is on its way (flow control).
 * Fails with DC_CANCELLED when the client is gone. Handler's thread only.
 */
int dc_rpc_send(struct dc_rpc_call *call, const ProtobufCMessage *msg, struct dc_err *err);

/* True once the client has cancelled, is gone or its deadline has passed. Any thread. */
bool dc_rpc_cancelled(const struct dc_rpc_call *call);

/*
 * DC_DENIED unless the client's certificate is of this common name: for guests whose names begin
 * alike. A server that knows no names asks for none.
 */
int dc_rpc_check_caller(const struct dc_rpc_call *call, const char *common_name,
                        struct dc_err *err);

/*
 * The method's bulk field, as it has come: nothing was copied. How many bytes it has, and the pieces
 * from its byte `at` on, at most `cap` of them: *ret_n, valid until the handler returns. A field that
 * stands twice or behind other large ones is in req all the same. Handler's thread only.
 */
size_t dc_rpc_bulk_len(const struct dc_rpc_call *call);
void dc_rpc_bulk(const struct dc_rpc_call *call, size_t at, struct iovec *to, size_t cap,
                 size_t *ret_n);

/* Take a bytes field out of a unary method's reply, and send it from where it is. Once a call; handler's thread only. */
void dc_rpc_reply_bytes(struct dc_rpc_call *call, uint32_t field, ProtobufCBinaryData *bytes);

struct dc_rpc_server;

/* A peer beside tls.peer_name, who may call one service and no other. */
struct dc_rpc_guest {
    const char *name; /* the common name, or with `begins` its beginning */
    bool begins;
    const ProtobufCServiceDescriptor *service;
};

struct dc_rpc_server_config {
    const char *endpoint;  /* "unix:///abs/path.sock" or "ADDRESS:PORT" (port 0: any)  */
    struct dc_rpc_tls tls; /* required for TCP                                         */
    const struct dc_rpc_service *services;
    unsigned n_services;
    unsigned workers; /* handlers at once, 1..256                                 */
    unsigned queue;   /* calls that may wait, better not 0; beyond: UNAVAILABLE    */
    bool apart;       /* so many for each service, whose calls then do not wait for others' */
    const struct dc_rpc_guest *guests; /* TLS; outlive the server */
    unsigned n_guests;
    bool log_calls;       /* one redacted debug line a call                           */
    bool health;          /* offer grpc.health.v1, too: see dc_rpc_health_set()       */
    uint32_t max_request; /* bytes of a request; 0: DC_RPC_MAX_MESSAGE         */
    /*
     * unix: users who may connect beside root and this process's own, at most
     * DC_RPC_UIDS_MAX. With any, the socket's mode is 0666 and its folder's mode counts.
     */
    const uid_t *allow_uids;
    unsigned n_allow_uids;
};
#define DC_RPC_UIDS_MAX 16

/*
 * Listen and serve. A unix socket is made with mode 0600 and guarded by a lock on PATH.lock: a
 * live server's socket is never taken over (DC_BUSY), a stale one is. Whoever connects to it as a
 * user who may not (SO_PEERCRED) is cut off, with a warning in the log. *ret is the caller's
 * until dc_rpc_server_stop(). Services' memory must outlive the server.
 */
int dc_rpc_server_start(const struct dc_rpc_server_config *config, struct dc_rpc_server **ret,
                        struct dc_err *err);
/* The port in use, for "ADDRESS:0". */
int dc_rpc_server_port(const struct dc_rpc_server *server);
/*
 * Whether a service ("package.Service"; "": the server as a whole; NULL: all and each) is told
 * to be SERVING, as each is from the start until the server stops. For a server without health
 * and for a service it does not have: nothing happens. Any thread.
 */
void dc_rpc_health_set(struct dc_rpc_server *server, const char *service, bool serving);
/*
 * Take no new calls, let running ones finish for grace_ms, cancel the rest, free. NULL is
 * allowed. Not from a handler.
 */
void dc_rpc_server_stop(struct dc_rpc_server *server, uint32_t grace_ms);
