// SPDX-License-Identifier: Apache-2.0
/*
 * base/crypto/md5_lanes.h - MD5 of several streams in one thread, which takes little longer
 * than that of one. OpenSSL has no such thing.
 */
#pragma once
#include <stddef.h>
#include <stdint.h>

#define DC_MD5_LANES 4
#define DC_MD5_BLOCK 64 /* bytes */

/* So many blocks of each stream. state: its words A to D. */
void dc_md5_run_lanes(uint32_t state[DC_MD5_LANES][4], const uint8_t *const data[DC_MD5_LANES],
                      size_t blocks);
