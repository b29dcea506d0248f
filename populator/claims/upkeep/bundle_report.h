// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/bundle_report.h - publishes which agents of each bundle respond, for
 * `decant doctor`.
 *
 * A bundled agent has no readiness probe, because that would make its driver depend on Decant.
 * So only the controller's health checks show whether it works. See DC_BUNDLES_LEASE.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_bundle_report_reconciler;
