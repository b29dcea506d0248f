// SPDX-License-Identifier: Apache-2.0
/*
 * csi/store/volume_lock.h - non-blocking per-volume locks. A conflicting call fails and must be
 * retried.
 */
#pragma once
#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "decant/err.h"

struct dc_volume_lock;

/* The set of locked volumes. Initialise it with dc_volume_locks_init(). */
struct dc_volume_locks {
    pthread_mutex_t lock; /* Protects `entries`. No other lock is taken while it is held. */
    struct dc_volume_lock *entries;
    /* Test delay after taking an exclusive lock. Set before the first call. */
    uint64_t delay_ms;
};

void dc_volume_locks_init(struct dc_volume_locks *locks);
void dc_volume_locks_done(struct dc_volume_locks *locks);

/* A held lock. The caller provides this struct and keeps it until dc_volume_lock_release(). */
struct dc_volume_lock {
    struct dc_volume_locks *locks; /* NULL if no lock is held. */
    const char *id;                /* Borrowed. */
    bool shared;
    struct dc_volume_lock *next;
};

/*
 * Locks a volume exclusively. Fails with DC_BUSY (gRPC ABORTED) if it is locked. Thread-safe.
 */
int dc_volume_lock_take(struct dc_volume_locks *locks, const char *id,
                        struct dc_volume_lock *entry, struct dc_err *err);
/* Takes a shared lock, for reading. Fails with DC_BUSY if the volume is locked exclusively. */
int dc_volume_lock_share(struct dc_volume_locks *locks, const char *id,
                         struct dc_volume_lock *entry, struct dc_err *err);
/* Releases the lock, if it is held. May be called from any thread. */
void dc_volume_lock_release(struct dc_volume_lock *entry);

/* Sleeps, to simulate slow storage. */
void dc_csi_sleep_ms(uint64_t ms);
