// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/agent_upload.h - one client's bytes on their way to the agent.
 *
 * The client fills one buffer of three while the agent takes those before it, in order. Both may be on
 * their way, so that the one is decrypted there while the other is encrypted here; an agent that does
 * not know that gets one after the other. The agent says which byte it wants; one that it has already
 * is skipped, and one that the client has sent already fails with DC_PRECONDITION, for only the client
 * can send it again.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/system/thread.h"
#include "gateway/locate.h"

/*
 * The larger, the fewer calls, each of which costs both sides as much as some 100 KiB do. PutUpload
 * takes a little more.
 */
#define DC_GW_CHUNK  (896u * 1024)
#define DC_GW_PIECES 3

struct dc_gw_chunk;
struct dc_gw_sender;

/* One call of PutUpload, with bytes of the client or without. */
struct dc_gw_piece {
    struct dc_gw_sender *sender;
    enum dc_gw_piece_is { DC_GW_QUEUED, DC_GW_FLYING, DC_GW_ANSWERED } is;
    struct dc_gw_chunk *chunk;
    size_t from, len;
    uint64_t off; /* of `from` */
    Decant__V1alpha1__UploadState *answer;
    struct dc_err err;
};

/*
 * Drivers take minutes to make some volumes, and make others never: whether an agent has wanted one for longer than its
 * sender is to wait. *since_ns: 0 at first.
 */
bool dc_gw_lacks_volume(const Decant__V1alpha1__UploadState *state, uint64_t now_ns,
                        uint64_t *since_ns);

struct dc_gw_sender {
    struct dc_gw_locator locator;
    struct dc_gw_agent *agent;
    Decant__V1alpha1__UploadState *state; /* the agent's latest word                   */
    char id[33];
    uint64_t at;       /* of the client's next byte in the upload                            */
    uint64_t wanted;   /* by the agent                                                       */
    uint64_t total;    /* 0: not known                                                       */
    uint64_t lacks_ns; /* see dc_gw_lacks_volume()                                          */
    bool done;         /* the fill has succeeded                                             */
    bool useless;      /* err is what is wrong with the upload, not with its way              */
    unsigned filling;  /* the one of `piece` that the client fills                           */

    /* Between the threads of gRPC and the request's: all below is under the lock. */
    struct dc_monitor monitor;
    struct dc_gw_piece call;                /* without bytes: nothing else is on its way   */
    struct dc_gw_piece piece[DC_GW_PIECES]; /* a ring: n from `first` on, and one is filled */
    unsigned first, n, flying;
    bool ahead;                           /* the agent takes one while it has another      */
    bool over;                            /* nothing of the ring is sent any more          */
    Decant__V1alpha1__UploadState *heard; /* of the last piece that was taken, or NULL     */
};

/*
 * Find the agent, for some seconds when it is not there. *s must be closed, whatever comes of it. What
 * wanted points to is borrowed.
 */
int dc_gw_sender_open(struct dc_gw_sender *s, const struct dc_gw_wanted *wanted,
                      struct dc_err *err);
/* Others may send then. Bytes that have not been flushed are lost. */
void dc_gw_sender_close(struct dc_gw_sender *s);

/*
 * Be the one who sends, from byte `at` on. over: what has come before is thrown away. DC_BUSY: somebody
 * else sends; DC_PRECONDITION: another byte is wanted, as s->wanted says.
 */
int dc_gw_sender_begin(struct dc_gw_sender *s, bool over, uint64_t at, uint64_t total,
                       struct dc_err *err);
/* Where the next bytes of the client go, and how many. */
char *dc_gw_sender_room(struct dc_gw_sender *s, size_t *ret);
/* So many have come there. Sends them when the buffer is full, or when soon is true. */
int dc_gw_sender_filled(struct dc_gw_sender *s, size_t len, bool soon, struct dc_err *err);
/* All that has come is sent, and taken. */
int dc_gw_sender_flush(struct dc_gw_sender *s, struct dc_err *err);
/*
 * Nothing comes any more. wait: until the fill has ended well (s->done), or the upload was of no use
 * (s->useless and *err).
 */
int dc_gw_sender_end(struct dc_gw_sender *s, bool wait, struct dc_err *err);
/* Throw away what has come. */
int dc_gw_sender_discard(struct dc_gw_sender *s, struct dc_err *err);
