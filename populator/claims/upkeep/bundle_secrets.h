// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/bundle_secrets.h - issues and renews the certificates of bundles, which are
 * agents that run in a CSI driver's own pods.
 *
 * A pod can mount Secrets only from its own namespace, so each bundle has the Secret
 * decant-node-tls-NAME there. Pods that mount decant-node-tls instead get that Secret too, with
 * the names of all bundles that share it. The CSIDrivers own the Secrets, so these are deleted
 * with the last of them.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_bundle_reconciler;
