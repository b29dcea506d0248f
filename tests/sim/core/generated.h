// SPDX-License-Identifier: Apache-2.0
/* sim/core/generated.h - runs scenarios that differ only in the program's own variables. */
#pragma once
#include "sim/sim.h"

#define SIM_NAME_SIZE 96

/*
 * Like sim_main(). For each number below `n`, `generate`
 * sets up and names a scenario, or returns false to skip it.
 */
int sim_main_generated(struct sim_scenario scenario,
                       bool (*generate)(size_t number, char name[SIM_NAME_SIZE]), size_t n,
                       int argc, char **argv);
/* Returns the number in SIM_SAMPLE or tests/seed, for use in `generate`. */
unsigned long sim_get_sample_seed(void);
