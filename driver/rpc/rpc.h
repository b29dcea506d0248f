// SPDX-License-Identifier: Apache-2.0
/*
 * rpc/rpc.h - gRPC servers for protobuf-c messages. rpc_client.h has the client API. Only this
 * directory includes gRPC headers.
 *
 * Received strings are valid UTF-8 without NUL, and messages are at most DC_RPC_MAX_MESSAGE
 * bytes. Other calls fail before they reach a handler.
 *
 * A server has one completion queue thread, which also runs `quick` handlers, and a bounded
 * pool of workers for handlers that may block. On the client side, dc_rpc_call() blocks, and
 * dc_rpc_async_start() runs its callbacks on the client's own thread.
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

/*
 * Call once per process, after blocking signals and before any other function here. Pair it
 * with dc_rpc_exit().
 */
void dc_rpc_init(void);
void dc_rpc_exit(void);
/*
 * Releases library pages that were needed only during startup. Call from main() once everything
 * runs. Takes milliseconds.
 */
void dc_rpc_release_startup_memory(void);
/*
 * Makes malloc() keep a few MiB of freed memory for reuse. Call from main() in programs that
 * transfer images.
 */
void dc_rpc_keep_memory(void);

struct dc_rpc_call; /* An incoming call. Valid until its handler returns. */

/*
 * Handler for a unary call. Fill in the initialised `reply` and return 0. Allocate its strings
 * and arrays with malloc(): the runtime frees them. On failure, set `*err` and return -1. Its
 * kind and text become the gRPC status.
 */
typedef int dc_rpc_unary_fn(void *service, struct dc_rpc_call *call,
                            const ProtobufCMessage *req, ProtobufCMessage *reply,
                            struct dc_err *err);

/* Handler for a server-streaming call. Call dc_rpc_send() for each message, then return. */
typedef int dc_rpc_stream_fn(void *service, struct dc_rpc_call *call,
                             const ProtobufCMessage *req, struct dc_err *err);

struct dc_rpc_method {
    const char *name;       /* As in the .proto file. NULL ends the table. */
    dc_rpc_unary_fn *unary; /* Set either `unary` or `stream`. */
    dc_rpc_stream_fn *stream;
    /* Number of a bytes field to read with dc_rpc_bulk() instead of unpacking, or 0. */
    uint32_t bulk;
    /* The unary handler never blocks, so it runs on the completion queue's thread. */
    bool quick;
};

/* Methods that are missing from `methods` return UNIMPLEMENTED. */
struct dc_rpc_service {
    const ProtobufCServiceDescriptor *desc;
    const struct dc_rpc_method *methods;
    void *service; /* Passed to each handler. */
};

/*
 * Sends one message of a stream, blocking for flow control. Fails with DC_CANCELLED if the
 * client is gone. Call only on the handler's thread.
 */
int dc_rpc_send(struct dc_rpc_call *call, const ProtobufCMessage *msg, struct dc_err *err);

/* Returns true once the call is cancelled, disconnected or past its deadline. Thread-safe. */
bool dc_rpc_cancelled(const struct dc_rpc_call *call);

/*
 * Fails with DC_DENIED unless the client's certificate has exactly this common name. Use it for
 * guests that were admitted by prefix. Always succeeds if the server has no `peer_name`.
 */
int dc_rpc_check_caller(const struct dc_rpc_call *call, const char *common_name,
                        struct dc_err *err);

/*
 * Zero-copy access to the request's bulk field. dc_rpc_bulk() stores up to `cap` slices,
 * starting at byte `at`, in `to`, and their count in `*ret_n`. They are valid until the handler
 * returns. Call only on the handler's thread.
 *
 * If the field occurs twice or follows other large fields, it is unpacked into the request
 * instead.
 */
size_t dc_rpc_get_bulk_len(const struct dc_rpc_call *call);
void dc_rpc_bulk(const struct dc_rpc_call *call, size_t at, struct iovec *to, size_t cap,
                 size_t *ret_n);

/*
 * Takes ownership of a bytes field of a unary reply, and sends it without copying. Call at most
 * once per call, on the handler's thread.
 */
void dc_rpc_reply_bytes(struct dc_rpc_call *call, uint32_t field, ProtobufCBinaryData *bytes);

struct dc_rpc_server;

/* A client other than `tls.peer_name` that may call one service only. */
struct dc_rpc_guest {
    const char *name; /* The certificate's common name, or its prefix if `is_prefix` is set. */
    bool is_prefix;
    const ProtobufCServiceDescriptor *service;
};

struct dc_rpc_server_config {
    /* "unix:///abs/path.sock" or "ADDRESS:PORT". Port 0 picks a free port. */
    const char *endpoint;
    struct dc_rpc_tls tls; /* Required for TCP. */
    const struct dc_rpc_service *services;
    unsigned n_services;
    unsigned workers; /* Maximum concurrent handlers, 1 to 256. */
    /* Calls that may wait for a worker, preferably not 0. Others get UNAVAILABLE. */
    unsigned queue;
    bool pool_per_service;             /* Give each service its own workers and queue. */
    const struct dc_rpc_guest *guests; /* TLS only. Must outlive the server. */
    unsigned n_guests;
    bool log_calls;       /* Log each call at debug level, without secrets. */
    bool health;          /* Also serve grpc.health.v1. See dc_rpc_health_set(). */
    uint32_t max_request; /* Request size limit in bytes, or 0 for DC_RPC_MAX_MESSAGE. */
    /*
     * Up to DC_RPC_UIDS_MAX users who may connect to a Unix socket, besides root and the
     * process's own user. If any are given, the socket gets mode 0666. Its directory's
     * permissions still apply.
     */
    const uid_t *allow_uids;
    unsigned n_allow_uids;
};
#define DC_RPC_UIDS_MAX 16

/*
 * Starts a server, which runs until dc_rpc_server_stop(). The services must outlive it.
 *
 * A Unix socket gets mode 0600 and is protected by a lock on PATH.lock. A stale socket is
 * replaced, and a live one causes DC_BUSY. Unauthorised users (see SO_PEERCRED) are
 * disconnected and logged.
 */
int dc_rpc_server_start(const struct dc_rpc_server_config *config, struct dc_rpc_server **ret,
                        struct dc_err *err);
/* Returns the listening port, which is useful with "ADDRESS:0". */
int dc_rpc_server_port(const struct dc_rpc_server *server);
/*
 * Sets the health status of "package.Service", of the whole server (""), or of everything
 * (NULL). The initial status is SERVING. Does nothing if the service is unknown or health
 * checking is off. Thread-safe.
 */
void dc_rpc_health_set(struct dc_rpc_server *server, const char *service, bool serving);
/*
 * Rejects new calls, gives running ones `grace_ms` to finish, cancels the rest and frees the
 * server. Accepts NULL. Do not call from a handler.
 */
void dc_rpc_server_stop(struct dc_rpc_server *server, uint32_t grace_ms);
