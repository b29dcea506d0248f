// SPDX-License-Identifier: Apache-2.0
/*
 * shared/volumes/trusted_attributes.h - the extended attributes that a pod cannot copy.
 *
 * Without CAP_SYS_ADMIN, listxattr(2) omits trusted.* and reports no error, so a worker or
 * reader pod cannot tell whether files have such attributes. Setting them takes it too.
 */
#pragma once
#include "base/text/json.h"

/* Whether the files on a Filesystem PV can have trusted.* attributes. `pv` may be NULL. */
bool dc_may_have_trusted_attributes(const json_t *pv);
