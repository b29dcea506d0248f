// SPDX-License-Identifier: Apache-2.0
/*
 * shared/network/connection_verdict.h - decides whether a job may connect to an address: it
 * finds the pods that the connection can reach, and evaluates the policies for each of them.
 */
#pragma once
#include "base/text/json.h"
#include "kube/resource.h"
#include "net/connection_checks.h"
#include "shared/network/allowed_peers.h"

struct dc_cidr_list {
    struct dc_cidr *items;
    size_t n;
};

/* What is known about the cluster. */
struct dc_cluster_network {
    /*
 * Returns a new array of the network_records.h with this key, or NULL while the index lags
 * behind the cache.
 */
    json_t *(*find)(void *arg, enum dc_kube_kind kind, const char *key);
    void *arg;
    /* The "cidrs" of all Nodes, and of all ServiceCIDRs. Not every cluster reports them. */
    struct dc_cidr_list pod_blocks, service_blocks;
    const struct dc_opt_list *allowed_peers;
};

struct dc_connection {
    const char *ns; /* The namespace for which the job runs. */
    struct dc_cidr address;
    uint16_t port;
    const json_t *kept_peers; /* An array of peers that it may reach in any case, or NULL. */
};

struct dc_connection_judgement {
    enum dc_connection_verdict verdict;
    /* If it is not allowed: the cause and the remedy. This names no other namespace. */
    char message[400];
    /* If it is denied: "NAMESPACE/SERVICE", or "NAMESPACE" for the address of a pod. */
    char peer[DC_PEER_SIZE];
};

void dc_judge_connection(const struct dc_cluster_network *cluster,
                         const struct dc_connection *connection,
                         struct dc_connection_judgement *ret);
