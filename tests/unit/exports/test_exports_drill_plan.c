// SPDX-License-Identifier: Apache-2.0
/* test_exports_drill_plan.c - when a restore test runs, and what it concludes about a backup. */
#include "lib/scene.h"
#include "lib/test.h"

#include <stdio.h>
#include <string.h>

#include "exports/drills/drill.h"

#define AT(hour) "1970-01-01T" #hour ":00:00Z "
#define DRILL    "e.status.drill."
#define EXPORT                                                                          \
    "e.kind=VolumeExport e.spec.drill={'schedule':'0 */2 * * *','timeoutSeconds':600} " \
    "list=[{'name':'a'},{'name':'b'}] now=3600 "
#define STARTED DRILL "id=7 " DRILL "enabledTime=" AT(01) DRILL "startTime=" AT(01)
#define RUNNING                                                                              \
    STARTED "memory={'id':7,'backup':'b','volumes':[{'name':'data'}]} volume=filling " DRILL \
            "running.backup=b " DRILL "running.startTime=" AT(01)
#define CHILD(reason) "child.status.conditions=[{'type':'Ready','reason':'" reason "'}] "
#define EXPIRED       "list.0.lastVerified=true list.0.restoreTime=" AT(01)
#define PROVEN        "e.status.lastRestoreTime=" AT(01)
#define FAILED \
    DRILL "failure={'message':'denied','count':2,'retryTime':'1970-01-01T01:30:00Z'} "
#define WAS_WAITING \
    "e.status.conditions=[{'type':'Proven','reason':'DrillWaiting','message':'quota'}] "
#define COPY_TEXT(to, path) \
    (void)snprintf(to, sizeof(to), "%s", dc_json_text_or_empty(facts, path))

static const json_t *facts;

__typeof__(dc_ex_drill_observe_volume) __wrap_dc_ex_drill_observe_volume;
void __wrap_dc_ex_drill_observe_volume(struct dc_view *v, const json_t *export,
                                       const char *name, const json_t *volume,
                                       struct dc_ex_drill_volume *ret)
{
    static const char *const states[] = {"",       "absent",  "filling", "hindered",
                                         "filled", "damaged", "failed"};

    (void)v, (void)export;
    assert_true(volume && name[0]);
    while (!dc_json_text_is(facts, "volume", states[ret->state]))
        ret->state++;
    COPY_TEXT(ret->why, ret->state == DC_EX_DRILL_FILLED ? "differs" : "volume");
    ret->progress_s = dc_json_int(facts, "progress");
}

__typeof__(dc_ex_drill_find_leftovers) __wrap_dc_ex_drill_find_leftovers;
void __wrap_dc_ex_drill_find_leftovers(struct dc_view *v, const json_t *export,
                                       const char *name, struct dc_ex_drill_leftovers *ret)
{
    (void)v, (void)export, (void)name;
    ret->import = dc_json_at(facts, "left.import");
    ret->remain = dc_json_at(facts, "left");
    COPY_TEXT(ret->why, "left.why");
}

static void describe_drill(struct scene *s, const struct dc_ex_drill *d)
{
    static const char *const steps[] = {"", "delete", "load", "create"};
    const json_t *status = s->out.status, *entry;
    const json_t *proven =
        dc_json_find(json_object_get(status, "conditions"), "type", "Proven");
    const json_t *running = dc_json_at(status, "drill.running"),
                 *failure = dc_json_at(status, "drill.failure");
    size_t i;

    scene_add(s, proven, "%s/%s", dc_json_str(proven, "status"), dc_json_str(proven, "reason"));
    scene_add(s, running, "backup=%s id=%d older=%d volume=%d", dc_json_str(running, "backup"),
              (int)dc_json_int(status, "drill.id"), (int)dc_json_int(running, "older"),
              (int)dc_json_int(running, "volume"));
    scene_add(s, dc_json_at(status, "drill.request"), "request=%s",
              dc_json_str(status, "drill.request"));
    scene_add(s, json_object_get(running, "progressTime"), "progress=%d",
              (int)dc_time_s(running, "progressTime"));
    scene_add(s, failure, "failures=%d retry=%d", (int)dc_json_int(failure, "count"),
              (int)dc_time_s(failure, "retryTime"));
    scene_add(s, dc_json_at(status, "drill.differences"), "(%s)",
              dc_json_str(status, "drill.differences"));
    scene_add(s, dc_json_at(status, "drill.completionTime"), "complete");
    json_array_foreach (d->list, i, entry)
        scene_add(s, dc_json_at(entry, "drillTime"), "%s:%s", dc_json_str(entry, "name"),
                  dc_json_text_or_empty(entry, "damage")[0] ? "damaged"
                  : dc_json_at(entry, "restoreTime")        ? "restored"
                                                            : "tried");
    scene_add(s, dc_ex_drill_choose_step(d) != DC_EX_DRILL_STEP_NONE, "%s",
              steps[dc_ex_drill_choose_step(d)]);
    scene_add_outcome(s);
    assert_int_equal(dc_time_s(status, "lastRestoreTime"), d->restored_s);
    assert_int_equal(d->name[0] != '\0', running != NULL);
    assert_true(!running || (dc_json_at(status, "drill.startTime") && d->due_s == DC_EX_NEVER));
    scene_add(s, dc_json_bool(json_array_get(d->list, 1), "suspect"), "b:suspect");
    assert_string_equal(d->memory->backup, dc_json_text_or_empty(running, "backup"));
    assert_int_equal(d->memory->id, dc_json_int(status, "drill.id"));
    scene_add(
        s,
        !strstr(dc_json_text_or_empty(proven, "message"), dc_json_text_or_empty(facts, "says")),
        "%s", dc_json_str(proven, "message"));
}

/* The condition's message must contain the scene's `says`. */
static void advance(struct scene *s)
{
    facts = s->objects;
    DC_AUTO(dc_ex_drill_memory_done)
    struct dc_ex_drill_memory m = {.id = dc_json_int(facts, "memory.id"),
                                   .volumes = json_incref(dc_json_at(facts, "memory.volumes")),
                                   .is_damage = dc_json_bool(facts, "memory.is_damage")};
    DC_AUTO(dc_ex_drill_done)
    struct dc_ex_drill d = {.view = s->view,
                            .export = scene_get(s, "e"),
                            .memory = &m,
                            .list = dc_json_at(facts, "list"),
                            .child = dc_json_at(facts, "child"),
                            .demand = dc_json_bool(facts, "lacks_quota")   ? DC_EX_LACKS_QUOTA
                                      : dc_json_bool(facts, "takes_quota") ? DC_EX_TAKES_QUOTA
                                                                           : DC_EX_NO_DEMAND};

    COPY_TEXT(m.backup, "memory.backup");
    COPY_TEXT(m.obstacle, "memory.obstacle");
    if (dc_json_bool(facts, "memory.is_cut"))
        m.obstacle[strlen(m.obstacle) - 1] = '\0';
    COPY_TEXT(m.failure.reason, "memory.failure");
    COPY_TEXT(m.failure.text, "memory.failure");
    s->view->wall_ms = dc_json_int(facts, "now") * 1000;
    if (dc_json_at(facts, "overdue_ms")) {
        s->view->awaited = "drill";
        s->view->awaited_since_ms =
            s->view->now_ms - (uint64_t)dc_json_int(facts, "overdue_ms");
    }
    dc_set_status(&s->out, json_pack("{sO}", "snapshots", d.list));
    dc_ex_drill_advance(&d, &s->out);
    if (s->out.incomplete) {
        scene_add(s, true, "discarded");
        return;
    }
    dc_ex_drill_report(&d, &s->out);
    if (dc_json_bool(facts, "timer"))
        dc_ex_drill_set_timer(&d, &s->out);
    describe_drill(s, &d);
}

TEST(a_drill_starts_when_it_is_due)
{
    static const struct scene_case rows[] = {
        {"the first drill", "timer=true says='into PVC drill-'",
         "False/Restoring backup=b id=3600 older=0 volume=0 load wake=601000"},
        {"suspicion spreads without drills",
         "e.spec.drill=null list.0.suspect=true list.1.changesSince=a", "b:suspect"},
        {"IDs increase despite the clock", DRILL "id=5000",
         "False/Restoring backup=b id=5001 older=0 volume=0 load"},
        {"drills are disabled", "e.spec.drill=null timer=true", ""},
        {"the last verified backup has expired", EXPIRED "e.spec.drill=null now=90000",
         "False/Restoring backup=b id=90000 older=0 volume=0 load"},
        {"it was verified less than a day ago",
         EXPIRED "e.spec.drill=null now=89999 timer=true", "False/NotRestored wake=1000"},
        {"a drill began less than a day ago",
         EXPIRED STARTED DRILL "startTime=" AT(02) "e.spec.drill.schedule=@manual now=90000",
         "False/NotRestored"},
        {"that drill has failed", EXPIRED STARTED FAILED "e.spec.drill=null now=5400",
         "False/DrillFailed backup=b id=5400 older=0 volume=0 failures=2 retry=5400 load"},
        {"a scheduled drill will verify its successor", EXPIRED STARTED PROVEN "timer=true",
         "True/Restored wake=3600000"},
        {"leftovers of disabled drills", "e.spec.drill=null left.import={}", "delete"},
        {"an invalid schedule", "e.spec.drill.schedule=never says=spec.drill",
         "False/InvalidSchedule InvalidSchedule"},
        {"no backup exists", "list=[] timer=true says='no drill'",
         "False/NotRestored wake=11401000"},
        {"the next drill is not due", STARTED PROVEN "timer=true says=" AT(01),
         "True/Restored wake=3600000"},
        {"the next drill is due", STARTED PROVEN "now=7200",
         "True/Restoring backup=b id=7200 older=0 volume=0 load"},
        {"the last drill found differences", STARTED PROVEN DRILL "differences=ACL",
         "True/Restored (ACL)"},
        {"the next drill forgets them", STARTED PROVEN DRILL "differences=ACL now=7200",
         "True/Restoring backup=b id=7200 older=0 volume=0 load"},
        {"a retry is not due", STARTED PROVEN FAILED "says=denied",
         "False/DrillFailed failures=2 retry=5400"},
        {"a retry is due", STARTED FAILED "now=5400",
         "False/DrillFailed backup=b id=5400 older=0 volume=0 failures=2 retry=5400 load"},
        {"just before it is overdue", STARTED "now=15000 list=[] timer=true",
         "False/NotRestored wake=1000"},
        {"overdue without a backup", STARTED "now=15001 list=[] says='no backup'",
         "False/DrillOverdue DrillOverdue"},
        {"overdue because of leftovers", STARTED "now=15001 list=[] left.why=stuck says=stuck",
         "False/DrillOverdue DrillOverdue"},
        {"overdue after failures", STARTED FAILED "now=15001 list=[] says=denied",
         "False/DrillOverdue failures=2 retry=5400 DrillOverdue"},
        {"overdue, and starting now", STARTED "now=15001 says=running",
         "False/DrillOverdue backup=b id=15001 older=0 volume=0 load DrillOverdue"},
        {"a later completion moves the deadline",
         STARTED "now=15001 list=[] " DRILL "completionTime=" AT(03),
         "False/NotRestored complete"},
        {"a backup cannot copy its volumes", STARTED CHILD("CopyFailed"), "False/NotRestored"},
    };

    scene_check(EXPORT, rows, DC_LEN(rows), advance);
}

#define MANUAL    "e.spec.drill.schedule='@manual' "
#define REQUESTED "e.spec.drill.request=new "

TEST(a_request_starts_one_drill)
{
    static const struct scene_case rows[] = {
        {"no request", MANUAL, "False/NotRestored"},
        {"a request", MANUAL REQUESTED,
         "False/Restoring backup=b id=3600 older=0 volume=0 request=new load"},
        {"a request without a backup", MANUAL REQUESTED "list=[]", "False/NotRestored"},
        {"a request that was served long ago",
         MANUAL REQUESTED STARTED PROVEN DRILL "request=new now=999999",
         "True/Restored request=new"},
        {"a request between scheduled drills", REQUESTED STARTED PROVEN,
         "True/Restoring backup=b id=3600 older=0 volume=0 request=new load"},
        {"a new request", REQUESTED STARTED PROVEN DRILL "request=old",
         "True/Restoring backup=b id=3600 older=0 volume=0 request=new load"},
        {"a request that was served", REQUESTED STARTED PROVEN DRILL "request=new",
         "True/Restored request=new"},
        /* A drill that is already running may have begun before the latest backup. */
        {"a request during a drill", REQUESTED RUNNING,
         "False/Restoring backup=b id=7 older=0 volume=0"},
    };

    scene_check(EXPORT, rows, DC_LEN(rows), advance);
}

#define CONTINUES "False/Restoring backup=b id=7 older=0 volume=0"
#define UNDECIDED "False/DrillFailed failures=1 retry=7200 b:tried DrillFailed"
#define TIMED_OUT "False/DrillFailed failures=1 retry=7801 b:tried DrillFailed"
#define DAMAGED   "False/Damaged complete b:damaged BackupDamaged"

TEST(only_a_restore_of_every_volume_is_a_success)
{
    static const struct scene_case rows[] = {
        {"the volume is being populated", "", CONTINUES},
        {"its state is unknown", "volume=null", CONTINUES},
        {"the last volume is restored", FAILED "volume=filled",
         "True/Restored complete b:restored BackupRestored"},
        {"another volume follows", "volume=filled memory.volumes=[{},{}]",
         "False/Restoring backup=b id=7 older=0 volume=1"},
        {"the storage causes differences", "volume=filled differs=ACL",
         "True/Restored (backup b, volume data: ACL) complete b:restored RestoreDiffers "
         "BackupRestored"},
        {"an earlier volume differed too",
         "volume=filled differs=ACL " DRILL "differences=first",
         "True/Restored (first) complete b:restored RestoreDiffers BackupRestored"},
        {"the memory is of another drill", "volume=filled memory.id=6", CONTINUES " load"},
        {"the memory is of another backup", "volume=filled memory.backup=a", CONTINUES " load"},
        {"an older backup follows", "volume=filled e.spec.drill.olderBackups=1",
         "True/Restoring backup=a id=3600 older=1 volume=0 b:restored load BackupRestored"},
        {"an older backup is restored", "volume=filled " DRILL "running.older=1",
         "False/NotRestored complete b:restored BackupRestored"},
        {"the backup was deleted meanwhile",
         "volume=filled list=[{'name':'a'}] e.spec.drill.olderBackups=1",
         "False/NotRestored complete"},
        {"a volume is damaged", PROVEN "volume=damaged says='volume data: damaged'", DAMAGED},
        {"the manifests are damaged", "memory.obstacle=x memory.is_damage=true", DAMAGED},
        {"the manifests cannot be used", "memory.obstacle=x", UNDECIDED},
        {"the reason is cut inside a character", "memory.obstacle=\u00e9 memory.is_cut=true",
         "discarded"},
        {"a volume fails", "volume=failed says='volume data: failed'", UNDECIDED},
        {"a third failure", "volume=failed " FAILED,
         "False/DrillFailed failures=3 retry=18000 b:tried DrillFailed"},
        {"at the timeout", "now=4200", CONTINUES},
        {"after the timeout", "now=4201 says='raise it'", TIMED_OUT},
        {"after the timeout, while restoring",
         "now=4201 says='raise it' " WAS_WAITING "e.status.conditions.0.reason=Restoring",
         TIMED_OUT},
        {"a timeout behind an earlier drill", "now=4201 left={} says='earlier drill'",
         TIMED_OUT},
        {"a timeout with leftovers and a quota", "now=4201 left={} says=quota " WAS_WAITING,
         TIMED_OUT},
        {"a timeout under a quota", "now=4201 says=quota " WAS_WAITING, TIMED_OUT},
        {"a timeout of a hindered volume",
         "now=4201 volume=hindered says=hindered " WAS_WAITING, TIMED_OUT},
    };

    scene_check(EXPORT RUNNING, rows, DC_LEN(rows), advance);
}

#define LIMITED "e.spec.drill.timeoutSeconds=21600 "
#define STALLED "False/DrillFailed failures=1 retry=28801 b:tried DrillFailed"

TEST(only_a_users_timeout_ends_a_drill_that_makes_progress)
{
    static const struct scene_case rows[] = {
        {"at six hours without progress", "now=25200 timer=true", CONTINUES " wake=1000"},
        {"after six hours, within the grace period", "now=25201 timer=true",
         CONTINUES " wake=300000"},
        {"after the grace period",
         "now=25201 overdue_ms=300000 says='no progress for 6 hours: filling'", STALLED},
        {"stalled by a quota", "now=25201 overdue_ms=300000 says='hours: quota' " WAS_WAITING,
         STALLED},
        {"the last progress is too old", "now=25201 overdue_ms=300000 progress=4199", STALLED},
        {"the last progress is recent enough", "now=25201 overdue_ms=300000 progress=4200",
         CONTINUES " progress=4200"},
        {"the status records recent progress",
         "now=25201 overdue_ms=300000 " DRILL "running.progressTime=" AT(02),
         CONTINUES " progress=7200"},
        {"a finished volume counts as progress",
         "now=25201 volume=filled memory.volumes=[{},{}]",
         "False/Restoring backup=b id=7 older=0 volume=1 progress=25201"},
        {"at the user's timeout", LIMITED "now=25200 progress=25000", CONTINUES},
        {"after the user's timeout, despite progress",
         LIMITED "now=25201 says='remove it' " DRILL "running.progressTime=" AT(02), STALLED},
    };

    scene_check(EXPORT RUNNING "e.spec.drill.timeoutSeconds=null", rows, DC_LEN(rows), advance);
}

TEST(a_drill_waits_for_backups_and_leftovers)
{
    static const struct scene_case rows[] = {
        {"the PVC is missing", "volume=absent", CONTINUES " create"},
        {"leftovers delay the PVC", "volume=absent left={}", CONTINUES},
        {"a backup's copy delays the PVC", "volume=absent " CHILD("Copying"), CONTINUES},
        {"a running drill continues beside a copy", CHILD("Copying"), CONTINUES},
        {"an old failure while it runs", "memory.failure=denied", CONTINUES},
        {"creating the PVC is denied", "volume=absent memory.failure=denied says=denied",
         "False/DrillWaiting backup=b id=7 older=0 volume=0 create DrillWaiting"},
        {"a hindered drill yields to a copy", "volume=hindered " CHILD("Copying"),
         "False/Restoring backup=b id=8 older=0 volume=0 load"},
        {"unless it has made progress", "volume=hindered progress=1 " CHILD("Copying"),
         "False/DrillWaiting backup=b id=7 older=0 volume=0 DrillWaiting"},
        {"it yields to a stalled copy", CHILD("CopyStalled"),
         "False/DrillWaiting backup=b id=8 older=0 volume=0 load DrillWaiting"},
        {"it yields to a backup that waits for quota", "lacks_quota=true",
         "False/DrillWaiting backup=b id=8 older=0 volume=0 load DrillWaiting"},
        {"it leaves the quota to a backup that is taking it", "volume=absent takes_quota=true",
         "False/Restoring backup=b id=7 older=0 volume=0"},
        {"it yields to a failed copy", "volume=hindered " CHILD("CopyFailed"),
         "False/DrillWaiting backup=b id=8 older=0 volume=0 load DrillWaiting"},
        {"waiting keeps an earlier success", "volume=hindered " PROVEN WAS_WAITING,
         "True/DrillWaiting backup=b id=7 older=0 volume=0"},
        {"waiting keeps an earlier failure", "volume=hindered " PROVEN WAS_WAITING FAILED,
         "False/DrillWaiting backup=b id=7 older=0 volume=0 failures=2 retry=5400"},
    };

    scene_check(EXPORT RUNNING, rows, DC_LEN(rows), advance);
}

TEST(a_drill_releases_its_references)
{
    dc_autojson json_t *value = json_array();
    struct dc_ex_drill_memory m = {.id = 7, .volumes = json_incref(value)};

    dc_ex_drill_done(&(struct dc_ex_drill){.status = json_incref(value)});
    dc_ex_drill_memory_done(&m);
    assert_int_equal(value->refcount, 1);
    assert_int_equal(m.id, 0);
}
