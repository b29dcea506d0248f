// SPDX-License-Identifier: Apache-2.0
/*
 * vmexports/controller.h - KubeVirt's kind VirtualMachineExport, for `virtctl vmexport` on clusters where nobody else serves it.
 *
 * Each has a VolumeExport, which does the work, and repeats the status of that.
 */
#pragma once
#include "runtime/frame/controller.h"

extern const struct dc_controller dc_vmexports_controller; /* without settings */
