// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/agent_upload.h - forwards one client's upload to an agent.
 *
 * The client's data goes into one of three buffers while the other two are sent in order. If
 * the agent supports pipelining, both are in flight at once, so that encryption and decryption
 * overlap.
 *
 * The agent reports the offset that it expects. Data that it already has is skipped. If it
 * expects data that has left the buffers, the upload fails with DC_PRECONDITION, because only
 * the client can resend that.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "gateway/locate_agent.h"

/*
 * Bytes per PutUpload call, slightly below the agent's limit. Each call costs about as much CPU
 * as 100 KiB of data.
 */
#define DC_GW_CHUNK  (896u * 1024)
#define DC_GW_PIECES 3
/* Extents per call. Their list must fit in the 2 KiB that the agent allows before the data. */
#define DC_GW_EXTENTS 96

struct dc_gw_chunk;
struct dc_gw_sender;

/* One PutUpload call, with or without data. */
struct dc_gw_piece {
    struct dc_gw_sender *sender;
    enum dc_gw_piece_state { DC_GW_QUEUED, DC_GW_IN_FLIGHT, DC_GW_ANSWERED } phase;
    struct dc_gw_chunk *chunk;
    size_t from, len;
    /* As in PutUploadRequest.extents. Empty, unless the piece includes `zeros`. */
    uint64_t extents[2 * DC_GW_EXTENTS];
    size_t n_extents;
    uint64_t zeros;
    uint64_t off; /* Upload offset of the byte at index `from`. */
    Decant__V1alpha1__UploadState *answer;
    struct dc_err err;
};

/*
 * Returns true if the agent has waited too long for its volume. Provisioning can take minutes,
 * or never finish. `*since_ns` keeps the start time between calls, and must initially be 0.
 */
bool dc_gw_has_volume_timed_out(const Decant__V1alpha1__UploadState *state, uint64_t now_ns,
                                uint64_t *since_ns);

struct dc_gw_sender {
    struct dc_gw_locator locator;
    struct dc_gw_agent *agent;
    Decant__V1alpha1__UploadState *state; /* The latest state reported by the agent. */
    char id[33];
    uint64_t client_offset; /* Offset of the next byte from the client. */
    uint64_t agent_offset;  /* Offset that the agent expects next. */
    uint64_t total;         /* Upload size, or 0 if unknown. */
    /* Since when the agent has been waiting for its volume, or 0. */
    uint64_t volume_wait_since_ns;
    bool done;             /* The fill has succeeded. */
    bool content_rejected; /* The error is about the uploaded content, not the transport. */
    unsigned filling;      /* Index of the piece that receives the client's data. */

    /* Protects the fields below, which the request's thread shares with gRPC's. */
    struct dc_monitor monitor;
    struct dc_gw_piece call; /* For calls without data, made while nothing else is in flight. */
    /* Ring buffer: `n` pending pieces starting at `first`, then the one being filled. */
    struct dc_gw_piece piece[DC_GW_PIECES];
    unsigned first, n, n_in_flight;
    bool can_pipeline; /* The agent accepts two pieces in flight. */
    bool stopped;      /* Stop sending queued pieces. */
    /* Response to the last accepted piece, or NULL. */
    Decant__V1alpha1__UploadState *last_response;
};

/*
 * Finds the upload's agent, retrying for a few seconds. Close `s` even on failure. The pointers
 * in `wanted` are borrowed.
 */
int dc_gw_sender_open(struct dc_gw_sender *s, const struct dc_gw_upload_ref *wanted,
                      struct dc_err *err);
/* Releases the upload for other clients. Unflushed data is lost. */
void dc_gw_sender_close(struct dc_gw_sender *s);

/*
 * Claims the upload, to send from offset `at`. If `over` is set, discards earlier data. Fails
 * with DC_BUSY if another client is sending, or DC_PRECONDITION if the agent expects a
 * different offset, which is in `s->agent_offset`.
 */
int dc_gw_sender_begin(struct dc_gw_sender *s, bool over, uint64_t at, uint64_t total,
                       struct dc_err *err);
/* Returns the buffer for the client's next data, with its size in `*ret`. */
char *dc_gw_sender_get_buffer(struct dc_gw_sender *s, size_t *ret);
/* Commits `len` bytes written to the buffer. Sends it if it is full or `soon` is set. */
int dc_gw_sender_commit_buffer(struct dc_gw_sender *s, size_t len, bool soon,
                               struct dc_err *err);
/* Like dc_gw_sender_commit_buffer(), for zeros. Requires `s->state->accepts_extents`. */
int dc_gw_sender_add_zeros(struct dc_gw_sender *s, uint64_t len, bool soon, struct dc_err *err);
/*
 * Returns true if an upload of `total` bytes clearly exceeds the volume, whose size may be
 * unknown.
 */
bool dc_gw_sender_is_too_large(const struct dc_gw_sender *s, uint64_t total);
/* Sends all buffered data and waits until the agent has accepted it. */
int dc_gw_sender_flush(struct dc_gw_sender *s, struct dc_err *err);
/*
 * Signals the end of the upload. With `wait`, blocks until the fill succeeds (`s->done`) or the
 * content is rejected (`s->content_rejected`).
 */
int dc_gw_sender_end(struct dc_gw_sender *s, bool wait, struct dc_err *err);
/* Tells the agent to discard the data received so far. */
int dc_gw_sender_discard(struct dc_gw_sender *s, struct dc_err *err);
