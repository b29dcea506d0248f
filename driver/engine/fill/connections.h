// SPDX-License-Identifier: Apache-2.0
/* fill/connections.h - the connections of a fill, and what each of them reads. */
#pragma once
#include <stdbool.h>

#include "fill/pipeline.h"

struct dc_fill;

/*
 * Buffers in all: for requests in flight, and for stages to keep. Many connections have more of them,
 * and smaller ones, so that all that their stages may keep leaves some to write.
 */
#define FILL_SLOTS  64
#define BLOCK_LEAST 4096u /* bytes of a buffer, and of a write that files can share */
#define MANY_SLOTS  256
#define CONNECTIONS_USUAL \
    4 /* connections, unless the spec says other; above it there are many */
#define CONNECTIONS_MOST 32
#define CONNECTION_KEEPS \
    6 /* buffers that a source receives into: two work, six ride out a pause */
#define OPEN_END UINT64_MAX

/*
 * A connection, and the range of the image that it reads: a pipeline of its own, which merges with
 * the others at the sink. Most fills have one.
 */
struct connection {
    struct pipeline pipe; /* top NULL: not open, or closed                      */
    bool over;            /* there is nothing left to read                       */
    bool aside;           /* it is read for its digest alone                    */
    uint64_t pos, end;    /* bytes of the image; OPEN_END: until the source ends */
    uint64_t data_end;    /* of the last span that was not zeros */
    uint64_t reach;       /* of the image: its source reads on to here            */
    bool trial;           /* a connection more than there were: others can read its range */
    uint64_t zero_off, zero_len;   /* zeros seen and not yet put; len 0: none            */
    bool zero_closed;              /* they grow no more                                  */
    uint64_t later_off, later_len; /* zeros that do not join on                        */
    void *kept[MANY_SLOTS];        /* buffers that its stages keep                       */
    unsigned n_kept;
};

/* The source of a fill, and all its connections. */
struct fill_source {
    struct dc_http *http; /* of all connections; NULL: no HTTP                      */
    struct dc_source_options options;
    struct dc_source_info info;
    struct dc_wrapped *disk; /* taken out of an archive; NULL: the source is none        */
    struct dc_vmdk_layout
        *beside; /* extents that the source describes; NULL: it is no descriptor */
    /* Of a descriptor that came too late in an archive, for the second pass. Outlasts fill_source_close(). */
    struct dc_vmdk_layout *learnt;
    struct connection connections[CONNECTIONS_MOST];
    unsigned n_connections; /* that have ever been opened                             */
    bool raw_by_guess;      /* see struct pipeline */
    bool sum_first;         /* see struct pipeline */
    bool in_order;          /* it is to be read from its start to its end             */
    struct dc_memory_part buffers, tables; /* of the account of the spec */
    uint64_t unpack_bytes;   /* memory for decoders and tables                         */
    uint64_t pulled_closed;  /* by connections that are closed                         */
    uint64_t pulled_aside;   /* for tables, before the source began as a stream        */
    uint32_t retries_closed; /* of connections that are closed                         */
};

/* Shares of the memory; the source's first connection. DC_BAD_INPUT is for the caller of start. */
int fill_source_open(struct dc_fill *f, struct dc_err *err);
/* Close all connections. What they have brought stays counted, but for the image that comes next. */
void fill_source_close(struct dc_fill *f);
/* A source of its own for a connection: its range comes next. */
int connection_open(struct dc_fill *f, struct connection *c, struct dc_err *err);
/* Without the sink, when it is closed already. */
void connection_close(struct dc_fill *f, struct connection *c);
/* Of the image's file, where that can be read by range; 0: not known. */
uint64_t source_file_bytes(const struct dc_fill *f);
/* What a closed or sought pipeline kept is the sink's again. */
void connection_return_buffers(struct dc_fill *f, struct connection *c);
/* The source was refused for its ETag alone. */
bool source_is_renamed(const struct dc_fill *f);
/* It has gone on under another ETag: f->source.info.validator does not stand for all its bytes. */
bool source_has_moved(const struct dc_fill *f);
/* Connections that there may be. */
unsigned connections_allowed(const struct dc_fill *f);
unsigned connections_open(const struct dc_fill *f);
bool connections_over(const struct dc_fill *f);
/* Of all connections, those that are closed as well. */
struct connection_totals {
    uint64_t pulled;
    uint64_t
        held; /* received and not yet handed on: a slow source takes minutes to fill a buffer */
    uint32_t retries;
};
struct connection_totals connections_total(const struct dc_fill *f);
/* What a connection waits for, when none brings anything; "": nothing. */
const char *connections_wait(const struct dc_fill *f);

/* --- Which connection reads which range of the image, and how many there are --- */

/* Are more connections faster? Asked once a second until the answer is no. */
struct tuning {
    enum {
        TUNING_TRIES,
        TUNING_DOUBTS, /* the last look found no gain: one more decides */
        TUNING_SETTLED,
    } state;
    unsigned want;     /* connections                                      */
    uint64_t since_ns; /* of this look; 0: not begun                 */
    uint64_t pulled;   /* at since_ns                                */
    uint64_t rate;     /* bytes a second with fewer connections; 0: no look yet */
    unsigned full;     /* turns that ended for want of a buffer: the sink is what limits */
    unsigned waits;    /* turns that ended for want of bytes                             */
};

enum read_order {
    READ_STREAM,       /* from the start to the end of the source                  */
    READ_RANGES,       /* a raw image, by several connections                      */
    READ_IMAGE_STREAM, /* from the start to the end of the image's file            */
    READ_IMAGE_TABLES, /* its tables first, then its clusters, by several connections */
};

struct read_ranges {
    enum read_order order;
    uint64_t cursor;           /* READ_RANGES: bytes that connections have been given    */
    uint64_t pulled_at_reopen; /* by all connections, when one was opened again          */
    struct tuning tuning;
};

/* Give the first connection its range. */
int connections_begin(struct dc_fill *f, struct dc_err *err);
/* The range of this connection ends here: another one, or it is over. */
int connection_next(struct dc_fill *f, struct connection *c, struct dc_err *err);
/*
 * A connection has failed, *err says why. True: the fill goes on with the other connections, or
 * with a new one that cuts its range out of the whole file, and *err is cleared. Servers may want
 * fewer connections, or have no ranges, whatever they had said.
 */
bool connection_recover(struct dc_fill *f, struct connection *c, struct dc_err *err);
/* Once a second: more connections, if they are faster. */
int connections_tune(struct dc_fill *f, struct dc_err *err);
