// SPDX-License-Identifier: Apache-2.0
/* test_schedules_membership.c - which snapshots a schedule owns, and their order. */
#include "lib/scene.h"
#include "lib/test.h"

#include <stdlib.h>

#include "runtime/names.h"
#include "schedules/scheduled_snapshot.h"

#define CREATED(second) ".metadata.creationTimestamp=1970-01-01T00:00:0" #second "Z "
#define MEMBER(key)                                                    \
    key ".kind=WorkloadSnapshot " key "#" DC_LABEL_SCHEDULE "=db " key \
        ".spec.source.name=w " key                                     \
        ".status={'phase':'Succeeded','readyToUse':true,'schedule':{'uid':'db','number':2}} "
#define SCHEDULE                                                                    \
    "db.kind=WorkloadSnapshot db.spec={'schedule':'@daily','source':{'name':'w'}} " \
    "db.status.phase=Scheduled " MEMBER("a")
/* A snapshot of an earlier release has no status.schedule. */
#define UNMARKED "a.status.schedule=null a.metadata.name=db-19700101-000003 "

static void judge_snapshot(struct scene *s)
{
    scene_add(s, dc_scheduled_is_member(scene_get(s, "db"), scene_get(s, "a")), "member");
    scene_add(s, dc_snapshot_is_complete(scene_get(s, "a")), "complete");
}

TEST(a_label_alone_does_not_make_a_member)
{
    static const struct scene_case rows[] = {
        {"a complete member", "", "member complete"},
        {"the owner is no schedule", "db.spec.schedule=null", "-member"},
        {"no label", "a.metadata.labels=null", "-member"},
        {"another schedule's label", "a#" DC_LABEL_SCHEDULE "=other", "-member"},
        {"another namespace", "a.metadata.namespace=m", "-member"},
        {"itself a schedule", "a.spec.schedule=@daily", "-member"},
        {"another source", "a.spec.source.name=other", "-member"},
        {"another schedule's UID", "a.status.schedule.uid=other", "-member"},
        {"a snapshot of an earlier release", UNMARKED, ""},
        {"the schedule has no status", UNMARKED "db.status=null", "-member"},
        {"another name prefix", UNMARKED "a.metadata.name=mine-19700101-000003", "-member"},
        {"created together with the schedule", UNMARKED "db" CREATED(2) "a" CREATED(2), ""},
        {"created before the schedule", UNMARKED "db" CREATED(2) "a" CREATED(1), "-member"},
        {"named no later than the schedule", UNMARKED "db" CREATED(3) "a" CREATED(3),
         "-member"},
        {"created when the adoption ended",
         UNMARKED "db.status.adoptedUntil=1970-01-01T00:00:04Z a" CREATED(4), ""},
        {"created after the adoption",
         UNMARKED "db.status.adoptedUntil=1970-01-01T00:00:04Z a" CREATED(5), "-member"},
        {"failed", "a.status.phase=Failed", "-complete"},
        {"not ready", "a.status.readyToUse=false", "-complete"},
        {"being deleted", "a" DELETING, "-complete"},
        {"harmless exclusions",
         "a.status.excludedVolumes=[{'reason':'NotAClaim'},{'reason':'EphemeralVolume'}]", ""},
        {"a missing volume",
         "a.status.excludedVolumes=[{'reason':'NotAClaim'},{'reason':'Other'}]", "-complete"},
    };

    scene_check_differences(SCHEDULE, rows, DC_LEN(rows), judge_snapshot);
}

static void list_members(struct scene *s)
{
    const json_t *members = dc_scheduled_members(s->view, scene_get(s, "db"));
    const int order = dc_scheduled_compare(scene_get(s, "a"), scene_get(s, "b"));

    assert_non_null(members);
    for (size_t i = 0; i < json_array_size(members); i++)
        scene_add(s, true, "%s", dc_name(json_array_get(members, i)));
    scene_add(s, order >= 0, "reversed");
}

TEST(sequence_numbers_count_more_than_clocks)
{
    static const struct scene_case rows[] = {
        {"equal numbers and times", "", "a b"},
        {"equal numbers use the time", "a" CREATED(2) "b" CREATED(1), "b a reversed"},
        {"the number outranks the time",
         "a" CREATED(2) "b" CREATED(1) "b.status.schedule.number=3", "a b"},
        {"a higher number", "a.status.schedule.number=3", "b a reversed"},
        {"another schedule's snapshot", "a.status.schedule.uid=other", "b"},
        {"a deleted snapshot", "a" DELETING, "b"},
        {"no members", "db.metadata.name=other", ""},
    };

    scene_check(SCHEDULE MEMBER("b"), rows, DC_LEN(rows), list_members);
}

static void describe_adoption(struct scene *s)
{
    const json_t *schedule = scene_get(s, "db");

    scene_add(s, true, "%d",
              (int)dc_scheduled_find_adopted_until(schedule,
                                                   dc_scheduled_members(s->view, schedule)));
    scene_add(s,
              dc_scheduled_lacks_membership(schedule, scene_get(s, "a"),
                                            dc_json_bool(s->objects, "requested")),
              "record");
}

TEST(adoption_ends_with_the_last_unmarked_member)
{
    static const struct scene_case rows[] = {
        {"only marked members", "", "2"},
        {"another schedule's snapshot", "a.status.schedule.uid=other", "2"},
        {"an unmarked member", UNMARKED, "4"},
        {"a requested unmarked member", UNMARKED "requested=true", "4 record"},
        {"an unmarked snapshot of another source", UNMARKED "a.spec.source.name=other", "2"},
        {"the adoption ended before it", UNMARKED "db.status.adoptedUntil=1970-01-01T00:00:03Z",
         "3 record"},
        {"the adoption ended after it", UNMARKED "db.status.adoptedUntil=1970-01-01T00:00:05Z",
         "5"},
    };

    scene_check(SCHEDULE "db" CREATED(2) "a" CREATED(4), rows, DC_LEN(rows), describe_adoption);
}

static void judge_request(struct scene *s)
{
    scene_add(s, dc_scheduled_is_awaited(dc_json_at(s->objects, "e"), scene_get(s, "a")),
              "awaited");
}

#define REQUESTED                                        \
    "a.status.schedule.request=r e.status.snapshots=[] " \
    "e.spec={'destination':{},'source':{'kind':'WorkloadSnapshot','name':'db'}} "

TEST(a_requested_snapshot_is_awaited_until_it_is_stored)
{
    static const struct scene_case rows[] = {
        {"requested and not stored", "", "awaited"},
        {"no label", "a.metadata.labels=null", ""},
        {"not requested", "a.status.schedule.request=null", ""},
        {"the export has no destination", "e.spec.destination=null", ""},
        {"the export is being deleted", "e" DELETING, ""},
        {"an export of another kind", "e.spec.source.kind=VolumeSnapshot", ""},
        {"an export of another schedule", "e.spec.source.name=other", ""},
        {"the export is newer", "a" CREATED(1) "e" CREATED(2), ""},
        {"an earlier one was given up", "e.status.givenUp={'uid':'db','number':1}", "awaited"},
        {"it was given up", "e.status.givenUp={'uid':'db','number':2}", ""},
        {"another schedule's was given up", "e.status.givenUp={'uid':'other','number':2}",
         "awaited"},
        {"it is stored", "e.status.snapshots=[{'name':'a'}]", ""},
        {"an earlier one is stored", "e.status.snapshots.0.schedule={'uid':'db','number':1}",
         "awaited"},
        {"a later one is stored", "e.status.snapshots.0.schedule={'uid':'db','number':3}", ""},
    };

    scene_check(SCHEDULE REQUESTED, rows, DC_LEN(rows), judge_request);
}

TEST(a_time_beyond_the_calendar_is_left_out_of_the_name)
{
    char name[DC_SCHEDULED_NAME_SIZE];

    assert_string_equal(dc_scheduled_name("db", INT64_MAX, name), "db-");
}

TEST(only_a_scheduled_name_suggests_a_removed_schedule)
{
    assert_string_not_equal(dc_advise_on_removed_schedule("db-19700101-000001"), "");
    assert_string_equal(dc_advise_on_removed_schedule("monday"), "");
}
