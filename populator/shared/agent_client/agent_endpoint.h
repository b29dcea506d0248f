// SPDX-License-Identifier: Apache-2.0
/*
 * shared/agent_client/agent_endpoint.h - where a pod's agent listens, and which name its
 * certificate must have.
 */
#pragma once
#include "runtime/process/runtime.h"
#include "shared/agent_client/pod_lookup.h"

/* The buffer size for an agent's address, such as "10.0.0.7:8443" or "[fd00::7]:8443". */
#define DC_AGENT_TARGET_SIZE 128
void dc_format_agent_address(const struct dc_agent_pod *pod, char ret[DC_AGENT_TARGET_SIZE]);

enum dc_endpoint_kind {
    DC_ENDPOINT_OWN_AGENT,
    DC_ENDPOINT_BUNDLED_AGENT,
    DC_ENDPOINT_WORKER,
    DC_ENDPOINT_READER,
};

/* Unlike a struct dc_agent_pod, this outlives the view. */
struct dc_agent_endpoint {
    enum dc_endpoint_kind kind;
    char target[DC_AGENT_TARGET_SIZE];
    char peer_name[DC_AGENT_NAME_SIZE];
    char node[256];
    char pod[DC_LABEL_SIZE + 256]; /* "NAMESPACE/NAME", for messages. */
    char pod_uid[DC_UID_SIZE];
    /* Another bundle's pod that has this address and may have `peer_name` too, or "". */
    char rival[DC_LABEL_SIZE + 256];
};
struct dc_agent_endpoint dc_agent_endpoint_of(const struct dc_runtime *rt,
                                              const struct dc_agent_pod *pod);
bool dc_is_same_endpoint(const struct dc_agent_endpoint *a, const struct dc_agent_endpoint *b);
/* Whether the endpoint's pod still serves calls at its address. */
bool dc_endpoint_is_served(struct dc_view *view, const struct dc_agent_endpoint *e);

static inline bool dc_endpoint_is_agent(const struct dc_agent_endpoint *e)
{
    return e->kind == DC_ENDPOINT_OWN_AGENT || e->kind == DC_ENDPOINT_BUNDLED_AGENT;
}

/*
 * Records dc_rotation_generic_name_until_s() for the pods of `bundle` that mount `secret`.
 * Until this is called, they need the bundle's own name.
 */
void dc_record_generic_name(struct dc_runtime *rt, const char *bundle, const char *secret,
                            int64_t until_s);
