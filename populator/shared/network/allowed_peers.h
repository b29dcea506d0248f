// SPDX-License-Identifier: Apache-2.0
/*
 * shared/network/allowed_peers.h - the values of --allow-cluster-address. Each is a CIDR block,
 * an address, or a Service as SERVICE.NAMESPACE[.svc[.DOMAIN]].
 */
#pragma once
#include "base/program/opts.h"
#include "net/cidr.h"

/* The buffer size for "NAMESPACE/SERVICE". */
#define DC_PEER_SIZE 128

int dc_allowed_peers_check(const struct dc_opt_list *peers, struct dc_err *err);
bool dc_allowed_peers_have_address(const struct dc_opt_list *peers,
                                   const struct dc_cidr *address);
/* Writes "NAMESPACE/SERVICE". Returns false if the value is not the name of a Service. */
bool dc_parse_allowed_service(const char *value, char ret[DC_PEER_SIZE]);
