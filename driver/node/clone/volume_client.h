// SPDX-License-Identifier: Apache-2.0
/*
 * node/clone/volume_client.h - makes a job's ReadVolume calls, to another agent or to a reader
 * pod.
 *
 * A reader pod is untrusted. Its errors are reduced to a few kinds, its data is limited to
 * DC_READ_VOLUME_MAX bytes, and all its responses must come from one instance. The caller
 * checks the other fields.
 */
#pragma once
#include "base/system/thread.h"
#include "decant/err.h"
#include "proto/decant.pb-c.h"

#define DC_INSTANCE_SIZE 64

struct dc_agent;
struct dc_job;

struct dc_volume_client {
    bool is_reader_pod;
    /* Protects all struct dc_volume_read, and is signalled when one ends. */
    struct dc_monitor monitor;
    /* ReadVolumeResponse.instance. It is constant once a call has succeeded. */
    char instance[DC_INSTANCE_SIZE];

    /* --- Private --- */
    struct dc_agent *agent;
    struct dc_job *job;
    bool is_never_written;
    struct dc_rpc_client *rpc;
    struct dc_rpc_identity *identity;
    _Atomic uint64_t cancel_ns; /* When running calls are cancelled, or 0 for never. */
};

/* c must not move. Call dc_volume_client_done() even after a failure. */
int dc_volume_client_init(struct dc_volume_client *c, struct dc_agent *agent,
                          struct dc_job *job, const Decant__V1alpha1__RemoteSource *from,
                          struct dc_err *err);
/* Cancels the running calls and waits for them. */
void dc_volume_client_done(struct dc_volume_client *c);

/* Ends all retries, and lets running calls have `grace_ns` to finish. Thread-safe. */
void dc_volume_client_stop(struct dc_volume_client *c, uint64_t grace_ns);
void dc_volume_client_resume(struct dc_volume_client *c);

/*
 * Makes a call, and repeats it for a few seconds while the server is unreachable. `req` needs
 * no ID and generation. The response may not be `ready`. Fails with DC_CANCELLED if the job is
 * cancelled or the client is stopped. The progress of a listing goes to the job's status.
 * Thread-safe.
 */
int dc_volume_client_call(struct dc_volume_client *c,
                          const Decant__V1alpha1__ReadVolumeRequest *req,
                          Decant__V1alpha1__ReadVolumeResponse **ret, struct dc_err *err);
/* The same, repeated until the response is `ready`. */
int dc_volume_client_await(struct dc_volume_client *c,
                           const Decant__V1alpha1__ReadVolumeRequest *req,
                           Decant__V1alpha1__ReadVolumeResponse **ret, struct dc_err *err);

/* Frees `*r`, if it is not NULL, and sets it to NULL. */
void dc_volume_response_free_at(Decant__V1alpha1__ReadVolumeResponse **r);

/* --- Read-ahead, without retries. The caller holds the client's monitor. --- */

/* One call. Zero it before its first use. */
struct dc_volume_read {
    bool runs;
    Decant__V1alpha1__ReadVolumeResponse *got; /* NULL unless the call has succeeded. */
    struct dc_err err;

    /* --- Private --- */
    struct dc_volume_client *client;
    struct dc_rpc_async *rpc;
    Decant__V1alpha1__ReadVolumeResponse *received;
};

/* Replaces `read`, which must not be running. */
void dc_volume_read_start(struct dc_volume_client *c, struct dc_volume_read *read,
                          const Decant__V1alpha1__ReadVolumeRequest *req);
/* Waits briefly for any call to end. Cancels `read` if it is no longer wanted. */
void dc_volume_read_wait(struct dc_volume_read *read);
/* Frees the handle and the response of a call that has ended. */
void dc_volume_read_done(struct dc_volume_read *read);
