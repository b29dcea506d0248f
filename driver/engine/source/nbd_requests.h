// SPDX-License-Identifier: Apache-2.0
/* source/nbd_requests.h - the requests of an NBD source, and the replies that have arrived. */
#pragma once
#include <libnbd.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/num.h"
#include "location/nbd_url.h"
#include "location/spec_fields.h"
#include "net/address_policy.h"
#include "net/loop.h"
#include "source/source.h"

/* --- Holes reported by the server --- */

enum { NBD_HOLES = 1024 }; /* Further holes are queried later. */

struct nbd_holes {
    struct nbd_hole {
        uint64_t off, end;
    } hole[NBD_HOLES]; /* Sorted by offset. */
    size_t n;
    uint64_t known; /* All holes before this offset have been reported. */
    uint64_t grain; /* Alignment of requests and holes, or 0 for GRAIN. */
};
uint64_t nbd_holes_get_alignment(const struct nbd_holes *h);

/*
 * Records the next extent of `len` bytes. `size` is the export's size. Returns false if the
 * table is full.
 */
bool nbd_holes_add(struct nbd_holes *h, uint64_t len, bool zero, uint64_t size);
/*
 * Returns true if `pos` is in a hole. Sets `*ret_end` to the end of that hole or data extent.
 */
bool nbd_holes_at(const struct nbd_holes *h, uint64_t pos, uint64_t *ret_end);
/* Removes the holes that end at or before `pos`. */
void nbd_holes_forget(struct nbd_holes *h, uint64_t pos);

/*
 * Connects to an NBD server in a thread, and gives libnbd the connected socket.
 *
 * libnbd can connect by itself, but it blocks while it resolves a name, and does not let us
 * check the address against the policy. It checks no certificate on a socket that it is given,
 * so TLS is done here as well.
 */

struct nbd_socket;

struct nbd_socket_spec {
    const struct dc_nbd_url *url;
    const char *const *allow, *const *deny; /* Address rules, as in `dc_source_spec`. */
    const char *service_namespace;
    const char *ca_pem; /* NULL selects the system's CA certificates. */
    bool insecure;
    unsigned timeout_s;
};

/* Starts connecting, and calls `ready` once on `loop` when done. All strings are copied. */
int nbd_socket_open(struct dc_loop *loop, const struct nbd_socket_spec *spec,
                    void (*ready)(void *arg), void *arg, struct nbd_socket **ret,
                    struct dc_err *err);
/*
 * Returns the connected socket, which the caller then owns, or -1. Call after the `ready`
 * callback.
 */
int nbd_socket_take(struct nbd_socket *c, struct dc_err *err);
/*
 * Releases the connection attempt at any stage. `ready` is not called afterwards. Accepts NULL.
 */
void nbd_socket_close(struct nbd_socket *c);

/* --- Requests --- */

enum { PIECES = 16, GRAIN = 4096 }; /* Maximum concurrent reads, and their default alignment. */
#define PIECE_MAX_BYTES (256 * DC_KIB)
/* Send one read at a time until this much is consumed, which is enough to identify an image. */
#define SERIAL_READ_BYTES (64 * DC_KIB)
/* Reading a range this small is faster than querying its holes. */
#define WINDOW_SMALL (2 * DC_MIB)

enum nbd_state { NBD_CONNECTING, NBD_NEGOTIATING, NBD_READING, NBD_WAITING, NBD_FAILED };

struct nbd_piece {
    struct source_nbd *source;
    char *buf;
    uint64_t off;
    size_t len;
    enum { PIECE_IDLE, PIECE_REQUESTED, PIECE_READY } state;
    bool stale; /* Requested before the last seek, so discard the reply. */
};

struct source_nbd {
    struct dc_source src;
    struct dc_loop *loop;
    struct dc_waker waker;
    struct dc_source_copy spec;
    struct dc_source_options options;
    char expected[256]; /* Copy of `options.validator`, or "" for any version. */
    struct dc_nbd_url url;
    enum nbd_state state;
    struct dc_err err; /* The last error. */
    unsigned tries;

    struct nbd_socket *connect;
    struct nbd_handle *nbd;
    struct dc_loop_fd watch;
    /* `kick` defers work until after the current pull or seek. */
    struct dc_loop_timer retry, stall, kick;

    uint64_t pos, end;     /* Next offset to deliver, and end of the range to read. */
    uint64_t next_request; /* Next offset to request. */
    /* Whether a block status request is in flight, and whether it predates the last seek. */
    bool querying_holes, holes_stale;
    bool has_block_status; /* The server supports base:allocation. */
    struct nbd_holes holes;
    /* `queue` lists the active reads in offset order. */
    struct nbd_piece piece[PIECES], *queue[PIECES];
    unsigned n_queue;
    /* Size of each buffer, and maximum size of a read request. */
    size_t piece_bytes, request_bytes;
    char *buffers;
};

/* Sends read requests for idle buffers. On failure, returns -1 and sets `s->err`. */
int source_nbd_send_requests(struct source_nbd *s);
/* Sets `s->err` from libnbd's last error. */
void source_nbd_set_error(struct source_nbd *s, const char *what);
