// SPDX-License-Identifier: Apache-2.0
/* shared/volumes/quantity.h - formats the size of a volume. */
#pragma once
#include <stdint.h>

#include "base/text/json.h"

/* Returns a new Kubernetes quantity in the largest exact unit, such as "128Mi", or NULL. */
json_t *dc_format_quantity(uint64_t bytes);
