// SPDX-License-Identifier: Apache-2.0
/* fill/readers.h - the source of a fill, and the pipelines that read it. */
#pragma once
#include <stdbool.h>

#include "fill/pipeline.h"
#include "filter/chunk_hashes.h"
#include "net/width.h"
#include "source/ahead.h"

struct dc_fill;

#define FILL_SLOTS  64    /* buffers in all: for requests in flight, and for stages to keep */
#define BLOCK_LEAST 4096u /* bytes of a buffer, and of a write that files can share */
#define OPEN_END    UINT64_MAX

/*
 * A pipeline, and the range of the image that it reads. A fill has one. It has a second one while
 * the first reads the file for a digest alone, as the image cannot be taken in the file's order.
 */
#define READERS_MOST 2
struct reader {
    struct pipeline pipe;          /* top NULL: not open, or closed                      */
    bool over;                     /* there is nothing left to read                       */
    bool aside;                    /* it is read for its digest alone                    */
    uint64_t pos, end;             /* bytes of the image; OPEN_END: until the source ends */
    uint64_t data_end;             /* of the last span that was not zeros */
    uint64_t zero_off, zero_len;   /* zeros seen and not yet put; len 0: none            */
    bool zero_closed;              /* they grow no more                                  */
    uint64_t later_off, later_len; /* zeros that do not join on                        */
    void *kept[FILL_SLOTS];        /* buffers that its stages keep                       */
    unsigned n_kept;
};

/* The source of a fill, and its readers. */
struct fill_source {
    struct dc_http *http; /* NULL: no HTTP */
    struct dc_source_ahead ahead;
    struct dc_memory_account own_account; /* in place of one that the spec lacks */
    struct dc_source_options options;
    struct dc_source_info info;
    char validators[DC_VERSION_TEXT]; /* as in struct dc_source */
    bool has_weak_version;            /* likewise */
    struct dc_wrapped *disk; /* taken out of an archive; NULL: the source is none        */
    struct dc_vmdk_layout
        *beside; /* extents that the source describes; NULL: it is no descriptor */
    /* Of a descriptor that came too late in an archive, for the second pass. Outlasts fill_source_close(). */
    struct dc_vmdk_layout *learnt;
    /* Compares what two readers get. NULL: there is only one. */
    struct dc_chunk_hashes *chunk_hashes;
    struct reader readers[READERS_MOST];
    unsigned n_readers; /* that have ever been opened                             */
    bool raw_by_guess;  /* see struct pipeline */
    bool sum_first;     /* see struct pipeline */
    /* These outlast fill_source_close(): see fill/start_over.c. */
    enum dc_range_policy range_policy;
    enum dc_range_outcome range_outcome;
    struct dc_err range_err;               /* why ranges were given up */
    bool is_rewound;                       /* the first reader's source is used again */
    struct dc_memory_part buffers, tables; /* of the account of the spec */
    uint64_t unpack_bytes;   /* memory for decoders and tables                         */
    uint64_t pulled_closed;  /* by readers that are closed                             */
    uint64_t pulled_aside;   /* for tables, before the source began as a stream        */
    uint32_t retries_closed; /* of readers that are closed                             */
};

/* Shares of the memory; the source's first reader. DC_BAD_INPUT is for the caller of start. */
int fill_source_open(struct dc_fill *f, struct dc_err *err);
/* Close all readers. What they have brought stays counted, but for the image that comes next. */
void fill_source_close(struct dc_fill *f);
/* A source of its own for a reader: its range comes next. */
int reader_open(struct dc_fill *f, struct reader *c, struct dc_err *err);
/* Without the sink, when it is closed already. */
void reader_close(struct dc_fill *f, struct reader *c);
/* Of the image's file, where that can be read by range; 0: not known. */
uint64_t source_file_bytes(const struct dc_fill *f);
/* What a closed or sought pipeline kept is the sink's again. */
void reader_return_buffers(struct dc_fill *f, struct reader *c);
/* It has gone on under another ETag: f->source.info.validator does not stand for all its bytes. */
bool source_has_moved(const struct dc_fill *f);
bool readers_over(const struct dc_fill *f);
/* Of all readers, those that are closed as well. */
struct reader_totals {
    uint64_t pulled;
    uint64_t
        held; /* received and not yet handed on: a slow source takes minutes to fill a buffer */
    uint32_t retries;
};
struct reader_totals readers_total(const struct dc_fill *f);
/* What a reader waits for, when none brings anything; "": nothing. */
const char *readers_wait(const struct dc_fill *f);

/* --- Which range of the image is read next --- */

enum read_order {
    READ_STREAM,       /* from the start to the end of the source                  */
    READ_RANGES,       /* a raw image, without what is there                       */
    READ_IMAGE_STREAM, /* from the start to the end of the image's file            */
    READ_IMAGE_TABLES, /* its tables first, then its clusters */
};

struct read_ranges {
    enum read_order order;
    uint64_t cursor; /* READ_RANGES: bytes that the reader has been given */
};

/* Give the reader its first range. */
int readers_begin(struct dc_fill *f, struct dc_err *err);
/* The range of this reader ends here: another one, or it is over. */
int reader_next(struct dc_fill *f, struct reader *c, struct dc_err *err);
