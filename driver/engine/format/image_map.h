// SPDX-License-Identifier: Apache-2.0
/*
 * format/image_map.h - format-independent access to images with allocation tables: the parsed
 * header, a map from disk offsets to file offsets, and the stage that reads the data.
 *
 *   dc_image_format_find()    finds the format (format/image_format.h)
 *   dc_image_load_open()      builds the map from the tables
 *   dc_image_map_skip()       removes ranges that are already written
 *   dc_format_image_open()    reads the rest
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/stage.h"
#include "decode/block_decoder.h"

struct dc_image_format;
struct dc_loop;

/* --- Header --- */

/* Enough for the header of most formats, including file names quoted in errors. */
#define DC_IMAGE_HEAD_BYTES    4096
#define DC_IMAGE_PRIVATE_BYTES 512 /* Space for a format's private header data. */

/* A parsed image header. It may be copied by value. */
struct dc_image_head {
    const struct dc_image_format *format; /* NULL for raw data. */
    uint64_t virtual_bytes;               /* Size of the disk. */
    uint64_t table_covers;                /* Disk bytes covered by one table, a power of two. */
    uint64_t tables_off;                  /* No required table lies before this file offset. */
    /*
     * Decompressed size of a cluster, a power of two, or 0 if the format has no compression. A
     * compressed cluster takes at most twice this size in the file.
     */
    uint32_t cluster_bytes;
    enum dc_block_kind compression; /* Compression method of the clusters. */
    /*
     * Compressed sizes are only upper bounds, so each cluster is cut off where the next one
     * begins.
     */
    bool has_inexact_sizes;
    bool exclusive; /* The format forbids mapping the same file data to two disk offsets. */
    /*
     * A file range that must be parsed before the header is complete. `len` is 0 if there is
     * none.
     */
    struct {
        uint64_t off;
        uint32_t len;
    } more;
    /* Private to the format. */
    _Alignas(uint64_t) unsigned char format_data[DC_IMAGE_PRIVATE_BYTES];
};

/*
 * Returns the decompressed size of the cluster at disk offset `guest`. The last cluster may be
 * short.
 */
uint32_t dc_image_guest_bytes(const struct dc_image_head *h, uint64_t guest);

/* --- Map --- */
enum dc_image_kind {
    DC_IMAGE_ZEROS,
    DC_IMAGE_DATA,
    DC_IMAGE_COMPRESSED,         /* One compressed cluster. */
    DC_IMAGE_PARTIAL,            /* Data that covers only part of a sink block. */
    DC_IMAGE_PARTIAL_COMPRESSED, /* A compressed cluster smaller than a sink block. */
};

struct dc_image_run {
    uint64_t guest, host; /* Disk offset and file offset. */
    uint64_t bytes : 56;  /* Length in the file, or on the disk for zeros. */
    uint64_t kind : 8;    /* An `enum dc_image_kind`. */
};

/*
 * A map lists an image's runs (extents) in reading order: zeros by disk offset, then data and
 * compressed clusters by file offset, then partial blocks by disk offset. If they do not fit in
 * memory, that list is split into windows with one map each. The file is thus read once from
 * start to end, however scattered its clusters are.
 */
struct image_index;
struct dc_image_map {
    struct dc_image_head head;
    uint64_t file_bytes, gap_bytes; /* Copied from `dc_image_load_options`. */
    /* The sink's block size. All runs except partial blocks are aligned to it. */
    uint32_t block;
    bool first;               /* This map is the image's first window. */
    bool last;                /* This map is the image's last window. */
    struct dc_image_run next; /* First run of the next window, unless `last` is set. */
    uint64_t data_end; /* File offset where the last data run or compressed cluster ends. */
    struct dc_image_run *runs;
    size_t zeros, data, partial; /* Number of runs in each class. */
    size_t max;                  /* Maximum number of runs. */
    struct image_index *index;   /* Summary of the tables, passed on to the next window. */
};

/* Options for dc_image_load_open(). */
struct dc_image_load_options {
    uint64_t file_bytes; /* File size, or UINT64_MAX if unknown. */
    uint64_t gap_bytes;  /* Reading this many bytes costs as much as a seek. */
    uint32_t block;      /* The sink's block size: a power of two from 512 bytes to 1 MiB. */
    /* Memory for the map, at least 64 KiB. 8 MiB is enough for typical images. */
    size_t memory_bytes;
    /* Optional. Told about file ranges that will probably be read next. */
    void (*prefetch)(void *arg, uint64_t off, uint64_t len);
    void *prefetch_arg;
};

void dc_image_map_free(struct dc_image_map *map); /* Accepts NULL. */
/* Disk bytes that a map covers with zeros and with data. */
struct dc_image_total {
    uint64_t zeros, data;
};
void dc_image_map_total(const struct dc_image_map *map, struct dc_image_total *ret);
/* Returns true if the map has any DC_IMAGE_COMPRESSED run. */
bool dc_image_map_has_compressed(const struct dc_image_map *map);
/* Returns true if one pass over the file, from start to end, can read the whole disk. */
bool dc_image_map_allows_single_pass(const struct dc_image_map *map);

/*
 * Returns true if the data at disk offset `run->guest + at` is already written. Reduces
 * `*ret_len` to the nonzero length for which that answer holds.
 */
typedef bool dc_image_durable(void *arg, const struct dc_image_run *run, uint64_t at,
                              uint64_t *ret_len);
enum dc_image_skip {
    DC_IMAGE_SKIP_ALL, /* Skip everything written, or fail if that needs too many runs. */
    /* If memory is short, written ranges in the middle of runs may be read again. */
    DC_IMAGE_SKIP_BEST_EFFORT,
};
/*
 * Removes already written blocks and clusters from the map. Call before opening a stage on it.
 * Returns false if out of memory.
 */
bool dc_image_map_skip(struct dc_image_map *map, enum dc_image_skip how,
                       dc_image_durable *durable, void *arg);

/* --- Reading --- */
/* Each thread holds one of the sink's buffers, so more would leave too few for writing. */
enum { DC_IMAGE_THREADS_MAX = 16 };

struct dc_image_read_options {
    unsigned threads; /* Decompression threads, or 0 for dc_count_processors(). */
    /*
     * Read the entire file once and in order, as an upstream digest requires. Fails with
     * DC_UNSUPPORTED if the map does not cover the whole image, or if shared clusters or
     * partial blocks would need a second pass.
     */
    bool whole;
};

/*
 * Opens a stage that delivers the map's ranges in any order, as whole blocks except at the
 * image's end. `up` must be seekable, and at offset 0 if `options->whole` is set.
 *
 * The caller's buffers must all have the same size, a multiple of the block size. Kept buffers
 * come back in any order. `map` and `up` are borrowed until the stage is closed. `waker` runs
 * on `loop`, unless that is NULL, when a decompression thread has output.
 */
int dc_format_image_open(struct dc_stage *up, const struct dc_image_map *map,
                         const struct dc_image_read_options *options, struct dc_loop *loop,
                         struct dc_waker waker, struct dc_stage **ret, struct dc_err *err);

/* --- Runs of a map: their class, their size and their order --- */

enum image_class { IMAGE_CLASS_ZEROS, IMAGE_CLASS_DATA, IMAGE_CLASS_PARTIAL };

enum image_class image_run_class(const struct dc_image_run *r);
/* Returns the number of disk bytes that a run covers. */
uint64_t image_run_bytes(const struct dc_image_map *map, const struct dc_image_run *r);
/* qsort() comparator that puts `dc_image_run` entries in reading order. */
int image_run_compare(const void *a_at, const void *b_at);
