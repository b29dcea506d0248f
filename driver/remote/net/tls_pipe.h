// SPDX-License-Identifier: Apache-2.0
/* net/tls_pipe.h - TLS for a library that has none that we trust: between a socket and a plain descriptor. */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

struct dc_tls_pipe;

struct dc_tls_trust {
    const char *host;   /* whom the certificate has to name: a name or an address */
    const char *ca_pem; /* authorities; NULL: the system's                       */
    bool insecure;      /* believe everybody                                     */
};

/* The handshake, on a connected socket that blocks; for a thread of its own. fd stays the caller's. */
int dc_tls_pipe_open(int fd, const struct dc_tls_trust *trust, struct dc_tls_pipe **ret,
                     struct dc_err *err);
/* Copy both ways until either end is closed, or breaks. plain blocks, too. */
void dc_tls_pipe_run(struct dc_tls_pipe *p, int plain);
void dc_tls_pipe_close(struct dc_tls_pipe *p); /* NULL is allowed */
