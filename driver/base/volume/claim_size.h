// SPDX-License-Identifier: Apache-2.0
/*
 * base/volume/claim_size.h - converts between disk image sizes and PVC sizes, allowing for file
 * system overhead.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"

/*
 * Returns the PVC size to request for a disk, rounded up to a MiB, or UINT64_MAX on overflow.
 * Unless `block` is set, the disk fits into a new ext4 of that size or any larger size.
 */
uint64_t dc_claim_needed_bytes(uint64_t disk, bool block);

/*
 * Returns the PVC size to request for `files` files and directories totalling `bytes`. Pass 0
 * files for a disk.img.
 */
uint64_t dc_claim_needed_for_files(uint64_t bytes, uint64_t files);

/*
 * Raises a PVC's `request` until a new ext4 or XFS has room for files that take `bytes` in
 * blocks of 4 KiB, and this many inodes. Either number may be 0 if it is unknown.
 */
uint64_t dc_claim_fit_files(uint64_t request, uint64_t bytes, uint64_t inodes);

/* Returns how many inodes mkfs.ext4 creates by default on a volume of this size. */
uint64_t dc_claim_count_ext4_inodes(uint64_t size);

/* Estimates the file system space that the files need, expressed as an equivalent disk size. */
uint64_t dc_claim_room_for_files(uint64_t bytes, uint64_t files);

/*
 * Like dc_claim_needed_bytes(), but for XFS, which has more overhead than ext4 on small
 * volumes.
 */
uint64_t dc_claim_needed_in_xfs(uint64_t disk);

/*
 * Returns the minimum PVC size for a disk, rounded up to a MiB. Unless `block` is set, this
 * allows for CDI's default file system overhead of 6 %.
 */
uint64_t dc_claim_min_bytes(uint64_t disk, bool block);

/*
 * Returns the disk size for a Filesystem PVC: its capacity minus 6 %, rounded down to a MiB.
 * The actual file system may have less room.
 */
uint64_t dc_claim_disk_bytes(uint64_t capacity);

/*
 * Raises a PVC's storage request to fit an exported disk or tar archive of `disk` bytes. The
 * exported volume may have been larger than its PVC requested. Other kinds of object are
 * unchanged. Returns false if out of memory.
 */
bool dc_claim_fit_disk(json_t *claim, int64_t disk);
