// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/front_classes.h - maintains a wrapper StorageClass ("front class") for each
 * StorageClass without a CSI driver. No external provisioner serves the wrapper, so its PVCs
 * wait for Decant.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_front_reconciler;
