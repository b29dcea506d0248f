// SPDX-License-Identifier: Apache-2.0
/* kube/parse_object.h - JSON from the API server, without what nobody here reads. For this room. */
#pragma once
#include "base/text/json.h"

/*
 * Like dc_json_parse(), but without metadata.managedFields, which is half of most objects: in its
 * place are "f:dataSource" and "f:dataSourceRef", if somebody has set these fields.
 */
int dc_kube_parse(const char *text, size_t len, json_t **ret, struct dc_err *err);
