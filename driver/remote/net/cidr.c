// SPDX-License-Identifier: Apache-2.0
/* net/cidr.c - parses and compares blocks of IP addresses. */
#include "net/cidr.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>

#include "base/num.h"

static struct dc_cidr unmap_ipv4(const struct dc_cidr *c)
{
    static const struct dc_cidr mapped = {AF_INET6, {[10] = 0xff, [11] = 0xff}, 96};

    if (!dc_cidr_contains(&mapped, c))
        return *c;
    struct dc_cidr v4 = {.family = AF_INET, .bits = c->bits - mapped.bits};

    memcpy(v4.bytes, c->bytes + mapped.bits / 8, 4);
    return v4;
}

bool dc_cidr_parse(const char *text, struct dc_cidr *ret)
{
    char address[DC_ADDRESS_TEXT] = "";

    if (!text || strlen(text) >= sizeof address)
        return false;
    const size_t len = strcspn(text, "/");
    struct dc_cidr c = {.family = strchr(text, ':') ? AF_INET6 : AF_INET};
    const unsigned most = c.family == AF_INET ? 32 : 128;
    uint64_t bits = most;

    memcpy(address, text, len);
    if (inet_pton(c.family, address, c.bytes) != 1 ||
        (text[len] && (!dc_parse_u64(text + len + 1, &bits) || bits > most)))
        return false;
    c.bits = (unsigned)bits;
    *ret = unmap_ipv4(&c);
    return true;
}

bool dc_cidr_from_socket(const struct sockaddr *address, struct dc_cidr *ret,
                         uint16_t *ret_port)
{
    struct dc_cidr c = {.family = address->sa_family};
    uint16_t port;

    if (c.family == AF_INET) {
        struct sockaddr_in v4;

        memcpy(&v4, address, sizeof v4);
        memcpy(c.bytes, &v4.sin_addr, 4);
        c.bits = 32;
        port = v4.sin_port;
    } else if (c.family == AF_INET6) {
        struct sockaddr_in6 v6;

        memcpy(&v6, address, sizeof v6);
        memcpy(c.bytes, &v6.sin6_addr, 16);
        c.bits = 128;
        port = v6.sin6_port;
    } else {
        return false;
    }
    *ret = unmap_ipv4(&c);
    if (ret_port)
        *ret_port = ntohs(port);
    return true;
}

bool dc_cidr_contains(const struct dc_cidr *outer, const struct dc_cidr *inner)
{
    const unsigned whole = outer->bits / 8, rest = outer->bits % 8;

    if (outer->family != inner->family || outer->bits > inner->bits ||
        memcmp(outer->bytes, inner->bytes, whole) != 0)
        return false;
    return rest == 0 || ((outer->bytes[whole] ^ inner->bytes[whole]) >> (8 - rest)) == 0;
}

bool dc_cidr_overlaps(const struct dc_cidr *a, const struct dc_cidr *b)
{
    return dc_cidr_contains(a, b) || dc_cidr_contains(b, a);
}

const char *dc_cidr_format_address(const struct dc_cidr *cidr, char ret[DC_ADDRESS_TEXT])
{
    (void)inet_ntop(cidr->family, cidr->bytes, ret, DC_ADDRESS_TEXT);
    return ret;
}
