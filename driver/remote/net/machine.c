// SPDX-License-Identifier: Apache-2.0
/* net/machine.c - see machine.h. */
#include "net/machine.h"

#include <ifaddrs.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define LINE_MAX_BYTES 512

static const void *bytes_of(const struct sockaddr *a)
{
    if (a->sa_family == AF_INET)
        return (const char *)a + offsetof(struct sockaddr_in, sin_addr);
    if (a->sa_family == AF_INET6)
        return (const char *)a + offsetof(struct sockaddr_in6, sin6_addr);
    return NULL;
}

bool dc_machine_has(int family, const uint8_t *address)
{
    size_t len = family == AF_INET ? 4 : 16;
    struct ifaddrs *all;
    bool found = false;

    if (getifaddrs(&all) != 0)
        return true;
    for (const struct ifaddrs *i = all; i && !found; i = i->ifa_next)
        found = i->ifa_addr && i->ifa_addr->sa_family == family &&
                strcmp(i->ifa_name, "kube-ipvs0") != 0 &&
                memcmp(bytes_of(i->ifa_addr), address, len) == 0;
    freeifaddrs(all);
    return found;
}

/* proc_net(5): the gateway is the third column, a number in the order of this machine. */
static bool is_route4(const char *line, const uint8_t *address)
{
    char hop[9];

    if (sscanf(line, "%*s %*s %8s", hop) != 1)
        return false;
    uint32_t gateway = (uint32_t)strtoul(hop, NULL, 16);
    return gateway != 0 && memcmp(&gateway, address, sizeof gateway) == 0;
}

/* net/ipv6/route.c of Linux: the next hop is the fifth column, 32 digits in network order. */
static bool is_route6(const char *line, const uint8_t *address)
{
    char text[2 * 16 + 1], hop[2 * 16 + 1];

    for (size_t i = 0; i < 16; i++)
        (void)snprintf(text + 2 * i, 3, "%02x", address[i]);
    return sscanf(line, "%*s %*s %*s %*s %32s", hop) == 1 && strcmp(hop, text) == 0;
}

bool dc_machine_gateway(int family, const uint8_t *address)
{
    bool four = family == AF_INET, found = false;
    FILE *routes = fopen(four ? "/proc/self/net/route" : "/proc/self/net/ipv6_route", "re");
    char line[LINE_MAX_BYTES];

    if (!routes)
        return four; /* without IPv6 there is no such file, and nothing to reach */
    while (!found && fgets(line, sizeof line, routes))
        found = four ? is_route4(line, address) : is_route6(line, address);
    fclose(routes);
    return found;
}
