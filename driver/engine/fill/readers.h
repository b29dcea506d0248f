// SPDX-License-Identifier: Apache-2.0
/* fill/readers.h - the source of a fill, and the pipelines that read it. */
#pragma once
#include <stdbool.h>

#include "fill/pipeline.h"
#include "filter/chunk_hashes.h"
#include "net/connection_tuner.h"
#include "source/http/parallel_ranges.h"

struct dc_fill;

#define FILL_SLOTS 64 /* Total buffers, for writes in flight and for stages to keep. */
/* Minimum buffer size, and the write alignment that file targets need. */
#define FILL_BLOCK_MIN 4096u
#define OPEN_END       UINT64_MAX

/*
 * A reader is a pipeline and the image range that it reads. A fill normally has one. If the
 * image cannot be read in file order, the first reader only computes the digest and a second
 * one reads the data.
 */
#define MAX_READERS 2
struct reader {
    struct pipeline pipe; /* `pipe.top` is NULL while closed. */
    bool is_finishing;    /* All data has been read, and reader_finish() is due. */
    bool finished;        /* Nothing is left to read. */
    bool digest_only;     /* This reader only computes the digest. */
    /* Spans of the range arrive in any order, except that its end arrives last. */
    bool has_any_order;
    /* Image range left to read. `end` is OPEN_END to read until the source ends. */
    uint64_t pos, end;
    uint64_t data_end;           /* End offset of the last data span. */
    uint64_t zero_off, zero_len; /* Pending run of zeros, not yet sent to the sink. */
    bool zero_closed; /* The pending run of zeros cannot grow and must be written next. */
    /* A second run of zeros that could not be merged with the first. */
    uint64_t later_off, later_len;
    void *kept[FILL_SLOTS]; /* Sink buffers currently held by the pipeline's stages. */
    unsigned n_kept;
};

/* The source of a fill, and its readers. */
struct fill_source {
    struct dc_http *http; /* NULL for sources that do not use the network. */
    struct dc_parallel_ranges parallel_ranges;
    struct dc_memory_account own_account; /* Used if the spec provides no memory account. */
    struct dc_source_options options;
    struct dc_source_info info;
    char validators[DC_VERSION_TEXT]; /* Copy of `dc_source.validators`. */
    bool has_weak_version;            /* Copy of `dc_source.has_weak_version`. */
    struct dc_archive_member *disk;   /* The disk within an archive, or NULL. */
    /* The extent files if the source is a VMDK descriptor, otherwise NULL. */
    struct dc_vmdk_layout *extent_files;
    /*
     * VMDK layout for a second pass over an archive whose descriptor came too late. Survives
     * fill_source_close().
     */
    struct dc_vmdk_layout *retry_layout;
    /* Checks that both readers get the same data. NULL if there is only one. */
    struct dc_chunk_hashes *chunk_hashes;
    struct reader readers[MAX_READERS];
    unsigned n_readers; /* Includes readers that have been closed. */
    bool raw_by_guess;  /* Copy of `pipeline.raw_by_guess`. */
    bool sum_first;     /* Verify the archive's checksum in a separate pass. */
    /* State for restarting the fill after fill_source_close(). See fill/start_over.c. */
    enum dc_range_policy range_policy;
    enum dc_range_outcome range_outcome;
    struct dc_err range_err;  /* The error that made the fill change its range policy. */
    bool requests_size;       /* See `dc_source_options`. */
    char streamed_format[16]; /* With `requests_size`, the format that the plain GET found. */
    bool is_rewound;          /* The first reader's source has been rewound for reuse. */
    bool follows_change;      /* See `dc_source_options`. */
    bool was_overwritten;     /* The fill has started over because the file was modified. */
    struct dc_memory_charge buffers, tables; /* Reservations in the spec's memory account. */
    uint64_t unpack_bytes;                   /* Memory limit for decoders and tables. */
    uint64_t pulled_closed; /* Bytes pulled by readers that have been closed. */
    /* Bytes pulled before the current pass over the source began. */
    uint64_t pulled_before_pass;
    uint32_t retries_closed; /* Retries by readers that have been closed. */
};

/*
 * Divides the memory budget and opens the first reader. A DC_BAD_INPUT error is returned
 * directly to the caller of dc_fill_start().
 */
int fill_source_open(struct dc_fill *f, struct dc_err *err);
/* Like fill_source_open(), for a single file or a tree of files. */
int fill_files_open(struct dc_fill *f, struct dc_err *err);
/*
 * Closes all readers. Their bytes still count as progress, but not towards the size check of
 * the next pass.
 */
void fill_source_close(struct dc_fill *f);
/* Opens a separate source for an additional reader. The caller then sets its range. */
int reader_open(struct dc_fill *f, struct reader *c, struct dc_err *err);
/* Closes a reader, and returns its buffers if the sink is still open. */
void reader_close(struct dc_fill *f, struct reader *c);
/* Returns the size of a seekable image file, or 0 if unknown. */
uint64_t source_file_bytes(const struct dc_fill *f);
/* Returns the pipeline's buffers to the sink. Call after a seek or close. */
void reader_return_buffers(struct dc_fill *f, struct reader *c);
/*
 * Returns true if the download continued under another ETag, so that `f->source.info.validator`
 * does not cover all the data.
 */
bool source_has_switched_mirror(const struct dc_fill *f);
bool readers_are_finished(const struct dc_fill *f);
/* Counters summed over all readers, including closed ones. */
struct reader_totals {
    uint64_t pulled;
    /*
     * Bytes received but not yet delivered. They count as progress, because a slow source can
     * take minutes to fill a buffer.
     */
    uint64_t buffered;
    uint32_t retries;
};
struct reader_totals readers_total(const struct dc_fill *f);
/* Returns the reason if all active readers are waiting, otherwise "". */
const char *readers_get_wait_reason(const struct dc_fill *f);

/* --- Which range of the image is read next --- */

enum read_order {
    READ_STREAM,       /* Raw data, read sequentially. */
    READ_RANGES,       /* A seekable raw image, skipping ranges that are already written. */
    READ_IMAGE_STREAM, /* An image format such as qcow2, read sequentially. */
    READ_IMAGE_TABLES, /* An image format such as qcow2: tables first, then clusters. */
};

struct read_ranges {
    enum read_order order;
    uint64_t cursor; /* For READ_RANGES: end of the last range assigned to the reader. */
};

/* Gives the reader its first range. */
int readers_begin(struct dc_fill *f, struct dc_err *err);
/* Gives the reader its next range, or sets `is_finishing`. */
int reader_start_next_range(struct dc_fill *f, struct reader *c, struct dc_err *err);
/* Checks that the source has not changed. With DC_PULL_END, the reader is finished. */
enum dc_pull reader_finish(struct dc_fill *f, struct reader *c, struct dc_err *err);
