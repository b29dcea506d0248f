// SPDX-License-Identifier: Apache-2.0
/* csi/store/volume_lock.c - non-blocking per-volume locks. */
#include "csi/store/volume_lock.h"

#include <errno.h>
#include <string.h>
#include <time.h>

void dc_volume_locks_init(struct dc_volume_locks *locks)
{
    *locks = (struct dc_volume_locks){0};
    (void)pthread_mutex_init(&locks->lock, NULL); /* Cannot fail with default attributes. */
}

void dc_volume_locks_done(struct dc_volume_locks *locks)
{
    (void)pthread_mutex_destroy(&locks->lock);
}

void dc_csi_sleep_ms(uint64_t ms)
{
    struct timespec left = {(time_t)(ms / 1000), (long)(ms % 1000) * 1000000};

    while (ms > 0 && nanosleep(&left, &left) != 0 && errno == EINTR)
        ;
}

static int lock_volume(struct dc_volume_locks *locks, const char *id, bool shared,
                       struct dc_volume_lock *entry, struct dc_err *err)
{
    bool taken = false;

    pthread_mutex_lock(&locks->lock);
    for (const struct dc_volume_lock *e = locks->entries; e && !taken; e = e->next)
        taken = !(shared && e->shared) && strcmp(e->id, id) == 0;
    if (!taken) {
        *entry = (struct dc_volume_lock){
            .locks = locks, .id = id, .shared = shared, .next = locks->entries};
        locks->entries = entry;
    }
    pthread_mutex_unlock(&locks->lock);

    if (taken)
        return dc_fail(err, DC_BUSY, 0,
                       "another call is working on %s; retry when it has finished", id);
    return 0;
}

int dc_volume_lock_take(struct dc_volume_locks *locks, const char *id,
                        struct dc_volume_lock *entry, struct dc_err *err)
{
    if (lock_volume(locks, id, false, entry, err) != 0)
        return -1;
    dc_csi_sleep_ms(locks->delay_ms);
    return 0;
}

int dc_volume_lock_share(struct dc_volume_locks *locks, const char *id,
                         struct dc_volume_lock *entry, struct dc_err *err)
{
    return lock_volume(locks, id, true, entry, err);
}

void dc_volume_lock_release(struct dc_volume_lock *entry)
{
    struct dc_volume_locks *locks = entry->locks;

    if (!locks)
        return;
    pthread_mutex_lock(&locks->lock);
    struct dc_volume_lock **at = &locks->entries;
    while (*at != entry)
        at = &(*at)->next;
    *at = entry->next;
    pthread_mutex_unlock(&locks->lock);
    entry->locks = NULL;
}
