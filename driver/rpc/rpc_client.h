// SPDX-License-Identifier: Apache-2.0
/* rpc/rpc_client.h - gRPC clients for protobuf-c messages. Include it through rpc.h. */
#pragma once
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

struct dc_rpc_identity;

/*
 * TLS settings. The directory must contain ca.crt, tls.crt and tls.key in PEM format, as in a
 * kubernetes.io/tls Secret. Changed files are reloaded for new handshakes, so certificates can
 * be rotated without a restart.
 */
struct dc_rpc_tls {
    const char *dir; /* NULL means plaintext, which only Unix sockets allow. */
    /* The name required in the peer's certificate. Servers compare it with the common name. */
    const char *peer_name;
    /* Alternative to `dir` for clients. Must outlive the client. */
    struct dc_rpc_identity *identity;
    /*
     * Alternative to both, for a client without a certificate: the CAs of the server, whose
     * certificate must match the target's host. Must outlive the client.
     */
    const char *ca_pem;
};

/* Creates a holder for client certificates that do not come from files. */
int dc_rpc_identity_new(struct dc_rpc_identity **ret, struct dc_err *err);
void dc_rpc_identity_free(struct dc_rpc_identity *identity); /* Accepts NULL. */
/*
 * Copies the PEM texts for use in future handshakes. Fails with DC_BAD_INPUT, changing nothing,
 * if the certificate or key is invalid or they do not match. Thread-safe.
 */
int dc_rpc_identity_set(struct dc_rpc_identity *identity, const char *ca_crt,
                        const char *tls_crt, const char *tls_key, struct dc_err *err);

struct dc_rpc_client;

/*
 * Creates a client that connects lazily and reconnects automatically. The server need not be
 * running.
 */
int dc_rpc_client_new(const char *target, const struct dc_rpc_tls *tls,
                      struct dc_rpc_client **ret, struct dc_err *err);
/*
 * Returns true if the client is connected. A broken connection may not be noticed yet.
 * Thread-safe.
 */
bool dc_rpc_client_connected(struct dc_rpc_client *client);
/*
 * Cancels running calls, waits for their done() callbacks and frees the client. Accepts NULL.
 */
void dc_rpc_client_free(struct dc_rpc_client *client);

/*
 * Makes a unary call, blocking for up to `timeout_ms`. Free the response with
 * protobuf_c_message_free_unpacked(*ret, NULL). `ret_status`, unless NULL, receives the gRPC
 * status code. Thread-safe.
 *
 * Errors from Decant's servers keep their kind and text. For other servers, UNAVAILABLE maps to
 * DC_UNAVAILABLE, RESOURCE_EXHAUSTED to DC_EXHAUSTED, and other codes to their first entry in
 * DC_ERR_KINDS, or else DC_INTERNAL.
 *
 * After a failed TLS handshake, the error explains which certificate is wrong. That diagnosis
 * takes up to one more second.
 */
int dc_rpc_call(struct dc_rpc_client *client, const ProtobufCServiceDescriptor *service,
                const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                ProtobufCMessage **ret, int *ret_status, struct dc_err *err);

/* The machine-readable result of a call. */
struct dc_rpc_status {
    int code;        /* gRPC status code. 0 is OK. */
    char reason[64]; /* From google.rpc.ErrorInfo. Empty if missing or too long. */
};

/* Like dc_rpc_call(), but always fills in `*ret_status`, including the reason. */
int dc_rpc_call_status(struct dc_rpc_client *client, const ProtobufCServiceDescriptor *service,
                       const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                       ProtobufCMessage **ret, struct dc_rpc_status *ret_status,
                       struct dc_err *err);

/*
 * A bytes field that is sent without copying. release() is called exactly once when the data is
 * no longer needed, even if the call fails to start. It may run on any thread, and after
 * done().
 */
struct dc_rpc_bulk {
    uint32_t field; /* Field number. Leave this field empty in the message. */
    const void *data;
    size_t len;
    void (*release)(void *arg);
    void *arg;
};

/* Callbacks of dc_rpc_async_start(), on the client's thread; they must not block. */
struct dc_rpc_events {
    /* Called for each response. The callee owns `msg`. */
    void (*message)(void *arg, ProtobufCMessage *msg);
    /* Called last and exactly once, with the result of the call. */
    void (*done)(void *arg, const struct dc_err *err);
    void *arg;
    const struct dc_rpc_bulk *bulk; /* Optional. Read only during dc_rpc_async_start(). */
    uint32_t large; /* Number of a large bytes field in responses, to save one copy, or 0. */
    bool unary;     /* The method has a single response, which allows a faster path. */
};

struct dc_rpc_async; /* Handle of an asynchronous call. */

/*
 * Starts a unary or server-streaming call without blocking. A `timeout_ms` of 0 means none.
 * Thread-safe. `*ret` stays valid until dc_rpc_async_free(), even after done(), which runs on
 * another thread.
 */
int dc_rpc_async_start(struct dc_rpc_client *client, const ProtobufCServiceDescriptor *service,
                       const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                       const struct dc_rpc_events *events, struct dc_rpc_async **ret,
                       struct dc_err *err);
/* Returns the call's final status. Valid from done() until dc_rpc_async_free(). */
const struct dc_rpc_status *dc_rpc_async_status(const struct dc_rpc_async *call);
/*
 * Cancels the call. done() is still called. Safe on any thread, in a callback, and after
 * done().
 */
void dc_rpc_async_cancel(struct dc_rpc_async *call);
/*
 * Releases the handle. done() is still called. Safe on any thread, even after the client is
 * freed. Accepts NULL.
 */
void dc_rpc_async_free(struct dc_rpc_async *call);
