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
 * counted, and so are device nodes that may not be created.
 *
 * These errors fail the whole fill:
 *
 *   DC_BAD_INPUT    empty or not tar; an absolute or overlong path, or one with "..";
 *                   a hard link to a missing file; a path through a file or symlink;
 *                   in a backup, a path that occurs twice
 *   DC_PRECONDITION the log or the files of the run that is continued are incomplete
 *   DC_EXISTS       `replaces_earlier_run`, but the directory contains other files too
 *   DC_UNSUPPORTED  too many entries or bytes; sockets;
 *                   ACLs without numeric IDs; headers that are not fully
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
    /* Entries that grant less than in the archive, for lack of their owner, group or ACL. */
    uint64_t access_reduced;
    uint64_t nodes_skipped; /* See dc_sink_archive_check_nodes(). */
    uint64_t fingerprint;   /* Of a backup's entries. See archive/tree_fingerprint.h. */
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

struct archive_entry;
struct dc_archive_options;

/* Compares an archive with a record. Called on the sink's thread; -1 fails the extraction. */
struct dc_archive_checker {
    /* Sets *ret_reads_back if the caller reads all files later, which replaces `verify`. */
    int (*begin)(void *arg, const struct dc_archive_options *options, bool *ret_reads_back,
                 struct dc_err *err);
    /* Each entry that this run reads, selected or not, before overrides change it. */
    int (*add_entry)(void *arg, struct archive_entry *e, struct dc_err *err);
    /* A file's data, and its end. Not called if it is skipped, or an earlier run began it. */
    void (*add_data)(void *arg, const void *data, size_t len, uint64_t off);
    int (*end_data)(void *arg, struct dc_err *err);
    int (*end_archive)(void *arg, struct dc_err *err); /* After a valid end marker. */
    void *arg;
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
     * Restore numeric owners, set-ID bits and security.capability, which requires permission
     * to chown. Otherwise the caller owns the files of an ordinary archive, which lose their
     * set-ID bits. If the storage refuses an owner, it is counted and skipped likewise.
     */
    bool owners;
    bool xattrs;       /* Restore user.* attributes, ACLs and, with `owners`, capabilities. */
    bool device_nodes; /* Allow device nodes. */
    /*
     * The archive is a backup or clone, and the directory is empty. Entries inherit nothing,
     * never grant more than they did, and get their ATTRIBUTE_PRIVILEGED attributes too.
     */
    bool is_volume_copy;
    /* The directory is not empty, but contains what an earlier run unpacked of this backup. */
    bool replaces_earlier_run;
    /* The directory's name in the fill's target, or NULL if it is the target. Borrowed. */
    const char *work_directory;
    bool measures_shortfall;                  /* See dc_sink_archive_almost_fits(). */
    const struct dc_archive_checker *checker; /* Borrowed. May be NULL. */
    bool verify; /* Read files back, and fail with DC_DEVICE if they differ. */
    /*
     * If set, the archive is a container image layer: as in container runtimes, paths may start
     * with a slash and the end marker is optional. Called on the sink's thread for each entry,
     * to select it and to adjust its owner and permissions in *e.
     */
    int (*choose)(void *arg, struct dc_layer_entry *e, struct dc_err *err);
    void *arg;
    struct dc_archive_overrides overrides;
    /* The device and inode of a local archive, which no entry may replace. Otherwise 0. */
    uint64_t source_dev, source_ino;
    /* Replaces unpack_run() for another archive format. May be NULL. */
    int (*unpack)(const struct unpack_input *input, struct tree *t,
                  const struct dc_archive_options *options, struct unpack_counts *counts,
                  struct dc_err *err);
    /* The memory limit of the decoders in `unpack`, and their account, which may be NULL. */
    uint64_t decoder_bytes;
    struct dc_memory_account *memory;
    /*
     * Enables checkpoints (archive/unpack_log.h) for a backup without `overrides`: a file that
     * is open for reading and writing, or -1. Borrowed. The input begins at `from.stream.at`.
     */
    int log;
    /* Optional. Returns true if a name in the directory is the log or the like. Gets `arg`. */
    bool (*is_foreign)(const void *arg, const char *name);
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

/* Fails with a list of the device nodes that were skipped, if any. Call after the flush. */
int dc_sink_archive_check_nodes(struct dc_sink *k, struct dc_err *err);
/*
 * With `measures_shortfall`, returns true if the disk became full so close to the end of the
 * archive that the files might fit without the log and a work directory.
 */
bool dc_sink_archive_almost_fits(struct dc_sink *k);

/* Gets the progress of an archive sink. Its owner may call this at any time. */
void dc_sink_archive_counts(struct dc_sink *k, struct dc_archive_counts *ret);
