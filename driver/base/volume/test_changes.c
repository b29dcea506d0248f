// SPDX-License-Identifier: Apache-2.0
/* base/volume/test_changes.c - makes the changes that test changed block tracking. */
#include "base/volume/test_changes.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/system/files.h"

#define PIECE 4096u
/* Storage may ignore a discard that is smaller than its unit, such as Ceph's objects. */
#define UNIT_MAX (4 * DC_MIB)
#define OLD_BYTE 0xa5

struct dc_test_change dc_test_change_get(uint64_t volume_bytes, unsigned index)
{
    uint64_t unit = UNIT_MAX;

    assert(index < DC_TEST_CHANGES && volume_bytes >= DC_TEST_CHANGES_MIN_BYTES);
    /* Unchanged units between the changes keep one reported range from covering another. */
    while (unit * 4 * DC_TEST_CHANGES > volume_bytes)
        unit /= 2;
    const uint64_t at = volume_bytes / (DC_TEST_CHANGES - 1) / unit * unit * index;
    const struct dc_test_change changes[DC_TEST_CHANGES] = {
        {DC_CHANGE_OVERWRITE, 0, 1, "a write to the first byte"},
        {DC_CHANGE_FIRST_WRITE, at + PIECE, PIECE, "a write to unused space"},
        {DC_CHANGE_DISCARD, at, unit, "a discard"},
        {DC_CHANGE_OVERWRITE, at - 1, 2, "a write across two blocks"},
        {DC_CHANGE_ZERO_OUT, at, unit, "zeroing"},
        {DC_CHANGE_WRITE_ZEROS, at, unit, "a write of zeros"},
        {DC_CHANGE_OVERWRITE, at + unit - 512, 512, "a write to one sector"},
        {DC_CHANGE_FIRST_WRITE, volume_bytes - 1, 1, "a write to the last byte"},
    };

    return changes[index];
}

static int write_piece(int fd, const uint8_t *piece, size_t len, uint64_t at,
                       struct dc_err *err)
{
    return dc_file_write_at(fd, piece, len, at) == len
               ? 0
               : dc_fail(err, DC_DEVICE, errno, "write at byte %" PRIu64, at);
}

static int flush_volume(int fd, struct dc_err *err)
{
    return fsync(fd) == 0 ? 0 : dc_fail(err, DC_DEVICE, errno, "flush");
}

int dc_test_changes_prepare(int fd, uint64_t volume_bytes, struct dc_err *err)
{
    uint8_t piece[PIECE];

    memset(piece, OLD_BYTE, sizeof piece);
    for (unsigned i = 0; i < DC_TEST_CHANGES; i++) {
        const struct dc_test_change c = dc_test_change_get(volume_bytes, i);
        const size_t len = (size_t)DC_MIN(c.bytes, (uint64_t)PIECE);

        for (uint64_t done = 0; c.kind != DC_CHANGE_FIRST_WRITE && done < c.bytes; done += len)
            if (write_piece(fd, piece, len, c.offset + done, err) != 0)
                return -1;
    }
    return flush_volume(fd, err);
}

/* Inverts the bytes for a change that writes data. Otherwise, zeroes them if any are left. */
static int change_piece(int fd, enum dc_test_change_kind kind, uint64_t at, size_t len,
                        struct dc_err *err)
{
    const bool writes_data = kind == DC_CHANGE_FIRST_WRITE || kind == DC_CHANGE_OVERWRITE;
    uint8_t piece[PIECE];

    if (dc_file_read_at(fd, piece, len, at) != len)
        return dc_fail(err, DC_DEVICE, errno, "read at byte %" PRIu64, at);
    /* Discarded space need not read as zeros, for example on an encrypted volume. */
    if (!writes_data && (piece[0] != OLD_BYTE || memcmp(piece, piece + 1, len - 1) != 0))
        return 0;
    for (size_t i = 0; i < len; i++)
        piece[i] = writes_data ? (uint8_t)~piece[i] : 0;
    return write_piece(fd, piece, len, at, err);
}

int dc_test_changes_apply(int fd, uint64_t volume_bytes, struct dc_err *err)
{
    for (unsigned i = 0; i < DC_TEST_CHANGES; i++) {
        const struct dc_test_change c = dc_test_change_get(volume_bytes, i);
        const size_t len = (size_t)DC_MIN(c.bytes, (uint64_t)PIECE);
        uint64_t range[] = {c.offset, c.bytes};

        /* The device may refuse or ignore these. change_piece() then writes zeros. */
        if (c.kind == DC_CHANGE_DISCARD || c.kind == DC_CHANGE_ZERO_OUT)
            (void)ioctl(fd, c.kind == DC_CHANGE_DISCARD ? BLKDISCARD : BLKZEROOUT, range);
        for (uint64_t done = 0; done < c.bytes; done += len)
            if (change_piece(fd, c.kind, c.offset + done, len, err) != 0)
                return -1;
    }
    return flush_volume(fd, err);
}
