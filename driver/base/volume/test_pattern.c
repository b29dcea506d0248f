// SPDX-License-Identifier: Apache-2.0
/*
 * base/volume/test_pattern.c - writes and verifies the test pattern with plain system calls,
 * independently of the engine.
 */
#include "base/volume/test_pattern.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/system/files.h"

#define PIECE 16384u

/*
 * The first piece and every second MiB are zeros, so no seed can produce an image format's
 * magic number.
 */
static void make_piece(uint64_t seed, uint64_t off, uint64_t bytes, uint8_t ret[PIECE])
{
    uint64_t state = seed + off;

    memset(ret, 0, PIECE);
    if (off == 0 || off / DC_MIB % 2 == 1)
        return;
    for (size_t i = 0; i < PIECE && off + i < bytes; i++) {
        /* Knuth's linear congruential generator. */
        state = state * 6364136223846793005u + 1442695040888963407u;
        ret[i] = (uint8_t)(state >> 56);
    }
}

int dc_pattern_write(int fd, uint64_t seed, struct dc_err *err)
{
    uint8_t piece[PIECE];

    for (uint64_t off = 0; off < DC_PATTERN_BYTES; off += PIECE) {
        const size_t len = (size_t)DC_MIN((uint64_t)PIECE, DC_PATTERN_BYTES - off);

        make_piece(seed, off, DC_PATTERN_BYTES, piece);
        if (dc_file_write_at(fd, piece, len, off) != len)
            return dc_fail(err, DC_DEVICE, errno, "write at byte %" PRIu64, off);
    }
    return fsync(fd) == 0 ? 0 : dc_fail(err, DC_DEVICE, errno, "flush");
}

static int compare_until(int fd, uint64_t seed, uint64_t bytes, uint64_t end,
                         struct dc_err *err)
{
    uint8_t wanted[PIECE], found[PIECE];
    uint64_t off = 0;

    for (size_t len = PIECE; len == PIECE; off += len) {
        len = dc_file_read_at(fd, found, PIECE, off);
        if (len < PIECE && errno != 0)
            return dc_fail(err, DC_DEVICE, errno, "read at byte %" PRIu64, off + len);
        len = (size_t)DC_MIN((uint64_t)len, end - off);
        make_piece(seed, off, bytes, wanted);
        if (memcmp(found, wanted, len) != 0)
            return dc_fail(err, DC_CORRUPT, 0, "the 16 KiB at byte %" PRIu64 " are not %s", off,
                           off < bytes ? "the image's data" : "zeros");
    }
    return off >= bytes
               ? 0
               : dc_fail(err, DC_CORRUPT, 0,
                         "the disk ends at byte %" PRIu64 ", before the end of the image", off);
}

int dc_pattern_compare(int fd, uint64_t seed, uint64_t bytes, struct dc_err *err)
{
    return compare_until(fd, seed, bytes, UINT64_MAX, err);
}

int dc_pattern_compare_start(int fd, uint64_t seed, struct dc_err *err)
{
    return compare_until(fd, seed, DC_PATTERN_BYTES, DC_PATTERN_BYTES, err);
}
