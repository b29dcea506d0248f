// SPDX-License-Identifier: Apache-2.0
/*
 * cli/common/find_installation.h - where Decant is installed, and how to reach its gateway from
 * outside of the cluster.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "cli/common/cluster_session.h"
#include "cli/options.h"
#include "decant/err.h"

#define CLI_INSTALLS_MAX        8
#define CLI_CONTROLLER_SELECTOR "app.kubernetes.io/name=decant-controller"

struct cli_installs {
    char *ns[CLI_INSTALLS_MAX]; /* Namespaces in which Decant is installed, sorted. */
    size_t n;
    /* No installation was found, but the user lacks permission for a complete search. */
    bool search_incomplete;
};

/*
 * The objects that show where Decant is installed. Each is an array, or NULL if it could not be
 * listed.
 */
struct cli_install_objects {
    const json_t *deployments, *pods, *leases;
    int64_t now_ms;
};

/*
 * Find installations of Decant in `ns`, or in all namespaces if that is NULL. Free *ret with
 * cli_installs_done(). Fails only if the API server does not respond or the user interrupts.
 */
int cli_find_installs(struct cli_session *s, const char *ns, struct cli_installs *ret,
                      struct dc_err *err);
void cli_installs_done(struct cli_installs *i);

/*
 * Collect the namespaces that have a controller Deployment, a controller pod or an unexpired
 * Lease. If there are none, use those with agent pods. Workloads are matched by label, because
 * installers may rename them.
 */
void cli_installs_from_objects(const struct cli_install_objects *t, struct cli_installs *ret);
/*
 * Return the namespace of temporary PVCs from the controller's options, or the default if
 * `deployment` is NULL or does not set it.
 */
const char *cli_get_volumes_ns(const json_t *deployment);
/*
 * Format the namespaces as "a, b and c". The caller frees the result. Returns NULL if the names
 * are too long.
 */
char *cli_installs_text(const struct cli_installs *i);
/*
 * Find the namespace of the decant-gateway Service, for a port-forward. Uses the one in `url`,
 * or else that of the installation, or else decant-system.
 */
void cli_find_gateway_namespace(struct cli_session *s, const char *url, char *ret, size_t size);

/* --- kubectl port-forward: port_forward.c --- */

struct cli_forward;

#define CLI_FORWARD_ADDRESS_SIZE 32 /* Buffer size for an address such as "127.0.0.1:65535". */

/*
 * Start `kubectl port-forward` to the decant-gateway Service in `ns`, and wait until it reports
 * its local port. Fails with DC_UNAVAILABLE and kubectl's message if it cannot start, exits or
 * times out.
 */
int cli_forward_open(struct cli_session *s, const struct cli_settings *settings, const char *ns,
                     struct cli_forward **ret, struct dc_err *err);
/*
 * Return the local address as "127.0.0.1:PORT", or NULL if kubectl has exited, as it does when
 * the gateway pod is deleted.
 */
const char *cli_forward_get_address(struct cli_forward *f);
/* Stop kubectl and free `f`, which may be NULL. */
void cli_forward_close(struct cli_forward *f);

/*
 * Parse the local port from a line such as "Forwarding from 127.0.0.1:40123 -> 8443". Returns 0
 * for any other line.
 */
uint16_t cli_forward_parse_port(const char *line);
