// SPDX-License-Identifier: Apache-2.0
/* snapshots/controller.h - snapshots of whole workloads: our kind WorkloadSnapshot. */
#pragma once
#include "runtime/controller.h"

extern const struct dc_controller dc_snapshots_controller; /* without settings */
