// SPDX-License-Identifier: Apache-2.0
/* base/fit_claim.h - a claim, as an object of Kubernetes, that is large enough for a disk. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/json.h"

/*
 * Let a claim ask for at least its disk, or the tar of its files: a driver may have made the volume that was exported
 * larger than its claim had asked for. Other objects stay as they are. False: out of memory.
 */
bool dc_claim_fit_disk(json_t *claim, int64_t disk);
