// SPDX-License-Identifier: Apache-2.0
/* shared/network/allowed_peers.c - parses the values of --allow-cluster-address. */
#include "shared/network/allowed_peers.h"

#include <stdio.h>
#include <string.h>

#include "base/text/text.h"
#include "net/service_name.h"

#define LABEL_BYTES "abcdefghijklmnopqrstuvwxyz0123456789-"

bool dc_parse_allowed_service(const char *value, char ret[DC_PEER_SIZE])
{
    const size_t name_len = strspn(value, LABEL_BYTES);

    if (name_len == 0 || name_len > DC_LABEL_LENGTH || value[name_len] != '.')
        return false;
    const char *ns = value + name_len + 1;
    const size_t ns_len = strspn(ns, LABEL_BYTES);
    const char *rest = ns + ns_len;

    if (ns_len == 0 || ns_len > DC_LABEL_LENGTH || strpbrk(rest, ":/") ||
        (rest[0] && strcmp(rest, ".svc") != 0 && !dc_starts_with(rest, ".svc.")))
        return false;
    (void)snprintf(ret, DC_PEER_SIZE, "%.*s/%.*s", (int)ns_len, ns, (int)name_len, value);
    return true;
}

int dc_allowed_peers_check(const struct dc_opt_list *peers, struct dc_err *err)
{
    char service[DC_PEER_SIZE];
    struct dc_cidr block;

    for (size_t i = 0; i < peers->n; i++)
        if (!dc_cidr_parse(peers->item[i], &block) &&
            !dc_parse_allowed_service(peers->item[i], service))
            return dc_fail(err, DC_BAD_INPUT, 0,
                           "--allow-cluster-address %.100s: expected SERVICE.NAMESPACE such as "
                           "minio.storage, or a CIDR block such as 10.96.5.0/24",
                           peers->item[i]);
    return 0;
}

bool dc_allowed_peers_have_address(const struct dc_opt_list *peers,
                                   const struct dc_cidr *address)
{
    struct dc_cidr block;

    for (size_t i = 0; i < peers->n; i++)
        if (dc_cidr_parse(peers->item[i], &block) && dc_cidr_contains(&block, address))
            return true;
    return false;
}
