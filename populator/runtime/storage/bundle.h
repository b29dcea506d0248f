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
