// SPDX-License-Identifier: Apache-2.0
/*
 * csi/request.h - what the fields of a CSI request may hold, and what they ask for. Pure.
 *
 * Source: CSI spec v1.12.0, "Size Limits" and "Required vs. Optional". All failures are
 * DC_BAD_INPUT and name the field as the .proto does.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "decant/err.h"
#include "proto/csi.pb-c.h"

#define DC_CSI_TEXT_MAX 128  /* bytes of a string field, unless its comment says otherwise */
#define DC_CSI_MAP_MAX  4096 /* bytes of a map<string, string>, keys and values            */
#define DC_CSI_NODE_MAX 256  /* bytes of node_id                                           */

/* Present and at most DC_CSI_TEXT_MAX bytes. */
int dc_check_text_field(const char *field, const char *value, struct dc_err *err);
/* A volume's name: as above, and no control characters but tab, line feed and return. */
int dc_check_name_field(const char *field, const char *value, struct dc_err *err);
/* Present, absolute, without a ".." component, and short enough for the kernel. */
int dc_check_path_field(const char *field, const char *value, struct dc_err *err);
/* n pairs laid out as protobuf-c does it for any map<string, string>. */
int dc_check_map_field(const char *field, size_t n, const void *entries, struct dc_err *err);
/* The same limit for a list of strings. */
int dc_check_list_field(const char *field, size_t n, char *const *items, struct dc_err *err);

/* --- How a volume is to be used: a checked VolumeCapability as plain data --- */

/*
 * Source: CSI spec v1.12.0, "VolumeCapability". Volumes of this driver live on one node, so
 * that "multi node" modes mean several users on that node, who share one device or one mount.
 */

struct dc_cap {
    bool block;         /* as a device; else mounted                                  */
    bool reader_only;   /* the access mode forbids writing                            */
    bool many_targets;  /* the access mode allows more than one target on this node   */
    bool many_nodes;    /* the access mode allows more than one node                  */
    const char *fs;     /* "ext4" or "xfs"; "": a block volume, or any will do; static */
    char *const *flags; /* mount flags; borrowed from the message; may hold secrets   */
    size_t n_flags;
    char digest[DC_SHA256_HEX]; /* equal for equal capabilities; does not show the flags */
};

/*
 * Check cap, which may be NULL, and say what it asks for. DC_BAD_INPUT for what is missing or
 * not supported; field is the message's field name.
 */
int dc_cap_parse(const char *field, const Csi__V1__VolumeCapability *cap, struct dc_cap *ret,
                 struct dc_err *err);

/* Check each; 0 of them is an error. *ret_wants_xfs: at least one asks for xfs. */
int dc_caps_check(size_t n, Csi__V1__VolumeCapability *const *caps, bool *ret_wants_xfs,
                  struct dc_err *err);

/* --- Which size a volume gets from a CapacityRange --- */

/* Source: CSI spec v1.12.0, "CapacityRange". */

struct dc_capacity {
    uint64_t size;     /* bytes of the image: whole sectors            */
    uint64_t capacity; /* bytes as told; less than a sector below size */
};

/*
 * What is asked for (1 GiB when nothing is), but at least min_bytes, rounded up to 1 MiB, or
 * less far where the limit forbids it. range may be NULL. DC_BAD_INPUT for a range that is none,
 * DC_NO_SPACE for one that cannot be met.
 */
int dc_capacity_choose(const Csi__V1__CapacityRange *range, uint64_t min_bytes,
                       struct dc_capacity *ret, struct dc_err *err);

/*
 * The size of a volume of `have` bytes that is to grow to range; as it is when that is enough.
 * DC_NO_SPACE also where it would have to shrink.
 */
int dc_capacity_grow(const Csi__V1__CapacityRange *range, struct dc_capacity have,
                     struct dc_capacity *ret, struct dc_err *err);

/* Whether a volume that there is satisfies range, which may be NULL. */
bool dc_capacity_fits(const Csi__V1__CapacityRange *range, uint64_t capacity);
