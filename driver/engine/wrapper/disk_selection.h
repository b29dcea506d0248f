// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/disk_selection.h - selects the disk among an archive's files: the one that the user
 * specified, or the only one with a suffix such as .img or .qcow2. No I/O.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "decant/err.h"
#include "decode/tar_reader.h"
#include "wrapper/ova.h"

#define DC_SELECT_DISK_ADVICE "select one with --disk (decant copy) or disk (Import)"
#define DC_NO_DESCRIPTOR                                                                    \
    "the archive contains extents of a VMDK image, but not its descriptor, the small file " \
    "%.200s; pack that with them"
#define DC_NOT_A_DESCRIPTOR                                                                   \
    "%.150s is not a descriptor, but the archive has files that are named like its extents; " \
    "unpack the archive, and use the disk that you want"

/* Larger files are never treated as VMDK descriptors. */
#define CHOICE_DESCRIPTOR_MAX (1024 * 1024u)

enum choice_extents {
    CHOICE_NO_EXTENTS, /* Reject VMDK extents as pieces of a split disk. */
    /* Select the first file of a multi-file VMDK. Its reader handles the rest. */
    CHOICE_STREAMED,
    CHOICE_LISTED, /* All files are listed first, so select the VMDK descriptor. */
};

struct disk_selection {
    const char *wanted; /* Requested file name (borrowed). NULL or "" selects the only disk. */
    bool any_file;      /* Accept a file even if it is named like one piece of a split disk. */
    enum choice_extents extent_mode;
    const struct ova *ova; /* The archive's OVA metadata, or NULL. */
    bool may_take_ova;     /* In a seekable zip without a disk, select its only OVA instead. */
    size_t ovas;
    /*
     * An ISO next to a disk holds tools or settings, so it is selected only if it is the sole
     * file.
     */
    bool may_take_iso; /* All files are listed before any is read. */
    bool is_one_iso;
    size_t files, disks;
    char first[DC_TAR_PATH]; /* Path of the first disk found. */
    bool first_is_large;     /* `first` is too large to be a VMDK descriptor. */
    size_t extents; /* With CHOICE_LISTED: number of files named like extents of the disk. */
    bool image;     /* The archive is a container image in OCI layout. */
    bool manifest;  /* The archive has an OVA manifest (.mf) with checksums. */
    /* Names for error messages: the disks, or all files if there is no disk. */
    char names[160];
    size_t n_names, omitted; /* Length of `names`, and number of names that did not fit. */
};

/* Returns `path` without any leading "./". */
const char *skip_dot_slash(const char *path);
/*
 * Considers the next file. Sets `*ret` if it is the disk so far, possibly replacing an earlier
 * candidate. Fails with DC_UNSUPPORTED for a split disk, or after many files without a disk.
 */
int disk_selection_add_file(struct disk_selection *c, const char *path, uint64_t bytes,
                            bool *ret, struct dc_err *err);
/*
 * Fails unless there is exactly one disk. Call after the last file or after a second disk.
 * `what` is "tar" or "zip", for messages.
 */
int disk_selection_check(const struct disk_selection *c, const char *what, struct dc_err *err);
