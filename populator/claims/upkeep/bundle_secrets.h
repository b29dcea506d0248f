// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/bundle_secrets.h - distributes the agents' certificate to bundles, which are
 * agents that run in a CSI driver's own pods.
 *
 * A pod can mount Secrets only from its own namespace, so each bundle's namespace gets a copy
 * of the agents' Secret. The CSIDrivers that reference the namespace own the copy, so it is
 * deleted with the last of them.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_bundle_reconciler;
