// SPDX-License-Identifier: Apache-2.0
/*
 * test_exports_failing_volumes.c - when a volume pauses, and when a backup goes on without it.
 */
#include "lib/scene.h"
#include "lib/test.h"

#include <string.h>

#include "exports/transfer/failing_volumes.h"

#define IS(fact)     dc_json_bool(facts, fact)
#define TEXT(fact)   dc_json_text_or_empty(facts, fact)
#define NUMBER(fact) dc_json_int(facts, fact)

/* The time is 20000. The volume a has been failing for 15 minutes, and b is stored. */
#define BASE                                                                              \
    "a={'reason':'DeviceError','was':'volume','since':19100,'last':19990,'exists':true} " \
    "b.stored=19880 "
#define NEW      "a.was=null "
#define OUTAGE   "a.was=destination a.since=0 a.outage=19100 "
#define QUOTA    "a.quota=true "
#define WORKING  "b={'reason':'Pushing','running':true} "
#define RETRYING "a.reason=Starting a.overdue=true "
#define PAUSED   QUOTA "a.reason=Copying a.overdue=true a.paused=true "

static void build_volume(const json_t *facts, struct dc_ex_memory *m, struct dc_ex_volume *v)
{
    *m = (struct dc_ex_memory){.attaching_s = NUMBER("attaching"),
                               .listed_files = (uint64_t)NUMBER("listed"),
                               .transfer.read_bytes = (uint64_t)NUMBER("read")};
    if (TEXT("was")[0])
        m->trouble = (struct dc_ex_trouble){
            .culprit =
                strcmp(TEXT("was"), "volume") == 0 ? DC_EX_BAD_VOLUME : DC_EX_BAD_DESTINATION,
            .since_s = {[DC_EX_BAD_VOLUME] = NUMBER("since"),
                        [DC_EX_BAD_DESTINATION] = NUMBER("outage")},
            .is_in_outage = NUMBER("outage") > 0,
            .last_s = NUMBER("last"),
            .is_overdue = IS("overdue"),
            .is_paused = IS("paused"),
            .reason = "Earlier",
            .text = "earlier",
            .read_bytes = 10,
            .furthest = 20};
    *v = (struct dc_ex_volume){
        .memory = m,
        .live_uid = dc_json_str(facts, "live"),
        .delay = NUMBER("attaching") ? DC_EX_SLOW_ATTACH
                 : IS("blocked")     ? DC_EX_BLOCKED
                                     : DC_EX_NO_DELAY,
        .observed = {.now_s = 20000,
                     .node = "",
                     .obstacle = TEXT("obstacle"),
                     .failure = TEXT("failure"),
                     .exists = IS("exists"),
                     .has_own_copy = IS("exists") && !IS("foreign"),
                     .copy_is_late = IS("late"),
                     .stored_s = NUMBER("stored"),
                     .is_skipped = IS("skipped"),
                     .room = IS("quota") ? DC_QUOTA_TIGHT : DC_QUOTA_UNLIMITED},
        .plan = {.phase = IS("running") ? DC_EX_RUNNING : DC_EX_PENDING,
                 .reason = TEXT("reason"),
                 .message = "current",
                 .wake_s = NUMBER("wake") ? NUMBER("wake") : DC_EX_NEVER,
                 .deferral = IS("waits") ? DC_EX_AWAITS_QUOTA : DC_EX_NOT_DEFERRED}};
}

/* Describes the decision about a. */
static void decide(struct scene *s)
{
    const struct dc_ex_pushing p = {.has_bucket_failed = dc_json_bool(s->objects, "outage"),
                                    .can_copy_again = !dc_json_bool(s->objects, "gone")};
    struct dc_ex_memory memories[3];
    struct dc_ex_volume volumes[3];
    struct dc_ex_export x = {.volumes = volumes, .n = dc_json_at(s->objects, "c") ? 3 : 2};
    const struct dc_ex_volume *a = &volumes[1];
    const struct dc_ex_trouble *t = &memories[1].trouble;

    build_volume(dc_json_at(s->objects, "b"), &memories[0], &volumes[0]);
    build_volume(dc_json_at(s->objects, "a"), &memories[1], &volumes[1]);
    build_volume(dc_json_at(s->objects, "c"), &memories[2], &volumes[2]);
    dc_ex_handle_failing_volumes(&x, &p);
    assert_true(!volumes[0].observed.is_skipped || dc_json_bool(s->objects, "b.skipped"));
    scene_add(s, a->observed.is_skipped, "skipped: %s", t->text);
    scene_add(s, a->plan.action == DC_EX_DELETE_COPY, "delete");
    if (a->observed.is_skipped)
        return;
    assert_int_equal(t->is_in_outage, t->culprit == DC_EX_BAD_DESTINATION);
    assert_true(t->is_in_outage || t->since_s[DC_EX_BAD_DESTINATION] == 0);
    scene_add(s, !t->culprit, "healthy");
    scene_add(s, t->is_paused, "paused: %s %s", a->plan.reason, a->plan.message);
    scene_add(s, a->plan.deferral == DC_EX_KEEPS_FAILING, "deferred");
    scene_add(s, a->plan.wake_s != DC_EX_NEVER, "wake=%lld", (long long)a->plan.wake_s);
    scene_add(s, dc_json_at(s->objects, "a.read"), "read=%d/%d", (int)t->read_bytes,
              (int)t->furthest);
}

static const struct scene_case only_a_lasting_failure_of_the_volume_makes_a_backup_partial[] = {
    {"after 15 minutes", "", "skipped: current delete"},
    {"a second earlier", "a.since=19101", "wake=20001"},
    {"a new failure", NEW, "wake=20900"},
    {"its retry is due sooner", NEW "a.wake=20002", "wake=20002"},
    {"another volume is being stored", "c.running=true", "deferred"},
    {"another volume is skipped", "c.skipped=true", "skipped: current delete"},
    {"no volume is stored", "b={'skipped':true}", "deferred"},
    {"another one has just recovered", "b.stored=19881", "deferred wake=20001"},
    {"its next retry shows whether it has too", "b.stored=19881 a.wake=19999",
     "deferred wake=19999"},
    {"the volume that was stored last counts", "b.stored=19881 c.stored=5",
     "deferred wake=20001"},
    {"its last attempt is running", RETRYING "a.last=19999", "deferred"},
    {"it has failed since the other one was stored", RETRYING "b.stored=100",
     "skipped: earlier delete"},
    {"the bucket cannot be reserved", "outage=true", "wake=20900"},
    {"the bucket stays away", OUTAGE "outage=true", ""},
    {"the bucket has come back", OUTAGE, "wake=20900"},
    {"the bucket denies the upload", OUTAGE "a.reason=AccessDenied", ""},
    {"the agent retries a request",
     "a.reason=WaitingForDestination a.running=true a.blocked=true", "wake=20900"},
    {"it is uploading", NEW "a.reason=Pushing a.running=true", "healthy"},
    {"it is attaching", NEW "a.reason=Starting", "healthy"},
    {"it is attaching slowly", NEW "a.reason=Starting a.attaching=9201", "healthy"},
    {"it has been attaching for hours", NEW "a.reason=Starting a.attaching=9200",
     "skipped: current delete"},
    {"a new copy is being populated", "a.reason=Copying", "healthy"},
    {"the copy is being requested again", "a.reason=Copying a.exists=false", ""},
    {"the copy has stalled", NEW "a.reason=CopyStalled a.late=true", "skipped: current delete"},
    {"no StorageClass can restore it",
     NEW "a.exists=false a.obstacle=Unsupported b.stored=20000", "skipped: current"},
    {"the StorageClass was deleted too late to matter", NEW "a.obstacle=Unsupported",
     "wake=20900"},
    {"a live backup cannot read it", NEW "a.live=u a.failure=Unsupported b.stored=20000",
     "skipped: current delete"},
    {"a live backup retries other errors", NEW "a.live=u a.failure=DeviceError", "wake=20900"},
    {"another agent may support its snapshot", NEW "a.failure=Unsupported", "wake=20900"},
    {"the snapshot is gone", NEW "a.exists=false a.obstacle=SourceNotFound", "wake=20900"},
    {"it fails at the same place", "c.running=true a.read=20", "deferred read=20/20"},
    {"it fails earlier", "c.running=true a.read=15", "deferred read=15/20"},
    {"it got further", "a.read=21", "wake=20900 read=21/21"},
    {"it has listed more files than ever", "a.listed=21 a.read=0", "wake=20900 read=0/21"},
    {"it fails at the same file", "c.running=true a.listed=20 a.read=0", "deferred read=0/20"},
    {"it got further after listing", "a.listed=15 a.read=6", "wake=20900 read=6/21"},
    {"data flows to the bucket again", OUTAGE "outage=true a.read=11", "wake=20900 read=11/20"},
    {"the outage goes on", OUTAGE "outage=true a.read=10", "read=10/20"},
    {"the time of an outage does not count for the volume", OUTAGE "a.since=19100",
     "wake=20010"},
    {"even if it has failed for long", OUTAGE "a.since=1 a.last=0", "wake=20901"},
    {"nor does it hide earlier failures", OUTAGE "a.since=19090", "skipped: current delete"},
    {"it waits for quota", "a.running=true a.waits=true", "healthy"},
    {"it is stored", "a.stored=1 a.overdue=true", ""},
};

SCENE_TEST(only_a_lasting_failure_of_the_volume_makes_a_backup_partial, BASE, decide);

static const struct scene_case a_failing_volume_releases_its_quota[] = {
    {"the other volumes go first", "", "delete paused: DeviceError current deferred"},
    {"not yet", "a.since=19101", "wake=20001"},
    {"sooner if they wait for it", "a.since=19700 b.waits=true",
     "delete paused: DeviceError current deferred"},
    {"but not at once", "a.since=19701 b.waits=true", "wake=20001"},
    {"it uses no quota that they wait for", "a.since=19700 b.waits=true a.exists=false",
     "wake=20600"},
    {"the PVC is not its own", "a.foreign=true", "deferred"},
    {"the snapshot is gone", "gone=true", "deferred"},
    {"the bucket is away", OUTAGE "outage=true",
     "delete paused: DeviceError current wake=20300"},
    {"that pause is over", PAUSED "a.was=destination a.last=19700", "healthy"},
    {"an unreadable volume stays paused", PAUSED "a.last=100",
     "delete paused: Earlier earlier deferred"},
    {"it gets a last attempt", PAUSED "a.last=100 b.stored=19000", "healthy"},
    {"that has failed", "b.stored=1", "skipped: current delete"},
    {"all volumes fail",
     PAUSED "a.last=100 b={'was':'volume','overdue':true,'paused':true,'last':19701}",
     "delete paused: Earlier earlier deferred wake=20001"},
    {"one without a PVC delays no retry", PAUSED "a.last=100 b={'was':'volume','since':1}",
     "healthy"},
};

SCENE_TEST(a_failing_volume_releases_its_quota, BASE WORKING QUOTA, decide);
