// SPDX-License-Identifier: Apache-2.0
/*
 * fill/state.h - one fill, and the files of this folder. Each calls only those above it:
 *
 *   written_map.c  samples.c  journal.c  catchup_map.c      what is written, and what a follower lacks
 *   deferred_zeros.c                             holes that are zeroed after the download
 *   archive_extents.c  descriptor.c              a VMDK image in several files
 *   pipeline.c  fill_spec.c                      stages of one reader    ; what is asked for
 *   readers.c          the source: memory, readers as they open and close
 *   checkpoint.c       what is saved in the journal, and what is read from it
 *   open_target.c      sizes, target, sink
 *   image_fill.c       the tables of an image, and its clusters
 *   read_ranges.c      which range is read next
 *   shared_leader.c    for those that follow: what this one reads
 *   prepare.c  transfer.c  shared_follower.c     the steps, see steps.h
 *   start_over.c       which failures lead to another attempt
 *   fill.c             the order of the steps, what it reports, and the loop's callbacks
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "files/files_fill.h"
#include "fill/catchup_map.h"
#include "fill/deferred_zeros.h"
#include "fill/fill_spec.h"
#include "fill/journal.h"
#include "fill/readers.h"
#include "fill/written_map.h"
#include "net/http.h"
#include "net/loop.h"
#include "sink/readback.h"
#include "sink/sinks.h"
#include "sink/target_copy.h"

/* --- What a fill has to do with others that share a download --- */

struct dc_fill;

enum sharing_role {
    SHARING_READS,    /* of its own source                                      */
    SHARING_FOLLOWS,  /* it has a leader, or had one until all was there        */
    SHARING_ORPHANED, /* its leader has failed, or it cannot go on with it      */
};

struct sharing {
    struct dc_fill *leader;    /* whose bytes are written here; NULL: of its own source   */
    struct dc_fill *followers; /* who write what this one reads: linked by next           */
    struct dc_fill *next;
    enum sharing_role role;
    bool alone; /* it cannot share: it does not try again                    */

    /* Of a leader. */
    bool unsettled; /* a follower has just come, and missed what may be in flight */
    bool yields;    /* another one has more: follow that after a last checkpoint */
    bool starved;   /* waits for a buffer, or for a follower                     */

    /* Of a follower: what was written before it came is copied from the leader's target. */
    struct catchup_map catchup;
    struct dc_target_copy *copy; /* NULL: nothing is being copied                        */
    uint64_t copying;            /* bytes of it                                          */
    uint64_t copied;             /* bytes that were copied                               */
    uint64_t copied_flushing;    /* of these, before the flush that is under way         */
    uint64_t copied_durable;     /* of these, before the last flush                      */
};

/* --- Reading back what was written --- */

struct verification {
    struct dc_readback *readback; /* NULL: none is under way */
    bool done;
    bool doubts;       /* what an earlier run has left may be why the target differs */
    uint64_t bytes;    /* to be read          */
    uint64_t verified; /* of these, at the end */
};

/* --- What a fill tells its journal, and what it believes of it --- */

struct dc_fill;

struct saved_digest {
    uint64_t at; /* bytes of the source that it covers */
    size_t len;  /* of the state; 0: none is saved */
    uint8_t state[DC_DIGEST_STATE];
    struct dc_sum sum; /* of those bytes, if the written map has sums */
};

struct checkpoint {
    struct written_map written; /* n 0: none is kept                                       */
    uint64_t resumed;           /* bytes that an earlier run has left                      */
    struct samples samples;     /* of what is written                                      */
    bool proves;                /* the image is read back at the end, as it has resumed    */
    bool restarted;             /* the source or the target has changed since then         */
    bool saved;                 /* there is a journal file                                 */
    uint64_t next_ns;           /* of a follower: not before then is it written again      */
    char target[256];           /* its name in the journal                                 */
    /* What an earlier run wrote is read from the source again, and the two sums are compared. */
    bool rechecks;
    struct dc_sum earlier_sum, source_sum;
    /* Of a raw image: the last state at which the target had exactly the bytes that were hashed. */
    struct saved_digest digest;
};

/* What does a journal say? Before the target is opened, and after. */
int checkpoint_load(struct dc_fill *f, struct journal *ret, bool *ret_found,
                    struct dc_err *err);
int checkpoint_take(struct dc_fill *f, const struct journal *j, struct dc_err *err);
/* Whether equal validators are not enough to keep what an earlier run wrote. */
bool checkpoint_needs_recheck(const struct dc_fill *f);
/* Before a flush, with no write in flight: remember the digest, if the target has all its bytes. */
void checkpoint_note_digest(struct dc_fill *f);
/* Whether hashed bytes are still on their way to the sink. They do not wait for the source. */
bool checkpoint_must_wait(const struct dc_fill *f);
/* Remove the journal, if there is one. */
int checkpoint_discard(struct dc_fill *f, struct dc_err *err);
/* All that `written` has is durable. */
int checkpoint_save(struct dc_fill *f, struct dc_err *err);

/* --- The target of a fill: its size, what its journal tells of it, and its sink --- */

struct dc_fill;

struct fill_target {
    struct dc_target target; /* fd -1 while closed                                    */
    struct dc_sink *sink;
    struct dc_sink_options options;
    struct deferred_zeros deferred;
    struct dc_loop_fd watch; /* of the sink                                            */
    uint64_t limit;          /* bytes that the image may have                          */
    uint64_t tail_end;       /* zeros are put from the image's end up to here          */
    uint64_t tail_at;        /* ... and have been up to here */
    uint64_t zeroed;         /* bytes put as zeros                                     */
    bool touched;            /* something has been written, in this run or an earlier one */
    bool syncing;            /* a flush is under way                                   */
    uint64_t synced_ns;      /* when the last flush ended                              */
    uint64_t busy_ns;        /* since when somebody else holds it; 0: nobody           */
    uint64_t answered_ns;    /* when it last completed a request                       */
};

/* -1, with the text; at_least: "" or "more than ". */
int fill_too_small(struct dc_fill *f, uint64_t need, const char *at_least);
/* With what an earlier run has left; it needs no source of its own. */
int fill_target_open(struct dc_fill *f);
/* It has failed, as somebody holds the target: try again soon. False: that is for good. */
bool fill_target_waits(struct dc_fill *f);
/* A sink of its own, that writes what this fill reads. */
int fill_sink_open(struct dc_fill *f);
int fill_sink_watch(struct dc_fill *f);

/* --- An image with tables: these, and then its clusters --- */

struct image_fill {
    struct dc_image_head head;
    struct dc_image_load *load; /* NULL: the tables are not being read              */
    struct dc_image_map *map;   /* of the image, or of a window of it; NULL: none   */
};

/* Read the tables. SPAN: they are read. */
enum dc_pull image_load_tables(struct dc_fill *f, struct dc_err *err);
/* Is there a window of the image behind this map? */
bool image_has_more(const struct dc_fill *f);
/* Have this reader bring what the map has. */
int image_read_map(struct dc_fill *f, struct reader *c, struct dc_err *err);
/* An image that can only be read from its start to its end, once. */
int image_read_stream(struct dc_fill *f, struct reader *c, struct dc_err *err);
void image_close(struct dc_fill *f);

/* --- The fill --- */

enum fill_state {
    FILL_START,       /* its source is opened, or it follows another fill */
    FILL_FILES,       /* of a tree of files: files/files_fill.h has its steps */
    FILL_READ_HEAD,   /* waiting for the head of the source            */
    FILL_OPEN_TARGET, /* sizes compared, target opened                 */
    FILL_READ_TABLES, /* where the bytes of an image lie          */
    FILL_WRITE,
    FILL_SETTLE, /* in mid-write: followers copy what is there, and all in flight has to be */
    FILL_JOIN,   /* of another's download: until that knows its image */
    FILL_FOLLOW, /* write what the other one puts, copy what was before */
    FILL_START_OVER, /* the other one has failed: as DRAIN, then anew */
    FILL_DRAIN,      /* nothing new; what is in flight is written     */
    FILL_SYNC,       /* flush; back to WRITE, or on when all is there */
    FILL_VERIFY,     /* read back                                    */
    FILL_FINISH,     /* totals and checksum                           */
    FILL_ABORT,      /* failed or cancelled; as DRAIN                 */
    FILL_DONE,
    FILL_FAILED,
};

/* Each has what the one before it has. */
enum image_state {
    IMAGE_UNSIZED,
    IMAGE_SIZED,   /* its size is known                                */
    IMAGE_ENDED,   /* all of it has come; the volume's tail is written */
    IMAGE_CHECKED, /* size and checksum are right                      */
};

struct fill_image {
    enum image_state state;
    uint64_t bytes; /* that have come, while it is UNSIZED */
};

struct dc_fill {
    enum fill_state state;
    struct dc_err err; /* the first failure */
    bool cancelled;
    struct dc_loop *loop;
    struct dc_fill_events ev;
    struct dc_loop_timer wake, tick; /* run soon; progress and checkpoints */
    struct dc_fill_progress report;  /* the last one                       */
    unsigned still_ticks; /* for which the target has had work, and nothing has moved */

    struct fill_request request;
    struct fill_source source;
    struct read_ranges ranges;
    struct image_fill tables;
    struct fill_image image;
    struct fill_target out;
    struct checkpoint checkpoint;
    struct verification verify;
    struct sharing sharing;
    struct dc_files_fill *files; /* NULL: the source is one stream of bytes */
};

/* Run the fill again in the next turn of the loop. */
void fill_wake(struct dc_fill *f);
/* The same, for sources to call. */
struct dc_waker fill_waker(struct dc_fill *f);
