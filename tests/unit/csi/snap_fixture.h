// SPDX-License-Identifier: Apache-2.0
/* unit/csi/snap_fixture.h - a store with volumes, and what the services do with it, without messages. */
#pragma once
#include <stdbool.h>
#include <stdint.h>

#include "csi/copy/copy_jobs.h"
#include "csi/store/store.h"
#include "lib/dir_fixture.h"

#define SNAP_SIZE (2u << 20) /* of the volumes */

struct snap_bench {
    char dir[FIXTURE_DIR];
    struct dc_csi_store *store;
    struct dc_volume_locks locks;
    struct dc_copy_jobs copies;
    bool gone; /* the caller is */
    struct dc_err err;
};

/* On b->dir, which the caller has made. */
void snap_open(struct snap_bench *b);
void snap_close(struct snap_bench *b);

/* A volume that begins with text; its id. */
void snap_volume(struct snap_bench *b, const char *name, const char *text,
                 char ret[DC_VOLUME_ID]);
/* What an image begins with must be text, and its size must be that. */
void snap_assert_image(struct snap_bench *b, const struct dc_object_dir *objects,
                       const char *id, const char *text, uint64_t size);

/* As the calls do it: found, joined or made. 0 or -1 with b->err. */
int snap_take(struct snap_bench *b, const char *name, const char *volume,
              char ret[DC_VOLUME_ID]);
int snap_clone(struct snap_bench *b, const char *name, const char *source, uint64_t size,
               char ret[DC_VOLUME_ID]);
int snap_group(struct snap_bench *b, const char *name, const char *const *volumes, size_t n,
               struct dc_group *ret);

/* Names below dir/SHELF, hidden ones too. */
int snap_entries(const struct snap_bench *b, const char *objects);
bool snap_there(const struct snap_bench *b, const char *objects, const char *name,
                const char *tail);
