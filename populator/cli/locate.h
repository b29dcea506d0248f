// SPDX-License-Identifier: Apache-2.0
/* cli/locate.h - where Decant is installed, and how to reach its gateway from outside of the cluster. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "cli/cluster_session.h"
#include "cli/options.h"
#include "decant/err.h"

#define CLI_INSTALLS_MAX        8
#define CLI_CONTROLLER_SELECTOR "app.kubernetes.io/name=decant-controller"

struct cli_installs {
    char *ns[CLI_INSTALLS_MAX]; /* sorted                                                     */
    size_t n;
    bool unsure; /* none was found, and not all could be looked at with these rights          */
};

/* What the API server says of one namespace, or of all: arrays; NULL: not to be seen. */
struct cli_traces {
    const json_t *deployments, *pods, *leases;
    int64_t now_ms;
};

/* ns NULL: everywhere. *ret must be released. DC_CANCELLED, DC_UNAVAILABLE: there was no answer at all. */
int cli_locate(struct cli_session *s, const char *ns, struct cli_installs *ret,
               struct dc_err *err);
void cli_installs_done(struct cli_installs *i);

/*
 * Pure: where a controller is, by its Deployment, its pods or a Lease that is renewed; without any, where
 * agents are. Names of objects are the installer's choice, their labels are not.
 */
void cli_installs_of(const struct cli_traces *t, struct cli_installs *ret);
/* The namespace of temporary PVCs, from the controller's Deployment. NULL gives the default. */
const char *cli_get_volumes_ns(const json_t *deployment);
/* "a, b and c"; from malloc, NULL: out of memory */
char *cli_installs_text(const struct cli_installs *i);
/*
 * Where decant-gateway's Service is, for a port-forward: as the Upload's URL says it, or where Decant is
 * found; else in the usual place. Never empty.
 */
void cli_gateway_ns(struct cli_session *s, const char *url, char *ret, size_t size);

/* --- kubectl port-forward: forward.c --- */

struct cli_forward;

#define CLI_FORWARD_TO 32 /* "127.0.0.1:65535" */

/*
 * Start it, and wait until it says which port it listens on. ns: of the Service decant-gateway.
 * DC_NOT_FOUND: no kubectl; DC_UNAVAILABLE: it ended, with what it said.
 */
int cli_forward_open(struct cli_session *s, const struct cli_settings *settings, const char *ns,
                     struct cli_forward **ret, struct dc_err *err);
/* "127.0.0.1:PORT"; NULL: it has ended, as it does when the pod behind it goes. */
const char *cli_forward_to(struct cli_forward *f);
void cli_forward_close(struct cli_forward *f); /* NULL is allowed */

/* The port of "Forwarding from 127.0.0.1:40123 -> 8443"; 0: it is no such line. Pure. */
uint16_t cli_forward_port(const char *line);
