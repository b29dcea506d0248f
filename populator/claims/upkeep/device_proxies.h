// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/device_proxies.h - has the clone of shared/volumes/device_clone.h provisioned
 * in the user's namespace, for exports as well as for copies.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_device_proxy_reconciler;
