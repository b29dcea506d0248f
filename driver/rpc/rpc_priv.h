// SPDX-License-Identifier: Apache-2.0
/* rpc/rpc_priv.h - internals of the gRPC runtime. */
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

/* gRPC 1.64 moved the credentials into this header, and began to log with Abseil. */
#if __has_include(<grpc/credentials.h>)
#include <grpc/credentials.h>
#define DC_GRPC_LOGS_WITH_ABSEIL 1
#else
#define DC_GRPC_LOGS_WITH_ABSEIL 0
#endif

/* A completion queue tag, embedded in its call. */
struct dc_rpc_tag {
    /* Completion callback. `ok` is false if the batch failed because the call has ended. */
    void (*fn)(struct dc_rpc_tag *tag, bool ok);
    /*
     * Provides a release/acquire pair for ThreadSanitizer, which cannot see gRPC's own
     * synchronisation.
     */
    _Atomic unsigned handed;
};

static inline void dc_rpc_tag_publish(struct dc_rpc_tag *tag)
{
    atomic_fetch_add_explicit(&tag->handed, 1, memory_order_release);
}

/* Dispatches completions until the queue is shut down and drained. Callbacks must not block. */
void dc_rpc_loop(grpc_completion_queue *cq);
/*
 * Wipes the stack below the caller's frame. The dynamic linker saves vector registers there
 * during lazy binding, and they may contain recently copied secrets.
 */
void dc_rpc_wipe_stack(void);

/* Keeps gRPC's messages off standard error, because it is noisy about misbehaving peers. */
void dc_rpc_quieten_library(void);
/* Disables Abseil's deadlock detection. Returns false if this build lacks the switch. */
bool dc_rpc_stop_lock_checks(void);
/* Starts a batch and asserts success, since it fails only if the gRPC API is misused. */
void dc_rpc_start_batch(grpc_call *call, const grpc_op *ops, size_t n, struct dc_rpc_tag *tag);
/*
 * Writes up to DC_RPC_COMMON_ARGS channel arguments common to servers and clients, and returns
 * their count. Set `remote` if the peer may be on another host.
 */
#define DC_RPC_COMMON_ARGS 5
size_t dc_rpc_common_args(grpc_arg *args, bool remote);
grpc_arg dc_rpc_int_arg(const char *key, int value);
/* Returns a monotonic deadline, which is infinite if `timeout_ms` is 0. */
gpr_timespec dc_rpc_deadline(uint32_t timeout_ms);
grpc_slice dc_rpc_slice(const char *text);

/* --- message_codec.c: packing and unpacking, both validated by dc_wire_check() --- */

int dc_rpc_pack(const ProtobufCMessage *msg, grpc_byte_buffer **ret, struct dc_err *err);
/* Free the result with protobuf_c_message_free_unpacked(*ret, NULL). */
int dc_rpc_unpack(const ProtobufCMessageDescriptor *desc, grpc_byte_buffer *bytes,
                  ProtobufCMessage **ret, struct dc_err *err);
/*
 * Packs `msg` and the optional `bulk` field. `bulk` is released with `*ret`, or immediately on
 * failure.
 */
int dc_rpc_pack_bulk(const ProtobufCMessage *msg, const struct dc_rpc_bulk *bulk,
                     grpc_byte_buffer **ret, struct dc_err *err);

/* The position of a bytes field within a packed message. */
struct dc_rpc_range {
    size_t off, len;
};
/*
 * Unpacks everything except `field`, and returns that field's position. Its length is 0 if the
 * field is absent or had to be unpacked normally.
 */
int dc_rpc_unpack_except_field(const ProtobufCMessageDescriptor *desc, uint32_t field,
                               grpc_byte_buffer *bytes, struct dc_rpc_range *ret_range,
                               ProtobufCMessage **ret, struct dc_err *err);
/* Like dc_rpc_unpack(), but copies the large `field` once instead of twice. */
int dc_rpc_unpack_large(const ProtobufCMessageDescriptor *desc, uint32_t field,
                        grpc_byte_buffer *bytes, ProtobufCMessage **ret, struct dc_err *err);
/* Returns the buffer's content as one slice, which the caller must unref. */
int dc_rpc_flatten(grpc_byte_buffer *bytes, grpc_slice *ret, struct dc_err *err);
/*
 * Frees a received buffer, which may be NULL. Buffers of at most DC_WIPE_MAX bytes are wiped
 * first, because secrets would otherwise linger in the connection's memory.
 */
void dc_rpc_wipe_and_free(grpc_byte_buffer *received);

/* --- status.c: mapping between error kinds and gRPC status codes --- */

/* The final status of a call, as received from gRPC. The call owns the metadata's bytes. */
struct dc_rpc_end {
    grpc_status_code status;
    grpc_slice text;
    grpc_metadata_array trailing;
};

void dc_rpc_end_done(struct dc_rpc_end *end);
/* Fills in `*ret_status`. Unless the status is OK, also sets `err` and returns -1. */
int dc_rpc_end_read(const struct dc_rpc_end *end, const char *method,
                    struct dc_rpc_status *ret_status, struct dc_err *err);

/* --- status.c: error details as a google.rpc.Status with one ErrorInfo --- */

#define DC_RPC_DETAILS_KEY "grpc-status-details-bin"
/* Our ErrorInfo domain, in which the reason may identify an error kind. */
#define DC_RPC_DOMAIN "decant.dev"

/* A parsed ErrorInfo. Its metadata carries the error details of base/err.h. */
struct dc_rpc_details {
    char reason[64];
    bool ours; /* The domain is DC_RPC_DOMAIN. */
    enum dc_remedy remedy;
    enum dc_problem problem;
    int http_status;
    bool checksum_differs;
};

grpc_slice dc_rpc_details_pack(const struct dc_err *err, const char *reason);
/* Parses the first ErrorInfo in `bytes`. Returns false if there is no valid one. */
bool dc_rpc_details_read(const grpc_slice *bytes, struct dc_rpc_details *ret);

/* --- unix.c: the Unix socket listener --- */

struct dc_rpc_unix;

/* Listens on `path`. Only root, the process's own user and `uids` may connect. */
int dc_rpc_unix_listen(const char *path, const uid_t *uids, size_t n_uids,
                       struct dc_rpc_unix **ret, struct dc_err *err);
/* Starts a thread that passes each authorised connection to accepted(). */
int dc_rpc_unix_serve(struct dc_rpc_unix *u, void (*accepted)(void *arg, int fd), void *arg,
                      struct dc_err *err);
/* Stops accepting connections. The socket file and its lock remain until dc_rpc_unix_free(). */
void dc_rpc_unix_stop(struct dc_rpc_unix *u);
void dc_rpc_unix_free(struct dc_rpc_unix *u); /* Accepts NULL. */

/* --- workers.c: a bounded thread pool that grows on demand --- */

struct dc_rpc_job {
    void (*run)(struct dc_rpc_job *job);
    struct dc_rpc_job *next;
};

struct dc_rpc_workers;

int dc_rpc_workers_new(unsigned threads, unsigned queue, struct dc_rpc_workers **ret,
                       struct dc_err *err);
/* Queues a job. Returns false if the queue is full or the pool is stopping. Thread-safe. */
bool dc_rpc_workers_submit(struct dc_rpc_workers *w, struct dc_rpc_job *job);
/* Runs the queued jobs and joins the threads. Later submissions are rejected. */
void dc_rpc_workers_stop(struct dc_rpc_workers *w);
/* Stops the pool if necessary, and frees it. Accepts NULL. */
void dc_rpc_workers_free(struct dc_rpc_workers *w);
