// SPDX-License-Identifier: Apache-2.0
/* net/service_name.c - recognises and expands short Service names. */
#include "net/service_name.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define AFTER_HOST ":/?#"

bool dc_host_is_short(const char *host)
{
    const size_t len = strcspn(host, AFTER_HOST);
    const bool is_local =
        len == strlen("localhost") && strncasecmp(host, "localhost", len) == 0;

    return len > 0 && len <= DC_LABEL_LENGTH && strcspn(host, ".[") >= len && !is_local;
}

bool dc_service_name(const char *host, const char *ns, char ret[DC_SERVICE_NAME_SIZE])
{
    if (!ns || !ns[0] || !dc_host_is_short(host))
        return false;
    (void)snprintf(ret, DC_SERVICE_NAME_SIZE, "%.*s.%.*s.svc", (int)strcspn(host, AFTER_HOST),
                   host, DC_LABEL_LENGTH, ns);
    return true;
}
