// SPDX-License-Identifier: Apache-2.0
/*
 * base/volume/test_changes.h - the changes that `decant doctor` makes to a Block volume between
 * two snapshots, to verify changed block tracking.
 */
#pragma once
#include <stdint.h>

#include "base/num.h"
#include "decant/err.h"

#define DC_TEST_CHANGES 8
/* On a smaller volume, rounding could make a reported change cover a missing one. */
#define DC_TEST_CHANGES_MIN_BYTES (16 * DC_MIB)

enum dc_test_change_kind {
    DC_CHANGE_FIRST_WRITE, /* Data is written where the volume has never been written. */
    DC_CHANGE_OVERWRITE,
    DC_CHANGE_WRITE_ZEROS,
    DC_CHANGE_ZERO_OUT, /* BLKZEROOUT */
    DC_CHANGE_DISCARD,  /* BLKDISCARD */
};

struct dc_test_change {
    enum dc_test_change_kind kind;
    uint64_t offset, bytes;
    const char *name; /* Static, such as "a discard". */
};

/*
 * Returns the change with this index for a volume of at least DC_TEST_CHANGES_MIN_BYTES. The
 * changes are in ascending order, and include the volume's first and last bytes.
 */
struct dc_test_change dc_test_change_get(uint64_t volume_bytes, unsigned index);

/*
 * These take a device or file that is open for reading and writing, and flush it. The first
 * writes the data that the changes replace. After the second, each 4 KiB of a change differ
 * from before: what a discard leaves in place is overwritten.
 */
int dc_test_changes_prepare(int fd, uint64_t volume_bytes, struct dc_err *err);
int dc_test_changes_apply(int fd, uint64_t volume_bytes, struct dc_err *err);
