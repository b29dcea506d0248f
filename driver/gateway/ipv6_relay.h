// SPDX-License-Identifier: Apache-2.0
/*
 * gateway/ipv6_relay.h - relays IPv6 connections to the same port on 127.0.0.1, which every pod
 * has. This is needed because Debian builds CivetWeb without IPv6.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"

struct dc_gw_relay;

/*
 * Starts the relay thread. Connections beyond `most` wait. `*ret` is NULL if the kernel lacks
 * IPv6.
 */
int dc_gw_relay_start(uint16_t port, size_t most, struct dc_gw_relay **ret, struct dc_err *err);
/* Closes all connections and frees the relay. Accepts NULL. */
void dc_gw_relay_stop(struct dc_gw_relay *relay);
