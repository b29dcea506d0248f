// SPDX-License-Identifier: Apache-2.0
/*
 * csi/store/volume_record.h - what the driver writes down about a volume: two small JSON documents.
 *
 *   meta.json    what the volume is; lives as long as it does
 *   places.json  where it is staged and published on this node; only good for one boot
 *
 * A location is recorded before it is made and forgotten after it is gone, so that a crash leaves a
 * record too many, never a mount nobody knows of. Pure.
 */
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/crypto/digest.h"
#include "csi/parameters.h"
#include "csi/request.h"
#include "decant/cleanup.h"
#include "decant/err.h"

#define DC_RECORD_MAX    (1u << 20) /* bytes of one document                              */
#define DC_LOCATIONS_MAX 128        /* targets of one volume on this node at one time     */
#define DC_VOLUME_ID     40         /* a prefix below, 32 digits, the NUL, rounded up     */
#define DC_ZONE_SIZE     64
#define DC_BOOT_ID       40 /* /proc/sys/kernel/random/boot_id                    */

#define DC_VOLUME_PREFIX   "vol-"
#define DC_SNAPSHOT_PREFIX "snap-"
#define DC_GROUP_PREFIX    "group-"
#define DC_GROUP_MAX       64 /* volumes in one group snapshot */

struct dc_volume {
    char id[DC_VOLUME_ID];
    char name[DC_CSI_TEXT_MAX + 1]; /* CreateVolume's                                       */
    uint64_t size;                  /* bytes of the image, whole sectors                    */
    uint64_t capacity;              /* bytes as told to the CO; at most a sector below size */
    char fs[8];                     /* file system on it; "": none known                    */
    char formatting[8];             /* mkfs of this was begun and not seen to end           */
    char source[DC_VOLUME_ID];      /* id of the snapshot or volume it was made from, or "" */
    bool grow;                      /* that was smaller: a file system on it is to grow     */
    struct dc_parameters parameters;
    char zone[DC_ZONE_SIZE]; /* "" if the driver has no zones */
    int64_t restored_ms;     /* When its background restore ends, since 1970, or 0. */
    bool lost_source;        /* The source was deleted before then. */
};

/* The id of the volume of that name: the same answer every time. */
int dc_volume_id(const char *name, char ret[DC_VOLUME_ID], struct dc_err *err);
/* Whether an id could have come from dc_volume_id(); no other is ever part of a path. */
bool dc_volume_id_ok(const char *id);

/* Whether id has that prefix and the form of our ids. */
bool dc_id_ok(const char *prefix, const char *id);

char *dc_volume_encode(const struct dc_volume *v); /* NULL: out of memory */
int dc_volume_decode(const char *text, struct dc_volume *ret, struct dc_err *err);

struct dc_snapshot {
    char id[DC_VOLUME_ID];
    char name[DC_CSI_TEXT_MAX + 1]; /* CreateSnapshot's; a member's is its group's    */
    char volume[DC_VOLUME_ID];      /* what it is of; that may be gone                */
    char group[DC_VOLUME_ID];       /* group snapshot that it is a member of, or ""   */
    uint64_t size, capacity;        /* the volume's at that moment                    */
    int64_t taken_ns;               /* that moment, since 1970                        */
    char fs[8], formatting[8];      /* the volume's                                   */
    char pool[DC_POOL_SIZE];        /* the volume's                                   */
    int64_t ready_ms;               /* When it becomes ready to use, since 1970, or 0. */
};

/* Ids of the snapshot of that name, and of a group's snapshot of a volume. */
int dc_snapshot_id(const char *name, char ret[DC_VOLUME_ID], struct dc_err *err);
int dc_member_id(const char *group, const char *volume, char ret[DC_VOLUME_ID],
                 struct dc_err *err);

char *dc_snapshot_encode(const struct dc_snapshot *s); /* NULL: out of memory */
int dc_snapshot_decode(const char *text, struct dc_snapshot *ret, struct dc_err *err);

/* Snapshots of several volumes at one moment. */
struct dc_group {
    char id[DC_VOLUME_ID];
    char name[DC_CSI_TEXT_MAX + 1];
    int64_t taken_ns;
    size_t n;
    char volumes[DC_GROUP_MAX][DC_VOLUME_ID]; /* sorted */
    char members[DC_GROUP_MAX][DC_VOLUME_ID]; /* snapshot of the volume at the same place */
};

int dc_group_id(const char *name, char ret[DC_VOLUME_ID], struct dc_err *err);
char *dc_group_encode(const struct dc_group *g); /* NULL: out of memory */
int dc_group_decode(const char *text, struct dc_group *ret, struct dc_err *err);

struct dc_location {
    char *path; /* malloc */
    bool block, readonly, many_targets;
    char cap[DC_SHA256_HEX]; /* digest of the capability it was asked for with */
};

/* Where a volume is on this node. Zero-initialise; dc_locations_free(). */
struct dc_locations {
    struct dc_location staged; /* path NULL: it is not */
    struct dc_location *published;
    size_t n;
};

void dc_locations_free(struct dc_locations *p);
#define dc_autolocations DC_AUTO(dc_locations_free)

/* The location published at path, or NULL. */
struct dc_location *dc_locations_at(const struct dc_locations *p, const char *path);
/* Copy the location into the list; path must not be in it. DC_EXHAUSTED above DC_LOCATIONS_MAX. */
int dc_locations_add(struct dc_locations *p, const struct dc_location *place,
                     struct dc_err *err);
void dc_locations_drop(struct dc_locations *p, const char *path);
/* Set where it is staged; NULL: nowhere. Copied. */
int dc_locations_stage(struct dc_locations *p, const struct dc_location *place,
                       struct dc_err *err);

char *dc_locations_encode(const struct dc_locations *p, const char *boot_id);
/* What was written in another boot is over: *ret is then empty. */
int dc_locations_decode(const char *text, const char *boot_id, struct dc_locations *ret,
                        struct dc_err *err);
