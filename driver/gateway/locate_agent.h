// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/locate_agent.h - decides which agent receives an upload.
 *
 * A token from the controller specifies the node and its agent. No other agent is contacted, so
 * a compromised node cannot capture other nodes' uploads. The token becomes invalid if the fill
 * moves to another node.
 *
 * The Upload's status supplies the address after an agent restart, and for Kubernetes tokens,
 * which specify no node.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "gateway/agents.h"

enum dc_gw_kind { DC_GW_KIND_UPLOAD, DC_GW_KIND_EXPORT };

/*
 * The data path's only access to Kubernetes: reading Uploads and VolumeExports to find their
 * agents.
 */
struct dc_gw_objects {
    /*
     * Fetches the object "namespace/name" as a new reference. Blocking and thread-safe. Fails
     * with DC_NOT_FOUND if it does not exist.
     */
    int (*get)(void *arg, enum dc_gw_kind kind, const char *name, json_t **ret,
               struct dc_err *err);
    void *arg;
};

/* Identifies the upload to locate. All pointers are borrowed. */
struct dc_gw_upload_ref {
    struct dc_gw_agents *agents;
    const struct dc_gw_objects *objects; /* NULL without an API server. */
    /* An empty `fill_id`, as with a Kubernetes token, matches any fill. */
    const char *upload, *fill_id;
    /* From the token. `node` is empty if the token has no location. */
    struct dc_gw_location location;
};

struct dc_gw_locator {
    struct dc_gw_upload_ref wanted;
    enum dc_gw_where {
        DC_GW_QUERY_ALL_AGENTS,
        DC_GW_QUERY_ONE_AGENT,
        DC_GW_QUERY_NO_AGENT
    } where;
    struct dc_gw_location location; /* Valid if `where` is DC_GW_QUERY_ONE_AGENT. */
    bool outdated;                  /* The Upload's status must be read again. */
    bool moved;                     /* The fill has moved away from the token's node. */
    uint64_t status_read_ns;
    uint64_t paused_ms; /* The total of all pauses. */
};

void dc_gw_locator_init(struct dc_gw_locator *l, const struct dc_gw_upload_ref *wanted);
/*
 * Makes one attempt to find the agent, like dc_gw_agents_find(). If the fill has moved to
 * another node, sets `l->moved` and fails with DC_DENIED: the client needs a new token.
 */
int dc_gw_locate(struct dc_gw_locator *l, struct dc_gw_agent **ret,
                 Decant__V1alpha1__UploadState **ret_state, struct dc_err *err);
/* Sleeps before another call to the agent. Pauses begin short, and grow with their total. */
void dc_gw_locator_pause(struct dc_gw_locator *l);
