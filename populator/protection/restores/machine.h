// SPDX-License-Identifier: Apache-2.0
/*
 * restores/machine.h - how a virtual machine of KubeVirt is stopped, started, defined again and copied. Pure functions.
 *
 * Whether one runs is part of its spec: runStrategy, or running in older ones, never both. KubeVirt starts and stops it.
 */
#pragma once
#include "base/json.h"

#define DC_WR_HALTED "Halted"

bool dc_wr_is_machine(const json_t *workload);
/* Its run strategy; running is "Always". */
const char *dc_wr_machine_strategy(const json_t *machine);
/* Whether it runs, or will without anybody's help. */
bool dc_wr_machine_runs(const json_t *machine);

/* JSON Patches. NULL: out of memory. */
json_t *dc_wr_machine_run_patch(const json_t *machine, const char *strategy);
/* All but whether it runs becomes what it is in wanted. */
json_t *dc_wr_machine_define_patch(const json_t *machine, const json_t *wanted);
bool dc_wr_machine_is_defined(const json_t *machine, const json_t *wanted);

/* A merge patch, after which object is deleted with the machine. It holds only for this version of object. */
json_t *dc_wr_machine_owner_patch(const json_t *machine, const json_t *object);

/* Make a definition one of a machine that is off. False: out of memory. */
bool dc_wr_machine_halt(json_t *machine);
/* ... and one that can run beside the machine that it was taken of. */
void dc_wr_machine_renew(json_t *machine);
