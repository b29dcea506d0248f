// SPDX-License-Identifier: Apache-2.0
/*
 * sim/neighbours/agent_identity.h - which agent answers at an address, with which certificate,
 * and what it reports about itself.
 */
#pragma once
#include "proto/decant.pb-c.h"
#include "sim/sim.h"

struct sim_bundle {
    const char *ns;
    const char *name;   /* Defaults to "plugin". */
    const char *secret; /* The Secret that the pods mount. Defaults to the bundle's own. */
    /*
     * "0.6.0" has no GetInfo, "reduced" lacks exports and backups, and "0.8.0" has features that
     * the controller does not know. NULL is this version.
     */
    const char *version;
};
/* Creates a bundle's pods on both nodes. They respond once their Secret exists. */
void sim_create_bundle_of(struct sim_bundle bundle);
#define sim_create_bundle(namespace) \
    sim_create_bundle_of((struct sim_bundle){.ns = (namespace)})

/* Lets the agent in `actual` answer at the address of `pod`. NULL ends that. */
void sim_take_address(const json_t *pod, const json_t *actual);
/* While this is on, agents keep the certificates that they have, as between kubelet's rounds. */
void sim_delay_certificates(bool delays);

/* --- For agent.c --- */

void sim_erase_agent_identities(void);
/* Returns the ready pod that answers at the address, or NULL. A NULL `ns` means any. */
const json_t *sim_find_listener(const char *address, const char *ns);
bool sim_agent_has_name(const json_t *pod, const char *name);
/* Returns the response to GetInfo, which is valid until the next call, or NULL. */
const ProtobufCMessage *sim_get_agent_info(const json_t *pod);
