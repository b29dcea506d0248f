// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/failure.h - pure functions that decide which DataVolume failures are retried, and
 * how they are reported.
 *
 * An Import fails permanently, because its spec can be corrected. A DataVolume's spec is
 * immutable, and clients expect CDI's behaviour: the importer restarts with kubelet's backoff
 * while the phase stays ImportInProgress. A checksum mismatch is final.
 *
 * CDI's clients match reasons and parts of messages, so both follow CDI, with Decant's
 * explanation appended (kubevirt.io/containerized-data-importer: cmd/cdi-importer,
 * pkg/controller/datavolume, tests).
 */
#pragma once
#include "datavolumes/plan.h"

/*
 * Whether the Population reports an error in reading the import's source, of a kind that CDI
 * would retry.
 */
bool dc_dv_cannot_read(const struct dc_dv_observed *o);
/*
 * Whether the import has failed for a reason that may go away without recreating the
 * DataVolume.
 */
bool dc_dv_is_retried(const struct dc_dv_observed *o);
/* Return the time until the next retry, or 0 if it is due. */
uint64_t dc_dv_retry_wait_ms(const struct dc_dv_observed *o);

/* Whether the clone failed because the PVC is smaller than its source. */
bool dc_dv_is_small_clone(const struct dc_dv_observed *o);
/*
 * Return the static reason for the Running condition, given that the Population reports an
 * error.
 */
const char *dc_dv_failure_reason(const struct dc_dv_observed *o);
/*
 * Describe the error, with advice that applies to a DataVolume instead of a PVC and an Import.
 */
void dc_dv_describe_failure(const struct dc_dv_observed *o, char ret[DC_DV_TEXT_SIZE]);
