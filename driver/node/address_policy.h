// SPDX-License-Identifier: Apache-2.0
/* node/address_policy.h - decides where a request may connect, and through which proxy. */
#pragma once
#include "decant/err.h"
#include "decant/source.h"
#include "location/struct_fields.h"
#include "proto/decant.pb-c.h"

/*
 * Builds the deny list in `ret` from `deny` and the node's addresses in `node`, which count as
 * built-in restrictions. Adds the gateways if the agent runs in a pod network, because they
 * also lead to the node. All lists are NULL-terminated. `ret` needs room for both inputs plus 3
 * entries.
 */
void dc_address_policy_deny_node(const char *const *node, const char *const *deny,
                                 const char **ret);

/* The agent's own options. Both lists are borrowed and NULL-terminated, or NULL. */
struct dc_address_policy {
    const char *const *allow, *const *deny;
};

/* Fails with DC_BAD_INPUT if a list has an invalid entry, or too many. */
int dc_address_policy_check(const struct dc_address_policy *own, struct dc_err *err);

/* The rules that the controller has sent with a source or destination. */
struct dc_request_policy {
    /* The namespace whose NetworkPolicies apply, or NULL. */
    const char *ns;
    /* NULL if only the agent's own options apply. */
    const Decant__V1alpha1__ClusterPolicy *cluster;
};

/*
 * Sets the address lists and proxies of `spec` from the built-in restrictions, the agent's
 * options and the request's rules. Then copies all strings and lists of `spec` into
 * *ret_storage. Fails with DC_BAD_INPUT if the cluster's policy has an invalid entry.
 */
int dc_address_policy_apply(const struct dc_address_policy *own,
                            const struct dc_request_policy *request,
                            struct dc_source_spec *spec, struct dc_packed *ret_storage,
                            struct dc_err *err);
