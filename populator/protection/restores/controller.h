// SPDX-License-Identifier: Apache-2.0
/* restores/controller.h - restores of whole workloads: our kind WorkloadRestore. */
#pragma once
#include "runtime/controller.h"

extern const struct dc_controller dc_restores_controller; /* without settings */
