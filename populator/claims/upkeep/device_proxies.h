// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/device_proxies.h - provisions the temporary clone of a Block volume through a
 * PVC in the user's namespace, for StorageClasses with a key per namespace. Both exports and
 * copies use it. See shared/volumes/device_clone.h.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_device_proxy_reconciler;
