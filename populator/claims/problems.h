// SPDX-License-Identifier: Apache-2.0
/* claims/problems.h - Events of others in the hidden namespace, which say why a volume or a pod waits. */
#pragma once
#include "base/json.h"
#include "kube/cache.h"

/* For the watch of them: arg is the struct dc_control. */
void dc_problem_on_event(void *arg, enum dc_kube_change change, json_t *old, json_t *now);
