// SPDX-License-Identifier: Apache-2.0
/*
 * runtime/storage/bundle.h - identifies bundles, which are agents that a CSI driver runs in its
 * own pods.
 *
 * A bundle is named "NAMESPACE/NAME". Any pod can carry a bundle's label, so it counts only if
 * a CSIDriver, which only administrators can write, references the bundle.
 */
#pragma once
#include "base/text/json.h"
#include "runtime/names.h"

/* The bundle name that stands for the agents in Decant's own namespace. */
#define DC_OWN_AGENTS ""

#define DC_BUNDLE_SIZE (2 * DC_LABEL_SIZE)

/*
 * Returns the CSIDriver's bundle as a borrowed string, or DC_OWN_AGENTS if `driver` is NULL or
 * has no valid annotation.
 */
const char *dc_driver_bundle(const json_t *driver);
/* The bundle to which the pod says it belongs, or DC_OWN_AGENTS. Returns ret. */
const char *dc_pod_bundle(const json_t *pod, char ret[DC_BUNDLE_SIZE]);
/*
 * Returns the port of the agent in a bundle's pod, or 0 if the annotation is missing or
 * invalid.
 */
int dc_bundle_port(const json_t *pod);
const char *dc_bundle_namespace(const char *bundle, char ret[DC_LABEL_SIZE]);

/* --- Certificates --- */

/* The name in every agent's certificate up to 0.6.0. A supplied one may have it too. */
#define DC_GENERIC_AGENT_NAME "decant-node"
#define DC_OWN_AGENT_NAME     "platform." DC_GENERIC_AGENT_NAME
#define DC_AGENT_NAME_SIZE    (DC_BUNDLE_SIZE + sizeof DC_GENERIC_AGENT_NAME)
/* Returns ret, with "NAME.NAMESPACE.decant-node": the name in a bundle's certificate. */
const char *dc_bundle_certificate_name(const char *bundle, char ret[DC_AGENT_NAME_SIZE]);

#define DC_BUNDLE_SECRET_PREFIX DC_AGENT_SECRET "-"
#define DC_BUNDLE_SECRET_SIZE   (sizeof DC_BUNDLE_SECRET_PREFIX + DC_LABEL_SIZE)
/* Returns ret, with "decant-node-tls-NAME": the Secret that contains that certificate. */
const char *dc_bundle_secret_name(const char *bundle, char ret[DC_BUNDLE_SECRET_SIZE]);
/*
 * Whether a cached pod of a bundle mounts that Secret. Otherwise it mounts decant-node-tls,
 * which the bundles of a namespace share.
 */
bool dc_pod_mounts_bundle_secret(const json_t *pod);

/* --- The controller's report --- */

/*
 * A Lease in Decant's namespace, whose annotation maps each bundle to the results of the health
 * checks: {"responding": N, "silent": N, "versions": ["0.7.0"], "problem": "..."}. Agents up to
 * 0.6.0 have the version "".
 */
#define DC_BUNDLES_LEASE     "decant-bundles"
#define DC_ANNOTATION_AGENTS DC_PREFIX "agents"
