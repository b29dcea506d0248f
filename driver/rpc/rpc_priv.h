// SPDX-License-Identifier: Apache-2.0
/* rpc/rpc_priv.h - what the runtime's files share and nobody else sees. */
#pragma once
#include <grpc/grpc.h>
#include <grpc/grpc_security.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/system/thread.h"
#include "rpc/rpc.h"

/* What a completion queue hands back. Embedded in the call it belongs to. */
struct dc_rpc_tag {
    /* ok: the batch ran; false: the call is gone. */
    void (*fn)(struct dc_rpc_tag *tag, bool ok);
    /*
     * Released by who starts, acquired by who completes: the thread sanitizer cannot see how
     * the library hands a tag over, and so sees this.
     */
    _Atomic unsigned handed;
};

static inline void dc_rpc_tag_hand(struct dc_rpc_tag *tag)
{
    atomic_fetch_add_explicit(&tag->handed, 1, memory_order_release);
}

/* Run tags until the queue is shut down and empty. The tags' functions never block. */
void dc_rpc_loop(grpc_completion_queue *cq);
/*
 * Clear what the calls before have left below the caller's frame: the dynamic linker saves vector
 * registers there when a function is called for the first time, and they may hold what was copied last.
 */
void dc_rpc_forget_stack(void);

/* See lock_checks.c. False: this build of the library has no such switch. */
bool dc_rpc_stop_lock_checks(void);
/* Start a batch that cannot fail unless we broke the library's rules. */
void dc_rpc_batch(grpc_call *call, const grpc_op *ops, size_t n, struct dc_rpc_tag *tag);
/*
 * Settings that servers and clients share: at most DC_RPC_COMMON_ARGS are written. remote: the peer may be on
 * another machine.
 */
#define DC_RPC_COMMON_ARGS 5
size_t dc_rpc_common_args(grpc_arg *args, bool remote);
grpc_arg dc_rpc_int_arg(const char *key, int value);
/* CLOCK_MONOTONIC deadline; timeout_ms 0: never. */
gpr_timespec dc_rpc_deadline(uint32_t timeout_ms);
grpc_slice dc_rpc_slice(const char *text);

/* --- message_codec.c: messages to bytes and back; both ways are checked by dc_wire_check(). --- */

int dc_rpc_pack(const ProtobufCMessage *msg, grpc_byte_buffer **ret, struct dc_err *err);
/* *ret: free with protobuf_c_message_free_unpacked(*ret, NULL). */
int dc_rpc_unpack(const ProtobufCMessageDescriptor *desc, grpc_byte_buffer *bytes,
                  ProtobufCMessage **ret, struct dc_err *err);
/* bulk NULL: none. It is released when *ret is destroyed, or at once when this fails. */
int dc_rpc_pack_bulk(const ProtobufCMessage *msg, const struct dc_rpc_bulk *bulk,
                     grpc_byte_buffer **ret, struct dc_err *err);

/* Where in a message a bytes field is that was left out. */
struct dc_rpc_range {
    size_t off, len;
};
/* All but the bytes of one field; len 0 when it is not there, or could not be left out. */
int dc_rpc_unpack_but(const ProtobufCMessageDescriptor *desc, uint32_t field,
                      grpc_byte_buffer *bytes, struct dc_rpc_range *ret_range,
                      ProtobufCMessage **ret, struct dc_err *err);
/* As dc_rpc_unpack(), and a large field is copied once, not twice. */
int dc_rpc_unpack_large(const ProtobufCMessageDescriptor *desc, uint32_t field,
                        grpc_byte_buffer *bytes, ProtobufCMessage **ret, struct dc_err *err);
/* The bytes in one piece; unref it. */
int dc_rpc_flatten(grpc_byte_buffer *bytes, grpc_slice *ret, struct dc_err *err);
/*
 * Free what a peer has sent, or NULL. It is cleared, as it may be a secret: it lies in what the
 * connection reads into, which lives as long as the connection.
 */
void dc_rpc_forget(grpc_byte_buffer *received);

/* --- status.c: our kinds and gRPC's codes --- */

/* How a call has ended, as the library tells it. The metadata's bytes go with the call. */
struct dc_rpc_end {
    grpc_status_code status;
    grpc_slice text;
    grpc_metadata_array trailing;
};

void dc_rpc_end_done(struct dc_rpc_end *end);
/* Note the status and its reason; record it as a failure, and return -1, unless it is OK. */
int dc_rpc_end_read(const struct dc_rpc_end *end, const char *method,
                    struct dc_rpc_status *ret_status, struct dc_err *err);

/* --- status.c, too: google.rpc.Status with one ErrorInfo, as it travels --- */

#define DC_RPC_DETAILS_KEY "grpc-status-details-bin"
/* In the domain of this runtime a reason may be a kind's. */
#define DC_RPC_DOMAIN "decant.dev"

/* An ErrorInfo. Its metadata are the fields of base/err.h. */
struct dc_rpc_details {
    char reason[64];
    bool ours; /* its domain */
    enum dc_remedy remedy;
    int http_status;
    bool checksum_differs;
};

grpc_slice dc_rpc_details_pack(const struct dc_err *err, const char *reason);
/* The first ErrorInfo in *bytes. False: there is none, or it is not well-formed. */
bool dc_rpc_details_read(const grpc_slice *bytes, struct dc_rpc_details *ret);

/* --- unix.c: a listening unix socket of our own --- */

struct dc_rpc_unix;

/* Users who may connect: root, this process's own, and these. */
int dc_rpc_unix_listen(const char *path, const uid_t *uids, size_t n_uids,
                       struct dc_rpc_unix **ret, struct dc_err *err);
/* Hand every connection to accepted(), on a thread of its own. */
int dc_rpc_unix_serve(struct dc_rpc_unix *u, void (*accepted)(void *arg, int fd), void *arg,
                      struct dc_err *err);
/* Take no more connections; the socket stays on disk, and ours, until the free. */
void dc_rpc_unix_stop(struct dc_rpc_unix *u);
void dc_rpc_unix_free(struct dc_rpc_unix *u); /* NULL is allowed */

/* --- workers.c: a bounded pool of threads, made when needed --- */

struct dc_rpc_job {
    void (*run)(struct dc_rpc_job *job);
    struct dc_rpc_job *next;
};

struct dc_rpc_workers;

int dc_rpc_workers_new(unsigned threads, unsigned queue, struct dc_rpc_workers **ret,
                       struct dc_err *err);
/* False: every thread is busy and the queue is full, or the pool is stopping. Any thread. */
bool dc_rpc_workers_submit(struct dc_rpc_workers *w, struct dc_rpc_job *job);
/* Run what is queued, then join; what is submitted later is refused. */
void dc_rpc_workers_stop(struct dc_rpc_workers *w);
/* Stops them, if nobody has. NULL is allowed. */
void dc_rpc_workers_free(struct dc_rpc_workers *w);
