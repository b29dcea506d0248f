// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/proxy_pvcs.h - the reconciler of the proxy PVCs that observe/proxy_pvc.h
 * describes.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_proxy_reconciler;
