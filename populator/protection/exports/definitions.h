// SPDX-License-Identifier: Apache-2.0
/*
 * exports/definitions.h - the claims and the workload as another cluster needs them: without what is only true on this
 * one. decant-gateway adds where each claim gets its data. Pure.
 */
#pragma once
#include "base/json.h"

/* A claim that is filled at once, by an Import of the same name. claim: its spec. NULL: out of memory. */
json_t *dc_ex_claim_define(const char *name, const json_t *claim);
/* All claims of a WorkloadSnapshot, the instance type and preference of a machine, and the workload last. NULL: out of memory. */
json_t *dc_ex_workload_define(const json_t *snapshot);
