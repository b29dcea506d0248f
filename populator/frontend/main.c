// SPDX-License-Identifier: Apache-2.0
/*
 * frontend/main.c - decant-gateway: options and signal handling. Exits with 0 after a stop
 * signal, 1 if it cannot start, and 2 for invalid options.
 */
#include <signal.h>
#include <stdio.h>
#include <time.h>

#include "base/num.h"
#include "base/program/built_features.h"
#include "base/program/opts.h"
#include "base/program/startup.h"
#include "base/system/required_memory.h"
#include "decant/log.h"
#include "frontend/server.h"
#include "rpc/rpc.h"

/* Interval for checking whether the certificates were renewed. */
#define CERT_CHECK_S 10

enum { EXIT_FAILED = 1, EXIT_USAGE = 2 };

struct gateway_settings {
    struct dc_gw_config gw;
    const char *log_level;
};

#define OPTION(...) DC_OPTION(struct gateway_settings, __VA_ARGS__)

static const struct dc_opt options[] = {
    OPTION(gw.listen, STRING, "listen", "ADDR:PORT",
           "Address on which clients reach the gateway with HTTPS. Default: 0.0.0.0:8443."),
    OPTION(gw.api_listen, STRING, "api-listen", "ADDR:PORT",
           "Address on which the API server reaches the gateway for virtctl image-upload, "
           "with the certificate in the last --cert-dir. With it, the gateway obeys "
           "tlsSecurityProfile of the CDIConfig. Default: not served."),
    OPTION(gw.certs, LIST, "cert-dir", "DIR",
           "Directory with tls.crt and tls.key, the certificate that clients see, read again "
           "when it changes. May be repeated: the first directory that has both files is "
           "used.",
           .required = true),
    OPTION(gw.tls_dir, STRING, "tls-dir", "DIR",
           "Directory with ca.crt, tls.crt and tls.key, for the calls to the agents and to "
           "verify upload tokens.",
           .required = true),
    OPTION(gw.agents, LIST, "agent", "HOST:PORT",
           "Address of the agents: the name of a headless Service, resolved for each upload. "
           "May be repeated.",
           .required = true),
    OPTION(gw.workers, STRING, "workers", "HOST:PORT",
           "Address of the worker pods: the name of their headless Service. Without it, "
           "uploads to volumes that are populated by worker pods fail. Default: none."),
    OPTION(gw.http, STRING, "http", "ADDR:PORT",
           "Address for /metrics, /healthz and /readyz. Plain HTTP without authentication. "
           "Default: not served."),
    OPTION(gw.kubeconfig, STRING, "kubeconfig", "FILE",
           "How to connect to the API server, which verifies Kubernetes tokens. Default: "
           "$KUBECONFIG, else ~/.kube/config, else the pod's service account."),
    OPTION(gw.no_reviews, FLAG, "no-reviews", NULL,
           "Accept only upload tokens of decant-controller, not Kubernetes tokens. No API "
           "server is needed then. Default: off."),
    OPTION(gw.allow_origin, STRING, "allow-origin", "ORIGIN",
           "Origin of web pages that may upload from a browser, or * for any. Default: none, "
           "and any for the paths of virtctl."),
    OPTION(gw.requests, U64, "requests", "N",
           "Requests served at the same time; further ones wait. Each needs about 3 MiB "
           "while it sends data. Default: 100.",
           .min = 2, .max = 1000),
    OPTION(log_level, STRING, "log-level", "LEVEL",
           "debug, info, warn or error. Default: info."),
    {0},
};

static enum dc_opts_result parse_options(struct gateway_settings *s, int argc, char **argv)
{
    struct dc_opt opts[DC_LEN(options)] = {0};
    const struct dc_program program = {
        .name = "decant-gateway", .summary = "forwards uploads and downloads", .opts = opts};

    dc_opts_append(opts, DC_LEN(opts), options, s);
    return dc_opts_parse(&program, argc, argv);
}

static void wait_for_shutdown(struct dc_gw_server *server, const sigset_t *signals)
{
    const struct timespec look = {.tv_sec = CERT_CHECK_S};
    struct dc_err err = {0};

    while (sigtimedwait(signals, NULL, &look) < 0) {
        dc_err_clear(&err);
        if (dc_gw_refresh_certs(server, &err) != 0)
            dc_log_err(DC_LOG_WARN, "gateway",
                       "cannot load the new certificate; keeping the previous one", &err, NULL);
    }
}

static int run_gateway(const struct gateway_settings *s, const sigset_t *signals)
{
    struct dc_err err = {0};
    struct dc_gw_server *server = NULL;
    char port[16];

    if (dc_gw_start(&s->gw, &server, &err) != 0 || dc_gw_watch_tls_profile(server, &err) != 0) {
        dc_log_err(DC_LOG_ERROR, "gateway", "cannot start", &err, NULL);
        dc_gw_stop(server);
        return EXIT_FAILED;
    }
    (void)snprintf(port, sizeof port, "%d", dc_gw_port(server));
    dc_log(DC_LOG_INFO, "gateway", "serving", {"port", port}, {"http", s->gw.http},
           {"version", DECANT_VERSION}, {"built_without", dc_list_missing_features()});
    wait_for_shutdown(server, signals);
    dc_log(DC_LOG_INFO, "gateway", "stopping");
    dc_gw_stop(server);
    return 0;
}

int main(int argc, char **argv)
{
    struct gateway_settings s = {.gw = {.listen = "0.0.0.0:8443", .requests = 100},
                                 .log_level = "info"};
    sigset_t signals;

    (void)dc_disable_core_dumps();
    dc_require_memory(1);
    switch (parse_options(&s, argc, argv)) {
    case DC_OPTS_EXIT_OK:
        return 0;
    case DC_OPTS_EXIT_USAGE:
        return EXIT_USAGE;
    case DC_OPTS_RUN:
        break;
    }
    int level = dc_log_level_parse(s.log_level);
    if (level < 0) {
        (void)fprintf(stderr,
                      "decant-gateway: --log-level %s: expected debug, info, warn or error\n",
                      s.log_level);
        return EXIT_USAGE;
    }
    dc_log_set_threshold((enum dc_log_level)level);
    dc_block_stop_signals(&signals);
    dc_rpc_keep_memory();
    dc_rpc_init();
    int rc = run_gateway(&s, &signals);
    dc_rpc_exit();
    return rc;
}
