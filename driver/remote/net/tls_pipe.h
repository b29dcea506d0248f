// SPDX-License-Identifier: Apache-2.0
/*
 * net/tls_pipe.h - relays between a TLS socket and a plaintext descriptor, for libraries whose
 * own TLS support is not trusted.
 */
#pragma once
#include <stdbool.h>

#include "decant/err.h"

struct dc_tls_pipe;

struct dc_tls_trust {
    const char *host;   /* The host name or address that the certificate must match. */
    const char *ca_pem; /* Trusted CAs, or NULL for the system CAs. */
    bool insecure;      /* Skip certificate verification. */
};

/*
 * Performs the handshake on a connected, blocking socket, so call it from a dedicated thread.
 * The caller keeps ownership of fd.
 */
int dc_tls_pipe_open(int fd, const struct dc_tls_trust *trust, struct dc_tls_pipe **ret,
                     struct dc_err *err);
/*
 * Relays data in both directions until either side closes or fails. `plain` must be a blocking
 * socket.
 */
void dc_tls_pipe_run(struct dc_tls_pipe *p, int plain);
void dc_tls_pipe_close(struct dc_tls_pipe *p); /* NULL is allowed */
