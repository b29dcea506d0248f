// SPDX-License-Identifier: Apache-2.0
/* net/cidr.h - blocks of IP addresses. A single address is a block with the longest prefix. */
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

#define DC_ADDRESS_TEXT 64

/*
 * IPv4-mapped addresses (::ffff:a.b.c.d, RFC 4291 section 2.5.5.2) are stored as IPv4, which
 * uses the first four bytes.
 */
struct dc_cidr {
    int family;
    uint8_t bytes[16];
    unsigned bits;
};

/* Parses "10.0.0.0/8", "fd00::/8" or a single address. `text` may be NULL. */
bool dc_cidr_parse(const char *text, struct dc_cidr *ret);
/* Returns false unless the address is IPv4 or IPv6. `ret_port` may be NULL. */
bool dc_cidr_from_socket(const struct sockaddr *address, struct dc_cidr *ret,
                         uint16_t *ret_port);

/* Whether every address of `inner` is in `outer`. Host bits are ignored. */
bool dc_cidr_contains(const struct dc_cidr *outer, const struct dc_cidr *inner);
bool dc_cidr_overlaps(const struct dc_cidr *a, const struct dc_cidr *b);

/* Writes the canonical form of the address, without a prefix length, and returns `ret`. */
const char *dc_cidr_format_address(const struct dc_cidr *cidr, char ret[DC_ADDRESS_TEXT]);
