// SPDX-License-Identifier: Apache-2.0
/* sim/copies_user.h - what a user tries while a snapshot has stopped the workload. */
#pragma once
#include "sim/sim.h"

#define NS "app"

/* These build the pod "job", which can write to the PVC, or only read it. */
const json_t *make_pod(const char *claim);
const json_t *make_reader(const char *claim);

/* The administrator bypasses admission policies, so these act as another user. */
bool is_admitted(struct sim_request request);
bool may_create(const json_t *object);
