// SPDX-License-Identifier: Apache-2.0
/* decode/zlib_checks.c - computes CRC-32, and recognises the start of a zlib stream. */
#include <zlib.h>

#include "base/num.h"
#include "decode/decode.h"

uint32_t dc_crc32_add(uint32_t crc, const void *data, size_t len)
{
    return (uint32_t)crc32_z(crc, data, len);
}

bool dc_decode_is_zlib(const void *head, size_t len)
{
    enum { LEAST = 8, ROUNDS = 64, RAN_ON = 256 };
    const uint8_t *in = head;
    uint8_t out[4096];
    z_stream z = {.next_in = (Bytef *)(uintptr_t)head,
                  .avail_in = (uInt)DC_MIN(len, sizeof out)};
    int rc = Z_OK;

    if (len < LEAST || (in[0] & 0x8f) != Z_DEFLATED || dc_be16(in) % 31 != 0 ||
        inflateInit(&z) != Z_OK)
        return false;
    for (int i = 0; i < ROUNDS && rc == Z_OK && z.avail_in > 0; i++) {
        z.next_out = out;
        z.avail_out = sizeof out;
        rc = inflate(&z, Z_NO_FLUSH);
    }
    bool is = rc == Z_STREAM_END || (rc == Z_OK && z.total_out >= RAN_ON);
    (void)inflateEnd(&z);
    return is;
}
