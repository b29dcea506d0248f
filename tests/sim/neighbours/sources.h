// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/sources.h - how the simulated agent finds and reads a sim_source(). */
#pragma once
#include "sim/neighbours/agent.h"

void sim_erase_sources(void); /* at the start of a run */
const char *sim_get_source_url(const Decant__V1alpha1__Source *source);
struct sim_source *sim_find_source(const Decant__V1alpha1__Source *source);
/* Fails if the source answers with an error. */
int sim_request_source(const struct sim_source *source, struct dc_err *err);
