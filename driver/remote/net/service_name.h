// SPDX-License-Identifier: Apache-2.0
/*
 * net/service_name.h - expands a host name without dots to a Service in the user's namespace,
 * which is tried first.
 */
#pragma once
#include <stdbool.h>

#define DC_LABEL_LENGTH      63 /* RFC 1035 section 2.3.4 */
#define DC_SERVICE_NAME_SIZE (DC_LABEL_LENGTH + DC_LABEL_LENGTH + sizeof "..svc")

/*
 * Returns whether host is a single DNS label other than localhost. A port or path may follow
 * it.
 */
bool dc_host_is_short(const char *host);

/*
 * Writes "HOST.NS.svc", which a pod's DNS search list completes with the cluster domain. A port
 * or path after host is ignored. Returns false if host is not a single label, or ns is NULL or
 * empty.
 */
bool dc_service_name(const char *host, const char *ns, char ret[DC_SERVICE_NAME_SIZE]);
