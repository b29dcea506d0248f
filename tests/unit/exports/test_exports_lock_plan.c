// SPDX-License-Identifier: Apache-2.0
/* test_exports_lock_plan.c - whose object lock is extended next, and when it counts as extended. */
#include "lib/scene.h"
#include "lib/test.h"

#include <stdio.h>

#include "exports/backups/lock_renewal.h"
#include "runtime/schedule/schedule.h"

#define AT(hour)  "1970-01-01T" #hour ":00:00Z "
#define HOUR      INT64_C(3600)
#define LOCKED(i) "list." #i ".lockedUntil=" AT(07)
#define EXPORT                                                                \
    "e.kind=VolumeExport e.spec.destination.s3.objectLock.duration=8h now=4 " \
    "list=[{'name':'a'},{'name':'b','changesSince':'a'},{'name':'c'}] "       \
    "e.metadata.creationTimestamp=" AT(01)

static void advance(struct scene *s)
{
    struct dc_ex_renewal r = {
        .done.until_s = 7 * HOUR, .problem = "denied", .failure.count = 1};
    json_t *list = json_object_get(s->objects, "list");

    (void)snprintf(r.done.name, sizeof r.done.name, "%s",
                   dc_json_text_or_empty(s->objects, "done"));
    (void)snprintf(r.asked.name, sizeof r.asked.name, "%s",
                   dc_json_text_or_empty(s->objects, "asked"));
    s->view->wall_ms = dc_json_int(s->objects, "now") * HOUR * 1000;
    dc_ex_renewal_advance(s->view, scene_get(s, "e"), &r, list);
    scene_add(s, r.due.name[0], "%s until %d", r.due.name, (int)(r.due.until_s / HOUR));
    scene_add(s, r.done.name[0], "a=%d",
              (int)(dc_time_s(json_array_get(list, 0), "lockedUntil") / HOUR));
    scene_add(s, !r.problem[0] && r.failure.count == 0, "healthy");
}

TEST(a_base_is_locked_before_its_dependants)
{
    static const struct scene_case rows[] = {
        {"the base comes first", "", "a until 7"},
        {"a later deadline", "now=5", "a until 9"},
        {"no object lock", "e.spec=null", ""},
        {"a backup whose base is gone", "list.0.changesSince=gone", "a until 7"},
        {"an outdated base", "list.0.outdated=locked", "c until 7"},
        {"after an attempt at the base", "asked=a", "c until 7"},
        {"after an attempt at its dependant", "asked=b", "c until 7"},
        {"after an attempt at the last backup", "asked=c", "a until 7"},
        {"the base is locked", LOCKED(0), "b until 7"},
        {"all are locked", LOCKED(0) LOCKED(1) LOCKED(2), "healthy"},
        {"a renewal is recorded", "done=a", "b until 7 a=7"},
        {"a later lock is not shortened", "done=a list.0.lockedUntil=" AT(08), "b until 7 a=8"},
        {"the lock is recorded already", "done=a " LOCKED(0), "b until 7 a=7"},
    };

    scene_check(EXPORT, rows, DC_LEN(rows), advance);
}
