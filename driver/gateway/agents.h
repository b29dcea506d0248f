// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/agents.h - the agent that has the fill which waits for an upload.
 *
 * The controller says which one it is, and no other is asked. Where a controller of an earlier version
 * has not said it, all are, and the one that has the fill answers: agents are named as HOST:PORT, and a
 * host may have any number of addresses, as that of a headless Service. A pod that fills one
 * volume has a name for the Upload that it takes, below a host of its own, and that name in its
 * certificate, so that no other pod can pass for it. Nothing is kept but the connections.
 */
#pragma once
#include <stdint.h>

#include "base/program/opts.h"
#include "decant/err.h"
#include "proto/decant.pb-c.h"
#include "rpc/rpc_client.h"

struct dc_gw_location {
    char node[256];    /* "": not said                                               */
    uint64_t capacity; /* bytes of the volume; 0: not said                             */
    char agent[128];   /* ADDRESS:PORT; "": a pod there, which has a name of its own */
};

struct dc_gw_agents;
struct dc_gw_agent; /* one address */

/* All are borrowed. workers: HOST:PORT below which such pods have their names; NULL: there are none. */
int dc_gw_agents_new(const struct dc_opt_list *names, const char *workers, const char *tls_dir,
                     struct dc_gw_agents **ret, struct dc_err *err);
void dc_gw_agents_free(struct dc_gw_agents *all); /* NULL is allowed */

/*
 * Ask for a fill that waits for this upload; fill_id "": whichever; location NULL: wherever. *ret is a reference, *ret_state the
 * caller's to free. Any thread. DC_NOT_FOUND: all have answered and none has it; DC_UNAVAILABLE: some
 * have not.
 */
int dc_gw_agents_find(struct dc_gw_agents *all, const struct dc_gw_location *location,
                      const char *upload, const char *fill_id, struct dc_gw_agent **ret,
                      Decant__V1alpha1__UploadState **ret_state, struct dc_err *err);
/* The agent at "ADDRESS:PORT". worker: the name in its certificate; "": a node agent. *ret is a reference. Any thread. */
int dc_gw_agents_at(struct dc_gw_agents *all, const char *target, const char *worker,
                    struct dc_gw_agent **ret, struct dc_err *err);
struct dc_rpc_client *dc_gw_agent_client(struct dc_gw_agent *agent);
void dc_gw_agent_unref(struct dc_gw_agents *all, struct dc_gw_agent *agent); /* NULL too */
