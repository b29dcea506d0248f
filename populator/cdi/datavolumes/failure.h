// SPDX-License-Identifier: Apache-2.0
/*
 * datavolumes/failure.h - what a DataVolume says of its end, or of a problem. Pure functions.
 *
 * Clients of CDI compare reasons and parts of these texts, so both are CDI's, with Decant's own explanation behind them
 * (kubevirt.io/containerized-data-importer: cmd/cdi-importer, pkg/controller/datavolume, tests).
 */
#pragma once
#include "datavolumes/plan.h"

/* "Import Complete" */
const char *dc_dv_completed(enum dc_dv_source source);
/* The Population has a problem: the reason of the condition Running. Static. */
const char *dc_dv_failure_reason(const struct dc_dv_observed *o);
/* What the Population says, with what to do about a DataVolume instead of a claim and an Import. */
void dc_dv_describe_failure(const struct dc_dv_observed *o, char ret[DC_DV_TEXT_SIZE]);

/* The source is being read, or was, and the Population says why it cannot be. */
bool dc_dv_cannot_read(const struct dc_dv_observed *o);
/* The fill has failed for a reason that may pass without a new DataVolume. */
bool dc_dv_is_retried(const struct dc_dv_observed *o);
/* Until the next try; 0: now. */
uint64_t dc_dv_retry_wait_ms(const struct dc_dv_observed *o);
/* The file is not the one whose checksum the spec has. */
bool dc_dv_is_wrong_checksum(const struct dc_dv_observed *o);
