// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/md5_lanes.h - computes the MD5 of several streams with SIMD, in little more time
 * than one stream takes. OpenSSL does not offer this.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#define DC_MD5_LANES 4
#define DC_MD5_BLOCK 64 /* MD5's block size in bytes. */

/* Hashes `blocks` blocks from each stream. `state` holds each stream's MD5 words A to D. */
void dc_md5_run_lanes(uint32_t state[DC_MD5_LANES][4], const uint8_t *const data[DC_MD5_LANES],
                      size_t blocks);
