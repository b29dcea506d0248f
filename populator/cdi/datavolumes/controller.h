// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/controller.h - implements CDI's DataVolume on clusters without CDI.
 *
 *     controller.c: defines the controller, and applies the plan
 *     observe.c: reads a DataVolume, its PVC and its source
 *     plan.c: decides the next action and the status
 *     failure.c: decides on retries, and words errors as CDI does
 *     objects.c: builds the source, the PVC and the status
 *     pvc_protection.c: a second controller, which keeps PVCs when the CRD is deleted
 *
 * Neither controller has settings.
 */
#pragma once
#include "runtime/frame/controller.h"

extern const struct dc_controller dc_datavolumes_controller;
extern const struct dc_controller dc_kept_claims_controller;
