// SPDX-License-Identifier: Apache-2.0
/*
 * shared/network/network_policy.h - evaluates NetworkPolicies (networking.k8s.io/v1) for TCP
 * connections, as kubernetes.io/docs/concepts/services-networking/network-policies describes.
 *
 * These are pure functions. All JSON is borrowed, and may be NULL for "none".
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/text/json.h"
#include "net/cidr.h"

/* One end of a connection. */
struct dc_policy_end {
    /* The pod's namespace. NULL for anything but a pod, and for a pod with hostNetwork. */
    const char *ns;
    const json_t *ns_labels;
    const json_t *policies; /* An array of the NetworkPolicies in `ns`. */
    const json_t *labels;
    const json_t *ports; /* An array of the ContainerPorts of all containers. */
    /*
     * The end's address, or the blocks from which a new pod can get one. An ipBlock has to
     * contain one of them completely. If there are none, it has to contain all addresses.
     */
    const struct dc_cidr *addresses;
    size_t n_addresses;
};

/* Whether the policies of `to` admit the connection. */
bool dc_policies_allow_ingress(const struct dc_policy_end *from, const struct dc_policy_end *to,
                               uint16_t port);
/* Whether the policies of `from` let it open the connection. */
bool dc_policies_allow_egress(const struct dc_policy_end *from, const struct dc_policy_end *to,
                              uint16_t port);

enum dc_policy_result {
    DC_POLICY_ALLOWS,
    DC_POLICY_DENIES_EGRESS,  /* No pod may open the connection. */
    DC_POLICY_DENIES_INGRESS, /* Some pods may, but none of those is admitted. */
    DC_POLICY_TOO_COMPLEX,    /* The search has used up its steps. */
};

/* The steps for one decision, which take some milliseconds. Real policies need hundreds. */
#define DC_POLICY_STEPS 1000000u

/*
 * Searches for labels with which one pod in from->ns passes both egress and ingress.
 * from->labels is ignored. Users write the selectors and the search is NP-hard, so it counts
 * down `*steps`.
 */
enum dc_policy_result dc_policies_judge_any_pod(const struct dc_policy_end *from,
                                                const struct dc_policy_end *to, uint16_t port,
                                                size_t *steps);
