// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/sources.h - how the simulated agent finds and reads a sim_source(). */
#pragma once
#include "sim/neighbours/agent.h"

void sim_erase_sources(void); /* at the start of a run */
const char *sim_get_source_url(const Decant__V1alpha1__Source *source);
struct sim_source *sim_find_source(const Decant__V1alpha1__Source *source);
/* Fails if the source answers with an error. */
int sim_request_source(const struct sim_source *source, struct dc_err *err);

/* `is_released` means that the agent behaves like version 0.1. The caller frees the result. */
Decant__V1alpha1__FillError *sim_make_fill_error(const struct dc_err *err, bool is_released);
/* Counts a ProbeSource request, and returns how long the source delays the response. */
uint64_t sim_begin_probe(const char *node, const ProtobufCMessage *request);
/* Answers ProbeSource. If `err` is already set, the agent refuses with that error. */
void sim_answer_probe(struct sim_call *call, bool is_released, struct dc_err *err);
