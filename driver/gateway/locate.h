// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/locate.h - to which agent a client's bytes go.
 *
 * A token of the controller's names the node that fills the volume, and the agent there: no other is
 * asked, so that a node which somebody has taken over gets nobody else's uploads. An agent that was
 * started again has another address, which the Upload's status says; so it does for people, whose tokens
 * say nothing of nodes. When the fill has moved to another node the token is worth nothing any more.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"
#include "gateway/agents.h"

enum dc_gw_kind { DC_GW_KIND_UPLOAD, DC_GW_KIND_EXPORT };

/* All that the data path needs of Kubernetes: the objects whose status names an agent. */
struct dc_gw_objects {
    /* "namespace/name" as it is; *ret is a new reference. Any thread; blocks. DC_NOT_FOUND: it does not exist. */
    int (*get)(void *arg, enum dc_gw_kind kind, const char *name, json_t **ret,
               struct dc_err *err);
    void *arg;
};

/* What is looked for. All is borrowed. */
struct dc_gw_wanted {
    struct dc_gw_agents *agents;
    const struct dc_gw_objects *objects; /* NULL: no API server */
    const char *upload, *fill_id; /* fill_id "": whichever, for a token of Kubernetes        */
    struct dc_gw_location
        location; /* as the token says it; node "": it does not              */
};

struct dc_gw_locator {
    struct dc_gw_wanted wanted;
    enum dc_gw_where { DC_GW_EVERYWHERE, DC_GW_THERE, DC_GW_NOWHERE } where;
    struct dc_gw_location location; /* THERE                                         */
    bool outdated;                  /* the Upload's status has to be looked at       */
    bool moved;                     /* the fill has, and the token is for the old node */
    uint64_t looked_ns;
};

void dc_gw_locator_init(struct dc_gw_locator *l, const struct dc_gw_wanted *wanted);
/*
 * Ask for the fill, once. As dc_gw_agents_find(); DC_DENIED with l->moved: another token is needed, and
 * *err says from where.
 */
int dc_gw_locate(struct dc_gw_locator *l, struct dc_gw_agent **ret,
                 Decant__V1alpha1__UploadState **ret_state, struct dc_err *err);
