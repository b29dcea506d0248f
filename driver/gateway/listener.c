// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/listener.c - a CivetWeb HTTPS server whose certificate can be replaced while it runs.
 */
#include "gateway/listener.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/system/small_file.h"
#include "base/text/buf.h"
#include "base/text/secret_text.h"
#include "decant/cleanup.h"
#include "decant/log.h"
#include "gateway/ipv6_relay.h"

#define CERT_MAX (256u * 1024)
#define ANY      "[::]:" /* Address prefix that selects both IPv4 and IPv6. */

int dc_gw_log_message(const struct mg_connection *conn, const char *message)
{
    (void)conn;
    dc_log(DC_LOG_WARN, "gateway", message);
    return 1;
}

/* --- The certificate --- */

static int add_file(const char *dir, const char *name, struct dc_buf *ret, struct dc_err *err)
{
    DC_AUTO(dc_secret_free) char *text = NULL;

    if (dc_small_file_read_text(dir, name, CERT_MAX, &text, err) != 0) {
        err->kind = DC_BAD_INPUT;
        return dc_wrap(err, "expected the gateway's serving certificate, from a Secret of "
                            "type kubernetes.io/tls");
    }
    return dc_buf_addf(ret, "%s\n", text)
               ? 0
               : dc_fail(err, DC_BAD_INPUT, 0, "%s/%s is too large", dir, name);
}

/* Updating the memfd is enough: CivetWeb checks its mtime before each connection. */
int dc_gw_listener_refresh(struct dc_gw_listener *l, const char *cert_dir, struct dc_err *err)
{
    dc_autobuf struct dc_buf now = DC_BUF(CERT_MAX), before = DC_BUF(CERT_MAX);
    char part[4096];
    off_t at = 0;
    ssize_t n;

    if (add_file(cert_dir, "tls.crt", &now, err) != 0 ||
        add_file(cert_dir, "tls.key", &now, err) != 0)
        return -1;
    while ((n = pread(l->cert_fd, part, sizeof part, at)) > 0) {
        dc_buf_add(&before, part, (size_t)n);
        at += n;
    }
    if (before.len == now.len && memcmp(before.data, now.data, now.len) == 0)
        return 0;
    if (pwrite(l->cert_fd, now.data, now.len, 0) != (ssize_t)now.len ||
        ftruncate(l->cert_fd, (off_t)now.len) != 0)
        return dc_fail(err, DC_INTERNAL, errno, "store the certificate");
    if (before.len > 0)
        dc_log(DC_LOG_INFO, "gateway", "the certificate has changed");
    return 0;
}

/* --- Start and stop --- */

static int start_server(struct dc_gw_listener *l, const struct dc_gw_listener_spec *spec,
                        struct dc_err *err)
{
    char cert[64], threads[24], port[128], queue[24];
    const char *options[] = {"listening_ports",
                             port,
                             "ssl_certificate",
                             cert,
                             "ssl_certificate_chain",
                             cert,
                             "ssl_short_trust",
                             "yes",
                             "ssl_protocol_version",
                             "4", /* TLS 1.2 and newer. */
                             "num_threads",
                             threads,
                             "connection_queue",
                             queue,
                             "request_timeout_ms",
                             "120000",
                             "linger_timeout_ms",
                             "2000",
                             "tcp_nodelay",
                             "1",
                             "access_control_allow_methods",
                             "", /* Leave OPTIONS to our handler, because tus uses it too. */
                             "enable_keep_alive",
                             "no",
                             NULL};
    char why[256] = "";
    struct mg_error_data error = {.text = why, .text_buffer_size = sizeof why};
    struct mg_init_data init = {.callbacks = spec->callbacks,
                                .user_data = spec->user_data,
                                .configuration_options = options};

    const bool takes_both = strncmp(spec->address, ANY, strlen(ANY)) == 0;
    (void)snprintf(port, sizeof port, "%s%ss", takes_both ? "0.0.0.0:" : "",
                   spec->address + (takes_both ? strlen(ANY) : 0));
    (void)snprintf(cert, sizeof cert, "/proc/self/fd/%d", l->cert_fd);
    (void)snprintf(threads, sizeof threads, "%" PRIu64, spec->threads);
    (void)snprintf(queue, sizeof queue, "%" PRIu64, spec->threads);
    bool has_tls = mg_init_library(MG_FEATURES_TLS) & MG_FEATURES_TLS;
    if (!has_tls)
        return dc_fail(
            err, DC_UNSUPPORTED, 0,
            "cannot set up TLS for the HTTP server: libssl.so and libcrypto.so were not found");
    l->server = mg_start2(&init, &error);
    if (!l->server)
        return dc_fail(err, DC_BAD_INPUT, 0, "listen on %s: %s", spec->address, why);
    return takes_both ? dc_gw_relay_start((uint16_t)dc_gw_listener_port(l), 2 * spec->threads,
                                          &l->relay, err)
                      : 0;
}

int dc_gw_listen(struct dc_gw_listener *l, const struct dc_gw_listener_spec *spec,
                 struct dc_err *err)
{
    *l = (struct dc_gw_listener){.cert_fd = memfd_create("certificate", MFD_CLOEXEC)};
    if (l->cert_fd < 0)
        return dc_fail(err, DC_INTERNAL, errno, "store the certificate");
    if (dc_gw_listener_refresh(l, spec->cert_dir, err) != 0)
        return -1;
    return start_server(l, spec, err);
}

void dc_gw_listener_stop(struct dc_gw_listener *l)
{
    dc_gw_relay_stop(l->relay);
    if (l->server) {
        mg_stop(l->server);
        (void)mg_exit_library();
    }
    if (l->cert_fd > 0)
        (void)close(l->cert_fd);
    *l = (struct dc_gw_listener){0};
}

int dc_gw_listener_port(const struct dc_gw_listener *l)
{
    struct mg_server_port ports[2];

    return mg_get_server_ports(l->server, 2, ports) > 0 ? ports[0].port : 0;
}
