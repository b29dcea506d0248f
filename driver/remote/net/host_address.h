// SPDX-License-Identifier: Apache-2.0
/*
 * net/host_address.h - tests whether an address belongs to this host or its gateway.
 *
 * Addresses are in network byte order: 4 bytes for AF_INET, 16 for AF_INET6. These functions
 * serve deny lists, so they fail safe by returning true if the lookup fails.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/*
 * Returns whether an interface in this network namespace has the address. Ignores kube-ipvs0,
 * to which kube-proxy assigns the addresses of all Services.
 */
bool dc_is_host_address(int family, const uint8_t *address);
/*
 * Returns whether the address is a gateway of this network namespace. In a pod, that is usually
 * the node.
 */
bool dc_is_gateway_address(int family, const uint8_t *address);
