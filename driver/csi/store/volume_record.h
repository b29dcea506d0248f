// SPDX-License-Identifier: Apache-2.0
/*
 * csi/store/volume_record.h - encodes and decodes the driver's JSON records, without I/O.
 *
 *   meta.json    metadata of a volume, snapshot or group
 *   places.json  a volume's staging and target paths, valid until the next reboot
 *
 * A path is recorded before mounting and removed after unmounting. A crash can therefore leave
 * a stale entry, but never an unrecorded mount.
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

#define DC_RECORD_MAX    (1u << 20) /* Maximum size of a record in bytes. */
#define DC_LOCATIONS_MAX 128        /* Maximum number of targets per volume. */
#define DC_VOLUME_ID     40         /* Buffer size for a prefix, 32 hex digits and a NUL. */
#define DC_ZONE_SIZE     64
#define DC_BOOT_ID       40 /* Buffer size for /proc/sys/kernel/random/boot_id. */

#define DC_VOLUME_PREFIX   "vol-"
#define DC_SNAPSHOT_PREFIX "snap-"
#define DC_GROUP_PREFIX    "group-"
#define DC_GROUP_MAX       64 /* Maximum number of volumes in a group snapshot. */

struct dc_volume {
    char id[DC_VOLUME_ID];
    char name[DC_CSI_TEXT_MAX + 1]; /* The name given to CreateVolume. */
    uint64_t size;                  /* Image size in bytes, a multiple of the sector size. */
    uint64_t capacity;         /* Reported size in bytes, at most one sector below `size`. */
    char fs[8];                /* File system type, or "" if unknown. */
    char formatting[8];        /* File system type of a running or interrupted mkfs, or "". */
    char source[DC_VOLUME_ID]; /* ID of the source snapshot or volume, or "". */
    bool grow; /* The source was smaller, and the file system has yet to be grown. */
    struct dc_parameters parameters;
    char zone[DC_ZONE_SIZE]; /* Empty if the driver has no zones. */
    int64_t restored_ms; /* Unix time at which the simulated background restore ends, or 0. */
    bool lost_source;    /* The source was deleted during the background restore. */
};

/* Derives a volume's ID deterministically from its name. */
int dc_volume_id(const char *name, char ret[DC_VOLUME_ID], struct dc_err *err);
/* Returns true if `id` has the form of a volume ID. Only such IDs are used in paths. */
bool dc_volume_id_ok(const char *id);

/* Returns true if `id` is `prefix` followed by 32 hex digits. */
bool dc_id_ok(const char *prefix, const char *id);

/*
 * Each encode function returns NULL if a text is not valid UTF-8. This function reports that,
 * with DC_BAD_INPUT.
 */
int dc_record_fail_encoding(const char *what, const char *id, struct dc_err *err);

char *dc_volume_encode(const struct dc_volume *v);
int dc_volume_decode(const char *text, struct dc_volume *ret, struct dc_err *err);

struct dc_snapshot {
    char id[DC_VOLUME_ID];
    char name[DC_CSI_TEXT_MAX + 1]; /* The name given to CreateSnapshot, or the group's name. */
    char volume[DC_VOLUME_ID];      /* The source volume, which may have been deleted. */
    char group[DC_VOLUME_ID];       /* ID of the group snapshot, or "". */
    uint64_t size, capacity;        /* Copied from the source volume. */
    int64_t taken_ns;               /* Creation time since the Unix epoch. */
    char fs[8], formatting[8];      /* Copied from the source volume. */
    char pool[DC_POOL_SIZE];        /* Copied from the source volume. */
    int64_t ready_ms;   /* Unix time at which the snapshot becomes ready to use, or 0. */
    int64_t used_bytes; /* The size to report instead of `capacity`, or 0. */
    enum dc_changed_blocks changed_blocks; /* Copied from the source volume. */
};

/*
 * These derive a snapshot's ID from its name or, for a group member, from its group and volume.
 */
int dc_snapshot_id(const char *name, char ret[DC_VOLUME_ID], struct dc_err *err);
int dc_member_id(const char *group, const char *volume, char ret[DC_VOLUME_ID],
                 struct dc_err *err);

char *dc_snapshot_encode(const struct dc_snapshot *s);
int dc_snapshot_decode(const char *text, struct dc_snapshot *ret, struct dc_err *err);

/* A group snapshot: snapshots of several volumes at the same point in time. */
struct dc_group {
    char id[DC_VOLUME_ID];
    char name[DC_CSI_TEXT_MAX + 1];
    int64_t taken_ns;
    size_t n;
    char volumes[DC_GROUP_MAX][DC_VOLUME_ID]; /* Sorted. */
    /* `members[i]` is the snapshot of `volumes[i]`. */
    char members[DC_GROUP_MAX][DC_VOLUME_ID];
};

int dc_group_id(const char *name, char ret[DC_VOLUME_ID], struct dc_err *err);
char *dc_group_encode(const struct dc_group *g);
int dc_group_decode(const char *text, struct dc_group *ret, struct dc_err *err);

struct dc_csi_location {
    char *path; /* Owned. */
    bool block, readonly, many_targets;
    char cap[DC_SHA256_HEX]; /* Digest of the requested capability. */
};

/*
 * A volume's staging and target paths. Zero-initialise it, and free it with
 * dc_locations_free().
 */
struct dc_locations {
    struct dc_csi_location staged; /* `staged.path` is NULL if the volume is not staged. */
    struct dc_csi_location *published;
    size_t n;
};

void dc_locations_free(struct dc_locations *p);
#define dc_autolocations DC_AUTO(dc_locations_free)

/* Returns the target published at `path`, or NULL. */
struct dc_csi_location *dc_locations_at(const struct dc_locations *p, const char *path);
/*
 * Adds a copy of a target that is not yet listed. Fails with DC_EXHAUSTED beyond
 * DC_LOCATIONS_MAX.
 */
int dc_locations_add(struct dc_locations *p, const struct dc_csi_location *place,
                     struct dc_err *err);
void dc_locations_drop(struct dc_locations *p, const char *path);
/* Sets the staging location to a copy of `place`, or clears it if `place` is NULL. */
void dc_locations_stage(struct dc_locations *p, const struct dc_csi_location *place);

char *dc_locations_encode(const struct dc_locations *p, const char *boot_id);
/* Decodes places.json. The result is empty if the record is from an earlier boot. */
int dc_locations_decode(const char *text, const char *boot_id, struct dc_locations *ret,
                        struct dc_err *err);
