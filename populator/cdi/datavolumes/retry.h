// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/retry.h - a source that cannot be used is tried again until somebody has mended it. Pure functions.
 *
 * An Import fails for good, as its spec can be corrected. That of a DataVolume cannot, and clients expect what CDI does:
 * its pod starts again and again, with the pauses of kubelet, while the phase is ImportInProgress. Only a wrong checksum
 * is final.
 */
#pragma once
#include "datavolumes/plan.h"

/* The source is being read, or was, and the Population says why it cannot be. */
bool dc_dv_cannot_read(const struct dc_dv_observed *o);
/* The fill has failed for a reason that may pass without a new DataVolume. */
bool dc_dv_is_retried(const struct dc_dv_observed *o);
/* Until the next try; 0: now. */
uint64_t dc_dv_retry_wait_ms(const struct dc_dv_observed *o);
/* The file is not the one whose checksum the spec has. */
bool dc_dv_is_wrong_checksum(const struct dc_dv_observed *o);
