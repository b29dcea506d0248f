// SPDX-License-Identifier: Apache-2.0
/* source/nbd_requests.h - the requests of an NBD source, and the replies that have arrived. */
#pragma once
#include <libnbd.h>

#include "base/num.h"
#include "net/loop.h"
#include "source/nbd_holes.h"
#include "source/nbd_socket.h"
#include "source/source.h"
#include "source/spec.h"

enum { PIECES = 16, GRAIN = 4096 }; /* requests at once; unit of their size */
#define PIECE_MOST   (256 * DC_KIB)
#define WARM_BYTES   (64 * DC_KIB) /* read with one request: enough to inspect an image */
#define WINDOW_SMALL (2 * DC_MIB)  /* reading so little is faster than asking for holes */

enum nbd_state { NBD_CONNECTING, NBD_NEGOTIATING, NBD_READING, NBD_WAITING, NBD_FAILED };

struct nbd_piece {
    struct source_nbd *source;
    char *buf;
    uint64_t off;
    size_t len;
    enum { PIECE_IDLE, PIECE_ASKED, PIECE_READY } state;
    bool stale; /* the caller has sought since: drop the reply */
};

struct source_nbd {
    struct dc_source src;
    struct dc_loop *loop;
    struct dc_waker waker;
    struct source_spec spec;
    struct dc_source_ways ways;
    char expected[256]; /* ways.validator, copied; "": any */
    struct dc_nbd_url url;
    enum nbd_state state;
    struct dc_err err; /* the last failure */
    unsigned tries;

    struct nbd_socket *connect;
    struct nbd_handle *nbd;
    struct dc_loop_fd watch;
    struct dc_loop_timer retry, stall, kick; /* kick: continue, but not inside pull() */

    uint64_t pos, end;            /* next byte to deliver; end of the range that was sought */
    uint64_t ask;                 /* next byte to request */
    bool asks_holes, holes_stale; /* request for holes: running; from before a seek */
    bool tells_holes;             /* the server supports it */
    struct nbd_holes holes;
    struct nbd_piece piece[PIECES], *queue[PIECES]; /* queue: in the order of the export */
    unsigned n_queue;
    size_t piece_bytes;
    char *buffers;
};

/* Send requests for all idle buffers. -1: s->err says why not. */
int source_nbd_ask_more(struct source_nbd *s);
/* Set s->err from the last error of libnbd. */
void source_nbd_says(struct source_nbd *s, const char *what);
