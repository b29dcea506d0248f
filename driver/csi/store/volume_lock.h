// SPDX-License-Identifier: Apache-2.0
/* csi/store/volume_lock.h - one call at a time for one volume; a second one is asked to come back. */
#pragma once
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

struct dc_volume_lock;

/* The volumes that a call works on now. dc_volume_locks_init() before use. */
struct dc_volume_locks {
    pthread_mutex_t lock; /* guards entries; nothing else is locked while it is held */
    struct dc_volume_lock *entries;
    uint64_t delay_ms; /* set before the first call: each holds its volume at least so long */
};

void dc_volume_locks_init(struct dc_volume_locks *locks);
void dc_volume_locks_done(struct dc_volume_locks *locks);

/* A volume held by this call: on the caller's stack, until dc_volume_lock_release(). */
struct dc_volume_lock {
    struct dc_volume_locks *locks; /* NULL: holds nothing */
    const char *id;                /* borrowed            */
    bool shared;
    struct dc_volume_lock *next;
};

/* DC_BUSY (CSI: ABORTED) when another call has the volume. Any thread. */
int dc_volume_lock_take(struct dc_volume_locks *locks, const char *id,
                        struct dc_volume_lock *entry, struct dc_err *err);
/* The same for calls that only read the volume: they do not keep each other out. */
int dc_volume_lock_share(struct dc_volume_locks *locks, const char *id,
                         struct dc_volume_lock *entry, struct dc_err *err);
/* Any thread; an entry that holds nothing is fine. */
void dc_volume_lock_release(struct dc_volume_lock *entry);

/* Make a call last longer, as with slow storage. */
void dc_csi_sleep_ms(uint64_t ms);
