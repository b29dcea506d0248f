// SPDX-License-Identifier: Apache-2.0
/*
 * source/nbd_socket.h - connects to an NBD server in a thread, and gives libnbd the connected socket.
 *
 * libnbd can connect by itself, but it blocks while it resolves a name, and does not let us check the address
 * against the policy. It checks no certificate on a socket that it is given, so TLS is done here as well.
 */
#pragma once
#include "net/address.h"
#include "net/loop.h"
#include "source/nbd_url.h"

struct nbd_socket;

struct nbd_socket_spec {
    const struct dc_nbd_url *url;
    const char *const *allow, *const *deny; /* as in dc_source_spec */
    const char *ca_pem;                     /* NULL: the system's  */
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
