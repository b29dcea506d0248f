// SPDX-License-Identifier: Apache-2.0
/* exports/controller.h - VolumeExports, as one of the controllers of decant-controller. */
#pragma once
#include "runtime/controller.h"

/* Its settings are those of the controller of claims: which drivers agents may call. */
extern const struct dc_controller dc_exports_controller;
