// SPDX-License-Identifier: Apache-2.0
/*
 * archive/untar_sink.h - a sink that extracts a tar archive into a directory.
 *
 * It accepts uncompressed v7, ustar, pax and GNU tar, including long names and sparse files.
 * Earlier pipeline stages decompress. The archive must have an end marker (a block of zeros)
 * followed only by zeros, since anything else indicates truncation, damage or a second archive.
 *
 * Paths only lead downwards through directories, and symlinks are never followed. An entry
 * replaces a file or link of the same name without affecting its other hard links. Existing
 * directories are merged, never replaced. Symlinks may point anywhere, because root file
 * systems are full of absolute ones. Attributes that the file system rejects are skipped and
 * counted.
 *
 * These errors fail the whole fill:
 *
 *   DC_BAD_INPUT    empty or not tar; an absolute or overlong path, or one with "..";
 *                   a hard link to a missing file; a path through a file or symlink
 *   DC_UNSUPPORTED  device nodes and FIFOs unless enabled; too many entries or bytes;
 *                   sockets; ACLs without numeric IDs; headers that are not fully
 *                   understood; entries that the file system cannot store
 *   DC_CORRUPT      an invalid entry, a truncated archive, or data after the end
 *   DC_NO_SPACE     a full disk or quota, or a file too large for the file system
 *   DC_TARGET_DENIED, DC_NO_MEMORY, DC_DEVICE    other system call failures
 *
 * The message names the entry. Entries that were already extracted remain, and the target must
 * not be used.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/sink.h"

/* The header of an entry in a container image layer. */
struct dc_layer_entry {
    const char *path; /* Normalised by entry_path_clean(). "" is the root. */
    const char *link; /* The normalised target of a hard link, otherwise NULL. */
    uint64_t size;    /* A regular file's size, including holes. */
    uint32_t mode;    /* Like st_mode. A hard link has no type bits. */
    uint32_t uid, gid;
    bool is_selected; /* Initially false. The callback sets it to extract the entry. */
};

/* The user's filters, owner and permissions for an archive. A zeroed struct changes nothing. */
struct dc_archive_overrides {
    const char *const *include, *const *exclude; /* borrowed; see patterns.h */
    bool has_owner;
    uint32_t uid, gid;
    uint32_t file_mode, directory_mode;
};

/* Extraction progress. `bytes` counts file contents only. */
struct dc_archive_counts {
    uint64_t entries, bytes;
    /* Extended attributes skipped because the file system rejected them or had no room. */
    uint64_t attributes_skipped;
    uint64_t owners_skipped; /* entries whose owner the storage has refused */
    /* The first skipped attribute, as in "user.colour of dir/file", or "". */
    char first_skipped[200];
};

/* A position from which an interrupted extraction can continue. All zeros is the start. */
struct dc_archive_position {
    struct dc_stream_position stream; /* Everything before `stream.at` has been extracted. */
    uint64_t entry_at;                /* Offset of the entry that contains `stream.at`. */
    uint64_t header_record;           /* Offset of that entry's header in the log, or 0. */
    uint64_t log_bytes;
    struct dc_archive_counts counts; /* Covers the entries before `entry_at`. */
};

struct tree;
struct unpack_counts;
struct unpack_input;

struct dc_archive_options {
    unsigned slots;     /* Number of buffers, 1 to 64. */
    size_t slot_bytes;  /* Size of each buffer. */
    uint64_t max_bytes; /* Limit on the total file data, excluding holes. 0 means unlimited. */
    /*
     * Space available for files and directories, or 0 for no limit. Exceeding it fails with
     * DC_NO_SPACE.
     */
    uint64_t room_bytes;
    uint64_t max_entries; /* 0 means unlimited. */
    /*
     * Restore numeric owners, set-ID bits, security.capability and ACLs, which requires
     * permission to chown. Otherwise the caller owns everything, and only permissions and
     * sticky bits are kept. If the storage refuses an owner, it is counted and skipped along
     * with the set-ID bits.
     */
    bool owners;
    bool xattrs; /* Restore user.* attributes and, with `owners`, capabilities and ACLs. */
    bool device_nodes; /* Allow device nodes and FIFOs. */
    /* The archive is a backup or clone, so restore ATTRIBUTE_PRIVILEGED attributes too. */
    bool is_volume_copy;
    bool verify; /* Read files back, and fail with DC_DEVICE if they differ. */
    /*
     * If set, the archive is a container image layer: as in container runtimes, paths may start
     * with a slash and the end marker is optional. Called on the sink's thread for each entry,
     * to select it and to adjust its owner and permissions in *e.
     */
    int (*choose)(void *arg, struct dc_layer_entry *e, struct dc_err *err);
    void *arg;
    struct dc_archive_overrides overrides;
    /* Replaces unpack_run() for another archive format. May be NULL. */
    int (*unpack)(const struct unpack_input *input, struct tree *t,
                  const struct dc_archive_options *options, struct unpack_counts *counts,
                  struct dc_err *err);
    /* The memory limit of the decoders in `unpack`, and their account, which may be NULL. */
    uint64_t decoder_bytes;
    struct dc_memory_account *memory;
    /*
     * Enables checkpoints (archive/unpack_log.h) for a tar archive without `overrides`: a name
     * that is not in the archive. The input then begins at `from.stream.at`.
     */
    const char *log_name;
    struct dc_archive_position from;
};
/*
 * Sets the defaults: eight 256 KiB buffers, no limits, `xattrs`, and `owners` if running as
 * root.
 */
void dc_archive_options_default(struct dc_archive_options *ret);

/*
 * Opens a sink for an existing directory, or fails with DC_NOT_FOUND. A worker thread extracts
 * and flushes. dc_sink_reap() reports a failure once, and dc_sink_sync() reports it again.
 * `written` counts archive bytes. Call dc_sink_end() before dc_sink_sync(), which returns
 * DC_SYNC_DONE once everything is durable.
 */
int dc_sink_archive_open(const char *directory, const struct dc_archive_options *options,
                         struct dc_sink **ret, struct dc_err *err);

/*
 * Like dc_sink_archive_open(), for the subdirectory `name` of dir, which must not be a symlink.
 */
int dc_sink_archive_open_below(int dir, const char *name,
                               const struct dc_archive_options *options, struct dc_sink **ret,
                               struct dc_err *err);

/* Opens a sink that only passes each entry to options->choose, without creating anything. */
int dc_sink_archive_open_dry(const struct dc_archive_options *options, struct dc_sink **ret,
                             struct dc_err *err);

/*
 * Reports that the input is verified up to `point`, which lies within the next span.
 * Checkpoints never go beyond such a point.
 */
void dc_sink_archive_mark_block(struct dc_sink *k, struct dc_stream_point point);
/* Queues a checkpoint, which counts as in flight. Only one may be pending at a time. */
void dc_sink_archive_request_checkpoint(struct dc_sink *k);
/*
 * Returns true once the checkpoint is complete, with its position and duration. The position
 * has not necessarily advanced.
 */
bool dc_sink_archive_take_checkpoint(struct dc_sink *k, struct dc_archive_position *ret,
                                     uint64_t *ret_ns);

/* Gets the progress of an archive sink. Its owner may call this at any time. */
void dc_sink_archive_counts(struct dc_sink *k, struct dc_archive_counts *ret);
