// SPDX-License-Identifier: Apache-2.0
/* cli/protect/new_object.h - the name and manifest of a new snapshot or restore. */
#pragma once
#include <stdint.h>

#include "base/text/json.h"
#include "kube/resource.h"

#define CLI_NEW_NAME_SIZE 254

/* Append a UTC timestamp, as in "db-20260131-120000", so that names sort chronologically. */
const char *cli_make_timestamped_name(const char *from, int64_t now_ms,
                                      char ret[CLI_NEW_NAME_SIZE]);
/*
 * Return a new manifest, taking ownership of `spec`. Returns NULL if `spec` is NULL, or a name
 * is not valid UTF-8.
 */
json_t *cli_make_object(enum dc_kube_kind kind, const char *ns, const char *name, json_t *spec);
