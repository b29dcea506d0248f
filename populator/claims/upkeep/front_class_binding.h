// SPDX-License-Identifier: Apache-2.0
/*
 * claims/upkeep/front_class_binding.h - binds a recreated PVC of a front class to its retained
 * PV.
 *
 * The PV has the real StorageClass, which its provisioner needs in order to delete it.
 * Kubernetes therefore refuses to bind it to a PVC of the front class by volumeName alone. It
 * does not compare the classes once the PV's claimRef references the PVC.
 */
#pragma once
#include "runtime/frame/reconciler.h"

extern const struct dc_reconciler dc_front_binding_reconciler;
