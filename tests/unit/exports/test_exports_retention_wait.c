// SPDX-License-Identifier: Apache-2.0
/* test_exports_retention_wait.c - when stricter retention rules may delete backups. */
#include "lib/scene.h"
#include "lib/test.h"

#include <stdio.h>
#include <string.h>

#include "exports/backups/retention_wait.h"
#include "runtime/schedule/schedule.h"
#include "schedules/retention_change.h"

#define EXPORT                                                                          \
    "e.kind=VolumeExport e.metadata.generation=5 e.spec.snapshotsToKeep=3 listed=true " \
    "e.status.appliedRetention={'generation':2,'spec':{'snapshotsToKeep':3}} "          \
    "e.status.snapshots=[{'name':'a-20260131-223000'},{'name':'b-20260131-233000'},"    \
    "{'name':'c-20260201-003000','lastCopyOf':['v']}] "
#define APPLIED          "e.status.appliedRetention."
#define A                "e.status.snapshots.0."
#define C                "e.status.snapshots.2."
#define KEEP(n)          "e.spec.snapshotsToKeep=" #n " "
#define ANNOUNCES(names) "keep=3@2 until=86400 " names " DeletionPending"

static bool reconcile(struct scene *s)
{
    const json_t *export = scene_get(s, "e");
    json_t *status = json_deep_copy(json_object_get(export, "status"));
    bool may_delete;

    (void)json_object_del(status, "appliedRetention");
    (void)json_object_del(status, "pendingDeletion");
    (void)json_object_update(status, dc_json_at(s->objects, "found"));
    dc_outcome_done(&s->out);
    dc_set_status(&s->out, status);
    s->view->wall_ms = dc_json_int(s->objects, "now") * 1000;
    may_delete =
        dc_ex_follow_retention(s->view, export, dc_json_bool(s->objects, "listed"), &s->out);
    assert_false(s->out.incomplete);
    assert_true(!dc_json_at(status, "pendingDeletion") ||
                dc_json_text_or_empty(status, "pendingDeletion.confirmation")[0]);
    return may_delete;
}

static void describe_outcome(struct scene *s, bool may_delete)
{
    const json_t *status = s->out.status, *name;
    const int64_t until_s = dc_time_s(status, "pendingDeletion.time");
    size_t i;

    scene_add(s, may_delete, "deletes");
    scene_add(s, true, "keep=%d@%d",
              (int)dc_json_int(status, "appliedRetention.spec.snapshotsToKeep"),
              (int)dc_json_int(status, "appliedRetention.generation"));
    scene_add(s, until_s > 0, "until=%d", (int)until_s);
    json_array_foreach (dc_json_at(status, "pendingDeletion.backups"), i, name)
        scene_add(s, true, "%.1s", json_string_value(name));
    scene_add_outcome(s);
}

static void follow_once(struct scene *s)
{
    describe_outcome(s, reconcile(s));
}

static const struct scene_case only_stricter_rules_wait[] = {
    {"nothing has changed", "", "deletes keep=3@2"},
    {"more are kept", KEEP(4), "deletes keep=4@5"},
    {"all are kept", KEEP(null), "deletes keep=0@5"},
    {"fewer are kept", KEEP(2), ANNOUNCES("a")},
    {"a wrong confirmation", KEEP(2) "e@" DC_ANNOTATION_CONFIRM_DELETION "='5-0'",
     ANNOUNCES("a")},
    {"the bucket has not been listed since", KEEP(2) "listed=false", "keep=3@2"},
    {"none would expire", APPLIED "spec.snapshotsToKeep=4", "keep=3@5"},
    {"the list may be incomplete", APPLIED "spec.snapshotsToKeep=4 listed=false", "keep=4@2"},
    {"the first rule", APPLIED "spec={} " KEEP(2), "keep=0@2 until=86400 a DeletionPending"},
    {"one instead of two", KEEP(1) APPLIED "spec.snapshotsToKeep=2",
     "keep=2@2 until=86400 a b DeletionPending"},
    {"a period is dropped", KEEP(1) APPLIED "spec={'retention':{'yearly':1}}",
     "keep=0@2 until=86400 a b DeletionPending"},
    {"a period is shortened",
     KEEP(null) "e.spec.retention.daily=1 " APPLIED "spec={'retention':{'daily':2}}",
     "keep=0@2 until=86400 a b DeletionPending"},
    {"periods begin in another zone",
     KEEP(null) "e.spec.retention.daily=1 found.timeZone=Etc/UTC " APPLIED
                "spec={'retention':{'daily':1}}",
     "keep=0@2 until=86400 a b DeletionPending"},
    {"their zone is the same",
     KEEP(null) "e.spec.retention.daily=1 " APPLIED "spec={'retention':{'daily':1}}",
     "deletes keep=0@2"},
    {"no period depends on the zone", "found.timeZone=Etc/UTC", "deletes keep=3@5"},
    {"periods imply the last one",
     KEEP(null) "e.spec.retention.daily=1 " APPLIED "spec.snapshotsToKeep=1",
     "deletes keep=0@5"},
    {"last copies begin to expire",
     KEEP(1) APPLIED "spec.snapshotsToKeep=1 e.spec.lastCopyTTLSeconds=1",
     "keep=1@2 until=86400 a b DeletionPending"},
    {"backups are adopted", KEEP(2) APPLIED "spec.snapshotsToKeep=2 found.adoptedFrom=['u']",
     "keep=2@2 until=86400 a DeletionPending"},
    {"they were adopted before", APPLIED "spec.adoptFrom=['u'] found.adoptedFrom=['u']",
     "deletes keep=3@2"},
    {"a new export", KEEP(1) "e.status={} listed=false", "keep=1@5"},
    {"an upgrade", KEEP(1) "e.status.appliedRetention=null e.status.observedGeneration=5",
     "keep=1@5"},
    {"a change during the upgrade",
     KEEP(2) "e.status.appliedRetention=null e.status.observedGeneration=4",
     "keep=0@0 until=86400 a DeletionPending"},
};

SCENE_TEST(only_stricter_rules_wait, EXPORT, follow_once);

static const struct scene_case the_report_has_what_no_rule_keeps[] = {
    {"a base goes with its chain", C "changesSince=b", ANNOUNCES("a b")},
    {"a hold", A "hold=Marked", ANNOUNCES("b")},
    {"a missing key", A "access=KeyMissing", ANNOUNCES("b")},
    {"an archived backup", A "access=Archived", ANNOUNCES("a b")},
    {"a last copy", A "lastCopyOf=['w']", ANNOUNCES("b")},
    {"it expires later", A "lastCopyOf=['w'] e.spec.lastCopyTTLSeconds=7201", ANNOUNCES("b")},
    {"it has expired", A "lastCopyOf=['w'] e.spec.lastCopyTTLSeconds=7200", ANNOUNCES("a b")},
    {"the latest is partial", C "missingVolumes=['w']", ANNOUNCES("a")},
    {"it is degraded", C "losses=['LiveFiles']", ANNOUNCES("a")},
    {"it is damaged", C "damage=x", ANNOUNCES("a")},
    {"it is suspect", C "suspect=true", ANNOUNCES("a")},
    {"it is unreadable", C "access=Refused", ANNOUNCES("a")},
    {"a month begins in its zone", "e.spec.retention.monthly=1 e.status.timeZone=Europe/Berlin",
     ANNOUNCES("a")},
    {"an unknown zone", "e.spec.retention.monthly=1 e.status.timeZone=Nowhere",
     ANNOUNCES("a b")},
};

SCENE_TEST(the_report_has_what_no_rule_keeps, EXPORT KEEP(1), follow_once);

/* Stores the status that announces a deletion, confirms it if asked to, and applies `then`. */
static void follow_twice(struct scene *s)
{
    char change[200];

    assert_false(reconcile(s));
    const json_t *event = json_array_get(s->out.events, 0);
    const char *confirmation =
        dc_json_text_or_empty(s->out.status, "pendingDeletion.confirmation");
    dc_autofree char *text = dc_json_text(event);

    (void)snprintf(change, sizeof change, DC_ANNOTATION_CONFIRM_DELETION "=%s\"", confirmation);
    assert_non_null(strstr(text, change));
    assert_non_null(strstr(text, dc_json_text_or_empty(s->objects, "says")));
    assert_int_equal(json_object_set(scene_get(s, "e"), "status", s->out.status), 0);
    if (dc_json_bool(s->objects, "confirms"))
        assert_true(
            dc_json_put(dc_json_object_at(dc_json_at(s->objects, "e.metadata"), "annotations"),
                        DC_ANNOTATION_CONFIRM_DELETION, json_string(confirmation)));
    (void)snprintf(change, sizeof change, "%s", dc_json_text_or_empty(s->objects, "then"));
    scene_change(s, change);
    follow_once(s);
}

static const struct scene_case the_wait_ends_after_a_day_or_a_confirmation[] = {
    {"a second early",
     "then='now=86399' says='delete 1 backup after 1970-01-02T00:00:00Z, back to a-'",
     "keep=3@2 until=86400 a wake=1000"},
    {"two backups", KEEP(1) "then='now=86399' says='delete 2 backups after'",
     "keep=3@2 until=86400 a b wake=1000"},
    {"a day has passed", "then='now=86400'", "keep=2@5"},
    {"a restart keeps the time", "then='now=86399 listed=false'",
     "keep=3@2 until=86400 a wake=1000"},
    {"the change is reverted", "then='" KEEP(3) "'", "deletes keep=3@2"},
    {"a further change starts again", "then='now=86400 " KEEP(1) "'",
     "keep=3@2 until=172800 a b DeletionPending"},
    {"it is confirmed", "confirms=true e.metadata.generation=19", "keep=2@19"},
    {"other fields have changed since",
     "confirms=true then='e.metadata.generation=6 " APPLIED "generation=5'", "keep=2@6"},
    {"other rules were confirmed", "confirms=true then='" KEEP(1) "'", ANNOUNCES("a b")},
    {"another export was confirmed", "confirms=true then='e.metadata.uid=x'", ANNOUNCES("a")},
    {"the rules were raised in between", "confirms=true then='" APPLIED "generation=6'",
     "keep=3@6 until=86400 a DeletionPending"},
};

SCENE_TEST(the_wait_ends_after_a_day_or_a_confirmation, EXPORT KEEP(2), follow_twice);
