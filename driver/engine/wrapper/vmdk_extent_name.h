// SPDX-License-Identifier: Apache-2.0
/*
 * wrapper/vmdk_extent_name.h - parses the names that VMware, VirtualBox and QEMU give to VMDK
 * extents.
 *
 * Only the descriptor defines which files belong to a disk. The names help to guess that before
 * the descriptor has been read.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>

#define DC_VMDK_ENDING ".vmdk"

/*
 * A parsed name such as "vm-flat.vmdk", "vm-f001.vmdk" or "vm-s002.vmdk", whose descriptor is
 * "vm.vmdk".
 */
struct dc_extent_name {
    size_t stem;     /* Length of the path prefix shared with the descriptor. */
    unsigned number; /* Counts from 1. 0 for a sole "-flat" extent. */
    bool sparse;
};

bool dc_extent_name_parse(const char *path, struct dc_extent_name *ret);
/* Returns true if both paths are named like the descriptor or extents of the same image. */
bool dc_extent_name_is_related(const char *path, const char *other);
/* Returns true if `path` ends in ".vmdk" and is not named like an extent. */
bool dc_name_may_be_vmdk_descriptor(const char *path);

/*
 * Parses the name of a file chunk in an OVA, such as "disk.vmdk.000000002" (DMTF DSP0243,
 * ovf:chunkSize). `*ret_stem` is the length without the numeric suffix.
 */
bool dc_chunk_name_parse(const char *path, size_t *ret_stem, unsigned *ret_number);
