// SPDX-License-Identifier: Apache-2.0
/*
 * net/machine.h - which addresses lead to the machine that this program runs on.
 *
 * Addresses are bytes in network order: 4 of AF_INET, 16 of AF_INET6. What cannot be asked for now
 * counts as true: these are questions of whom to keep away from.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

/*
 * An interface of this network namespace has it. Not counted is kube-ipvs0, to which kube-proxy gives the
 * addresses of all services, wherever they run.
 */
bool dc_machine_has(int family, const uint8_t *address);
/* It is a gateway of this network namespace: from a pod, mostly the node. */
bool dc_machine_gateway(int family, const uint8_t *address);
