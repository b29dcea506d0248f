// SPDX-License-Identifier: Apache-2.0
/* base/text/uid_name.h - recognises generated names that contain a Kubernetes UID. */
#pragma once
#include <stdbool.h>

/*
 * Returns the rest of name after prefix and a UID, or NULL if it does not start with those. Any
 * 36 lower-case hex digits and hyphens count as a UID.
 */
const char *dc_skip_prefix_and_uid(const char *name, const char *prefix);
/* Returns whether name consists of prefix and a UID, and nothing else. */
bool dc_is_prefix_and_uid(const char *name, const char *prefix);
