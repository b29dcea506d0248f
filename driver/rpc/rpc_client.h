// SPDX-License-Identifier: Apache-2.0
/* rpc/rpc_client.h - gRPC calls over protobuf-c messages. Include rpc.h, which has the rest. */
#pragma once
#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

struct dc_rpc_identity;

/*
 * Certificate files, PEM, all three required: ca.crt, tls.crt, tls.key in one directory (the
 * layout of a kubernetes.io/tls Secret with its CA). Files are read again for a new handshake
 * when they have changed, so certificates can be rotated under a running process.
 */
struct dc_rpc_tls {
    const char *dir;                  /* NULL: plaintext, allowed on unix sockets only */
    const char *peer_name;            /* client: name the server's certificate must carry;
                              server: common name the client's certificate must carry  */
    struct dc_rpc_identity *identity; /* client: instead of dir; outlives it */
};

/* A client's certificates in memory, for who is given them otherwise than in files. */
int dc_rpc_identity_new(struct dc_rpc_identity **ret, struct dc_err *err);
void dc_rpc_identity_free(struct dc_rpc_identity *identity); /* NULL is allowed */
/*
 * What the next handshakes are made with; PEM texts, copied. DC_BAD_INPUT: they are none, or
 * tls_key is not of tls_crt; then all stays as it was. Any thread.
 */
int dc_rpc_identity_set(struct dc_rpc_identity *identity, const char *ca_crt,
                        const char *tls_crt, const char *tls_key, struct dc_err *err);

struct dc_rpc_client;

/* Connects lazily and reconnects by itself; never fails for an absent server. */
int dc_rpc_client_new(const char *target, const struct dc_rpc_tls *tls,
                      struct dc_rpc_client **ret, struct dc_err *err);
/* Whether it has a connection, as far as was noticed: one that has broken may still count. Any thread. */
bool dc_rpc_client_connected(struct dc_rpc_client *client);
/* Cancels what runs (watches get their done callback first) and frees. NULL is allowed. */
void dc_rpc_client_free(struct dc_rpc_client *client);

/*
 * One unary call; blocks up to timeout_ms. On success *ret is a message of the method's output
 * type: free it with protobuf_c_message_free_unpacked(*ret, NULL). A gRPC status becomes a kind,
 * with the server's text: the very kind of a server of this runtime, else DC_UNAVAILABLE for 14,
 * DC_EXHAUSTED for 8, the first row of DC_ERR_KINDS with that number, or DC_INTERNAL.
 * Over TLS, where no handshake succeeds, the text tells which certificate is at fault; to see that
 * takes up to a second more. *ret_status, when not NULL, gets the number itself. Any thread.
 */
int dc_rpc_call(struct dc_rpc_client *client, const ProtobufCServiceDescriptor *service,
                const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                ProtobufCMessage **ret, int *ret_status, struct dc_err *err);

/* What a server says for machines. */
struct dc_rpc_status {
    int code;        /* of gRPC; 0 is OK                                               */
    char reason[64]; /* of google.rpc.ErrorInfo; "" when there is none, or a longer one */
};

/* The same with *ret_status filled always; for callers that look at reasons. */
int dc_rpc_call_status(struct dc_rpc_client *client, const ProtobufCServiceDescriptor *service,
                       const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                       ProtobufCMessage **ret, struct dc_rpc_status *ret_status,
                       struct dc_err *err);

/*
 * A bytes field of a request or reply that is sent from where it is. release() is called once, when nobody
 * needs the bytes any more: also when the call could not be started; maybe after done(); any thread.
 */
struct dc_rpc_bulk {
    uint32_t field; /* its number; in the message itself it is empty */
    const void *data;
    size_t len;
    void (*release)(void *arg);
    void *arg;
};

/* Callbacks of dc_rpc_async_start(), on the client's thread; they must not block. */
struct dc_rpc_events {
    /* A message; the callee owns it. */
    void (*message)(void *arg, ProtobufCMessage *msg);
    /* Last callback, exactly once: DC_OK or why it ended. */
    void (*done)(void *arg, const struct dc_err *err);
    void *arg;
    const struct dc_rpc_bulk *bulk; /* NULL: none; read by dc_rpc_async_start() alone */
    uint32_t large; /* number of a bytes field that most answers have much of; 0: none */
    bool unary;     /* the method has one answer, which costs less to wait for */
};

struct dc_rpc_async; /* a handle on an asynchronous call */

/*
 * Start a unary or server-streaming call without blocking. timeout_ms 0: none. Any thread.
 * *ret is the caller's until dc_rpc_async_free(), also after done(): done() runs on another
 * thread, so the caller cannot know that it has not yet come.
 */
int dc_rpc_async_start(struct dc_rpc_client *client, const ProtobufCServiceDescriptor *service,
                       const char *method, const ProtobufCMessage *req, uint32_t timeout_ms,
                       const struct dc_rpc_events *events, struct dc_rpc_async **ret,
                       struct dc_err *err);
/* What the server said, in done() and after it. Until dc_rpc_async_free(). */
const struct dc_rpc_status *dc_rpc_async_status(const struct dc_rpc_async *call);
/* Ask it to end; done() still comes. Any thread, also in a callback or after done(). */
void dc_rpc_async_cancel(struct dc_rpc_async *call);
/* Give the handle back; done() still comes. Any thread, also without the client. NULL allowed. */
void dc_rpc_async_free(struct dc_rpc_async *call);
