// SPDX-License-Identifier: Apache-2.0
/*
 * exports/transfer/object_lock.c - a destination's S3 Object Lock settings. Field names are
 * defined in deploy/crds/volumeexports.yaml.
 */
#include "exports/transfer/object_lock.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/num.h"
#include "base/time/clock.h"
#include "base/time/duration.h"

int64_t dc_ex_lock_duration(const json_t *export)
{
    const char *text = dc_json_text_or_empty(export, "spec.destination.s3.objectLock.duration");
    uint64_t duration_s;

    return dc_duration_parse(text, &duration_s) ? (int64_t)duration_s : 0;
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
    room->duration = dc_ex_lock_duration(export);
    room->compliance =
        dc_json_text_is(export, "spec.destination.s3.objectLock.mode", "Compliance");
    to->lock = room->until > 0 ? room : NULL;
}
