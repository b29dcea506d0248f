// SPDX-License-Identifier: Apache-2.0
/*
 * base/volume/test_pattern.h - the test pattern that `decant doctor` uses to verify a
 * StorageClass.
 */
#pragma once
#include <stdint.h>

#include "base/num.h"
#include "decant/err.h"

/*
 * Size of the pattern, deliberately not a multiple of 4096. The pattern is generated from a
 * seed and includes runs of zeros.
 */
#define DC_PATTERN_BYTES (6 * DC_MIB + 512)

/* Writes the pattern at the start of a file or device, and flushes it. */
int dc_pattern_write(int fd, uint64_t seed, struct dc_err *err);

/*
 * Checks that a file or device contains the first `bytes` of the pattern, followed only by
 * zeros. Fails with DC_CORRUPT if not.
 */
int dc_pattern_compare(int fd, uint64_t seed, uint64_t bytes, struct dc_err *err);

/* Compare with the whole pattern, and ignore what follows it. */
int dc_pattern_compare_start(int fd, uint64_t seed, struct dc_err *err);
