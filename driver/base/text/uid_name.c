// SPDX-License-Identifier: Apache-2.0
/* base/text/uid_name.c - recognises generated names that contain a Kubernetes UID. */
#include "base/text/uid_name.h"

#include <string.h>

#define UID_LENGTH 36

const char *dc_skip_prefix_and_uid(const char *name, const char *prefix)
{
    const size_t len = strlen(prefix);

    if (strncmp(name, prefix, len) != 0 || strspn(name + len, "0123456789abcdef-") < UID_LENGTH)
        return NULL;
    return name + len + UID_LENGTH;
}

bool dc_is_prefix_and_uid(const char *name, const char *prefix)
{
    const char *rest = dc_skip_prefix_and_uid(name, prefix);

    return rest && !rest[0];
}
