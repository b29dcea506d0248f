// SPDX-License-Identifier: Apache-2.0
/*
 * csi/snap_calls.h - CSI calls for snapshots and clones, and a file system for the driver's
 * data.
 */
#pragma once
#include "driver_fixture.h"

/* Put the driver's data on a new file system ("xfs", with reflinks, or "ext4") of that size. */
void disk_open(struct driver *d, const char *fs, uint64_t bytes);
/* Call this before driver_close(). */
void disk_close(struct driver *d);

/* These return the gRPC status. After a failure, d->why contains the message. */
int snap_create(struct driver *d, const char *name, const char *volume, char ret_id[DRIVER_ID]);
int snap_delete(struct driver *d, const char *id);
/* Each ID in `ret` is followed by a space. `token` is read, and set for the next page. */
int snap_list(struct driver *d, int max, const char *snapshot, const char *volume,
              char token[DRIVER_ID], char ret[512]);
/* `source` is the ID of a snapshot or a volume. A size of 0 is left unspecified. */
int clone_create(struct driver *d, const char *name, const char *source, uint64_t required,
                 uint64_t limit, char ret_id[DRIVER_ID]);
int group_create(struct driver *d, const char *name, const char *one, const char *two,
                 char ret_id[DRIVER_ID], char ret_members[2][DRIVER_ID]);
int group_delete(struct driver *d, const char *id, const char *one, const char *two);
int group_get(struct driver *d, const char *id, const char *one, const char *two);
