// SPDX-License-Identifier: Apache-2.0
/* sim/neighbours/handovers.h - the agents' logs of handovers, which a restore of etcd leaves alone. */
#pragma once
#include "sim/neighbours/agent.h"

/* Returns the reply to RecordHandover or FindHandovers, valid until the next call, or else NULL. */
const ProtobufCMessage *sim_serve_handovers(const struct sim_call *call);
/* As when all nodes are reinstalled. */
void sim_erase_handovers(void);
