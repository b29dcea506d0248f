// SPDX-License-Identifier: Apache-2.0
/*
 * fill/chain_resume.h - resumes the restore of a backup chain at a block.
 *
 * A chain's blocks are whole frames, so decompression can begin at each of them. The journal
 * records such a point, and the offset up to which the target is complete. That offset never
 * lies beyond a verified block. The next run decompresses from the point, and discards the data
 * before the offset.
 *
 * The checksum of the whole stream continues from its saved state. The journal also contains a
 * hash of the index, so data from another backup is never kept, whatever the validators say.
 *
 * The object of a full backup can be restored without its index. Each frame then counts as a
 * block, and the expected checksum of the stream takes the place of the index's hash.
 */
#pragma once
#include "fill/journal.h"
#include "fill/written_map.h"

struct dc_fill;

struct chain_resume {
    bool is_tracked;               /* The journal of this fill records a block. */
    char identity[DC_SHA256_HEX];  /* If so, the hash that identifies the backup. */
    struct dc_stream_point latest; /* The last block boundary that has been decompressed. */
    /* For disks: the position that the next checkpoint will record. */
    struct dc_stream_position reached;
    struct dc_stream_position saved; /* The position for the journal. */
    uint64_t resumed_at;             /* Where this run began to write. */
    uint64_t zeroed_to; /* Gaps before this offset have been passed to the reader. */
    /* For file trees. */
    struct dc_archive_position unpacked;
    bool is_requested; /* The sink is working on a checkpoint. */
    uint64_t due_ns;
};

/* Returns the SHA-256 that identifies the backup, or NULL if it cannot resume at a block. */
const char *chain_resume_get_identity(const struct dc_fill *f);
/* Returns true if the fill reads a backup in such a way that it could resume at a block. */
bool chain_resume_is_possible(const struct dc_fill *f);
/* Begins to track blocks, if that is possible. */
void chain_resume_begin(struct dc_fill *f);
/*
 * Adopts the position in a journal. Returns false, without changing anything, if the journal is
 * for another index or lacks the state of the checksum.
 */
bool chain_resume_load(struct dc_fill *f, const struct journal *j);
/* Moves the pipeline to the adopted position, if any. Call before pipeline_build(). */
int chain_resume_seek(struct dc_fill *f, struct dc_err *err);
/* Call after each span that the pipeline has delivered, before the sink gets it. */
void chain_resume_track(struct dc_fill *f);

/* --- Disks --- */

/* Takes the next range of zeros that an earlier run had deferred. Returns false at the end. */
bool chain_resume_take_zeros(struct dc_fill *f, uint64_t *ret_off, uint64_t *ret_len);
/* Chooses the position for the journal. Call before a flush, with no write in flight. */
void chain_resume_capture(struct dc_fill *f);

/* --- File trees --- */

/*
 * Requests a checkpoint from the archive sink when one is due. Returns true if one has
 * completed, so that the journal should be saved.
 */
bool chain_resume_poll_archive(struct dc_fill *f);
