// SPDX-License-Identifier: Apache-2.0
/* net/address.h - which addresses may be spoken to. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

#include "decant/err.h"

struct dc_addresses;

/* Entries that stand for what is true when they are asked: see net/machine.h. */
#define DC_ADDRESSES_MACHINE "this machine's interfaces"
#define DC_ADDRESSES_GATEWAY "this machine's gateways"

#define DC_ADDRESSES_MAX 256 /* entries of a list: a policy that people can read is shorter */
#define DC_ADDRESS_TEXT  64

/*
 * Two NULL-terminated lists (each may be NULL) of blocks "10.0.0.0/8", "fd00::/8" or single
 * addresses, or the two entries above. Bits behind the length of a block do not matter. DC_BAD_INPUT names the entry that
 * is none of these. *ret ends in dc_addresses_free().
 */
int dc_addresses_new(const char *const *allow, const char *const *deny,
                     struct dc_addresses **ret, struct dc_err *err);
void dc_addresses_free(struct dc_addresses *a); /* NULL is allowed */

/*
 * An address that is in deny and not in allow is refused, and so is a family that is neither
 * IPv4 nor IPv6; a NULL policy, or one without deny, allows everything. IPv6 addresses that
 * stand for an IPv4 one (::ffff:0:0/96) are held against the IPv4 entries. The address of "this
 * host" (0.0.0.0 and ::), to which the kernel connects as to the loopback one, must also be
 * allowed as that. ret_rule: the entry that refuses it, as it was written.
 */
bool dc_addresses_allow(const struct dc_addresses *a, const struct sockaddr *to,
                        const char **ret_rule);

/* Does the policy refuse anything? */
bool dc_addresses_matter(const struct dc_addresses *a);
/* Are they the same entries in the same order? Policies that refuse nothing are all the same. */
bool dc_addresses_same(const struct dc_addresses *a, const struct dc_addresses *b);

/* "127.0.0.1", "::1": for people. */
const char *dc_address_text(const struct sockaddr *to, char ret[DC_ADDRESS_TEXT]);
