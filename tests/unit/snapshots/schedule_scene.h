// SPDX-License-Identifier: Apache-2.0
/* schedule_scene.h - the schedule `db` with three complete snapshots of the PVC `data`. */
#pragma once
#include "base/system/required_memory.h"
#include "lib/scene.h"
#include "runtime/names.h"
#include "schedules/scheduled_snapshot.h"
#include "snapshots/expiry.h"

/* The snapshot sN has the VolumeSnapshot vN. */
#define SNAPSHOT(n)                                                                            \
    "s" #n "={'kind':'WorkloadSnapshot','spec':{'source':{'name':'db'}},"                      \
    "'status':{'phase':'Succeeded','readyToUse':true,'schedule':{'uid':'db','number':" #n "}," \
    "'volumes':[{'claimName':'data','volumeSnapshotName':'v" #n "'}]}} s" #n                   \
    "#" DC_LABEL_SCHEDULE "=db "
#define SCHEDULE                                                                               \
    "db.kind=WorkloadSnapshot db.spec={'schedule':'@daily','source':{'name':'db'}} " SNAPSHOT( \
        1) SNAPSHOT(2) SNAPSHOT(3)
#define DEGRADED ".status.sourceIndications=[{'indication':'LiveFiles'}] "

/*
 * The caller frees the result. The entry behind the last one looks like a complete snapshot, to
 * catch a loop that reads it.
 */
static inline struct dc_ws_member *observe_schedule(struct scene *s, size_t *ret_n)
{
    const json_t *members = dc_scheduled_members(s->view, scene_get(s, "db"));
    struct dc_ws_member *taken = dc_ws_observe_members(s->view, members);

    *ret_n = json_array_size(members);
    taken = dc_xreallocarray(taken, *ret_n + 1, sizeof *taken);
    taken[*ret_n] = (struct dc_ws_member){.name = "z",
                                          .ended = true,
                                          .succeeded = true,
                                          .ready = true,
                                          .whole = true,
                                          .time_s = INT32_MAX,
                                          .volumes = taken[0].volumes};
    return taken;
}
