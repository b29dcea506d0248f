// SPDX-License-Identifier: Apache-2.0
/*
 * unit/csi/snap_fixture.h - a store with volumes, and the operations of the CSI services
 * without gRPC.
 */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "csi/copy/copy_jobs.h"
#include "csi/store/store.h"
#include "lib/dir_fixture.h"

#define SNAP_SIZE (2u << 20) /* size of each volume */

struct snap_bench {
    char dir[FIXTURE_DIR];
    struct dc_csi_store *store;
    struct dc_volume_locks locks;
    struct dc_copy_jobs copies;
    bool gone; /* the caller has disconnected */
    struct dc_err err;
};

/* Opens the store in b->dir, which must exist. */
void snap_open(struct snap_bench *b);
void snap_close(struct snap_bench *b);

/* Creates a volume whose data begins with `text`, and returns its ID. */
void snap_volume(struct snap_bench *b, const char *name, const char *text,
                 char ret[DC_VOLUME_ID]);
/* Asserts that the image begins with `text` and has this size. */
void snap_assert_image(struct snap_bench *b, const struct dc_object_dir *objects,
                       const char *id, const char *text, uint64_t size);

/*
 * Like the CSI calls, these find the result, join a running copy or start one. They return -1
 * and set b->err on failure.
 */
int snap_take(struct snap_bench *b, const char *name, const char *volume,
              char ret[DC_VOLUME_ID]);
int snap_clone(struct snap_bench *b, const char *name, const char *source, uint64_t size,
               char ret[DC_VOLUME_ID]);
int snap_group(struct snap_bench *b, const char *name, const char *const *volumes, size_t n,
               struct dc_group *ret);

/* Counts the entries in a subdirectory of the store, including hidden ones. */
int snap_entries(const struct snap_bench *b, const char *objects);
bool snap_there(const struct snap_bench *b, const char *objects, const char *name,
                const char *tail);
