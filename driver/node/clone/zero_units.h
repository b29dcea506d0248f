// SPDX-License-Identifier: Apache-2.0
/* node/clone/zero_units.h - leaves the zeros out of a ReadVolumeResponse's data. */
#pragma once
#include "decant/err.h"
#include "proto/decant.pb-c.h"

/* Moves whole units of zeros from `data` to `zero_units`. */
void dc_zero_units_remove(Decant__V1alpha1__ReadVolumeResponse *r);
/*
 * Puts them back. Fails with DC_CORRUPT if the response is malformed, or would have more than
 * DC_READ_VOLUME_MAX bytes.
 */
int dc_zero_units_restore(Decant__V1alpha1__ReadVolumeResponse *r, struct dc_err *err);
