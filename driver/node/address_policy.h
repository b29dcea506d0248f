// SPDX-License-Identifier: Apache-2.0
/* node/address_policy.h - restricts the addresses that sources may resolve to. */
#pragma once
#include "decant/err.h"
#include "decant/source.h"

/*
 * Builds the deny list in `ret` from `deny` and the node's addresses in `node`. Adds the
 * gateways if the agent runs in a pod network, because they also lead to the node. All lists
 * are NULL-terminated. `ret` needs room for both inputs plus 2 entries.
 */
void dc_address_policy_deny_node(const char *const *node, const char *const *deny,
                                 const char **ret);

struct dc_address_policy {
    const char *const *allow;
    /* DC_ADDRESSES_POLICIES, followed by the built-in ranges and the configured ones. */
    const char **deny;
};

/*
 * Validates both lists and initialises the policy. The lists are borrowed and NULL-terminated,
 * and either may be NULL. Fails with DC_BAD_INPUT on an invalid entry.
 */
int dc_address_policy_init(struct dc_address_policy *p, const char *const *allow,
                           const char *const *deny, struct dc_err *err);
void dc_address_policy_done(struct dc_address_policy *p);
/* Points the allow and deny lists of `spec` at those of `p`, which must outlive `spec`. */
void dc_address_policy_apply(const struct dc_address_policy *p, struct dc_source_spec *spec);
/*
 * Subjects `spec` to the NetworkPolicies for the namespace `ns`, which is borrowed. Does
 * nothing if that is "". Call it before dc_address_policy_apply().
 */
void dc_address_policy_set_namespace(const char *ns, struct dc_source_spec *spec);
