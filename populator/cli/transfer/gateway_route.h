// SPDX-License-Identifier: Apache-2.0
/*
 * cli/transfer/gateway_route.h - how decant upload and download reach the gateway: at the URL
 * that the cluster reports, at --url, or through a port-forward.
 */
#pragma once
#include <stdbool.h>

#include "cli/common/cluster_session.h"
#include "cli/options.h"
#include "decant/err.h"

/* Set `session` and zero the other fields. */
struct cli_gateway_route {
    struct cli_session *session;
    struct cli_forward *forward;
    bool is_unreachable; /* A direct connection has failed, so a port-forward is used. */
    /* The CA that the cluster reports did not verify the gateway. */
    bool uses_system_cas;
};

/* Returns false, after printing why, if the options for the gateway contradict each other. */
bool cli_route_check_options(const struct cli_settings *s);
/* Returns a new string: --url followed by `path`, which starts with a slash. */
char *cli_route_make_url(const struct cli_settings *s, const char *path);

/* Starts or restarts the port-forward to the gateway that serves `url`, if one is needed. */
int cli_route_prepare(struct cli_gateway_route *r, const char *url, struct dc_err *err);
/* Returns "127.0.0.1:PORT" of the port-forward, or NULL to connect to the host in the URL. */
const char *cli_route_get_address(const struct cli_gateway_route *r);
/* Returns `cluster_ca`, or NULL if --ca-file or the system's CAs take its place. */
const char *cli_route_choose_ca(const struct cli_gateway_route *r, const char *cluster_ca);

/*
 * Switches to a port-forward after a connection error, because the URL may work only inside the
 * cluster. Returns false if one is in use already, or if --url is set.
 */
bool cli_route_fall_back_to_port_forward(struct cli_gateway_route *r);
/*
 * Switches to the system's CAs, because an administrator may have given the gateway a publicly
 * trusted certificate. Returns false unless `why` reports that `cluster_ca` has not signed it.
 */
bool cli_route_fall_back_to_system_cas(struct cli_gateway_route *r, const char *cluster_ca,
                                       const struct dc_err *why);

void cli_route_done(struct cli_gateway_route *r);
