// SPDX-License-Identifier: Apache-2.0
/*
 * csi/request.h - validates and parses the fields of CSI requests, without I/O.
 *
 * See CSI spec v1.12.0, "Size Limits" and "Required vs. Optional". Unless noted otherwise,
 * errors are DC_BAD_INPUT and use the field names of the .proto file.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "decant/err.h"
#include "proto/csi.pb-c.h"

#define DC_CSI_TEXT_MAX 128  /* Default size limit of a string field. */
#define DC_CSI_MAP_MAX  4096 /* Limit on the total size of a map's keys and values. */
#define DC_CSI_NODE_MAX 256  /* Size limit of node_id. */

/* Checks that a string is non-empty and at most DC_CSI_TEXT_MAX bytes long. */
int dc_check_text_field(const char *field, const char *value, struct dc_err *err);
/* Like dc_check_text_field(), but also rejects control characters other than tab, LF and CR. */
int dc_check_name_field(const char *field, const char *value, struct dc_err *err);
/* Checks that a path is absolute, shorter than PATH_MAX and has no ".." component. */
int dc_check_path_field(const char *field, const char *value, struct dc_err *err);
/* Checks a protobuf-c map<string, string> with `n` entries against DC_CSI_MAP_MAX. */
int dc_check_map_field(const char *field, size_t n, const void *entries, struct dc_err *err);
/* Checks the total size of a string list against DC_CSI_MAP_MAX. */
int dc_check_list_field(const char *field, size_t n, char *const *items, struct dc_err *err);

/* --- Volume capabilities --- */

/*
 * A validated VolumeCapability (CSI spec v1.12.0). This driver's volumes live on one node, so
 * multi-node modes mean several users of one device or mount on that node.
 */

struct dc_cap {
    bool block;         /* Block access rather than a mount. */
    bool reader_only;   /* The access mode forbids writing. */
    bool many_targets;  /* The access mode allows several targets on one node. */
    bool many_nodes;    /* The access mode allows several nodes. */
    const char *fs;     /* Static string: "ext4", "xfs", or "" if unspecified. */
    char *const *flags; /* Mount flags, borrowed from the message. They may contain secrets. */
    size_t n_flags;
    /* For comparing capabilities without storing the mount flags. */
    char digest[DC_SHA256_HEX];
};

/*
 * Validates and parses `cap`. Fails with DC_BAD_INPUT if it is NULL, incomplete or unsupported.
 * `field` is its name in error messages.
 */
int dc_cap_parse(const char *field, const Csi__V1__VolumeCapability *cap, struct dc_cap *ret,
                 struct dc_err *err);

/*
 * Validates a non-empty list of capabilities. Sets `*ret_wants_xfs` if any of them requests
 * XFS.
 */
int dc_caps_check(size_t n, Csi__V1__VolumeCapability *const *caps, bool *ret_wants_xfs,
                  struct dc_err *err);

/* --- Choosing a size from a CapacityRange --- */

/* The size of a volume. See CSI spec v1.12.0, "CapacityRange". */

struct dc_capacity {
    uint64_t size;     /* Image size in bytes, a multiple of the sector size. */
    uint64_t capacity; /* Reported size in bytes, less than one sector below `size`. */
};

/*
 * Chooses the requested size (default 1 GiB), or `min_bytes` if that is more. Rounds up to 1
 * MiB, or more finely if the limit requires. `range` may be NULL. Fails with DC_BAD_INPUT if
 * the range is invalid, and DC_NO_SPACE if it cannot be met.
 */
int dc_capacity_choose(const Csi__V1__CapacityRange *range, uint64_t min_bytes,
                       struct dc_capacity *ret, struct dc_err *err);

/*
 * Chooses the size after expansion, which is `have` if that already suffices. Fails with
 * DC_NO_SPACE if the range cannot be met or would shrink the volume.
 */
int dc_capacity_grow(const Csi__V1__CapacityRange *range, struct dc_capacity have,
                     struct dc_capacity *ret, struct dc_err *err);

/* Returns true if `capacity` is within `range`, or if `range` is NULL. */
bool dc_capacity_fits(const Csi__V1__CapacityRange *range, uint64_t capacity);
