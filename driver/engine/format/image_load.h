// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_load.h - builds an image's cluster map from its allocation tables.
 *
 * A format provides a `walk` function, which looks up the table entry for the disk offset
 * `load->guest`. If image_load_get_entry() has the entry in memory, `walk` passes its extent to
 * image_load_add(), and may continue with the following entries. Otherwise it requests the
 * table with image_load_request_table() and returns.
 *
 * `walk` is called until `load->guest` reaches the end of the disk. Tables are read through
 * fixed buffers, so memory use does not depend on the image's size. If the map does not fit in
 * memory, it is built in several windows, and the same entries are walked again.
 *
 * A format with a single table of one entry per block can use image_load_walk_flat_table().
 */
#pragma once
#include "decant/stage.h"
#include "format/image_format.h"
#include "format/image_map_builder.h"

/*
 * State for reading a series of small ranges from a seekable stage.
 *
 * Requests to a server are expensive, so the range requested upstream may extend beyond the
 * current read. Later reads use it as long as they move forward within it.
 */

struct image_fetch {
    uint64_t off;       /* File offset to read. */
    size_t len;         /* Bytes to read, at least 1. */
    uint8_t *buf;       /* Destination. Must stay valid until the read completes. */
    size_t room;        /* Capacity of `buf`, at least `len`. */
    const char *what;   /* Description for error messages, such as "the L1 table". */
    size_t have;        /* Bytes read so far. */
    bool in_open_range; /* The open upstream range covers this read, so no seek is needed. */
    uint64_t range;     /* If a seek is needed, request at least up to this offset. */
    uint64_t at, end;   /* Upstream position and end of its range. Both are 0 if unknown. */
};

/*
 * Starts the next read. `f` must be zeroed before first use. If `f->in_open_range` is false
 * afterwards, the caller may set `f->range`.
 */
void image_fetch_begin(struct image_fetch *f, uint64_t off, uint64_t len, const char *what);
/*
 * Continues the read, and returns DC_PULL_SPAN once it is complete. An early end of file fails
 * with DC_CORRUPT.
 */
enum dc_pull image_fetch(struct image_fetch *f, struct dc_stage *up, struct dc_err *err);

/* --- Loading a map --- */

/*
 * Starts loading the map of the image with header `h`. `up` must be seekable and outlive the
 * loader. `before` is NULL for the first window. Otherwise it is the previous window's map,
 * which must not be the last, and is freed even on failure.
 */
int dc_image_load_open(struct dc_stage *up, const struct dc_image_head *h,
                       const struct dc_image_load_options *options, struct dc_image_map *before,
                       struct dc_image_load **ret, struct dc_err *err);
/*
 * Continues loading. On DC_PULL_SPAN, the caller owns the map in `*ret`. After DC_PULL_WAIT,
 * call again when the source wakes. Never returns DC_PULL_END.
 */
enum dc_pull dc_image_load_step(struct dc_image_load *load, struct dc_image_map **ret,
                                struct dc_err *err);
void dc_image_load_close(struct dc_image_load *load); /* Accepts NULL. */

/* Called before a table is read. Set `*err` and return -1 to forbid reading that file range. */
typedef int image_load_guard(void *arg, uint64_t off, uint64_t len, struct dc_err *err);
void image_load_set_guard(struct dc_image_load *load, image_load_guard *guard, void *arg);

/* --- Helpers for format implementations --- */

/* A buffered part of an allocation table. */
struct image_table {
    uint64_t off;     /* File offset. */
    size_t len, room; /* Valid bytes in `buf`, and its capacity. */
    uint8_t *buf;
    /* Set after each read, so that the format can validate the data once and clear it. */
    bool fresh;
    bool has_duplicates; /* A flag for the format's own use. */
};

/*
 * The outer buffer holds table directories and other metadata. The inner one holds block
 * entries.
 */
enum { IMAGE_TABLE_OUTER, IMAGE_TABLE_INNER, IMAGE_TABLES };
enum { IMAGE_OUTER_ROOM = 64 * 1024, IMAGE_INNER_ROOM = 1024 * 1024 };

struct dc_image_load {
    uint64_t guest; /* Next disk offset to look up. Advanced by image_load_add(). */
    struct image_table tables[IMAGE_TABLES];
    /* `build.map` provides the header, the file size and the sink's block size. */
    struct map_builder build;
    /* A format may set `fetch.range` after image_load_request_table(). */
    struct image_fetch fetch;
    /* The remaining fields are private to format/image_load.c. */
    struct dc_stage *up;
    uint64_t region_start;      /* Disk offset where the current index region starts. */
    struct image_table *wanted; /* The table being read, or NULL. */
    image_load_guard *guard;    /* NULL permits all reads. */
    void *guard_arg;
    /* Copied from `dc_image_load_options`. */
    void (*prefetch)(void *arg, uint64_t off, uint64_t len);
    void *prefetch_arg;
};

/*
 * Returns `len` bytes at file offset `off` from table buffer `which`, or NULL if they are not
 * buffered.
 */
const uint8_t *image_load_get_entry(const struct dc_image_load *load, unsigned which,
                                    uint64_t off, size_t len);
/*
 * Requests `len` bytes at `off` for table buffer `which`, to be read before the next call to
 * `walk`. `len` must be nonzero and fit the buffer. `what` describes the table in errors and is
 * not copied. An early end of file gives DC_CORRUPT.
 */
void image_load_request_table(struct dc_image_load *load, unsigned which, uint64_t off,
                              uint64_t len, const char *what);
/* Runs the guard callback, if any. Call before image_load_request_table(). */
int image_load_check_guard(const struct dc_image_load *load, uint64_t off, uint64_t len,
                           struct dc_err *err);
/*
 * Returns the distance from `load->guest` to the end of its index region, which no extent may
 * cross.
 */
uint64_t image_load_region_remaining(const struct dc_image_load *load);
/*
 * Adds the extent that starts at `load->guest`, and sets `e->guest` accordingly. Extents that
 * are adjacent both on the disk and in the file are merged. They need not be block-aligned.
 */
int image_load_add(struct dc_image_load *load, struct image_extent *e, struct dc_err *err);

/* Describes a single-level table that covers the whole disk. */
struct image_flat_table {
    const char *what; /* Description for error messages, such as "the block table". */
    uint64_t off;     /* File offset of the table. */
    uint32_t entry_bytes;
    uint64_t block_bytes; /* Disk bytes per entry, a power of two. */
    /* If nonzero, one unrelated entry follows every `chunk_entries` block entries. */
    uint64_t chunk_entries;
    /*
     * Decodes entry `n`, which covers `len` bytes at disk offset n * block_bytes. `*ret`
     * defaults to zeros. For an allocated block, sets `kind`, `host` and, if compressed,
     * `bytes`, and checks that the data lies within the file.
     */
    int (*entry)(const struct dc_image_load *load, const uint8_t *entry, uint64_t n,
                 uint64_t len, struct image_extent *ret, struct dc_err *err);
};
/* Implements `walk` for a single-level table. */
int image_load_walk_flat_table(struct dc_image_load *load, const struct image_flat_table *flat,
                               struct dc_err *err);
