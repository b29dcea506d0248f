// SPDX-License-Identifier: Apache-2.0
/*
 * format/vhdx.h - parses the headers and block table of Hyper-V's VHDX images.
 *
 * See Microsoft's [MS-VHDX], "Virtual Hard Disk v2 (VHDX) File Format". A table in the first
 * MiB lists the file's MiB-aligned regions. The metadata region gives the disk size, and the
 * block allocation table (BAT) gives each block's location.
 *
 *   dc_vhdx_parse_headers()      locates the regions
 *   dc_vhdx_check_log()          checks that the log, if any, is empty
 *   dc_vhdx_parse_metadata()     reads the sizes
 *   dc_vhdx_check()              checks that the image is valid and supported
 *   dc_vhdx_decode_bat_entry()   decodes a BAT entry
 *
 * Invalid images give DC_CORRUPT, and valid but unsupported ones give DC_UNSUPPORTED.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "format/image_format.h"

extern const struct dc_image_format dc_image_vhdx;

#define DC_VHDX_FRONT_BYTES    (320 * 1024) /* Covers both headers and both region tables. */
#define DC_VHDX_METADATA_BYTES (128 * 1024) /* Covers the metadata table and its items. */

struct dc_vhdx_region {
    uint64_t off, bytes;
};

struct dc_vhdx {
    struct dc_vhdx_region bat, metadata, log;
    uint8_t log_guid[16]; /* GUID of the valid log entries, or all zeros if the log is empty. */
    uint64_t virtual_bytes;
    uint32_t block_bytes;
    uint32_t sector_bytes; /* Logical sector size: 512 or 4096. */
    bool fixed;            /* All blocks are preallocated. */
    bool has_parent;
};

int dc_vhdx_parse_headers(const void *front, size_t len, struct dc_vhdx *ret,
                          struct dc_err *err);
/*
 * Checks the complete log of an image that was not closed cleanly. Fails with DC_UNSUPPORTED if
 * it has pending changes.
 */
int dc_vhdx_check_log(const void *log, size_t len, const struct dc_vhdx *v, struct dc_err *err);
/* Parses the data at `v->metadata.off`. A required item beyond `len` gives DC_CORRUPT. */
int dc_vhdx_parse_metadata(const void *region, size_t len, struct dc_vhdx *v,
                           struct dc_err *err);
/*
 * These validate the metadata's location (before it is parsed) and the whole image.
 * `file_bytes` is UINT64_MAX if unknown.
 */
int dc_vhdx_check_metadata(const struct dc_vhdx *v, uint64_t file_bytes, struct dc_err *err);
int dc_vhdx_check(const struct dc_vhdx *v, uint64_t file_bytes, struct dc_err *err);

uint64_t dc_vhdx_count_blocks(const struct dc_vhdx *v);
/* Returns the number of block entries before each sector bitmap entry in the BAT. */
uint64_t dc_vhdx_chunk_blocks(const struct dc_vhdx *v);
/* Returns the byte offset of block `i`'s entry in the BAT. */
uint64_t dc_vhdx_entry_off(const struct dc_vhdx *v, uint64_t i);
/* Decodes the BAT entry of block `i` into its file offset, or 0 if it reads as zeros. */
int dc_vhdx_decode_bat_entry(const struct dc_vhdx *v, uint64_t file_bytes,
                             const uint8_t entry[8], uint64_t i, uint64_t *ret_off,
                             struct dc_err *err);
