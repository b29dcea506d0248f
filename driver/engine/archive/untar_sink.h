// SPDX-License-Identifier: Apache-2.0
/*
 * archive/untar_sink.h - a sink that reads a tar archive and unpacks it below a directory.
 *
 * Taken: v7, ustar, pax and GNU tar, with long names and sparse files, not compressed (decoders
 * stand before the sink). The archive must be whole: one that stops without an end mark (a block
 * of zeros) is refused like one that stops within an entry, and so is anything but zeros behind
 * the end mark, which would be a second archive or damage.
 *
 * What an entry may do. Its path leads only downwards, through directories alone: a link on the
 * way, of this archive or older, is never followed. Entries replace files and links of their
 * name, and never change what another name of the same file sees; directories are kept and
 * filled; a directory is never replaced. Symbolic links are made as they are, wherever they lead:
 * root file systems are full of absolute ones. Extended attributes that the file system does not
 * take are left out and counted. Refused, and the fill with them:
 *
 *   BAD_INPUT    no tar, or empty; absolute paths, ".." in a path; names that are too long; hard
 *                links to what is not there; files and links where a path needs a directory
 *   UNSUPPORTED  what has to be asked for: device nodes and fifos; more entries or bytes than
 *                allowed; sockets; access lists by name alone; headers that are not understood
 *                in all their details; what the file system cannot hold
 *   CORRUPT      what is no entry; an archive that is cut, or goes on after its end
 *   NO_SPACE     full disks and quotas, files larger than the file system takes
 *   TARGET_DENIED, NO_MEMORY, DEVICE  what the kernel says to an entry
 *
 * The text names the entry. What was unpacked before stays: the target is then of no use.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/sink.h"

/* An entry of a layer of an image, as its header has it. */
struct dc_layer_entry {
    const char *path; /* of entry_path_clean(); "" is the directory itself */
    const char *link; /* of a hard link: the same of its target; else NULL */
    uint64_t size;    /* of a regular file, with its holes */
    uint32_t mode;    /* as st_mode; a hard link has no type */
    uint32_t uid, gid;
    bool is_taken; /* begins as false */
};

/* What the user wants to differ from the archive. All zero: nothing. */
struct dc_archive_overrides {
    const char *const *include, *const *exclude; /* borrowed; see patterns.h */
    bool has_owner;
    uint32_t uid, gid;
    uint32_t file_mode, directory_mode;
};

struct tree;
struct unpack_counts;
struct unpack_input;

struct dc_archive_options {
    unsigned slots;       /* buffers, 1..64                                               */
    size_t slot_bytes;    /* of each                                                      */
    uint64_t max_bytes;   /* of all files together; 0: no limit. Holes cost nothing       */
    uint64_t room_bytes;  /* for these and the folders; more is NO_SPACE. 0: no limit     */
    uint64_t max_entries; /* 0: no limit                                                  */
    /*
     * Numeric owners, with set-id bits, security.capability and access lists: for who may give
     * files away. Without: all belongs to the caller, permissions and sticky bits are kept.
     * Owners that the storage refuses are counted, and left out with the set-id bits.
     */
    bool owners;
    bool xattrs;       /* user.*, and with owners what is named there                  */
    bool device_nodes; /* and fifos                                                    */
    bool of_volume;    /* a backup or a clone: also the privileged attributes of attribute.h */
    bool verify;       /* the content of files is read back: DC_DEVICE when it differs */
    /*
     * NULL, or the archive is a layer: as container runtimes have it, paths may begin with a slash, and the end mark may be
     * missing. Called in the sink's thread before each entry, which is made only if it is taken, with the permissions and owner
     * that *e has then.
     */
    int (*choose)(void *arg, struct dc_layer_entry *e, struct dc_err *err);
    void *arg;
    struct dc_archive_overrides overrides;
    /* Replaces unpack_run() for another archive format. May be NULL. */
    int (*unpack)(const struct unpack_input *input, struct tree *t,
                  const struct dc_archive_options *options, struct unpack_counts *counts,
                  struct dc_err *err);
};
/* 8 x 256 KiB, no limits, owners for root alone, xattrs, nothing else. */
void dc_archive_options_default(struct dc_archive_options *ret);

/* Where the unpacking stands; bytes are of file contents. */
struct dc_archive_counts {
    uint64_t entries, bytes;
    /* Extended attributes that the file system has no room for, or does not take at all. */
    uint64_t attributes_left;
    uint64_t owners_left; /* entries whose owner the storage has refused */
    char first_left[200]; /* "user.colour of dir/file"; "": none */
};

/*
 * The directory must be there (NOT_FOUND). Reading, unpacking and flushing happen in a thread of
 * the sink's; reap() tells a failure once, then sync() does. k->written counts bytes of the
 * archive. dc_sink_end() must have been called before the sync, which is DONE once all is durable.
 */
int dc_sink_archive_open(const char *directory, const struct dc_archive_options *options,
                         struct dc_sink **ret, struct dc_err *err);

/* The same for the directory of this name in dir, which is no link. */
int dc_sink_archive_open_below(int dir, const char *name,
                               const struct dc_archive_options *options, struct dc_sink **ret,
                               struct dc_err *err);

/* The same without a directory: options->choose sees each entry, and none is made. */
int dc_sink_archive_open_dry(const struct dc_archive_options *options, struct dc_sink **ret,
                             struct dc_err *err);

/* k is of dc_sink_archive_open(). For its owner, at any time. */
void dc_sink_archive_counts(struct dc_sink *k, struct dc_archive_counts *ret);
