// SPDX-License-Identifier: Apache-2.0
/* source/nbd_requests.h - the requests of an NBD source, and the replies that have arrived. */
#pragma once
#include <libnbd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/num.h"
#include "location/nbd_url.h"
#include "location/specs.h"
#include "net/address.h"
#include "net/loop.h"
#include "source/source.h"

/* --- The holes of an export, as far as the server has reported them. Pure --- */

enum { NBD_HOLES = 1024 }; /* for more, the server is asked again later */

struct nbd_holes {
    struct nbd_hole {
        uint64_t off, end;
    } hole[NBD_HOLES]; /* in rising order */
    size_t n;
    uint64_t known; /* holes before this offset are known */
    uint64_t grain; /* unit of requests, and so of holes; 0: GRAIN */
};
uint64_t nbd_holes_grain(const struct nbd_holes *h);

/* Add the next extent, of len bytes. size: of the export. False: there is no room for more. */
bool nbd_holes_add(struct nbd_holes *h, uint64_t len, bool zero, uint64_t size);
/* Is pos in a hole? *ret_end: where that hole ends, or the data. */
bool nbd_holes_at(const struct nbd_holes *h, uint64_t pos, uint64_t *ret_end);
/* Forget the holes before pos. */
void nbd_holes_forget(struct nbd_holes *h, uint64_t pos);

/*
 * Connects to an NBD server in a thread, and gives libnbd the connected socket.
 *
 * libnbd can connect by itself, but it blocks while it resolves a name, and does not let us check the address
 * against the policy. It checks no certificate on a socket that it is given, so TLS is done here as well.
 */

struct nbd_socket;

struct nbd_socket_spec {
    const struct dc_nbd_url *url;
    const char *const *allow, *const *deny; /* as in dc_source_spec */
    const char *service_namespace;
    const char *ca_pem; /* NULL: the system's  */
    bool insecure;
    unsigned timeout_s;
};

/* All strings are copied. ready runs on loop, once. */
int nbd_socket_open(struct dc_loop *loop, const struct nbd_socket_spec *spec,
                    void (*ready)(void *arg), void *arg, struct nbd_socket **ret,
                    struct dc_err *err);
/* After ready: a descriptor that is the caller's, or why there is none. */
int nbd_socket_take(struct nbd_socket *c, struct dc_err *err);
/* At any time; ready does not run after it. NULL is allowed. */
void nbd_socket_close(struct nbd_socket *c);

/* --- Requests --- */

enum { PIECES = 16, GRAIN = 4096 }; /* requests at once; usual unit of their size */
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
    struct dc_source_copy spec;
    struct dc_source_options options;
    char expected[256]; /* options.validator, copied; "": any */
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
    size_t piece_bytes, request_bytes; /* of a buffer; that the server takes of these at once */
    char *buffers;
};

/* Send requests for all idle buffers. -1: s->err says why not. */
int source_nbd_ask_more(struct source_nbd *s);
/* Set s->err from the last error of libnbd. */
void source_nbd_says(struct source_nbd *s, const char *what);
