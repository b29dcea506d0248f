// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/controller.h - CDI's kind DataVolume, on clusters where nobody else serves it.
 *
 *     controller.c     the table, and the outcome of a plan
 *     observe.c        what there is of a DataVolume, its claim and its source
 *     plan.c           what happens next, and what the status says
 *     failure.c        which failures are tried again, and CDI's words for them
 *     objects.c        the source, the claim and the status
 *     kept_claims.c    a controller of its own, by which claims stay when the kind is deleted
 *
 * Neither controller has settings.
 */
#pragma once
#include "runtime/frame/controller.h"

extern const struct dc_controller dc_datavolumes_controller;
extern const struct dc_controller dc_kept_claims_controller;
