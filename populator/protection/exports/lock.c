// SPDX-License-Identifier: Apache-2.0
/* exports/lock.c - the lock of a destination. Field names: deploy/crds/volumeexports.yaml. */
#include "exports/lock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "runtime/schedule/schedule.h"

/* The store's clock may be behind; and an administrator may lift a lock early. */
#define SPARE_S     60
#define ASK_AGAIN_S (6 * 3600)

int64_t dc_ex_lock_duration(const json_t *export)
{
    char *unit;
    const int64_t n = /* "30d", as the CRD has checked it */
        strtoll(dc_json_text_or_empty(export, "spec.destination.s3.objectLock.duration"), &unit,
                10);

    return n * (*unit == 'd' ? 86400 : 3600);
}

int64_t dc_ex_locked_until(const json_t *export)
{
    const int64_t duration_s = dc_ex_lock_duration(export);

    return duration_s > 0 ? dc_time_s(export, "metadata.creationTimestamp") + duration_s : 0;
}

void dc_ex_lock_message(const json_t *export, Decant__V1alpha1__ObjectLock *room,
                        Decant__V1alpha1__HttpSource *to)
{
    *room = (Decant__V1alpha1__ObjectLock)DECANT__V1ALPHA1__OBJECT_LOCK__INIT;
    room->until = dc_ex_locked_until(export);
    room->compliance =
        dc_json_text_is(export, "spec.destination.s3.objectLock.mode", "Compliance");
    to->lock = room->until > 0 ? room : NULL;
}

void dc_ex_lock_wait_begin(struct dc_ex_lock_wait *w, const struct dc_view *v,
                           const char *folder, int64_t until_s, struct dc_outcome *out)
{
    const int64_t now_s = dc_ex_now(v);
    char until[DC_RFC3339_SIZE];

    dc_clock_rfc3339(until_s * 1000, false, until);
    if (w->until_s != until_s || strcmp(w->folder, folder) != 0)
        dc_add_event(out, DC_KUBE_NORMAL, "BackupLocked",
                     "the folder %s is outdated, but locked in the bucket until %s; it is "
                     "deleted then",
                     folder, until);
    (void)snprintf(w->folder, sizeof w->folder, "%s", folder);
    w->until_s = until_s;
    w->ask_s = DC_MIN(DC_MAX(until_s, now_s), now_s + ASK_AGAIN_S) + SPARE_S;
}

bool dc_ex_lock_waits(const struct dc_ex_lock_wait *w, const char *folder, int64_t now_s)
{
    return folder[0] && strcmp(w->folder, folder) == 0 && now_s < w->ask_s;
}
