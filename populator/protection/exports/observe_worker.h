// SPDX-License-Identifier: Apache-2.0
/* exports/observe_worker.h - the worker pod of a volume, with its claim and PersistentVolume. Only reads. */
#pragma once
#include "agents/device_clone.h"
#include "exports/observe.h"

/* After the claim, and what the status says of its server. While any of the three exists, the worker is wanted. */
void dc_ex_observe_worker(const struct dc_ex_context *c, struct dc_ex_observation *s);

/* Of the clone that its worker pod reads, if the volume is a device. Borrows from both. */
struct dc_device_clone_spec dc_ex_device_clone(const struct dc_ex_context *c,
                                               const struct dc_ex_observation *s);
