// SPDX-License-Identifier: Apache-2.0
/*
 * vmexports/controller.h - implements KubeVirt's VirtualMachineExport where KubeVirt does not,
 * so that `virtctl vmexport` works.
 *
 * Each VirtualMachineExport gets a VolumeExport that does the work, and mirrors its status.
 */
#pragma once
#include "runtime/frame/controller.h"

extern const struct dc_controller dc_vmexports_controller; /* Takes no settings. */
