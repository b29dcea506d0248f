// SPDX-License-Identifier: Apache-2.0
/*
 * base/volume/claim_size.h - how large a claim must be for a disk, and how large a disk may be
 * in a claim.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "base/text/json.h"

/*
 * The claim to ask for: whole MiB, and for a file system with what its own structures take, so that the disk fits into
 * a new ext4 of that size and of each larger one. UINT64_MAX when it cannot be told.
 */
uint64_t dc_claim_needed_bytes(uint64_t disk, bool block);

/* The same for so many files and folders with so many bytes; 0 of them: for a disk.img. */
uint64_t dc_claim_needed_for_files(uint64_t bytes, uint64_t files);

/* What those files take of a file system: the disk that needs the same claim. */
uint64_t dc_claim_room_for_files(uint64_t bytes, uint64_t files);

/* As dc_claim_needed_bytes() for XFS, which takes more of a small volume than ext4. */
uint64_t dc_claim_needed_in_xfs(uint64_t disk);

/* The claim below which no file system holds the disk: with 6 % on top, as CDI's default overhead. Else the same. */
uint64_t dc_claim_least_bytes(uint64_t disk, bool block);

/* The disk that a claim of that size gets, in whole MiB, if its file system has room for it: all but 6 %. */
uint64_t dc_claim_disk_bytes(uint64_t capacity);

/*
 * Let a claim ask for at least its disk, or the tar of its files: a driver may have made the volume that was exported
 * larger than its claim had asked for. Other objects stay as they are. False: out of memory.
 */
bool dc_claim_fit_disk(json_t *claim, int64_t disk);
