// SPDX-License-Identifier: Apache-2.0
/* test_upgrade_exception.c - which schedules have an exception, and when it ends. */
#include "shared/volumes/upgrade_exception.h"

#include <stdio.h>

#include "lib/scene.h"
#include "lib/test.h"
#include "runtime/names.h"

#define DAY(n) "2026-01-0" #n "T00:00:00Z "
#define VOLUME "run.status.volumes.0."

/* The schedule db has copied the PVC data under an earlier release, and `export` has stored it. */
#define EARLIER                                                                                \
    "class.kind=StorageClass class.provisioner=d other.kind=StorageClass other.provisioner=d " \
    "pv.kind=PersistentVolume "                                                                \
    "pv.spec={'storageClassName':'class','csi':{'driver':'d'},'claimRef':{'uid':'data'}} "     \
    "data.kind=PersistentVolumeClaim data.spec.volumeName=pv "                                 \
    "db.kind=WorkloadSnapshot db.spec={'schedule':'@daily','source':{}} "                      \
    "db.status.phase=Scheduled db.metadata.creationTimestamp=" DAY(                            \
        1) "run.kind=WorkloadSnapshot run.spec.source={} run#" DC_LABEL_SCHEDULE "=db "        \
           "run.metadata.creationTimestamp=" DAY(                                              \
               2) "run.status={'phase':'Succeeded','schedule':{'uid':'db'},'volumes':[{'"      \
                  "claimName':'data', "                                                        \
                  "'claimUID':'data','copyName':'copy','claim':{'spec':{'storageClassName':'"  \
                  "class'}}}]} "                                                               \
                  "export.kind=VolumeExport "                                                  \
                  "export.spec={'source':{'name':'db'},'destination':{}} "                     \
                  "export.status={'phase':'Scheduled','snapshots':[{}]} "                      \
                  "export.status.snapshots.0.completionTime=" DAY(                             \
                      2) "export.metadata.creationTimestamp=" DAY(2)

static void describe_record(struct scene *s, const char *key, const json_t *record)
{
    const json_t *storage = json_object_get(record, "storage");

    for (size_t i = 0; i < json_array_size(storage); i++)
        scene_add(s, true, "%s:%s", key, json_string_value(json_array_get(storage, i)));
    scene_add(s, dc_json_str(record, "destination"), "%s:%s", key,
              dc_json_str(record, "destination"));
    assert_true(dc_json_text_is(record, "uid", dc_uid(scene_get(s, key))));
}

static void describe_records(struct scene *s)
{
    if (scene_get(s, "db"))
        describe_record(s, "db", dc_get_upgrade_exceptions(s->view, scene_get(s, "db")));
    describe_record(s, "export", dc_get_upgrade_exceptions(s->view, scene_get(s, "export")));
}

#define READS   "db:StorageClass/class "
#define EXPORTS "export:StorageClass/class export:Untested"

static const struct scene_case only_an_earlier_success_counts[] = {
    {"both have succeeded", "", READS EXPORTS},
    {"this release has seen them first",
     "db.status.upgradeExceptions={'uid':'db'} "
     "export.status.upgradeExceptions={'uid':'export'}",
     ""},
    {"they have no status", "db.status=null export.status=null", ""},
    {"their status is restored from other objects",
     "db.status.upgradeExceptions={'uid':'x','storage':['StorageClass/class']} "
     "export.status.upgradeExceptions={'uid':'x','destination':'peer'}",
     ""},
    {"the snapshot has failed", "run.status.phase=Failed", "export:Untested"},
    {"it is another schedule's", "run.status.schedule.uid=x", "export:Untested"},
    {"it only has the label", "run.status.schedule=null", "export:Untested"},
    {"the snapshot schedule is gone", "db=null", "export:Untested"},
    {"no backup is stored", "export.status.snapshots=[]", "db:StorageClass/class"},
    {"a predecessor has stored it", "export.metadata.creationTimestamp=" DAY(3),
     "db:StorageClass/class"},
    {"the driver takes snapshots", VOLUME "copyName=null", EXPORTS},
    {"the copies are on other storage", "run.spec.copy.storageClassName=other",
     READS "export:StorageClass/other export:Untested"},
    {"the PV is static", "pv.spec.csi.driver=e", "db:PersistentVolume/pv " EXPORTS},
    {"a PVC with a static PV has its name", "pv.spec.csi.driver=e data.metadata.uid=x",
     READS EXPORTS},
};

SCENE_TEST(only_an_earlier_success_counts, EARLIER, describe_records);

#define RECORD "db.status.upgradeExceptions"
#define COPYING                                                                          \
    RECORD "={'uid':'db','storage':['StorageClass/class']} run.status.phase=InProgress " \
           "copy.kind=PersistentVolumeClaim "                                            \
           "copy.metadata.ownerReferences=[{'kind':'WorkloadSnapshot','name':'run'}] "

static void describe_clone(struct scene *s)
{
    scene_add(s, dc_clone_keeps_route(s->view, scene_get(s, "copy"), scene_get(s, "pv")),
              "keeps");
}

static const struct scene_case only_the_schedules_own_copies_keep_the_route[] = {
    {"its copy", "", "keeps"},
    {"the exception has ended", RECORD ".storage=null", ""},
    {"the PVC has moved to other storage", "pv.spec.storageClassName=other", ""},
    {"a static PV of another driver", "pv.spec.csi.driver=e", ""},
    {"a user's PVC", "copy.metadata.ownerReferences=null", ""},
    {"one with the owner reference", "copy.metadata.name=mine", ""},
    {"one in another namespace", "copy.metadata.namespace=m", ""},
    {"the Clone was pointed at another PVC", "pv.spec.claimRef.uid=x", ""},
    {"a PVC that replaces a complete copy", VOLUME "copyUID=x", ""},
    {"one named after the copy of a failed snapshot", "run.status.phase=Failed", ""},
    {"a user's snapshot with the schedule's label", "run.status.schedule=null", ""},
    {"the schedule was recreated", "db.metadata.uid=x", ""},
};

SCENE_TEST(only_the_schedules_own_copies_keep_the_route, EARLIER COPYING, describe_clone);

static void describe_report(struct scene *s)
{
    const json_t *export = scene_get(s, "export"), *run = scene_get(s, "run");
    const struct dc_exception_findings findings = {
        .run = run,
        .volumes = dc_json_at(run, "status.volumes"),
        .is_destination_allowed = dc_json_bool(s->objects, "allowed"),
        .denied_peer = dc_json_str(s->objects, "denied"),
        .denial = "denial"};
    const json_t *condition;
    size_t i;

    dc_set_status(&s->out, json_object());
    dc_report_upgrade_exceptions(s->view, export, &findings, &s->out);
    describe_record(s, "export", json_object_get(s->out.status, "upgradeExceptions"));
    json_array_foreach (json_object_get(s->out.status, "conditions"), i, condition)
        scene_add(s, true, "is-%s", dc_json_str(condition, "type"));
    scene_add_outcome(s);
}

#define KEPT      "export.status.upgradeExceptions"
#define HAS(type) "export.status.conditions=[{'type':'" type "','status':'True'}] "
#define ROUTE     KEPT "={'uid':'export','storage':['s']} " KEPT ".since=" DAY(2)
#define LATER     "run.metadata.creationTimestamp=" DAY(3)
#define USED      KEPT ".keptRoute=quota " HAS("RouteKept")
#define ENDS      "export@" DC_ANNOTATION_END_EXCEPTIONS "="

static const struct scene_case a_run_without_the_route_ends_it[] = {
    {"a run of the earlier release", "", "export:s"},
    {"a run needs the exception", LATER VOLUME "keptRoute=quota",
     "export:s is-RouteKept RouteKept"},
    {"the next one too", LATER USED VOLUME "keptRoute=quota", "export:s is-RouteKept"},
    {"no run has succeeded since", USED "run=null", "export:s is-RouteKept"},
    {"a run needs none", LATER, ""},
    {"it no longer does", LATER USED, "UpgradeExceptionEnded"},
    {"a late report does not revive it", KEPT ".storage=null " VOLUME "keptRoute=quota", ""},
    {"someone ends it", USED ENDS "'true' " VOLUME "keptRoute=quota", "UpgradeExceptionEnded"},
    {"the annotation is false", USED ENDS "'false'", "export:s is-RouteKept"},
};

SCENE_TEST(a_run_without_the_route_ends_it, EARLIER ROUTE, describe_report);

#define UNTESTED KEPT "={'uid':'export','destination':'Untested'} "
#define PINNED   KEPT ".destination=minio " KEPT ".denial=d " HAS("DestinationKept")

static const struct scene_case the_first_denied_peer_is_kept[] = {
    {"not tested yet", "", "export:Untested"},
    {"it is allowed", "allowed=true", ""},
    {"it is denied", "denied=minio", "export:minio is-DestinationKept DestinationKept"},
    {"still denied", PINNED "denied=minio", "export:minio is-DestinationKept"},
    {"the host points elsewhere", PINNED "denied=vault", "export:minio is-DestinationKept"},
    {"allowed after a denial", PINNED "denied=minio allowed=true", "UpgradeExceptionEnded"},
    {"denied after it has ended", KEPT ".destination=null denied=minio", ""},
    {"someone ends it", PINNED ENDS "'true' denied=minio", "UpgradeExceptionEnded"},
};

SCENE_TEST(the_first_denied_peer_is_kept, EARLIER UNTESTED, describe_report);

static void describe_peer(struct scene *s)
{
    const char *peer = dc_export_get_kept_peer(scene_get(s, "export"));

    scene_add(s, peer, "%s", peer);
}

static const struct scene_case only_a_pinned_peer_is_allowed[] = {
    {"pinned", PINNED, "minio"},
    {"not tested yet", "", ""},
    {"not recorded yet", KEPT "=null", ""},
    {"restored with its status", PINNED "export.metadata.uid=x", ""},
};

SCENE_TEST(only_a_pinned_peer_is_allowed, EARLIER UNTESTED, describe_peer);
