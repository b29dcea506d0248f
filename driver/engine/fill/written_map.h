// SPDX-License-Identifier: Apache-2.0
/*
 * fill/written_map.h - tracks which ranges of a volume are written, for the journal. No I/O.
 *
 * Writes arrive in any order, so the volume is divided into fixed-size granules with a byte
 * counter each. A granule is complete once all its bytes are written. Bytes are counted when
 * they are queued, and may be reported as durable only after the next flush.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"
#include "sink/content_checksum.h"

struct written_map {
    uint64_t size;           /* Bytes covered by the map. */
    uint32_t granule;        /* Granule size in bytes, a power of two. */
    size_t n;                /* Number of granules. */
    uint32_t *missing;       /* Unwritten bytes in each granule. */
    uint64_t complete_bytes; /* Total size of the complete granules. */
    struct dc_sum *sums;     /* Content checksum of each granule, or NULL if disabled. */
    struct dc_sum sum; /* Checksum of all complete granules and of any data beyond the map. */
};

/* Size of the map when the image size is unknown. */
#define WRITTEN_UNSIZED (2ull << 40)
#define WRITTEN_MAX     (32ull << 40)

/* Creates an empty map for `size` bytes. Only the first WRITTEN_MAX are tracked. */
int written_open(uint64_t size, bool sums, struct written_map *ret, struct dc_err *err);
void written_close(struct written_map *c); /* Accepts a zeroed struct. */

/* Records a write. Granules that are already complete are not counted again. */
void written_add(struct written_map *c, uint64_t off, uint64_t len);
/* Adds whole sink blocks to the checksums, which must be enabled. Call before written_add(). */
void written_add_checksum(struct written_map *c, uint64_t off, const void *data, size_t len,
                          uint32_t block);
/* Adds to `*sum` the parts of `data` that fall in complete granules. */
void written_sum_present(const struct written_map *c, uint64_t off, const void *data,
                         size_t len, uint32_t block, struct dc_sum *sum);
/* Computes the checksum of this run's writes plus the complete granules of earlier runs. */
void written_sum_all(const struct written_map *c, struct dc_sum *ret);
/* Returns true if the range lies entirely in complete granules. */
bool written_has(const struct written_map *c, uint64_t off, uint64_t len);
/*
 * Returns true if the granule at `off` is complete. Reduces `*ret_len` to the length for which
 * that answer holds.
 */
bool written_get_status(const struct written_map *c, uint64_t off, uint64_t *ret_len);
/*
 * Finds the first range of incomplete granules at or after `from`. Returns false if there is
 * none.
 */
bool written_find_gap(const struct written_map *c, uint64_t from, uint64_t *ret_off,
                      uint64_t *ret_len);

/*
 * Copies the map without the granules that overlap [from, to), where `from` is a granule
 * boundary. The copy has no checksums.
 */
int written_copy_without(const struct written_map *c, uint64_t from, uint64_t to,
                         struct written_map *ret, struct dc_err *err);
/* Adds to `*sum` what this run has written before the granule boundary `end`. */
void written_sum_before(const struct written_map *c, uint64_t end, struct dc_sum *sum);

/* Returns the size of granule `i`. The last granule may be short. */
uint32_t written_granule_bytes(const struct written_map *c, size_t i);

/* Returns the end offset of the last complete granule, or 0. */
uint64_t written_end(const struct written_map *c);
/* Returns the number of separate written ranges. */
size_t written_count_ranges(const struct written_map *c);
/*
 * Formats up to `max_ranges` ranges as hexadecimal OFFSET+LENGTH, such as "0+40000
 * 100000+10000". The caller frees the result, which is NULL if out of memory.
 */
char *written_format_ranges(const struct written_map *c, size_t max_ranges);
/*
 * Parses written_format_ranges() output into an empty map. Returns false if it is malformed,
 * and the map must then not be used.
 */
bool written_parse_ranges(struct written_map *c, const char *text);
/*
 * Formats the map as a hexadecimal bitmap with one bit per granule, lowest bit first. More
 * compact than written_format_ranges() for many ranges.
 */
char *written_format_bitmap(const struct written_map *c);
bool written_parse_bitmap(struct written_map *c, const char *text);
