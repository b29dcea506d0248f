// SPDX-License-Identifier: Apache-2.0
/* kube/parse_object.h - parses API responses without their managedFields. Internal to kube/. */
#pragma once
#include "base/text/json.h"
#include "kube/client.h"

/*
 * Like dc_json_parse(), but skip metadata.managedFields, which is half of most objects. That
 * array keeps only the strings "f:dataSource" and "f:dataSourceRef", if those fields were set.
 */
int dc_kube_parse(const char *text, size_t len, json_t **ret, struct dc_err *err);
/*
 * Whether the response to a request is parsed with all its managedFields. That applies to a GET
 * of a workload or of only an object's metadata.
 */
bool dc_kube_keeps_managed_fields(const struct dc_kube_request *request);
