// SPDX-License-Identifier: Apache-2.0
/* net/service_name.h - a host without dots is first a Service of the user's namespace. Pure. */
#pragma once
#include <stdbool.h>

#define DC_LABEL_LENGTH      63 /* RFC 1035 section 2.3.4 */
#define DC_SERVICE_NAME_SIZE (DC_LABEL_LENGTH + DC_LABEL_LENGTH + sizeof "..svc")

/* host may go on with a port or a path, here and below. */
bool dc_host_is_short(const char *host);

/*
 * "HOST.NS.svc", which the search list of every pod completes with the cluster's domain. False:
 * the host is not short, or ns is NULL or "".
 */
bool dc_service_name(const char *host, const char *ns, char ret[DC_SERVICE_NAME_SIZE]);
