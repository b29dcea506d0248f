// SPDX-License-Identifier: Apache-2.0
/*
 * registry/disk_name.h - classifies files by name, whether stand-alone or in an archive or OCI
 * artifact.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

/*
 * Returns whether path has a disk image extension, optionally compressed: "disk.qcow2",
 * "a/disk.raw.xz".
 */
bool dc_name_is_disk(const char *path);
bool dc_name_is_ova(const char *path);
bool dc_name_is_iso(const char *path);
/*
 * Returns whether path looks like a file that accompanies a disk, such as a checksum, signature
 * or README.
 */
bool dc_name_is_companion_file(const char *path);

struct dc_disk_piece {
    size_t stem;  /* Length of the path prefix shared by all pieces of the split file. */
    bool of_disk; /* True for a piece of a disk, false for a piece of an archive. */
    /* This is the first piece, in a naming scheme that is also used for a single piece. */
    bool may_be_whole;
    const char *advice; /* Static text that explains how to join the pieces. */
};

/*
 * Returns whether path names a piece of a split file, such as "d-f002.vmdk", "d.img.001",
 * "d.vmdk.000000001" or "Ref:7/00000012".
 */
bool dc_name_is_split_piece(const char *path, struct dc_disk_piece *ret);
/* Returns whether both paths name pieces of the same split file. */
bool dc_names_share_split_file(const char *path, const char *other);
