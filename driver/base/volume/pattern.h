// SPDX-License-Identifier: Apache-2.0
/* base/volume/pattern.h - the disk with which `decant doctor` proves a storage class. */
#pragma once
#include <stdint.h>

#include "base/num.h"
#include "decant/err.h"

/* It ends within a sector of 4096 bytes, and has holes. Its bytes follow from a seed. */
#define DC_PATTERN_BYTES (6 * DC_MIB + 512)

/* Write it from the start of a file or device, and flush it. */
int dc_pattern_write(int fd, uint64_t seed, struct dc_err *err);

/*
 * Read all of a file or device. DC_CORRUPT: it is not the first `bytes` of the pattern and then
 * zeros.
 */
int dc_pattern_compare(int fd, uint64_t seed, uint64_t bytes, struct dc_err *err);

/* Compare with the whole pattern, and ignore what follows it. */
int dc_pattern_compare_start(int fd, uint64_t seed, struct dc_err *err);
