// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/failure.h - which failures of a DataVolume are tried again, and what it says of them. Pure functions.
 *
 * An Import fails for good, as its spec can be corrected. That of a DataVolume cannot, and clients expect what CDI does:
 * its pod starts again and again, with the pauses of kubelet, while the phase is ImportInProgress. Only a wrong checksum
 * is final.
 *
 * Clients of CDI compare reasons and parts of the texts, so both are CDI's, with Decant's own explanation after them
 * (kubevirt.io/containerized-data-importer: cmd/cdi-importer, pkg/controller/datavolume, tests).
 */
#pragma once
#include "datavolumes/plan.h"

/* The source is being read, or was, and the Population says why it cannot be. */
bool dc_dv_cannot_read(const struct dc_dv_observed *o);
/* The fill has failed for a reason that may pass without a new DataVolume. */
bool dc_dv_is_retried(const struct dc_dv_observed *o);
/* Until the next try; 0: now. */
uint64_t dc_dv_retry_wait_ms(const struct dc_dv_observed *o);

/* The claim is smaller than what is cloned. */
bool dc_dv_is_small_clone(const struct dc_dv_observed *o);
/* The Population has a problem: the reason of the condition Running. Static. */
const char *dc_dv_failure_reason(const struct dc_dv_observed *o);
/* Its cause, with what to do about a DataVolume instead of a claim and an Import. */
void dc_dv_describe_failure(const struct dc_dv_observed *o, char ret[DC_DV_TEXT_SIZE]);
