// SPDX-License-Identifier: Apache-2.0
/*
 * push/bucket_push.h - the state of a push to an object store, which these files share:
 *
 *   bucket.c        runs the steps in order
 *   chain_steps.c   reads the base backup before the upload, and writes the index after it
 *   send_parts.c    sends the parts over several connections
 */
#pragma once

#include "net/connection_tuner.h"
#include "push/disk_file.h"
#include "push/encrypted_stream.h"
#include "push/incremental/base_backup.h"
#include "push/incremental/changed_blocks.h"
#include "push/incremental/skipping.h"
#include "push/live/live_blocks.h"
#include "push/ownership/standalone.h"
#include "push/part_reader.h"
#include "push/push.h"
#include "push/resumable_upload.h"
#include "push/store_prefix.h"

/* The default for `memory_bytes`. */
#define DC_PUSH_MEMORY (64 * DC_MIB)

struct dc_bucket_push {
    const struct dc_push_spec *spec;
    struct dc_store *store;
    struct dc_store_prefix prefix;
    char *blocks; /* For a chain, the name of the object that stores the blocks. */
    struct dc_disk_file file;
    struct dc_chain_index index;
    /* Fingerprints of the objects that the index references. */
    struct dc_base_versions versions;
    struct dc_age_keys keys;  /* Zeroed without encryption. */
    struct dc_object object;  /* Set when the upload is complete, or the object exists. */
    struct dc_multipart sent; /* The size and checksum of each part, wherever it came from. */
    /* What happens to an object that an interrupted push has completed. */
    enum { DC_MAY_KEEP_OBJECT, DC_COMPARES_OBJECT, DC_REPLACES_OBJECT } existing;
    bool must_start_again;     /* The existing object turned out to be different. */
    bool must_read_everything; /* Something that it has skipped may have changed. */
    /* For a chain, uploaded instead of `file`. Otherwise zeroed. */
    struct dc_changed_blocks changes;
    struct dc_skipping skipping;
    struct dc_live_blocks live;     /* Replaces `changes` for a volume that is in use. */
    struct dc_table_recorder table; /* Zeroed unless the push is to a chain. */
    /* Encrypts `file` or `changes`. Zeroed without encryption. */
    struct dc_encrypted_stream sealed;
    struct dc_resumable_upload to;
    struct dc_part_reader *reader;
    struct dc_upload_connection *lanes;
    unsigned n_lanes;
    unsigned n_held;                  /* Number of parts allocated at a time. */
    struct dc_connection_tuner tuner; /* Tunes how many connections are used. */
    /* A throughput measurement, which lasts for one part per connection. */
    struct dc_push_round {
        uint64_t since_ms, bytes;
        unsigned parts;
        bool is_refused;
        uint64_t starved_ms; /* Time that connections spent waiting for the reader. */
    } round;
    /*
     * The disk bytes that parts cover. Parts are read ahead and finish in any order, but
     * progress must stay proportional to the bytes sent: the total is estimated from both.
     */
    struct {
        uint64_t taken;     /* By all parts that the reader has handed over. */
        uint64_t in_flight; /* By those of them that are not stored yet. */
        uint64_t examined;  /* The reader's position when it last had no part to hand over. */
    } covered;
    /* For a chain that "decant push" stores. Otherwise zeroed. */
    enum dc_target_access access;
    struct dc_replaced_backup old;
    struct dc_push_marker marker;
    const char *base; /* The base backup's name with symbolic links resolved, or NULL. */
    char base_buffer[DC_CHAIN_NAME + 1];
    struct dc_object base_index; /* The base's index before a standalone push read it. */
    struct dc_err new_chain;     /* Why the base backup could not be continued. */
    struct dc_push_result result;
};

static inline bool dc_push_is_live(const struct dc_bucket_push *p)
{
    return p->file.disk.disk.live_entries > 0;
}

/* --- bucket_push.c --- */

/* The callback of a struct dc_export_cancel_hook. arg is a struct dc_bucket_push. */
bool dc_push_is_stopped(void *arg, struct dc_err *err);
void dc_push_report_progress(struct dc_bucket_push *p);
/* Fails, and makes the push start again without the object that an earlier one completed. */
int dc_push_reject_existing_object(struct dc_bucket_push *p, struct dc_err *err);
/*
 * Returns whether the result is the checksum of the uploaded object, rather than of an index.
 */
bool dc_push_has_stream_digest(const struct dc_bucket_push *p);
/*
 * Checks that the target may be written. Runs before and after the upload, since other backups
 * may be stored in between.
 */
int dc_push_check_target(const struct dc_bucket_push *p, struct dc_err *err);

/* --- chain_steps.c --- */

/* Reads the base backup. This comes before the scan of a tree, which needs the base's table. */
int dc_push_read_base(struct dc_bucket_push *p, struct dc_err *err);
/* Chooses the name of the data object, and the blocks to read. */
int dc_push_begin_chain(struct dc_bucket_push *p, struct dc_err *err);
/* Lists the chain's objects in a marker, unless an export has done so. */
int dc_push_mark_chain(struct dc_bucket_push *p, struct dc_err *err);
/* Claims and marks a DC_TARGET_HIDDEN. Call it before the upload is completed. */
int dc_push_claim_hidden_chain(struct dc_bucket_push *p, struct dc_err *err);
/* Writes the index, which completes the chain. The data object must be stored. */
int dc_push_end_chain(struct dc_bucket_push *p, struct dc_err *err);

/* --- send_parts.c --- */

/* Reads all parts, and sends those that the store lacks. */
int dc_push_send_parts(struct dc_bucket_push *p, struct dc_err *err);
