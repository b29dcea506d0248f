// SPDX-License-Identifier: Apache-2.0
/* node/address_policy.h - which addresses the sources of this agent may resolve to. */
#pragma once
#include "decant/err.h"
#include "decant/source.h"

/*
 * All that an agent is to deny which has been told the addresses of its node: deny, these, and in a pod's
 * network the gateways, by which the node is reached too. Lists end with NULL; ret has room for both
 * and 2 more.
 */
void dc_address_policy_deny_node(const char *const *node, const char *const *deny,
                                 const char **ret);

struct dc_address_policy {
    const char *const *allow;
    const char **deny; /* the agent's own, and what was asked for */
};

/* Lists end with NULL and are borrowed; each may be NULL. DC_BAD_INPUT names a wrong entry. */
int dc_address_policy_init(struct dc_address_policy *p, const char *const *allow,
                           const char *const *deny, struct dc_err *err);
void dc_address_policy_done(struct dc_address_policy *p);
/* p must outlive the spec. */
void dc_address_policy_apply(const struct dc_address_policy *p, struct dc_source_spec *spec);
