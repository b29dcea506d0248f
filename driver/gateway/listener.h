// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/listener.h - a CivetWeb HTTPS server whose certificate can be replaced while it runs.
 */
#pragma once
#include <civetweb.h>
#include <stdint.h>

#include "decant/err.h"

struct dc_gw_listener {
    struct mg_context *server; /* NULL if not running. */
    struct dc_gw_relay *relay; /* NULL unless listening on IPv6. */
    int cert_fd; /* A memfd with the certificate and key, which CivetWeb needs in one file. */
};

struct dc_gw_listener_spec {
    const char *address;  /* Such as "0.0.0.0:8443", or "[::]:8443" for both IPv4 and IPv6. */
    const char *cert_dir; /* Contains tls.crt and tls.key. */
    uint64_t threads;     /* Concurrent requests. The same number can be queued. */
    const struct mg_callbacks *callbacks;
    void *user_data;
};

/* Starts the server. Call dc_gw_listener_stop() even if this fails. */
int dc_gw_listen(struct dc_gw_listener *l, const struct dc_gw_listener_spec *spec,
                 struct dc_err *err);
/*
 * Stops the server and aborts running transfers. Accepts a zeroed listener, or one that failed
 * to start.
 */
void dc_gw_listener_stop(struct dc_gw_listener *l);
int dc_gw_listener_port(const struct dc_gw_listener *l);
/* Reloads the certificate if it has changed. */
int dc_gw_listener_refresh(struct dc_gw_listener *l, const char *cert_dir, struct dc_err *err);
/* The log_message callback for struct mg_callbacks. */
int dc_gw_log_message(const struct mg_connection *conn, const char *message);
