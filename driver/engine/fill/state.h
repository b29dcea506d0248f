// SPDX-License-Identifier: Apache-2.0
/*
 * fill/state.h - one fill, and the files of this folder. Each calls only those above it:
 *
 *   written_map.c  journal.c  catchup_map.c      what is written, and what a follower lacks
 *   archive_disk.c                               the disk in a tar, OVA or zip
 *   image_head.c                                 what an image says far behind its first bytes
 *   pipeline.c  fill_spec.c                      stages of one connection; what is asked for
 *   state.c            run a fill again
 *   connections.c      the source: memory, connections as they open and close
 *   checkpoint.c       what is saved in the journal, and what is read from it
 *   open_target.c      sizes, target, sink
 *   image_fill.c       the tables of an image, and shares of it
 *   read_ranges.c      which connection reads what, and how many there are
 *   shared_leader.c    for those that follow: what this one reads
 *   prepare.c  transfer.c  verify.c  shared_follower.c      the steps, see steps.h
 *   progress.c         what it reports of itself
 *   fill.c             the order of the steps, and the loop's callbacks
 */
#pragma once
#include "fill/checkpoint.h"
#include "fill/connections.h"
#include "fill/fill_spec.h"
#include "fill/image_fill.h"
#include "fill/open_target.h"
#include "fill/read_ranges.h"
#include "fill/sharing.h"
#include "fill/verify.h"
#include "net/http.h"
#include "net/loop.h"

enum fill_state {
    FILL_START,       /* its source is opened, or it follows another fill */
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

    struct fill_request request;
    struct fill_source source;
    struct read_ranges ranges;
    struct image_fill tables;
    struct fill_image image;
    struct fill_target out;
    struct checkpoint checkpoint;
    struct verification verify;
    struct sharing sharing;
};

/* Run the fill again in the next turn of the loop. */
void fill_wake(struct dc_fill *f);
/* The same, for sources to call. */
struct dc_waker fill_waker(struct dc_fill *f);
