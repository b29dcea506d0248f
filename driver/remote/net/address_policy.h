// SPDX-License-Identifier: Apache-2.0
/* net/address_policy.h - allow and deny lists for the addresses of outgoing connections. */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

#include "decant/err.h"
#include "net/cidr.h"

struct dc_addresses;
struct dc_source_spec;

/*
 * Special list entries that match this host's current addresses or gateways. They are evaluated
 * on each check by dc_is_host_address() and dc_is_gateway_address().
 */
#define DC_ADDRESSES_MACHINE "this machine's interfaces"
#define DC_ADDRESSES_GATEWAY "this machine's gateways"
/*
 * In a source's deny list: the NetworkPolicies for its service_namespace apply too, whatever
 * the allow list contains. See dc_addresses_check_policies().
 */
#define DC_ADDRESSES_POLICIES "what NetworkPolicies deny"

/*
 * Headings that divide a list into sections, by who chose the entries that follow. A list
 * begins with the program's own section. An entry in the allow list lifts the deny entries of
 * the same section and the built-in ones, so neither party can lift what the other one denies.
 */
#define DC_ADDRESSES_OWN      "from the program's options:"
#define DC_ADDRESSES_CLUSTER  "from the cluster's policy:"
#define DC_ADDRESSES_BUILT_IN "built in:"

/* Maximum entries per section of a list, ample for a hand-written policy. */
#define DC_ADDRESSES_MAX 256

/*
 * Creates a policy from two NULL-terminated lists, either of which may be NULL. An entry is a
 * CIDR block ("10.0.0.0/8", "fd00::/8"), a single address, DC_ADDRESSES_MACHINE,
 * DC_ADDRESSES_GATEWAY or a heading. Host bits in a block are ignored. Fails with DC_BAD_INPUT
 * for an invalid entry. Free *ret with dc_addresses_free().
 */
int dc_addresses_new(const char *const *allow, const char *const *deny,
                     struct dc_addresses **ret, struct dc_err *err);
/* The same for the lists of a source, including DC_ADDRESSES_POLICIES. */
int dc_addresses_new_for_source(const struct dc_source_spec *spec, struct dc_addresses **ret,
                                struct dc_err *err);
void dc_addresses_free(struct dc_addresses *a); /* NULL is allowed */

/*
 * Returns whether the policy allows connecting to an address. If not, *ret_rule is the matching
 * deny entry. A NULL policy, or one with no deny list, allows everything. Otherwise an address
 * is refused if a deny entry matches and is not lifted, or if it is neither IPv4 nor IPv6.
 *
 * IPv4-mapped addresses (::ffff:0:0/96) are checked against the IPv4 entries. 0.0.0.0 and ::
 * also require loopback to be allowed, because the kernel connects them to it.
 */
bool dc_addresses_allow(const struct dc_addresses *a, const struct sockaddr *to,
                        const char **ret_rule);
/*
 * Like dc_addresses_allow(), but fails with DC_DENIED and explains who can allow the address.
 * `name` is the host or URL that has resolved to it.
 */
int dc_addresses_check(const struct dc_addresses *a, const char *name,
                       const struct sockaddr *to, struct dc_err *err);

/*
 * If NetworkPolicies apply, checks an address that dc_addresses_allow() has accepted. Blocks
 * and fails like dc_connection_check().
 */
int dc_addresses_check_policies(const struct dc_addresses *a, const struct sockaddr *to,
                                struct dc_err *err);

/* Returns whether the policy has any deny entries. */
bool dc_addresses_has_deny_rules(const struct dc_addresses *a);
/*
 * Returns whether two policies have the same entries in the same order, or both deny nothing.
 */
bool dc_addresses_same(const struct dc_addresses *a, const struct dc_addresses *b);

/* Formats an address for messages, such as "127.0.0.1" or "::1". Returns ret. */
const char *dc_address_text(const struct sockaddr *to, char ret[DC_ADDRESS_TEXT]);
