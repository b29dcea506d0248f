// SPDX-License-Identifier: Apache-2.0
/* test_exports_captures.c - what agents learn about a volume, and what their reads show. */
#include "lib/scene.h"
#include "lib/test.h"

#include <string.h>

#include "exports/transfer/capture_facts.h"
#include "exports/transfer/read_reports.h"
#include "runtime/storage/traits.h"
#include "schedules/change_tracking.h"

/* --- Captures --- */

#define AT(second) "1970-01-01T00:00:" #second "Z "
/* The WorkloadSnapshot sN has the VolumeSnapshot vN, whose content is cN. */
// clang-format off
#define SNAPSHOT(n) \
    "s" #n ".kind=WorkloadSnapshot s" #n ".metadata.creationTimestamp=" AT(21) \
    "s" #n ".status.startTime=" AT(20) \
    "s" #n ".status.volumes=[{'claimName':'data','volumeSnapshotName':'v" #n "'," \
    "'sourceID':'data/pv','claim':{'spec':{'volumeMode':'Block'}}}] " \
    "v" #n ".kind=VolumeSnapshot v" #n ".status.boundVolumeSnapshotContentName=c" #n " " \
    "v" #n ".metadata.creationTimestamp=" AT(30) \
    "c" #n "={'kind':'VolumeSnapshotContent','spec':{'driver':'d','source':" \
    "{'volumeHandle':'h'},'volumeSnapshotRef':{'uid':'v" #n "'}},'status':{'readyToUse':true," \
    "'snapshotHandle':'h" #n "','restoreSize':4096,'creationTime':" #n "}} "
#define BACKUP \
    SNAPSHOT(1) SNAPSHOT(2) \
    "data.kind=PersistentVolumeClaim data.spec.volumeName=pv " \
    "pv.kind=PersistentVolume pv.spec.csi.driver=d " \
    "d.kind=CSIDriver d@" DC_ANNOTATION_CHANGED_BLOCK_TRACKING "='true' " \
    "e.kind=VolumeExport e.spec.destination.changesSince=s1 "
// clang-format on
#define ITEM(n) "s" #n ".status.volumes.0."
#define COPY    "copy.kind=PersistentVolumeClaim copy.metadata.creationTimestamp="
#define CLONE                                                                \
    "clone.kind=Clone clone.metadata.name=copy clone.metadata.generation=1 " \
    "clone.metadata.creationTimestamp=" AT(                                  \
        30) "clone.spec.source={'kind':'VolumeSnapshot','name':'v2'} "
#define COPIED COPY AT(30) CLONE
#define KNOWN  "source time=20 snapshot"
#define ASKS   KNOWN " ask:d,h1,v2,4096"

static struct dc_ex_capture_facts observe(struct scene *s, const char *snapshot)
{
    return dc_ex_observe_capture(s->view, scene_get(s, "e"), scene_get(s, snapshot), "data",
                                 strcmp(snapshot, "s2") == 0 ? scene_get(s, "copy") : NULL);
}

static void describe_capture(struct scene *s)
{
    static const char *const causes[] = {"exist",   "another", "older",
                                         "resized", "moved",   "hiddenChanges"};
    const struct dc_ex_capture_facts f = observe(s, "s2");

    scene_add(s, f.origin.source_id[0], "source");
    scene_add(s, f.origin.time_s != 0, "time=%lld", (long long)f.origin.time_s);
    scene_add(s, f.origin.snapshot_id[0], "snapshot");
    for (size_t i = 0; f.obstacle && i < DC_LEN(causes); i++)
        scene_add(s, strstr(f.obstacle, causes[i]), "%s", causes[i]);
    if (!f.base_handle)
        return;
    scene_add(s, true, "ask:%s,%s,%s,%lld", f.driver, f.base_handle, f.target_name,
              (long long)f.capacity_bytes);
    assert_string_equal(f.base_snapshot_id, observe(s, "s1").origin.snapshot_id);
}

static const struct scene_case the_driver_is_asked_only_about_the_base_of_the_same_pv[] = {
    {"all is well", "", ASKS},
    {"a full backup", "e.spec.destination.changesSince=null", KNOWN},
    {"no trait", "d=null", KNOWN},
    {"a file system", ITEM(2) "claim.spec.volumeMode=Filesystem", KNOWN},
    {"the base is gone", "s1=null", KNOWN " exist"},
    {"it lacks the PVC", ITEM(1) "claimName=logs", KNOWN " exist"},
    {"its VolumeSnapshot is gone", "v1=null", KNOWN " exist"},
    {"its content is not ready", "c1.status.readyToUse=false", KNOWN " exist"},
    {"its content has no handle", "c1.status.snapshotHandle=null", KNOWN " exist"},
    {"its content is another's", "c1.spec.volumeSnapshotRef.uid=x", KNOWN " exist"},
    {"the PVC was restored", ITEM(1) "sourceID=old/pv", KNOWN " moved"},
    {"a base of an earlier release", ITEM(1) "sourceID=null", KNOWN " moved"},
    {"another driver", "c1.spec.driver=x", KNOWN " another"},
    {"another handle", "c1.spec.source.volumeHandle=x", KNOWN " another"},
    {"a base of the same time", "c1.status.creationTime=2", KNOWN " older"},
    {"a later base", "c1.status.creationTime=3", KNOWN " older"},
    {"a smaller base", "c1.status.restoreSize=512", KNOWN " resized"},
    {"the driver has hidden a change", "e.status.hiddenChanges=[{'driver':'d'}]",
     KNOWN " hiddenChanges"},
    {"it did so in another namespace",
     "o.kind=VolumeExport o.metadata.namespace=other o.status.hiddenChanges=[{'driver':'d'}]",
     ASKS},
    {"a pre-provisioned base", "c1.spec.source={'snapshotHandle':'h1'}", KNOWN " another"},
    {"a pre-provisioned snapshot", "c2.spec.source={'snapshotHandle':'h2'}", ""},
    {"the temporary PVC exists", COPIED, ASKS},
    {"the VolumeSnapshot was replaced since", COPIED "v2.metadata.creationTimestamp=" AT(31),
     ""},
    {"the Clone is gone", COPY AT(30), ""},
    {"it was replaced", COPIED "clone.metadata.creationTimestamp=" AT(31), ""},
    {"it was edited", COPIED "clone.metadata.generation=2", ""},
    {"it is of another snapshot", COPIED "clone.spec.source.name=v1", ""},
    {"it is of a PVC", COPIED "clone.spec.source.kind=PersistentVolumeClaim", ""},
    {"it is of another namespace", COPIED "clone.spec.source.namespace=other", ""},
    {"the VolumeSnapshot is gone", "v2=null", ""},
    {"the WorkloadSnapshot is gone", "s2=null", ""},
    {"it is of an earlier release", ITEM(2) "sourceID=null", ""},
    {"a copy", ITEM(2) "volumeSnapshotName=null " ITEM(2) "copyName=c", "source time=20"},
    {"live files", "s2.spec.copy.consistency=Live " ITEM(2) "copyName=c", ""},
};
SCENE_TEST(the_driver_is_asked_only_about_the_base_of_the_same_pv, BACKUP, describe_capture);

static void describe_time(struct scene *s)
{
    scene_add(s, true, "%lld", (long long)observe(s, "s2").origin.time_s);
}

static const struct scene_case the_capture_time_is_that_of_the_earliest_clock[] = {
    {"the controller's", ITEM(2) "creationTime=" AT(40), "20"},
    {"the API server's", "s2.metadata.creationTimestamp=" AT(10), "10"},
    {"the storage's", ITEM(2) "creationTime=" AT(01), "1"},
    {"it is unknown", "s2.status.startTime=null", "0"},
};
SCENE_TEST(the_capture_time_is_that_of_the_earliest_clock, BACKUP, describe_time);

static void compare_ids(struct scene *s)
{
    const struct dc_ex_origin a = observe(s, "s1").origin, b = observe(s, "s2").origin;

    scene_add(s, strcmp(a.source_id, b.source_id) == 0, "same-source");
    scene_add(s, strcmp(a.snapshot_id, b.snapshot_id) == 0, "same-snapshot");
}

static const struct scene_case ids_differ_if_the_storage_does[] = {
    {"two snapshots of a volume", "", "same-source"},
    {"an undo has brought back the PV", ITEM(1) "sourceID=old/pv", ""},
    {"another handle", "c1.spec.source.volumeHandle=x", ""},
    {"one snapshot", "c1.status.snapshotHandle=h2", "same-source same-snapshot"},
    {"the same handle in another driver", "c1.status.snapshotHandle=h2 c1.spec.driver=x",
     "same-source"},
};
SCENE_TEST(ids_differ_if_the_storage_does, BACKUP, compare_ids);

/* --- Reads --- */

TEST(reads_are_summed_and_only_a_disk_blames_its_driver)
{
    Decant__V1alpha1__ExportStatus status = DECANT__V1ALPHA1__EXPORT_STATUS__INIT;
    Decant__V1alpha1__ReadSummary summary = DECANT__V1ALPHA1__READ_SUMMARY__INIT;

    status.size = 100;
    assert_null(dc_ex_describe_reads(&status, "d", "down"));
    status.read_summary = &summary;
    summary.found_hidden_change = true;
    json_t *disk = dc_ex_describe_reads(&status, "d", "down");

    assert_string_equal(dc_json_str(disk, "driver"), "d");
    status.tree = true;
    summary.bytes_skipped = 70;
    summary.files_skipped = 3;
    json_t *files = dc_ex_describe_reads(&status, "d", "down");

    assert_null(dc_json_at(files, "driver"));
    assert_null(dc_json_at(files, "trackingError"));
    dc_autojson json_t *volumes = json_pack("[{ss so} {ss} {ss so}]", "name", "a", "reads",
                                            files, "name", "b", "name", "c", "reads", disk);
    dc_autojson json_t *sum = dc_ex_sum_reads(volumes);

    assert_int_equal(dc_json_int(sum, "readBytes"), 130);
    assert_int_equal(dc_json_int(sum, "skippedBytes"), 70);
    assert_int_equal(dc_json_int(sum, "skippedFiles"), 3);
    assert_string_equal(dc_json_str(sum, "trackingError"), "PVC c: down");
}

#define FOUND   "child.status.push.volumes.0.reads={'foundHiddenChange':true,'driver':'d'} "
#define LISTED  "e.status.hiddenChanges=[{'backup':'s1','volume':'data','driver':'d'}] "
#define CONFIRM "e@" DC_ANNOTATION_ACKNOWLEDGE_HIDDEN_CHANGE "="

static void report_child(struct scene *s)
{
    const json_t *change;
    size_t i;

    dc_set_status(&s->out, json_object());
    dc_ex_report_child_reads(scene_get(s, "e"), scene_get(s, "child"), &s->out);
    scene_add(s, true, "last:%s", dc_json_text_or_empty(s->out.status, "lastReads.backup"));
    json_array_foreach (dc_json_at(s->out.status, "hiddenChanges"), i, change)
        scene_add(s, true, "%s:%s", dc_json_str(change, "backup"),
                  dc_json_str(change, "driver"));
    scene_add_outcome(s);
}

static const struct scene_case a_hidden_change_is_listed_until_it_is_acknowledged[] = {
    {"a backup is running", "", "last:s1"},
    {"it is stored", "child.status.push.completionTime=t", "last:s2"},
    {"by an old agent", "child.status.push={'completionTime':'t'}", "last:"},
    {"it finds a change", FOUND, "last:s1 s2:d HiddenChange"},
    {"that is reported once", FOUND LISTED "e.status.hiddenChanges.0.backup=s2",
     "last:s1 s2:d"},
    {"the child is gone", LISTED "child=null", "last:s1 s1:d"},
    {"a second change", FOUND LISTED, "last:s1 s1:d s2:d HiddenChange"},
    {"it is acknowledged", LISTED CONFIRM "s1", "last:s1"},
    {"while the child exists", FOUND CONFIRM "s2", "last:s1"},
    {"another one was", LISTED CONFIRM "s0", "last:s1 s1:d"},
    {"an earlier one was", FOUND CONFIRM "s1", "last:s1 s2:d HiddenChange"},
};
SCENE_TEST(a_hidden_change_is_listed_until_it_is_acknowledged,
           "e.kind=VolumeExport e.status.lastReads.backup=s1 child.kind=VolumeExport "
           "child.spec.source.name=s2 "
           "child.status.push={'reads':{'readBytes':1},'volumes':[{'name':'data'}]} ",
           report_child);

TEST(the_reads_of_all_volumes_are_added_up)
{
    Decant__V1alpha1__ReadSummary summary = {.files_read = 7,
                                             .files_changed = 2,
                                             .files_recent = 1,
                                             .files_skipped = 90,
                                             .bytes_skipped = 800,
                                             .full_read_reason = (char[]){""}};
    const Decant__V1alpha1__ExportStatus status = {.size = 1000, .read_summary = &summary};
    dc_autojson json_t *volume =
        json_pack("{ss so}", "name", "data", "reads", dc_ex_describe_reads(&status, "", ""));
    dc_autojson json_t *volumes = json_pack("[OO]", volume, volume),
                       *sum = dc_ex_sum_reads(volumes);
    dc_autofree char *text = json_dumps(sum, JSON_COMPACT);

    assert_string_equal(text, "{\"readBytes\":400,\"skippedBytes\":1600,\"readFiles\":14,"
                              "\"changedFiles\":4,\"recentFiles\":2,\"skippedFiles\":180}");
}
