// SPDX-License-Identifier: Apache-2.0
/*
 * fill/state.h - the state of a fill. Each file listed here calls only those above it:
 *
 *   written_map.c, target_samples.c, journal.c: record what has been written
 *   catchup_map.c: ranges that a follower has missed
 *   deferred_zeros.c: holes to zero after the download
 *   vmdk_archive.c, vmdk_pipeline.c: multi-file VMDK images
 *   backup_record.c: follows a backup's record of what it contains
 *   pipeline.c: the stages of one reader
 *   fill_spec.c: validates the spec
 *   path_conflicts.c, source_hold.c, guard.c: protect a local source
 *   readers.c: the memory budget, opening and closing readers
 *   chain_resume.c: the block at which a backup chain resumes
 *   checkpoint.c: saves the journal and resumes from it
 *   target_directory.c: where a backup of files is unpacked
 *   table_check.c: compares restored files with a backup's table
 *   open_target.c: opens the target and the sink
 *   any_order.c: lets a distant source deliver in any order
 *   image_fill.c: reads an image's tables and clusters
 *   read_ranges.c: chooses the next range
 *   shared_leader.c: forwards data to followers
 *   prepare.c, transfer.c, shared_follower.c: the state handlers of steps.h
 *   start_over.c: decides which failures lead to another attempt
 *   fill.c: the state machine, progress reports and event loop callbacks
 *   run.c: runs a fill on a loop of its own
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "files/files_fill.h"
#include "fill/catchup_map.h"
#include "fill/chain_resume.h"
#include "fill/deferred_zeros.h"
#include "fill/fill_spec.h"
#include "fill/guard.h"
#include "fill/journal.h"
#include "fill/readers.h"
#include "fill/replacement.h"
#include "fill/table_check.h"
#include "fill/target_directory.h"
#include "fill/written_map.h"
#include "net/http.h"
#include "net/loop.h"
#include "sink/readback.h"
#include "sink/sinks.h"
#include "sink/target_copy.h"

/* --- Sharing a download with other fills --- */

struct dc_fill;

enum sharing_role {
    SHARING_READS,    /* Reads its own source. */
    SHARING_FOLLOWS,  /* Gets its data from a leader, or has got all of it. */
    SHARING_ORPHANED, /* Has lost its leader and must restart. */
};

struct sharing {
    /* The fill that supplies the data, or NULL if this one reads the source. */
    struct dc_fill *leader;
    struct dc_fill *followers; /* Fills that write this one's data, linked by `next`. */
    struct dc_fill *next;
    enum sharing_role role;
    bool alone; /* Sharing has failed and is not attempted again. */

    /* --- Leader state --- */
    /* A new follower needs the writes in flight to complete before it can copy them. */
    bool needs_drain;
    bool yields;  /* Another fill is further along. Follow it after one last checkpoint. */
    bool starved; /* Waiting for a free buffer or for a follower. */

    /* --- Follower state, for copying missed data from the leader's target --- */
    struct catchup_map catchup;
    struct dc_target_copy *copy; /* The copy in progress, or NULL. */
    uint64_t copying;            /* Size of the copy in progress. */
    uint64_t copied;             /* Total bytes copied. */
    uint64_t copied_flushing;    /* Value of `copied` when the current flush began. */
    uint64_t copied_durable;     /* Copied bytes that have been flushed. */
};

/* --- Reading back what was written --- */

struct verification {
    struct dc_readback *readback; /* The read-back in progress, or NULL. */
    struct table_check *table;    /* NULL unless files are compared with a backup's table. */
    bool done;
    /* Data from an earlier run may have caused the mismatch, so the fill should start over. */
    bool suspects_earlier_run;
    uint64_t bytes;    /* Bytes to read back. */
    uint64_t verified; /* Bytes read back, set when the read-back ends. */
};

/* --- Checkpoints and resuming --- */

struct dc_fill;

struct saved_digest {
    uint64_t at; /* Source bytes hashed. */
    size_t len;  /* Size of `state`, or 0 if nothing is saved. */
    uint8_t state[DC_DIGEST_STATE];
    /* Content checksum of the same bytes, if the written map keeps checksums. */
    struct dc_sum sum;
};

struct checkpoint {
    struct written_map written; /* Unused if `written.n` is 0. */
    uint64_t resumed;           /* Bytes kept from an earlier run. */
    bool downloads_again;   /* The source is read from its start although `resumed` is not 0. */
    struct samples samples; /* Hashes of some written sectors. */
    bool needs_readback;    /* Read the image back at the end, because the fill was resumed. */
    /* An earlier run was discarded because the source or the target had changed. */
    bool restarted;
    bool saved;       /* A journal file exists. */
    uint64_t next_ns; /* Earliest time at which a follower saves its journal again. */
    char target[256]; /* The target's identity in the journal. */
    /*
     * After resuming, the data that an earlier run wrote is read from the source again. Its
     * checksum, `source_sum`, must equal `earlier_sum` from the journal.
     */
    bool rechecks;
    struct dc_sum earlier_sum, source_sum;
    /* For raw images: the last digest state that covered exactly the written bytes. */
    struct saved_digest digest;
    struct chain_resume chain;
};

/*
 * Load the journal before opening the target. Afterwards, checkpoint_resume() resumes from it
 * if possible.
 */
int checkpoint_load(struct dc_fill *f, struct journal *ret, bool *ret_found,
                    struct dc_err *err);
int checkpoint_resume(struct dc_fill *f, const struct journal *j, struct dc_err *err);
/* Like checkpoint_resume(), for a directory. */
int checkpoint_resume_archive(struct dc_fill *f, const struct journal *j, struct dc_err *err);
/* Returns true if a resumed download of this source leaves out data that is already written. */
bool checkpoint_skips_written(const struct dc_fill *f);
/*
 * Returns true if an earlier run's data must be compared with the source, even if the
 * validators match.
 */
bool checkpoint_needs_recheck(const struct dc_fill *f);
/*
 * Saves the digest state if all hashed bytes have been written. Call before a flush, with no
 * write in flight.
 */
void checkpoint_capture_digest(struct dc_fill *f);
/*
 * Returns true if the pipeline still holds hashed bytes. They can be written without waiting
 * for the source.
 */
bool checkpoint_must_wait(const struct dc_fill *f);
/* Removes the journal, if there is one. */
int checkpoint_discard(struct dc_fill *f, struct dc_err *err);
/* Writes the journal. Everything in the written map must have been flushed. */
int checkpoint_save(struct dc_fill *f, struct dc_err *err);

/* --- The target and its sink --- */

struct dc_fill;

struct fill_target {
    struct dc_target target; /* `target.fd` is -1 while closed. */
    struct target_directory directory;
    struct dc_sink *sink;
    struct dc_sink_options options;
    struct deferred_zeros deferred;
    struct dc_loop_fd watch; /* Watches the sink for completions. */
    uint64_t limit;          /* Maximum image size. */
    uint64_t tail_end;  /* The volume is zeroed from the end of the image up to this offset. */
    uint64_t tail_at;   /* Next offset to zero after the image. */
    uint64_t zeroed;    /* Bytes of zeros sent to the sink. */
    bool touched;       /* This run or an earlier one has written to the target. */
    bool syncing;       /* A flush is in progress. */
    uint64_t synced_ns; /* When the last flush ended. */
    uint64_t busy_ns;   /* When the target was first found busy, or 0. */
    uint64_t last_completion_ns; /* When the target last completed a request. */
};

/* Sets the "volume too small" error and returns -1. `at_least` is "" or "more than ". */
int fill_fail_too_small(struct dc_fill *f, uint64_t need, const char *at_least);
/*
 * Opens the target and resumes from the journal, if any. Also works for followers, which have
 * no open source.
 */
int fill_target_open(struct dc_fill *f);
/*
 * Call after fill_target_open() fails. If the target is busy and worth retrying, clears the
 * error and returns true.
 */
bool fill_should_retry_target(struct dc_fill *f);
/* Opens the sink of a fill that reads its own source. */
int fill_sink_open(struct dc_fill *f);
int fill_sink_watch(struct dc_fill *f);

/* --- Images with allocation tables --- */

struct image_fill {
    struct dc_image_head head;
    struct dc_image_load *load; /* NULL unless the tables are being read. */
    struct dc_image_map *map; /* Cluster map of the image or of its current window, or NULL. */
};

/* Reads the image's tables. Returns DC_PULL_SPAN when done. */
enum dc_pull image_load_tables(struct dc_fill *f, struct dc_err *err);
/* Returns true if the disk continues beyond the current cluster map. */
bool image_has_more(const struct dc_fill *f);
/* Sets up the reader to deliver the clusters in the current map. */
int image_read_map(struct dc_fill *f, struct reader *c, struct dc_err *err);
/* Sets up the reader for an image that can only be read once, sequentially. */
int image_read_stream(struct dc_fill *f, struct reader *c, struct dc_err *err);
void image_close(struct dc_fill *f);

/* --- The fill --- */

enum fill_state {
    FILL_START,       /* Open the source, or find a download to share. */
    FILL_FILES,       /* Copy a directory tree (files/files_fill.h). */
    FILL_READ_HEAD,   /* Detect the source's format. */
    FILL_LOAD_RECORD, /* Download a backup's table of files. */
    FILL_OPEN_TARGET, /* Open the target and check its size. */
    FILL_READ_TABLES, /* Load the image's allocation tables. */
    FILL_WRITE,
    FILL_SETTLE,     /* Wait for writes in flight, so that followers can copy them. */
    FILL_JOIN,       /* Wait for the leader of a shared download to identify the image. */
    FILL_FOLLOW,     /* Write the leader's data, and copy what was missed. */
    FILL_START_OVER, /* Wait for outstanding I/O, then restart. */
    FILL_DRAIN,      /* Wait for writes in flight. */
    FILL_SYNC,       /* Flush, then continue writing or finish. */
    FILL_VERIFY,     /* Read the target back. */
    FILL_FINISH,     /* Set the file's size and remove the journal. */
    FILL_ABORT,      /* Wait for outstanding I/O after an error or cancellation. */
    FILL_DONE,
    FILL_FAILED,
};

/* Ordered by progress, so the values can be compared. */
enum image_state {
    IMAGE_UNSIZED,
    IMAGE_SIZED,   /* The size is known. */
    IMAGE_ENDED,   /* The whole image has been read. The rest of the volume is zeroed next. */
    IMAGE_CHECKED, /* The size and checksum have been verified. */
};

struct fill_image {
    enum image_state state;
    uint64_t bytes; /* The image size. In IMAGE_UNSIZED, the highest offset seen so far. */
};

struct dc_fill {
    enum fill_state state;
    struct dc_err err; /* The first error. */
    bool cancelled;
    struct dc_loop *loop;
    struct dc_fill_events ev;
    /* `wake` runs the state machine. `tick` drives progress reports and checkpoints. */
    struct dc_loop_timer wake, tick;
    struct dc_fill_progress report; /* The last progress report. */
    /* Consecutive ticks in which the target had pending I/O but made no progress. */
    unsigned stalled_ticks;

    struct fill_request request;
    struct dc_fill_guard guard;
    struct dc_replacement replacement; /* Zeroed if the fill writes in place. */
    struct fill_source source;
    struct read_ranges ranges;
    struct image_fill tables;
    struct fill_image image;
    struct fill_target out;
    struct checkpoint checkpoint;
    struct verification verify;
    struct sharing sharing;
    struct dc_files_fill *files; /* NULL unless the source is a directory tree. */
};

/* Schedules the state machine for the next iteration of the event loop. */
void fill_wake(struct dc_fill *f);
/* Returns a waker that calls fill_wake(). */
struct dc_waker fill_waker(struct dc_fill *f);
